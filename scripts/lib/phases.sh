# shellcheck shell=bash
# Times the phases of .ci/run.

# phase NAME COMMAND...: runs COMMAND. If OASIS_PHASE_LOG names a file, its elapsed and CPU seconds are added there.
phase() {
  local TIMEFORMAT="%0R %0U %0S $1"
  { time "${@:2}" 2>&9 9>&-; } 9>&2 2>> "${OASIS_PHASE_LOG:-/dev/null}"
}

print_phases() {
  awk 'BEGIN { print "seconds  CPU seconds  phase" }
       { printf "%7d  %11d  ", $1, $2 + $3; sub(/^([0-9]+ )+/, ""); print }' "$OASIS_PHASE_LOG"
  printf '%7d  %11s  all\n' $SECONDS ''
}
