#!/bin/bash
# What each command of `./quern` installs, builds and runs. Its tools are stand-ins that note how they were called.
set -eu

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
mkdir -p tools checkout/tests/{launcher,lint,unit/raft} checkout/build/dev/bin
cp -r "$root/quern" "$root/.ci" "$root/CMakePresets.json" checkout
echo 'import sys; print("stages", *sys.argv[1:])' >checkout/tests/launcher/full_tier.py
echo 'print("flake8")' >checkout/tests/lint/lint.py
for tool in tools/{apt-get,cmake,dpkg-query,ninja} checkout/tests/launcher/run_tests.sh \
    checkout/build/dev/bin/{quern,quern-sim,quern-sim-planted,test_raft}; do
    printf '#!/bin/bash\necho "%s $*" >>"%s/calls"\n' "${tool##*/}" "$folder" >"$tool"
    chmod +x "$tool"
done
printf '#!/bin/sh\necho 0\n' >tools/id
printf '#!/bin/sh\necho 15\n' >tools/c++
printf '#!/bin/sh\necho system/raft/core.cc\n' >tools/git
chmod +x tools/*
export PATH=$folder/tools:$PATH
unset CXX

fail() {
    printf '%s\n%s\n' "$1" "$(cat calls)"
    exit 1
}
run() {
    : >calls
    checkout/quern "$@" 2>said
}
did() { grep -qE -- "$1" calls || fail "missing: $1"; }
did_not() { ! grep -qE -- "$1" calls || fail "unexpected: $1"; }

run dev --nodes 1
did '^cmake .*--preset dev -DBUILD_TESTING=OFF -DQUERN_WERROR=OFF'
did '^quern dev --nodes 1$'
did_not '^apt-get install .*(gtest|rapidcheck|benchmark)'
grep -qx system/raft/core.cc checkout/build/dev/edited_files || fail "the edited file is not noted"

run sim replay 7
did '^ninja .* -j [0-9]+ quern-sim$'
did '^quern-sim replay 7$'
run sim run --no-canary
did_not planted
run sim run --seeds 1..5
did '^ninja .* -j [0-9]+ quern-sim quern-sim-planted$'
did '^quern-sim run --seeds 1..5$'
run sim replay 1 --bug ack_before_sync
did '^quern-sim-planted replay 1 --bug ack_before_sync$'
run sim run --help
did_not planted
run sim
did '^quern-sim --help$'
[[ $(run --help) == *"./quern sim ARGS"* ]] || fail "the help lacks ./quern sim"

run build
did '^cmake .*--preset release -DBUILD_TESTING=OFF'
did '^ninja .*/build/release -j [0-9]+ quern quernd quern_client_archive$'
did_not '^quern '

run test -R raft
did '^cmake .*--preset dev -DBUILD_TESTING=ON'
did '^apt-get install .*python3-boto3'
did_not '^apt-get install .*(flake8|clang)'
did '^run_tests.sh .*/build/dev .* -R raft$'
did_not '^apt-get install .*(chromium|prometheus|awscli|valgrind|libclang-rt)'
! grep -q core.cc checkout/build/dev/edited_files || fail "a tier does not build the batches of CI"

run lint >linted
did_not '^apt-get install .* git( |$)'
mkdir checkout/.git
run lint >linted
rmdir checkout/.git
did '^apt-get install .* git( |$)'
did '^apt-get install .*flake8'
did '^ninja .*/build/lint -j [0-9]+ lint_inputs$'
did '^run_tests.sh .*/build/lint .* -R .tidy'
grep -q flake8 linted || fail "the linters did not run"
cp checkout/tests/lint/lint.py clean.py
echo 'import sys; sys.exit("--packages" not in sys.argv)' >checkout/tests/lint/lint.py
if run lint; then fail "a finding does not fail the command"; fi
if checkout/.ci/run 2>said; then fail "a finding does not fail CI"; fi
run lint tidy
echo 'import sys; sys.exit(0 if "--packages" in sys.argv else 77)' >checkout/tests/lint/lint.py
[[ $(checkout/.ci/run 2>said) == "skipped: the linters"* ]] || fail "CI does not show the skip"
mv clean.py checkout/tests/lint/lint.py
# shellcheck disable=SC2016
echo '[[ $* != *"build/$FAILING "* ]]' >>checkout/tests/launcher/run_tests.sh
if FAILING=lint run lint >linted; then fail "a broken rule does not fail the command"; fi
if FAILING=dev run test; then fail "a failed test does not fail the command"; fi
if FAILING=dev checkout/.ci/run >linted 2>said; then fail "a failed test does not fail CI"; fi

run test raft --gtest_filter=A
did '^ninja .* -j [0-9]+ test_raft$'
did '^test_raft .*--gtest_filter=A$'

if run test rafts; then fail "an unknown module is accepted"; fi
grep -q 'those with unit tests are: raft$' said || fail "$(cat said)"

[ "$(run test --full)" = "stages" ] || fail "the full tier does not run in stages"
did '^apt-get install .*chromium'
did_not '^apt-get install .*debootstrap'
[ "$(run test --full clang --again)" = "stages clang --again" ] || fail "the stage is not passed on"
[ "$(run test --slow)" = "stages slow" ] || fail "--slow is not a stage"
did '^apt-get install .*debootstrap'
run build --preset asan test_os
did '^cmake .*--preset asan -DBUILD_TESTING=ON'
did_not '^apt-get install .*chromium'
did '^ninja .*/build/asan -j [0-9]+ test_os$'

run test -R clients --full
did '^run_tests.sh .*/build/release .* -R clients$'
for mistake in 'test --full raft -j4' 'test --again' 'lint --fix' 'format --dry-run' 'build --preset none' 'test -j4 raft' 'test --ful' 'test -full' 'test raft --full' 'package --imgae' \
    'build quernd'; do
    read -ra words <<<"$mistake"
    if run "${words[@]}"; then fail "$mistake is accepted"; fi
    did_not '^ninja'
done
[[ $(run help lint) == *"./quern lint LINTER"* ]] || fail "no help on lint"
help=$(run test --full --help)
[[ $help == *"./quern test --slow"* ]] || fail "no help"
did_not '^(ninja|apt-get)'
run test -j4 --timeout 9 -V
did '^run_tests.sh .* -j4 --timeout 9 -V$'

run test --slow -R Systemd
did '^apt-get install .*debootstrap'
did '^run_tests.sh .*/build/release .* -C slow -L slow -R Systemd$'
