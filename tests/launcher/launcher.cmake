# What `./quern` does before and after cmake, ninja and ctest.
foreach(test packages reasons tiers)
    add_test(NAME launcher.${test} COMMAND ${CMAKE_CURRENT_LIST_DIR}/${test}_test.sh)
endforeach()
