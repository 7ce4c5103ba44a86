#!/bin/sh
# drd explain names some of the bugs of tests/bench/mutants, and accuses no healthy cluster in the same scenes.
# The mutants of etcd are left to the benchmark: building etcd takes too long.
# long: builds hashicorp/raft and simulates eight clusters
# needs: go hashicorp pysyncobj
set -eu
. "$(dirname "$0")/lib.sh"
grep -q '^VERSION_CODENAME=bookworm' /etc/os-release || skip "the edits are for the libraries of Debian 12"

python3 "$cluster/../bench/mutants/run.py" "$build" \
    h-last-term-is-current h-snapshot-at-log-end h-tail-stays-on-disk p-votes-twice p-leader-stays \
    h-healthy-tail_in_snapshot h-healthy-tail_restart p-healthy-split_vote
