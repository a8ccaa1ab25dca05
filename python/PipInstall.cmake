# The component "python": what pip installs besides the Python sources. Other builds install it only when a test names it.
set(component COMPONENT python EXCLUDE_FROM_ALL)
install(TARGETS oasis_python DESTINATION oasis_vsr/lib ${component})
install(FILES ${package}/lib/build.json ${package}/lib/cuda_obstacle.txt DESTINATION oasis_vsr/lib ${component})
install(DIRECTORY ../configs ../docs DESTINATION oasis_vsr/share ${component})
install(DIRECTORY ${OASIS_BUNDLED_MODELS} DESTINATION oasis_vsr/share/models ${component})
install(FILES ../models/catalogue.yaml DESTINATION oasis_vsr/share/models ${component})
install(DIRECTORY ../samples DESTINATION oasis_vsr/share ${component} REGEX "/samples/(out|make)$" EXCLUDE)

# The launcher supplies the folders of torch and NVIDIA, so they leave the RPATH: pip may reuse a wheel in another
# environment, and the toolkit may be removed.
set(supplied ${CMAKE_BUILD_RPATH})
list(REMOVE_ITEM supplied ${conda_prefix}/lib)
get_target_property(programs oasis_programs MANUALLY_ADDED_DEPENDENCIES)
list(FILTER programs INCLUDE REGEX "^oasis-") # the target also builds a library
foreach(program ${programs})
  install(TARGETS ${program} DESTINATION oasis_vsr/bin ${component})
  install(CODE "set(file \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/oasis_vsr/bin/${program}\")
                set(supplied [[${supplied}]])" ${component})
  install(CODE [[file(READ_ELF "${file}" RPATH rpath)
                 list(REMOVE_ITEM rpath ${supplied})
                 list(JOIN rpath : rpath)
                 file(RPATH_SET FILE "${file}" NEW_RPATH "${rpath}")]] ${component})
endforeach()
