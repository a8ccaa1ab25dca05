# Writes what oasis_vsr_launcher checks. PipBuild.cmake sets torch_version to torch.__version__, since the header
# lacks the suffix of a pre-release.
if(NOT pip_build)
  file(READ ${torch_root}/include/torch/headeronly/version.h header)
  string(REGEX MATCH "\"([0-9]+\\.[0-9]+\\.[0-9]+)" quoted "${header}")
  set(torch_version ${CMAKE_MATCH_1})
endif()
set(cuda false)
if(OASIS_WITH_CUDA)
  set(cuda true)
endif()
file(CONFIGURE OUTPUT ${package}/lib/build.json
     CONTENT "{\"version\": \"${PROJECT_VERSION}\", \"torch\": \"${torch_version}\", \"cuda\": ${cuda}}\n")
file(WRITE ${package}/lib/cuda_obstacle.txt "${cuda_obstacle}") # for src/core/cuda_advice.cpp
