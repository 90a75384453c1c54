# shellcheck shell=bash
# Runs the stages of a test suite, also in the background, and reports their results and times.

mkdir -p build/logs
# A line for each stage that has ended. Stages in the background append to it too.
RESULTS="$(mktemp build/logs/results.XXXXXX)"
# The process group of each job in the background. Its output is in $RESULTS.INDEX.log.
BACKGROUND=()
# If this has words, only the stages with one of them in their names run, and the required ones.
WANTED=()
# The command that runs one stage again when it is given the name. Without it, COMMAND_LINE repeats the suite.
REPEAT=""
# The final report repeats this many lines of output, shared among the failures. CI shows about 30 lines.
FAILURE_LINES=24
trap 'end_background; rm -f "$RESULTS"*' EXIT

# record RESULT SECONDS NAME
record() { printf '%-7s %4d s  %s\n' "$@" >>"$RESULTS"; }

# keep_failure NAME LOG: the final report repeats the end of the log.
keep_failure() {
  { echo "last lines of $1:" && awk NF "$2" | tail --lines="$FAILURE_LINES"; } >"$RESULTS.failure.$EPOCHREALTIME"
}

# repeat_with COMMAND: the final report lists the command as the way to repeat a failure.
repeat_with() { echo "to repeat: $1" >>"$RESULTS"; }

is_wanted() {
  local word
  for word in "${WANTED[@]:-}"; do
    [[ "$1" != *"$word"* ]] || return 0
  done
  return 1
}

# follow_log PID LOG: prints the log as it grows, until the process has ended.
follow_log() { tail --follow --lines=+1 --sleep-interval=0.2 --pid="$1" "$2"; }

# run_stage NAME COMMAND…: runs the command in a shell of its own, and records its result and time.
run_stage() {
  local name="$1" start=$SECONDS code log pid
  shift
  log="$(mktemp "$RESULTS.stage.XXXXXX")"
  say "$name"
  # Not `if ( … )`: errexit must stay on inside.
  set +e
  # Not tee: it would wait for every process that outlives the stage.
  (echo "$BASHPID"; exec >>"$log" 2>&1; set -e; "$@") | { read -r pid && follow_log "$pid" "$log"; }
  code=${PIPESTATUS[0]}
  set -e
  STAGE_RESULT=passed
  if ((code != 0)); then
    STAGE_RESULT=FAILED
    keep_failure "$name" "$log"
    local repeat="${REPEAT:+$REPEAT ${name@Q}}"
    repeat_with "${repeat:-$COMMAND_LINE}"
  fi
  record "$STAGE_RESULT" $((SECONDS - start)) "$name"
  say "$name: $STAGE_RESULT after $((SECONDS - start)) s"
}

# stage NAME COMMAND…
stage() { if is_wanted "$1"; then run_stage "$@"; fi; }

# skipped_stage NAME REASON
skipped_stage() { if is_wanted "$1"; then record SKIPPED 0 "$1 ($2)"; fi; }

# required_stage NAME COMMAND…: a stage whose failure ends the suite.
required_stage() {
  run_stage "$@"
  [[ "$STAGE_RESULT" == passed ]] || finish_stages
}

# in_background COMMAND…: runs stages concurrently with the following ones, until await_background.
in_background() {
  local log="$RESULTS.${#BACKGROUND[@]}.log"
  touch "$log"
  set -m  # A separate process group, so that end_background can kill the whole job.
  ("$@") >"$log" 2>&1 </dev/null &
  BACKGROUND+=("$!")
  set +m
}

# when_idle COMMAND…: runs the job at idle CPU priority.
when_idle() {
  chrt --idle --pid 0 "$BASHPID" 2>/dev/null || renice -n 19 "$BASHPID"
  "$@"
}

# Waits for all jobs, and prints their output as it appears.
await_background() {
  local index
  for index in "${!BACKGROUND[@]}"; do
    follow_log "${BACKGROUND[index]}" "$RESULTS.$index.log"
    wait "${BACKGROUND[index]}" && continue
    record FAILED 0 "background job $index ended early"
    keep_failure "background job $index" "$RESULTS.$index.log"
  done
  BACKGROUND=()
}

end_background() {
  local group
  for group in "${BACKGROUND[@]}"; do kill -- "-$group" 2>/dev/null || true; done
}

count_results() { grep -c "^$1" "$RESULTS" || true; }

print_failures() {
  local failures=("$RESULTS".failure.*) failure
  [[ -e "${failures[0]}" ]] || return 0
  # Each failure also has a heading, and up to two commands that repeat it.
  local lines=$((FAILURE_LINES / ${#failures[@]} - 3))
  for failure in "${failures[@]}"; do
    head --lines=1 "$failure"
    sed '1d; s/^/  /' "$failure" | tail --lines=$((lines < 3 ? 3 : lines))
  done
}

# Prints the table, the last output of the failed stages, and the totals. Exits with 1 if a stage has failed.
finish_stages() {
  local word
  echo
  grep -v '^to repeat' "$RESULTS" || true
  echo
  print_failures
  grep '^to repeat' "$RESULTS" | sort -u || true
  printf 'total: %d s\n%d passed, %d failed, %d skipped\n' "$SECONDS" \
    "$(count_results passed)" "$(count_results FAILED)" "$(count_results SKIPPED)"
  (($(count_results FAILED) == 0)) || exit 1
  for word in "${WANTED[@]}"; do
    grep -v '^SKIPPED' "$RESULTS" | grep -cF -- "$word" >/dev/null || die "no stage with '$word' in its name has run"
  done
}
