# The load generator and the delay line. They are a project of their own, which bench/peers/run builds, so that Quern's
# build does not need the other systems' client libraries.
cmake_minimum_required(VERSION 3.25)
project(quern_peers_load CXX)
set(CMAKE_CXX_STANDARD 20)
set(QUERN "" CACHE PATH "a build folder or an installation of Quern, whose client library is measured")

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(libraries REQUIRED IMPORTED_TARGET librabbitmq libnats hiredis spdlog fmt openssl libxxhash)
find_library(client quern_client PATHS ${QUERN}/archive ${QUERN}/lib ${QUERN}/lib64
             PATH_SUFFIXES ${CMAKE_LIBRARY_ARCHITECTURE} NO_DEFAULT_PATH NO_CACHE REQUIRED)

add_compile_options(-O2 -Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion)
add_executable(delay_line ../delay_line/main.cc)

file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(load ${sources})
target_include_directories(load PRIVATE ../../..)
set_source_files_properties(quern.cc PROPERTIES INCLUDE_DIRECTORIES ${QUERN}/include)
target_link_libraries(load PRIVATE ${client} PkgConfig::libraries Threads::Threads)
