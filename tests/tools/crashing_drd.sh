#!/bin/sh
# Makes a copy of DRD that dies of SIGSEGV whenever it checks a run, for tests of what the commands then report.
#   crashing_drd.sh BUILD DIRECTORY [FUNCTION]    The copy is DIRECTORY/drd. It dies when it enters FUNCTION.
set -eu
build=$(realpath "$1") copy=$2 function=${3-raft_read}
mkdir -p "$copy"
for file in "$build"/drd_* "$build"/libdrd_*.so; do
    [ ! -f "$file" ] || ln -f "$file" "$copy" 2>/dev/null || cp "$file" "$copy"
done
cp "$build/drd" "$copy/drd"
offset=$(objdump -F --disassemble="$function" "$copy/drd" | sed -n "s/^[0-9a-f]* <$function> (File Offset: \(.*\)):/\1/p")
[ -n "$offset" ] || { echo "$build/drd has no function $function" >&2; exit 1; }
# Linux answers the instruction hlt with SIGSEGV.
printf '\364' | dd of="$copy/drd" bs=1 seek=$((offset)) conv=notrunc status=none
