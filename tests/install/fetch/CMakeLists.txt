# A project that gets Quern's client from a git repository. Its own tests and build type must not affect Quern's.
cmake_minimum_required(VERSION 3.25)
project(quern_fetch_example CXX)
set(CMAKE_CXX_STANDARD 17)
include(CTest)

include(FetchContent)
FetchContent_Declare(quern GIT_REPOSITORY ${QUERN_REPOSITORY} GIT_TAG main)
FetchContent_MakeAvailable(quern)

foreach(program producer consumer)
    add_executable(${program} ../${program}.cc)
    target_compile_options(${program} PRIVATE -Wall -Wextra -Wpedantic -Werror)
    target_link_libraries(${program} PRIVATE quern::client)
endforeach()
