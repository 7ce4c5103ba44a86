#!/bin/sh
# The check of a million client operations: linearizable histories on 1,000 keys, 50 and one. 1 write in 100 times out.
#   history.sh [BUILD]
set -eu
. "$(dirname "$0")/lib.sh"
machine
"$tools/history"
