#!/bin/sh
# The scenes that hashicorp_lawful.sh leaves out.
# long: they rarely fail when the scenes of hashicorp_lawful.sh pass
# needs: etcd etcd_go go hashicorp
set -eu
. "$(dirname "$0")/lib.sh"
sources=$cluster/..
. "$cluster/workload/scenes.sh"
begin
scenes_judge hashicorp compaction recover recover-all recover-behind suffrage
