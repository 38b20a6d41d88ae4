# Makes it harder to turn a mistake in memory into a way in: the compiler checks ends of buffers and of containers, the
# stack and targets of jumps; the program lies at drawn addresses, and its tables of functions are read-only.
# tests/hardening looks at the finished programs.
#
# Builds with sanitizers check more by themselves; the tuned simulator (bench/tuned.sh) meets nobody.
if(NOT QUERN_PROFILE)
    add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()
if(NOT QUERN_PROFILE AND NOT QUERN_SANITIZE)
    set(CMAKE_POSITION_INDEPENDENT_CODE ON)
endif()
if(PROJECT_IS_TOP_LEVEL AND NOT QUERN_PROFILE AND NOT QUERN_SANITIZE)
    add_compile_options(-fPIE -fstack-protector-strong -fstack-clash-protection
                        $<$<CONFIG:Release>:-U_FORTIFY_SOURCE> $<$<CONFIG:Release>:-D_FORTIFY_SOURCE=3>)
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
        add_compile_options(-fcf-protection)
    endif()
    add_link_options(-pie -Wl,-z,relro,-z,now)
endif()
