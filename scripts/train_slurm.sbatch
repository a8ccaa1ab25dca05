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

# The user's own --device and --resume replace the defaults.
device=(--device cuda) resume=(--resume auto)
for argument in "$@"; do
  case ${argument%%=*} in
    --device | --gpus) device=() ;;
    --resume) resume=() ;;
  esac
done

# When a rank fails, srun sends SIGTERM to the others, and it returns the highest exit code. Their
# 143 would hide the failure, so a rank that fails before any SIGTERM exits with 200 plus its code.
# Codes above 50 become 1. Slurm signals this shell too, which must outlive the rank.
# Slurm can signal the ranks first, so after a failure the shell waits three seconds for SIGTERM.
# After SIGTERM, only a failed save counts as a failure: a requeued job would repeat its work.
export OASIS_UNSAVED_EXIT_CODE=74
# shellcheck disable=SC2016 # each task expands this itself
rank='
  terminated=no
  trap terminated=yes TERM
  trap : HUP INT USR1
  "$@" && exit 0
  code=$?
  if [ $code -eq $OASIS_UNSAVED_EXIT_CODE ]; then exit 201; fi
  if [ $terminated = no ] && [ $code -ne 143 ]; then (trap "" TERM; sleep 3); fi
  if [ $terminated = yes ] || [ $code -eq 143 ]; then exit 143; fi
  exit $((200 + (code > 50 ? 1 : code)))'

# Rank, number of ranks and GPU of a task come from SLURM's own variables. All tasks must see all
# GPUs of their machine (no --gpus-per-task: NCCL would lose the direct way between two GPUs), and
# the output folder must be one for all machines. The other tasks end by themselves with the name of
# a task that has died; --kill-on-bad-exit makes sure.
status=0
srun --kill-on-bad-exit=1 bash -c "$rank" oasis-train \
  "$home/build/bin/oasis-train" "${device[@]}" "${resume[@]}" "$@" || status=$?
if ((status > 200 && status <= 250)); then exit $((status - 200)); fi
[ "$status" -eq 143 ] || exit "$status"

# Stopped by SIGTERM. A preempted job has a date, and with less than an hour left it is the time limit.
read -r state left preempted <<< "$(SLURM_TIME_FORMAT=standard squeue --noheader --jobs "$SLURM_JOB_ID" --Format State,TimeLeft,PreemptTime)"
if [[ $state != COMPLETING && ($preempted == [0-9]* || ($left != *:*:* && $left != UNLIMITED)) ]]; then
  scontrol requeue "$SLURM_JOB_ID"
else
  echo "not requeued: the job was stopped before its time limit" >&2
fi
exit 143
