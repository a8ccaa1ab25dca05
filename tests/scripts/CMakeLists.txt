# The decisions of scripts/, on an imitated machine (machine.py).
find_program(OASIS_PYTHON python3 REQUIRED)
foreach(subject setup dependencies build_jobs upscale suites tidy launcher_settings gpu_check gpu_check_parts value_cases limit_spills source_commit compare reproduce_data)
  add_test(NAME scripts.${subject} COMMAND ${OASIS_PYTHON} -B -m unittest ${subject}_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(scripts.${subject} PROPERTIES TIMEOUT 300)
endforeach()

foreach(subject compile_alone driver_library nvrtc rebuild) # these run the real compiler
  add_test(NAME scripts.${subject} COMMAND ${OASIS_PYTHON} -B -m unittest ${subject}_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(scripts.${subject} PROPERTIES TIMEOUT 300 ENVIRONMENT CXX=${CMAKE_CXX_COMPILER})
endforeach()
if(OASIS_WITH_MEDIA)
  add_test(NAME scripts.quick_list COMMAND ${OASIS_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_quick_list.py
                                           ${PROJECT_BINARY_DIR}/bin)
endif()

if(OASIS_WITH_MEDIA)
  foreach(subject ablate advice compare_models finetune four_numbers gpu_check_published gpu_check_recipe mini_recipe picture reproduce reproduce_again round_trip start_model) # these run the real programs, or ffmpeg
    add_test(NAME scripts.${subject} COMMAND ${OASIS_PYTHON} -B -m unittest ${subject}_test
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(scripts.${subject} PROPERTIES TIMEOUT 900 COST 3
                         ENVIRONMENT "OASIS_BIN_DIR=${PROJECT_BINARY_DIR}/bin;OMP_NUM_THREADS=1")
    oasis_isolate_tests(scripts.${subject})
  endforeach()
  find_program(OASIS_JUPYTER_PYTHON python3 HINTS /usr/bin REQUIRED) # the one that sees Debian's packages
  add_test(NAME scripts.notebook COMMAND ${OASIS_JUPYTER_PYTHON} -B notebook_test.py WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(scripts.notebook PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
                       ENVIRONMENT "OASIS_BIN_DIR=${PROJECT_BINARY_DIR}/bin;OMP_NUM_THREADS=1")
  oasis_isolate_tests(scripts.notebook)
endif()

add_test(NAME rpath COMMAND ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} -P ${CMAKE_CURRENT_SOURCE_DIR}/rpath.cmake)
if(OASIS_WITH_CUDA AND OASIS_WITH_MEDIA)
  foreach(script install_cuda cudnn)
    add_test(NAME ${script} COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DBUILD=${PROJECT_BINARY_DIR}
                                    -DCXX=${CMAKE_CXX_COMPILER} -P ${CMAKE_CURRENT_SOURCE_DIR}/${script}.cmake)
  endforeach()
  set_tests_properties(rpath install_cuda cudnn PROPERTIES LABELS mock_cuda)
  oasis_isolate_tests(install_cuda cudnn)
endif()
