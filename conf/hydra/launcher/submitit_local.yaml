# Run all jobs at once as local processes: like submitit_slurm, without Slurm.
# Each job gets its own GPU, if there are any, regardless of gpus_per_node; further jobs wait for a free one.
_target_: hydra_plugins.hydra_submitit_launcher.submitit_launcher.LocalLauncher
# There is no folder for each job (%j). submitit would create it after the job has started, which can be too late.
submitit_folder: ${hydra.sweep.dir}/.submitit
# a job is stopped after this long
timeout_min: 240
cpus_per_task: null
gpus_per_node: null
tasks_per_node: 1
mem_gb: null
nodes: 1
name: ${hydra.job.name}
stderr_to_stdout: false
