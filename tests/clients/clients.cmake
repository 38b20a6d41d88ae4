# Clients of Amazon SQS as their makers ship them, against real nodes. Debian's Python has the packages.
set(clients boto3)
if(QUERN_FULL_TESTS)
    list(APPEND clients boto3_tls awscli kombu php javascript signatures dev_lines command_line python_worker)
endif()
foreach(client ${clients})
    add_test(NAME clients.${client}
             COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/run.py ${CMAKE_BINARY_DIR} ${client})
    set_tests_properties(clients.${client} PROPERTIES TIMEOUT 600)
endforeach()
add_test(NAME clients.boto3_retries
         COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/boto3_retries.py ${CMAKE_BINARY_DIR})
set_tests_properties(clients.boto3_retries PROPERTIES TIMEOUT 600)
if(QUERN_FULL_TESTS)
    set_tests_properties(clients.javascript clients.dev_lines PROPERTIES RESOURCE_LOCK node_modules)
endif()
