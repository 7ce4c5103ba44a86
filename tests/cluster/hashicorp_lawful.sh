#!/bin/sh
# Correct use of hashicorp/raft is not accused: the scenes of tests/nodes/scenes/hashicorp_scenes.go.
# long: it runs clusters of real servers
# needs: etcd etcd_go go hashicorp
set -eu
. "$(dirname "$0")/lib.sh"
sources=$cluster/..
. "$cluster/workload/scenes.sh"
begin
scenes_judge hashicorp address grow reads rejoin restore snapshot-then-change loss-by-recover
