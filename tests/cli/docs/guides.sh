#!/bin/sh
# The commands of the guides that need only data directories.
#   guides.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/guide.inc"
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

mkdir traces
cp "$root/traces/T07.drd" traces/
follow 'docs/drd-autopsy.md#'

tar -xzf "$here/../autopsy/samples/samples.tar.gz" etcd-skipped
follow 'docs/drd-autopsy.md#Your own cluster' '/backup/a=>etcd-skipped/n1' '/backup/b=>etcd-skipped/n2' '/backup/c=>etcd-skipped/n3'
grep -q '^FILES  *The database of n1 differs' out || wrong "the autopsy finds no difference"
leave
