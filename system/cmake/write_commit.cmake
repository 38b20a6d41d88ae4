# A script that writes OUTPUT, which defines the commit of the tree SOURCE, and OUTPUT.d, which lists the files that
# change with the commit. OUTPUT is not touched if it is up to date.
#
# `git archive` writes the commit into archived_commit.txt. A checkout has a placeholder there, and git is asked.
set(inputs ${SOURCE}/system/cmake/archived_commit.txt)
file(STRINGS ${inputs} commit REGEX "^[0-9a-f]+$")

function(ask_git result)
    execute_process(COMMAND git -C ${SOURCE} ${ARGN} OUTPUT_VARIABLE output OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    set(${result} "${output}" PARENT_SCOPE)
endfunction()

# A copy inside another project's repository must not report that project's commit.
if(NOT commit AND EXISTS ${SOURCE}/.git)
    ask_git(commit rev-parse --verify --quiet HEAD)
    ask_git(branch symbolic-ref --quiet HEAD)
    # A packed branch has no file until its next commit, so its folder is watched.
    get_filename_component(branches "${branch}" DIRECTORY)
    foreach(name HEAD logs/HEAD ${branches})
        ask_git(path rev-parse --git-path ${name})
        get_filename_component(path "${path}" ABSOLUTE BASE_DIR ${SOURCE})
        if(commit AND EXISTS ${path})
            list(APPEND inputs ${path})
        endif()
    endforeach()
endif()
if(NOT commit)
    set(commit unknown)
endif()
string(SUBSTRING ${commit} 0 12 commit)

file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT [[
// Made by system/cmake/write_commit.cmake.
#include "system/base/version.h"
const char* const quern::program_commit = "@commit@";
const char* const quern::program_version_and_commit = "@VERSION@ (commit @commit@)";
]])
set(rule ${OUTPUT}: ${inputs})
list(TRANSFORM rule REPLACE " " "\\\\ ")
list(JOIN rule " " rule)
file(WRITE ${OUTPUT}.d "${rule}\n")
