# shellcheck shell=bash
# The commands check, test, extended and soak of ./dev, which sources this file. CONTRIBUTING.md describes them.

# shellcheck source=tools/checks/stages.sh
source tools/checks/stages.sh

# The budgets of ./dev extended. They do not depend on the speed of the machine.
SIMULATOR_SEEDS=600
TIERED_SIMULATOR_SEEDS=120  # Each profile runs this many.
NEMESIS_MINUTES=1
# On release 0.2.0, these find a second cluster, stale offsets, skipped and aborted records, and incomplete backups.
OPERATION_SEEDS=(2 3 7 8)
# The budget of ./dev check.
SHORT_SIMULATOR_SEEDS=100
# End-to-end files wait most of the time, so several run at once.
END_TO_END_WORKERS="${GARAM_E2E_WORKERS:-4}"
# The tests that run one of these have the marker `extended`.
EXTENDED_TOOLS=(chromium fish go java javac jq keytool mvn node npm prometheus promtool zsh)

# --- the stages -------------------------------------------------------------------------------

static_checks() {
  cmd_format --check
  python3 tools/checks/selftest.py
  python3 tools/checks/check_layering.py
  python3 tools/checks/check_functions.py
  python3 tools/checks/check_pages.py
  python3 tools/checks/check_test_imports.py
}

lint() { "$VENV/bin/python" tools/checks/lint.py build/release "$@"; }
check_headers() { python3 tools/checks/check_headers.py "$@"; }
select_tests() { python3 tools/checks/select_tests.py "$@"; }

# Each commit explores other seeds. The seed depends on the contents only, so a rebase or a new
# commit message does not change it. GARAM_SEED repeats an earlier run.
TREE="$(git rev-parse 'HEAD^{tree}' 2>/dev/null)" || TREE=0
SEED="${GARAM_SEED:-$((16#${TREE:0:8} + 1))}"

# failed_assertions PRESET: the assertions and tests that failed in ctest's last run.
failed_assertions() {
  awk '/: Failure$/ { left = 4 } /^\[  FAILED  \] .* ms\)$/ { left = 1 } left-- > 0' \
    "build/$1/Testing/Temporary/LastTest.log"
}

# unit_tests PRESET LABELS: builds and runs the programs with one of the LABELS, such as "unit|tools".
unit_tests() {
  local ctest=(ctest --test-dir "build/$1" --output-on-failure) failed="build/$1/Testing/Temporary/LastTestsFailed.log"
  local labels
  IFS='|' read -ra labels <<<"$2"
  compile "$1" "${labels[@]/%/_tests}"
  rm -f "$failed"
  "${ctest[@]}" --no-tests=error -j "$(nproc)" -L "$2" && return
  # CI shows only the end of the output, and a program can print thousands of lines.
  failed_assertions "$1"
  repeat_with "${ctest[*]} -R '^($(cut -d: -f2 "$failed" | paste -sd'|'))\$'"
  return 1
}

# Randomized unit tests run all their seeds in ./dev soak.
short_unit_tests() { GARAM_SEEDS_PERCENT=20 unit_tests "$@"; }

# The release build's broker, unless GARAMD names another.
tested_broker() { echo "${GARAMD:-$ROOT/build/release/broker/app/garamd}"; }

# Timeouts are doubled, because the cores may be slow or shared.
run_pytest() {
  GARAMD="$(tested_broker)" \
    GARAM_E2E_PATIENCE="${GARAM_E2E_PATIENCE:-2}" "$VENV/bin/python" -m pytest -q --durations=5 "$@"
}

# A file stays in one worker, because its tests share a cluster.
parallel_pytest() { run_pytest --numprocesses "$END_TO_END_WORKERS" --dist loadfile "$@"; }

prepare_clients() { "$VENV/bin/python" tests/frameworks/prepare.py; }
framework_tests() { run_pytest --numprocesses 2 --dist loadfile tests/frameworks "$@"; }

nemesis_unit_tests() {
  build/release/tests/unit/experiment_test --gtest_brief=1 --gtest_filter='CheckerTest.*' &&
    GARAMD="$(tested_broker)" "$VENV/bin/python" -m pytest tests/nemesis -q
}

nemesis_run() {
  GARAMD="$(tested_broker)" \
    "$VENV/bin/python" tests/nemesis/main.py "$@"
}

count_costs() { GARAMD="$(tested_broker)" python3 tests/costs/main.py "$@"; }

cost_tests() {
  "$VENV/bin/python" -m pytest tests/costs -q
  count_costs "$@" | tee "$(log_of costs)"
  if grep -q "not compared" "$(log_of costs)"; then
    record SKIPPED 0 "costs: instructions (they were recorded on another platform)"
  fi
}

simulator() { build/release/tests/sim/sim --first "$SEED" "$@"; }

# Only these profiles have an object store.
tiered_simulations() {
  local profile
  for profile in tiered tiered-changes tiered-unclean; do simulator --profile "$profile" "$@" || return; done
}

simulator_mutations() {
  compile release sim_mutations
  build/release/tests/sim/sim_mutations --first "$SEED"
}

container_tests() {
  need_commands "${CONTAINER_COMMANDS[@]}"
  cmd_package
  GARAM_E2E_PATIENCE="${GARAM_E2E_PATIENCE:-2}" \
    "$VENV/bin/python" -m pytest tests/containers -q --durations=5 "$@"
}

need_extended_packages() {
  need_tools "${CLIENT_TOOLS[@]}"
  need_build_packages "${TEST_PACKAGES[@]}" "${EXTENDED_PACKAGES[@]}" "${BROWSER_PACKAGES[@]}" "$@"
  need_venv
}

# --- check ------------------------------------------------------------------------------------

# changed_files [COMMIT]: the files that differ from COMMIT. The default is HEAD, or its parent in a clean tree.
changed_files() {
  local base="${1:-HEAD}"
  [[ -n "${1:-}" || -n "$(git status --porcelain)" ]] || base=HEAD~
  git diff --name-only "$base" -- || return
  git ls-files --others --exclude-standard
}

cmd_check() {
  local listed changed files
  listed="$(changed_files "$@")" || die "check takes the commit to compare with"
  mapfile -t changed <<<"$listed"
  mapfile -t files < <(select_tests changed "${changed[@]}")
  need_extended_packages "${FORMAT_PACKAGES[@]}" "${LINT_PACKAGES[@]}"
  required_stage "static checks" static_checks
  required_stage "release build" compile release all unit_tests tools_tests
  required_stage "unit tests" short_unit_tests release "unit|tools"
  required_stage "changed headers compile alone" check_headers build/release --only "${changed[@]}"
  required_stage "linters, on changed files" lint --only "${changed[@]}"
  required_stage "simulator, $SHORT_SIMULATOR_SEEDS seeds from $SEED" \
    simulator --seeds "$SHORT_SIMULATOR_SEEDS"
  required_stage "end-to-end tests, ${#files[@]} files" parallel_pytest -x -m "not long" "${files[@]}"
  finish_stages
}

# --- test -------------------------------------------------------------------------------------

# selected_unit_tests "PROGRAM FILTER"…
selected_unit_tests() {
  local selection
  for selection in "$@"; do
    GTEST_FILTER="${selection#* }" \
      ctest --test-dir build/release --output-on-failure --no-tests=error -R "^${selection%% *}\$"
  done
}

# named_tests NAME…: the tests with one of the NAMEs in the name of their program, file or function.
named_tests() {
  local listed units tests
  need_build_packages
  compile release build.ninja >/dev/null
  listed="$(select_tests unit "$@")"
  mapfile -t units < <(printf %s "$listed")
  listed="$(select_tests end-to-end "$@")"
  mapfile -t tests < <(printf %s "$listed")
  ((${#units[@]} + ${#tests[@]})) || die "no test name contains any of these: $*"
  if ((${#units[@]})); then
    compile release "${units[@]%% *}"
    stage "unit tests" selected_unit_tests "${units[@]}"
  fi
  if ((${#tests[@]})); then
    need_packages "${TEST_PACKAGES[@]}"
    need_venv
    [[ -n "${GARAMD:-}" ]] || build_broker
    if [[ "$GARAMD" == kafka ]] || run_pytest --collect-only -m "extended or long" "${tests[@]}" >/dev/null; then
      need_extended_packages
    fi
    stage "end-to-end tests" parallel_pytest "${tests[@]}"
  fi
  finish_stages
}

# A test that runs one of EXTENDED_TOOLS fails here, as it would on a machine that lacks the tool.
basic_end_to_end_tests() {
  local tool
  mkdir -p build/refused-tools
  for tool in "${EXTENDED_TOOLS[@]}"; do ln -sf "$ROOT/tools/checks/refuse_tool.sh" "build/refused-tools/$tool"; done
  PATH="$ROOT/build/refused-tools:$PATH" parallel_pytest tests/e2e -m "not long and not extended"
}

cmd_test() {
  if (($#)); then
    named_tests "$@"
    return
  fi
  need_build_packages "${TEST_PACKAGES[@]}"
  need_venv
  required_stage "build of the broker and the commands" compile release packaged
  # The end-to-end tests leave the cores idle for much of their time.
  in_background when_idle stage "build of the unit tests" compile release unit_tests tools_tests
  stage "end-to-end tests with Python and kcat" basic_end_to_end_tests
  await_background
  stage "unit tests and fixed simulator seeds" short_unit_tests release "unit|tools"
  finish_stages
}

# --- extended ---------------------------------------------------------------------------------

# These stages need only CPU. They run while the tests of real clusters wait.
stages_without_clusters() {
  stage "linters" lint
  stage "simulator, $SIMULATOR_SEEDS seeds from $SEED" simulator --seeds "$SIMULATOR_SEEDS"
  stage "simulator, tiered storage" tiered_simulations --seeds "$TIERED_SIMULATOR_SEEDS"
  stage "simulator catches every mutation" simulator_mutations
}

cmd_extended() {
  WANTED=("$@")
  REPEAT="GARAM_SEED=$SEED ./dev extended"
  need_extended_packages "${FORMAT_PACKAGES[@]}" "${LINT_PACKAGES[@]}" "${SANITIZER_PACKAGES[@]}" "${COST_PACKAGES[@]}"
  [[ "$*" != --install-only ]] || return 0
  in_background stage "download of clients and applications" prepare_clients
  stage "static checks" static_checks
  required_stage "release build" compile release all experiment_test
  stage "unit tests under ASan and UBSan" short_unit_tests asan-quick unit
  in_background when_idle stages_without_clusters
  stage "end-to-end tests with other clients and a browser" parallel_pytest tests/e2e -m "extended and not long"
  stage "costs: instructions and system calls" cost_tests
  in_background stage "frameworks" framework_tests
  stage "tests of the nemesis" nemesis_unit_tests
  stage "nemesis, seed $SEED" nemesis_run --seed "$SEED" --minutes "$NEMESIS_MINUTES"
  stage "nemesis, operator actions" nemesis_run operations --seed "${OPERATION_SEEDS[@]}"
  await_background
  if ((EUID == 0)) && command -v dockerd >/dev/null; then
    stage "package and image, in containers" container_tests -m "not long"
  else
    skipped_stage "package and image, in containers" "needs root and dockerd, from the package docker.io"
  fi
  finish_stages
}

# --- Kubernetes -------------------------------------------------------------------------------

KUBERNETES_PROGRAMS=(etcd helm kube-apiserver kube-controller-manager kube-proxy kube-scheduler kubectl kubelet)
# The release whose manifest and image tests/kubernetes/test_manifest.py upgrades.
KUBERNETES_UPGRADE_FROM=72d49aba

# Puts Kubernetes and Helm on the PATH, unless they are there. If it fails, OBSTACLE is the reason.
need_kubernetes() {
  local entry
  OBSTACLE="needs root, and namespaces"
  ((EUID == 0)) && unshare --net --mount --pid --fork true || return
  ! hash "${KUBERNETES_PROGRAMS[@]}" 2>/dev/null || return 0
  entry="$CACHE/kubernetes-$(sha256sum <<<"${KUBERNETES_CONDA_PACKAGES[*]}" | cut -c1-16)"
  if [[ ! -e "$entry/complete" ]]; then
    OBSTACLE="needs micromamba, or these on the PATH: ${KUBERNETES_PROGRAMS[*]}"
    command -v micromamba >/dev/null || return
    OBSTACLE="micromamba could not install ${KUBERNETES_CONDA_PACKAGES[*]}"
    say "installing Kubernetes and Helm into $entry"
    mkdir -p "$CACHE"
    flock "$entry.lock" micromamba create --quiet --yes --prefix "$entry" --override-channels --channel conda-forge \
      "${KUBERNETES_CONDA_PACKAGES[@]}" || return
    touch "$entry/complete"
  fi
  PATH="$entry/bin:$PATH"
}

# on_kubernetes COMMAND…: the image `garam` has the package of this tree, unless GARAM_PACKAGE names another.
on_kubernetes() {
  local released="build/released/$KUBERNETES_UPGRADE_FROM"
  need_commands "${CONTAINER_COMMANDS[@]}" "${KUBERNETES_COMMANDS[@]}"
  need_packages "${KUBERNETES_PACKAGES[@]}"
  [[ -n "${GARAM_PACKAGE:-}" ]] || cmd_package
  package_released "$KUBERNETES_UPGRADE_FROM"
  PATH="$ROOT/build/release/bin:$PATH" "$VENV/bin/python" tests/kubernetes/main.py \
    --image garam . "${GARAM_PACKAGE:-$(echo build/package/*.deb)}" \
    --image "garam:$KUBERNETES_UPGRADE_FROM" "$released" "$released"/build/package/*.deb -- "$@"
}

kubernetes_tests() {
  compile release packaged nemesis_clients
  GARAM_E2E_PATIENCE="${GARAM_E2E_PATIENCE:-4}" on_kubernetes "$VENV/bin/python" -m pytest tests/kubernetes -q \
    --durations=5 --numprocesses 2 --dist loadfile "$@"
}

cmd_kubernetes() {
  need_kubernetes || die "Kubernetes cannot run here: $OBSTACLE"
  need_extended_packages
  if [[ "${1:-}" == test ]]; then kubernetes_tests "${@:2}"; else on_kubernetes "${@:-bash}"; fi
}

kubernetes_stage() {
  local name="Helm chart and manifest, on Kubernetes"
  is_wanted "$name" || return 0
  if need_kubernetes; then stage "$name" kubernetes_tests; else skipped_stage "$name" "$OBSTACLE"; fi
}

# --- soak -------------------------------------------------------------------------------------

# Sanitized brokers need more CPU, so fewer files run at once.
SANITIZED_END_TO_END=(tests/e2e -q -m "not long" --numprocesses 2 --dist loadfile)

# Without address randomisation: TSan cannot place its shadow under some kernels' default.
without_aslr() {
  if setarch -R true 2>/dev/null; then setarch -R "$@"; else "$@"; fi
}

thread_sanitized() {
  # TSan's search for duplicate reports gets slower with every suppressed race, and gRPC causes so
  # many that a broker would do little else. With a short history, TSan loses the stack of the earlier
  # access, so the suppression for the library that made the access does not match.
  export TSAN_OPTIONS="suppressions=$ROOT/tests/tsan.supp halt_on_error=1 second_deadlock_stack=1 \
    history_size=7 suppress_equal_addresses=0 suppress_equal_stacks=0"
  "$@"
}

thread_unit_tests() {
  compile tsan threads_tests
  thread_sanitized without_aslr ctest --test-dir build/tsan --output-on-failure -L threads
}

thread_end_to_end_tests() {
  compile tsan garamd
  # Such a broker can stall for more than a second, and the others would take its leaderships.
  GARAMD="$ROOT/build/tsan/broker/app/garamd" GARAM_E2E_PATIENCE=10 GARAM_E2E_SUSPECT_MS=3000 \
    thread_sanitized without_aslr "$VENV/bin/python" -m pytest "${SANITIZED_END_TO_END[@]}"
}

address_end_to_end_tests() {
  compile asan garamd
  GARAMD="$ROOT/build/asan/broker/app/garamd" GARAM_E2E_PATIENCE=5 \
    "$VENV/bin/python" -m pytest "${SANITIZED_END_TO_END[@]}"
}

four_shard_end_to_end_tests() { GARAM_E2E_SHARDS=4 parallel_pytest tests/e2e -m "not long"; }

# build_released COMMIT: builds the broker of that release, once, and names it in GARAMD_<COMMIT>,
# unless that variable names one already.
build_released() {
  local variable="GARAMD_$1" tree="$ROOT/build/released/$1"
  [[ -z "${!variable:-}" ]] || return 0
  export "$variable=$tree/build/release/broker/app/garamd"
  [[ ! -x "${!variable}" ]] || return 0
  git cat-file -e "$1^{commit}" 2>/dev/null ||
    die "this clone lacks the released commit $1: run git fetch --unshallow, or name that" \
      "release's broker in $variable"
  need_packages "${RELEASED_PACKAGES[@]}"
  say "building the broker of release $1"
  rm -rf "$tree"
  mkdir -p "$tree"
  git archive "$1" | tar -x -C "$tree"
  # A release is built with the tools of its time, which are Debian's.
  (cd "$tree" && CC=/usr/bin/gcc CXX=/usr/bin/g++ /usr/bin/cmake --preset release >/dev/null &&
    ninja -C build/release -j "$(jobs)" garamd)
}

# package_released COMMIT: builds the Debian package of that release, once, in its build/package.
package_released() {
  local tree="$ROOT/build/released/$1"
  ! compgen -G "$tree/build/package/*.deb" >/dev/null || return 0
  (
    unset "GARAMD_$1"
    build_released "$1"
  )
  need_packages "${PACKAGE_PACKAGES[@]}"
  ninja -C "$tree/build/release" -j "$(jobs)" packaged
  /usr/bin/cpack --config "$tree/build/release/CPackConfig.cmake" -B "$tree/build/package"
}

# tests/stored/ has a directory for each release.
build_releases() {
  local release
  for release in tests/stored/*; do build_released "${release##*/}"; done
}

upgrade_from_releases() {
  build_releases
  run_pytest -m long tests/e2e/upgrade
}

# Tests in several directories need a released broker, and the other stages skip them.
all_end_to_end_tests() {
  build_releases
  parallel_pytest tests/e2e
}

# Only these profiles take a majority down for long.
majority_loss_simulations() {
  local profile
  for profile in outage recovery recovery-changes unclean; do simulator --profile "$profile" --seconds 120 || return; done
}

address_simulator() {
  compile asan sim
  build/asan/tests/sim/sim --first "$SEED" "$@"
}

# Runs one fuzzer, starting from the corpus that the build generated and from the regression inputs in
# tests/fuzz/found/NAME/. New inputs are kept in build/corpus/, and a crashing input in
# build/corpus/NAME.crash-….
fuzz_one() {
  local name seconds="${GARAM_FUZZ_SECONDS:-300}" seeds
  name="$(basename "$1")"
  seeds=("build/fuzz/tests/fuzz/corpus/$name")
  [[ ! -d "tests/fuzz/found/$name" ]] || seeds+=("tests/fuzz/found/$name")
  mkdir -p "build/corpus/$name"
  say "fuzzing $name for $seconds s"
  # With -fork, libFuzzer continues after a timeout or a lack of memory by default.
  if "$1" -fork=1 -ignore_timeouts=0 -ignore_ooms=0 \
    -max_total_time="$seconds" -rss_limit_mb=2048 -timeout=10 \
    -artifact_prefix="build/corpus/$name." "build/corpus/$name" "${seeds[@]}" \
    >"build/corpus/$name.log" 2>&1; then
    say "$name: $(grep -o '^#[0-9]*' "build/corpus/$name.log" | tail -1) inputs, nothing found"
  else
    tail -40 "build/corpus/$name.log"
    die "$name failed: see build/corpus/$name.log"
  fi
}

# Runs each fuzzer for five minutes, one per core.
fuzzers() {
  compile fuzz fuzzers
  local binaries
  mapfile -t binaries < <(find build/fuzz/tests/fuzz -maxdepth 1 -type f -name '*_fuzzer' | sort)
  ((${#binaries[@]})) || die "the preset fuzz built no fuzzer"
  export -f fuzz_one say plain_say die
  # shellcheck disable=SC2016  # The inner shell expands $1.
  printf '%s\0' "${binaries[@]}" |
    xargs -0 -n 1 -P "$(nproc)" bash -c 'set -euo pipefail; fuzz_one "$1"' fuzz_one
}

cmd_soak() {
  WANTED=("$@")
  REPEAT="GARAM_SEED=$SEED ./dev soak"
  need_extended_packages "${SANITIZER_PACKAGES[@]}"
  required_stage "release build" compile release
  stage "all headers compile alone" check_headers build/release
  stage "unit tests under TSan" thread_unit_tests
  stage "end-to-end tests with a TSan broker" thread_end_to_end_tests
  stage "unit tests under ASan and UBSan" unit_tests asan "unit|tools"
  stage "end-to-end tests with an ASan broker" address_end_to_end_tests
  stage "simulator under ASan, three minutes" address_simulator --seconds 180
  stage "simulator, fifteen minutes from seed $SEED" simulator --seconds 900
  stage "simulator, loss of a majority" majority_loss_simulations
  stage "simulator, tiered storage" tiered_simulations --seconds 300
  stage "fuzzers" fuzzers
  stage "end-to-end tests, long" all_end_to_end_tests
  stage "end-to-end tests with four shards" four_shard_end_to_end_tests
  stage "package and image, in containers" container_tests
  kubernetes_stage
  stage "upgrade of each release, and back" upgrade_from_releases
  stage "nemesis, ten minutes" nemesis_run --minutes 10
  stage "nemesis, 300 sequences of operator actions" nemesis_run operations --seed 1 --sequences 300 --jobs 8
  stage "nemesis, 200 sequences with tiered topics" nemesis_run operations --tiered --seed 1001 --sequences 200 --jobs 8
  finish_stages
}
