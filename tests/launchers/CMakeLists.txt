# The launch scripts and examples under the real Slurm, torchrun and mpirun.
if(NOT OASIS_WITH_MEDIA)
  return()
endif()
foreach(launcher slurm torchrun mpirun)
  add_test(NAME launchers.${launcher} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${launcher} ${PROJECT_BINARY_DIR}/bin)
  set_tests_properties(launchers.${launcher} PROPERTIES TIMEOUT 900 COST 3 SKIP_RETURN_CODE 77)
  oasis_isolate_tests(launchers.${launcher})
endforeach()
