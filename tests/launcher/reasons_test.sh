#!/bin/bash
# run_tests.sh names what was skipped with its reason and what failed with its last words, and ends
# as ctest does, in words and status.
set -eu

run_tests=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)/run_tests.sh
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/CTestTestfile.cmake" <<'EOF'
add_test(good echo fine)
add_test(script sh -c "echo 'skipped: no valgrind here'; exit 77")
set_tests_properties(script PROPERTIES SKIP_RETURN_CODE 77)
add_test(gtest printf "/a_test.cc:3: Skipped\\nno packet filter\\n\\n[  SKIPPED ] A.b (0 ms)\\n")
set_tests_properties(gtest PROPERTIES SKIP_REGULAR_EXPRESSION "\\[  SKIPPED \\]")
add_test(unittest sh -c "echo 'OK (skipped=1)'")
add_test(partly sh -c "echo 'skipped: power_loss: no FUSE'; echo the rest was good")
EOF
expect() { grep -qxF -- "$1" <<<"$told" || { printf 'missing: %s\n%s\n' "$1" "$told" && exit 1; }; }

told=$("$run_tests" "$folder")
expect 'skipped: script: no valgrind here'
expect 'skipped: gtest: no packet filter'
expect 'skipped: unittest: some of its cases'
expect 'skipped: partly: power_loss: no FUSE'
[ "$(grep -c '^skipped: ' <<<"$told")" = 4 ]
summary=$(sed -n '/tests passed/,$p' <<<"$told")
[[ $summary == "100% tests passed, 0 tests failed out of 5"* ]]
[[ $summary != *"skipped: "* ]]

[[ $told != *"failed: "* ]]

echo 'add_test(bad sh -c "seq 30; false")' >>"$folder/CTestTestfile.cmake"
! told=$("$run_tests" "$folder" 2>&1)
expect '83% tests passed, 1 tests failed out of 6'
expect 'failed: bad: 30'
[ "$(grep -c '^failed: ' <<<"$told")" = 20 ]

cat >>"$folder/CTestTestfile.cmake" <<'EOF'
add_test(worded echo other words)
set_tests_properties(worded PROPERTIES PASS_REGULAR_EXPRESSION caught)
EOF
! told=$("$run_tests" "$folder" 2>&1)
expect 'failed: worded: other words'
