# For `pip install`: checks the environment's torch before anything is compiled, and chooses the options that fit it.
execute_process(COMMAND ${Python_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/describe_torch.py
                OUTPUT_VARIABLE torch ERROR_VARIABLE problem RESULT_VARIABLE status)
if(NOT status EQUAL 0)
  message(FATAL_ERROR "${problem}")
endif()
string(JSON torch_version GET "${torch}" version)
string(JSON OASIS_LIBTORCH_DIR GET "${torch}" folder)
string(JSON OASIS_CUDA_ROOT GET "${torch}" toolkit)
string(JSON OASIS_WITH_CUDA GET "${torch}" with_cuda)
string(JSON CMAKE_CUDA_ARCHITECTURES GET "${torch}" architectures)
set(OASIS_WITH_TESTS OFF)
message(STATUS "oasis-vsr: torch in ${OASIS_LIBTORCH_DIR}, CUDA kernels ${OASIS_WITH_CUDA}")
