# bench/peers/run builds its load generator by itself, with the other systems' libraries. This target is never built:
# it gives clang-tidy and editors the compile commands.
quern_sources(load_sources bench/peers)
add_library(peers_load_commands OBJECT EXCLUDE_FROM_ALL ${load_sources})
target_link_libraries(peers_load_commands PRIVATE quern::client)
set(peers_test /usr/bin/python3 -B ${PROJECT_SOURCE_DIR}/tests/bench)

if(NOT QUERN_FULL_TESTS)
    return()
endif()
add_test(NAME bench.peers_report COMMAND ${peers_test}/peers_report_test.py)
add_test(NAME bench.peers_load COMMAND ${peers_test}/peers_load_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(bench.peers_load PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1200)
quern_tests_need(quern quernd quern_client_archive)

# Microbenchmarks. The full tier checks that they all run.
find_package(benchmark REQUIRED)
quern_sources(sources bench EXCEPT peers)
add_executable(quern-bench-micro ${sources})
quern_precompiled(quern-bench-micro product)
target_link_libraries(quern-bench-micro PRIVATE quern_node quern_simworld quern_os benchmark::benchmark_main)
quern_allocator(quern-bench-micro)
add_test(NAME bench.all_of_them_run COMMAND quern-bench-micro --benchmark_min_time=0.001
         "--benchmark_filter=-beside|polls_[^s]")  # those take minutes
set_tests_properties(bench.all_of_them_run PROPERTIES FAIL_REGULAR_EXPRESSION "ERROR OCCURRED")
