#!/bin/sh
# The shipped probe files fit the latest raft-rs, and the latest openraft 0.9. A release that no longer fits fails here.
#   probe_current_rust.sh BUILD SCRATCH [LIBRARY]...
# long: it downloads and builds two libraries
sources=$(cd "$(dirname "$0")/../nodes/current" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
[ -x /usr/bin/protoc ] || { echo "no protoc: see tests/lib/packages.sh" && exit 77; }
minor=$(cargo --version 2>/dev/null | cut -d . -f 2)
[ "${minor:-0}" -ge 85 ] || { echo "needs Rust 1.85 or later" && exit 77; }
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$1/cargo}"
. "$(dirname "$0")/lib.sh"
shift 2

for library in ${*:-raft-rs openraft}; do
    cp -r "$sources/$library" .
    cargo fetch --manifest-path "$library/Cargo.toml" >out 2>&1 || { echo "cannot download $library" && exit 77; }
    expect 0 cargo build --offline --manifest-path "$library/Cargo.toml"
    cp "$CARGO_TARGET_DIR/debug/node" "$library/"
    expect 0 "$drd" simulate -o "$library.drd" -- "$library/node"
    expect 0 "$drd" explain --json --no-passing --no-source "$library.drd"
    got=$(jq -r '[.verdict.status, .cause.class, .checked.nodes] | map(tostring) | join(" ")' out)
    [ "$got" = 'none null 3' ] || wrong "$library: $got"
    ! grep -q '\.probes:' out || wrong "$library: $(jq -r '.not_seen[0]' out)"
done
leave
