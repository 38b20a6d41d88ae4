# The simulator with mutants (harness/drawn). `quern-sim hunt --drawn` writes a copy of each module into one of these files,
# and then builds the program. Together they replace the `simulated_libraries` of planted.cmake.
set(simulated_modules base raft queue metadata storage wire link replica/peers replica/group replica/service
                      replica/transfer replica/host balancer client sqs topic sns door node backup)
foreach(room ${simulated_modules})
    string(REPLACE "/" "_" name ${room})
    set(copy ${CMAKE_BINARY_DIR}/drawn/${name}.cc)
    if(NOT EXISTS ${copy})
        file(WRITE ${copy} "")
    endif()
    list(APPEND drawn_copies ${copy})
endforeach()
list(JOIN simulated_modules "\n" room_lines)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/drawn/rooms CONTENT "${CMAKE_SOURCE_DIR}\n${room_lines}\n")

add_executable(quern-sim-drawn EXCLUDE_FROM_ALL ${planted_switch} ${drawn_copies})
quern_precompiled(quern-sim-drawn product)
target_compile_options(quern-sim-drawn PRIVATE -w -Wno-narrowing)
target_include_directories(quern-sim-drawn SYSTEM PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(quern-sim-drawn PRIVATE quern_sim_main)
