# What `./quern` does before and after cmake, ninja and ctest.
foreach(test packages reasons tiers)
    add_test(NAME launcher.${test} COMMAND ${CMAKE_CURRENT_LIST_DIR}/${test}_test.sh)
endforeach()
add_test(NAME launcher.stages COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/full_tier_test.py)
