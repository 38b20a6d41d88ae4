# The clock of quernd-chaos, which nothing else is built with.
quern_tests(chaos_clock tests/integration/chaos/clock MODULES chaos os
            SOURCES system/os/clock.cc system/os/clock_offset.cc)
target_compile_definitions(test_chaos_clock PRIVATE QUERN_CLOCK_OFFSET)
