# Servers and the command line tool take their memory from mimalloc (docs/adr/0005). Nothing calls it by name, so the
# linker has to be told to keep it. Sanitizers bring an allocator of their own.
find_package(mimalloc REQUIRED)

function(quern_allocator)
    if(QUERN_SANITIZE)
        return()
    endif()
    foreach(program ${ARGN})
        target_link_libraries(${program} PRIVATE -Wl,--push-state,--no-as-needed $<TARGET_FILE:mimalloc> -Wl,--pop-state)
    endforeach()
endfunction()
