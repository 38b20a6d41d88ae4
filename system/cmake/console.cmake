# Packs the files of the console's page with gzip, and puts them into the library (system/console/page_files.h).
file(GLOB page_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/system/console/page/*)
set(packed_folder ${CMAKE_BINARY_DIR}/generated/console)
foreach(file ${page_files})
    get_filename_component(name ${file} NAME)
    string(MAKE_C_IDENTIFIER quern_page_${name} symbol)
    add_custom_command(OUTPUT ${packed_folder}/${name}.gz DEPENDS ${file} VERBATIM COMMENT "Packing ${name}"
                       COMMAND gzip -9nc ${file} > ${packed_folder}/${name}.gz)
    list(APPEND packed_files ${packed_folder}/${name}.gz)
    string(APPEND included "PACKED(${symbol}, \"${name}.gz\")\n")
    string(APPEND found "    if (name == \"${name}\") return {${symbol}, ${symbol}_end};\n")
endforeach()
file(CONFIGURE OUTPUT ${packed_folder}/page_files.cc @ONLY CONTENT [[
// Made by system/cmake/console.cmake.
#include "system/console/page_files.h"
#define PACKED(symbol, file) \
    asm(".pushsection .rodata\n" #symbol ":\n.incbin \"" file "\"\n" #symbol "_end:\n.popsection"); \
    extern "C" __attribute__((visibility("hidden"))) const char symbol[], symbol##_end[];
@included@
std::string_view quern::console::packed_file(std::string_view name) {
@found@    return {};
}
]])
# ccache does not see the files that the assembler reads.
add_library(quern_console_page STATIC ${packed_folder}/page_files.cc)
set_target_properties(quern_console_page PROPERTIES CXX_COMPILER_LAUNCHER "")
target_compile_options(quern_console_page PRIVATE -Wa,-I${packed_folder} -fno-lto)
set_source_files_properties(${packed_folder}/page_files.cc PROPERTIES OBJECT_DEPENDS "${packed_files}")
target_link_libraries(quern_console PRIVATE quern_console_page)
