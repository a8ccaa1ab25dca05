# The manual: its links and key tables, and its commands on miniature inputs.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)

add_test(NAME docs_references COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/check_references.py)
if(OASIS_WITH_MEDIA)
  add_test(NAME docs_commands
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run_commands.py ${PROJECT_BINARY_DIR}/bin)
  add_test(NAME docs_help_examples
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run_help_examples.py ${PROJECT_BINARY_DIR}/bin)
  set_tests_properties(docs_commands docs_help_examples PROPERTIES TIMEOUT 900 COST 3)
endif()
