include(CMakePackageConfigHelpers)

set(documents share/doc/oasis-upscaler) # Debian has another package named oasis
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/oasis DESTINATION include)
install(DIRECTORY ${OASIS_BUNDLED_MODELS} DESTINATION share/oasis/models)
install(FILES ${PROJECT_SOURCE_DIR}/models/catalogue.yaml DESTINATION share/oasis/models)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/cmake/copyright
        DESTINATION ${documents})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${documents})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/configs/ DESTINATION share/oasis/configs)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/samples/train ${PROJECT_SOURCE_DIR}/samples/test DESTINATION share/oasis/samples)
foreach(file README.md noisy.mp4 sample.mp4)
  install(FILES ${PROJECT_SOURCE_DIR}/samples/${file} DESTINATION share/oasis/samples)
endforeach()

include(InstallLibTorch)

# find_package(oasis): oasis::infer and the other libraries of src/.
set(package lib/cmake/oasis)
install(TARGETS oasis_torch oasis_flags EXPORT oasis)
if(OASIS_WITH_CUDA)
  install(TARGETS oasis_kernels oasis_nccl EXPORT oasis)
endif()
install(EXPORT oasis NAMESPACE oasis:: DESTINATION ${package} FILE oasis-targets.cmake)
install(DIRECTORY ${system_fmt_parent}/fmt DESTINATION lib/oasis/system_fmt)
configure_package_config_file(${PROJECT_SOURCE_DIR}/cmake/oasis-config.cmake.in ${PROJECT_BINARY_DIR}/oasis-config.cmake
                              INSTALL_DESTINATION ${package})
write_basic_package_version_file(${PROJECT_BINARY_DIR}/oasis-config-version.cmake COMPATIBILITY SameMinorVersion)
install(FILES ${PROJECT_BINARY_DIR}/oasis-config.cmake ${PROJECT_BINARY_DIR}/oasis-config-version.cmake
              ${PROJECT_SOURCE_DIR}/cmake/ThirdParty.cmake DESTINATION ${package})
