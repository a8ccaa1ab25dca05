#!/usr/bin/env bash
# Trains on the GPUs of one or several machines, started by torchrun (any PyTorch of version 2 has
# it; only torchrun itself is used, oasis-train links no Python).
#
#   scripts/train_torchrun.sh --config configs/stage1.yaml          one machine, all of its GPUs
#
# Several machines: the same line on each, at about the same time, with
#   NODES=2 HEAD=node1 scripts/train_torchrun.sh --config configs/stage1.yaml
#
#   NODES   machines (default 1)
#   HEAD    name of one of them, the meeting point (default: this machine)
#   PORT    free port of HEAD (default 29400)
#   GPUS    of each machine (default: all); with --device cpu, the number of processes (default 1)
#   TRAIN   the program, or a Python script that calls train_main, such as train.py
#           (default: build/bin/oasis-train of this repository)
#
# The output folder must be one folder for all machines, since every rank writes its piece of a
# checkpoint there. After a failure on any machine torchrun starts all ranks again (--max-restarts),
# and --resume auto goes on from the newest checkpoint. On one machine without PyTorch,
# `oasis-train --gpus N` does the same, without the restarts.
set -euo pipefail
# Seconds from SIGTERM to SIGKILL, in which the ranks finish their step and save. torchrun's default is 30.
export TORCH_ELASTIC_SHUTDOWN_TIMEOUT=${TORCH_ELASTIC_SHUTDOWN_TIMEOUT:-600}
# The variable came with the option --shutdown-timeout. A torchrun that cannot start reports that itself, below.
if usage=$(torchrun --help 2> /dev/null) && [[ $usage != *--shutdown-timeout* ]]; then
  echo "warning: this torchrun kills the ranks 30 s after SIGTERM or Ctrl-C, even during a save." \
    "Before stopping it, send SIGUSR1 to the ranks and wait for the checkpoint," \
    "or use a torchrun that has --shutdown-timeout, such as that of PyTorch 2.16." >&2
fi
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
nodes=${NODES:-1}
# The user's own --device and --resume replace the defaults.
device=(--device cuda) resume=(--resume auto) processes=gpu previous=
for argument in "$@"; do
  case ${argument%%=*} in
    --device | --gpus) device=() ;;
    --resume) resume=() ;;
  esac
  if [[ $argument = --device=cpu || "$previous $argument" = '--device cpu' ]]; then processes=1; fi
  previous=$argument
done
program=${TRAIN:-$here/build/bin/oasis-train} no_python=(--no-python)
[[ $program != *.py ]] || no_python=() # torchrun then runs it with its own Python
exec torchrun "${no_python[@]}" \
  --nnodes "$nodes" --nproc-per-node "${GPUS:-$processes}" \
  --rdzv-backend c10d --rdzv-endpoint "${HEAD:-$(hostname)}:${PORT:-29400}" --rdzv-id oasis \
  --max-restarts 3 \
  "$program" "${device[@]}" "${resume[@]}" "$@"
