# With QUERN_UNITY the files of a test program are compiled as one unit, like those of a library (docs/adr/0006).

# The generated files that clang-tidy reads.
add_custom_target(lint_inputs DEPENDS quern_proto)

# Adds the unit that join_files.cmake makes of these sources to the target.
function(quern_join target unit_name)
    set(unit ${PROJECT_BINARY_DIR}/joined/${unit_name}.cc)
    set(script ${PROJECT_SOURCE_DIR}/tests/join_files.cmake)
    add_custom_command(OUTPUT ${unit} DEPENDS ${ARGN} ${script} VERBATIM
                       COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} "-DSOURCES=${ARGN}" -DOUTPUT=${unit}
                               -P ${script})
    add_custom_target(joined_${unit_name} DEPENDS ${unit})
    add_dependencies(lint_inputs joined_${unit_name})
    add_dependencies(${target} joined_${unit_name})
    target_sources(${target} PRIVATE ${unit})
    target_compile_options(${target} PRIVATE ${batch_options})
endfunction()
