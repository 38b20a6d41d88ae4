# The clock of quernd-chaos, which nothing else is built with.
quern_tests(chaos_clock tests/integration/chaos/clock DEPS adjustable_clock chaos)
