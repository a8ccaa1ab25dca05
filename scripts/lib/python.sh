# shellcheck shell=bash
# Installs torch for Python, pytest, diffusers and the other packages that the tests and the type check import. Needs libtorch.sh.
#
# They get a separate folder, because torch's wheel depends on the Python version and the LibTorch trees hold only part
# of a wheel. torch cannot be imported without NVIDIA's libraries, which are shared with the CUDA tree if there is one.

python_packages() {
  echo "$(deps_dir)/python-$({ requirements python cuda-runtime cuda-libraries; "$(python_with_pip)" --version; } | sha256sum | cut -c1-12)"
}

# Tests the nvidia link rather than the folder, because deleting the CUDA tree leaves that link dangling.
has_python_packages() { [ -e "$(python_packages)/nvidia" ]; }

provide_python_packages() {
  local folder lock sections=(python) download=0.7 disk=3; folder=$(python_packages)
  if ! has_python_packages; then
    lock_dependencies lock "$folder.lock"
    if ! has_python_packages; then
      has_tree cuda || { sections+=(cuda-runtime cuda-libraries); download=2.7 disk=8; }
      require_disk_space $disk "torch for Python needs"
      say "torch for Python, pytest and diffusers: downloading $download GB into $folder"
      rm -rf "$folder" "$folder.partial"
      mkdir -p "$folder.partial/downloads" # for pip's temporary files, since /tmp may be too small
      TMPDIR=$folder.partial/downloads "$(python_with_pip)" -m pip install -q --disable-pip-version-check --no-cache-dir \
        --root-user-action=ignore --no-warn-conflicts --no-deps --only-binary=:all: --no-compile --require-hashes \
        --target "$folder.partial" -r /dev/stdin <<< "$(requirements "${sections[@]}")" \
        || die "could not install torch for $("$(python_with_pip)" --version); the pinned wheels are for Python 3.11 to 3.14." \
          "OASIS_TEST_PYTHON=OFF leaves the Python package out of scripts/test."
      rm -rf "$folder.partial/downloads"
      # shellcheck disable=SC2154 # of libtorch.sh
      [ -e "$folder.partial/nvidia" ] || ln -s "../${libtorch##*/}-cuda/nvidia" "$folder.partial/nvidia"
      mv -T "$folder.partial" "$folder"
    fi
    exec {lock}>&-
  fi
  say "torch for Python: in $folder"
}
