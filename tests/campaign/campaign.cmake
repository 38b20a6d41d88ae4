# Campaigns of quern-sim. Their canary needs quern-sim-planted, which only the full tier builds.
quern_tests_need(quern-sim)
add_test(NAME sim.default_campaign COMMAND quern-sim run --seeds 1..30 --no-canary)
add_test(NAME backups.seeds_are_silent COMMAND quern-sim backups --count 10)
if(NOT QUERN_FULL_TESTS)
    return()
endif()

add_test(NAME campaign.a_shard_without_canary_voids_it
         COMMAND sh -c "$<TARGET_FILE:quern-sim> run --seeds 1..2 --no-canary --out lone.jsonl && $<TARGET_FILE:quern-sim> merge lone.jsonl")
set_tests_properties(campaign.a_shard_without_canary_voids_it PROPERTIES PASS_REGULAR_EXPRESSION "VOID")
foreach(class Summary Plans Failures)
    add_test(NAME campaign.commands.${class} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/commands_test.py ${class})
    set_tests_properties(campaign.commands.${class} PROPERTIES TIMEOUT 600 ENVIRONMENT QUERN_SIM=$<TARGET_FILE:quern-sim>)
endforeach()
add_test(NAME campaign.capacity COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/capacity_test.py Capacity)
set_tests_properties(campaign.capacity PROPERTIES TIMEOUT 600 ENVIRONMENT QUERN_SIM=$<TARGET_FILE:quern-sim>)
add_test(NAME sim.hostile_clients
         COMMAND quern-sim run --seeds 1..40 --hostile 100 --no-canary)
# Beyond 16 nodes links are made by need, so most nodes must have fewer than 19.
add_test(NAME sim.twenty_nodes_join_and_come_to_rest
         COMMAND quern-sim scale --nodes 20 --groups 20 --queues 500)
set_tests_properties(sim.twenty_nodes_join_and_come_to_rest PROPERTIES
                     FAIL_REGULAR_EXPRESSION "links of a node: fewest [0-9]+, median 19")
add_test(NAME campaign.shards_are_merged
         COMMAND sh -c "for i in 0 1; do $<TARGET_FILE:quern-sim> run --seeds 1..6 --shard $i/2 --out part$i.jsonl || exit 1; done; $<TARGET_FILE:quern-sim> merge part0.jsonl part1.jsonl && ! $<TARGET_FILE:quern-sim> merge part0.jsonl")

# What harness/deploy tells machines to do, done. Slow builds leave it out: it is shards by the dozen, each with
# its canary.
if(NOT QUERN_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Release)
    foreach(manifests slurm kubernetes)
        add_test(NAME campaign.manifests_${manifests}
                 COMMAND ${CMAKE_SOURCE_DIR}/tests/campaign/${manifests}.sh $<TARGET_FILE:quern-sim>)
        set_tests_properties(campaign.manifests_${manifests} PROPERTIES TIMEOUT 1200 SKIP_RETURN_CODE 77)
    endforeach()
endif()
