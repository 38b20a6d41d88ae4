# With QUERN_UNITY the files of a target are compiled as one unit, and share their headers and template instantiations
# (docs/adr/0006). Names that only one file sees must then differ within the target.

# `./quern` lists the files with uncommitted changes here. They are compiled alone, so the next edit builds in seconds.
set(edited_list ${PROJECT_BINARY_DIR}/edited_files)
if(NOT EXISTS ${edited_list})
    file(TOUCH ${edited_list})
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${edited_list})
file(STRINGS ${edited_list} edited_files)
list(TRANSFORM edited_files PREPEND ${PROJECT_SOURCE_DIR}/)

# Programs with an adjustable clock replace the first three, and toml.cc must be the first to include its library.
set(never_batched system/os/clock.cc system/os/clock_offset.cc system/daemon/test_fields.cc system/os/toml.cc)
list(TRANSFORM never_batched PREPEND ${PROJECT_SOURCE_DIR}/)

# Adds those of the sources to the target that are compiled alone, and sets `batch` to the others.
function(quern_add_unbatched target batch)
    set(alone ${ARGN})
    set(together "")
    if(QUERN_UNITY)
        set(together ${ARGN})
        list(REMOVE_ITEM together ${edited_files} ${never_batched})
        list(REMOVE_ITEM alone "" ${together})
    endif()
    target_sources(${target} PRIVATE ${alone})
    set(${batch} ${together} PARENT_SCOPE)
endfunction()

# In a batch, a local name may equal another file's private one.
set(batch_options -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/= -Wno-shadow
                  "$<$<CXX_COMPILER_ID:GNU>:-Wshadow=local$<SEMICOLON>-Wno-subobject-linkage>")

# Adds the sources, given by absolute paths, to the target.
function(quern_unity target)
    quern_add_unbatched(${target} batch ${ARGN})
    if(NOT batch)
        return()
    endif()
    # Relative paths, so that assertions name them and other checkouts find the object in ccache.
    string(REPLACE "${PROJECT_SOURCE_DIR}/" "" files "${batch}")
    list(JOIN files "\"\n#include \"" includes)
    set(unit ${PROJECT_BINARY_DIR}/unity/${target}.cc)
    file(CONFIGURE OUTPUT ${unit} CONTENT "#include \"${includes}\"\n" @ONLY)
    target_sources(${target} PRIVATE ${unit})
    target_compile_options(${target} PRIVATE ${batch_options})
endfunction()
