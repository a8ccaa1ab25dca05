# Builds and runs examples/subproject, which fetches OASIS from a repository and compiles it as a part of itself:
#   cmake -DSOURCE=... -DBUILD=... -DOPTIONS=... -P tests/subproject.cmake
include(${CMAKE_CURRENT_LIST_DIR}/run.cmake)
set(work ${BUILD}/subproject_test)
file(REMOVE_RECURSE ${work})
file(COPY ${SOURCE}/examples DESTINATION ${work})

# The files as they are now, committed or not, without the videos, runs and models of the user.
set(git git -C ${SOURCE} -c user.name=test -c user.email=test -c core.compression=0 --git-dir=${work}/repository --work-tree=${SOURCE})
run(git init -q --bare --initial-branch=main ${work}/repository)
run(${git} add -- CMakeLists.txt cmake configs include kernels models/catalogue.yaml python src third_party tools)
run(${git} commit -q -m "As it is")

set(project ${CMAKE_COMMAND} -G Ninja -S ${work}/examples/subproject -B ${work}/build)
run(${project} -DOASIS_REPOSITORY=file://${work}/repository ${OPTIONS})

# To compile it takes minutes, and BUILD has done it. ccache knows the objects again where the sources are the folder
# above the one that it works in, as for BUILD.
set(clone _deps/oasis-src)
file(WRITE ${work}/ccache "#!/bin/bash\ncd ${clone}/oasis-build && exec ccache \"\${@#${clone}/oasis-build/}\"\n")
file(CHMOD ${work}/ccache PERMISSIONS OWNER_READ OWNER_EXECUTE)
run(${project} -DOASIS_CCACHE=${work}/ccache -DFETCHCONTENT_SOURCE_DIR_OASIS=${work}/build/${clone}
    -DFETCHCONTENT_BASE_DIR=${work}/build/${clone})

run(${CMAKE_COMMAND} --build ${work}/build)
set(ENV{XDG_CONFIG_HOME} ${work}/config) # only now: ccache reads it too
check_upscale_frames(${work}/build/upscale_frames ${SOURCE}/models/oasis-tiny)
file(REMOVE_RECURSE ${work})
