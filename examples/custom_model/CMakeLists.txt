cmake_minimum_required(VERSION 3.25)
project(custom_model CXX)
find_package(oasis REQUIRED) # where `cmake --install build --prefix DIR` put it: -DCMAKE_PREFIX_PATH=DIR
add_executable(custom_model main.cpp)
target_link_libraries(custom_model PRIVATE oasis::cli)
