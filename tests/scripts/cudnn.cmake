# The programs of a CUDA build on a host that has an older cuDNN:
#   cmake -DSOURCE=... -DBUILD=... -DCXX=... -P tests/scripts/cudnn.cmake
include(${CMAKE_CURRENT_LIST_DIR}/../run.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/other_cudnn.cmake)
set(work ${BUILD}/cudnn_test)
check_own_cudnn(${BUILD}/bin/oasis-infer ${work})

# A preloaded cuDNN replaces ours all the same, and is refused. It is preloaded by name, since LD_PRELOAD cannot hold
# a path with spaces, and the program's RPATH must not have that name.
file(RENAME ${work}/libcudnn_graph.so.9 ${work}/libold_cudnn.so)
set(ENV{MOCK_CUDA_DIR} ${BUILD}/mock_cuda)
set(ENV{MOCK_CUDA_PRELOAD} libold_cudnn.so)
set(ENV{LD_LIBRARY_PATH} ${work})
execute_process(COMMAND ${SOURCE}/tests/mock_cuda/run rtx3060 ${BUILD}/bin/oasis-infer ${SOURCE}/samples/noisy.mp4
                        ${work}/out.mp4 --offline --overwrite --device cuda --model oasis-tiny --frames 0:2
                RESULT_VARIABLE status OUTPUT_VARIABLE said ERROR_VARIABLE said)
if(NOT status EQUAL 1 OR NOT said MATCHES "cuDNN 9.10.2 was loaded, but LibTorch needs 9.[0-9]+ or newer")
  message(FATAL_ERROR "An old cuDNN was not refused (exit code ${status}):\n${said}")
endif()
file(REMOVE_RECURSE ${work})
