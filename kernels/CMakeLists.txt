# CUDA kernels on raw pointers and a stream; no torch headers (docs/architecture.md).
file(GLOB kernel_sources CONFIGURE_DEPENDS *.cu)
if(NOT kernel_sources)
  return()
endif()
add_library(oasis_kernels STATIC ${kernel_sources})
target_include_directories(oasis_kernels PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_options(oasis_kernels PRIVATE $<$<COMPILE_LANGUAGE:CUDA>:-Xcompiler=-Wall>)
target_link_libraries(oasis_kernels PRIVATE oasis_flags)
set_target_properties(oasis_kernels PROPERTIES POSITION_INDEPENDENT_CODE ON UNITY_BUILD OFF)

if(OASIS_WARNINGS_AS_ERRORS) # as in CI: a kernel that spills registers fails the build
  target_compile_options(oasis_kernels PRIVATE $<$<COMPILE_LANGUAGE:CUDA>:-Xptxas=-v>)
  set_property(TARGET oasis_kernels PROPERTY CUDA_COMPILER_LAUNCHER ${PROJECT_SOURCE_DIR}/scripts/lib/limit_spills
               ${CMAKE_CUDA_COMPILER_LAUNCHER})
endif()

# Every build also compiles the kernels for Turing, except those that use Ampere's tensor-core instructions.
set(turing_sources ${kernel_sources})
list(FILTER turing_sources EXCLUDE REGEX "/(build_info|block_attention|masked_attention|[a-z_]+_mma[a-z_]*)\\.cu$")
set_source_files_properties(${turing_sources} PROPERTIES COMPILE_OPTIONS --generate-code=arch=compute_75,code=sm_75)

# Results of the self-check are cached per build: the id changes with anything that could change them.
file(GLOB checked_files CONFIGURE_DEPENDS *.cu *.cuh *.h ../src/nn/cuda/* ../src/nn/self_check/*
     ../src/frame_ops/cuda/*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${checked_files})
list(JOIN CMAKE_CUDA_ARCHITECTURES " " architectures)
set(build_id "${CMAKE_CUDA_COMPILER_VERSION} ${architectures} ${CMAKE_BUILD_TYPE} ${CMAKE_CUDA_FLAGS}")
foreach(file ${checked_files})
  file(SHA256 ${file} file_hash)
  string(SHA256 build_id "${build_id} ${file_hash}")
endforeach()
set_source_files_properties(build_info.cu PROPERTIES COMPILE_DEFINITIONS
                            "OASIS_KERNEL_BUILD_ID=\"${build_id}\";OASIS_KERNEL_ARCHITECTURES=\"${architectures}\"")
