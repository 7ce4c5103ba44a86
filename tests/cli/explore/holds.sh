#!/bin/sh
# Holds: explore and record --chaos find a race, shrink names its line, the runs replay, and delays stay in their limit.
#   holds.sh BUILD SCRATCH
# long: its experiments need many reruns
# needs: gdb races
races=$(cd "$1" && pwd)/tests/nodes/races
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" DRD_PAGER= DEBUGINFOD_URLS=

says() {
    grep -q -- "$2" "$1" || wrong "does not say '$2'"
}

# ---- in the simulator
expect 0 "$drd" explore --runs 4 --chaos none -- "$races"
expect 0 "$drd" explore --runs 8 -- "$races" correct
expect 1 "$drd" explore --runs 40 --jobs 1 --chaos short --until failure -- "$races"
reproduce=$(sed -n 's/^ *REPRODUCE  drd //p' out)
expect 0 "$drd" replay @
expect 2 "$drd" explain
says out '^FAULTS     DRD delayed'
# shellcheck disable=SC2086
expect 134 "$drd" $reproduce
expect 0 "$drd" shrink --jobs 1
[ "$(grep -c '^hold ' out)" -eq 1 ] || wrong "not one hold is left"
expect 0 "$drd" replay @
expect 2 "$drd" explain
says out '^FAULTS     Fails when a thread is delayed at races.c:20, while another runs races.c:1[67]\.'
event=$(sed -n 's/^FAULTS.* \([^ ]*@[0-9]*\)$/\1/p' out)
expect 0 "$drd" show --frames "$event"
says out 'ticket_take.*races.c:20'

# A debugger finds a hold in a later iteration, with a breakpoint of its own on the same instruction.
cat >third.c <<'END'
#include <pthread.h>
static volatile int count, seen;
static void *looks(void *nothing) { seen = count; return nothing; }
int main(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, looks, NULL);
    for (int i = 0; i < 5; i++)
        count = i + 1;
    pthread_join(thread, NULL);
    return seen;
}
END
cc -g -O0 -pthread -o third third.c
printf 'hold 1 third.c:9 1 3 100000\n' >plan
seen=0
"$drd" simulate --plan plan -o third.drd -- ./third 2>err || seen=$?
[ "$seen" -eq 1 ] || [ "$seen" -eq 2 ] || wrong "the other thread saw $seen" # The line has one or two points.
expect 0 "$drd" replay third.drd
if command -v gdb >/dev/null; then
    "$drd" replay third.drd --gdb --gdb-args '-batch -ex "break third.c:9" -ex "ignore 1 9" -ex "break third.c:11" -ex c -ex "p seen"' >out 2>err || true
    says out "^.1 = $seen\$"
fi

# An update is lost inside one statement.
cat >count.c <<'END'
#include <pthread.h>
static int count;
static void *counts(void *nothing) { count++; return nothing; }
int main(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, counts, NULL), counts(NULL), pthread_join(thread, NULL);
    return count != 2;
}
END
cc -g -O0 -pthread -o count_up count.c
expect 1 "$drd" explore --runs 40 --jobs 1 --until failure -- ./count_up
expect 0 "$drd" replay @

# Without lines, threads are held at lock functions.
strip -o stripped "$races"
expect 1 "$drd" explore --runs 40 --jobs 1 --until failure -- ./stripped
expect 0 "$drd" replay @

# One second of work is delayed by at most the allowance and its share of the time.
for limit in short:1085 long:1300; do
    for seed in 1 2 3; do
        echo "holds ${limit%:*} $seed" >plan
        expect 0 "$drd" simulate --plan plan -o slow.drd -- "$races" slow
        [ "$(cat out)" -le "${limit#*:}" ] || wrong "$(cat plan): it took $(cat out) ms"
    done
done

for step in 'holds' 'holds often 1' 'holds short' 'hold 1' 'hold 1 a.c:1 1 1' 'hold 1 a.c:1 1 1 -5' 'hold 1 a.c:1 1 1 5 1 1'; do
    echo "$step" >plan
    refuse 129 'drd: plan: line 1: *' "$drd" simulate --plan plan -- true
done

# ---- in the recorder
expect 1 "$drd" record --chaos --until failure --runs 300 --jobs 2 -- "$races"
says out 'Assertion'
says err '^drd: failed in 1 of [0-9]* runs\{0,1\}; next: drd explain @$'
expect 0 "$drd" replay @
expect 0 "$drd" record --chaos --seed 5 --runs 3 -- "$races" correct
says err '^drd: no failure in 3 runs$'
expect 0 "$drd" replay @passed

# The count, the first failure's output, and its run.
expect 1 "$drd" record --runs 4 -o kept.drd -- sh -c 'echo >>count; wc -l <count; [ $(($(wc -l <count) % 2)) = 1 ]'
[ "$(cat out)" = 2 ] || wrong "not the output of the second run"
says err '^drd: failed in 2 of 4 runs'
expect 0 "$drd" replay kept.drd
[ -z "$(find . -name '*.drd-*')" ] || wrong "scratch files are left"

refuse 129 'drd: --seed needs --chaos*' "$drd" record --seed 1 -- true
refuse 129 'drd: --runs expects*' "$drd" record --runs 0 -- true
refuse 129 'drd: --jobs needs*' "$drd" record --jobs 2 -- true
refuse 127 'drd: no-such-program: command not found' "$drd" record --until failure -- no-such-program
leave
