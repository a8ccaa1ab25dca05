# The library that support/file_steps.h preloads into programs. Without oasis_flags, which may add a sanitizer.
add_library(oasis_file_hooks MODULE file_hooks.cpp)
target_link_libraries(oasis_file_hooks PRIVATE ${CMAKE_DL_LIBS})
add_dependencies(oasis_test_support oasis_file_hooks)

# The two sides of support/forked.h.
add_library(oasis_fork_server MODULE fork_server.cpp)
target_link_libraries(oasis_fork_server PRIVATE ${CMAKE_DL_LIBS})
# Its copies of the standard library's templates must not replace the program's.
target_link_options(oasis_fork_server PRIVATE LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/fork_server.map)
add_executable(fork_client fork_client.cpp)
# A static client does not load the preloaded libraries of its call, which can include LibTorch.
include(CheckLinkerFlag)
check_linker_flag(CXX -static OASIS_LINKS_STATICALLY)
target_link_options(fork_client PRIVATE $<$<BOOL:${OASIS_LINKS_STATICALLY}>:-static>)
add_dependencies(oasis_test_support oasis_fork_server fork_client)

add_library(oasis_no_chmod MODULE no_chmod.cpp)
add_dependencies(train_test oasis_no_chmod)

if(TARGET jobs_test)
  add_library(oasis_three_cpus MODULE three_cpus.cpp)
  target_link_libraries(oasis_three_cpus PRIVATE ${CMAKE_DL_LIBS})
  add_dependencies(jobs_test oasis_three_cpus)
endif()
