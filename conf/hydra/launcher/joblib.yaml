# Several jobs at a time on this machine: train.py -m hydra/launcher=joblib lambda_r=50,100,200
# Each job gets its own GPU, if there are any; further jobs wait for a free one.
_target_: hydra_plugins.hydra_joblib_launcher.joblib_launcher.JoblibLauncher
# The jobs that run at a time. 0 is one for each GPU, or two without a GPU.
# They divide the cores among them, unless you set trainer.num_threads.
n_jobs: 0
backend: null
prefer: processes
require: null
verbose: 0
timeout: null
# dispatch one job per process at a time: jobs are long, and few are lost if the sweep is stopped
pre_dispatch: n_jobs
batch_size: 1
temp_folder: null
max_nbytes: null
mmap_mode: r
