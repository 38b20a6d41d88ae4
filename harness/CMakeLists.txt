# Workloads, checkers and campaigns, and the programs that run them in the simulator and against real nodes.

quern_module(hostile harness/hostile DEPS link)
quern_module(history harness/history DEPS queue)
quern_module(checkers harness/checkers DEPS history)
quern_module(model harness/model DEPS history hostile)
quern_module(invariants harness/invariants DEPS history raft storage simworld)
quern_module(plan harness/plan DEPS history hostile simfaults)
find_package(EXPAT REQUIRED)
quern_module(sqs_client harness/workload/sqs DEPS history wire http LIBS llhttp EXPAT::EXPAT)
quern_module(workload harness/workload EXCEPT sqs DEPS plan invariants client sqs_client)
quern_module(audit harness/audit DEPS checkers model invariants workload sim)
quern_module(testbed harness/testbed DEPS audit)
quern_module(test_cluster harness/gateway/cluster DEPS testbed)
# The part of `quern` that reads and applies queue files.
set(queues_file_sources attribute_errors attribute_options policy_document queues_apply queues_file queues_plan)
list(TRANSFORM queues_file_sources REPLACE ".+" ${PROJECT_SOURCE_DIR}/system/cli/queue/\\0.cc)
add_library(quern_queues_parser STATIC EXCLUDE_FROM_ALL)
quern_unity(quern_queues_parser ${PROJECT_SOURCE_DIR}/system/cli/command.cc ${queues_file_sources})
quern_precompiled(quern_queues_parser product)
target_compile_options(quern_queues_parser PRIVATE ${tools_options})
target_link_libraries(quern_queues_parser PUBLIC quern_os quern_sqs)
quern_module(queues_file harness/gateway/queues DEPS test_cluster queues_parser)
quern_module(settle harness/settle DEPS testbed)
quern_module(scenarios harness/scenarios DEPS settle)
quern_module(drills harness/drills DEPS scenarios)
quern_module(backups harness/backups DEPS testbed backup)
quern_module(run harness/run DEPS drills backups)
quern_module(capacity harness/capacity DEPS sim cli_job)
quern_module(campaign harness/campaign DEPS run os)
quern_module(shrink harness/shrink DEPS campaign)
quern_module(drawn harness/drawn DEPS campaign)
quern_module(explain harness/explain DEPS campaign)
quern_embed(quern_explain quern::harness harness/explain/page.css harness/explain/report.css harness/explain/view.css
            harness/explain/view.js harness/explain/view_data.js harness/explain/view_details.js
            harness/explain/view_draw.js harness/explain/view_input.js harness/explain/view_layout.js)

# Tests of users' consumers.
quern_module(consumer harness/consumer DEPS shrink explain)
target_compile_options(quern_consumer PRIVATE ${tools_options} -fno-lto)
quern_module(gateway harness/gateway EXCEPT cluster queues DEPS consumer queues_file sqs_client)
quern_module(workers harness/workers DEPS gateway)
include(testing/testing.cmake)

# quern-sim, quern-sim-planted and quern-sim-drawn share all but planted_switch.cc, which knows which one it is in.
set(planted_switch ${CMAKE_CURRENT_SOURCE_DIR}/main/planted_switch.cc)
quern_sources(sources harness/main)
list(REMOVE_ITEM sources ${planted_switch})
add_library(quern_sim_main STATIC EXCLUDE_FROM_ALL)
quern_unity(quern_sim_main ${sources})
quern_precompiled(quern_sim_main product)
target_compile_options(quern_sim_main PRIVATE ${tools_options})
set_source_files_properties(main/fast_malloc.cc PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O2>
                            SKIP_PRECOMPILE_HEADERS ON)
target_link_libraries(quern_sim_main PUBLIC quern_shrink quern_explain quern_drawn quern_commit)
target_link_libraries(quern_sim_main PUBLIC quern_workers quern_capacity)
add_executable(quern-sim ${planted_switch})
target_link_libraries(quern-sim PRIVATE quern_sim_main)
quern_optimise_whole(quern-sim)
quern_link_for_speed(quern-sim)

# Real nodes under faults. Their program is quernd with an adjustable clock.
set(adjustable_clock ${PROJECT_SOURCE_DIR}/system/os/clock.cc ${PROJECT_SOURCE_DIR}/system/os/clock_offset.cc)
quern_module(stopped harness/stopped DEPS model metadata storage wire)
quern_module(chaos harness/chaos EXCEPT disk main planted DEPS stopped checkers workload os cli_job)
quern_program(quern-chaos harness/chaos/main DEPS chaos)
quern_program(quernd-chaos system/daemon DEPS node os)
target_sources(quernd-chaos PRIVATE ${adjustable_clock})
target_compile_definitions(quernd-chaos PRIVATE QUERN_CLOCK_OFFSET)
quern_allocator(quernd-chaos)
add_dependencies(quern-chaos quernd-chaos quernd)
add_custom_target(chaos COMMAND quern-chaos run --rounds 20 --seconds 30 USES_TERMINAL)

# Power loss, where FUSE's library is.
find_path(FUSE3_HEADERS fuse3/fuse.h)
find_library(FUSE3_LIBRARY fuse3)
if(FUSE3_HEADERS AND FUSE3_LIBRARY)
    add_executable(quern-chaos-disk EXCLUDE_FROM_ALL chaos/disk/quern_chaos_disk.cc)
    target_compile_definitions(quern-chaos-disk PRIVATE _FILE_OFFSET_BITS=64)
    target_link_libraries(quern-chaos-disk PRIVATE quern_chaos ${FUSE3_LIBRARY})
    add_dependencies(quern-chaos quern-chaos-disk)
endif()

include(planted.cmake)
include(drawn.cmake)
# These are built by name, or for the tests that need them.
set_target_properties(quern-chaos quernd-chaos quernd-planted PROPERTIES EXCLUDE_FROM_ALL ON)
# An installed quern-sim needs this one for its canary, so only a build that has to be quick leaves it out.
set_target_properties(quern-sim-planted PROPERTIES EXCLUDE_FROM_ALL ${QUERN_FAST_BUILD})
