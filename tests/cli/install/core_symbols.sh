#!/bin/sh
# If two files of the static libraries define one name, the linker silently takes the first for all callers.
#   core_symbols.sh BUILD SCRATCH
set -eu
names=$(nm -P -g --defined-only "$1/libdrd_core.a" "$1/libdrd_cli.a" 2>/dev/null | awk '$2 ~ /^[BDRT]$/ { print $1 }' | sort)
echo "$names" | grep -qx store_open || { echo "libdrd_core.a has no symbols"; exit 1; }

twice=$(echo "$names" | uniq -d)
[ -z "$twice" ] || { printf 'These names are defined twice:\n%s\n' "$twice"; exit 1; }
