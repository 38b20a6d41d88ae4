#!/bin/bash
# `./quern` configures the build once, and again when a package was installed since: cmake looks for some that the
# build can do without. `./quern package` builds every target that is installed. The tools are stand-ins that note how
# they were called.
set -eu

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
mkdir "$folder/tools" "$folder/checkout"
cp "$root/quern" "$folder/checkout"
cd "$folder"
# Every package that is asked about is there, but for one.
cat >tools/dpkg-query <<'EOF'
#!/bin/bash
for package in "${@:3}"; do
    [ "$package" = libfuse3-dev ] && ! [ -e fuse_is_there ] || echo "ii $package"
done
EOF
cat >tools/cmake <<'EOF'
#!/bin/bash
echo configured >>calls
touch checkout/build/dev/build.ninja
EOF
cat >tools/ninja <<'EOF'
#!/bin/bash
printf '%s\n' "$@" >built
mkdir -p checkout/build/dev/bin
ln -sf /bin/true checkout/build/dev/bin/quern
EOF
chmod +x tools/*
export PATH=$folder/tools:$PATH

expect_configured() {
    checkout/quern dev
    local times
    times=$(wc -l <calls)
    [ "$times" = "$1" ] || { echo "configured $times times, not $1: $2" && exit 1; }
}
expect_configured 1 "the first time"
expect_configured 1 "nothing changed"
touch fuse_is_there
expect_configured 2 "a package came"
expect_configured 2 "nothing changed since"

mkdir -p checkout/system/cmake
ln -s /bin/echo checkout/system/cmake/package.sh
ln -s /bin/false checkout/system/cmake/guided_server.sh
! checkout/quern package 2>/dev/null || { echo "packages were made although the training failed" && exit 1; }
[[ $(checkout/quern package --no-profile) == */dist ]] || { echo "--no-profile does not pack the plain server" && exit 1; }
ln -sf /bin/true checkout/system/cmake/guided_server.sh
[[ $(checkout/quern package) == *SERVER=*/build/guided/bin/quernd ]] || { echo "the guided server is not packed" && exit 1; }
installed=$(sed -nE 's/^install\(TARGETS(( quern[a-z_-]*)+) .*/\1/p' "$root/system/cmake/install.cmake")
for target in ${installed:?}; do
    grep -qx "$target" built || { echo "./quern package does not build $target" && exit 1; }
done
