# shellcheck shell=bash
# Functions shared by the scripts in scripts/. The other files of lib/ expect the repository as the working directory.

say() { printf '[%s] %s\n' "${0##*/}" "$*"; }
die() { say "error: $*" >&2; exit 1; }

# The CPU architecture to build for: x86_64 or aarch64. scripts/test_arm sets cross_architecture.
cpu_architecture() { echo "${cross_architecture:-$(uname -m)}"; }

# Exits on a machine that OASIS does not support. Call it first: macOS has an older bash, and lacks GNU's tools.
require_supported_platform() {
  local platform; platform="$(uname -s) on $(cpu_architecture)"
  case $platform in
    'Linux on x86_64') return ;;
    'Linux on aarch64')
      [ -e /etc/nv_tegra_release ] || return 0
      die "this is a Jetson, which is not supported: it needs JetPack's own builds of CUDA and LibTorch. Nothing was downloaded." ;;
    Darwin*) die "macOS is not supported. Use a Linux virtual machine or container on this Mac. Nothing was downloaded." ;;
    *) die "this machine is $platform; OASIS needs Linux on x86-64 or 64-bit ARM (aarch64). Nothing was downloaded." ;;
  esac
}

deps_dir() { realpath -m -s "${OASIS_DEPS_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/oasis/deps}"; }

# disk_problem GB "WHAT needs": prints what to do unless the dependency cache has that many GB free.
disk_problem() {
  [ "$1" -gt 0 ] || return 0
  local folder free; folder=$(deps_dir)
  while [ ! -e "$folder" ]; do folder=$(dirname "$folder"); done
  free=$(df -P -B 1000000000 "$folder" | awk 'NR == 2 { print $4 }')
  [ "$free" -ge "$1" ] || echo "$2 $1 GB in $(deps_dir), which has $free GB free. Free some, or set OASIS_DEPS_DIR to another disk."
}

# require_disk_space GB "WHAT needs": exits if there is such a problem.
require_disk_space() {
  local problem; problem=$(disk_problem "$@")
  [ -z "$problem" ] || die "$problem"
}

# lock_dependencies VARIABLE FILE: locks FILE, waiting for other runs of scripts/setup. Closing the descriptor that is
# stored in VARIABLE releases the lock.
lock_dependencies() {
  local descriptor
  mkdir -p "$(deps_dir)"
  exec {descriptor}> "$2"
  printf -v "$1" %s "$descriptor"
  flock -n "$descriptor" && return
  say "waiting for another scripts/setup that writes to $(deps_dir)"
  flock "$descriptor" || say "this file system has no locks; do not run two setups at once"
}

# The python3 of a virtual environment may have no pip.
python_with_pip() { if python3 -c 'import pip' 2> /dev/null; then echo python3; else echo /usr/bin/python3; fi; }

# cache_value BUILD NAME: a variable of a configured build; empty if there is none.
cache_value() { sed -n "s/^$2:[A-Z]*=//p" "$1/CMakeCache.txt" 2> /dev/null || true; }

# cmake_build FOLDER OPTION...: cmake --build, with no more jobs than fit in RAM.
cmake_build() {
  local jobs; jobs=$(scripts/lib/build_jobs) || exit
  CMAKE_BUILD_PARALLEL_LEVEL=$jobs cmake --build "$@"
}

# switch_value NAME: an environment variable as ON or OFF, in any of CMake's spellings; empty if it is not set.
switch_value() {
  local value=${!1:-}
  case ${value^^} in
    '') ;;
    ON | 1 | YES | Y | TRUE) echo ON ;;
    OFF | 0 | NO | N | FALSE) echo OFF ;;
    *) die "$1 is '$value'; set it to ON or OFF." ;;
  esac
}

# requirements SECTION...: the pinned wheels of these sections of requirements.txt, one per line.
requirements() {
  local name
  for name in "$@"; do
    awk -v want="$name" '/^# section:/ { on = ($3 == want); next } on && /^[^#]/' scripts/requirements.txt
  done
}
