#!/bin/sh
# Runs of the first release, whose shim came by LD_PRELOAD: they replay and are explained as then, though that shim is gone.
#   compat.sh BUILD SCRATCH
# tests/compat has a cluster that breaks State Machine Safety, recorded, simulated and redacted, and a pack of a program with
# threads, signals and children, made by the first release, too. It has the libc that all of them were recorded with.
runs=$(cd "$(dirname "$0")/../compat" && pwd)
. "$(dirname "$0")/lib.sh"

# skip_where WHY WORDS: the last command has failed for a reason that lies in this machine.
skip_where() {
    if grep -q "$2" out err; then
        echo "skipped: $1: $(cat out err)"
        exit 77
    fi
}

# Libraries of PACK are kept as those of each recorded run are, by their build-id: an upgrade has replaced libc since.
keep_libraries() {
    mkdir -p "$XDG_CACHE_HOME/drd/files"
    /usr/bin/python3 -c 'import ctypes, os, sqlite3, sys
zstd = ctypes.CDLL("libzstd.so.1")
zstd.ZSTD_decompress.argtypes = [ctypes.c_char_p, ctypes.c_size_t] * 2
for build_id, size, data in sqlite3.connect(sys.argv[1]).execute(
    "SELECT build_id, size, data FROM packed_file JOIN packed_object USING (digest, size) WHERE path LIKE \"/lib%\""
):
    content = ctypes.create_string_buffer(size)
    assert zstd.ZSTD_decompress(content, size, data, len(data)) == size
    with open(os.path.join(sys.argv[2], build_id), "wb") as file:
        file.write(content)' "$1" "$XDG_CACHE_HOME/drd/files"
    chmod 700 "$XDG_CACHE_HOME"/drd/files/*
}

export XDG_CACHE_HOME="$PWD/cache"
keep_libraries "$runs/threads.drd"
for name in cluster simulated threads; do
    cp "$runs/$name.drd" .
    expect 0 "$drd" pack -o "$name.pack.drd" "$name.drd" # the shim that recorded it is gone, and not missed
    "$drd" replay "$name.pack.drd" >out 2>err || {
        skip_where "a pack of then needs a mount namespace" "this machine refuses the mount namespace"
        skip_where "this kernel gives programs another stack" "the stack is not where it was"
        wrong "$name does not replay"
    }
    grep -q "identical to the end" out || wrong "$name is not identical"
done
expect 0 "$drd" replay --echo threads.drd # the first release packed it itself
grep -q "^child: forked 0x7ffff" out || wrong "the output of a child is another one"

# one fingerprint, which teams have in their known.txt
cp "$runs/redacted.drd" .
for name in cluster simulated redacted; do
    expect 1 "$drd" explain "$name.drd"
    grep -q "^CAUSE .* n2 voted for n3 in term 2, whose log ends at index 1 of term 1: .*T04" out || wrong "$name: another cause"
    grep -q "^SAME BUG .*:6a0ae8-T04$" out || wrong "$name: another fingerprint"
    grep -q "^SOURCE .* marked.c:205" out || wrong "$name: another source line"
done

# That line was kept in the runs. Of other events it is read in a replay, in which another library has the shim's place.
for run in cluster.drd simulated.pack.drd; do
    event=$("$drd" log $run | awk '/^n1@.* (write|sendto)/ { print $1; exit }')
    stack_has $run "$event" 'put_message.*marked.c:66'
done
leave
