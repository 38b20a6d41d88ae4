# Microbenchmarks. The full tier checks that they all run.
if(NOT QUERN_FULL_TESTS)
    return()
endif()
find_package(benchmark REQUIRED)
quern_sources(sources bench)
add_executable(quern-bench-micro ${sources})
quern_precompiled(quern-bench-micro product)
target_link_libraries(quern-bench-micro PRIVATE quern_node quern_client quern_simworld quern_os benchmark::benchmark_main)
quern_allocator(quern-bench-micro)
add_test(NAME bench.all_of_them_run COMMAND quern-bench-micro --benchmark_min_time=0.001
         "--benchmark_filter=-beside|polls_[^s]")  # those take minutes
set_tests_properties(bench.all_of_them_run PROPERTIES FAIL_REGULAR_EXPRESSION "ERROR OCCURRED")
