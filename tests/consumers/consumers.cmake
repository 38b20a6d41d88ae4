# `quern-sim test` and `quern-sim serve` with real consumers. Debian's Python has the packages.
function(quern_consumers name file class)
    add_test(NAME consumers.${name} ${ARGN} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/${file}_test.py ${class})
    set_tests_properties(consumers.${name} PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77
                         ENVIRONMENT QUERN_BUILD=${CMAKE_BINARY_DIR})
    if(class MATCHES "Node|Shipping|LongLease")
        set_tests_properties(consumers.${name} PROPERTIES RESOURCE_LOCK node_modules)
    endif()
endfunction()

quern_tests_need(quern-sim)
quern_consumers(serve serve "")
quern_consumers(Tutorial tutorial Tutorial)
quern_consumers(Pytest tutorial Pytest)
if(NOT QUERN_FULL_TESTS)
    return()
endif()

quern_consumers(command command "")
quern_consumers(Node tutorial Node)
foreach(class LongLease NoVerdict)
    quern_consumers(${class} acceptance ${class})
endforeach()
foreach(class Payments Prices Invoices RecommendedLoop Shipping Billing CurrentBilling)
    quern_consumers(${class} acceptance ${class})
    quern_consumers(${class}.many_seeds acceptance ${class} CONFIGURATIONS slow)
    set_tests_properties(consumers.${class}.many_seeds PROPERTIES LABELS slow RUN_SERIAL ON TIMEOUT 7200
                         ENVIRONMENT "QUERN_BUILD=${CMAKE_BINARY_DIR};QUERN_SEEDS=200;QUERN_REPLAYS=20;QUERN_BUSY_CORES=1")
endforeach()
