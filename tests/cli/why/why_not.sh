#!/bin/sh
# drd why not, and the first question about a stall.
# long: it builds a Raft server with several bugs
# needs: go kv_client raftkv
tests=$(cd "$(dirname "$0")/../.." && pwd)
. "$(dirname "$0")/../lib.sh"
[ -x "$1/drd_machine" ] || exit 77

why() { expect 0 "$drd" why run.drd "$@"; }

# ---- fields and places, in a shared library ----
cp "$tests"/cli/why/why_not/* .
cc -O2 -g -shared -fPIC -o libtally.so tally.c
cc -o tally "$PWD/libtally.so"
expect 0 "$drd" record -o run.drd -- ./tally

why not t.winner
says 'has been 0 since its start. tally.c:30 would change it'
says ' 1 tally.c:25, in has_quorum, turned away 4 times.*votes = 4.* 2 tally.c:46.*skips tally.c:47'
lacks spoil
why not phase=elected
says 'has been COUNTING .* tally.c:31 would set it'
lacks tally.c:42
why not phase=counting
says 'It did happen'
why not highest
says 'ran 3 times, and stored the old value'
why not quorum
says 'no statement that sets it'
why not tally.c:43
says 'last ran tally.c:43 .* 1 tally.c:42, in count, turned away 3 times'
why not 1
says 'phase has been COUNTING'
refuse 5 '*no field or function nothing*' "$drd" why run.drd not nothing
refuse 5 '*no code at tally.c:2;*' "$drd" why run.drd not tally.c:2
refuse 5 '*did not see tally.c:30 run from tally#1@* to tally#1@*' "$drd" why run.drd tally.c:30
refuse 129 '*FIELD=VALUE*' "$drd" why run.drd not phase=

expect 0 "$drd" pack run.drd -o packed.drd
rm tally libtally.so run.drd
expect 0 "$drd" why packed.drd not announce
says 'has not run announce since its start. 1 tally.c:25'

# ---- Go without DWARF: a wake-up without a value, and a statement that leaves its loop ----
if command -v go >/dev/null; then
    CGO_ENABLED=0 go build -ldflags=-w -o signal signal.go
    expect 0 "$drd" record -o run.drd -- ./signal
    why not woken=true
    says ' 1 signal.go:15, .* turned away 3 times.*signal.go:26 waits for w.wake'
    why not end
    says ' 1 signal.go:29, .* turned away 3 times'

    # Two nodes that a test steps by hand. The leader stops committing at index LIMIT.
    for limit in 2 99; do
        sed "s/i < 2;/i < 15;/; s/r.committed = m.Index/if m.Index <= $limit { & }/" "$tests/nodes/probed/stepped.go" >stepped.go
        printf 'package main\nimport "testing"\nfunc TestIt(t *testing.T) {\nmain()\nt.Fatal("wrong")\n}\n' >stepped_test.go
        CGO_ENABLED=0 go test -c -vet=off -ldflags=-w -o stepped stepped.go stepped_test.go
        rm run.drd
        expect 1 "$drd" record -o run.drd -- ./stepped
        why
        case $limit in
        2) says 'commit index has been 2 .* 1 stepped.go:68, .* turned away 13 times' ;;
        *) lacks 'turned away' ;;
        esac
    done
fi

# ---- stalls ----
raftkv=$tests/nodes/raftkv
compile() { cc -Og -g -D_GNU_SOURCE -DRAFTKV_CORRECT -I"$tests/../include" -I"$raftkv" "$@"; }
compile -c "$raftkv"/*.c
ar rc raftkv.a ./*.o
cat >cluster.sh <<'END'
for id; do
    DRD_NODE=n$id ./raftkv --id $id --dir n$id --members 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003 \
        --client-port 710$id --heartbeat 300 &
    nodes="$nodes $!"
done
sleep 7
kill -9 $nodes
exit 1
END

# stall FILE EDIT NODE...
stall() {
    sed "$2" "$raftkv/$1" >"$1"
    compile -o raftkv "$1" raftkv.a -luv
    shift 2
    rm -f run.drd
    expect 1 "$drd" simulate --seed 1 -o run.drd -- sh cluster.sh "$@"
    why
}

stall replication.c 's/if (n <= raft.commit)/if (n <= raft.commit + 2)/' 1 2 3
says 'commit has been 0 since its start.* would raise it. 1 replication.c:[0-9]*, in commit_advance, turned away'
lacks 'switch'
leader=$(head -c 2 out)
why not "$leader" RequestVote
says "$leader has sent no RequestVote since $leader@.* election.c:[0-9]* would send it"

stall election.c 's/term && m->last_log_index >= last/term \&\& m->last_log_index > last/' 1 2 3
says 'refused its vote .* election.c:[0-9]*, in is_up_to_date'

stall election.c '' 1
says 'No leader .* no branch to show'
lacks 'turned away'
leave
