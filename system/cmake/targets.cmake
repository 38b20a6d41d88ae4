# Libraries, each made of the .cc files below some folders. Paths begin at the root of the tree.

# Sets `result` to every .cc below the folders. EXCEPT names subfolders and files that belong to other targets.
function(quern_sources result)
    cmake_parse_arguments(ARG "" "" "EXCEPT" ${ARGN})
    set(sources "")
    foreach(folder ${ARG_UNPARSED_ARGUMENTS})
        file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/${folder}/*.cc)
        foreach(other ${ARG_EXCEPT})
            list(FILTER found EXCLUDE REGEX "^${folder}/${other}(/|$)")
        endforeach()
        list(APPEND sources ${found})
    endforeach()
    list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/)
    set(${result} ${sources} PARENT_SCOPE)
endfunction()

# quern_library(NAME FOLDER... [SOURCES ...] [EXCEPT ...] [DEPS ...] [LIBS ...] [TOOL])
#
# The library quern_NAME, which is built when something needs it. Modules that use the same headers share a library,
# and so a translation unit; tests/tidy/include_rules.cc checks their dependencies. A TOOL is code that only people
# wait for: the dev preset optimises it less.
function(quern_library name)
    cmake_parse_arguments(ARG "TOOL" "" "SOURCES;EXCEPT;DEPS;LIBS" ${ARGN})
    quern_sources(sources ${ARG_UNPARSED_ARGUMENTS} EXCEPT ${ARG_EXCEPT})
    list(TRANSFORM ARG_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/)
    add_library(quern_${name} STATIC EXCLUDE_FROM_ALL)
    quern_unity(quern_${name} ${sources} ${ARG_SOURCES})
    if(ARG_TOOL)
        quern_precompiled(quern_${name} tools)
    else()
        quern_precompiled(quern_${name} product)
        target_compile_options(quern_${name} PRIVATE ${link_time_objects})
    endif()
    set_target_properties(quern_${name} PROPERTIES QUERN_SOURCES "${sources}")
    list(TRANSFORM ARG_DEPS PREPEND quern_)
    target_link_libraries(quern_${name} PUBLIC ${ARG_DEPS} ${ARG_LIBS})
endfunction()
