# The libFuzzer programs, built by scripts/fuzz. This is a project of its own, since it needs clang and compiles only
# the parsers. The replay of their corpus is part of the ordinary build (../CMakeLists.txt).
cmake_minimum_required(VERSION 3.25)
project(oasis_fuzz LANGUAGES CXX)

cmake_path(SET root NORMALIZE ${PROJECT_SOURCE_DIR}/../..)
set(OASIS_WITH_MEDIA ON)
include(${root}/cmake/LocateLibTorch.cmake)
include(${root}/cmake/ThirdParty.cmake)
include(${root}/cmake/LibTorch.cmake)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
include_directories(${root}/include ${root}/src ${root}/tests)
# Not the target oasis_torch, which would load LibTorch and OpenMP into every program.
include_directories(SYSTEM $<TARGET_PROPERTY:oasis_torch,INTERFACE_INCLUDE_DIRECTORIES>)
add_compile_definitions(FUZZING_BUILD_MODE_UNSAFE_FOR_PRODUCTION _GLIBCXX_ASSERTIONS)
option(OASIS_LINK_ONLY "Only check that the lists of sources below are complete; needs no clang" OFF)
if(OASIS_LINK_ONLY)
  add_link_options(-Wl,--defsym=main=LLVMFuzzerTestOneInput) # libFuzzer has the real main; these programs cannot run
else()
  add_compile_options(-O1 -gline-tables-only -fno-omit-frame-pointer -fsanitize=fuzzer-no-link,address,undefined
                      -fno-sanitize-recover=all)
  if(CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 18)
    add_compile_options(-fclang-abi-compat=17) # mangles templates as LibTorch's compiler did
  endif()
  add_link_options(-fsanitize=fuzzer,address,undefined -Wl,-z,start-stop-gc)
endif()
# --gc-sections drops the functions that no target calls, so what they need is not listed below.
add_compile_options(-ffunction-sections -fdata-sections)
add_link_options(-Wl,--gc-sections,--as-needed,--allow-shlib-undefined,--disable-new-dtags)

# parsers(NAME FILE... DEPS ...) compiles files, named from the repository's root, into the library NAME.
function(parsers name)
  cmake_parse_arguments(arg "" "" "DEPS" ${ARGN})
  list(TRANSFORM arg_UNPARSED_ARGUMENTS PREPEND ${root}/)
  file(GLOB sources CONFIGURE_DEPENDS ${arg_UNPARSED_ARGUMENTS})
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC ${arg_DEPS})
endfunction()

# fuzzers(LIBRARY NAME...) links the programs fuzz_NAME.
function(fuzzers library)
  foreach(name ${ARGN})
    configure_file(libfuzzer_entry.cpp.in entry_${name}.cpp @ONLY)
    add_executable(fuzz_${name} entry_${name}.cpp)
    target_include_directories(fuzz_${name} PRIVATE .)
    target_link_libraries(fuzz_${name} PRIVATE ${library})
  endforeach()
endfunction()

parsers(common tests/fuzz/harness.cpp tests/support/temporary_folder.cpp src/core/files/read_file.cpp
        src/core/files/json_file.cpp src/core/files/stand_in.cpp src/core/files/home_path.cpp src/core/url.cpp
        DEPS fmt::fmt nlohmann_json::nlohmann_json)
parsers(support src/core/log.cpp src/core/terminal.cpp src/core/background_job.cpp src/core/duration.cpp
        src/core/data_wait.cpp src/core/progress*.cpp src/core/recent_speed.cpp src/core/work_stage.cpp src/core/work_step.cpp
        src/core/files/write_file.cpp src/core/files/bundled_models.cpp src/core/files/installation.cpp
        src/core/files/input_identity.cpp src/core/files/sha256.cpp DEPS common spdlog::spdlog OpenSSL::Crypto)
target_compile_options(support PRIVATE -O0 -fno-sanitize=all) # parses nothing, and is slow to instrument

parsers(config tests/fuzz/targets/config.cpp src/config/*.cpp DEPS common yaml-cpp)
fuzzers(config config)

parsers(patterns tests/fuzz/targets/mask_expression.cpp src/nn/attention/mask/mask_expression.cpp DEPS common)
fuzzers(patterns mask_expression)

parsers(media tests/fuzz/targets/media.cpp src/media/image/exif.cpp src/media/image/exif_thumbnail.cpp
        src/media/image/image_header.cpp src/media/image/tiff_directories.cpp src/media/image/undeveloped.cpp
        src/media/image/alpha_kind.cpp src/media/file_kind.cpp src/media/archive.cpp src/media/image/photo_folder.cpp
        src/media/image/heif_reader.cpp src/media/image/result_image.cpp src/media/result_mark.cpp
        src/media/encode/packet_store.cpp src/media/encode/parameter_sets.cpp src/media/av_handles.cpp
        src/jobs/resume/journal.cpp DEPS common support PkgConfig::FFMPEG PkgConfig::HEIF ZLIB::ZLIB)
fuzzers(media image_header journal packets marks)

parsers(weights tests/fuzz/targets/weights.cpp src/checkpoint/*.cpp
        DEPS common support ZLIB::ZLIB ${torch_root}/lib/libtorch_cpu.so ${torch_root}/lib/libc10.so)
fuzzers(weights safetensors zip pickle ncnn)
