#!/bin/sh
# The commands of the guides that need only example runs, data directories and small programs.
#   guides.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
. "$here/guide.inc"
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

tar -xzf "$here/autopsy/samples.tar.gz" etcd-skipped
follow docs/drd-autopsy.md '/backup/a=>etcd-skipped/n1' '/backup/b=>etcd-skipped/n2' '/backup/c=>etcd-skipped/n3'
grep -q '^DATABASES  *The database of n1 differs' out || wrong "the autopsy finds no difference"

echo damaged >segment
echo "DRD_NODE=n1 sh -c 'read -r x <segment; echo \"fatal: cannot load segment\" >&2; exit 1' || exit 1" >test.sh
follow docs/node-does-not-start.md --headings

if [ "$(uname -m)" = x86_64 ]; then
    cc -g -pthread -o threads "$here/deadlocks/threads.c"
    follow docs/hangs.md --headings '--timeout 2s=>--timeout 5s'
fi
leave
