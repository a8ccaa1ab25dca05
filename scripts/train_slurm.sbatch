#!/usr/bin/env bash
# Trains on the GPUs of several machines under SLURM: one task a GPU, started by srun.
#
#   sbatch --nodes 2 scripts/train_slurm.sbatch --config configs/stage1.yaml
#
# OASIS_TRAIN names your own program in place of oasis-train. A .py file runs with the python3 on your PATH:
#
#   OASIS_TRAIN=train.py sbatch --nodes 2 scripts/train_slurm.sbatch --config configs/stage1.yaml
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
program=("${OASIS_TRAIN:-$home/build/bin/oasis-train}")
[[ ${program[0]} != *.py ]] || program=(python3 "${program[0]}")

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

# Each task is a shell around one rank, because srun's exit code alone cannot tell a failure from a
# stop: when a rank fails, srun sends SIGTERM to the others, and returns their 143. The shell exits with
#   143             after SIGTERM, even if the rank then failed or crashed, so that the job can be requeued;
#   201             if the save at that stop failed, since a requeued job would repeat its work;
#   200 plus CODE   if the rank failed before any SIGTERM. Codes above 50 become 1.
# Slurm signals either this shell alone (proctrack/cgroup, the default) or also the rank, in any order.
# The shell therefore forwards signals, and the two variables tell the rank to expect them twice.
export OASIS_UNSAVED_EXIT_CODE=74 OASIS_FORWARDS_SIGNALS=1
# shellcheck disable=SC2016 # each task expands this itself
rank='
  pid= stop_code=
  forward() { kill -$1 $pid 2> /dev/null; }
  trap "stop_code=\${stop_code:-143}; forward TERM" TERM HUP
  trap "stop_code=\${stop_code:-201}; forward TERM" INT
  trap "" USR1 # The rank inherits this, so the signal cannot end it while it loads.
  "$@" <&0 &
  pid=$!
  trap "forward USR1" USR1
  if [ -n "$stop_code" ]; then forward TERM; fi
  while kill -0 $pid 2> /dev/null; do wait $pid; done # Each signal ends a wait early.
  trap "" TERM HUP INT USR1
  wait $pid && exit 0
  code=$? # Bash gives -1 if a signal arrived just as the rank ended.
  if [ $code -eq $OASIS_UNSAVED_EXIT_CODE ]; then exit 201; fi
  if [ -n "$stop_code" ] || [ $code -eq 143 ]; then exit ${stop_code:-143}; fi
  exit $((200 + (code < 0 || code > 50 ? 1 : code)))'

# scancel and preemption also signal this script. Its exit would end srun, which carries the ranks' messages.
trap : TERM

# Rank, number of ranks and GPU of a task come from SLURM's own variables. All tasks must see all
# GPUs of their machine (no --gpus-per-task: NCCL would lose the direct way between two GPUs), and
# the output folder must be one for all machines. The other tasks end by themselves with the name of
# a task that has died; --kill-on-bad-exit makes sure.
status=0
srun --kill-on-bad-exit=1 bash -c "$rank" oasis-train \
  "${program[@]}" "${device[@]}" "${resume[@]}" "$@" || status=$?
if ((status > 200 && status <= 250)); then exit $((status - 200)); fi
[ "$status" -eq 143 ] || exit "$status"

# Stopped by SIGTERM. A preempted job has a date, and with less than an hour left it is the time limit.
read -r state left preempted <<< "$(SLURM_TIME_FORMAT=standard squeue --noheader --jobs "$SLURM_JOB_ID" --Format State,TimeLeft,PreemptTime)"
[ "$state" != COMPLETING ] || exit 143 # Slurm has already cancelled or requeued the job.
if [[ $preempted == [0-9]* || ($left != *:*:* && $left != UNLIMITED) ]]; then
  scontrol requeue "$SLURM_JOB_ID"
else
  echo "not requeued: the job was stopped before its time limit" >&2
fi
exit 143
