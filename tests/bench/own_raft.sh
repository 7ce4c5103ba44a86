#!/bin/sh
# Compares DRD's answers about a small Raft with the logs that its nodes really held.
#   own_raft.sh [BUILD] [RUNS] [FIRST] [--shapes]
# RUNS (default: 300); the FIRST seed (default: 1); DRD names another drd.
# With --shapes, the node and its log have varying C and C++ shapes, and DRD must guess their state.
# `python3 tests/cluster/own_raft/check.py --help` tells how to repeat one seed, and keep its run.
set -eu
. "$(dirname "$0")/lib.sh"
machine
first=${3:-1}
python3 -B "$bench/../cluster/own_raft/check.py" "$build" "$first-$((first + ${2:-300} - 1))" ${4:+"$4"}
