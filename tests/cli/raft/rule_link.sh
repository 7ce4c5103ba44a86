#!/bin/sh
# A broken rule is the cause of a failed check only if the check read the value that the wrong decision wrote.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] || exit 77
mkdir .git
cat >vote.c <<'EOT'
#include <assert.h>
#include <string.h>
enum role { FOLLOWER, CANDIDATE, LEADER };
struct member { int id, term, vote, votes, peers[3]; enum role role; };
struct member all[3];
#define APART __attribute__((noipa))

APART static void role_set(struct member *m, enum role role) { m->role = role; }
APART static enum role role_of(const struct member *m) { return m->role; }
APART static void step_start(struct member *m, int id)
{
    *m = (struct member){id, .peers = {1, 2, 3}};
}
APART static void step_timeout(struct member *m)
{
    m->term++;
    m->vote = m->id;
    m->votes = 1;
    role_set(m, CANDIDATE);
}
APART static void step_count(struct member *m, int size)
{
    if (m->votes >= size / 2)
        role_set(m, LEADER);
}

int main(int argc, char **argv)
{
    for (int i = 0; i < 3; i++)
        step_start(&all[i], i + 1);
    step_timeout(&all[0]);
    step_count(&all[0], argc + 1);
    if (!strcmp(argv[1], "role"))
        assert(role_of(&all[0]) == CANDIDATE);
    if (!strcmp(argv[1], "term"))
        assert(role_of(&all[0]) == LEADER && all[0].term == 2);
    if (!strcmp(argv[1], "peer"))
        assert(role_of(&all[1]) == CANDIDATE);
    step_timeout(&all[0]);
    assert(role_of(&all[0]) == FOLLOWER);
}
EOT
cat >drd.probes <<'EOT'
node m *member
    id m.id
    term m.term
    vote m.vote  if m.vote != 0
    role m.role
    candidate 1
    leader 2
    members p  for p in m.peers
after step_start(m)
    born m
    sample
after step_timeout(m)
    sample
after step_count(m)
    sample
EOT

explain() {
    rm -f "$1.drd"
    ! "$drd" simulate --seed 1 -o "$1.drd" -- ./vote "$1" >out 2>err || wrong "$1 passes"
    "$drd" explain --no-passing "$1.drd" >out 2>err || true
}

for level in -O0 -O2; do
    cc -g $level -o vote vote.c
    explain role
    has '^error\[T02\]: '
    has 'in step_count'
    says 'the failed check read the value that this decision wrote'
    says 'Assertion .*CANDIDATE'
    lacks 'no link'
    for check in term peer later; do
        explain $check
        has '^also: rule T02 .* no link'
    done
done

# The run keeps the link, and the failure is still the test's.
rm vote
"$drd" explain --json role.drd >out || true
jq -e '.cause.class == "T02" and .cause.evidence == "seen"' out >/dev/null || wrong "JSON lacks the link"
"$drd" triage --json role.drd later.drd >out || true
jq -e '[.groups[].kind] | unique | length == 1' out >/dev/null || wrong "the link changes the kind of the failure"
leave
