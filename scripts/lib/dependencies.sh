# shellcheck shell=bash
# Chooses whether the compiler and the libraries come from the system or from conda-forge.

# Prints the path of a file that exists only if scripts/setup chose conda-forge. scripts/package sets OASIS_SETUP_FOLDER
# to its own build folders.
conda_record() { echo "${OASIS_SETUP_FOLDER:-build}/conda-prefix"; }

# The minor number of glibc 2, which dates the distribution: 28 is RHEL 8, 35 Ubuntu 22.04, 36 Debian 12.
glibc_version() {
  local version; version=$(getconf GNU_LIBC_VERSION 2> /dev/null) || version='2.0'
  version=${version#*2.}
  echo "${version%%.*}"
}

# why_not_apt ON|OFF PACKAGE...: prints why apt cannot provide the packages for a build with (ON) or without (OFF) CUDA,
# or nothing if it can.
why_not_apt() {
  local with_cuda=$1 glibc; shift
  glibc=$(glibc_version)
  if ! command -v dpkg-query > /dev/null; then
    echo "this is not Debian or Ubuntu"
  elif [ "$glibc" -lt 36 ]; then
    echo "this system's packages are older than those of Debian 12"
  elif [ "$with_cuda" = ON ] && [ "$glibc" -ge 42 ]; then
    echo "nvcc 13.0 does not accept the headers of glibc 2.$glibc"
  elif [ -n "$(missing_packages "$@")" ] && ! can_become_root; then
    echo "installing Debian packages needs root"
  fi
}

# choose_dependencies ON|OFF PACKAGE...: sets $dependencies to system or conda, and prints the reason. Appends what the
# user must provide first to the array `problems`.
choose_dependencies() {
  local reason
  [ "$(glibc_version)" -ge 28 ] \
    || problems+=("LibTorch needs glibc 2.28 or newer (RHEL 8, Debian 10, Ubuntu 18.10). Use a container (docs/install.md).")
  case ${OASIS_DEPS:-} in
    system | conda) dependencies=$OASIS_DEPS reason="OASIS_DEPS=$OASIS_DEPS" ;;
    '')
      dependencies=conda
      if [ -e "$(conda_record)" ]; then reason="build/ uses it already"; else reason=$(why_not_apt "$@"); fi
      [ -n "$reason" ] || dependencies=system reason="apt has them" ;;
    *) die "OASIS_DEPS is '$OASIS_DEPS'; set it to system or conda." ;;
  esac
  if [ "$dependencies" = system ]; then
    say "dependencies: the system's packages ($reason)"
  elif has_conda_environment || conda_program > /dev/null; then
    say "dependencies: conda-forge ($reason)"
  else
    local remedy="Install Miniforge, which needs no root, from https://conda-forge.org/download/."
    problems+=("The dependencies must come from conda-forge ($reason), but micromamba, mamba and conda are not on the PATH. $remedy")
  fi
}

# provide_dependencies PACKAGE...: installs what choose_dependencies chose, and uses it.
provide_dependencies() {
  if [ "$dependencies" = system ]; then
    install_packages "$@" || die "the Debian packages are not installed. OASIS_DEPS=conda needs no root."
    rm -f "$(conda_record)"
  else
    provide_conda_environment
    mkdir -p "$(dirname "$(conda_record)")"
    # Written only if it differs, so that a read-only checkout can restore its environment.
    grep -qsxF "$(conda_prefix)" "$(conda_record)" || conda_prefix > "$(conda_record)"
  fi
  use_dependencies
}

# Takes the user's conda environments out of this script's PATH, and out of the variables that compilers read.
leave_conda_environments() {
  local folders folder kept=() variable
  IFS=: read -ra folders <<< "$PATH"
  for folder in "${folders[@]}"; do
    if [ ! -d "$folder/../conda-meta" ]; then kept+=("$folder"); continue; fi
    for variable in CC CXX {C,CXX,CPP,LD}FLAGS CPATH CPLUS_INCLUDE_PATH {,LD_}LIBRARY_PATH {CMAKE_PREFIX,PKG_CONFIG}_PATH \
      NVCC_PREPEND_FLAGS; do
      if [[ ${!variable:-} == *"${folder%/*}"* || ${!variable:-} == *-conda-linux-* ]]; then unset "$variable"; fi
    done
  done
  PATH=$(IFS=:; echo "${kept[*]}")
  unset CONDA_PREFIX
}

# Makes this script and its children use the tools that scripts/setup chose.
use_dependencies() {
  leave_conda_environments
  [ -e "$(conda_record)" ] || return 0
  local prefix; prefix=$(< "$(conda_record)")
  # Environment modules on clusters set these variables for the system's compiler.
  unset {C,CXX,CPP,LD}FLAGS CPATH CPLUS_INCLUDE_PATH LIBRARY_PATH {CMAKE_PREFIX,PKG_CONFIG}_PATH PYTHONHOME PYTHONPATH
  CXX=$prefix/bin/$(cpu_architecture)-conda-linux-gnu-g++
  export PATH=$prefix/bin:$PATH CXX
}
