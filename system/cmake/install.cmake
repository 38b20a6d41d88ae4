# `cmake --install`: the programs, and what others need to build a client: one header, one library, and the files by
# which cmake's find_package and pkg-config find them. tests/install builds such a project.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# The objects of all rooms that a client is made of. Their headers stay here: system/sdk/client.h includes the standard
# library alone.
foreach(room sdk client os link wire queue metadata raft io base)
    list(APPEND client_objects $<TARGET_OBJECTS:quern_${room}>)
endforeach()
add_library(quern_client_archive STATIC ${client_objects})
set_target_properties(quern_client_archive PROPERTIES LINKER_LANGUAGE CXX EXPORT_NAME client OUTPUT_NAME quern_client
                      ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/archive)  # a room's library has the same name
quern_machine_code_alone(quern_client_archive)
target_include_directories(quern_client_archive INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quern_client_archive INTERFACE cxx_std_17)
target_link_libraries(quern_client_archive PRIVATE spdlog::spdlog fmt::fmt OpenSSL::SSL OpenSSL::Crypto Threads::Threads
                                                   xxhash)

install(TARGETS quern quernd quern-disk RUNTIME COMPONENT programs)
install(TARGETS quern-sim RUNTIME COMPONENT simulator)
install(TARGETS quern_client_archive EXPORT quern ARCHIVE COMPONENT development)
install(FILES system/sdk/client.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/quern COMPONENT development)

set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/quern)
install(EXPORT quern NAMESPACE quern:: FILE quern-targets.cmake DESTINATION ${package_folder} COMPONENT development)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/quern-config-version.cmake COMPATIBILITY SameMinorVersion)
install(FILES system/cmake/quern-config.cmake ${CMAKE_BINARY_DIR}/quern-config-version.cmake
        DESTINATION ${package_folder} COMPONENT development)
# The folder of the .pc file is known to pkg-config, so the installed tree may be moved.
file(RELATIVE_PATH up_from_pc /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
string(REGEX REPLACE "/$" "" up_from_pc ${up_from_pc})
configure_file(system/cmake/quern.pc.in ${CMAKE_BINARY_DIR}/quern.pc @ONLY)
install(FILES ${CMAKE_BINARY_DIR}/quern.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)

install(FILES LICENSE README.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT programs)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT programs)
install(FILES tests/install/CMakeLists.txt tests/install/producer.cc tests/install/consumer.cc
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT development)

# What is built with sanitizers wants them in every program that uses it.
if(NOT QUERN_SANITIZE)
    add_test(NAME install.others_can_build_on_it
             COMMAND ${CMAKE_SOURCE_DIR}/tests/install/install_test.sh ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER})
    set_tests_properties(install.others_can_build_on_it PROPERTIES TIMEOUT 600)
endif()
