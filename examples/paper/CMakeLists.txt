cmake_minimum_required(VERSION 3.25)
project(paper CXX)
find_package(oasis REQUIRED) # where `cmake --install build --prefix DIR` put it: -DCMAKE_PREFIX_PATH=DIR
add_executable(paper main.cpp)
target_link_libraries(paper PRIVATE oasis::train)
