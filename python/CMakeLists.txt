# The operators of the Python package. They use LibTorch only, so no Python is needed to compile them.
# The package is assembled in build/python/oasis_vsr, as pip installs it.
set(package ${CMAKE_CURRENT_BINARY_DIR}/oasis_vsr)

function(oasis_assemble_package target package)
  oasis_compile_library(${target})
  target_link_libraries(${target} PRIVATE oasis_cli_train oasis_cli_route oasis_cli_like oasis_cli_eval oasis_degrade)
  target_precompile_headers(${target} REUSE_FROM oasis_precompiled)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
  # Hidden symbols cannot clash with those of other packages.
  target_link_options(${target} PRIVATE LINKER:--exclude-libs,ALL LINKER:--no-undefined)
  # torch's libraries are loaded before this one. The RPATH finds the others, and has no empty entries (oasis_program).
  set_target_properties(${target} PROPERTIES OUTPUT_NAME oasis_vsr LIBRARY_OUTPUT_DIRECTORY ${package}/lib
                        BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON INSTALL_RPATH "${CMAKE_BUILD_RPATH}")

  include(${CMAKE_CURRENT_SOURCE_DIR}/BuildJson.cmake)

  file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/oasis_vsr oasis_vsr/*.py)
  foreach(module ${modules})
    file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/oasis_vsr/${module} ${package}/${module} SYMBOLIC)
  endforeach()
  file(MAKE_DIRECTORY ${package}/share)
  foreach(folder configs models samples)
    file(CREATE_LINK ${PROJECT_SOURCE_DIR}/${folder} ${package}/share/${folder} SYMBOLIC)
  endforeach()
endfunction()

file(GLOB sources CONFIGURE_DEPENDS csrc/*.cpp)
add_library(oasis_python MODULE ${sources})
oasis_assemble_package(oasis_python ${package})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/oasis_vsr_launcher ${CMAKE_CURRENT_BINARY_DIR}/oasis_vsr_launcher SYMBOLIC)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  target_compile_options(oasis_python PRIVATE -Wno-maybe-uninitialized) # in LibTorch's Future, which torch::class_ uses
endif()

# For the tests under the mock: the package as it is built for CUDA 12. With no_cuda/ linked first, the linker takes
# nothing of cuda/ from the libraries.
if(OASIS_WITH_CUDA AND OASIS_WITH_TESTS)
  file(GLOB no_cuda CONFIGURE_DEPENDS ../src/core/no_cuda/*.cpp ../src/nn/no_cuda/*.cpp ../src/frame_ops/no_cuda/*.cpp)
  add_library(oasis_python_without_kernels MODULE $<TARGET_OBJECTS:oasis_python> ${no_cuda})
  oasis_assemble_package(oasis_python_without_kernels ${CMAKE_CURRENT_BINARY_DIR}/without_kernels/oasis_vsr)
endif()

include(PipInstall.cmake)
