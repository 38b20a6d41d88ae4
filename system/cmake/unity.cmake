# With QUERN_UNITY the files of a target are compiled in batches, which share their headers and template instantiations
# (docs/adr/0006). Names that only one file sees must then differ within the target.
set(unity_batch_max 40)

# `./quern` lists the files with uncommitted changes here. They are compiled alone, so the next edit builds in seconds.
set(edited_list ${PROJECT_BINARY_DIR}/edited_files)
if(NOT EXISTS ${edited_list})
    file(TOUCH ${edited_list})
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${edited_list})
file(STRINGS ${edited_list} edited_files)
list(TRANSFORM edited_files PREPEND ${PROJECT_SOURCE_DIR}/)

# Programs with an adjustable clock replace the first two, toml.cc must be the first to include its library, and the
# allocator has its own options.
set(never_batched system/os/clock.cc system/os/clock_offset.cc system/os/toml.cc harness/main/fast_malloc.cc)
list(TRANSFORM never_batched PREPEND ${PROJECT_SOURCE_DIR}/)

# Divides the files into batches of about equal size. Sets `result` to the batches' numbers, `result`_N to the files of
# each, and `result`_alone to the files in none. Taking an edited file out leaves the other batches as they are.
function(quern_batches result)
    set(left ${ARGN})
    set(numbers "")
    set(alone ${ARGN})
    list(LENGTH left count)
    while(QUERN_UNITY AND count GREATER 0)
        math(EXPR number "(${count} + ${unity_batch_max} - 1) / ${unity_batch_max}")
        math(EXPR size "${count} / ${number}")
        math(EXPR count "${count} - ${size}")
        list(SUBLIST left 0 ${size} batch)
        list(REMOVE_ITEM left ${batch})
        list(REMOVE_ITEM batch ${edited_files} ${never_batched})
        if(batch)
            list(APPEND numbers ${number})
            list(REMOVE_ITEM alone ${batch})
            set(${result}_${number} ${batch} PARENT_SCOPE)
        endif()
    endwhile()
    set(${result} ${numbers} PARENT_SCOPE)
    set(${result}_alone ${alone} PARENT_SCOPE)
endfunction()

# Adds the sources, given by absolute paths, to the target.
function(quern_unity target)
    quern_batches(batches ${ARGN})
    target_sources(${target} PRIVATE ${batches_alone})
    foreach(number ${batches})
        # Relative paths, so that assertions name them and other checkouts find the object in ccache.
        string(REPLACE "${PROJECT_SOURCE_DIR}/" "" files "${batches_${number}}")
        list(JOIN files "\"\n#include \"" includes)
        set(unit ${PROJECT_BINARY_DIR}/unity/${target}_${number}.cc)
        file(CONFIGURE OUTPUT ${unit} CONTENT "#include \"${includes}\"\n" @ONLY)
        target_sources(${target} PRIVATE ${unit})
    endforeach()
    if(batches)
        target_compile_options(${target} PRIVATE -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/= -Wno-shadow
                               "$<$<CXX_COMPILER_ID:GNU>:-Wshadow=local;-Wno-subobject-linkage>")
    endif()
endfunction()
