# With QUERN_UNITY the files of a test program are compiled together, like those of a room (docs/adr/0006). Most of a
# file's time goes into headers and templates that its neighbours use as well.
set(tests_joined_max 16)

# Sets `result` to what is compiled in place of the sources: files written by join_files.cmake, and the sources that
# stay alone. A source is joined if its name ends in _test.cc, it defines no macro, and its tests lie in its one
# unnamed namespace. That is looked at only when cmake configures.
function(quern_join_tests result name)
    set(alone "")
    set(joined "")
    foreach(source ${ARGN})
        file(READ ${source} text)
        string(REGEX MATCHALL "\nnamespace {\n" openings "${text}")
        list(LENGTH openings count)
        get_source_file_property(skipped ${source} SKIP_UNITY_BUILD_INCLUSION)
        if(QUERN_UNITY AND NOT skipped AND source MATCHES "_test\\.cc$" AND count EQUAL 1 AND text MATCHES "\n}  // namespace\n"
           AND NOT text MATCHES "\n#define |\n}  // namespace\n.*\n[A-Za-z]|\n(TEST|RC_GTEST).*\nnamespace {\n")
            list(APPEND joined ${source})
        else()
            list(APPEND alone ${source})
        endif()
    endforeach()
    set(pieces "")
    list(LENGTH joined left)
    while(left GREATER 0)
        # The pieces are of about the same size.
        math(EXPR number "(${left} + ${tests_joined_max} - 1) / ${tests_joined_max}")
        math(EXPR size "${left} / ${number}")
        list(SUBLIST joined 0 ${size} sources)
        list(REMOVE_ITEM joined ${sources})
        math(EXPR left "${left} - ${size}")
        set(piece ${CMAKE_BINARY_DIR}/joined/${name}_${number}.cc)
        set(script ${CMAKE_SOURCE_DIR}/system/cmake/join_files.cmake)
        add_custom_command(OUTPUT ${piece} DEPENDS ${sources} ${script} VERBATIM
                           COMMAND ${CMAKE_COMMAND} -DROOT=${CMAKE_SOURCE_DIR} "-DSOURCES=${sources}" -DOUTPUT=${piece}
                                   -P ${script})
        list(APPEND pieces ${piece})
    endwhile()
    set(${result} ${pieces} ${alone} PARENT_SCOPE)
endfunction()
