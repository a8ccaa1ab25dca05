# Installs LibTorch and the NVIDIA libraries that it loads into lib/oasis, with their licences: an installation needs
# neither the dependency cache nor a toolkit. They are named here, because dependency scanning misses those that are
# opened at run time.
set(torch_names "torch_cpu|c10|gomp")
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  string(APPEND torch_names "|arm_compute|arm_compute_graph|nvpl_[a-z0-9_]+|gfortran")
endif()
set(nvidia_names "cudart|cupti")
if(OASIS_WITH_CUDA)
  string(APPEND torch_names "|torch_cuda|torch_cuda_linalg|torch_nvshmem|c10_cuda|caffe2_nvrtc")
  string(APPEND nvidia_names "|cublas|cublasLt|cudnn[_a-z]*|cufft|cufile|curand|cusolver|cusparse|cusparseLt|nccl"
                             "|nvJitLink|nvrtc|nvshmem_host")
endif()
set(hash "(-[0-9a-f]+)?") # in the names of libraries that a LibTorch archive bundles
set(bundled "^lib(${torch_names}|${nvidia_names})${hash}[.]so")

# In the order in which the programs of the build find them: the first of each name is installed.
file(GLOB candidates ${torch_root}/lib/*.so* ${wheels_root}/nvidia/*/lib/*.so.*)
if(OASIS_CUDA_ROOT)
  file(GLOB toolkit_libraries ${OASIS_CUDA_ROOT}/lib64/*.so.*)
  list(APPEND candidates ${toolkit_libraries})
endif()
if(OASIS_WITH_CUDA)
  list(PREPEND candidates ${OASIS_CUDA_ROOT}/lib64/libcudart.so.13 ${nccl_library})
endif()
set(installed)
foreach(path ${candidates})
  cmake_path(GET path FILENAME name)
  if(name IN_LIST installed)
    continue()
  endif()
  if(name MATCHES "^lib(${torch_names})${hash}[.]so" OR name MATCHES "^lib(${nvidia_names})${hash}[.]so[.][0-9]+$"
     OR (OASIS_WITH_CUDA AND name MATCHES "^libnvrtc-builtins[.]so[.][0-9]+[.][0-9]+$"))
    # Resolved on installation: the link to LibTorch may lead to another tree by then.
    install(CODE "
      file(REAL_PATH \"${path}\" library)
      file(INSTALL \"\${library}\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/lib/oasis\" RENAME ${name})")
    list(APPEND installed ${name})
  endif()
endforeach()
foreach(library ${cudnn_libraries}) # LibTorch.cmake explains these links
  cmake_path(REPLACE_EXTENSION library .so.${cudnn_version} OUTPUT_VARIABLE link)
  install(CODE "
    file(CREATE_LINK ${library} \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/oasis/${link}\" SYMBOLIC)
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${CMAKE_INSTALL_PREFIX}/lib/oasis/${link}\")")
endforeach()
install(DIRECTORY ${torch_root}/include DESTINATION lib/oasis PATTERN pybind11 EXCLUDE PATTERN google EXCLUDE)

# CMake strips only targets. Symbols are a fifth of LibTorch; NVIDIA's licence demands its libraries unchanged.
set(strippable ${installed})
list(FILTER strippable INCLUDE REGEX "^lib(${torch_names})[.]so")
list(FILTER strippable EXCLUDE REGEX "^lib(arm_compute|nvpl|gfortran)")
install(CODE "
  if(CMAKE_INSTALL_DO_STRIP)
    execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded ${strippable}
                    WORKING_DIRECTORY \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/oasis\" COMMAND_ERROR_IS_FATAL ANY)
  endif()")

# The component "system" adds all that the programs load of the system, apart from the C and C++ libraries. The C++
# library of conda-forge is newer than that of the systems that it builds for, so it goes along. No system has the
# libraries of a conda-forge build, so there every installation includes this component.
set(system_names "c|m|dl|rt|pthread|resolv|mvec|util")
set(search_folders)
set(optional)
if(conda_prefix)
  set(search_folders DIRECTORIES ${conda_prefix}/lib)
else()
  set(optional EXCLUDE_FROM_ALL)
  string(APPEND system_names "|stdc[+][+]|gcc_s")
endif()
# Without this, newer CMake warns of every library whose RPATH is not normalised, as those of conda-forge are not.
install(CODE "if(POLICY CMP0207)\n  cmake_policy(SET CMP0207 NEW)\nendif()" ALL_COMPONENTS)
install(RUNTIME_DEPENDENCY_SET oasis_programs DESTINATION lib/oasis COMPONENT system ${optional}
        PRE_EXCLUDE_REGEXES ${bundled} "^(ld-linux|lib(${system_names})[.])" ${search_folders})

# Each wheel's RECORD lists its files. Wheels keep their licences in different places.
file(GLOB records ${wheels_root}/torch-*.dist-info/RECORD ${wheels_root}/nvidia_*.dist-info/RECORD)
foreach(record ${records})
  file(STRINGS ${record} used REGEX "/lib(${torch_names}|${nvidia_names})[.]so")
  if(NOT used)
    continue()
  endif()
  string(REGEX REPLACE ".*/([^/]+)[.]dist-info/RECORD" "\\1" wheel ${record})
  file(STRINGS ${record} notices REGEX "^(nvidia/[^/]+|[^/]+[.]dist-info(/licenses)?)/(LICENSE|License|NOTICE)[^/]*,sha256=")
  list(TRANSFORM notices REPLACE ",.*" "")
  list(TRANSFORM notices PREPEND ${wheels_root}/)
  install(FILES ${notices} DESTINATION ${documents}/licences/${wheel})
endforeach()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/third_party/licences DESTINATION ${documents})
install(FILES ${PROJECT_SOURCE_DIR}/third_party/README.md DESTINATION ${documents} RENAME third-party.md)
