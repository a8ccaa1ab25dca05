# One target per folder: oasis_library(nn DEPS oasis_core) builds src/nn/ into oasis_nn, cuda/ and media/ in it
# with those options only.
function(oasis_library name)
  cmake_parse_arguments(arg "" "" "DEPS;PRIVATE_DEPS" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/${name}/*.cpp)
  if(NOT OASIS_WITH_CUDA)
    list(FILTER sources EXCLUDE REGEX "/src/${name}/cuda/")
  endif()
  if(NOT OASIS_WITH_MEDIA)
    list(FILTER sources EXCLUDE REGEX "/src/${name}/media/")
  endif()
  if(NOT sources)
    return()
  endif()
  # Files for one instruction set define the same macros.
  set(kernel_variants ${sources})
  list(FILTER kernel_variants INCLUDE REGEX "_(baseline|avx2|avx512|avx512_bf16|amx_bf16)\\.cpp$")
  set_source_files_properties(${kernel_variants} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_library(oasis_${name} STATIC ${sources})
  target_include_directories(oasis_${name} PUBLIC $<INSTALL_INTERFACE:include> $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src> $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>)
  target_link_libraries(oasis_${name} PUBLIC ${arg_DEPS} oasis_torch fmt::fmt PRIVATE ${arg_PRIVATE_DEPS} oasis_flags)
  set_target_properties(oasis_${name} PROPERTIES EXPORT_NAME ${name})
  add_library(oasis::${name} ALIAS oasis_${name})
  if(PROJECT_IS_TOP_LEVEL)
    install(TARGETS oasis_${name} EXPORT oasis)
  endif()
endfunction()

# oasis_library_name(flashvsr model): other programs may link oasis::flashvsr, which is a part of `model` now.
function(oasis_library_name old new)
  add_library(oasis_${old} INTERFACE)
  target_link_libraries(oasis_${old} INTERFACE oasis_${new})
  set_target_properties(oasis_${old} PROPERTIES EXPORT_NAME ${old})
  add_library(oasis::${old} ALIAS oasis_${old})
  if(PROJECT_IS_TOP_LEVEL)
    install(TARGETS oasis_${old} EXPORT oasis)
  endif()
endfunction()

# Puts page.html of a folder of src/, with the style sheet and script that it names in it, into page_text.h.
function(oasis_embed_page folder)
  foreach(kind html css js)
    set(file ${PROJECT_SOURCE_DIR}/src/${folder}/page.${kind})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
    file(READ ${file} ${kind})
  endforeach()
  string(REPLACE "<link rel=\"stylesheet\" href=\"page.css\">" "<style>\n${css}</style>" page "${html}")
  string(REPLACE "<script src=\"page.js\"></script>" "<script>\n${js}</script>" page "${page}")
  configure_file(${PROJECT_SOURCE_DIR}/src/${folder}/page_text.h.in ${PROJECT_BINARY_DIR}/generated/${folder}/page_text.h @ONLY)
endfunction()

# oasis_program(oasis-infer DEPS ...) builds tools/oasis-infer.cpp into build/bin.
function(oasis_program name)
  cmake_parse_arguments(arg "" "" "DEPS;SOURCES" ${ARGN})
  add_executable(${name} ${name}.cpp ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_DEPS} CLI11::CLI11 nlohmann_json::nlohmann_json oasis_flags)
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-O1>) # compiles faster; the work is in the libraries
  add_dependencies(oasis_programs ${name})
  if(PROJECT_IS_TOP_LEVEL)
    # Where CMake rewrites the RPATH on installation, it pads that of the build with empty entries, which the loader
    # takes for the current directory. So CMake is told that the two are equal, and the installed one is set here.
    set(installed_rpath $ORIGIN/../lib/oasis)
    set_target_properties(${name} PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON
                          INSTALL_RPATH "${CMAKE_BUILD_RPATH};${installed_rpath}")
    install(TARGETS ${name} RUNTIME_DEPENDENCY_SET oasis_programs RUNTIME DESTINATION bin)
    install(CODE "file(RPATH_SET FILE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/bin/${name}\" NEW_RPATH ${installed_rpath})")
  endif()
endfunction()

# oasis_gtest(nn_test SHARDS 2 LONG A.b C.d) has ctest run a program as 2 processes that share out its
# cases: to start LibTorch takes longer than most of them. Those named after LONG run by themselves, at
# the end, with the label "long".
function(oasis_gtest program)
  cmake_parse_arguments(arg "" "SHARDS" "LONG" ${ARGN})
  if(NOT arg_SHARDS)
    set(arg_SHARDS 1)
  endif()
  # Whatever a test tries to fetch from beyond this machine ends at once.
  set(offline "http_proxy=http://127.0.0.1:9;https_proxy=http://127.0.0.1:9;no_proxy=127.0.0.1,localhost")
  set(results ${PROJECT_BINARY_DIR}/test-results) # scripts/test counts the cases in them
  string(REPLACE ";" ":" long "${arg_LONG}")
  math(EXPR last "${arg_SHARDS} - 1")
  foreach(shard RANGE ${last})
    add_test(NAME ${program}.${shard} COMMAND ${program} --gtest_brief=1 --gtest_filter=-${long}
             --gtest_output=xml:${results}/${program}.${shard}.xml)
    set_tests_properties(${program}.${shard} PROPERTIES TIMEOUT 900 COST 2 # the highest are started first
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${arg_SHARDS};GTEST_SHARD_INDEX=${shard};${offline}")
  endforeach()
  foreach(case ${arg_LONG})
    add_test(NAME ${program}.${case} COMMAND ${program} --gtest_brief=1 --gtest_filter=${case}
             --gtest_output=xml:${results}/${program}.${case}.xml)
    set_tests_properties(${program}.${case} PROPERTIES TIMEOUT 900 COST 1 LABELS long ENVIRONMENT "${offline}")
  endforeach()
endfunction()

# oasis_test(nn) builds tests/nn/*_test.cpp into nn_test; the options are those of oasis_gtest.
function(oasis_test folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/${folder}/*_test.cpp)
  if(NOT sources)
    return()
  endif()
  add_executable(${folder}_test ${sources})
  target_link_libraries(${folder}_test PRIVATE oasis_${folder} nlohmann_json::nlohmann_json oasis_test_support)
  oasis_gtest(${folder}_test ${ARGN})
endfunction()
