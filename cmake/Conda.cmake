# Libraries must match the compiler. A conda environment that holds the compiler supplies them; any other one on the
# PATH is ignored, unless CMAKE_PREFIX_PATH names it.
cmake_path(GET CMAKE_CXX_COMPILER PARENT_PATH compiler_folder)
cmake_path(GET compiler_folder PARENT_PATH compiler_prefix)
set(conda_prefix)
if(EXISTS ${compiler_prefix}/conda-meta)
  set(conda_prefix ${compiler_prefix})
  list(APPEND CMAKE_PREFIX_PATH ${conda_prefix})
  add_link_options(LINKER:-rpath-link,${conda_prefix}/lib)
  if(NOT CMAKE_CUDA_HOST_COMPILER)
    set(CMAKE_CUDA_HOST_COMPILER ${CMAKE_CXX_COMPILER})
  endif()
endif()

cmake_path(CONVERT "$ENV{PATH}" TO_CMAKE_PATH_LIST program_folders)
foreach(folder ${program_folders})
  cmake_path(GET folder PARENT_PATH prefix)
  if(EXISTS ${prefix}/conda-meta AND NOT prefix IN_LIST CMAKE_PREFIX_PATH)
    list(APPEND CMAKE_IGNORE_PREFIX_PATH ${prefix})
    list(APPEND CMAKE_IGNORE_PATH ${folder}) # its pkg-config would find its FFmpeg
  endif()
endforeach()
