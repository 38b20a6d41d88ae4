# The same seeds give the same trace however the simulator is started, and in the full tier also in valgrind and when
# another compiler builds it. By hand, `ninja determinism` compares all presets.
set(compare ${CMAKE_CURRENT_LIST_DIR}/compare.sh)
if(NOT QUERN_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Release)
    add_test(NAME determinism.other_starts
             COMMAND ${compare} --seeds 1..3 $<TARGET_FILE:quern-sim>)
    set_tests_properties(determinism.other_starts PROPERTIES TIMEOUT 600)
endif()
if(QUERN_FULL_TESTS AND NOT QUERN_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Release)
    # Seeds that take valgrind some seconds each; together they meet most kinds of faults, features and protocols.
    foreach(seed "7 --shape small" 3 10 13 14 19 23)
        separate_arguments(words UNIX_COMMAND "${seed}")
        list(GET words 0 number)
        set(name determinism.uninitialised_memory_${number})
        add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_LIST_DIR}/uninitialised.sh $<TARGET_FILE:quern-sim> ${words})
        set_tests_properties(${name} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
    endforeach()
    # Builds the simulator once more: by the other compiler, with -O0 and sanitizers.
    add_test(NAME determinism.other_build
             COMMAND ${compare} --seeds 1..10 $<TARGET_FILE:quern-sim> other)
    set_tests_properties(determinism.other_build PROPERTIES TIMEOUT 3600 RUN_SERIAL TRUE)
endif()
add_custom_target(determinism
                  COMMAND ${compare} --seeds 1..40 $<TARGET_FILE:quern-sim>
                          debug clang clang-debug clang-asan asan
                  DEPENDS quern-sim USES_TERMINAL VERBATIM)
