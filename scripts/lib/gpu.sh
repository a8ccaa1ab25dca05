# shellcheck shell=bash disable=SC2034 # the callers read the gpu_* variables
# Detects this machine's NVIDIA driver, GPUs and CUDA toolkit.

readonly minimum_driver=580     # for CUDA 13
readonly minimum_capability=75  # Turing, the oldest that CUDA 13 supports

# sudo and ssh may leave WSL's folder out of the PATH.
nvidia_smi() { command -v nvidia-smi || command -v /usr/lib/wsl/lib/nvidia-smi; }
query_gpus() { timeout 30 "$(nvidia_smi)" "--query-gpu=$1" --format=csv,noheader 2>&1 < /dev/null; }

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
  elif [ "${gpu_driver%%.*}" -lt "$minimum_driver" ]; then
    gpu_problem="NVIDIA driver $gpu_driver is too old: CUDA 13 needs $minimum_driver or newer. Debian 12 and 13 ship older"
    gpu_problem+=" drivers; install one from NVIDIA's repository and reboot (docs/gpus.md, \"Driver\")."
  elif [ -z "$newest" ]; then
    gpu_problem="nvidia-smi reports driver $gpu_driver, but no GPU's compute capability. Check the output of nvidia-smi."
  else
    gpu_state=ready
    # The kernels that Turing can run are compiled for it in every build.
    # GPUs newer than nvcc run the PTX of its last target.
    gpu_architectures=$(tr -d . <<< "$capabilities" | awk '{ print ($1 < 80 ? 80 : $1 > 121 ? 121 : $1) }' | sort -nu | paste -sd ';')
  fi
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
