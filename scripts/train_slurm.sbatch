#!/usr/bin/env bash
# Trains on the GPUs of several machines under SLURM: one task a GPU, started by srun.
#
#   sbatch --nodes 2 scripts/train_slurm.sbatch --config configs/stage1.yaml
#
# Set the partition, account and time limit of your cluster here or on the command line of sbatch.
#SBATCH --job-name=oasis-train
#SBATCH --nodes=1
#SBATCH --ntasks-per-node=8
#SBATCH --gpus-per-node=8
#SBATCH --cpus-per-task=12
#SBATCH --time=24:00:00
#SBATCH --output=oasis-train-%j.log
# Every rank gets SIGTERM two minutes before the time limit: it saves and exits with 143.
#SBATCH --signal=TERM@120
# A job that is cancelled in favour of others, or whose machine fails, is queued again.
#SBATCH --requeue
#SBATCH --open-mode=append
set -euo pipefail

# SLURM copies this script elsewhere: the repository is where sbatch was called, or OASIS_HOME.
home=${OASIS_HOME:-$SLURM_SUBMIT_DIR}

# The ranks meet on the first machine; the port is one that other jobs there do not take.
MASTER_ADDR=$(scontrol show hostnames "$SLURM_JOB_NODELIST" | head -n 1)
MASTER_PORT=$((20000 + SLURM_JOB_ID % 10000))
export MASTER_ADDR MASTER_PORT

# From Slurm 22.05 until 23.11, srun does not inherit --cpus-per-task.
export SRUN_CPUS_PER_TASK=${SLURM_CPUS_PER_TASK:-1}

# Rank, number of ranks and GPU of a task come from SLURM's own variables. All tasks must see all
# GPUs of their machine (no --gpus-per-task: NCCL would lose the direct way between two GPUs), and
# the output folder must be one for all machines. The other tasks end by themselves with the name of
# a task that has died; --kill-on-bad-exit makes sure.
status=0
srun --kill-on-bad-exit=1 "$home/build/bin/oasis-train" --device cuda --resume auto "$@" || status=$?

# Out of time: go on in a new job from the checkpoint just saved.
if [ "$status" -eq 143 ]; then
  scontrol requeue "$SLURM_JOB_ID"
fi
exit "$status"
