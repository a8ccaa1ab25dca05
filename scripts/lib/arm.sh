# shellcheck shell=bash
# Cross-compiles for aarch64 on x86-64 Debian. Needs apt.sh and dependencies.sh.

arm_packages() {
  grep -v '^#' scripts/debian-packages.txt | tr ' ' '\n' | grep -e '-dev$'
  printf '%s\n' libgtest-dev libgmock-dev libboost-context-dev "libstdc++-$(aarch64-linux-gnu-g++ -dumpversion)-dev"
  heif_plugins
}

# Unpacks Debian's ARM libraries into a folder, and sets arm_root to it. The system's own packages are not touched.
provide_arm_root() {
  local release link libraries
  install_packages g++-aarch64-linux-gnu qemu-user mmdebstrap || die "the cross compiler and QEMU are not installed."
  release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  arm_root=$(deps_dir)/$release-$(arm_packages | sha256sum | cut -c1-12) libraries=$arm_root/usr/lib/aarch64-linux-gnu
  [ ! -e "$arm_root/toolchain.cmake" ] || return 0
  require_disk_space 2 "Debian's ARM libraries need"
  say "Debian's ARM libraries: downloading into $arm_root"
  rm -rf "$arm_root"
  mkdir -p "$(deps_dir)"
  mmdebstrap --quiet --variant=extract --arch=arm64 --include="$(arm_packages | paste -sd,)" "$release" "$arm_root"
  rm -rf "${arm_root:?}"/{dev,tmp,var} # QEMU would show these instead of the machine's
  # Extracting runs no package scripts, and leaves absolute links.
  find "$arm_root" -type l -lname '/*' | while read -r link; do ln -sfn "$arm_root$(readlink "$link")" "$link"; done
  ln -sf blas/libblas.so.3 lapack/liblapack.so.3 "$libraries"
  [ -e "$arm_root/lib" ] || ln -s usr/lib "$arm_root/lib"
  cat > "$arm_root/toolchain.cmake" <<END
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
set(CMAKE_SYSROOT "$arm_root")
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(ENV{PKG_CONFIG_SYSROOT_DIR} "$arm_root")
set(ENV{PKG_CONFIG_LIBDIR} "$libraries/pkgconfig:$arm_root/usr/share/pkgconfig")
END
}

# require_matching_tests FILTER COMMAND...: fails unless each positive pattern of the filter selects a test of that
# GoogleTest program, which would pass without any.
require_matching_tests() {
  local names name patterns pattern
  mapfile -t names < <("${@:2}" --gtest_list_tests --gtest_filter="$1" | awk '/^[^ ]/ {suite = $1} /^  / {print suite $1}')
  pattern=${1%%-*}
  IFS=: read -ra patterns <<< "${pattern:-*}"
  for pattern in "${patterns[@]}"; do
    for name in "${names[@]}"; do
      # shellcheck disable=SC2053 # The pattern is a glob.
      if [[ $name == $pattern ]]; then continue 2; fi
    done
    die "no test of ${*: -1} matches $pattern: correct tests/arm/cases.txt"
  done
}
