#!/bin/sh
# A function that is newer than the elfutils of docs/install.md is called only below #if _ELFUTILS_PREREQ.
#   old_elfutils.sh BUILD SCRATCH
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"

# The dynamic symbols of libdw carry the version that introduced them.
readelf --dyn-syms -W "$drd" | sed -n 's/.* UND \([a-z0-9_]*\)@ELFUTILS_0\.\([0-9]*\).*/\1 \2/p' >functions
[ -s functions ] || { echo "drd is not linked to a shared libdw"; exit 77; }

# unguarded VERSION: prints the calls that do not build with elfutils 0.VERSION.
unguarded() {
    awk -v oldest="$1" '$2 > oldest' functions | while read -r function version; do
        grep -rlw "$function" "$root/src" | xargs -r awk -v call="(^|[^a-z_])${function}[(]" -v needed="$version" '
            FNR == 1 || /^#(else|endif)/ { guard = 0 }
            /^#if _ELFUTILS_PREREQ\(0, / { guard = $3 + 0 }
            $0 ~ call && guard < needed { print FILENAME ":" FNR ": needs elfutils 0." needed }'
    done
}

promised=$(sed -n 's/.* needs .*elfutils 0\.\([0-9]*\).*/\1/p' "$root/docs/install.md")
: >err
unguarded "${promised:?docs/install.md names no version of elfutils}" >out
[ ! -s out ] || wrong "calls without a guard"
unguarded 170 >out
[ -s out ] || wrong "the check accepts an elfutils that is too old"
leave
