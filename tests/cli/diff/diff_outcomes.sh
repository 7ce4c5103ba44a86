#!/bin/sh
# drd diff says how each run ended, whether the outcomes differ, and how the runs were made.
#   diff_outcomes.sh BUILD SCRATCH
# long: a pair of runs for each outcome
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77

cat >p.c <<'END'
#include <assert.h>
#include <err.h>
#include <stdio.h>
#include <unistd.h>
int main(int count, char **word)
{
    switch (*word[1]) {
    case 'a': assert(count == 7);
    case 'b': assert(count == 8);
    case 'c': assert(count == 8);
    case 's': *(volatile int *)0 = 1;
    case 'e': errx(3, "no leader");
    case 'p': return !puts("DRD ready\nDRD broken durable: a key was lost");
    case 'l': for (;;) sleep(1);
    }
}
END
mkdir old new
cc -g p.c -o old/p
sed -i '1i\\' p.c
cc -g p.c -o new/p
cp new/p renamed

# run NAME [OPTION]... COMMAND...
run() {
    name=$1
    shift
    rm -f "$name.drd"
    "$drd" simulate --seed 1 -o "$name.drd" "$@" >out 2>err || [ -e "$name.drd" ]
}

# differ A B [FILTER]: the outcomes differ, and the filter holds for the JSON.
differ() {
    expect 1 "$drd" diff --json "$1.drd" "$2.drd"
    [ "$(jq ".outcomes_differ and (${3-true})" out)" = true ] || wrong "$1 and $2: not ${3-different}"
}

# alike A B: neither the outcomes nor the inputs differ.
alike() { expect 0 "$drd" diff "$1.drd" "$2.drd"; }

run good old/p 0
run a old/p a
differ good a '.a.outcome == "passed" and .b.place == "p.c:8" and .builds == "same"'

# A moved line, another folder and another name are no other failure, and no other input.
run moved new/p a
alike a moved
differ good moved '.twins and .builds == "different" and .b.place == "p.c:9"'
run x sh -c 'old/p e; exit'
run y sh -c './renamed e; exit'
alike x y
differ good y '(.twins | not) and .builds == "different"'

# Another account is no cause. A variable that alone differs may be one.
(export HOME=/home/ci USER=ci && run elsewhere old/p a)
(export STRICT=1 && run strict old/p a)
expect 1 "$drd" diff a.drd elsewhere.drd
lacks 'HOME|USER'
says 'B [a-z]* in the same way.*Some variables differ'
expect 1 "$drd" diff a.drd strict.drd
has 'STRICT=1'

# One property is violated in both runs, but the nodes broke different rules.
cp "$(dirname "$0")"/../../../traces/T0[24].drd .
differ T02 T04
expect 1 "$drd" diff T02.drd T04.drd
lacks 'in the same way'

run b new/p b
run c new/p c
differ a b
differ b c
run x old/p s
run y old/p p
differ x y '.a.place == "p.c:11" and .b.outcome == "failed" and .b.message == "a key was lost"'
expect 0 "$drd" pack --redact -o redacted.drd a.drd
differ good redacted '.b.outcome == "failed" and .builds != "same"'
"$drd" diff --json a.drd redacted.drd >out 2>err || true
! grep -q '"outcomes_differ":true' out || wrong "a run differs from its redacted copy"

# A helper that only one run starts is no other build.
run x sh -c 'old/p 0; exit 1'
run y sh -c 'old/p 0; cat /dev/null; exit 2'
differ x y '.builds == "same"'

# The set of failed tests counts, and not their order. An old testify prints its own line first.
cat >tests.sh <<'END'
printf -- '--- FAIL: %s (0.00s)\n    require.go:157: \n        \tError Trace:\tkv_test.go:20\n        \tError:      \tShould be true\n' "$@"
exit 1
END
run x sh tests.sh TestA TestB
run y sh tests.sh TestB TestA
"$drd" diff --json x.drd y.drd >out 2>err || true
! grep -q '"outcomes_differ":true' out || wrong "the order of tests counts"
run y sh tests.sh TestA
differ x y '.a.place == "kv_test.go:20"'

# Only the plan's `limit` makes a long run a failure.
run limited --limit 5 env DRD_NODE=n1 old/p l
differ a limited '.b.outcome == "stopped"'
for step in 'end 2' 'at 2 kill n1' 'at 2 crash n1' 'limit 2'; do
    echo "$step" >plan
    run x --plan plan env DRD_NODE=n1 old/p l
    [ "$step" = 'limit 2' ] && outcome=failed || outcome=stopped
    differ a x ".b.outcome == \"$outcome\" and (.b.only_in_plan | length == 1)"
done
printf 'schedule 7\nsleep p.c:7 1 0.5\n' >plan
run x --plan plan old/p 0
differ a x '(.twins | not) and .b.only_in_plan == ["sleep p.c:7 1 0.5", "schedule 7"]'
"$drd" simulate --seed 2 --plan plan -o other.drd old/p 0 2>err
differ a other '(.twins | not) and .b.only_in_plan == ["sleep p.c:7 1 0.5"]'

# The faults that one model draws are no difference in the set-up.
run x --faults --limit 3 sh -c 'DRD_NODE=n1 old/p l & DRD_NODE=n2 old/p l & sleep 60'
run y --faults sh -c 'DRD_NODE=n1 old/p l & DRD_NODE=n2 old/p l & sleep 9'
[ "$(run_fact x.drd plan)" != "$(run_fact y.drd plan)" ] || wrong "the model drew the same faults"
differ x y '.twins and .a.only_in_plan + .b.only_in_plan == []'

# A run that stopped reading in the middle of a line had the same file.
seq 3000 >lines
run x dd if=lines of=/dev/null bs=5001 count=1
run y dd if=lines of=/dev/null bs=5001 count=9
expect 1 "$drd" diff x.drd y.drd
! grep -q 'read .*lines' out || wrong "a file that was read in part differs"

# Code that a runtime reads is a part of the build.
for file in Node.class node.py node.jar; do
    printf 'PK\1\2old\n' >old/$file
    printf 'PK\1\2new\n' >new/$file
    run x head old/$file
    run y head new/$file missing
    differ x y '.builds == "different"'
done
leave
