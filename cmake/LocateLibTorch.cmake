# Finds what was not named: LibTorch (torch_root holds its include/ and lib/) and the CUDA toolkit. Another project that
# OASIS is a part of gets the CUDA half where both are there.
if(OASIS_LIBTORCH_DIR)
  set(places ${OASIS_LIBTORCH_DIR}/torch ${OASIS_LIBTORCH_DIR})
elseif(TORCH_INSTALL_PREFIX) # this project's find_package(Torch): a program can hold only one
  set(places ${TORCH_INSTALL_PREFIX})
else() # where scripts/setup puts it
  set(places $ENV{OASIS_DEPS_DIR})
  if(DEFINED ENV{XDG_CACHE_HOME})
    list(APPEND places $ENV{XDG_CACHE_HOME}/oasis/deps)
  endif()
  list(APPEND places $ENV{HOME}/.cache/oasis/deps)
  list(TRANSFORM places APPEND /libtorch-2.11.0/torch)
endif()
find_path(torch_root include/torch/csrc/api/include/torch/torch.h PATHS ${places} NO_DEFAULT_PATH NO_CACHE)
if(NOT torch_root)
  list(JOIN places " or " places)
  message(FATAL_ERROR "No LibTorch in ${places}. This downloads it (0.6 GB) and installs the other libraries that "
                      "OASIS needs:\n  ${PROJECT_SOURCE_DIR}/scripts/setup --no-build\n"
                      "Or set OASIS_LIBTORCH_DIR to the folder that holds torch/ and nvidia/.")
endif()
cmake_path(GET torch_root PARENT_PATH torch_root) # drops the slash that find_path leaves at the end
cmake_path(GET torch_root PARENT_PATH wheels_root) # NVIDIA's wheels are unpacked beside torch/

# A toolkit that the user or the enclosing project chose comes first, then the wheels' nvcc, then any other.
set(wheels_toolkit ${wheels_root}/nvidia/cu13)
if(NOT OASIS_CUDA_ROOT AND NOT CUDAToolkit_ROOT AND EXISTS "$ENV{CUDA_HOME}/bin/nvcc")
  set(CUDAToolkit_ROOT $ENV{CUDA_HOME})
endif()
if(NOT OASIS_CUDA_ROOT AND (CUDAToolkit_ROOT OR CMAKE_CUDA_COMPILER OR NOT EXISTS ${wheels_toolkit}/bin/nvcc))
  find_package(CUDAToolkit 13 QUIET)
  if(CUDAToolkit_FOUND)
    cmake_path(GET CUDAToolkit_BIN_DIR PARENT_PATH OASIS_CUDA_ROOT)
  endif()
endif()
if(NOT OASIS_CUDA_ROOT AND EXISTS ${wheels_toolkit}/bin/nvcc)
  set(OASIS_CUDA_ROOT ${wheels_toolkit})
endif()
set(cuda_libraries ${OASIS_CUDA_ROOT}/lib64)
if(NOT EXISTS ${cuda_libraries}/libcudart.so.13) # NVIDIA's wheels as pip installs them
  set(cuda_libraries ${OASIS_CUDA_ROOT}/lib)
endif()
set(with_cuda ON)
if(NOT PROJECT_IS_TOP_LEVEL AND NOT (OASIS_CUDA_ROOT AND EXISTS ${torch_root}/lib/libtorch_cuda.so))
  set(with_cuda OFF)
endif()
