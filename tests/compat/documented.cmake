# The headers and targets of documented.txt still exist:
#   cmake -DBUILD=... -P tests/compat/documented.cmake
file(GLOB_RECURSE packages ${BUILD}/CMakeFiles/Export/*/oasis-targets.cmake)
list(GET packages 0 package)
file(READ ${package} exported)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/documented.txt names REGEX "^oasis[:/]")
foreach(name ${names})
  if(NOT EXISTS ${CMAKE_CURRENT_LIST_DIR}/../../include/${name} AND NOT exported MATCHES "add_library\\(${name} ")
    message(SEND_ERROR "The latest release documents ${name}, which is missing")
  endif()
endforeach()
