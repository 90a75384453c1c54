# shellcheck shell=bash
# Runs the stages of a test suite, also in the background, and reports their results and times.

mkdir -p build/logs
# A line for each stage that has ended. Stages in the background append to it too.
RESULTS="$(mktemp build/logs/results.XXXXXX)"
# The process group of each job in the background. Its output is in build/logs/background-INDEX.log.
BACKGROUND=()
trap 'end_background; rm -f "$RESULTS"' EXIT

# stage NAME COMMAND…: runs the command in a shell of its own, and records its result and time.
stage() {
  local name="$1" start=$SECONDS code
  shift
  say "$name"
  # Not `if ( … )`: errexit must stay on inside.
  set +e
  (set -e; "$@")
  code=$?
  set -e
  STAGE_RESULT=passed
  ((code == 0)) || STAGE_RESULT=FAILED
  printf '%-7s %4d s  %s\n' "$STAGE_RESULT" $((SECONDS - start)) "$name" >>"$RESULTS"
  say "$name: $STAGE_RESULT after $((SECONDS - start)) s"
}

# required_stage NAME COMMAND…: a stage whose failure ends the suite, or its job in the background.
required_stage() {
  stage "$@"
  [[ "$STAGE_RESULT" == passed ]] || finish_stages
}

# in_background COMMAND…: runs stages concurrently with the following ones, until await_background.
in_background() {
  set -m  # A separate process group, so that end_background can kill the whole job.
  ("$@") >"build/logs/background-${#BACKGROUND[@]}.log" 2>&1 </dev/null &
  BACKGROUND+=("$!")
  set +m
}

# when_idle COMMAND…: runs the job at idle CPU priority.
when_idle() {
  chrt --idle --pid 0 "$BASHPID" 2>/dev/null || renice -n 19 "$BASHPID"
  "$@"
}

# Waits for all jobs and prints their output.
await_background() {
  local index
  for index in "${!BACKGROUND[@]}"; do
    wait "${BACKGROUND[index]}" || echo "FAILED     0 s  background job $index ended early" >>"$RESULTS"
    cat "build/logs/background-$index.log"
  done
  BACKGROUND=()
}

end_background() {
  local group
  for group in "${BACKGROUND[@]}"; do kill -- "-$group" 2>/dev/null || true; done
}

# Prints the table and one line of totals. Exits with 1 if a stage has failed.
finish_stages() {
  local passed failed
  passed="$(grep -c '^passed' "$RESULTS" || true)"
  failed="$(grep -c '^FAILED' "$RESULTS" || true)"
  printf '\n%s\n\ntotal: %d s\n%d passed, %d failed\n' "$(<"$RESULTS")" "$SECONDS" "$passed" "$failed"
  ((failed == 0)) || exit 1
}
