# shellcheck shell=bash
# How scripts/reproduce prints, records, stops and skips its commands.

steps_library=${BASH_SOURCE[0]%/*} steps_child='' steps_stop_code='' steps_signals=0

# begin_steps FOLDER: locks FOLDER, and has the report written there however the script ends.
begin_steps() {
  steps_folder=$1
  mkdir -p "$1"
  local lock status=0
  exec {lock}> "$1/lock"
  flock -n -E 200 "$lock" || status=$?
  [ $status -ne 200 ] || die "another scripts/reproduce, or its trainer, is still working in $1."
  : > "$1/messages.txt"
  rm -f "$1"/{failure.txt,rehearsal.key}
  # A signal to the whole process group reaches a program twice, which would otherwise make it quit without saving.
  export OASIS_FORWARDS_SIGNALS=1
  trap 'stop_steps 130' INT
  trap 'stop_steps 143' TERM HUP
  trap '' USR1 # Commands inherit this, so SIGUSR1 makes a trainer save and ends no other program.
  trap 'write_report $?' EXIT
}

# stop_steps EXIT_CODE: asks the running command to stop. `run` exits once that has saved its work.
stop_steps() {
  [ -n "$steps_child" ] || exit "$1"
  steps_stop_code=$1 steps_signals=$((steps_signals + 1))
  kill -TERM "$steps_child" 2> /dev/null || true
}

# Sets steps_python, preferring the interpreter that scripts/setup installed from conda-forge or apt.
find_python() {
  local record=$steps_library/../../build/conda-prefix prefix=/usr
  [ ! -e "$record" ] || prefix=$(< "$record")
  for steps_python in "$prefix/bin/python3" python3; do
    if "$steps_python" -ES -c 'import sys; sys.exit(sys.version_info < (3, 9))' 2> /dev/null; then return 0; fi
  done
  return 1
}

call_python() { "$steps_python" -BES -X utf8 "$steps_library/$1" "$steps_folder" "${@:2}"; }
facts() { call_python reproduce_facts.py "$@"; }
write_report() { if find_python; then call_python reproduce_report.py "$1"; else say "without Python, there is no report."; fi; }
warn() { say "warning: $*" >&2; echo "warning: $*" >> "$steps_folder/messages.txt"; }
fail() { echo "error: $*" >> "$steps_folder/messages.txt"; die "$@"; }
last_output() { cat "$steps_folder/last.txt"; }

# copy_to_logs: copies its input to its output and to the logs, which include $stage_log if that is set.
copy_to_logs() {
  trap '' INT TERM HUP
  exec tee -a -p "$steps_folder"/{log,last}.txt ${stage_log:+"$stage_log"}
}

# run_logged COMMAND...: runs it in the background, so that the traps can act, and copies its output to the logs.
# Our programs show their own output on a terminal, and write a plain copy for the logs (src/core/terminal.h).
run_logged() {
  local screen plain pipe loggers=() status seen=-1
  : > "$steps_folder/last.txt"
  exec {plain}> >(copy_to_logs > /dev/null)
  loggers+=($!)
  exec {pipe}> >(copy_to_logs {plain}>&-)
  loggers+=($!)
  (
    trap - INT QUIT
    if [[ -t 1 && $1 == oasis-* ]]; then
      exec {screen}>&1
      export OASIS_OUTPUT_FDS=$screen,$plain
    else
      exec {plain}>&-
    fi
    exec "$@" 1>&"$pipe" 2>&1 {pipe}>&-
  ) <&0 &
  steps_child=$!
  trap 'steps_signals=$((steps_signals + 1)); kill -USR1 "$steps_child" 2> /dev/null || true' USR1
  exec {pipe}>&- {plain}>&-
  while [ "$seen" -ne "$steps_signals" ]; do # Each signal ends a wait early.
    seen=$steps_signals status=0
    wait "$steps_child" || status=$?
  done
  trap '' USR1
  steps_child=''
  wait "${loggers[@]}" 2> /dev/null || sleep 1 # Before version 5, bash cannot wait for it.
  return "$status"
}

# run COMMAND...: prints it, runs it, and records its time, exit code, warnings and errors.
run() {
  local line status=0 began=$SECONDS
  printf -v line '%q ' "$@"
  printf '\n$ %s\n' "${line% }" | tee -a "$steps_folder/log.txt"
  printf '\n%s' "${line% }" >> "$steps_folder/commands.tsv"
  rm -f "$steps_folder/failure.txt"
  if [ -n "${silently:-}" ]; then
    run_logged "$@" > /dev/null || { status=$?; last_output; }
  else
    run_logged "$@" || status=$?
    last_output | grep -aE '^(warning|error): ' >> "$steps_folder/messages.txt" || true
  fi
  printf '\t%s\t%s' $((SECONDS - began)) $status >> "$steps_folder/commands.tsv"
  [ -z "$steps_stop_code" ] || exit "$steps_stop_code"
  [ $status -eq 0 ] || last_output | tail -n 20 > "$steps_folder/failure.txt"
  return $status
}

# run_silently COMMAND...: shows its output only if it fails.
run_silently() { silently=yes run "$@"; }

# once MARK KEY COMMAND...: skips a command that has already succeeded with the same KEY.
once() {
  if [ -e "$1" ] && [ "$(< "$1")" = "$2" ]; then return; fi
  rm -f "$1"
  "${@:3}"
  echo "$2" > "$1"
}
