# Upscales all videos and images of a folder in eight pods, which share a volume:
#
#   podman build -t registry.example/oasis:latest . && podman push registry.example/oasis:latest
#   kubectl apply -f examples/kubernetes/folder.yaml
#
# The image comes from the repository's Containerfile; keep it in a private registry (third_party/README.md).
# Set image, volume, model and resources. If the job is deleted and applied again, it resumes.
# Kubernetes 1.33, or 1.29 with the feature JobBackoffLimitPerIndex, which is on there.
apiVersion: batch/v1
kind: Job
metadata:
  name: oasis-folder
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      # An evicted pod does not count as a failure of its shard.
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      # Errors that a retry does not fix: wrong options, unreadable or damaged files, too little memory.
      - action: FailIndex
        onExitCodes:
          operator: In
          values: [2, 3, 4, 5, 6]
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 60 # the program keeps what is finished when it is told to stop
      containers:
        - name: oasis-infer
          image: registry.example/oasis:latest
          # The shard index comes from JOB_COMPLETION_INDEX; the 8 must equal `completions`.
          command: [oasis-infer, /videos/clips, /videos/large, --shard, auto/8, --resume, --model, realesrgan-x4plus]
          resources:
            requests: {cpu: "8", memory: 16Gi}
            # The number of threads follows the CPU limit, not the request. For a GPU, add nvidia.com/gpu: 1.
            limits: {cpu: "8", memory: 16Gi}
          volumeMounts:
            - {name: videos, mountPath: /videos}
      volumes:
        - name: videos
          persistentVolumeClaim:
            claimName: videos
