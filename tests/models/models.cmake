# Models of protocols (README.md). They link to nothing of the product, and are optimised in every configuration, since
# their tests are searches.
file(GLOB model_search_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/search/*.cc)
add_library(quern_model_search STATIC)
target_compile_options(quern_model_search PUBLIC -O2)
target_link_libraries(quern_model_search PUBLIC fmt::fmt)
quern_unity(quern_model_search ${model_search_sources})
foreach(model membership queue_move)
    file(GLOB model_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/${model}/*.cc)
    add_executable(model_${model})
    target_link_libraries(model_${model} PRIVATE quern_model_search)
    quern_unity(model_${model} ${model_sources})
endforeach()

# `arguments` is a command line as one string.
function(quern_model_test model name arguments)
    separate_arguments(arguments UNIX_COMMAND "${arguments}")
    add_test(NAME models.${model}.${name} COMMAND model_${model} ${arguments})
    set_tests_properties(models.${model}.${name} PROPERTIES TIMEOUT 120)
endfunction()

# The test passes only if this harm is printed, with a trace.
function(quern_model_breaks model name arguments harm)
    quern_model_test(${model} ${name} "${arguments}")
    set_tests_properties(models.${model}.${name} PROPERTIES PASS_REGULAR_EXPRESSION "BROKEN: ${harm}\n +1  ")
endfunction()

# With all rules in force nothing breaks, and changes can end. The first three see all states within their bounds.
quern_model_test(membership shrinks_and_grows_again
                 "--nodes 3 --terms 2 --entries 8 --target 1 --target 123 --restarts 1 --ending-every 50")
quern_model_test(membership grows_from_one_founder
                 "--nodes 3 --terms 2 --entries 7 --founders 1 --target 123 --commands 1 --ending-every 20")
quern_model_test(membership exchanges_a_replica_while_a_founder_is_late
                 "--nodes 4 --terms 2 --entries 7 --late 3 --target 234 --ending-every 50")
quern_model_test(membership takes_an_exchange_back
                 "--nodes 4 --terms 2 --entries 9 --target 124 --target 123 --target 124 --states 400000 --ending-every 50")
quern_model_test(membership walks_through_exchanges
                 "--walks 5000 --nodes 5 --terms 4 --entries 16 --target 124 --target 145 --target 123 --commands 2 --restarts 2")
quern_model_test(membership walks_through_erasing_and_adding_again
                 "--walks 5000 --nodes 3 --terms 5 --entries 16 --target 1 --target 123 --target 2 --target 123 --commands 2 --restarts 3")
quern_model_test(membership walks_from_which_changes_end
                 "--walks 3000 --nodes 5 --terms 3 --entries 9 --target 12345 --target 123 --commands 1 --restarts 1 --ending-every 20")

# Without one rule something breaks. No harm is known of leaving out vote_kept or caught_up alone.
function(quern_membership_needs rule arguments harm)
    quern_model_breaks(membership breaks_without_${rule} "--without ${rule} --states 1000000 ${arguments}" "${harm}")
endfunction()
set(model_lost "a new leader lacks a committed entry")
set(model_unlisted "a replica that the record does not list")
set(model_erased "a replica is erased that its group names")
set(model_stuck "a change cannot end without {[1-5]}")
quern_membership_needs(snapshot_first "--nodes 3 --terms 2 --entries 7 --target 1 --target 123" "${model_lost}")
quern_membership_needs(floor "--nodes 3 --terms 2 --entries 8 --target 1 --target 123" "${model_lost}")
quern_membership_needs(newcomers_mute "--nodes 3 --terms 3 --entries 8 --target 1 --target 12" "${model_lost}")
quern_membership_needs(joint "--nodes 3 --terms 2 --entries 7 --target 1" "${model_lost}")
quern_membership_needs(fresh_node "--nodes 3 --terms 2 --entries 8 --target 1 --target 123 --restarts 1" "${model_unlisted}")
quern_membership_needs(forget_version "--nodes 3 --terms 1 --entries 8 --target 1 --target 12" "${model_unlisted}")
quern_membership_needs(founders_end "--nodes 3 --terms 2 --entries 8 --target 1 --target 123" "${model_unlisted}")
quern_membership_needs(fresh_leader "--nodes 4 --terms 2 --entries 7 --target 124 --target 123" "${model_erased}")
quern_membership_needs(settle_barrier "--nodes 4 --terms 2 --entries 8 --target 124 --target 123" "${model_erased}")
quern_membership_needs(settle_version "--nodes 4 --terms 2 --entries 9 --target 124 --target 123 --target 124" "${model_erased}")
quern_membership_needs(erased_before_named "--nodes 3 --terms 2 --entries 9 --target 12 --target 123" "${model_erased}")
quern_membership_needs(learners_behind "--nodes 4 --terms 2 --entries 8 --target 234 --ending-every 50" "${model_stuck}")
quern_membership_needs(late_founds "--nodes 4 --terms 2 --entries 7 --late 3 --target 234 --ending-every 50" "${model_stuck}")

# Without flaws nothing breaks, and a mover comes to the end. Each of these sees all states within its bounds.
quern_model_test(queue_move moves_three_times "--moves 3")
quern_model_test(queue_move is_deleted_and_made_anew "--moves 2 --deletions 1 --requests 3")
quern_model_test(queue_move sessions_are_forgotten "--moves 1 --forgetting 1")
quern_model_test(queue_move floors_rise_and_attributes_change "--moves 1 --other-drops 1 --edits 1")
quern_model_test(queue_move contents_go_ahead "--moves 2 --deletions 1 --precopies 1")
quern_model_test(queue_move a_late_seal_heals "--moves 2 --with late_seal_may_close --with owner_not_told")

# With one flaw something breaks.
function(quern_queue_move_flaw flaw arguments harm)
    quern_model_breaks(queue_move breaks_with_${flaw} "--with ${flaw} ${arguments}" "${harm}")
endfunction()
set(model_late "a late message changes a queue after the end of the move")
set(model_closed "a queue can never be opened again")
set(model_images "two seals of one move give different images")
set(model_twice "a token is applied twice")
quern_queue_move_flaw(owner_not_told "--moves 1" "${model_late}")
quern_queue_move_flaw(stayed_unheard "--moves 1" "${model_closed}")
quern_queue_move_flaw(both_decisions_win "--moves 1" "${model_closed}")
quern_queue_move_flaw(forget_by_group "--moves 2" "${model_late}")
quern_queue_move_flaw(forget_while_moving "--moves 2" "${model_late}")
quern_queue_move_flaw(deletion_keeps_home "--moves 1 --deletions 1" "a deleted queue's copy cannot be dropped")
quern_queue_move_flaw(forgets_early "--moves 1 --deletions 1" "a copy is left of a queue that the catalogue has forgotten")
quern_queue_move_flaw(copy_opens_itself "--moves 1" "${model_images}")
quern_queue_move_flaw(any_change_opens "--moves 2 --edits 1" "${model_images}")
quern_queue_move_flaw(seal_ignored "--moves 1" "${model_images}")
quern_queue_move_flaw(late_adoption_taken "--moves 1" "${model_late}")
quern_queue_move_flaw(adopt_without_as_of "--moves 2 --other-drops 1" "a healthy group refuses the queue")
quern_queue_move_flaw(older_adoption_taken "--moves 1" "an adoption replaces an open queue")
quern_queue_move_flaw(adopted_too_early "--moves 1 --forgetting 1" "a request is done after .too late, and never done. was said of it")
quern_queue_move_flaw(late_drop_takes_all "--moves 2" "${model_closed}")
quern_queue_move_flaw(precopy_counts_as_image "--moves 1 --precopies 1" "a queue opens without what was done to it")
quern_queue_move_flaw(results_left_behind "--moves 1" "${model_twice}")
quern_queue_move_flaw(acknowledged_left_behind "--moves 1" "${model_twice}")
quern_queue_move_flaw(forgotten_left_behind "--moves 1 --forgetting 1" ".too late, and never done. is said of a request that was done")
quern_queue_move_flaw(session_begins_anew "--moves 1 --forgetting 1" "${model_twice}")
quern_queue_move_flaw(moving_is_final "--moves 1" ".not done. is said of a request that was done")
# These two take out a second line of defence, so the first must go as well. The harm is not that of the first alone.
quern_queue_move_flaw(begun_anew "--moves 2 --with late_drop_takes_all" "a queue opens without what was done to it")
quern_queue_move_flaw(seal_takes_older "--moves 2 --with late_seal_may_close --with owner_not_told" "${model_images}")
