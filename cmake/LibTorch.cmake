# `oasis_torch`: LibTorch from the published wheel, without Torch's own CMake package, which demands
# nvcc even for a CPU-only program.

# Torch brings fmt 12 headers, spdlog is built on the system's fmt: the system's come first.
get_target_property(fmt_folders fmt::fmt INTERFACE_INCLUDE_DIRECTORIES)
find_path(system_fmt_parent fmt/format.h PATHS ${fmt_folders} NO_DEFAULT_PATH REQUIRED)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/system_fmt)
file(CREATE_LINK ${system_fmt_parent}/fmt ${PROJECT_BINARY_DIR}/system_fmt/fmt SYMBOLIC)

add_library(oasis_torch INTERFACE)
add_library(oasis::oasis_torch ALIAS oasis_torch)
target_include_directories(oasis_torch SYSTEM BEFORE INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/system_fmt>
                           $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/lib/oasis/system_fmt>)
foreach(folder include include/torch/csrc/api/include)
  target_include_directories(oasis_torch SYSTEM INTERFACE $<BUILD_INTERFACE:${torch_root}/${folder}>
                             $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/lib/oasis/${folder}>)
endforeach()
target_compile_features(oasis_torch INTERFACE cxx_std_20)
target_compile_definitions(oasis_torch INTERFACE USE_DISTRIBUTED)
if(pip_build) # recompiles for another torch, even if its headers have older timestamps
  string(MAKE_C_IDENTIFIER "OASIS_TORCH_${torch_version}" torch_id)
  target_compile_definitions(oasis_torch INTERFACE ${torch_id})
endif()
# at::parallel_for is a header template: without OpenMP it would run on one thread here.
target_compile_options(oasis_torch INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-fopenmp>)
target_link_options(oasis_torch INTERFACE -fopenmp)

set(torch_libraries torch_cpu c10)
if(OASIS_WITH_CUDA)
  target_include_directories(oasis_torch SYSTEM INTERFACE
    $<BUILD_INTERFACE:$<$<NOT:$<BOOL:$<TARGET_PROPERTY:OASIS_HIDE_CUDA>>>:${OASIS_CUDA_ROOT}/include>>)
  list(APPEND torch_libraries torch_cuda c10_cuda)
  add_library(oasis_nccl INTERFACE)
endif()
if(OASIS_WITH_CUDA AND NOT pip_build) # PipBuild.cmake has found the NCCL of the user's torch
  set(nccl_version 228) # that of LibTorch 2.11
  # LibTorch needs the NCCL that it was built with, so the wheel's goes before a toolkit's.
  find_path(nccl_headers nccl.h PATHS ${wheels_root}/nvidia/nccl/include ${OASIS_CUDA_ROOT}/include /usr/include
            NO_DEFAULT_PATH NO_CACHE REQUIRED)
  find_library(nccl_library libnccl.so.2 HINTS ${wheels_root}/nvidia/nccl/lib ${cuda_libraries} NO_CACHE REQUIRED)
  target_link_libraries(oasis_nccl INTERFACE $<BUILD_INTERFACE:${nccl_library}> $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/lib/oasis/libnccl.so.2>)
endif()
target_link_libraries(oasis_torch INTERFACE -Wl,--no-as-needed)
foreach(library ${torch_libraries})
  target_link_libraries(oasis_torch INTERFACE $<BUILD_INTERFACE:${torch_root}/lib/lib${library}.so>
                        $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/lib/oasis/lib${library}.so>)
endforeach()
if(OASIS_WITH_CUDA) # for kernels in programs that do not have CMake link CUDA
  target_link_libraries(oasis_torch INTERFACE $<BUILD_INTERFACE:${cuda_libraries}/libcudart.so.13>
                        $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/lib/oasis/libcudart.so.13>)
endif()
target_link_libraries(oasis_torch INTERFACE -Wl,--as-needed Threads::Threads)

# The NVIDIA libraries are dependencies of dependencies: only DT_RPATH of the program finds those that do not lie
# beside LibTorch.
target_link_options(oasis_torch INTERFACE -Wl,--disable-new-dtags -Wl,--allow-shlib-undefined
                    $<INSTALL_INTERFACE:-Wl,-rpath,$<INSTALL_PREFIX>/lib/oasis>)
# libcudnn.so.9 only opens the other libraries of cuDNN, and searches LD_LIBRARY_PATH before its own folder whatever the
# program's RPATH is. It tries the name with its full version first, so links of that name keep other versions out.
set(cudnn_folder ${wheels_root}/nvidia/cudnn)
set(cudnn_libraries)
if(OASIS_WITH_CUDA AND NOT pip_build AND EXISTS ${cudnn_folder}/include/cudnn_version.h)
  file(STRINGS ${cudnn_folder}/include/cudnn_version.h cudnn_version REGEX "^#define CUDNN_(MAJOR|MINOR|PATCHLEVEL) ")
  string(REGEX MATCHALL "[0-9]+" cudnn_version "${cudnn_version}")
  list(JOIN cudnn_version . cudnn_version)
  file(GLOB cudnn_libraries RELATIVE ${cudnn_folder}/lib ${cudnn_folder}/lib/libcudnn_*.so.?)
endif()
foreach(library ${cudnn_libraries})
  cmake_path(REPLACE_EXTENSION library .so.${cudnn_version} OUTPUT_VARIABLE link)
  if(NOT EXISTS ${cudnn_folder}/lib/${link})
    file(CREATE_LINK ${library} ${cudnn_folder}/lib/${link} RESULT problem SYMBOLIC)
    if(problem)
      message(WARNING "A cuDNN on LD_LIBRARY_PATH will replace the one in ${cudnn_folder}: ${problem}")
      break()
    endif()
  endif()
endforeach()
set(library_folders ${torch_root}/lib)
if(OASIS_WITH_CUDA)
  file(GLOB wheel_folders ${wheels_root}/nvidia/*/lib)
  list(REMOVE_ITEM wheel_folders ${wheels_toolkit}/lib) # the CUDA runtime is that of the toolkit that compiles
  list(APPEND library_folders ${wheel_folders} ${cuda_libraries})
  # cuDNN loads the wheels' NVRTC, which finds the libnvrtc-builtins of its own version only through the program's RPATH.
  if(EXISTS ${wheels_toolkit}/lib)
    list(APPEND library_folders ${wheels_toolkit}/lib)
  endif()
elseif(OASIS_CUDA_ROOT AND NOT EXISTS ${wheels_toolkit}/lib/libcudart.so.13) # LibTorch's CPU half links it too
  list(APPEND library_folders ${cuda_libraries})
endif()
if(conda_prefix)
  list(APPEND library_folders ${conda_prefix}/lib)
endif()
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_BUILD_RPATH ${library_folders})
else()
  list(TRANSFORM library_folders PREPEND -Wl,-rpath, OUTPUT_VARIABLE rpath_options)
  target_link_options(oasis_torch INTERFACE ${rpath_options})
endif()
