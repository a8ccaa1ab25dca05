set(CMAKE_UNITY_BUILD ON) # also in the preset dev

# What all test programs share, main() included.
file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
add_library(oasis_test_support STATIC ${support_sources})
set_source_files_properties(support/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # for programs with their own
target_include_directories(oasis_test_support PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(oasis_test_support PUBLIC GTest::gtest GTest::gmock ZLIB::ZLIB oasis_flags)
target_compile_options(oasis_test_support PUBLIC -O0) # compiles faster; the libraries under test stay optimised
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=gold OASIS_HAS_GOLD)
if(OASIS_HAS_GOLD AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64) # links three times as fast
  target_link_options(oasis_test_support INTERFACE -fuse-ld=gold)
endif()
set_source_files_properties(support/paths.cpp PROPERTIES COMPILE_DEFINITIONS
                            "OASIS_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\";OASIS_BUILD_DIR=\"${PROJECT_BINARY_DIR}\"")

add_library(oasis_test_precompiled OBJECT ${PROJECT_SOURCE_DIR}/src/precompiled.cpp)
target_link_libraries(oasis_test_precompiled PRIVATE oasis_torch fmt::fmt oasis_test_support)
target_precompile_headers(oasis_test_precompiled PRIVATE <torch/nn/module.h> <torch/utils.h> <gmock/gmock.h> <fmt/format.h>)
# Without CUDA's folder, build-gpu finds its objects in the compiler cache.
set_target_properties(oasis_test_precompiled PROPERTIES OASIS_HIDE_CUDA ON)

# The CUDA kernels' own sources, run on the host by an emulation of the GPU's threads.
find_package(Boost REQUIRED COMPONENTS context)
file(GLOB emulator_sources CONFIGURE_DEPENDS kernels/emulation/*.cpp)
add_library(oasis_emulator STATIC ${emulator_sources})
set_source_files_properties(kernels/emulation/run_grid.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # self_check has its own
# The emulation's device_intrinsics.h stands in for the real one.
target_include_directories(oasis_emulator PUBLIC kernels/emulation ${PROJECT_SOURCE_DIR})
target_link_libraries(oasis_emulator PUBLIC Boost::context fmt::fmt PRIVATE oasis_flags)
target_compile_options(oasis_emulator PRIVATE -O3 -fno-strict-aliasing)
set_target_properties(oasis_emulator PROPERTIES POSITION_INDEPENDENT_CODE ON CXX_VISIBILITY_PRESET hidden) # for the mock

file(GLOB kernel_tests CONFIGURE_DEPENDS kernels/*_test.cpp)
add_executable(kernels_test ${kernel_tests})
set_source_files_properties(kernels/block_attention_test.cpp kernels/window_plain_test.cpp
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # their kernels reuse file-local names
target_link_libraries(kernels_test PRIVATE oasis_emulator GTest::gtest GTest::gmock GTest::gtest_main oasis_flags)
target_compile_options(kernels_test PRIVATE $<$<CONFIG:Release>:-O1>) # compiles faster, and runs as fast
oasis_gtest(kernels_test)

# The same tests as programs for a GPU; scripts/gpu_check runs them.
file(GLOB device_tests CONFIGURE_DEPENDS kernels/device/*.cu)
if(OASIS_WITH_CUDA AND device_tests)
  add_executable(kernels_device_test EXCLUDE_FROM_ALL ${device_tests})
  target_include_directories(kernels_device_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/kernels/device
                             ${PROJECT_SOURCE_DIR}/kernels ${PROJECT_SOURCE_DIR})
  target_link_libraries(kernels_device_test PRIVATE GTest::gtest GTest::gmock GTest::gtest_main fmt::fmt)
  set_target_properties(kernels_device_test PROPERTIES UNITY_BUILD OFF) # they reuse file-local names
endif()

# The layers that call those kernels, on a GPU; scripts/gpu_check runs them too.
file(GLOB gpu_tests CONFIGURE_DEPENDS gpu/*_test.cpp)
if(NOT OASIS_WITH_CUDA)
  list(FILTER gpu_tests INCLUDE REGEX /self_check_test.cpp$) # which says that it is skipped
endif()
add_executable(gpu_test ${gpu_tests})
target_link_libraries(gpu_test PRIVATE oasis_frame_ops oasis_test_support)
if(OASIS_WITH_CUDA)
  target_link_libraries(gpu_test PRIVATE oasis_bench)
  target_precompile_headers(gpu_test REUSE_FROM oasis_test_precompiled)
endif()
oasis_gtest(gpu_test)

oasis_test(core)
oasis_test(config)
oasis_test(checkpoint TENSORS)
if(OASIS_WITH_MEDIA)
  oasis_test(media SHARDS 2)
endif()
oasis_test(nn TENSORS)
oasis_test(frame_ops TENSORS)
oasis_test(model TENSORS)
add_dependencies(model_test oasis-convert)
oasis_test(flashvsr TENSORS LIBRARY model)
oasis_test(catalogue TENSORS)
add_dependencies(catalogue_test oasis_programs)
oasis_test(convert TENSORS)
add_dependencies(convert_test oasis-convert)
foreach(folder flow losses routing data metrics bench)
  if(TARGET oasis_${folder})
    oasis_test(${folder} TENSORS)
  endif()
endforeach()
add_dependencies(bench_test oasis-bench)
# AddressSanitizer's quarantine keeps freed memory, so tests of peak memory run separately, without it.
set(peak_memory_cases)
if(OASIS_SANITIZE)
  set(peak_memory_cases LoaderMemory.EightCpusStayWithinTheRamOnLargePhotos LargeModel.MergingHoldsOneTensorAtATime)
endif()
oasis_test(train TENSORS SHARDS 3 LONG TrainTiny.ShortMakesATrainedModelOnce Resume.TwentyKillsLoseNothing
           Rehearsal.TheDocumentedWayWorksTheFirstTime Rehearsal.TheFastRecipeWorksAsDocumented ${peak_memory_cases})
foreach(case ${peak_memory_cases})
  set_property(TEST train_test.${case} PROPERTY ENVIRONMENT_MODIFICATION
               ASAN_OPTIONS=string_append::quarantine_size_mb=0 OMP_NUM_THREADS=set:1)
endforeach()
if(OASIS_WITH_MEDIA)
  # GCC 12 takes string concatenation for overlapping memory (GCC bug 105651).
  target_compile_options(media_test PRIVATE -Wno-restrict)
  target_link_libraries(media_test PRIVATE opencv_core)
  target_link_libraries(flow_test PRIVATE opencv_core)
  target_compile_options(train_test PRIVATE -Wno-restrict)
endif()
# A program of its own, since it replaces functions of the C library.
add_executable(histories_test train/histories/histories.cpp train/histories/file_faults.cpp
               train/histories/refused_operations.cpp train/histories/shared_downloads.cpp)
set_source_files_properties(train/histories/file_faults.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
target_link_libraries(histories_test PRIVATE oasis_train oasis_test_support ${CMAKE_DL_LIBS})
target_precompile_headers(histories_test REUSE_FROM oasis_test_precompiled)
oasis_gtest(histories_test)
set_property(TEST histories_test.0 APPEND PROPERTY ENVIRONMENT OMP_NUM_THREADS=1)
# Steps of models this small take longer with two threads than with one.
foreach(shard 0 1 2 TrainTiny.ShortMakesATrainedModelOnce Resume.TwentyKillsLoseNothing
              Rehearsal.TheDocumentedWayWorksTheFirstTime Rehearsal.TheFastRecipeWorksAsDocumented)
  set_property(TEST train_test.${shard} APPEND PROPERTY ENVIRONMENT OMP_NUM_THREADS=1)
endforeach()
if(OASIS_WITH_MEDIA)
  if(TARGET oasis_degrade)
    oasis_test(degrade)
  endif()
  oasis_test(infer TENSORS SHARDS 2)
  add_dependencies(infer_test oasis-infer)
  oasis_test(jobs TENSORS SHARDS 3)
  add_dependencies(jobs_test oasis-infer oasis-models)
  if(TARGET routing_test)
    add_dependencies(routing_test oasis-route)
  endif()
  add_executable(adapter_trainer train/adapters/trainer.cpp)
  target_link_libraries(adapter_trainer PRIVATE oasis_cli oasis_test_support)
  target_precompile_headers(adapter_trainer REUSE_FROM oasis_test_precompiled)
  set_target_properties(adapter_trainer PROPERTIES OASIS_HIDE_CUDA ON)
  add_dependencies(train_test adapter_trainer)
  add_dependencies(train_test oasis-train oasis-data oasis-convert oasis-route oasis-eval oasis-infer
                   oasis-models oasis-bench)
  file(GLOB second_run_tests CONFIGURE_DEPENDS second_run/*_test.cpp)
  add_executable(second_run_test ${second_run_tests})
  target_link_libraries(second_run_test PRIVATE fmt::fmt oasis_test_support)
  add_dependencies(second_run_test oasis-infer oasis-train oasis-data oasis-route oasis-eval)
  oasis_gtest(second_run_test)
  set_property(TEST second_run_test.0 APPEND PROPERTY ENVIRONMENT OMP_NUM_THREADS=1)
  oasis_test(distill TENSORS)
  add_dependencies(distill_test oasis-train oasis-data oasis-infer oasis-infer-like)
  set_property(TEST distill_test.0 APPEND PROPERTY ENVIRONMENT OMP_NUM_THREADS=1)
  file(GLOB eval_tests CONFIGURE_DEPENDS eval/*_test.cpp)
  if(TARGET oasis_eval AND eval_tests)
    oasis_test(eval TENSORS)
    if(TARGET oasis-eval)
      add_dependencies(eval_test oasis-eval oasis-infer oasis-train oasis-data oasis-models)
    endif()
  endif()
endif()

# Parity with the reference implementations: one test per fixture file, read at run time.
file(GLOB golden_sources CONFIGURE_DEPENDS golden_suite/*.cpp)
if(NOT OASIS_WITH_MEDIA) # these areas need FFmpeg or OpenCV
  list(FILTER golden_sources EXCLUDE REGEX
       "/(blur_kernel|degrade_ops|degrade_plan|plan_sample|plan_statistics|frame_tensor|pixel_scores|resize)\\.cpp$")
endif()
set(golden_deps oasis_model oasis_checkpoint)
foreach(folder flow losses routing degrade metrics train infer eval)
  if(TARGET oasis_${folder})
    list(APPEND golden_deps oasis_${folder})
  endif()
endforeach()
add_executable(oasis_golden_test ${golden_sources})
target_link_libraries(oasis_golden_test PRIVATE ${golden_deps} nlohmann_json::nlohmann_json ZLIB::ZLIB
                      oasis_test_support)
target_precompile_headers(oasis_golden_test REUSE_FROM oasis_test_precompiled)
set_target_properties(oasis_golden_test PROPERTIES OASIS_HIDE_CUDA ON)
set_source_files_properties(golden_suite/noise.cpp golden_suite/plan_sample.cpp golden_suite/plan_statistics.cpp
                            PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
add_test(NAME golden COMMAND oasis_golden_test --gtest_output=xml:${PROJECT_BINARY_DIR}/test-results/golden.xml)
set_tests_properties(golden PROPERTIES TIMEOUT 900 COST 3)

# The fuzzers' corpus, through the entry points that scripts/fuzz gives to libFuzzer.
add_executable(fuzz_test fuzz/replay_test.cpp fuzz/harness.cpp fuzz/targets/config.cpp fuzz/targets/weights.cpp
               fuzz/targets/mask_expression.cpp)
target_link_libraries(fuzz_test PRIVATE oasis_checkpoint oasis_config oasis_nn oasis_test_support)
if(OASIS_WITH_MEDIA)
  target_sources(fuzz_test PRIVATE fuzz/targets/media.cpp)
  target_link_libraries(fuzz_test PRIVATE oasis_jobs)
endif()
oasis_gtest(fuzz_test)

# What other programs get: headers, libraries and find_package(oasis).
if(OASIS_WITH_MEDIA AND NOT OASIS_SANITIZE)
  foreach(part setup public_headers upscale_frames custom_attention custom_loss custom_model adapter recipe distillation paper miniature cleanup)
    add_test(NAME install.${part} COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DBUILD=${PROJECT_BINARY_DIR}
                                          -DPART=${part} -P ${CMAKE_CURRENT_SOURCE_DIR}/install.cmake)
    oasis_isolate_tests(install.${part})
  endforeach()
  set_tests_properties(install.setup PROPERTIES FIXTURES_SETUP installed COST 4)
  set_tests_properties(install.public_headers install.upscale_frames install.custom_attention install.custom_loss
                       install.custom_model install.adapter install.recipe install.distillation install.paper
                       install.miniature PROPERTIES FIXTURES_REQUIRED installed COST 4)
  set_tests_properties(install.cleanup PROPERTIES FIXTURES_CLEANUP installed)
endif()
# OASIS as a part of another build, which compiles it as a release; another kind of build would not share its objects.
if(OASIS_WITH_MEDIA AND CMAKE_BUILD_TYPE STREQUAL Release)
  set(options)
  foreach(option OASIS_WITH_CUDA OASIS_WARNINGS_AS_ERRORS OASIS_LIBTORCH_DIR OASIS_CUDA_ROOT CMAKE_CUDA_ARCHITECTURES)
    string(REPLACE ";" "\\;" value "${${option}}")
    list(APPEND options -D${option}=${value})
  endforeach()
  add_test(NAME subproject COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DBUILD=${PROJECT_BINARY_DIR}
                                   "-DOPTIONS=${options}" -P ${CMAKE_CURRENT_SOURCE_DIR}/subproject.cmake)
endif()

if(OASIS_WITH_MEDIA AND NOT OASIS_SANITIZE)
  add_subdirectory(races)
endif()

# What released versions wrote and offered (compat/README.md).
find_program(OASIS_PYTHON python3 REQUIRED)
file(GLOB_RECURSE compat_files CONFIGURE_DEPENDS compat/*/SHA256SUMS compat/*.py)
add_custom_command(OUTPUT compat.stamp DEPENDS ${compat_files} COMMENT "Restoring the files of earlier releases" VERBATIM
                   COMMAND ${OASIS_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/compat/store.py restore ${PROJECT_BINARY_DIR}/compat
                   COMMAND ${CMAKE_COMMAND} -E touch compat.stamp)
add_custom_target(compat_files DEPENDS compat.stamp)
add_dependencies(oasis_test_support compat_files)
if(OASIS_WITH_MEDIA AND TARGET oasis_eval)
  file(GLOB compat_tests CONFIGURE_DEPENDS compat/*_test.cpp)
  add_executable(compat_test ${compat_tests})
  target_link_libraries(compat_test PRIVATE oasis_jobs oasis_eval oasis_train oasis_test_support)
  target_precompile_headers(compat_test REUSE_FROM oasis_test_precompiled)
  add_dependencies(compat_test oasis-infer oasis-train oasis-data oasis-route oasis-eval oasis-convert oasis-models
                   oasis-bench oasis-infer-like)
  oasis_gtest(compat_test) # one process, which reads each --help once
  set_tests_properties(compat_test.0 PROPERTIES TIMEOUT 1800 COST 3)
  foreach(source 76c3c84d/custom_trainer 7d7b05fa/custom_model b5350ce6/adapter b5350ce6/buffers) # open stored custom runs
    cmake_path(GET source FILENAME name)
    add_executable(compat_${name} compat/${source}.cpp)
    target_link_libraries(compat_${name} PRIVATE oasis_cli oasis_test_support)
    target_precompile_headers(compat_${name} REUSE_FROM oasis_test_precompiled)
    set_target_properties(compat_${name} PROPERTIES OASIS_HIDE_CUDA ON)
    add_dependencies(compat_test compat_${name})
  endforeach()
  add_test(NAME compat_documented COMMAND ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR}
                                          -P ${CMAKE_CURRENT_SOURCE_DIR}/compat/documented.cmake)
endif()

# The module that holds programs for the kill tests, the scripts, real launchers, a real terminal, the manual's commands,
# the CUDA build under a mock of the GPU, the kernels' self-check.
foreach(folder support/preload scripts launchers terminal docs mock_cuda kernels/self_check)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
if(OASIS_WITH_MEDIA)
  include(quick.cmake)
  add_test(NAME published_metrics COMMAND ${OASIS_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/metrics/published/check.py
                                          ${PROJECT_BINARY_DIR}/bin)
  set_tests_properties(published_metrics PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77)
  oasis_isolate_tests(published_metrics)
endif()
if(TARGET oasis_python)
  add_subdirectory(python)
endif()
