# The language level and the options of compiler and linker.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include_directories(${PROJECT_SOURCE_DIR})
add_compile_options(-fno-strict-aliasing -ffp-contract=off)
# An enclosing project chooses its own build type, warnings and tools.
if(NOT PROJECT_IS_TOP_LEVEL)
    return()
endif()

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
endif()
# Assertions stay on in release (QUERN_ASSERT does not look at NDEBUG).
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")
if(QUERN_FAST_BUILD)
    set(CMAKE_CXX_FLAGS_RELEASE "-O1")
endif()

# Paths below the checkout count as relative, so that checkouts share a cache; the two kinds of
# sloppiness are what ccache asks for before it caches what was compiled with a precompiled header.
find_program(CCACHE ccache)
if(CCACHE AND NOT QUERN_PROFILE AND NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
        CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()
find_program(MOLD mold)
if(MOLD AND NOT QUERN_PROFILE)
    add_link_options(-fuse-ld=mold)
endif()

add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
    # It reports any function that takes a temporary and returns a reference.
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-dangling-reference>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options(--param=ggc-min-heapsize=524288)  # fewer garbage collections save the compiler 5% of its time
endif()
if(QUERN_WERROR)
    add_compile_options(-Werror)
endif()
if(QUERN_SANITIZE)
    set(CMAKE_CXX_FLAGS_RELEASE "-O1 -g1")
    set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
    add_compile_options(-fsanitize=${QUERN_SANITIZE} -fno-omit-frame-pointer
                        -fno-sanitize-recover=all)
    add_link_options(-fsanitize=${QUERN_SANITIZE})
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND QUERN_SANITIZE MATCHES "address")
        add_compile_definitions(__SANITIZE_ADDRESS__)  # as g++ does by itself
    endif()
    if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
        # Among the checks that sanitizers insert, g++ loses track of what is initialised.
        add_compile_options(-Wno-maybe-uninitialized)
        add_link_options(-static-libasan -static-libubsan)  # with the shared ones, UBSan ignores log_path
        if(QUERN_SANITIZE MATCHES "thread")
            add_compile_options(-Wno-tsan)  # Asio's fences, which it does not know, come with locks
        endif()
    endif()
endif()
if(QUERN_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()
# By bench/tuned.sh alone, with clang 19; the warnings are for the compilers of the presets.
if(QUERN_PROFILE STREQUAL "generate")
    add_compile_options(-fprofile-generate=${CMAKE_BINARY_DIR}/profile -w)
    add_link_options(-fprofile-generate=${CMAKE_BINARY_DIR}/profile -fuse-ld=lld)
elseif(QUERN_PROFILE)
    add_compile_options(-fprofile-use=${CMAKE_BINARY_DIR}/profile.data -flto=thin -fno-pie -fvisibility=hidden
                        -fwhole-program-vtables -w)
    add_link_options(-flto=thin -fuse-ld=lld -no-pie -Wl,--lto-whole-program-visibility
                     -Wl,--emit-relocs -static-libstdc++ -static-libgcc)
    if(QUERN_PROFILE STREQUAL "recount")
        add_compile_options(-fcs-profile-generate=${CMAKE_BINARY_DIR}/profile)
        add_link_options(-fcs-profile-generate=${CMAKE_BINARY_DIR}/profile)
    endif()
endif()
