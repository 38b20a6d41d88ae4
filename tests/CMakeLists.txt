# The tests, in two tiers (docs/internals/hacking.md). QUERN_FULL_TESTS adds those that take long or need many tools.
find_package(GTest REQUIRED)
find_package(rapidcheck REQUIRED)
include(GoogleTest)
include(joined_tests.cmake)

# Tests are compiled without optimisation; what they test is compiled like the programs. The presets dev and release use
# the same options here, so ccache serves one from the other.
if(NOT QUERN_SANITIZE)
    set(CMAKE_CXX_FLAGS_RELEASE -O1)
endif()
quern_define_precompiled(tests HEADERS <gtest/gtest.h> <rapidcheck.h> <rapidcheck/gtest.h> LIBS rapidcheck GTest::gtest
                         OPTIONS $<$<CONFIG:Release>:-O0> "SHELL:-U _FORTIFY_SOURCE")

# Where the checkout is: for one file, so that tests of all checkouts are the same to ccache.
add_library(quern_test_paths STATIC paths.cc)
target_link_libraries(quern_test_paths PUBLIC fmt::fmt)
target_compile_definitions(quern_test_paths PRIVATE QUERN_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# Makes programs that tests start part of the default build.
add_custom_target(test_programs ALL)
function(quern_tests_need)
    add_dependencies(test_programs ${ARGN})
endfunction()

# The program test_NAME, of every .cc below the folder; each of its tests becomes the ctest test NAME.SUITE.TEST. FULL_ONLY
# is a filter of GoogleTest that picks tests for the full tier.
function(quern_tests name path)
    cmake_parse_arguments(ARG "" "TIMEOUT;FULL_ONLY" "MODULES;LIBS;SOURCES;EXCEPT" ${ARGN})
    quern_sources(sources ${path} ${ARG_EXCEPT})
    quern_join_tests(sources ${name} ${sources})
    list(TRANSFORM ARG_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/)
    list(TRANSFORM ARG_MODULES PREPEND quern_)
    add_executable(test_${name} ${sources})
    add_dependencies(test_${name} joined_${name})
    quern_unity(test_${name} ${ARG_SOURCES})
    target_link_libraries(test_${name} PRIVATE ${ARG_MODULES} ${ARG_LIBS} quern_test_paths GTest::gtest_main)
    quern_precompiled(test_${name} tests)
    if(NOT ARG_TIMEOUT)
        set(ARG_TIMEOUT 600)  # only to end a hang: a busy machine is several times slower
    endif()
    if(ARG_FULL_ONLY AND NOT QUERN_FULL_TESTS)
        set(filter TEST_FILTER -${ARG_FULL_ONLY})
    endif()
    gtest_discover_tests(test_${name} TEST_PREFIX "${name}." ${filter} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
                         PROPERTIES TIMEOUT ${ARG_TIMEOUT})
endfunction()

foreach(module base raft metadata wire)
    quern_tests(${module} tests/unit/${module} MODULES ${module} LIBS rapidcheck)
endforeach()
target_include_directories(test_wire SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/generated)
# As SOURCES, the contract property's files are compiled as one unit.
file(GLOB contract_sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} unit/queue/contract/*.cc)
quern_tests(queue tests/unit/queue EXCEPT contract MODULES queue LIBS rapidcheck SOURCES ${contract_sources})
quern_tests(io tests/unit/io MODULES io simworld LIBS rapidcheck)
quern_tests(http tests/unit/http MODULES http simworld)
quern_tests(sqs tests/unit/sqs MODULES sqs)
quern_tests(door tests/unit/door MODULES door sim)
quern_tests(link tests/unit/link MODULES link simworld LIBS rapidcheck)
quern_tests(storage tests/unit/storage MODULES storage simworld LIBS rapidcheck)
quern_tests(sim tests/unit/sim MODULES simfaults LIBS rapidcheck)
quern_tests(os tests/unit/os MODULES os LIBS rapidcheck)
quern_tests(conformance tests/conformance MODULES os simworld)
quern_tests(replica tests/unit/replica MODULES replica simworld LIBS rapidcheck)
quern_tests(balancer tests/unit/balancer MODULES balancer simworld)
quern_tests(client tests/unit/client MODULES client simworld)
quern_tests(sdk tests/unit/sdk MODULES sdk simworld)
target_compile_definitions(test_sdk PRIVATE QUERN_OWN_SOURCES)
quern_tests(cli tests/unit/cli MODULES sqs cli_job json os simworld
            SOURCES system/cli/queue/attribute_errors.cc system/cli/cluster/cluster_output.cc
                    system/cli/cluster/host_nodes.cc system/cli/queue/line_file.cc
                    system/cli/queue/line_report.cc system/cli/queue/line_splitter.cc
                    system/cli/command.cc system/cli/queue/attribute_options.cc system/cli/queue/policy_document.cc
                    system/cli/queue/queues_apply.cc system/cli/queue/queues_file.cc system/cli/queue/queues_plan.cc
                    system/cli/output.cc system/cli/queue/queue_owners.cc
                    system/cli/pairs.cc system/cli/queue/queue_reference.cc)
quern_tests(daemon tests/unit/daemon MODULES node os
            SOURCES system/daemon/child_data.cc system/daemon/config_file.cc
                    system/daemon/cores.cc system/daemon/memory_limits.cc system/daemon/config_reader.cc
                    system/daemon/encryption.cc system/daemon/exit_status.cc system/daemon/emulator.cc
                    system/daemon/disk_size.cc system/daemon/relative_paths.cc
                    system/daemon/settings.cc system/daemon/proxy_settings.cc)
quern_tests(node tests/unit/node MODULES node client sim)
quern_tests(backup tests/unit/backup MODULES sim backup s3 cli_job)
quern_tests(disk tests/unit/disk MODULES salvage SOURCES tests/unit/storage/mem_disk.cc tests/unit/storage/mem_world.cc)
quern_tests(consumer tests/unit/consumer MODULES consumer LIBS rapidcheck FULL_ONLY TimelinePage.a_browser_*)
quern_tests(gateway tests/unit/gateway MODULES gateway)
quern_tests(capacity tests/unit/capacity MODULES capacity)
quern_tests(drawn tests/unit/drawn MODULES drawn)
quern_tests(stopped tests/unit/stopped MODULES stopped simworld)
quern_tests(chaos tests/unit/chaos MODULES chaos)
# Plans are checked by what is in memory, as quern-sim counts it.
quern_tests(harness tests/unit/harness MODULES shrink explain LIBS rapidcheck SOURCES harness/main/fast_malloc.cc
            FULL_ONLY View.a_browser_*)
set_source_files_properties(../harness/main/fast_malloc.cc PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O2>
                            SKIP_PRECOMPILE_HEADERS ON)

# Its neighbours include the installed header, in which some names of the inner ones have other meanings.
set_source_files_properties(integration/tls_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
quern_tests(integration tests/integration EXCEPT chaos MODULES sdk os simworld wire)
target_compile_definitions(test_integration PRIVATE QUERN_PROGRAM="$<TARGET_FILE:quern>")
add_dependencies(test_integration quern quernd)

if(QUERN_FULL_TESTS)  # `./quern lint` runs them, too
    quern_tests(tidy tests/tidy)
    add_test(NAME tidy.format COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy/format.sh --check)
    set_tests_properties(tidy.format PROPERTIES SKIP_RETURN_CODE 77)
endif()
include(tidy/headers.cmake)

if(CMAKE_BUILD_TYPE STREQUAL Release AND NOT QUERN_PROFILE AND NOT QUERN_SANITIZE)  # others are not fortified
    foreach(program quern quernd)
        add_test(NAME hardening.${program} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hardening/hardened.sh
                                                   $<TARGET_FILE:${program}> ${PROJECT_BINARY_DIR}/compile_commands.json)
    endforeach()
endif()

include(campaign/campaign.cmake)
include(clients/clients.cmake)
include(compatibility/compatibility.cmake)
include(consumers/consumers.cmake)
include(determinism/determinism.cmake)
include(fuzz/fuzz.cmake)
include(histories/histories.cmake)
include(launcher/launcher.cmake)
include(operation/operation.cmake)
include(testing/testing.cmake)
if(QUERN_FULL_TESTS)
    include(install/install.cmake)
    include(integration/chaos/chaos.cmake)
    include(integration/chaos/clock/clock.cmake)
    include(integration/sanitized.cmake)
    include(models/models.cmake)
    include(seeds/planted_bugs.cmake)
    include(shrinking/shrinking.cmake)
    add_test(NAME lint.finds_faults_in_new_files_only COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lint/lint_test.py)
endif()
