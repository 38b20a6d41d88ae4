# Builds the C++ examples of ../clients/consumers.md against an installed Quern.
cmake_minimum_required(VERSION 3.16)
project(quern_worker CXX)
set(CMAKE_CXX_STANDARD 17)

find_package(quern 0.1 REQUIRED)
foreach(example worker subscriber)
    add_executable(${example} ${example}.cc)
    target_compile_options(${example} PRIVATE -Wall -Wextra -Wpedantic -Werror)
    target_link_libraries(${example} PRIVATE quern::client)
endforeach()
