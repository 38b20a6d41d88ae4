# llhttp, the HTTP parser of Node.js. Debian ships it as C sources, so it is compiled here, in its strict mode.
find_path(LLHTTP_SOURCES llhttp.c PATHS /usr/share/llhttp)
find_path(LLHTTP_HEADERS llhttp.h PATHS /usr/share/include/llhttp)
if(NOT LLHTTP_SOURCES OR NOT LLHTTP_HEADERS)
    message(FATAL_ERROR "llhttp is missing: install node-llhttp, or set LLHTTP_SOURCES and LLHTTP_HEADERS")
endif()

# The options of this build are for one family of compilers, so C gets the one that belongs to C++.
if(NOT CMAKE_C_COMPILER AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    string(REGEX REPLACE "\\+\\+([^/]*)$" "\\1" CMAKE_C_COMPILER ${CMAKE_CXX_COMPILER})
endif()
enable_language(C)

add_library(llhttp STATIC ${LLHTTP_SOURCES}/llhttp.c ${LLHTTP_SOURCES}/api.c ${LLHTTP_SOURCES}/http.c)
target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_HEADERS})
target_compile_definitions(llhttp PUBLIC LLHTTP_STRICT_MODE=1)
target_compile_options(llhttp PRIVATE -w)
