# cmake -DROOT=… -DSOURCES=… -DOUTPUT=… -P join_files.cmake
#
# Writes files of tests into one. Test files and fuzz targets reuse the names of their helpers, so each gets a namespace
# of its own. Messages of the compiler and of tests name the lines of the sources.
set(whole "")
foreach(source ${SOURCES})
    file(READ ${source} text)
    file(RELATIVE_PATH path ${ROOT} ${source})
    get_filename_component(name ${source} NAME_WE)
    string(REGEX MATCHALL "\nnamespace {\n" openings "${text}")
    list(LENGTH openings count)
    string(PREPEND text "#line 1 \"${path}\"\n")
    if(name MATCHES "^(.*)_fuzz$")
        # The includes come once more before the namespace. The entry point is registered for tests/fuzz/replay.cc.
        set(target ${CMAKE_MATCH_1})
        string(REGEX MATCHALL "\n#include [^\n;]*" includes "${text}")
        list(JOIN includes "" includes)
        string(REPLACE "extern \"C\" int LLVMFuzzerTestOneInput" "int run" text "${text}")
        set(text "${includes}\n#include \"tests/fuzz/replay.h\"\nnamespace ${name} {\n${text}")
        string(APPEND text "const bool added = quern::fuzz::targets().emplace(\"${target}\", run).second;\n}\n")
    elseif(name MATCHES "_test$" AND count EQUAL 1 AND text MATCHES "\n}  // namespace\n"
           AND NOT text MATCHES "\n}  // namespace\n.*\n[A-Za-z]")
        string(REPLACE "\nnamespace {\n" "\nnamespace ${name} { namespace {\n" text "${text}")
        string(REPLACE "\n}  // namespace\n" "\n} }\n" text "${text}")
    endif()
    string(APPEND whole "${text}")
endforeach()
file(WRITE ${OUTPUT} "${whole}")
