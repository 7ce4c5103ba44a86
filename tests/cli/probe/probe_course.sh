#!/bin/sh
# A guess on a Raft in the style of a course: votes from replies, messages, groups, and restarts.
# long: it builds its programs, and replays them for each case
# needs: go
sources=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"

scene() {
    scene=$1
    expect 0 "$drd" simulate -o "$scene.drd" -- ./course "$scene"
    expect 0 "$drd" probe --guess "$scene.drd"
    "$drd" explain --json --no-passing "$scene.drd" >out 2>err || true
}
shows() { [ "$(jq -c "$1" out)" = "$2" ] || wrong "$scene: $1 is $(jq -c "$1" out); wanted $2"; }
is_lawful() { shows '[.verdict.property, .cause.class, .rule_breaks, .also_seen]' '[null,null,[],[]]'; }
has_nodes() { shows '[.clusters[].nodes | length]' "$1"; }

CGO_ENABLED=0 go build -ldflags='-s -w' -o course "$sources/course.go"
grant=$(grep -n '// GRANT' "$sources/course.go" | cut -d : -f 1)

# A refusal that sets the field; a leader that loses its entry; a crashed node that runs on; a stopped one that answers.
scene lawful
is_lawful
has_nodes '[3]'
shows '.checked.messages' 64 # 6 votes and 10 AppendEntries, with both ends of the request and of the reply

scene twice
shows '[.cause.class, .cause.frames[0].line]' "[\"T01\",$grant]"

scene behind
shows '[.cause.class, .cause.certainty]' '["T04","known"]'
jq -r '"4:" + .fingerprint.value' out >known.txt

scene boasts
shows '[.verdict.status, .cause.class, .rule_breaks]' '["violated","T03",[]]'
expect 1 "$drd" simulate -o failed.drd -- sh -c './course boasts; exit 1'
expect 1 "$drd" triage --known known.txt failed.drd
grep -q '^KNOWN .*-T03' out || wrong "the line of earlier releases, which blamed the voter, does not count"

scene unsampled
is_lawful
expect 0 "$drd" probe --guess unsampled.drd
grep -q '^ *leader  *2$' out || wrong "the role of the first samples is taken for a follower's"

# The messages show the leaders if the file has no role, and show that a role is wrong.
sed 's/^\( *leader  *\)2$/\10/' out >wrong.probes
sed '/^ *\(role\|candidate\|leader\) /d' out >roleless.probes
"$drd" explain --json --no-passing --probes wrong.probes unsampled.drd >out 2>err || true
is_lawful
shows '.not_seen | any(contains("the guessed role is wrong"))' true
scene rivals
"$drd" explain --json --no-passing --probes roleless.probes rivals.drd >out 2>err || true
shows '[.verdict.status, .cause.class]' '["violated","T01"]'

scene groups
is_lawful
has_nodes '[3,3]'
shows '.checked.compared >= 6' true

scene second
shows '[.cause.class, .cause.frames[0].line]' "[\"T01\",$grant]"

scene mixed
is_lawful
shows '.not_seen | any(contains("cannot tell them apart"))' true

scene leaders
is_lawful
shows '.checked.terms' 5
expect 0 "$drd" probe --guess leaders.drd
grep -q '^ *leader  *2$' out || wrong "the role that restarted leaders load is taken for a follower's"

scene processes
is_lawful
has_nodes '[3]'
shows '.checked.compared >= 4' true

CGO_ENABLED=0 go build -ldflags='-s -w' -o course "$sources/stepped.go"
scene stepped
is_lawful
shows '.checked.messages' 12 # Each is reported once, although Step calls Tick.

# A test that makes up a state is not checked, and says so.
CGO_ENABLED=0 go test -c -vet=off -ldflags='-s -w' -o course "$sources/course.go" "$sources/course_test.go"
scene tests
is_lawful
shows '[.verdict.status, (.clusters | length)]' '["unknown",1]'
shows '[.not_seen[] | select(contains("makes up")) | split(":")[0]]' \
    '["TestGivenTerm","TestGivenLog","TestGivenRole","TestNoLeader","TestRows"]'

# This reply's first flag only says that the server runs.
sed -e 's/^\tVoteGranted bool/\tAccepted bool\n&/' -e 's/^\tlast := len(rf.log) - 1$/\treply.Accepted = true\n&/' \
    "$sources/course.go" >flags.go
CGO_ENABLED=0 go build -ldflags='-s -w' -o course flags.go
rm lawful.drd twice.drd
scene lawful
is_lawful
has_nodes '[3]'
scene twice
shows '[.verdict.status, .cause.class]' '["violated","T01"]'

# Here the names do not say which flag is the vote.
sed -i s/VoteGranted/Agreed/ flags.go
CGO_ENABLED=0 go build -ldflags='-s -w' -o course flags.go
rm lawful.drd
scene lawful
is_lawful
leave
