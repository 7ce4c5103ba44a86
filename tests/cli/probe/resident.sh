#!/bin/sh
# A Go process that evaluates its probes itself gives the same facts as drd does with hooks (DRD_SLOW=resident) and with
# ptrace (DRD_SLOW=all). If it cannot, drd takes over.
#   resident.sh BUILD SCRATCH
# long: it needs Go
# needs: go probe_apply
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
apply=$1/tests/tools/probe_apply
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 has probes"; exit 77; }
command -v go >/dev/null || { echo "needs go"; exit 77; }
export GOFLAGS= GOTOOLCHAIN=local
unset DRD_SLOW

# simulate RUN PROGRAM [VARIABLE=VALUE...]: a secret in the caller's environment would keep the probes out of the process.
simulate() {
    run=$1 program=$2
    shift 2
    expect 0 env -i TMPDIR="$TMPDIR" DRD_SPOOL_BASE="$DRD_SPOOL_BASE" XDG_CACHE_HOME="$XDG_CACHE_HOME" "$@" \
        "$drd" simulate --plan held.plan -o "$run" -- "$program"
}

# same WHO RUN FILE: leaves the facts and notes in none.facts, and the run with them in none.drd.
same() {
    for slow in all resident none; do
        cp "$2" $slow.drd
        expect 0 env DRD_SLOW=$slow "$apply" $slow.drd "$3"
        by=drd
        [ $slow != none ] || by=$1
        grep -q "^[1-9] nodes, [0-9]* facts, by $by\$" out || wrong "$2, $3 and DRD_SLOW=$slow: not by $by"
        expect 0 "$drd" sql $slow.drd "SELECT process, hex(data) FROM derived UNION ALL
            SELECT key, value FROM fact WHERE key LIKE 'probes%'"
        mv out $slow.facts
        cmp -s all.facts $slow.facts || wrong "$2, $3 and DRD_SLOW=$slow: the facts differ"
    done
    [ "$(wc -c <none.facts)" -gt 300 ] || wrong "$2, $3: too few facts"
}

source=$here/../../nodes/probed/lab.go
go build -o lab "$source"
printf 'holds short 2\nlines all\ndelays 2\n' >held.plan
cat >lab.probes <<'END'
package main
versions 1
node n *Raft
    id      n.me
    lock    n.mu
    term    n.currentTerm
    vote    n.votedFor  if n.votedFor >= 0
    role    n.state
    leader  3
    log     n.log, 0
    entry   i, e.Term, e.Command
    commit  n.commitIndex
    members p.me  for p in n.peers  if p != nil
after new
at unlock
END
simulate good.drd ./lab
same 'the process' good.drd lab.probes

# The model finds the same in one pass as in two.
simulate bad.drd ./lab BUG=vote
same 'the process' bad.drd lab.probes
expect 1 "$drd" explain --json --no-passing --no-source none.drd
mv out one.json
expect 1 env DRD_SLOW=layout "$drd" explain --json --no-passing --no-source none.drd
cmp -s out one.json || wrong "the verdicts of one pass and of two differ"

# also FILE STATEMENT: the statement is executed when a node has answered a request of term 2.
also() {
    cat lab.probes - >"$1" <<END
after (*Raft).RequestVote(n *Raft, term, from, lastIndex, lastTerm int) (granted bool)
    $2  if term == 2
END
}

# A cluster is given up in the middle of the run, with a note.
also nil.probes 'apply n.log[1000].Term, 1'
same 'the process' good.drd nil.probes
grep -q 'could not be read: no such element' none.facts || wrong "the note is lost"

# The engine gives up: at the start for a number that it cannot parse, and later for memory that is not mapped.
also float.probes 'apply 1, 1 > 0.5'
same drd good.drd float.probes
also wild.probes 'apply n[1000000000000].me, 1'
same drd good.drd wild.probes
grep -q 'could not be read: unreadable memory' none.facts || wrong "the unreadable memory is not reported"

# The thread is held right after its first call of a probed function, so the shim has a breakpoint at the return address.
cp "$source" lab.go
cat >first.go <<'END'
package main

func idle() {}

func init() {
	Make(nil, 7, nil).adopt(1)
	idle()
}
END
go build -gcflags=-l -o lab-calls lab.go first.go
printf 'holds listed 1\nlines all\nhold 1 first.go:7 1 1 1000\n' >held.plan
simulate held.drd ./lab-calls
expect 0 "$drd" log held.drd --kind hold
printf 'after (*Raft).adopt(n *Raft, term int)\n    sample\n' | cat lab.probes - >adopt.probes
same 'the process' held.drd adopt.probes

# Only drd can mask secrets.
export API_TOKEN=a7Zq91LmXv03RtYu
simulate secret.drd ./lab-calls API_TOKEN=$API_TOKEN
same drd secret.drd lab.probes
leave
