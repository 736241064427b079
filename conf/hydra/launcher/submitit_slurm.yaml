# One Slurm job for each job of the sweep, in one array:
#   train.py -m hydra/launcher=submitit_slurm hydra.launcher.partition=gpu lambda_r=50,100,200
# output.root and output.cache must be on a shared file system. A job that timed out or was killed
# resumes from its last checkpoint when the same command is run again.
_target_: hydra_plugins.hydra_submitit_launcher.submitit_launcher.SlurmLauncher
submitit_folder: ${hydra.sweep.dir}/.submitit/%j
timeout_min: 240
cpus_per_task: 8
gpus_per_node: 1
tasks_per_node: 1
mem_gb: 32
nodes: 1
name: tempcons
stderr_to_stdout: false
partition: null
qos: null
comment: null
constraint: null
exclude: null
gres: null
cpus_per_gpu: null
gpus_per_task: null
mem_per_gpu: null
mem_per_cpu: null
account: null
# seconds between the warning signal and the timeout
signal_delay_s: 120
# finished stages stay in the cache and phases in checkpoints, so a job may be queued again
max_num_timeout: 3
additional_parameters: {}
# concurrent jobs
array_parallelism: 16
setup: null
