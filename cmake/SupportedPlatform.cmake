# Refuses the machines that scripts/setup refuses, for builds that begin with pip or CMake.
if(CMAKE_SYSTEM_NAME STREQUAL Darwin)
  message(FATAL_ERROR "OASIS does not support macOS. Use a Linux virtual machine or container on this Mac.")
elseif(NOT CMAKE_SYSTEM_NAME STREQUAL Linux OR NOT CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$")
  message(FATAL_ERROR "This machine is ${CMAKE_SYSTEM_NAME} on ${CMAKE_SYSTEM_PROCESSOR}; OASIS needs Linux on x86-64 or "
                      "64-bit ARM (aarch64).")
elseif(EXISTS "${CMAKE_SYSROOT}/etc/nv_tegra_release")
  message(FATAL_ERROR "OASIS does not support Jetson, which needs JetPack's own builds of CUDA and LibTorch.")
endif()
