# Flags of our own code; third-party headers are SYSTEM and give no warnings.
add_library(oasis_flags INTERFACE)
target_compile_options(oasis_flags INTERFACE
  $<$<COMPILE_LANGUAGE:CXX>:-Wall -Wextra -Wpedantic $<IF:$<CXX_COMPILER_ID:GNU>,-Wshadow=local,-Wshadow>>)
# __FILE__ without the clone's path: it stays out of the programs, and the compiler cache serves every clone.
target_compile_options(oasis_flags INTERFACE
  $<BUILD_INTERFACE:$<$<COMPILE_LANGUAGE:CXX>:-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=>>)
# GCC takes the files of a unity build for headers.
target_compile_options(oasis_flags INTERFACE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  # They take the std::vector<bool> of LibTorch's autograd for too short.
  target_compile_options(oasis_flags INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-Wno-array-bounds -Wno-stringop-overflow>)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  # The arithmetic of x86-64, where `char` is signed and only selected functions fuse multiply-adds. -Wno-psabi drops
  # notes about GCC 10's ABI.
  target_compile_options(oasis_flags INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-fsigned-char -ffp-contract=off -Wno-psabi>)
endif()
if(OASIS_WARNINGS_AS_ERRORS)
  target_compile_options(oasis_flags INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-Werror>)
endif()
if(OASIS_SANITIZE)
  target_compile_options(oasis_flags INTERFACE -fsanitize=address,undefined -fno-omit-frame-pointer)
  target_link_options(oasis_flags INTERFACE -fsanitize=address,undefined)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O3 -DNDEBUG")
if(OASIS_WITH_MEDIA)
  target_compile_definitions(oasis_flags INTERFACE OASIS_WITH_MEDIA)
endif()
# GCC's garbage collector first runs at twice this heap size (in KB). With the default, it takes a tenth of the build time.
target_compile_options(oasis_flags INTERFACE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=1048576>)
