# check_own_cudnn(PROGRAM FOLDER): this oasis-infer loads its own cuDNN, although another is on LD_LIBRARY_PATH. The
# other one is written to FOLDER, and only reports the version 9.10.2.
function(check_own_cudnn program folder)
  file(WRITE ${folder}/version.cpp "extern \"C\" unsigned long cudnnGetVersion() { return 91002; }\n")
  run(${CXX} -shared -fPIC ${folder}/version.cpp -o ${folder}/libcudnn_graph.so.9)
  file(STRINGS ${SOURCE}/scripts/requirements.txt pin REGEX "^nvidia-cudnn")
  string(REGEX REPLACE ".*==([0-9]+[.][0-9]+[.][0-9]+).*" "\\1" version "${pin}")
  run(${CMAKE_COMMAND} -E env LD_LIBRARY_PATH=${folder} ${program} --doctor --offline --device cpu --model bicubic)
  if(NOT said MATCHES "\ncuDNN +${version}\n")
    message(FATAL_ERROR "${program} does not report cuDNN ${version}:\n${said}")
  endif()

  # The other libraries are opened only on a GPU, and by the same rule.
  run(${CMAKE_COMMAND} -E env --unset=LD_LIBRARY_PATH ldd ${program})
  string(REGEX MATCH "=> ([^\n]*)/libcudnn[.]so[.]9 " _ "${said}")
  foreach(part adv cnn engines_precompiled engines_runtime_compiled graph heuristic ops)
    if(NOT EXISTS ${CMAKE_MATCH_1}/libcudnn_${part}.so.${version})
      message(FATAL_ERROR "There is no libcudnn_${part}.so.${version} in '${CMAKE_MATCH_1}'.")
    endif()
  endforeach()
endfunction()
