name: GPU report
description: The result of scripts/gpu_check on your GPU, whether it passed or failed.
title: "GPU report: "
body:
  - type: markdown
    attributes:
      value: Run `scripts/gpu_check`, which builds what it needs. If you can download 26 GB, please also run `scripts/gpu_check --published`, and attach the files in `gpu-results/published`.
  - type: input
    id: gpu
    attributes:
      label: GPU and driver
      description: The output of `nvidia-smi --query-gpu=name,memory.total,driver_version --format=csv,noheader`.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Contents of `gpu-results/report.txt`
      description: If the script stopped before it wrote that file, paste its output.
      render: text
    validations:
      required: true
  - type: textarea
    id: files
    attributes:
      label: Files and remarks
      description: Attach `gpu-results/results.json`, and `gpu-results/log.txt` if a step failed. They may contain paths of your machine.
