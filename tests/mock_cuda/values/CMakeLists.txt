# The mode in which the mock computes (../README.md).
file(GLOB kernels CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/kernels/*.cu)
list(FILTER kernels EXCLUDE REGEX /build_info.cu$)
oasis_emulated_kernels(mock_emulated_kernels ${kernels})
target_include_directories(mock_emulated_kernels PUBLIC library)
target_compile_options(mock_emulated_kernels PRIVATE -O1 -fno-strict-aliasing -fvisibility=hidden)

# The files that parse LibTorch are one unit.
set(with_torch library/operators.cpp library/substitutes.cpp)
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} library/*.cpp)
list(REMOVE_ITEM sources ${with_torch})
add_library(mock_operators OBJECT ${with_torch})
target_compile_options(mock_operators PRIVATE -O0)
add_library(mock_values SHARED ${sources})
foreach(target mock_operators mock_values)
  target_include_directories(${target} PRIVATE ../library)
  target_include_directories(${target} SYSTEM PRIVATE ${OASIS_CUDA_ROOT}/include)
  target_link_libraries(${target} PRIVATE oasis_torch oasis_flags)
endforeach()
target_link_libraries(mock_values PRIVATE mock_operators mock_emulated_kernels ${CMAKE_DL_LIBS})
target_link_options(mock_values PRIVATE LINKER:-z,lazy)

add_library(mock_same_flow SHARED same_flow.cpp ${PROJECT_SOURCE_DIR}/src/frame_ops/temporal/inverse_search.cpp)
target_include_directories(mock_same_flow PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(mock_same_flow PRIVATE oasis_torch opencv_core opencv_video oasis_flags)
target_compile_options(mock_same_flow PRIVATE -O0)
target_link_options(mock_same_flow PRIVATE LINKER:-z,lazy) # it never reaches the kernels' entry point

set_target_properties(mock_emulated_kernels mock_operators PROPERTIES POSITION_INDEPENDENT_CODE ON)
set_target_properties(mock_values PROPERTIES UNITY_BUILD OFF)
set_target_properties(mock_values mock_same_flow PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${mock_folder})

add_executable(critic_trainer critic_trainer.cpp)
target_link_libraries(critic_trainer PRIVATE oasis_short_spin oasis_cli_train oasis_flags)
target_compile_options(critic_trainer PRIVATE -Og)
set_target_properties(critic_trainer PROPERTIES OASIS_HIDE_CUDA ON)

# Parts of the library on a mocked GPU. The two files of infer_test have cases that take a GPU where there is one.
file(GLOB tests CONFIGURE_DEPENDS *_test.cpp)
add_executable(mock_values_test ${tests} ../../infer/frame_transfer_test.cpp ../../infer/plan_seams_test.cpp)
target_link_libraries(mock_values_test PRIVATE oasis_distill oasis_test_support ${CMAKE_DL_LIBS})
target_precompile_headers(mock_values_test REUSE_FROM oasis_test_precompiled)
add_dependencies(mock_cuda mock_values mock_same_flow mock_values_test critic_trainer oasis-infer-like)

set(results ${PROJECT_BINARY_DIR}/test-results)
add_test(NAME mock_values_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../run --values rtx3060:2 $<TARGET_FILE:mock_values_test>
         --gtest_brief=1 --gtest_filter=*Gpu* --gtest_output=xml:${results}/mock_values_test.xml)
add_test(NAME mock_values_cases COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compare.py --quick --build ${PROJECT_BINARY_DIR}
         --junit ${results}/mock_values_cases.xml)
set_tests_properties(mock_values_test mock_values_cases PROPERTIES LABELS mock_cuda TIMEOUT 1800
                     ENVIRONMENT "MOCK_CUDA_DIR=${mock_folder};MOCK_CUDA_ARCH=${oldest_architecture};MOCK_CUDA_KNOWN_BUGS=1;OMP_NUM_THREADS=1")
oasis_isolate_tests(mock_values_cases)
