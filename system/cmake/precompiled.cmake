# Precompiled headers. They hold third-party headers alone, so no change in this tree makes them stale. Sources still
# include what they use: `./quern test --slow` checks that, and the preset `debug` builds without them.
set(product_headers
    <algorithm> <array> <charconv> <cstdint> <cstring> <deque> <functional> <map> <memory>
    <optional> <set> <span> <string> <string_view> <utility> <variant> <vector>
    <fmt/format.h> <tl/expected.hpp>)

if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp")  # else ccache has no hits
endif()

# Defines the precompiled header `kind`. The targets that use it get its OPTIONS.
function(quern_define_precompiled kind)
    cmake_parse_arguments(ARG "" "" "HEADERS;OPTIONS;LIBS" ${ARGN})
    set(target quern_precompiled_${kind})
    set(unit ${PROJECT_BINARY_DIR}/precompiled/${kind}.cc)
    file(CONFIGURE OUTPUT ${unit} CONTENT "// Carries a precompiled header.\n")
    add_library(${target} STATIC EXCLUDE_FROM_ALL ${unit})
    target_compile_options(${target} PRIVATE ${ARG_OPTIONS})
    set_target_properties(${target} PROPERTIES QUERN_OPTIONS "${ARG_OPTIONS}")
    target_precompile_headers(${target} PRIVATE ${product_headers} ${ARG_HEADERS})
    target_link_libraries(${target} PRIVATE fmt::fmt ${ARG_LIBS})
    # cmake has just written the header that is compiled here. ccache distrusts files so new, and without the same
    # precompiled header nothing else is found in the cache by another checkout.
    string(REPLACE "time_macros" "time_macros,include_file_mtime,include_file_ctime" launcher
           "${CMAKE_CXX_COMPILER_LAUNCHER}")
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}")
endfunction()

function(quern_precompiled target kind)
    get_target_property(options quern_precompiled_${kind} QUERN_OPTIONS)
    target_compile_options(${target} PRIVATE ${options})
    target_precompile_headers(${target} REUSE_FROM quern_precompiled_${kind})
endfunction()

quern_define_precompiled(product)
quern_define_precompiled(tools OPTIONS $<$<AND:$<CONFIG:Release>,$<BOOL:${QUERN_FAST_BUILD}>>:-Og>)
