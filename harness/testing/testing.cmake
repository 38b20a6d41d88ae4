# quern::testing: one archive with the client, the simulated cluster and every module that they need, and the headers
# <quern/testing.h> and <quern/testing_gtest.h>.
# As a TOOL it has no link-time optimisation, which would treat the C library's functions that it defines as built-in.
quern_library(testing harness/testing DEPS campaign TOOL)
target_compile_definitions(quern_testing PRIVATE QUERN_OWN_SOURCES)

set(testing_modules "")
set(unvisited quern_testing)
while(unvisited)
    list(POP_FRONT unvisited module)
    if(module MATCHES "^quern_|^llhttp$" AND NOT module IN_LIST testing_modules)
        list(APPEND testing_modules ${module})
        get_target_property(libraries ${module} LINK_LIBRARIES)
        if(libraries)
            list(APPEND unvisited ${libraries})
        endif()
    endif()
endwhile()
list(TRANSFORM testing_modules REPLACE ".+" "$<TARGET_OBJECTS:\\0>")

add_library(quern_testing_archive STATIC ${testing_modules})
set_target_properties(quern_testing_archive PROPERTIES EXCLUDE_FROM_ALL ${QUERN_FAST_BUILD})
add_library(quern::testing ALIAS quern_testing_archive)
set_target_properties(quern_testing_archive PROPERTIES LINKER_LANGUAGE CXX EXPORT_NAME testing OUTPUT_NAME quern_testing
                      ARCHIVE_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/archive)
quern_machine_code_alone(quern_testing_archive)
if(link_time_objects)  # the line tables of the whole server would multiply the size of the package
    add_custom_command(TARGET quern_testing_archive POST_BUILD VERBATIM
                       COMMAND ${CMAKE_OBJCOPY} --strip-debug $<TARGET_FILE:quern_testing_archive>)
endif()
foreach(header testing.h testing_gtest.h)
    configure_file(${CMAKE_CURRENT_LIST_DIR}/${header} ${PROJECT_BINARY_DIR}/include/quern/${header} COPYONLY)
endforeach()
target_include_directories(quern_testing_archive INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>
                                                           $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quern_testing_archive INTERFACE cxx_std_17)
target_link_libraries(quern_testing_archive PRIVATE spdlog::spdlog fmt::fmt OpenSSL::SSL OpenSSL::Crypto
                                                    Threads::Threads ${CMAKE_DL_LIBS})
# Expat is named, not found, so that projects that use only quern::client do not need it.
target_link_libraries(quern_testing_archive INTERFACE $<BUILD_INTERFACE:${QUERN_XXHASH}> $<INSTALL_INTERFACE:xxhash>
                                                      $<BUILD_INTERFACE:EXPAT::EXPAT> $<INSTALL_INTERFACE:expat>)
