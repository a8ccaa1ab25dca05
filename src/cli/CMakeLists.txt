# One target per subfolder, so that a program builds only what its command needs.
function(oasis_command name)
  file(GLOB sources CONFIGURE_DEPENDS ${name}/*.cpp)
  add_library(oasis_cli_${name} STATIC ${sources})
  target_link_libraries(oasis_cli_${name} PUBLIC ${ARGN} PRIVATE CLI11::CLI11 nlohmann_json::nlohmann_json)
  oasis_compile_library(oasis_cli_${name})
  target_precompile_headers(oasis_cli_${name} REUSE_FROM oasis_precompiled)
  target_compile_options(oasis_cli_${name} PRIVATE $<$<CONFIG:Release>:-Og>) # as the programs
  set_target_properties(oasis_cli_${name} PROPERTIES EXPORT_NAME cli_${name})
  if(PROJECT_IS_TOP_LEVEL)
    install(TARGETS oasis_cli_${name} EXPORT oasis)
  endif()
endfunction()

oasis_command(eval oasis_eval oasis_jobs oasis_convert oasis_train)
oasis_command(infer oasis_jobs)
oasis_command(like oasis_cli_infer oasis_distill)
oasis_command(custom oasis_cli_eval oasis_cli_like)
oasis_command(route oasis_routing oasis_catalogue)
oasis_command(train oasis_distill oasis_convert)

# What other programs link.
add_library(oasis_cli INTERFACE)
target_link_libraries(oasis_cli INTERFACE oasis_cli_custom oasis_cli_route oasis_cli_train)
set_target_properties(oasis_cli PROPERTIES EXPORT_NAME cli)
add_library(oasis::cli ALIAS oasis_cli)
if(PROJECT_IS_TOP_LEVEL)
  install(TARGETS oasis_cli EXPORT oasis)
endif()
