# Distribute jobs over the nodes of a Ray cluster:
#   train.py -m hydra/launcher=ray hydra.launcher.ray.init.address=10.0.0.1:6379 lambda_r=50,100,200
# output.root and output.cache must be absolute paths on a shared file system.
_target_: hydra_plugins.hydra_ray_launcher.ray_launcher.RayLauncher
ray:
  init:
    # With null, Ray joins the cluster in RAY_ADDRESS or one that runs on this machine. If there is none, it starts one.
    # With local, it always starts a new one.
    address: null
    # Without this line the launcher sets a size, which Ray rejects when it joins an existing cluster.
    object_store_memory: null
  remote:
    num_cpus: 1
    # set to 1 on GPU clusters, so that jobs don't share a GPU
    num_gpus: 0
    # a job whose worker was killed is started again; it resumes from the cache
    max_retries: 3
