# The Python package, with pytest. With CUDA, its operators also run on a mocked GPU that computes.
set(run ${CMAKE_CURRENT_SOURCE_DIR}/run)
set(results ${PROJECT_BINARY_DIR}/test-results)
set(offline "http_proxy=http://127.0.0.1:9;https_proxy=http://127.0.0.1:9")

add_test(NAME python COMMAND ${run} ${PROJECT_BINARY_DIR} tests/python --ignore tests/python/test_habits.py
         --junit-xml=${results}/python.xml)
add_test(NAME python_habits COMMAND ${run} ${PROJECT_BINARY_DIR} tests/python/test_habits.py
         --junit-xml=${results}/python_habits.xml)
add_test(NAME python_diffusers COMMAND ${run} ${PROJECT_BINARY_DIR} tests/python/with_diffusers.py tests/python/parity.py
         tests/python/peer_settings.py tests/python/trained_wan.py tests/python/golden.py
         --junit-xml=${results}/python_diffusers.xml)
set_tests_properties(python python_habits python_diffusers PROPERTIES TIMEOUT 1500 COST 3 SKIP_RETURN_CODE 77
                     ENVIRONMENT "${offline}")

if(TARGET mock_values)
  add_dependencies(mock_cuda oasis_python oasis_python_without_kernels)
  get_directory_property(architecture DIRECTORY ../mock_cuda DEFINITION oldest_architecture)
  add_test(NAME python_cuda COMMAND ${run} --mock rtx3060:2 ${PROJECT_BINARY_DIR} tests/python/on_cuda.py
           --junit-xml=${results}/python_cuda.xml)
  add_test(NAME python_without_kernels COMMAND ${run} --mock rtx3060:2 ${PROJECT_BINARY_DIR} tests/python/on_cuda.py
           tests/python/without_kernels.py -o "pythonpath='${PROJECT_BINARY_DIR}/python/without_kernels'"
           --junit-xml=${results}/python_without_kernels.xml)
  set_tests_properties(python_cuda python_without_kernels PROPERTIES LABELS mock_cuda TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT
                       "MOCK_CUDA_DIR=${PROJECT_BINARY_DIR}/mock_cuda;MOCK_CUDA_ARCH=${architecture};MOCK_CUDA_KNOWN_BUGS=1;${offline}")
endif()
