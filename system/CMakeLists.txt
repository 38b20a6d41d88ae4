# The product. First the parts of the client library, which other projects can build by themselves.
quern_library(base system/base LIBS fmt::fmt OpenSSL::Crypto ${QUERN_XXHASH})
quern_library(io system/io DEPS base)
quern_library(raft system/raft DEPS base)
quern_library(queue system/queue DEPS base)
quern_library(metadata system/metadata DEPS base)
quern_library(wire system/wire DEPS io raft queue metadata)
add_dependencies(quern_wire quern_proto)
target_include_directories(quern_wire SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/generated)
quern_library(client system/link system/client DEPS wire)
quern_library(os system/os DEPS io LIBS Threads::Threads spdlog::spdlog OpenSSL::SSL)
quern_library(sdk system/sdk DEPS client os TOOL)
target_compile_definitions(quern_sdk PRIVATE QUERN_OWN_SOURCES)
include(cmake/client.cmake)
if(NOT PROJECT_IS_TOP_LEVEL)
    return()
endif()

# The storage role.
quern_library(storage system/storage DEPS io)
quern_library(replica system/replica DEPS client storage)

# The balancer role with its HTTP ports, and the node that has both roles.
quern_library(http system/http DEPS io)
target_link_libraries(quern_http PRIVATE llhttp)
quern_library(sqs system/sqs DEPS http client)
quern_library(topic system/topic DEPS wire)
quern_library(console system/json system/console DEPS http client topic TOOL)
include(cmake/console.cmake)
quern_library(sns system/sns DEPS sqs topic)
quern_library(node system/balancer system/door system/node DEPS topic replica sns console)

quern_library(backup system/backup DEPS client TOOL)
quern_library(files system/files DEPS backup TOOL)
quern_library(cli_job system/cli/job DEPS console TOOL)

# Each program is a library, which tests link as well, and its `main`.
include(cmake/commit.cmake)
quern_library(daemon system/daemon EXCEPT main.cc DEPS node os commit TOOL)
add_library(quern_daemon_main OBJECT EXCLUDE_FROM_ALL daemon/main.cc)
target_link_libraries(quern_daemon_main PUBLIC quern_daemon)
add_executable(quernd)
target_link_libraries(quernd PRIVATE quern_daemon_main)
quern_optimise_whole(quernd)

# The part of `quern` that reads and applies queue files, which quern-sim uses too.
set(queues_file attribute_errors attribute_options policy_document queues_apply queues_file queues_plan)
list(TRANSFORM queues_file REPLACE ".+" queue/\\0.cc)
list(APPEND queues_file command.cc)
list(TRANSFORM queues_file PREPEND system/cli/ OUTPUT_VARIABLE sources)
quern_library(queues_file SOURCES ${sources} DEPS os sqs topic TOOL)
quern_library(cli system/cli system/s3 EXCEPT job main.cc ${queues_file} DEPS queues_file cli_job sdk files commit
              LIBS EXPAT::EXPAT ${CMAKE_DL_LIBS} TOOL)
add_executable(quern cli/main.cc)
target_link_libraries(quern PRIVATE quern_cli)
quern_allocator(quern quernd)

quern_library(salvage system/disk/salvage SOURCES system/disk/reader/node_files.cc DEPS replica backup console topic TOOL)
quern_library(disk system/disk EXCEPT main.cc salvage reader/node_files.cc DEPS salvage os files commit TOOL)
add_executable(quern-disk disk/main.cc)
quern_precompiled(quern-disk tools)
target_link_libraries(quern-disk PRIVATE quern_disk)
