#!/bin/sh
# From a clean checkout to an explained failure, on a bare Debian 12 or 13: installs what is missing (and says what), builds
# DRD, and takes the first steps of the README in a copy of its example: record, replay and explain.
#   sh docs/quickstart.sh        BUILD=DIRECTORY puts the build elsewhere than build/
set -eu
cd "$(dirname "$0")/.."
. tests/lib/packages.sh
. tests/lib/build.sh

build=${BUILD:-build}
unset DRD_STORE

say() {
    printf '\n# %s\n' "$*"
}

# try STATUSES HEADING COMMAND...: runs the command, and prints its output up to the heading, or all of it if that is "".
# An exit status that is not listed ends the script.
try() {
    wanted=$1 heading=$2 status=0
    shift 2
    echo "\$ $*"
    output=$("$@" 2>&1) || status=$?
    if ! echo "$wanted" | grep -qw "$status"; then
        printf '%s\n' "$output" "quickstart: $* exited with status $status, not $wanted"
        exit 1
    fi
    [ -z "$heading" ] || output=$(printf '%s\n' "$output" | sed "/^$heading/,\$d")
    [ -z "$output" ] || printf '%s\n' "$output"
}

say "Install packages, and build DRD in $build"
packages_need $PACKAGES_BUILD golang-go # Go is for docs/examples
build_configure "$build" ON
build_targets "$build" drd
build=$(cd "$build" && pwd)
PATH=$build:$PATH

say "Check this machine"
try 0 'System calls' drd doctor

example=$(mktemp -d "${TMPDIR:-/tmp}/drd-quickstart.XXXXXX")
cp docs/examples/raft/*.go docs/examples/raft/go.mod "$example"
cd "$example"
mkdir .drd

say "Record a test of three Raft nodes. It fails only sometimes."
try 0 '' go test -c
try 1 '' drd record --runs 40 --jobs 8 -- ./raft.test

say "Replay the failure from the recording alone"
try 0 '' drd replay

say "To continue with step 3 of the README in your shell, type:"
echo "export PATH=\"$build:\$PATH\"; cd \"$example\""

# On arm64 or without ptrace, DRD cannot read the nodes' state. It then names only the failed check, and exits with 2.
say "Explain the failure"
try '1 or 2' VERDICT drd explain
