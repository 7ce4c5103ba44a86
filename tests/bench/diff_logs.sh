#!/bin/sh
# Compares the first differing index and its nodes in `drd diff` with the logs that a small Raft really held.
#   diff_logs.sh [BUILD] [PAIRS] [FIRST]
# PAIRS with a failing run, and as many without (default: 100); the FIRST seed (default: 1); DRD names another drd.
set -eu
. "$(dirname "$0")/lib.sh"
machine
python3 -B "$bench/../cluster/own_raft/pairs.py" "$build" "${2:-100}" "${3:-1}"
