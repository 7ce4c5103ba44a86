#!/bin/sh
# From a clean checkout to an explained failure, on a bare Debian 12 or 13: installs what is missing (and says what), builds
# DRD, records three Raft servers of which one commits as Figure 8 of the Raft paper warns, replays every process, and
# explains it.
#   sh docs/quickstart.sh        BUILD=DIRECTORY puts the build elsewhere than build/
set -eu
cd "$(dirname "$0")/.."
. tests/lib/packages.sh
. tests/lib/build.sh

build=${BUILD:-build}
runs=$(mktemp -d "${TMPDIR:-/tmp}/drd-quickstart.XXXXXX")
export DRD_STORE="$runs" DRD_PAGER=cat

say() {
    printf '\n# %s\n' "$*"
}

# try STATUS HEADING COMMAND...: runs the command, and prints its output up to the heading, or all of it if that is "".
# Any other exit status ends the script.
try() {
    wanted=$1 heading=$2 status=0
    shift 2
    echo "\$ $*"
    output=$("$@" 2>&1) || status=$?
    if [ "$status" -ne "$wanted" ]; then
        printf '%s\n' "$output" "quickstart: $* exited with status $status, not $wanted"
        exit 1
    fi
    [ -z "$heading" ] || output=$(printf '%s\n' "$output" | sed "/^$heading/,\$d")
    printf '%s\n' "$output"
}

say "Install packages, and build DRD in $build"
packages_need $PACKAGES_BUILD golang-go # Go is for docs/examples
build_configure "$build" ON
build_targets "$build" drd raftkv kv_client
build=$(cd "$build" && pwd)
PATH=$build:$PATH
export PATH DRD_BUILD="$build"

say "Check this machine"
try 0 'System calls' drd doctor

say "Record a test of three Raft servers. It fails, because their state machines differ."
try 1 '' drd record -- sh tests/cluster/raftkv/T07a.sh

say "List what was recorded"
try 0 'EVENTS BY KIND' drd show

say "Replay every process from the recording alone: no network, no disk, no clock"
try 0 '' drd replay @

say "To use this build and this run in your shell, type:"
echo "export PATH=\"$build:\$PATH\" DRD_STORE=\"$runs\""

say "Explain the failure. This is the first screen; the command prints more."
try 1 VERDICT drd explain @
