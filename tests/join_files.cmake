# cmake -DROOT=… -DSOURCES=… -DOUTPUT=… -P join_files.cmake
#
# Writes files of tests into one. The unnamed namespace of each is wrapped in a namespace of its own, so that two files
# may use the same names. Messages of the compiler and of tests name the lines of the sources.
set(whole "")
foreach(source ${SOURCES})
    file(READ ${source} text)
    file(RELATIVE_PATH path ${ROOT} ${source})
    get_filename_component(name ${source} NAME_WE)
    string(REPLACE "\nnamespace {\n" "\nnamespace ${name} { namespace {\n" text "${text}")
    string(REPLACE "\n}  // namespace\n" "\n} }\n" text "${text}")
    string(APPEND whole "#line 1 \"${path}\"\n${text}")
endforeach()
file(WRITE ${OUTPUT} "${whole}")
