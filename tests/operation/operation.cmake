# What operators do, with real nodes, a real Prometheus and a real browser. Debian's Python has the packages. The slow
# ones need root, and run with `./quern test --slow`.
function(quern_operation file class)
    add_test(NAME operation.${file}.${class} ${ARGN}
             COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/${file}_test.py ${class})
    set_tests_properties(operation.${file}.${class} PROPERTIES TIMEOUT 1200 ENVIRONMENT QUERN_BUILD=${CMAKE_BINARY_DIR})
    if(ARGN)
        set_tests_properties(operation.${file}.${class} PROPERTIES LABELS slow RUN_SERIAL ON)
    endif()
endfunction()

foreach(class Init Configuration Manuals Restart)
    quern_operation(setup ${class})
endforeach()
quern_operation(alerts Files)
quern_operation(alerts Often)
quern_operation(alerts Seldom CONFIGURATIONS slow)
quern_operation(console Door)
quern_operation(console Pages)
set_tests_properties(operation.console.Pages PROPERTIES RUN_SERIAL ON)  # it times the page
if(NOT QUERN_SANITIZE)
    quern_operation(package Contents)
    quern_operation(package BareDebian CONFIGURATIONS slow)
endif()
