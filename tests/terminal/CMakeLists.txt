# The programs in a real terminal emulator.
if(NOT OASIS_WITH_MEDIA)
  return()
endif()
add_test(NAME terminal COMMAND ${OASIS_PYTHON} -B -m unittest -v progress_test tables_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(terminal PROPERTIES TIMEOUT 900 COST 3
                     ENVIRONMENT "OASIS_BIN_DIR=${PROJECT_BINARY_DIR}/bin;OMP_NUM_THREADS=1")
oasis_isolate_tests(terminal)
