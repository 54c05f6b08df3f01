# Runs the steps of a script with `set -e`, in the foreground or the background, and prints their durations at its exit.
# A step that fails ends the script; one in the background does so at the next `finish_started`.

steps_folder=$(mktemp -d)
started=()
# Each step that passes appends its wall and CPU seconds to this file.
times_file=/dev/null
trap end_steps EXIT

# step NAME COMMAND...
step() (
  name=$1 began=$SECONDS
  trap 'record_step "$name" $((SECONDS - began)) $?' EXIT
  echo "=== $name"
  "${@:2}"
)

# check NAME COMMAND...: a step that no other depends on. If it fails, the script continues, and fails at its end.
# Its last lines are repeated there, since they may be an hour up in the log.
check() {
  local log output tee
  log=$(mktemp "$steps_folder/check.XXXXXX")
  exec {output}> >(tee "$log")
  tee=$!
  step "$@" >&"$output" 2>&1 {output}>&- || ln -s "$log" "$log.failed"
  exec {output}>&-
  # Wait for the step's last lines, but not for ever: a process that it left behind may keep the pipe open.
  timeout 30 tail --pid="$tee" --sleep-interval=0.05 -f /dev/null || true
}

# start NAME COMMAND...: a step in the background, in its own process group. `finish_started` prints its output.
start() {
  set -m
  step "$1 (in the background)" "${@:2}" </dev/null >"$steps_folder/${#started[@]}.log" 2>&1 &
  started+=($!)
  set +m
}

finish_started() {
  local i status
  for i in "${!started[@]}"; do
    status=0
    wait "${started[i]}" || status=$?
    unset 'started[i]'
    cat "$steps_folder/$i.log"
    ((status == 0)) || exit "$status"
  done
}

# record_step NAME SECONDS STATUS
record_step() {
  local outcome=ok stat
  (($3 == 0)) || outcome=FAIL
  # Fields 16 and 17 are the CPU time of this shell's children, in hundredths of a second.
  read -ra stat <"/proc/$BASHPID/stat"
  (($3 != 0)) || echo "$2 $(((stat[15] + stat[16]) / 100)) $1" >>"$times_file"
  printf '%-4s %3d:%02d  %s\n' "$outcome" $(($2 / 60)) $(($2 % 60)) "$1" >>"$steps_folder/durations"
}

end_steps() {
  local status=$? pid log
  if ((status == 0)) && grep -qs ^FAIL "$steps_folder/durations"; then status=1; fi
  record_step "in all" "$SECONDS" "$status"
  echo
  cat "$steps_folder/durations"
  for log in "$steps_folder"/*.failed; do
    [[ ! -e $log ]] || { echo && sed -n 1p "$log" && sed 1d "$log" | tail -n 40; }
  done
  for pid in ${started[@]+"${started[@]}"}; do kill -- "-$pid" 2>/dev/null || true; done
  wait
  rm -rf "$steps_folder"
  exit "$status"
}
