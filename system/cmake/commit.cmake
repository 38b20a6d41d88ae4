# The library quern_commit, which names the commit for `--version`. A new commit recompiles only its one small file.
set(commit_source ${PROJECT_BINARY_DIR}/generated/commit.cc)
add_custom_command(OUTPUT ${commit_source} VERBATIM COMMENT "Looking up the commit"
                   COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DVERSION=${PROJECT_VERSION}
                           -DOUTPUT=${commit_source} -P ${CMAKE_CURRENT_LIST_DIR}/write_commit.cmake
                   DEPENDS ${CMAKE_CURRENT_LIST_DIR}/write_commit.cmake
                   DEPFILE ${commit_source}.d)
add_library(quern_commit STATIC EXCLUDE_FROM_ALL ${commit_source})
