# The GPU self-check on the CPU: its own cases and references, against the kernels' own sources in the emulation.
if(OASIS_WITH_CUDA) # oasis_nn then holds the real kernels, which nn_test checks on a GPU
  return()
endif()

file(GLOB kernels CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/kernels/*.cu)
list(FILTER kernels EXCLUDE REGEX "/build_info\\.cu$")

# Copies a file of kernels/ into ${planted}. Each further triple of arguments is a WindowFault of launch_faults.h, an
# expression of the file, and the expression that replaces it while a test selects that fault.
set(planted ${CMAKE_CURRENT_BINARY_DIR}/planted)
function(plant_faults name)
  set(original ${PROJECT_SOURCE_DIR}/kernels/${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${original})
  file(READ ${original} text)
  while(ARGN)
    list(POP_FRONT ARGN fault right wrong)
    set(selected "emulation::launch_faults.window == emulation::WindowFault::${fault}")
    string(REPLACE "= ${right};" "= ${selected} ? ${wrong} : ${right};" text "${text}")
  endwhile()
  file(CONFIGURE OUTPUT ${planted}/kernels/${name} @ONLY
       CONTENT "#include \"tests/kernels/self_check/launch_faults.h\"\n#line 1\n@text@")
endfunction()
plant_faults(window_attention_mma_rolling.cu no_softmax_reset "RunningSoftmax()" "softmax"
             wrong_segment_start "block_index().x / tiles * arguments.segment" "block_index().x / tiles")
plant_faults(window_attention_mma_tiles.cuh wrong_block_row "tile / across * Block::kRows" "tile / across * (Block::kRows + 1)")
list(REMOVE_ITEM kernels ${PROJECT_SOURCE_DIR}/kernels/window_attention_mma_rolling.cu)
list(APPEND kernels ${planted}/kernels/window_attention_mma_rolling.cu)

oasis_emulated_kernels(mock_emulated_kernels ${kernels})
# launch_faults.cpp takes the place of run_grid, to plant faults in launches.
set_source_files_properties(../emulation/run_grid.cpp PROPERTIES COMPILE_DEFINITIONS run_grid=run_grid_unchanged)
target_sources(mock_emulated_kernels PRIVATE ../emulation/run_grid.cpp launch_faults.cpp)
target_include_directories(mock_emulated_kernels PRIVATE ${planted})
target_link_libraries(mock_emulated_kernels PRIVATE oasis_flags)
target_compile_options(mock_emulated_kernels PRIVATE -O2 -Wno-error) # kernels_test reports their warnings

file(GLOB callers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/nn/cuda/*.cpp ${PROJECT_SOURCE_DIR}/src/frame_ops/cuda/*.cpp)
list(FILTER callers EXCLUDE REGEX "/(kernel_device|kernel_gate)\\.cpp$") # these need CUDA
# The callers are linked before the libraries, so the linker takes nothing of no_cuda/.
add_executable(self_check_test emulated_self_check_test.cpp frame_kernels_test.cpp temporal_kernels_test.cpp ${callers})
target_include_directories(self_check_test PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(self_check_test PRIVATE mock_emulated_kernels oasis_frame_ops oasis_test_support)
if(OASIS_WITH_MEDIA) # zimg is the reference
  target_sources(self_check_test PRIVATE yuv420_test.cpp)
  target_link_libraries(self_check_test PRIVATE oasis_media PkgConfig::FFMPEG PkgConfig::ZIMG)
endif()
target_precompile_headers(self_check_test REUSE_FROM oasis_test_precompiled)
oasis_gtest(self_check_test)
