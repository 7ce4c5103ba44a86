#!/bin/sh
# Where DRD finds the lines of state, which of them it leaves out, and how the commands show them.
# long: a run for each source of lines
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
has() { grep -q -e "$1" out || wrong "no line matches '$1'"; }
lacks() { ! grep -e "$1" out || wrong "a line matches '$1'"; }
holds() { jq -e "$1" out >/dev/null || wrong "$scene: not true: $1"; }

# Node 1 commits "x" at index 2. Node 2 gets $SECOND there, and then commits it.
cat >node.sh <<'END'
say() { echo "12:00:01 INFO DRD state id=$id $*"; }
id=$1
eval "${2-}"
say term=1 role=F commit=1 log=1:a
sleep 0.1
[ "$id" = 1 ] || sleep 0.1
[ "$id" = 1 ] && role=L entry=2:x || role=F entry=$SECOND
say term=2 role=$role commit=1 log=1:a $entry
sleep 0.3
say term=2 role=$role commit=2 log=1:a $entry
END

# The terminal gets each line with a field after it, and a file gets it one line later as JSON, in two writes.
cat >logger.sh <<'END'
say() {
    echo "INFO DRD state id=$id $* node=$id"
    [ -z "${late-}" ] || { printf '{"msg":"[node number %s] ' "$id" && echo "$late\"}"; } >>"$id.log"
    late="DRD state id=$id $*"
}
say term=0 log=
END

# explained SECOND SCENE: SCENE runs the nodes by calling `nodes`.
explained() {
    scene=$2
    rm -f run.drd ./*.log
    expect 0 env SECOND="$1" "$drd" simulate --seed 1 -o run.drd -- \
        sh -c 'nodes() { for i in 1 2; do DRD_NODE=n$i sh node.sh $i "$@" & done; wait; }; '"$scene"
    "$drd" explain --no-source --json run.drd >out || true
}

for way in 'nodes' 'nodes >&2' 'nodes >>all.log; cat all.log; tail -c 20 all.log' 'nodes | sed "s/^/node | /"' \
    'nodes | while read -r line; do echo "$line"; done' 'all=$(nodes); echo "$all" | sort' \
    'nodes "say() { printf \"DRD state \"; printf \"%s \" id=\$id \"\$@\"; echo; }"' \
    'nodes "say() { echo DRD state id=\$id \$*; all=\"\${all-}DRD state id=\$id \$*\\n\"; }
        trap \"printf \\\"\\\$all\\\" >\$id.log\" EXIT"' \
    'nodes ". ./logger.sh"' \
    'nodes "trap \"printf \\\"DRD state id=\$id commit=1\\\"\" EXIT"'; do
    explained 2:x "$way"
    holds '.verdict.status == "none" and .cause.class == null and (.logs.seen | sort) == ["n1", "n2"]'
    holds 'all(.not_seen[]; contains("state line") | not)'
    explained 1:y "$way"
    holds '.verdict.index == 2 and .verdict.seen and .cause.node == "n2"'
done

explained 1:y 'nodes'
expect 1 "$drd" explain run.drd
has 'The state was printed here'
lacks 'DRD state'
expect 0 "$drd" log run.drd
has '^n1@.* appends "x" at 2'
lacks 'DRD state\|inferred'
expect 1 "$drd" diff run.drd:n1 run.drd:n2
expect 0 "$drd" pack --redact -o redacted.drd run.drd
expect 1 "$drd" explain --json redacted.drd
holds '.verdict.index == 2 and .cause.node == "n2"'
lacks '\\"y\\"'

explained 1:y 'nodes "[ \$id = 1 ] || { say term=soon; say term=soon; }"'
holds '.verdict.index == 2'
expect 1 "$drd" explain --no-source run.drd
has 'warning: DRD skipped 2 state lines of n2, first at n2@[0-9]*: term "soon" is not a number'
[ "$(grep -c soon out)" = 1 ] || wrong "not one warning"

# A pass needs the lines.
explained 2:x 'nodes "trap \"for i in 1 2 3; do say log=1:set x; done\" EXIT"'
holds '.verdict.status == "unknown"'
explained 2:x 'nodes "trap \"say log=1:set x\" EXIT"'
holds '.verdict.status == "unknown"'
explained 2:x 'nodes "[ \$id = 1 ] || say() { echo DRD state id=2 term=soon; }"'
holds '.verdict.status == "unknown"'

explained 2:x 'DRD_NODE=many sh -c "seq -f \"DRD state id=%g term=1 role=L\" 2001; :"'
holds '.verdict.status != "violated" and any(.not_seen[]; contains("more than 2,000 ids"))'

# Without members, the nodes that have voted are the voters, unless some process may be a node that prints nothing.
cat >alone.sh <<'END'
say() { echo "DRD state id=$1 term=1 vote=1 $2"; }
[ $1 = 2 ] || say 1 'role=leader log='
sleep 0.$1
[ $1 = 2 ] || { say 1 log=1:a && sleep 0.2 && say 1 commit=1; }
[ $1 = 1 ] || { say 2 log= && sleep 0.3 && say 2 log=; }
END
alone='for i in 1 2; do DRD_NODE=n$i sh alone.sh $i & done'
explained 2:x "$alone; wait"
holds 'tostring | contains("T09")'
explained 2:x "$alone; DRD_NODE=n3 sleep 1; wait"
holds 'tostring | contains("T09") | not'

explained 2:x 'cat node.sh; echo "DRD state id=%d term=%d"'
holds '.logs.seen == [] and all(.not_seen[]; contains("state line") | not)'
leave
