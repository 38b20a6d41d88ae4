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

# The program test_NAME, of every .cc below the folder; each of its tests becomes the ctest test NAME.SUITE.TEST. With FULL
# the default tier leaves the program out. FULL_ONLY is a filter of GoogleTest for single tests that it leaves out,
# except under sanitizers.
function(quern_tests name path)
    cmake_parse_arguments(ARG "FULL" "TIMEOUT" "FULL_ONLY;DEPS;EXCEPT;ALONE" ${ARGN})
    add_executable(test_${name})
    quern_sources(sources ${path} EXCEPT ${ARG_EXCEPT} ${ARG_ALONE})
    quern_add_unbatched(test_${name} batch ${sources})
    if(batch)
        quern_join(test_${name} ${name} ${batch})
    endif()
    list(TRANSFORM ARG_ALONE PREPEND ${PROJECT_SOURCE_DIR}/${path}/)
    target_sources(test_${name} PRIVATE ${ARG_ALONE})
    list(TRANSFORM ARG_DEPS PREPEND quern_)
    target_link_libraries(test_${name} PRIVATE ${ARG_DEPS} quern_test_paths rapidcheck GTest::gtest_main)
    quern_precompiled(test_${name} tests)
    if(ARG_FULL AND NOT QUERN_FULL_TESTS)
        set_target_properties(test_${name} PROPERTIES EXCLUDE_FROM_ALL ON)  # `./quern test NAME` builds it by name
        return()
    endif()
    if(NOT ARG_TIMEOUT)
        set(ARG_TIMEOUT 600)  # only to end a hang: a busy machine is several times slower
    endif()
    if(QUERN_SANITIZE)
        math(EXPR ARG_TIMEOUT "${ARG_TIMEOUT} * 4")
    endif()
    if(ARG_FULL_ONLY AND NOT QUERN_FULL_TESTS AND NOT QUERN_SANITIZE)
        list(JOIN ARG_FULL_ONLY ":" left_out)
        set(filter TEST_FILTER -${left_out})
    endif()
    gtest_discover_tests(test_${name} TEST_PREFIX "${name}." ${filter} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
                         PROPERTIES TIMEOUT ${ARG_TIMEOUT})
endfunction()

# A disk in memory, for the tests of several modules.
add_library(quern_memory_disk STATIC EXCLUDE_FROM_ALL)
quern_unity(quern_memory_disk ${CMAKE_CURRENT_SOURCE_DIR}/unit/storage/mem_disk.cc
            ${CMAKE_CURRENT_SOURCE_DIR}/unit/storage/mem_world.cc)
quern_precompiled(quern_memory_disk tools)
target_link_libraries(quern_memory_disk PUBLIC quern_storage)

# The product.
quern_tests(base tests/unit/base DEPS base)
quern_tests(raft tests/unit/raft DEPS raft)
quern_tests(queue tests/unit/queue DEPS queue)
quern_tests(metadata tests/unit/metadata DEPS metadata)
quern_tests(wire tests/unit/wire DEPS wire)
quern_tests(topic tests/unit/topic DEPS topic)
target_include_directories(test_wire SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/generated)
quern_tests(io tests/unit/io DEPS simworld)
quern_tests(http tests/unit/http DEPS http simworld)
quern_tests(sqs tests/unit/sqs DEPS sqs)
quern_tests(sns tests/unit/sns DEPS sns)
quern_tests(door tests/unit/door DEPS sim)
quern_tests(link tests/unit/link DEPS client simworld)
quern_tests(storage tests/unit/storage EXCEPT mem_disk.cc mem_world.cc DEPS memory_disk simworld)
quern_tests(os tests/unit/os DEPS os)
quern_tests(conformance tests/conformance DEPS os simworld)
quern_tests(replica tests/unit/replica DEPS replica simworld)
quern_tests(balancer tests/unit/balancer DEPS node simworld)
quern_tests(client tests/unit/client DEPS client simworld)
quern_tests(sdk tests/unit/sdk DEPS sdk simworld)
target_compile_definitions(test_sdk PRIVATE QUERN_OWN_SOURCES)
quern_tests(cli tests/unit/cli DEPS cli simworld)
quern_tests(daemon tests/unit/daemon DEPS daemon)
quern_tests(node tests/unit/node DEPS sim)
quern_tests(backup tests/unit/backup DEPS sim cli)
quern_tests(disk tests/unit/disk DEPS disk memory_disk sim)

# The neighbours of tls_test.cc include the installed header, in which some inner names have other meanings.
quern_tests(integration tests/integration EXCEPT chaos ALONE tls_test.cc DEPS sdk simworld
            FULL_ONLY Cores.a_* Cores.are_raised_* Cores.children_share_* Elastic.a_* Elastic.dev_* Elastic.what_*
                      Sdk.threads_share_* Users.the_development_key_*)
target_compile_definitions(test_integration PRIVATE QUERN_PROGRAM="$<TARGET_FILE:quern>")
add_dependencies(test_integration quern quernd)

# Simulated runs are checked by what is in memory, as quern-sim counts it.
quern_tests(seeds tests/seeds DEPS run fast_malloc)

# The developer tools.
quern_tests(sim tests/unit/sim FULL DEPS simworld)
quern_tests(harness tests/unit/harness FULL DEPS campaign fast_malloc)
quern_tests(consumer tests/unit/consumer FULL DEPS campaign)
foreach(module gateway capacity drawn)
    quern_tests(${module} tests/unit/${module} FULL DEPS sim_tools)
endforeach()
quern_tests(stopped tests/unit/stopped FULL DEPS chaos)
quern_tests(chaos tests/unit/chaos FULL DEPS chaos)

if(QUERN_FULL_TESTS)  # `./quern lint` runs them, too
    quern_tests(tidy tests/tidy)
    add_test(NAME tidy.format COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy/format.sh --check)
    set_tests_properties(tidy.format PROPERTIES SKIP_RETURN_CODE 77)
endif()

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
include(lambda/lambda.cmake)
include(operation/operation.cmake)
if(QUERN_FULL_TESTS)
    include(histories/histories.cmake)
    include(launcher/launcher.cmake)
    include(testing/testing.cmake)
    include(install/install.cmake)
    include(integration/chaos/chaos.cmake)
    include(integration/chaos/clock/clock.cmake)
    include(models/models.cmake)
    include(seeds/planted_bugs.cmake)
    include(shrinking/shrinking.cmake)
    include(soak/soak.cmake)
    add_test(NAME lint.finds_faults_in_new_files_only COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lint/lint_test.py)
    add_test(NAME lint.each_file_compiles_alone CONFIGURATIONS slow
             COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lint/compiles_alone.py ${CMAKE_BINARY_DIR})
    set_tests_properties(lint.each_file_compiles_alone PROPERTIES LABELS slow RUN_SERIAL ON TIMEOUT 7200)
endif()
