#!/bin/sh
# Correct use of etcd and of its Raft library is not accused: the scenes of tests/nodes/scenes/etcd_*scenes.go.
# long: builds etcd's client and plays twelve scenes
set -eu
. "$(dirname "$0")/lib.sh"
sources=$cluster/..
. "$cluster/workload/scenes.sh"
begin
scenes_judge etcd force-new-cluster grow learner maintenance pre-vote refused-change rejoin loss-by-force \
    library-async library-joint library-late-apply library-segments
