# The integration tests once more, with servers, client and tests built with AddressSanitizer and UBSan.
if(NOT QUERN_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Release)
    add_test(NAME sanitized.integration COMMAND ${CMAKE_CURRENT_LIST_DIR}/sanitized.sh)
    set_tests_properties(sanitized.integration PROPERTIES TIMEOUT 5400 RUN_SERIAL TRUE)
endif()
