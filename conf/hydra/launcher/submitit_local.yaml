# Every job a process of its own on this machine, all at once: what submitit_slurm does, without Slurm.
# With GPUs each job takes one for itself, whatever gpus_per_node says; jobs beyond their number wait.
_target_: hydra_plugins.hydra_submitit_launcher.submitit_launcher.LocalLauncher
# No folder for each job (%j): submitit creates that after it has started the job, which fails if it gets there first.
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
