# Real nodes under faults: what each fault does, short rounds, rounds with planted bugs, and twenty rounds of 30 s.
quern_tests_need(quernd-planted)
quern_tests(chaos_links tests/integration/chaos EXCEPT clock DEPS chaos TIMEOUT 120)
target_compile_definitions(test_chaos_links PRIVATE QUERN_CHAOS_PROGRAM="$<TARGET_FILE:quern-chaos>")
add_dependencies(test_chaos_links quern-chaos)

add_test(NAME chaos.short_rounds_are_good
         COMMAND quern-chaos run --rounds 2 --seconds 8 --faults kill,pause,cut,cut_one_way,power_loss)
add_test(NAME chaos.nodes_join_drain_and_lose_their_disks
         COMMAND quern-chaos run --rounds 1 --seconds 6 --faults join,drain,wipe --all-must-strike)
# The clients do not slow down, so the rate must be one that a busy machine can carry twice over.
add_test(NAME chaos.a_cluster_grows_heals_and_shrinks_under_load COMMAND quern-chaos grow --seconds 5 --rate 5000)
# No move may wait for a timeout. The 30 ms are for a quiet machine.
add_test(NAME chaos.a_queue_moves_under_load COMMAND quern-chaos move --moves 4 --pause-max 1900)
set_tests_properties(chaos.a_cluster_grows_heals_and_shrinks_under_load chaos.a_queue_moves_under_load
                     PROPERTIES TIMEOUT 900 LABELS chaos RUN_SERIAL TRUE)
add_test(NAME chaos.a_planted_bug_is_found
         COMMAND quern-chaos run --rounds 1 --seconds 30 --faults none
                 --keep ${CMAKE_BINARY_DIR}/chaos_planted --program $<TARGET_FILE:quernd-planted> --bug receipt_without_epoch)
set_tests_properties(chaos.a_planted_bug_is_found PROPERTIES PASS_REGULAR_EXPRESSION "VIOLATION Q[0-9]")
# What is kept of a round is judged by `quern-sim check` as the round was, also for queues that do not become empty.
set_tests_properties(chaos.a_planted_bug_is_found PROPERTIES FIXTURES_SETUP chaos_kept)
add_test(NAME chaos.a_kept_history_says_how_it_was_judged
         COMMAND grep -m1 drain_ms ${CMAKE_BINARY_DIR}/chaos_planted/seed-1/history.jsonl)
set_tests_properties(chaos.a_kept_history_says_how_it_was_judged PROPERTIES FIXTURES_REQUIRED chaos_kept
                     PASS_REGULAR_EXPRESSION "\"drain_ms\":60000" LABELS chaos)
# A response sent before its sync survives a SIGKILL. A power loss reveals it, if it strikes just then: that depends on
# real timing, so it gets several rounds.
add_test(NAME chaos.an_answer_before_its_sync_is_found
         COMMAND quern-chaos run --rounds 8 --stop-at-first --seconds 8 --seed 3 --faults power_loss
                 --keep ${CMAKE_BINARY_DIR}/chaos_power --program $<TARGET_FILE:quernd-planted>
                 --bug ack_before_sync)
set_tests_properties(chaos.an_answer_before_its_sync_is_found PROPERTIES PASS_REGULAR_EXPRESSION "VIOLATION"
                     SKIP_REGULAR_EXPRESSION "skipped: power_loss")
# A replica that applies by its own clock answers what follows from no log. Histories look right.
add_test(NAME chaos.an_answer_against_the_log_is_found
         COMMAND quern-chaos run --rounds 1 --seconds 4 --seed 1 --faults none
                 --keep ${CMAKE_BINARY_DIR}/chaos_log --program $<TARGET_FILE:quernd-planted>
                 --bug apply_by_local_clock)
set_tests_properties(chaos.an_answer_against_the_log_is_found PROPERTIES PASS_REGULAR_EXPRESSION
                     "VIOLATION Q4 [^\n]*a lease ends at another time than its holder was told")
# They do, too, if a node restores its state without the tokens that it remembered. With small segments it is
# luck whether entries are left between two snapshots.
add_test(NAME chaos.a_snapshot_against_the_log_is_found
         COMMAND quern-chaos run --rounds 8 --stop-at-first --seconds 8 --seed 4 --faults kill --whole-logs
                 --keep ${CMAKE_BINARY_DIR}/chaos_snapshot --program $<TARGET_FILE:quernd-planted>
                 --bug tokens_not_in_snapshot)
set_tests_properties(chaos.a_snapshot_against_the_log_is_found PROPERTIES PASS_REGULAR_EXPRESSION "VIOLATION R14"
                     FAIL_REGULAR_EXPRESSION "VIOLATION.*\nround [0-9]")
# Entries that no node has any more are told without anyone having to look for them.
add_test(NAME chaos.a_log_with_a_hole_is_found
         COMMAND quern-chaos run --rounds 1 --seconds 8 --seed 2 --faults none
                 --keep ${CMAKE_BINARY_DIR}/chaos_hole --program $<TARGET_FILE:quernd-planted>
                 --bug segments_freed_too_early)
set_tests_properties(chaos.a_log_with_a_hole_is_found PROPERTIES PASS_REGULAR_EXPRESSION
                     "VIOLATION R10 [^\n]*a gap between its snapshot at 0 and its first entry")
set_tests_properties(chaos.short_rounds_are_good chaos.a_planted_bug_is_found
                     chaos.an_answer_before_its_sync_is_found chaos.an_answer_against_the_log_is_found
                     chaos.a_snapshot_against_the_log_is_found chaos.a_log_with_a_hole_is_found
                     chaos.nodes_join_drain_and_lose_their_disks
                     PROPERTIES TIMEOUT 300 LABELS chaos RUN_SERIAL ON)
# The first one to start, as nothing lasts longer.
add_test(NAME chaos.twenty_rounds
         COMMAND ${CMAKE_CURRENT_LIST_DIR}/twenty_rounds.sh $<TARGET_FILE:quern-chaos>)
set_tests_properties(chaos.twenty_rounds PROPERTIES TIMEOUT 1200 LABELS chaos COST 1000)
