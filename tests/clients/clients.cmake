# Clients of Amazon SQS as their makers ship them, against real nodes. Debian's Python has the packages.
foreach(client boto3 boto3_tls awscli kombu php javascript signatures dev_lines command_line python_worker)
    add_test(NAME clients.${client}
             COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/run.py ${CMAKE_BINARY_DIR} ${client})
    set_tests_properties(clients.${client} PROPERTIES TIMEOUT 600)
endforeach()
set_tests_properties(clients.javascript clients.dev_lines PROPERTIES RESOURCE_LOCK node_modules)
