# shellcheck shell=bash
# Runs the stages of .ci/run. A stage that fails stops all others. Its failure is listed when the script exits, and makes it fail.
# Set hard_limit before you source this file: no stage runs after so many seconds.
: "${hard_limit:?}"

scratch=$(mktemp -d)
touch "$scratch/times" "$scratch/warnings" "$scratch/failures"

# stage NAME MINUTES COMMAND...
# Ends the command after MINUTES, or at the hard limit. Stages can run in the background.
stage() {
  [ ! -e "$scratch/finished" ] || return 0
  local started=$SECONDS limit=$(($2 * 60)) log status=0 result=''
  [ "$limit" -le $((hard_limit - started)) ] || limit=$((hard_limit - started))
  log=$(mktemp -p "$scratch")
  printf '\n== %s\n' "$1"
  if [ "$limit" -gt 0 ]; then
    # The output goes through a file, because a process that the command leaves behind would keep a pipe open.
    # Linux may divide the CPU among sessions, and each test file has its own. In one shared session, the stages would starve.
    setsid --wait timeout --kill-after=60 "$limit" "${@:3}" >"$log" 2>&1 </dev/null &
    local command=$!
    echo "$command" >"$log.pid"
    # Another stage may have failed since the check above.
    [ ! -e "$scratch/finished" ] || stop_stages
    tail --pid="$command" --sleep-interval=0.2 --lines=+1 --follow "$log" &
    wait "$command" || status=$?
    rm "$log.pid"
    wait $!
  else
    status=124
  fi
  # The test runner ends with several lists.
  list_in "$log" 'Not installed\|Retried once\|Flaky:' >>"$scratch/warnings"
  if [ "$status" -ne 0 ] && [ -e "$scratch/finished" ]; then
    result=' (stopped)'
  elif [ "$status" -ne 0 ]; then
    result=' FAILED'
    [ $((SECONDS - started)) -lt "$limit" ] || result=' FAILED (out of time)'
    { echo "$1$result" && list_in "$log" 'Not reached \|Tests failed\.'; } >>"$scratch/failures"
    stop_stages
  fi
  printf '%5d s  %s%s\n' $((SECONDS - started)) "$1" "$result" | tee -a "$scratch/times"
}

# list_in LOG HEADING
# Prints each paragraph whose first line begins with the regular expression HEADING.
list_in() {
  sed -n "/^\($2\)/,/^\$/{/./s/^/  /p}" "$1"
}

# Tells the running stages to end, and lets no other begin.
stop_stages() {
  local file
  touch "$scratch/finished"
  for file in "$scratch"/*.pid; do
    # The stage may end by itself at any moment.
    { kill "$(cat "$file")"; } 2>/dev/null || true
  done
}

finish() {
  local status=$?
  trap '' INT TERM
  # After an interruption, the stages that still run must clean up first.
  stop_stages
  wait
  printf '\n== Times\n'
  cat "$scratch/times"
  printf '%5d s  total\n' "$SECONDS"
  if [ -s "$scratch/warnings" ]; then
    printf '\n== Warnings\n'
    cat "$scratch/warnings"
  fi
  if [ -s "$scratch/failures" ]; then
    printf '\n== Failures\n'
    cat "$scratch/failures"
    [ "$status" -ne 0 ] || status=1
  fi
  rm -rf "$scratch"
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
