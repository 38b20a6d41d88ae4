# Workloads, checkers and campaigns, and the programs that run them in the simulator and against real nodes.
find_package(EXPAT REQUIRED)
quern_library(checks harness/history harness/checkers harness/model harness/hostile harness/invariants
              DEPS client storage simworld)
quern_library(workload harness/plan harness/workload DEPS checks http LIBS llhttp EXPAT::EXPAT)
quern_library(run harness/audit harness/testbed harness/gateway/cluster harness/settle harness/scenarios harness/drills
              harness/backups harness/topics harness/run DEPS workload sim salvage)
quern_library(process harness/process DEPS base)
quern_library(campaign harness/campaign harness/shrink harness/explain harness/consumer DEPS run os process TOOL)
quern_embed(quern_campaign quern::harness harness/explain/page.css harness/explain/report.css harness/explain/view.css
            harness/explain/view.js harness/explain/view_data.js harness/explain/view_details.js
            harness/explain/view_draw.js harness/explain/view_input.js harness/explain/view_layout.js)
include(testing/testing.cmake)

# quern-sim, quern-sim-planted and quern-sim-drawn share all but planted_switch.cc, which knows which one it is in.
set(planted_switch ${CMAKE_CURRENT_SOURCE_DIR}/main/planted_switch.cc)
quern_library(sim_tools harness/gateway harness/workers harness/capacity harness/drawn EXCEPT cluster
              DEPS campaign queues_file cli_job TOOL)
quern_library(lambda harness/lambda DEPS sim_tools TOOL)
quern_embed(quern_lambda quern::harness::lambda harness/lambda/node_runtime.cjs harness/lambda/python_runtime.py)
quern_library(sim_main harness/main EXCEPT planted_switch.cc fast_malloc.cc DEPS lambda commit TOOL)
add_library(quern_fast_malloc OBJECT EXCLUDE_FROM_ALL main/fast_malloc.cc)
target_compile_options(quern_fast_malloc PRIVATE $<$<CONFIG:Release>:-O2>)
target_sources(quern_sim_main PRIVATE $<TARGET_OBJECTS:quern_fast_malloc>)
add_executable(quern-sim ${planted_switch})
target_link_libraries(quern-sim PRIVATE quern_sim_main)
quern_optimise_whole(quern-sim)
quern_link_for_speed(quern-sim)

# Real nodes under faults. Their program is quernd with an adjustable clock.
add_library(quern_adjustable_clock OBJECT EXCLUDE_FROM_ALL ../system/os/clock.cc ../system/os/clock_offset.cc)
target_compile_definitions(quern_adjustable_clock PUBLIC QUERN_CLOCK_OFFSET)
target_link_libraries(quern_adjustable_clock PUBLIC quern_base)
add_library(quern_test_fields OBJECT EXCLUDE_FROM_ALL ../system/daemon/test_fields.cc)
target_link_libraries(quern_test_fields PRIVATE quern_adjustable_clock)
set(test_daemon quern_adjustable_clock quern_test_fields quern_daemon_main)
add_executable(quernd-chaos)
target_link_libraries(quernd-chaos PRIVATE ${test_daemon})
quern_allocator(quernd-chaos)
quern_library(chaos harness/stopped harness/chaos EXCEPT disk main planted DEPS workload os process cli_job)
quern_sources(sources harness/chaos/main)
add_executable(quern-chaos)
quern_unity(quern-chaos ${sources})
quern_precompiled(quern-chaos tools)
target_link_libraries(quern-chaos PRIVATE quern_chaos quern_commit)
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
