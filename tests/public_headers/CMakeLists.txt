# Compiles each header of an installed OASIS in a file of its own, and the C++ of the manual, and links all libraries
# into a shared one (tests/install.cmake).
cmake_minimum_required(VERSION 3.25)
project(public_headers CXX)
find_package(oasis 0.1 REQUIRED) # later releases satisfy a request for an earlier one
cmake_path(SET include NORMALIZE ${oasis_DIR}/../../../include)

# Sets ${external} to what a header includes in angle brackets, directly or through other public headers.
function(find_external_includes header)
  file(STRINGS ${include}/${header} lines REGEX "^#include ")
  set(all)
  foreach(line ${lines})
    if(line MATCHES "^#include \"(oasis/[^\"]+)\"")
      find_external_includes(${CMAKE_MATCH_1})
      list(APPEND all ${external})
    elseif(line MATCHES "^#include <((ATen|c10|torch|fmt)/[^>]+|[a-z_]+)>")
      list(APPEND all ${CMAKE_MATCH_1})
    else()
      message(FATAL_ERROR "${header} may include only public headers, LibTorch, fmt and the standard library: ${line}")
    endif()
  endforeach()
  set(external ${all} PARENT_SCOPE)
endfunction()

# Parsing LibTorch takes most of the time. Its Tensor.h is precompiled for those headers that include it anyway, so
# that none is given a declaration that it did not ask for.
add_library(plain OBJECT)
add_library(with_tensor OBJECT)
target_precompile_headers(with_tensor PRIVATE <ATen/core/Tensor.h>)
file(GLOB_RECURSE headers RELATIVE ${include} ${include}/oasis/*.h)
foreach(header ${headers})
  find_external_includes(${header})
  set(source ${PROJECT_BINARY_DIR}/${header}.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "#include <${header}>\n")
  if(ATen/core/Tensor.h IN_LIST external)
    target_sources(with_tensor PRIVATE ${source})
  else()
    target_sources(plain PRIVATE ${source})
  endif()
endforeach()

file(READ ${PROJECT_SOURCE_DIR}/../../docs/library.md page)
set(code "")
while(page MATCHES "```cpp\n([^`]*)```(.*)")
  string(APPEND code "${CMAKE_MATCH_1}")
  set(page "${CMAKE_MATCH_2}")
endwhile()
if(NOT code)
  message(FATAL_ERROR "docs/library.md has no C++ code")
endif()
file(WRITE ${PROJECT_BINARY_DIR}/library_page.cpp "${code}")
target_sources(with_tensor PRIVATE ${PROJECT_BINARY_DIR}/library_page.cpp)
file(READ ${PROJECT_SOURCE_DIR}/../../README.md page)
if(NOT page MATCHES "```cpp\n([^`]*)```")
  message(FATAL_ERROR "README.md has no C++ code")
endif()
file(WRITE ${PROJECT_BINARY_DIR}/readme.cpp "${CMAKE_MATCH_1}")
target_sources(with_tensor PRIVATE ${PROJECT_BINARY_DIR}/readme.cpp)

target_link_libraries(plain PRIVATE oasis::core)
target_link_libraries(with_tensor PRIVATE oasis::core)

# As a plug-in or a Python module would; this fails for any object that is not position-independent.
file(GLOB archives ${oasis_DIR}/../../liboasis_*.a)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/plug_in.cpp CONTENT "")
add_library(plug_in SHARED ${PROJECT_BINARY_DIR}/plug_in.cpp)
target_link_libraries(plug_in PRIVATE -Wl,--whole-archive ${archives} -Wl,--no-whole-archive -Wl,-z,text,-z,defs
                      oasis::cli oasis::eval oasis::convert oasis::bench)
