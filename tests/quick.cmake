# The lines of quick.txt as tests that only `ctest -C quick -L quick` runs, and the target that builds their programs.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS quick.txt)
file(STRINGS quick.txt lines REGEX "^[a-z]")
add_custom_target(quick_tests)
list(LENGTH lines cost)
set(number 0)
foreach(line ${lines})
  string(REGEX REPLACE "#.*" "" line "${line}")
  string(REGEX MATCHALL "[^ ]+" patterns "${line}")
  list(POP_FRONT patterns program)
  set(excluded ${patterns})
  list(FILTER patterns EXCLUDE REGEX "^-")
  list(FILTER excluded INCLUDE REGEX "^-")
  list(TRANSFORM excluded REPLACE "^-" "")
  string(REPLACE ";" ":" filter "${patterns}-${excluded}")

  math(EXPR number "${number} + 1")
  math(EXPR cost "${cost} - 1") # they start in the order of the file
  set(name quick.${number}.${program})
  add_test(NAME ${name} CONFIGURATIONS quick COMMAND ${program} --gtest_brief=1 --gtest_filter=${filter}
           --gtest_output=xml:${PROJECT_BINARY_DIR}/test-results/${name}.xml)
  set_tests_properties(${name} PROPERTIES LABELS quick TIMEOUT 900 COST ${cost}
                       ENVIRONMENT "OMP_NUM_THREADS=1;${OASIS_OFFLINE}")
  add_dependencies(quick_tests ${program})
endforeach()
