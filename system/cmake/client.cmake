# quern::client: one archive with the objects of all modules that a client is made of, and one header, <quern/client.h>,
# which includes the standard library alone.
include(GNUInstallDirs)

foreach(module sdk client os wire queue metadata raft io base)
    list(APPEND client_objects $<TARGET_OBJECTS:quern_${module}>)
endforeach()
add_library(quern_client_archive STATIC ${client_objects})
add_library(quern::client ALIAS quern_client_archive)
set_target_properties(quern_client_archive PROPERTIES LINKER_LANGUAGE CXX EXPORT_NAME client OUTPUT_NAME quern_client
                      ARCHIVE_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/archive)  # a module's library has the same name
quern_machine_code_alone(quern_client_archive)
configure_file(sdk/client.h ${PROJECT_BINARY_DIR}/include/quern/client.h COPYONLY)
target_include_directories(quern_client_archive INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>
                                                          $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quern_client_archive INTERFACE cxx_std_17)
target_link_libraries(quern_client_archive PRIVATE spdlog::spdlog fmt::fmt OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
target_link_libraries(quern_client_archive INTERFACE $<BUILD_INTERFACE:${QUERN_XXHASH}> $<INSTALL_INTERFACE:xxhash>)
