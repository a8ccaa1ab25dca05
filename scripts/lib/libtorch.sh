# shellcheck shell=bash
# LibTorch and CUDA, unpacked from pinned wheels into the dependency cache, and builds configured against them.
#
#   libtorch-2.11.0                       a link to the most complete of the trees below
#   libtorch-2.11.0-cuda                  LibTorch, NVIDIA's libraries and nvcc; serves CPU builds too
#   libtorch-2.11.0-without-cuda          LibTorch for the CPU
#
# Every build goes through the link: with LibTorch's headers under one path, ccache shares objects between them.

libtorch=$(deps_dir)/libtorch-2.11.0

# has_tree KIND: whether the tree was completed, and still has the libraries that its file `complete` lists.
has_tree() {
  local library
  [ -e "$libtorch-$1/complete" ] || return 1
  while IFS= read -r library; do
    [ -e "$libtorch-$1/$library" ] || return 1
  done < "$libtorch-$1/complete"
}

# Whether the cache was filled on another CPU architecture, as happens where a cluster's nodes share a home folder.
has_foreign_libtorch() {
  local library=$libtorch/torch/lib/libc10.so
  [ -s "$library" ] || return 1
  case $(cpu_architecture):$(od -An -tx1 -j18 -N1 "$library") in # ELF's e_machine
    'x86_64: b7' | 'aarch64: 3e') return 0 ;;
    *) return 1 ;;
  esac
}

# download_wheel FOLDER REQUIREMENT: pip verifies the hash, also of a file that FOLDER already holds.
download_wheel() {
  local architecture; architecture=$(cpu_architecture)
  local platforms=(--platform=manylinux{_2_28,_2_27,_2_25,_2_18,2014}_"$architecture")
  "$(python_with_pip)" -m pip download -q --disable-pip-version-check --no-cache-dir --require-hashes --no-deps --only-binary=:all: \
    --python-version 3.11 --implementation cp --abi cp311 --abi none "${platforms[@]}" -d "$1" -r /dev/stdin <<< "$2" \
    || die "could not download ${2%% *}. Run scripts/setup again; it keeps the wheels that are complete."
}

# space_for_tree KIND: prints the GB that installing the tree needs, less what an interrupted run already occupies.
space_for_tree() {
  if has_tree "$1"; then echo 0; return; fi
  local whole=2 used
  [ "$1" != cuda ] || whole=7
  used=$(du -scm "$libtorch".{wheels,partial} 2> /dev/null | awk 'END { print int($1 / 1000) }') || true
  echo $((whole > used ? whole - used : 0))
}

# install_tree KIND: assembles the tree in a temporary folder and then renames it, so no build sees a partial tree.
install_tree() {
  local work=$libtorch.partial wheels=$libtorch.wheels sections=(libtorch cuda-runtime) lines line stem
  local unused=('torch/bin/*' '*.py' 'torch/lib/libtorch_python.so' 'torch/_C*' 'torch/test/*')
  rm -rf "$work"
  require_disk_space "$(space_for_tree "$1")" "LibTorch needs"
  mkdir -p "$work" "$wheels"
  if [ "$1" = cuda ]; then
    sections+=(cuda-libraries cuda-compiler)
    say "LibTorch 2.11.0 and CUDA 13: downloading up to 2.6 GB into $(deps_dir)"
  else
    unused+=('torch/lib/libtorch_cuda*' 'torch/lib/libc10_cuda*')
    say "LibTorch 2.11.0: downloading up to 545 MB into $(deps_dir)"
  fi

  mapfile -t lines < <(requirements "${sections[@]}")
  for line in "${lines[@]}"; do
    stem=${line%% *} stem=${stem//-/_} stem=${stem/==/-}
    say "  ${line%% *}"
    download_wheel "$wheels" "$line"
    # unzip warns about each exclusion that matches nothing.
    unzip -qq -o "$wheels/$stem"-*.whl -d "$work" -x "${unused[@]}" 2> "$wheels/unzip.log" \
      || { cat "$wheels/unzip.log" >&2; die "could not unpack $stem (is the disk full?). Run scripts/setup again."; }
  done

  if [ "$1" = cuda ]; then # nvcc and CMake expect a toolkit's layout
    ln -s lib "$work/nvidia/cu13/lib64"
    ln -s libcudart.so.13 "$work/nvidia/cu13/lib/libcudart.so"
    chmod -R a+X "$work/nvidia" # the wheels let only their owner run nvcc
  fi
  (cd "$work" && shopt -s nullglob && printf '%s\n' {torch,nvidia/*}/lib/*.so*) > "$work/complete"
  rm -rf "${libtorch:?}-$1"
  mv "$work" "$libtorch-$1"
  rm -rf "$wheels"
}

# Prints the tree for a build with (ON) or without (OFF) CUDA. All builds share the link, so the CUDA tree is always
# chosen once it is installed.
tree_for() {
  if [ "$1" = ON ] || has_tree cuda; then
    echo cuda
  else
    echo without-cuda
  fi
}

# provide_libtorch ON|OFF: downloads what a build with or without CUDA lacks, and points the link at it.
provide_libtorch() {
  local kind lock; kind=$(tree_for "$1")
  if ! has_tree "$kind" || [ ! "$libtorch" -ef "$libtorch-$kind" ]; then
    lock_dependencies lock "$libtorch.lock"
    kind=$(tree_for "$1")
    has_tree "$kind" || install_tree "$kind"
    ln -sfn "${libtorch##*/}-$kind" "$libtorch.link"
    mv -T "$libtorch.link" "$libtorch"
    exec {lock}>&-
  fi
  say "LibTorch 2.11.0: in $libtorch-$kind"
}

cuda_toolkit() { selected_toolkit || echo "$libtorch/nvidia/cu13"; }

# configure_build FOLDER ON|OFF ARCHITECTURES CMAKE_OPTION...
configure_build() {
  local folder=$1 with_cuda=$2 architectures=$3 toolkit log detected compiler configured_in; shift 3
  # CMake caches the compiler and the libraries that it found first, so a change of conda environment needs --fresh.
  compiler=$(cache_value "$folder" CMAKE_CXX_COMPILER)
  if [[ -n $compiler && $compiler != "${CXX:-}" && "$compiler ${CXX:-}" == *-conda-linux-* ]]; then set -- --fresh "$@"; fi
  # CMake also refuses the cache of a checkout that has been moved or copied.
  configured_in=$(cache_value "$folder" CMAKE_HOME_DIRECTORY)
  if [[ -n $configured_in && ! $configured_in -ef . ]]; then set -- --fresh "$@"; fi
  if [ "$with_cuda" = ON ]; then
    toolkit=$(cuda_toolkit)
    # CMake caches the first nvcc that it was given, so its record is removed if the toolkit has changed.
    for detected in "$folder"/CMakeFiles/*/CMakeCUDACompiler.cmake; do
      if [ -e "$detected" ] && ! grep -qF "set(CMAKE_CUDA_COMPILER \"$toolkit/bin/nvcc\")" "$detected"; then
        rm "$detected"
        set -- -UCMAKE_CUDA_COMPILER "$@"
      fi
    done
  else
    toolkit=$(installed_toolkit || true)
  fi
  log=$(cmake --preset release -B "$folder" -DOASIS_WITH_CUDA="$with_cuda" -DOASIS_CUDA_ROOT="$toolkit" \
          -DCMAKE_CUDA_ARCHITECTURES="$architectures" -DOASIS_LIBTORCH_DIR="$libtorch" \
          -DOASIS_WARNINGS_AS_ERRORS="${OASIS_WARNINGS_AS_ERRORS:-OFF}" "$@" 2>&1) \
    || { tail -n 40 <<< "$log" >&2; die "CMake could not configure $folder."; }
}
