# For `pip install`: chooses the compiler and the options that fit the user's Python and torch, before anything is compiled.
function(oasis_describe subject)
  execute_process(COMMAND ${Python_EXECUTABLE} ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/describe_${subject}.py ${ARGN}
                  OUTPUT_VARIABLE json ERROR_VARIABLE problem RESULT_VARIABLE status)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "${problem}")
  endif()
  set(${subject} "${json}" PARENT_SCOPE)
endfunction()

oasis_describe(toolchain)
string(JSON oasis_install_command GET "${toolchain}" install)
if(NOT CMAKE_CXX_COMPILER)
  string(JSON CMAKE_CXX_COMPILER GET "${toolchain}" compiler)
endif()

oasis_describe(torch ${CMAKE_CXX_COMPILER})
string(JSON torch_version GET "${torch}" version)
string(JSON OASIS_LIBTORCH_DIR GET "${torch}" folder)
string(JSON OASIS_CUDA_ROOT GET "${torch}" toolkit)
string(JSON OASIS_WITH_CUDA GET "${torch}" with_cuda)
string(JSON CMAKE_CUDA_ARCHITECTURES GET "${torch}" architectures)
string(JSON cuda_obstacle GET "${torch}" obstacle)
string(JSON wants_cuda GET "${torch}" wants_cuda)
string(JSON nccl_headers GET "${torch}" nccl_headers)
string(JSON nccl_version GET "${torch}" nccl_version)
set(OASIS_WITH_TESTS OFF)
message(STATUS "oasis-vsr: torch ${torch_version} in ${OASIS_LIBTORCH_DIR}, CUDA kernels ${OASIS_WITH_CUDA}")
if(wants_cuda AND NOT OASIS_WITH_CUDA)
  message(WARNING "oasis-vsr is built without its CUDA kernels. On a GPU, the library will use torch's slower operators, "
                  "and the programs will use the CPU. ${cuda_obstacle}")
elseif(OASIS_WITH_CUDA AND NOT nccl_headers)
  message(WARNING "oasis-train is built for one GPU only: torch has no NCCL, or the nccl.h of its version is missing.")
endif()

# pip starts Ninja itself, which would run a compiler on every CPU, whatever the RAM. A job pool limits that.
if(NOT CMAKE_JOB_POOL_COMPILE)
  execute_process(COMMAND bash ${CMAKE_CURRENT_LIST_DIR}/../scripts/lib/build_jobs
                  OUTPUT_VARIABLE jobs OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS ${CMAKE_JOB_POOLS} oasis_compilers=${jobs})
  set(CMAKE_JOB_POOL_COMPILE oasis_compilers)
  message(STATUS "oasis-vsr: compiling at most ${jobs} files at once; CMAKE_BUILD_PARALLEL_LEVEL overrides that")
endif()
