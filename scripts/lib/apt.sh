# shellcheck shell=bash
# Functions that check for and install Debian packages.

# After Debian 12, libheif has its decoders in packages of their own.
heif_plugins() { [ "$(glibc_version)" -le 36 ] || printf '%s\n' libheif-plugin-libde265 libheif-plugin-dav1d; }

missing_packages() {
  local package known
  known=$(dpkg-query -W -f ' ${Package}=${db:Status-Status} ' "$@" 2> /dev/null) || true # fails if one is unknown
  for package in "$@"; do [[ $known == *" $package=installed "* ]] || echo "$package"; done
}

# Whether the user is root or may use sudo. On clusters, sudo is often installed but not allowed. Members of the groups
# below are assumed to be allowed, and are later asked for their password.
can_become_root() {
  [ "$(id -u)" -ne 0 ] || return 0
  command -v sudo > /dev/null && { [[ " $(id -nG) " =~ \ (sudo|admin|wheel)\  ]] || sudo -n true 2> /dev/null; }
}

# install_packages PACKAGE...: installs those that are missing. On failure it says why and returns 1.
install_packages() {
  command -v dpkg-query > /dev/null || { say "this is not Debian or Ubuntu; install the equivalents of: $*" >&2; return 1; }
  local missing as_root=() log
  mapfile -t missing < <(missing_packages "$@")
  [ ${#missing[@]} -gt 0 ] || return 0
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo > /dev/null || { say "there is no sudo; run this as root: apt-get update && apt-get install -y ${missing[*]}" >&2; return 1; }
    as_root=(sudo)
  fi
  say "Debian packages: installing ${missing[*]}"
  # One unreachable repository fails the update, but need not fail the installation. On a new machine, automatic updates
  # may hold the lock for minutes.
  log=$("${as_root[@]}" apt-get update -q 2>&1
        "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
          -o DPkg::Lock::Timeout=300 "${missing[@]}" 2>&1) \
    || { tail -n 20 <<< "$log" >&2; return 1; }
}
