# Embeds text files into a library: quern_embed(quern_explain quern::harness harness/explain/view.js) makes a source with
#     const char* const view_js = "…";
# and makes it again when the file changes. A header beside the file declares the name.
if(CMAKE_SCRIPT_MODE_FILE)  # as the build calls it
    file(READ "${FILE}" text)
    file(WRITE "${SOURCE}" "// Made from ${FILE} by harness/embed.cmake.
namespace ${SPACE} {
extern const char* const ${NAME};
const char* const ${NAME} = R\"embedded(${text})embedded\";
}
")
    return()
endif()

function(quern_embed target space)
    foreach(file ${ARGN})
        get_filename_component(name ${file} NAME)
        string(REPLACE "." "_" name ${name})
        set(source ${CMAKE_BINARY_DIR}/generated/${file}.cc)
        add_custom_command(
            OUTPUT ${source}
            COMMAND ${CMAKE_COMMAND} -DFILE=${file} -DSOURCE=${source} -DSPACE=${space} -DNAME=${name}
                    -P ${CMAKE_SOURCE_DIR}/harness/embed.cmake
            DEPENDS ${CMAKE_SOURCE_DIR}/${file} ${CMAKE_SOURCE_DIR}/harness/embed.cmake
            WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
            COMMENT "Embedding ${file}"
            VERBATIM)
        target_sources(${target} PRIVATE ${source})
    endforeach()
endfunction()
