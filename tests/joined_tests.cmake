# With QUERN_UNITY the files of a test program are compiled together, like those of a module (docs/adr/0006). Most of a
# file's time goes into headers and templates that its neighbours use as well.

# The generated files that clang-tidy reads.
add_custom_target(lint_inputs DEPENDS quern_proto)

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
        if(NOT skipped AND source MATCHES "_test\\.cc$" AND count EQUAL 1 AND text MATCHES "\n}  // namespace\n"
           AND NOT text MATCHES "\n#define |\n}  // namespace\n.*\n[A-Za-z]|\n(TEST|RC_GTEST).*\nnamespace {\n")
            list(APPEND joined ${source})
        else()
            list(APPEND alone ${source})
        endif()
    endforeach()
    quern_batches(batches ${joined})
    set(pieces "")
    foreach(number ${batches})
        set(piece ${PROJECT_BINARY_DIR}/joined/${name}_${number}.cc)
        set(script ${PROJECT_SOURCE_DIR}/tests/join_files.cmake)
        add_custom_command(OUTPUT ${piece} DEPENDS ${batches_${number}} ${script} VERBATIM
                           COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} "-DSOURCES=${batches_${number}}"
                                   -DOUTPUT=${piece} -P ${script})
        list(APPEND pieces ${piece})
    endforeach()
    add_custom_target(joined_${name} DEPENDS ${pieces})
    add_dependencies(lint_inputs joined_${name})
    set(${result} ${pieces} ${batches_alone} ${alone} PARENT_SCOPE)
endfunction()
