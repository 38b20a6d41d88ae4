# `quern-sim test --handler` and `--lambda`.
function(quern_lambda_test class)
    add_test(NAME consumers.lambda.${class} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/lambda_test.py ${class})
    set_tests_properties(consumers.lambda.${class} PROPERTIES TIMEOUT 1800 ENVIRONMENT QUERN_BUILD=${CMAKE_BINARY_DIR})
endfunction()

quern_tests(lambda tests/unit/lambda FULL DEPS lambda)
quern_lambda_test(Quick)
if(QUERN_FULL_TESTS)
    foreach(class Python Node CustomRuntime Setup Powertools)
        quern_lambda_test(${class})
    endforeach()
    set_tests_properties(consumers.lambda.Powertools PROPERTIES RESOURCE_LOCK node_modules)
endif()
