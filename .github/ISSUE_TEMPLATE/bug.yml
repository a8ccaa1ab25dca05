name: Bug
description: A program fails, or gives a wrong result.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: command
    attributes:
      label: Command and output
      description: Repeat the command with `--verbose`, and include its exit code. For training, add the output of `--print-config`.
      render: text
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of `oasis-infer --doctor`
      description: If the build failed, give your distribution, the commit, and whether you used `scripts/setup` or pip.
      render: text
    validations:
      required: true
  - type: textarea
    id: input
    attributes:
      label: Input
      description: If only some videos fail, paste the output of `ffprobe FILE`, or attach a short clip that you may share.
