# shellcheck shell=bash
# How scripts/reproduce prints, records and skips its commands.

# begin_steps FOLDER SETTINGS: locks FOLDER, and has the report written there however the script ends.
begin_steps() {
  steps_folder=$1 steps_settings=$2
  mkdir -p "$1"
  local lock status=0
  exec {lock}> "$1/lock"
  flock -n -E 200 "$lock" || status=$?
  [ $status -ne 200 ] || die "another scripts/reproduce, or its trainer, is still working in $1."
  : > "$1/messages.txt"
  # With these traps, the shell waits until the trainer has saved.
  trap 'exit 130' INT
  trap 'exit 143' TERM HUP
  trap 'python3 -B "${steps_library}/reproduce_report.py" "$steps_folder" $?' EXIT
}
steps_library=${BASH_SOURCE[0]%/*}

warn() { say "warning: $*" >&2; echo "warning: $*" >> "$steps_folder/messages.txt"; }
fail() { echo "error: $*" >> "$steps_folder/messages.txt"; die "$@"; }
facts() { python3 -B "$steps_library/reproduce_facts.py" "$steps_folder" "$@"; }

# run COMMAND...: prints it, runs it, and records its time and exit code.
run() {
  local line status=0 began=$SECONDS
  printf -v line '%q ' "$@"
  printf '\n$ %s\n' "${line% }"
  printf '\n%s' "${line% }" >> "$steps_folder/commands.tsv"
  "$@" || status=$?
  printf '\t%s\t%s' $((SECONDS - began)) $status >> "$steps_folder/commands.tsv"
  return $status
}

is_done() { [ -e "$1" ] && [ "$(< "$1")" = "$steps_settings" ]; }

# once MARK COMMAND...: skips a command that has already succeeded with the same settings.
once() {
  if is_done "$1"; then return; fi
  rm -f "$1"
  "${@:2}"
  echo "$steps_settings" > "$1"
}
