#!/bin/bash
# Builds the servers, the command line tool and the integration tests with AddressSanitizer and UBSan, and runs those
# tests. The build folder is that of determinism.other_build, so most objects are compiled once for both.
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/../.."
preset=asan
! command -v clang++ >/dev/null || preset=clang-asan
log=build/$preset.log
mkdir -p build
if ! { cmake --preset $preset -DQUERN_UNITY=ON && ninja -C build/$preset -j "$(nproc)" test_integration; } >$log 2>&1; then
    grep -E 'FAILED|error:|CMake Error' $log | head
    echo "$preset does not build; the log is $log"
    exit 1
fi

# A server's report must fail the run even if no test looks at that server's exit status.
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
status=0
ASAN_OPTIONS=log_path=$reports/asan UBSAN_OPTIONS=log_path=$reports/ubsan:print_stacktrace=1 \
    ctest --test-dir build/$preset -R '^integration\.' -j2 --output-on-failure --no-tests=error || status=1
for report in "$reports"/*; do
    [ -e "$report" ] || continue
    head -n 60 "$report"
    status=1
done
exit $status
