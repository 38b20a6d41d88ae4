# All features together on real nodes (docs/testing/soak.md). Debian's Python has the packages.
foreach(part ledger levelling checks)
    add_test(NAME soak.${part} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/${part}_test.py)
endforeach()
set(soak /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/soak.py)
add_test(NAME soak.short COMMAND ${soak} --minutes 2 --ledger-only)
add_test(NAME soak.long CONFIGURATIONS slow COMMAND ${soak})
set_tests_properties(soak.checks soak.short soak.long PROPERTIES TIMEOUT 1200 ENVIRONMENT QUERN_BUILD=${CMAKE_BINARY_DIR})
set_tests_properties(soak.long PROPERTIES LABELS slow RUN_SERIAL ON TIMEOUT 5400)
