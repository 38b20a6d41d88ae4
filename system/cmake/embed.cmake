# quern_embed(TARGET NAMESPACE [GZIP] FILE...) puts files, given from the root of the tree, into a library. It defines
#     std::string_view NAMESPACE::embedded_file(std::string_view name);
# which takes a name without its folder, and returns an empty text for an unknown one. GZIP compresses each file.
function(quern_embed target space)
    cmake_parse_arguments(ARG GZIP "" "" ${ARGN})
    set(folder ${PROJECT_BINARY_DIR}/generated/${target})
    foreach(file ${ARG_UNPARSED_ARGUMENTS})
        get_filename_component(name ${file} NAME)
        string(MAKE_C_IDENTIFIER ${target}_${name} symbol)
        set(content ${PROJECT_SOURCE_DIR}/${file})
        if(ARG_GZIP)
            add_custom_command(OUTPUT ${folder}/${name}.gz DEPENDS ${content} VERBATIM COMMENT "Compressing ${name}"
                               COMMAND gzip -9nc ${content} > ${folder}/${name}.gz)
            set(content ${folder}/${name}.gz)
        endif()
        list(APPEND contents ${content})
        string(APPEND embedded_symbols "EMBED(${symbol}, \"${content}\")\n")
        string(APPEND embedded_cases "    if (name == \"${name}\") return {${symbol}, ${symbol}_end};\n")
    endforeach()
    file(CONFIGURE OUTPUT ${folder}/embedded.cc @ONLY CONTENT [[
// Made by system/cmake/embed.cmake.
#include <string_view>
#define EMBED(symbol, file) \
    asm(".pushsection .rodata\n" #symbol ":\n.incbin \"" file "\"\n" #symbol "_end:\n.popsection"); \
    extern "C" __attribute__((visibility("hidden"))) const char symbol[], symbol##_end[];
@embedded_symbols@
namespace @space@ {
std::string_view embedded_file(std::string_view name);
std::string_view embedded_file(std::string_view name) {
@embedded_cases@    return {};
}
}
]])
    # A library of its own, because ccache does not see the files that the assembler reads.
    add_library(${target}_embedded STATIC EXCLUDE_FROM_ALL ${folder}/embedded.cc)
    set_target_properties(${target}_embedded PROPERTIES CXX_COMPILER_LAUNCHER "")
    target_compile_options(${target}_embedded PRIVATE -fno-lto)
    set_source_files_properties(${folder}/embedded.cc PROPERTIES OBJECT_DEPENDS "${contents}")
    target_link_libraries(${target} PRIVATE ${target}_embedded)
endfunction()
