# Parsing LibTorch's headers takes longer than compiling most folders, so it is done once. torch/nn stays out: GCC
# instantiates the header's templates again in every unit, and most units need only ATen.
add_library(oasis_precompiled OBJECT precompiled.cpp)
oasis_compile_library(oasis_precompiled)
target_precompile_headers(oasis_precompiled PRIVATE <ATen/ATen.h> <ATen/Parallel.h> <fmt/format.h>)
set_target_properties(oasis_precompiled PROPERTIES UNITY_BUILD OFF)

# From the ground up; a folder links only what stands above it (docs/architecture.md).
oasis_library(core GLUE PRIVATE_DEPS spdlog::spdlog OpenSSL::Crypto nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
target_compile_definitions(oasis_core PRIVATE OASIS_VERSION="${PROJECT_VERSION}")
oasis_embed_page(report)
oasis_library(report GLUE DEPS oasis_core nlohmann_json::nlohmann_json PRIVATE_DEPS OpenSSL::Crypto)
oasis_library(config GLUE DEPS oasis_core PRIVATE_DEPS yaml-cpp)
oasis_library(checkpoint TENSORS GLUE DEPS oasis_core nlohmann_json::nlohmann_json PRIVATE_DEPS ZLIB::ZLIB)
if(OASIS_WITH_MEDIA)
  oasis_library(media DEPS oasis_core PRIVATE_DEPS PkgConfig::FFMPEG PkgConfig::ZIMG opencv_core opencv_imgproc
                PkgConfig::HEIF JPEG::JPEG PkgConfig::TURBOJPEG PNG::PNG ZLIB::ZLIB
                GLUE EXCEPT color/cell_means color/color_conversion color/video_to_bytes image/alpha scene_cut)
endif()
oasis_library(nn TENSORS DEPS oasis_core oasis_config)
if(OASIS_WITH_CUDA)
  target_link_libraries(oasis_nn INTERFACE $<LINK_ONLY:oasis_kernels>)
endif()
oasis_library(frame_ops TENSORS DEPS oasis_nn oasis_core)
# The same bits on CPUs with and without FMA: optical flow turns the stabiliser's roundings into other motion.
target_compile_options(oasis_frame_ops PRIVATE -ffp-contract=off)
target_compile_options(oasis_frame_ops PRIVATE -fno-trapping-math) # or GCC turns clamps into branches
foreach(library oasis_nn oasis_nn_loops oasis_frame_ops) # CPU loops share arithmetic with kernels/
  target_include_directories(${library} PRIVATE ${PROJECT_SOURCE_DIR})
endforeach()
set(flow_libraries)
if(OASIS_WITH_MEDIA)
  set(flow_libraries opencv_core opencv_video)
endif()
oasis_library(flow TENSORS GLUE DEPS oasis_frame_ops oasis_nn oasis_checkpoint oasis_core PRIVATE_DEPS ${flow_libraries})
oasis_library(model TENSORS DEPS oasis_flow oasis_frame_ops oasis_nn oasis_checkpoint oasis_config oasis_core
              GLUE EXCEPT decoders/packed_rescaler decoders/warp_features flashvsr/network/block_attention flashvsr/noise
              flashvsr/pillow_bicubic wan/vae_norm)
oasis_library(trainable TENSORS GLUE DEPS oasis_model oasis_checkpoint oasis_config oasis_core)
oasis_library(catalogue TENSORS GLUE DEPS oasis_trainable oasis_model oasis_checkpoint oasis_config oasis_core PRIVATE_DEPS CURL::libcurl)
oasis_library(losses TENSORS DEPS oasis_flow oasis_nn oasis_checkpoint oasis_core GLUE EXCEPT feature_distance)
set(data_deps oasis_checkpoint oasis_config oasis_core)
if(OASIS_WITH_MEDIA)
  foreach(stage 1 2) # for programs that have no configs/ folder
    set(file ${PROJECT_SOURCE_DIR}/configs/degrade/stage${stage}.yaml)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
    file(READ ${file} text)
    string(APPEND stage_texts "inline constexpr const char* kStage${stage}Text = R\"yaml(${text})yaml\";\n")
  endforeach()
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/degrade/stage_texts.h @ONLY
       CONTENT "#pragma once\nnamespace oasis::degrade {\n@stage_texts@}\n")
  oasis_library(degrade TENSORS DEPS oasis_config oasis_media oasis_core opencv_core opencv_imgproc)
  list(APPEND data_deps oasis_degrade oasis_media)
endif()
oasis_library(data TENSORS GLUE DEPS ${data_deps})
set(routing_deps oasis_catalogue oasis_model oasis_nn oasis_core)
if(OASIS_WITH_MEDIA)
  list(APPEND routing_deps oasis_data oasis_degrade oasis_media opencv_core opencv_imgproc)
endif()
oasis_library(routing TENSORS DEPS ${routing_deps} PRIVATE_DEPS nlohmann_json::nlohmann_json
              GLUE EXCEPT budget_policy head_scores media/pictures)
oasis_library(metrics TENSORS DEPS oasis_losses oasis_flow oasis_nn oasis_checkpoint oasis_core)
oasis_library(convert TENSORS GLUE DEPS oasis_metrics oasis_catalogue oasis_model oasis_checkpoint oasis_core)
if(OASIS_WITH_MEDIA)
  oasis_library(infer TENSORS GLUE DEPS oasis_catalogue oasis_flow oasis_model oasis_media oasis_core PRIVATE_DEPS opencv_core opencv_imgproc)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS eval/iqa/helper.py)
  file(READ eval/iqa/helper.py text) # embedded, so that no installation can lack it or run another file
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/eval/iqa/helper_text.h @ONLY
       CONTENT "#pragma once\nnamespace oasis::eval {\ninline constexpr const char* kIqaHelperText = R\"py(@text@)py\";\n}\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS eval/fixed_pair.jpg)
  file(READ eval/fixed_pair.jpg bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/eval/fixed_pair_bytes.h @ONLY
       CONTENT "#pragma once\nnamespace oasis::eval {\ninline constexpr unsigned char kFixedPairJpeg[] = {@bytes@};\n}\n")
  oasis_library(eval TENSORS DEPS oasis_data oasis_infer oasis_catalogue oasis_model oasis_metrics oasis_losses oasis_flow oasis_media oasis_config
                oasis_report oasis_core PRIVATE_DEPS nlohmann_json::nlohmann_json opencv_core opencv_imgproc opencv_video
                GLUE EXCEPT frame_stream metrics/ewarp)
endif()
set(train_deps)
set(train_libraries)
if(OASIS_WITH_CUDA)
  set(train_libraries oasis_nccl)
endif()
if(OASIS_WITH_MEDIA)
  set(train_deps oasis_eval)
  list(APPEND train_libraries opencv_core opencv_imgproc)
endif()
block()
  if(NOT nccl_headers) # train/cuda holds only the use of NCCL
    set(OASIS_WITH_CUDA OFF)
  endif()
  oasis_library(train TENSORS GLUE DEPS oasis_convert oasis_data oasis_routing oasis_metrics oasis_losses oasis_flow oasis_catalogue oasis_model oasis_nn oasis_checkpoint oasis_config
                oasis_report oasis_core ${train_deps} PRIVATE_DEPS nlohmann_json::nlohmann_json ${train_libraries}
                MEDIA evaluation/ packing/ preparation/ samples/ start_run.cpp)
endblock()
target_compile_definitions(oasis_train PRIVATE USE_C10D_GLOO)
foreach(header algorithm common/error context rendezvous/store transport/device) # that ProcessGroupGloo.hpp includes
  file(CONFIGURE OUTPUT gloo_headers/gloo/${header}.h CONTENT "#include \"train/distributed/gloo_declarations.h\"\n")
endforeach()
target_include_directories(oasis_train PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/gloo_headers)
if(OASIS_WITH_CUDA AND nccl_headers)
  target_compile_definitions(oasis_train_device PRIVATE USE_C10D_NCCL OASIS_NCCL_VERSION=${nccl_version})
  target_include_directories(oasis_train_device SYSTEM PRIVATE ${nccl_headers})
endif()
if(OASIS_WITH_MEDIA)
  oasis_library(jobs TENSORS GLUE DEPS oasis_infer oasis_catalogue oasis_model oasis_media oasis_core PRIVATE_DEPS oasis_report
                nlohmann_json::nlohmann_json)
  # Checked by every build. A new commit recompiles only this file.
  set(commit_source ${PROJECT_BINARY_DIR}/generated/jobs/source_commit.cpp)
  add_custom_target(oasis_source_commit BYPRODUCTS ${commit_source} COMMENT "Checking the Git commit" VERBATIM
                    COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
                            -P ${PROJECT_SOURCE_DIR}/cmake/SourceCommit.cmake)
  set_source_files_properties(${commit_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  target_sources(oasis_jobs PRIVATE ${commit_source})
  add_dependencies(oasis_jobs oasis_source_commit)
  oasis_library(distill TENSORS GLUE DEPS oasis_jobs oasis_train oasis_infer oasis_core)
endif()
set(bench_deps oasis_train oasis_model oasis_nn)
if(OASIS_WITH_MEDIA)
  list(APPEND bench_deps oasis_jobs oasis_infer oasis_degrade oasis_media)
endif()
oasis_library(bench TENSORS GLUE DEPS ${bench_deps} nlohmann_json::nlohmann_json PRIVATE_DEPS ${CMAKE_DL_LIBS})
if(OASIS_WITH_MEDIA)
  add_subdirectory(cli)
endif()
