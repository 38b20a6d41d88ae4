# Builds the C++ example of ../consumers.md against an installed Quern.
cmake_minimum_required(VERSION 3.16)
project(quern_worker CXX)
set(CMAKE_CXX_STANDARD 17)

find_package(quern 0.1 REQUIRED)
add_executable(worker worker.cc)
target_compile_options(worker PRIVATE -Wall -Wextra -Wpedantic -Werror)
target_link_libraries(worker PRIVATE quern::client)
