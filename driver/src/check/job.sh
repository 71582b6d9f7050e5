#!/bin/sh
# One shard of `atomfix check --slurm` or `atomfix test --slurm`. Usage: job.sh FOLDER INPUT +WORD...
export ATOMFIX_JOB_FOLDER="$1"
exec >"$1/${SLURM_ARRAY_TASK_ID:?}.log" 2>&1 <"$2"
shift 2
# Each word of the command has a `+` in front, because sbatch drops a lone `:`.
for word; do
    shift
    set -- "$@" "${word#+}"
done
exec "$@"
