#!/bin/bash
# Runs the tests of a build and says, before ctest's own summary, what was skipped and why. ctest names only tests
# that did nothing at all, and no reasons. The last lines of tests that failed are repeated there, since a long log may
# be kept only in part.
#
#     tests/launcher/run_tests.sh BUILD [ARGUMENTS OF CTEST...]
#
# A reason is a line "skipped: …" that a test prints, or what GTEST_SKIP was given. Python's unittest gives none.
set -uo pipefail

build=${1:?the folder that was built}
shift

last_words_of_failed_tests() {
    awk '
        / Testing: / { name = $3; count = 0; taking = 0 }
        /^<end of output>$/ { taking = 0 }
        taking == 2 { lines[count++] = substr($0, 1, 200) }
        taking == 1 { taking = 2 }
        /^Output:$/ { taking = 1 }
        /^Test Fail(ed\.| Reason:)$/ && failed++ < 5 {
            for (i = count > 20 ? count - 20 : 0; i < count; ++i) print "failed: " name ": " lines[i]
        }
    ' "$build/Testing/Temporary/LastTest.log"
}

# The summary waits until ctest is done and its log is whole.
with_reasons() {
    local line summary=()
    while IFS= read -r line; do
        if [ ${#summary[@]} -eq 0 ] && ! [[ $line =~ ^[0-9]+%\ tests\ passed ]]; then
            printf '%s\n' "$line"
        else
            summary+=("$line")
        fi
    done
    [ ${#summary[@]} -eq 0 ] && return
    awk '
        / Testing: / { name = $3; next }
        sub(/^skipped: /, "") || reason { print "skipped: " name ": " $0 }
        /^OK \(skipped=/ { print "skipped: " name ": some of its cases" }
        { reason = /: Skipped$/ }
    ' "$build/Testing/Temporary/LastTest.log" | sort -u
    last_words_of_failed_tests
    printf '\n'
    printf '%s\n' "${summary[@]}"
}

ctest --test-dir "$build" "$@" | with_reasons
