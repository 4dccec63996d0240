#!/usr/bin/env bash
#SBATCH --job-name=kraftsim
#SBATCH --requeue
#SBATCH --open-mode=append
# One shard of `kraftsim explore` for each task of a job array. See docs/random-testing.md#campaigns.
#
#     job=$(sbatch --parsable --array=1-8 --cpus-per-task=2 campaigns/slurm.sh shards --new-only --seeds 1..100001)
#     sbatch --dependency="afterany:$job" --wrap 'kraftsim merge shards/*.json --report campaign.html'
#
# The directory must be on a shared file system. A requeued task continues its shard. To submit only some shards again, give their
# numbers to --array, and the number of all shards in KRAFTSIM_SHARDS. KRAFTSIM names the program.
set -euo pipefail

if [ $# -lt 2 ] || [ -z "${SLURM_ARRAY_TASK_ID:-}" ]; then
    echo "usage: sbatch --array=1-N slurm.sh DIRECTORY OPTIONS-OF-EXPLORE" >&2
    exit 2
fi
directory=$1
shift
# An array that repeats some tasks does not tell the size of the campaign.
shards=${KRAFTSIM_SHARDS:-$SLURM_ARRAY_TASK_MAX}
mkdir -p -- "$directory"

# With exec, Slurm's SIGTERM reaches kraftsim, which then saves its seeds.
exec "${KRAFTSIM:-kraftsim}" explore "$@" --jobs "${SLURM_CPUS_PER_TASK:-1}" \
    --shard "$SLURM_ARRAY_TASK_ID/$shards" --out "$directory/shard-$SLURM_ARRAY_TASK_ID.json"
