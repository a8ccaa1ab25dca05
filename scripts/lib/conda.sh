# shellcheck shell=bash
# A private environment from conda-forge, as environment.yml describes it.

# The environment is named by a hash of its packages, so that changing them leaves an older build's environment intact.
conda_packages() {
  local platform=linux-64
  [ "$(cpu_architecture)" != aarch64 ] || platform=linux-aarch64
  sed -n "s/_linux-64/_$platform/; /^dependencies:/,\$s/^  - //p" environment.yml
}
conda_prefix() { echo "$(deps_dir)/conda-$(conda_packages | sha256sum | cut -c1-12)"; }
has_conda_environment() { [ -e "$(conda_prefix)/complete" ]; }

# Prints the conda program. After `conda init`, conda and micromamba may be shell functions, whose executables can only
# be found through CONDA_EXE and MAMBA_EXE.
conda_program() {
  local program
  for program in micromamba "${MAMBA_EXE:-}" mamba conda "${CONDA_EXE:-}"; do
    command -v "$program" && return
  done
  return 1
}

# Copies the licence files into the environment: only the downloaded packages have them, and scripts/package ships them.
keep_licences() {
  local licences
  mkdir -p "$1/licences"
  while IFS= read -r -d '' licences; do
    cp -rL "$licences" "$1/licences/$(basename "${licences%/info/licenses}")"
  done < <(find "$1.packages" -path '*/info/licenses' -prune -print0 2> /dev/null)
}

provide_conda_environment() {
  local prefix packages lock log; prefix=$(conda_prefix)
  if ! has_conda_environment; then
    lock_dependencies lock "$prefix.lock"
    if ! has_conda_environment; then
      require_disk_space 3 "the packages of conda-forge need"
      say "conda-forge: downloading 0.5 GB into $prefix"
      mapfile -t packages < <(conda_packages)
      # Installed packages embed their prefix, so the environment cannot be created elsewhere and renamed.
      rm -rf "$prefix"
      log=$(CONDA_PKGS_DIRS=$prefix.packages CONDA_REGISTER_ENVS=false MAMBA_REGISTER_ENVS=false \
              "$(conda_program)" create -y -q -p "$prefix" --override-channels -c conda-forge "${packages[@]}" 2>&1) \
        || { tail -n 20 <<< "$log" >&2; die "the conda-forge environment was not created. Run scripts/setup again; it keeps the downloads."; }
      keep_licences "$prefix"
      touch "$prefix/complete"
      rm -rf "$prefix.packages"
    fi
    exec {lock}>&-
  fi
  say "conda-forge: in $prefix"
}
