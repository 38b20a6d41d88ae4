#!/bin/bash
# Builds a producer and a consumer that get the client through FetchContent, from a local git repository with this
# tree's files and without the libraries of tests and servers, and runs them against a cluster.
#
#     tests/install/fetch_test.sh BUILD COMPILER
set -euo pipefail

build=${1:?the folder that was built}
compiler=${2:?a C++ compiler}
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
scratch=$(mktemp -d "$build/fetch_test.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

git init --quiet --initial-branch main repository
cp -r "$here"/../../{CMakeLists.txt,proto,system} repository
git -C repository add .
git -C repository -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --quiet -m sources

cmake -S "$here/fetch" -B project -G Ninja -DQUERN_REPOSITORY="file://$scratch/repository" \
    -DCMAKE_CXX_COMPILER="$compiler" -DCMAKE_DISABLE_FIND_PACKAGE_{GTest,rapidcheck,benchmark,mimalloc}=ON
cmake --build project -j 2
grep -qx 'CMAKE_BUILD_TYPE:STRING=' project/CMakeCache.txt || { echo "Quern has changed the build type" && exit 1; }
"$here/send_and_receive.sh" "$build/bin/quern" project/producer project/consumer
