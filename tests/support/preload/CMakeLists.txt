# The library that support/file_steps.h preloads into programs. Without oasis_flags, which may add a sanitizer.
add_library(oasis_file_hooks MODULE file_hooks.cpp)
target_link_libraries(oasis_file_hooks PRIVATE ${CMAKE_DL_LIBS})
add_dependencies(oasis_test_support oasis_file_hooks)

add_library(oasis_no_chmod MODULE no_chmod.cpp)
add_dependencies(train_test oasis_no_chmod)

if(TARGET jobs_test)
  add_library(oasis_three_cpus MODULE three_cpus.cpp)
  target_link_libraries(oasis_three_cpus PRIVATE ${CMAKE_DL_LIBS})
  add_dependencies(jobs_test oasis_three_cpus)
endif()
