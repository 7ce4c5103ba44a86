#!/bin/sh
# A run keeps the origins of its probed facts, so that questions need no further replay with probes.
# Each such replay stores its result, so a question that leaves the file as it was has used the stored origins.
#   why_origins.sh BUILD SCRATCH
# long: asks twelve questions, and each makes a graph
# needs: go run_sql
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
run_sql=$1/tests/tools/run_sql
mkdir .git

# spans RUN: prints the process, first event and last event of each stored span.
spans() {
    python3 -c 'import sqlite3, sys
run = sqlite3.connect(sys.argv[1])
if run.execute("SELECT 1 FROM sqlite_schema WHERE name = ?", ["probe_origins"]).fetchone():
    for row in run.execute("SELECT process, first, last FROM probe_origins ORDER BY 1, 2"):
        print(*row)' "$1"
}

# ask RUN WORD...: asks about the run under one name, and leaves the answer in `out`.
reader=
ask() {
    asked=$1
    shift
    mv "$asked" run.drd
    # shellcheck disable=SC2086
    expect 0 $reader "$drd" why --json run.drd "$@"
    mv run.drd "$asked"
}

# wanted RUN WORD...: keeps the answer that needs no stored origins.
wanted() {
    cp "$1" slow.drd
    shift
    reader='env DRD_SLOW=origins'
    ask slow.drd "$@"
    reader=
    jq -e '(.rows | length) + (.history.rows | length) > 0' out >/dev/null || wrong "drd why $*: no rows"
    mv out wanted
}

agrees() {
    ask "$@"
    cmp -s wanted out || wrong "drd why $*: differs from the answer with DRD_SLOW=origins"
}

# is_served RUN WORD...: gives the wanted answer, and does not change the run.
is_served() {
    cp "$1" before.drd
    agrees "$@"
    cmp -s before.drd "$1" || wrong "drd why $*: has changed the run"
}

# With LATER, the process has more events after the failure than a span covers.
mkdir raft
cat >raft/later_test.go <<'END'
package raft

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	status := m.Run()
	for i := 0; i < 60000 && os.Getenv("LATER") != ""; i++ {
		os.Getppid()
	}
	os.Exit(status)
}
END
(cd raft && sh "$here/../../lib/long_raft.sh" 0)

# simulate RUN [VARIABLE]: the environment has no other secret.
simulate() {
    expect 1 env -i TMPDIR="$TMPDIR" DRD_SPOOL_BASE="$DRD_SPOOL_BASE" XDG_CACHE_HOME="$XDG_CACHE_HOME" ${2:+"$2"} \
        "$drd" simulate --seed 1 -o "$1" -- raft/raft.test
}

# ---- The replay that finds the facts also stores their origins, but not in a search. ----

simulate fresh.drd
cp fresh.drd probed.drd
expect 0 "$drd" probe --guess probed.drd
mv out drd.probes
[ "$(spans probed.drd | cut -d ' ' -f 1,2)" = '1 0' ] || wrong "the probes stored $(spans probed.drd)"

cp fresh.drd searched.drd
expect 1 "$drd" triage --no-source searched.drd
[ -n "$(run_fact searched.drd probes)" ] && [ -z "$(spans searched.drd)" ] || wrong "triage stored origins, or no facts"

wanted searched.drd n2 votedFor
[ -z "$(spans slow.drd)" ] || wrong "DRD_SLOW=origins stored origins"

# A second replay may have to count the returns from a function. It is the last one.
agrees probed.drd n2 votedFor
is_served probed.drd n2 votedFor
expect 0 "$drd" fsck probed.drd
expect 0 "$drd" pack --redact -o redacted.drd probed.drd
[ -z "$(spans redacted.drd)" ] || wrong "a redacted run has origins"

# ---- A read-only run ----

cp searched.drd locked.drd
chmod 400 locked.drd
[ "$(id -u)" -ne 0 ] || reader='setpriv --bounding-set -dac_override'
agrees locked.drd n2 votedFor
reader=
cmp -s searched.drd locked.drd || wrong "a read-only run was changed"

# ---- Without usable origins, the first question stores them. ----

agrees searched.drd n2 votedFor
is_served searched.drd n2 votedFor

for damage in 'data = substr(data, 1, length(data) - 1)' "first = 'text', data = 7"; do
    cp probed.drd damaged.drd
    expect 0 "$run_sql" damaged.drd "UPDATE probe_origins SET $damage"
    cp damaged.drd unrepaired.drd
    agrees damaged.drd n2 votedFor
    ! cmp -s damaged.drd unrepaired.drd || wrong "origins with $damage were used"
done
is_served damaged.drd n2 votedFor

# ---- Other probes drop the origins. ----

sed -i '/^optional at .*Call/,$d' drd.probes
expect 1 "$drd" triage --no-source probed.drd
[ -z "$(spans probed.drd)" ] || wrong "the origins of another probe file remain"

# ---- An early failure: the replay for its origins ends long before the process. ----

simulate early.drd LATER=1
expect 0 "$drd" probe --file drd.probes early.drd
wanted early.drd
agrees early.drd
# shellcheck disable=SC2046
set -- $(spans early.drd)
[ $# = 6 ] && [ "$2" = 0 ] && [ "$3" -lt "$5" ] || wrong "an early failure has the spans $*"
is_served early.drd

# ---- A secret in the facts keeps their origins out of the file. Another secret does not. ----

export API_TOKEN=87654321
simulate secret.drd API_TOKEN=$API_TOKEN
expect 0 "$drd" probe --file drd.probes secret.drd
[ -n "$(spans secret.drd)" ] || wrong "an unused secret keeps the origins out"

sed -i 's/^ *id  *n.me$/& + 87654320/' drd.probes
expect 0 "$drd" probe --file drd.probes secret.drd
expect 0 "$drd" show --fields 'secret.drd@raft.test#1@1000'
[ -z "$(spans secret.drd)" ] || wrong "origins were stored although a node's id is a secret"
leave
