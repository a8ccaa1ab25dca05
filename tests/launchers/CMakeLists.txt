# The launch scripts and examples under the real Slurm, torchrun and mpirun.
if(NOT OASIS_WITH_MEDIA)
  return()
endif()
foreach(launcher slurm torchrun mpirun)
  add_test(NAME launchers.${launcher} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${launcher} ${PROJECT_BINARY_DIR}/bin)
  set_tests_properties(launchers.${launcher} PROPERTIES TIMEOUT 900 COST 3 SKIP_RETURN_CODE 77)
  oasis_isolate_tests(launchers.${launcher})
endforeach()

# This one needs neither Slurm nor root.
find_program(OASIS_PYTHON python3 REQUIRED)
add_test(NAME launchers.srun_stand_in COMMAND ${OASIS_PYTHON} -B -m unittest srun_stand_in_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(launchers.srun_stand_in PROPERTIES TIMEOUT 900 COST 3
                     ENVIRONMENT "OASIS_BIN_DIR=${PROJECT_BINARY_DIR}/bin;OMP_NUM_THREADS=1")
oasis_isolate_tests(launchers.srun_stand_in)
