# Installs a CUDA build, and upscales with the installation under the mock:
#   cmake -DSOURCE=... -DBUILD=... -DCXX=... -P tests/scripts/install_cuda.cmake
include(${CMAKE_CURRENT_LIST_DIR}/../run.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/other_cudnn.cmake)
set(work ${BUILD}/install_cuda_test)
file(REMOVE_RECURSE ${work})
run(${CMAKE_COMMAND} --install ${BUILD} --prefix ${work})
check_installation(${work} nvidia_cusparselt_cu13-*/LICENSE.txt nvidia_cudnn_cu13-*/License.txt nvidia_nccl_cu13-*/License.txt)

# These are opened at run time, so the mock's run would not miss them.
foreach(library libtorch_cuda_linalg.so libcaffe2_nvrtc.so libnvrtc.so.13 libnvrtc-builtins.so.13.0 libcusolver.so.12
                libcudnn_graph.so.9 libcudnn_engines_precompiled.so.9)
  if(NOT EXISTS ${work}/lib/oasis/${library})
    message(FATAL_ERROR "${library} is not installed.")
  endif()
endforeach()

check_own_cudnn(${work}/bin/oasis-infer ${work}/other_cudnn)

set(ENV{MOCK_CUDA_DIR} ${BUILD}/mock_cuda)
set(ENV{XDG_CACHE_HOME} ${work}/cache)
run(${SOURCE}/tests/mock_cuda/run rtx3060 ${work}/bin/oasis-infer ${SOURCE}/samples/noisy.mp4 ${work}/out.mp4
    --offline --device cuda --model oasis-tiny --frames 0:2)
file(REMOVE_RECURSE ${work})
