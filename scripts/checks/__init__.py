"""The steps of scripts/gpu_check, which probes the GPU and builds the programs before it runs this package."""
