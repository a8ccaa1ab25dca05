# An image with all programs of OASIS. It is for your own machines and registries (third_party/README.md).
#
#   podman build -t oasis .                            for NVIDIA GPUs; the host needs driver 580 or newer
#   podman build -t oasis --build-arg CUDA=OFF .       for CPUs only
#   podman run --rm --device nvidia.com/gpu=all -v "$PWD:/work" oasis oasis-infer in.mp4 out.mp4
#
# The image is for the architecture of the machine that builds it, x86-64 or aarch64.
# With Docker, add -f Containerfile to the build, and run with --gpus all.
FROM debian:13-slim AS build
ARG CUDA=ON
# Such as "89;90"; the default covers sm_80 to sm_120. Every build also runs on sm_75.
ARG OASIS_CUDA_ARCHITECTURES=
WORKDIR /oasis
COPY . .
RUN if [ "$CUDA" = OFF ]; then scripts/package; else scripts/package --cuda; fi

FROM debian:13-slim
RUN --mount=type=bind,from=build,source=/oasis/packages,target=/packages \
    apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /packages/*.deb && \
    rm -rf /var/lib/apt/lists/*
# What NVIDIA's container runtime mounts of the host's driver: CUDA, nvidia-smi and NVENC.
ENV NVIDIA_DRIVER_CAPABILITIES=compute,utility,video
WORKDIR /work
CMD ["oasis-infer", "--doctor"]
