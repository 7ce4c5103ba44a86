#!/bin/sh
export DRD_NODE="${DRD_NODE:-$(uname -n)}"
exec drd record --keep failure -o "${RUNS:-/runs}/$DRD_NODE-$(date +%s).drd" -- "$@"
