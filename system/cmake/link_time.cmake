# Link-time optimisation, for the two programs whose speed matters most (docs/adr/0006). Objects of rooms carry both
# machine code and the compiler's own form, so all other programs link as quickly as without it.
if(QUERN_LTO AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_BUILD_TYPE STREQUAL Release
   AND NOT QUERN_SANITIZE AND NOT QUERN_PROFILE)
    # With the usual limits, g++ stops inlining long before it has come to all small functions of so large a program.
    set(link_time_objects -flto -ffat-lto-objects --param=inline-unit-growth=300 --param=max-inline-insns-auto=30
                          --param=early-inlining-insns=14)
    add_link_options($<IF:$<BOOL:$<TARGET_PROPERTY:QUERN_WHOLE>>,-flto=auto,-fno-lto>)
    # Such a build makes only quernd, so it needs no machine code in its objects.
    if(QUERN_GUIDED)
        list(REMOVE_ITEM link_time_objects -ffat-lto-objects)
        set(guided_options -fprofile-${QUERN_GUIDED} -w)
        if(QUERN_GUIDED STREQUAL use)
            # Threads share the counters. Code that the training did not reach is optimised as usual, not for size.
            list(APPEND guided_options -fprofile-correction -fprofile-partial-training)
        endif()
        add_compile_options(${guided_options})
        add_link_options(${guided_options})
    endif()
endif()

function(quern_optimise_whole program)
    if(link_time_objects)
        set_target_properties(${program} PROPERTIES QUERN_WHOLE ON)
        target_link_options(${program} PRIVATE -fuse-ld=bfd)
    endif()
endfunction()

# The simulator is a test tool that listens only on the loopback interface, so it can do without address randomisation
# and checks of jumps. These flags make it some 3 % faster.
function(quern_link_for_speed program)
    if(link_time_objects)
        target_link_options(${program} PRIVATE -no-pie -fno-pie -static-libstdc++ -static-libgcc
                            -fno-plt -fdevirtualize-at-ltrans -fcf-protection=none)
        # Now only libfmt needs the shared libstdc++. To find the archive's copy it takes an RPATH, since a RUNPATH
        # applies only to a program's direct dependencies.
        target_link_options(${program} PRIVATE LINKER:--disable-new-dtags)
    endif()
endfunction()

# Takes the compiler's own form out of a library that is installed: another version of the compiler would refuse it.
function(quern_machine_code_alone library)
    if(link_time_objects)
        add_custom_command(TARGET ${library} POST_BUILD VERBATIM
                           COMMAND ${CMAKE_OBJCOPY} -R .gnu.lto_* -R .gnu.debuglto_* $<TARGET_FILE:${library}>)
    endif()
endfunction()
