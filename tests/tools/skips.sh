#!/bin/sh
# Fails if ctest skipped a test that the list does not name with a reason.
#   skips.sh LIST CTEST_OUTPUT
set -eu
awk -v list="$1" '
    FILENAME == list { if (NF > 1 && $1 !~ /^#/) allowed[$1] = 1; next }
    /^[ \t]*[0-9]+ - [^ ]+ \((Skipped|Disabled)\)/ && !($3 in allowed) {
        print "FAILED: " $3 " was skipped, and " list " does not list it. To see why: ctest -V -R " $3
        failed = 1
    }
    END { exit failed }' "$1" "$2"
