# races_test, which only scripts/races builds. It has its own copy, under ThreadSanitizer, of the files that start
# threads or pass data between them. Everything else comes uninstrumented from the libraries.
set(threading "std::(j?thread|async|mutex|atomic|future)|BoundedQueue|ThreadPool|[Ff]rame_?[Tt]ransfer")
file(GLOB candidates CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/infer/*.cpp ${PROJECT_SOURCE_DIR}/src/data/*.cpp)
file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
foreach(candidate ${candidates})
  file(STRINGS ${candidate} uses REGEX ${threading})
  if(uses)
    list(APPEND sources ${candidate})
  endif()
endforeach()

add_executable(races_test EXCLUDE_FROM_ALL ${sources})
target_link_libraries(races_test PRIVATE oasis_infer oasis_data GTest::gtest GTest::gtest_main oasis_flags)
# ATen.h: these files may rely on headers that others of their folder's unity build include.
target_compile_options(races_test PRIVATE -O0 -g1 -fsanitize=thread "SHELL:-include ATen/ATen.h")
# The libraries define the same functions; the linker takes the first, instrumented ones.
target_link_options(races_test PRIVATE -fsanitize=thread -Wl,--allow-multiple-definition)
# One compilation, too rare for a place in the compiler cache.
set_target_properties(races_test PROPERTIES UNITY_BUILD ON CXX_COMPILER_LAUNCHER "")
