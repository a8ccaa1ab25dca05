# What scripts/setup takes from conda-forge where Debian's packages cannot be had (docs/install.md).
# It creates the environment itself; LibTorch and CUDA come from scripts/requirements.txt.
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Building. With this sysroot the programs need glibc 2.28, as LibTorch does.
  # On ARM, linux-64 is replaced by linux-aarch64.
  - gxx_linux-64=14
  - sysroot_linux-64=2.28
  - cmake>=3.25,<5
  - ninja
  - pkg-config
  - ccache
  - python>=3.11,<3.14
  - pip
  - unzip
  # Media. The GPL build of FFmpeg has x264 and x265.
  - ffmpeg=8.*=gpl*
  - libopencv=4.*=headless*
  - zimg=3
  - libheif=1
  - libjpeg-turbo=3
  - libpng=1.6
  # Named by the pkg-config files of those
  - expat
  - liblzma-devel
  # Other libraries
  - libcurl=8
  - openssl=3
  - zlib=1
  - yaml-cpp>=0.8,<0.10
  - spdlog>=1.15,<2
  - fmt>=11,<13
  - cli11=2
  - nlohmann_json=3
  # Tests
  - gtest=1
  - gmock=1
  - libboost-devel=1
  - tmux
