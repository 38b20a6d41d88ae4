# quern::testing through its installed headers. tests/install/testing has the long tests.
quern_tests(testing tests/testing DEPS testing_archive)

# Never built: it gives the linter the flags of those sources.
quern_sources(sources tests/install/testing)
add_library(installed_testing_sources OBJECT EXCLUDE_FROM_ALL ${sources})
target_link_libraries(installed_testing_sources PRIVATE quern::testing)
