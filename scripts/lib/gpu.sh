# shellcheck shell=bash disable=SC2034 # the callers read the gpu_* variables
# Detects this machine's NVIDIA driver, GPUs and CUDA toolkit.

readonly minimum_driver=580     # for CUDA 13
readonly minimum_cuda=13000     # as the driver library encodes 13.0
readonly minimum_capability=75  # Turing, the oldest that CUDA 13 supports

# sudo and ssh may leave WSL's folder out of the PATH.
nvidia_smi() { command -v nvidia-smi || command -v /usr/lib/wsl/lib/nvidia-smi; }
query_gpus() { timeout 30 "$(nvidia_smi)" "--query-gpu=$1" --format=csv,noheader 2>&1 < /dev/null; }

# Sets driver_cuda to the newest CUDA version that the driver library supports, or to nothing if that is unknown. With
# NVIDIA's compatibility package, the library is newer than the driver. It then refuses some GPUs and drivers, so it is
# also initialised, and compat_refused says whether it did.
probe_driver_library() {
  local answer options=()
  [ "${gpu_driver%%.*}" -ge "$minimum_driver" ] || options=(--initialise)
  mapfile -t answer < <(timeout 30 python3 -I -S "${BASH_SOURCE[0]%/*}/driver_cuda.py" "${options[@]}" 2> /dev/null < /dev/null)
  driver_cuda=${answer[0]:-} compat_refused=no
  # CUDA_ERROR_SYSTEM_DRIVER_MISMATCH and CUDA_ERROR_COMPAT_NOT_SUPPORTED_ON_DEVICE
  [[ ${answer[1]:-} != 80[34] ]] || compat_refused=yes
  # A bare machine has no Python yet. nvidia-smi prints the version of the same library.
  if [[ -z $driver_cuda && $(timeout 30 "$(nvidia_smi)" 2>&1 < /dev/null) =~ CUDA\ Version\ *:\ *([0-9]+)\.([0-9]+) ]]; then
    driver_cuda=$((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] * 10))
  fi
}

# Prints why the driver cannot run CUDA 13 and what to do about it, or nothing if it can.
driver_problem() {
  local driver_cuda compat_refused
  probe_driver_library
  if [ "${gpu_driver%%.*}" -ge "$minimum_driver" ]; then
    [ "${driver_cuda:-$minimum_cuda}" -lt "$minimum_cuda" ] || return 0
    echo "NVIDIA driver $gpu_driver can run CUDA 13, but the libcuda.so.1 in use supports only CUDA" \
      "$((driver_cuda / 1000)).$((driver_cuda % 1000 / 10)). Remove its folder from LD_LIBRARY_PATH, or uninstall an older cuda-compat package."
    return
  fi
  [ "${driver_cuda:-0}" -lt "$minimum_cuda" ] || [ "$compat_refused" = yes ] || return 0
  printf %s "NVIDIA driver $gpu_driver is too old: CUDA 13 needs $minimum_driver or newer. "
  if [ "${driver_cuda:-0}" -ge "$minimum_cuda" ]; then
    printf %s "The compatibility package in use does not support this GPU or driver. "
  elif [[ ! $(query_gpus name) =~ GeForce|TITAN ]]; then
    printf %s "On a data-centre GPU with driver 535 or newer, NVIDIA's compatibility package is enough: install" \
      " cuda-compat-13-0, add /usr/local/cuda-13.0/compat to LD_LIBRARY_PATH, and run scripts/setup again." \
      " Without root, use conda-forge's cuda-compat. "
  fi
  echo "To upgrade the driver, install one from your distribution or NVIDIA's repository, and reboot (docs/gpus.md, \"Driver\")."
}

# Sets gpu_state          ready, unusable, or absent (no driver is running)
#      gpu_problem        unless ready: what was found, and what to do about it
#      gpu_driver         the driver's version
#      gpu_architectures  if ready: what to compile for, such as "86;89"
probe_gpus() {
  gpu_state=unusable gpu_problem='' gpu_driver='' gpu_architectures=''
  if ! nvidia_smi > /dev/null; then
    gpu_state=absent
    gpu_problem="no NVIDIA driver was found (no nvidia-smi). For an NVIDIA GPU, install driver $minimum_driver or newer."
    return
  fi

  local answer status=0 capabilities
  answer=$(query_gpus driver_version) || status=$?
  gpu_driver=$(grep -m 1 -E '^[0-9]+(\.[0-9]+)+$' <<< "$answer" || true)
  if [[ -z $gpu_driver && $answer =~ (couldn.t\ communicate|couldn.t\ find\ libnvidia-ml|No\ devices\ were\ found) ]]; then
    gpu_state=absent
    gpu_problem="nvidia-smi is installed but finds no GPU, as on a cluster's login node. To build for the compute nodes, name"
    gpu_problem+=" their GPUs: OASIS_CUDA_ARCHITECTURES='80;90' scripts/setup. If this machine has a GPU, its driver is not loaded."
    return
  elif [ -z "$gpu_driver" ]; then
    answer=${answer%%$'\n'*}
    gpu_problem="nvidia-smi reports no driver (exit status $status: ${answer:-no output}). After a driver upgrade, reboot."
    return
  fi

  # The compute capability is checked before the driver version, because no driver upgrade helps a GPU that is too old.
  # Drivers before 510 do not answer this query.
  capabilities=$(query_gpus compute_cap | grep -E '^[0-9]+\.[0-9]$' | sort -nu || true)
  local newest=${capabilities##*$'\n'}
  if [ -n "$newest" ] && [ "${newest/./}" -lt "$minimum_capability" ]; then
    gpu_problem="the GPU has compute capability $newest; CUDA 13 needs 7.5 (Turing) or newer."
    return
  fi
  gpu_problem=$(driver_problem)
  [ -z "$gpu_problem" ] || return 0
  if [ -z "$newest" ]; then
    gpu_problem="nvidia-smi reports driver $gpu_driver, but no GPU's compute capability. Check the output of nvidia-smi."
  else
    gpu_state=ready
    # The kernels that Turing can run are compiled for it in every build.
    # GPUs newer than nvcc run the PTX of its last target.
    gpu_architectures=$(tr -d . <<< "$capabilities" | awk '{ print ($1 < 80 ? 80 : $1 > 121 ? 121 : $1) }' | sort -nu | paste -sd ';')
  fi
}

# build_covers FOLDER ARCHITECTURES: whether that build has kernels for all of them.
build_covers() {
  local built architecture; built=$(cache_value "$1" CMAKE_CUDA_ARCHITECTURES)
  [ "$(cache_value "$1" OASIS_WITH_CUDA)" = ON ] || return 1
  for architecture in ${2//;/ }; do
    [[ ";${built:-80;86;89;90;100;120};" == *";$architecture;"* ]] || return 1
  done
}

is_cuda_13() { [[ -n $1 && $("$1/bin/nvcc" --version 2> /dev/null) == *'release 13.'* ]]; }

# first_toolkit FOLDER...: the first that holds a CUDA 13 toolkit; fails if none does.
first_toolkit() {
  local folder
  for folder in "$@"; do
    if is_cuda_13 "$folder"; then realpath -s "$folder"; return; fi
  done
  return 1
}

selected_toolkit() { first_toolkit "${CUDA_HOME:-}" "${CUDA_PATH:-}"; }
installed_toolkit() { selected_toolkit || first_toolkit /usr/local/cuda /usr/local/cuda-13.*; }
