# The simulator with drawn bugs (harness/drawn). `quern-sim hunt --drawn` writes a changed copy of each room into one of
# these files, and then builds the program. Their objects come before the rooms' libraries.
foreach(room ${simulated_rooms})
    string(REPLACE "/" "_" name ${room})
    set(copy ${CMAKE_BINARY_DIR}/drawn/${name}.cc)
    if(NOT EXISTS ${copy})
        file(WRITE ${copy} "")
    endif()
    list(APPEND drawn_copies ${copy})
endforeach()
list(JOIN simulated_rooms "\n" room_lines)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/drawn/rooms CONTENT "${CMAKE_SOURCE_DIR}\n${room_lines}\n")

add_executable(quern-sim-drawn EXCLUDE_FROM_ALL harness/main/planted_switch.cc ${drawn_copies})
quern_precompiled(quern-sim-drawn product)
target_compile_options(quern-sim-drawn PRIVATE -w -Wno-narrowing)
target_include_directories(quern-sim-drawn SYSTEM PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(quern-sim-drawn PRIVATE quern_sim_main)

# A small share for every test run: bugs are drawn, built and hunted. The score itself takes half an hour. Any change
# of these rooms may draw other bugs, so the bar only shows that the whole way works. The test builds, so it runs alone.
if(CMAKE_GENERATOR STREQUAL Ninja AND CMAKE_BUILD_TYPE STREQUAL Release AND NOT QUERN_SANITIZE)
    add_test(NAME drawn_bugs.most_are_caught
             COMMAND quern-sim hunt --drawn 40 --rooms raft,queue --seeds-max 24 --jobs 2 --expect 50)
    set_tests_properties(drawn_bugs.most_are_caught PROPERTIES TIMEOUT 900 RUN_SERIAL TRUE)
endif()
