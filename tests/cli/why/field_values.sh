#!/bin/sh
# Histories and fields have the values that random programs print. SEEDS="$(seq 20)" tries more programs.
#   field_values.sh BUILD SCRATCH
# long: it needs Go and Rust
# needs: cxx go rust
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] || exit 77
mkdir .git

for pair in c:cc cc:c++ go:go rs:rustc; do
    command -v "${pair#*:}" >/dev/null || continue
    # shellcheck disable=SC2086 # a list
    python3 "$here/../../nodes/fields/check.py" "$drd" "${pair%:*}" ${SEEDS:-1 2} || wrong "${pair%:*}"
done
leave
