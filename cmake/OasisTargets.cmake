# By name: a checkout's models/ also holds the user's own.
set(OASIS_BUNDLED_MODELS oasis-small-v3 oasis-small-v2 oasis-small oasis-student oasis-tiny oasis-mini wan-mini)
list(TRANSFORM OASIS_BUNDLED_MODELS PREPEND ${PROJECT_SOURCE_DIR}/models/)

# Flags and include paths of all our libraries. They are the same with and without CUDA, so that ccache shares objects.
function(oasis_compile_library target)
  target_include_directories(${target} PUBLIC $<INSTALL_INTERFACE:include> $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src> $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>)
  target_link_libraries(${target} PUBLIC oasis_torch fmt::fmt PRIVATE oasis_flags)
  target_compile_options(${target} PRIVATE $<$<COMPILE_LANGUAGE:CXX>:-fno-semantic-interposition>) # as fast as without -fPIC
  # Defaults from -O2 on. Without them, units at -O1 reject the precompiled header.
  set(gcc_version 0)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(gcc_version ${CMAKE_CXX_COMPILER_VERSION})
  endif()
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64 AND gcc_version VERSION_GREATER_EQUAL 13)
    target_compile_options(${target} PRIVATE $<$<COMPILE_LANGUAGE:CXX>:-munroll-only-small-loops -mvzeroupper>)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64 AND gcc_version VERSION_GREATER_EQUAL 14)
    target_compile_options(${target} PRIVATE $<$<COMPILE_LANGUAGE:CXX>:-mearly-ra=all>)
  endif()
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON OASIS_HIDE_CUDA ON)
endfunction()

# One target per folder: oasis_library(nn DEPS oasis_core) builds src/nn/ into oasis_nn. Its subfolders media/, cuda/
# and no_cuda/ follow OASIS_WITH_MEDIA and OASIS_WITH_CUDA.
#   TENSORS       the folder uses ATen, and gets its precompiled header
#   GLUE          it only directs work that is done elsewhere, and compiles faster at -O1,
#   EXCEPT FILE   apart from these files with loops over pixels or weights, named without .cpp
#   MEDIA PATH    further subfolders and files that need FFmpeg or OpenCV, as media/ does
function(oasis_library name)
  cmake_parse_arguments(arg "TENSORS;GLUE" "" "DEPS;PRIVATE_DEPS;EXCEPT;MEDIA" ${ARGN})
  set(folder ${PROJECT_SOURCE_DIR}/src/${name})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  list(FILTER sources EXCLUDE REGEX "/src/${name}/(no_)?cuda/")
  if(NOT OASIS_WITH_MEDIA)
    foreach(path media/ ${arg_MEDIA})
      list(FILTER sources EXCLUDE REGEX "/src/${name}/${path}")
    endforeach()
    list(FILTER arg_EXCEPT EXCLUDE REGEX "^media/")
  endif()
  # Files for one instruction set define the same macros, and use no tensors.
  set(kernel_variants ${sources})
  list(FILTER kernel_variants INCLUDE REGEX "_(baseline|avx2|avx512|avx512_bf16|amx_bf16)\\.cpp$")
  set_source_files_properties(${kernel_variants} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64) # they fuse multiply-adds, as with AVX2
    set_source_files_properties(${kernel_variants} PROPERTIES COMPILE_OPTIONS -ffp-contract=fast)
  endif()
  list(TRANSFORM arg_EXCEPT REPLACE ".+" "${folder}/\\0.cpp" OUTPUT_VARIABLE loops)
  list(APPEND loops ${kernel_variants})
  list(REMOVE_ITEM sources ${loops})
  if(OASIS_WITH_CUDA)
    file(GLOB device CONFIGURE_DEPENDS ${folder}/cuda/*.cpp)
  else()
    file(GLOB device CONFIGURE_DEPENDS ${folder}/no_cuda/*.cpp)
  endif()

  add_library(oasis_${name} STATIC ${sources})
  set(targets oasis_${name})
  foreach(part loops device)
    if(${part})
      add_library(oasis_${name}_${part} OBJECT ${${part}})
      target_sources(oasis_${name} PRIVATE $<TARGET_OBJECTS:oasis_${name}_${part}>)
      list(APPEND targets oasis_${name}_${part})
    endif()
  endforeach()
  foreach(target ${targets})
    oasis_compile_library(${target})
    target_link_libraries(${target} PUBLIC ${arg_DEPS} PRIVATE ${arg_PRIVATE_DEPS})
    if(arg_TENSORS)
      target_precompile_headers(${target} REUSE_FROM oasis_precompiled)
    endif()
  endforeach()
  if(arg_GLUE)
    target_compile_options(oasis_${name} PRIVATE $<$<CONFIG:Release>:-O1>)
  endif()
  if(device)
    target_include_directories(oasis_${name}_device PRIVATE ${PROJECT_SOURCE_DIR})
    target_compile_options(oasis_${name}_device PRIVATE $<$<CONFIG:Release>:-O1>)
    set_target_properties(oasis_${name}_device PROPERTIES OASIS_HIDE_CUDA OFF)
  endif()
  set_target_properties(oasis_${name} PROPERTIES EXPORT_NAME ${name})
  add_library(oasis::${name} ALIAS oasis_${name})
  if(PROJECT_IS_TOP_LEVEL)
    install(TARGETS oasis_${name} EXPORT oasis)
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

# oasis_program(oasis-infer DEPS ...) builds tools/oasis-infer.cpp into build/bin. TENSORS is as for oasis_library.
function(oasis_program name)
  cmake_parse_arguments(arg "TENSORS" "" "DEPS;SOURCES" ${ARGN})
  add_executable(${name} ${name}.cpp ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE oasis_short_spin ${arg_DEPS} CLI11::CLI11 nlohmann_json::nlohmann_json oasis_flags)
  # Compiles faster; the work is in the libraries. At -O0, its copies of std::string's functions would replace LibTorch's.
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-Og>)
  set_target_properties(${name} PROPERTIES OASIS_HIDE_CUDA ON)
  if(arg_TENSORS)
    oasis_compile_library(${name})
    target_compile_options(${name} PRIVATE -fPIC) # GCC rejects the precompiled header with -fPIE
    target_precompile_headers(${name} REUSE_FROM oasis_precompiled)
  endif()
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

# Hides the user's models, default model, catalogue and clip cache from tests that do not start in tests/support/main.cpp.
function(oasis_isolate_tests)
  foreach(variable OASIS_MODELS_DIR OASIS_DOWNLOADS_DIR OASIS_CLIP_CACHE_DIR XDG_CONFIG_HOME HF_HUB_CACHE)
    set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT ${variable}=${PROJECT_BINARY_DIR}/test-home/${variable})
  endforeach()
endfunction()

# The environment in which whatever a test tries to fetch from beyond this machine ends at once.
set(OASIS_OFFLINE "http_proxy=http://127.0.0.1:9;https_proxy=http://127.0.0.1:9;no_proxy=127.0.0.1,localhost")

# oasis_gtest(nn_test SHARDS 2 LONG A.b C.d) has ctest run a program as 2 processes that share out its cases: to start
# LibTorch takes longer than most of them. Those named after LONG run by themselves, with the label "long".
function(oasis_gtest program)
  cmake_parse_arguments(arg "" "SHARDS" "LONG" ${ARGN})
  if(NOT arg_SHARDS)
    set(arg_SHARDS 1)
  endif()
  set(results ${PROJECT_BINARY_DIR}/test-results) # scripts/test counts the cases in them
  string(REPLACE ";" ":" long "${arg_LONG}")
  math(EXPR last "${arg_SHARDS} - 1")
  foreach(shard RANGE ${last})
    add_test(NAME ${program}.${shard} COMMAND ${program} --gtest_brief=1 --gtest_filter=-${long}
             --gtest_output=xml:${results}/${program}.${shard}.xml)
    set_tests_properties(${program}.${shard} PROPERTIES TIMEOUT 900 COST 2 # the highest are started first
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${arg_SHARDS};GTEST_SHARD_INDEX=${shard};${OASIS_OFFLINE}")
  endforeach()
  foreach(case ${arg_LONG})
    add_test(NAME ${program}.${case} COMMAND ${program} --gtest_brief=1 --gtest_filter=${case}
             --gtest_output=xml:${results}/${program}.${case}.xml)
    set_tests_properties(${program}.${case} PROPERTIES TIMEOUT 900 COST 3 LABELS long ENVIRONMENT "${OASIS_OFFLINE}")
  endforeach()
endfunction()

# oasis_emulated_kernels(TARGET FILE...) compiles these files of kernels/ for the host, against tests/kernels/emulation.
function(oasis_emulated_kernels target)
  set(apart ${ARGN})
  list(FILTER apart INCLUDE REGEX "/(block_attention|routing_cells_mma|window_attention_plain)\\.cu$")
  set_source_files_properties(${apart} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # they reuse file-local names
  set_source_files_properties(${ARGN} PROPERTIES LANGUAGE CXX)
  add_library(${target} OBJECT ${ARGN})
  target_link_libraries(${target} PUBLIC oasis_emulator)
endfunction()

# oasis_test(nn) builds tests/nn/*_test.cpp into nn_test. TENSORS gives it the precompiled LibTorch, and LIBRARY names
# the library under test if that is not the folder's. The other options are those of oasis_gtest.
function(oasis_test folder)
  cmake_parse_arguments(arg "TENSORS" "LIBRARY" "" ${ARGN})
  if(NOT arg_LIBRARY)
    set(arg_LIBRARY ${folder})
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/${folder}/*_test.cpp)
  if(NOT sources)
    return()
  endif()
  add_executable(${folder}_test ${sources})
  target_link_libraries(${folder}_test PRIVATE oasis_${arg_LIBRARY} nlohmann_json::nlohmann_json oasis_test_support)
  if(arg_TENSORS)
    target_precompile_headers(${folder}_test REUSE_FROM oasis_test_precompiled)
  endif()
  oasis_gtest(${folder}_test ${arg_UNPARSED_ARGUMENTS})
endfunction()
