#!/bin/sh
# drd diff lists the changed functions that ran in the failed test: C, and all that git can lack.
# needs: git
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/diff_changes.inc"

mkdir "$scratch/a project" && cd "$scratch/a project"
git init -q .
mkdir 'the src'
cat >'the src/log.c' <<'END'
#define BATCH 4
int unused(int n)
{
    return n * 8;
}
static inline int first_index(int n)
{
    return n + 1;
}
int untaken(int n)
{
    if (n > 100) {
        n += 2;
        n *= 3;
    }
    return n;
}
void removed(void)
{
}
int commented(int n)
{
    return n * BATCH; /* before */
}
int acknowledged(volatile int *match, int stored)
{
    *match = first_index(stored);
    *match -= 1;
    return *match;
}
int reset(volatile int *match)
{
    return *match = 0;
}
int f1(int n) { return n + 10; }
int f2(int n) { return n + 20; }
int f3(int n) { return n + 30; }
int f4(int n) { return n + 40; }
END
cat >test.c <<'END'
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
int untaken(int), commented(int), acknowledged(int *, int), reset(int *), f1(int), f2(int), f3(int), f4(int);
static jmp_buf back;
static int match, line, forks;
static void fail(int at)
{
    line = at;
    if (getenv("CRASH"))
        *(volatile int *)0 = 0;
    if (!forks)
        longjmp(back, 1);
    fprintf(stderr, "test.c:%d: error: the index is wrong\n", line);
}
static void earlier(void) { acknowledged(&match, 1), f1(1), f2(1); }
static void later(void) { f3(1), f4(1); }
static void failing(void)
{
    f1(untaken(commented(1)));
    if (acknowledged(&match, 2) != 2)
        fail(__LINE__);
}
static void run(void (*test)(void))
{
    int status;
    if (forks && fork()) {
        wait(&status);
        line |= status;
        return;
    }
    if (!setjmp(back))
        test();
    reset(&match);
    if (forks)
        _exit(line != 0);
}
int main(int argc, char **argv)
{
    forks = argc > 1 && *argv[1] == 'f';
    if (argc > 1 && *argv[1] == 'a')
        return later(), earlier(), reset(&match), acknowledged(&match, 2) != 2;
    run(earlier), run(failing), run(later);
    if (line && !forks)
        printf("not ok 2 - failing #test.c:%d: the index is wrong\n", line);
    return line != 0;
}
END
# build OPTION...: the product is a shared library.
build() {
    cc "$@" -shared -fPIC -o liblog.so 'the src'/*.c
    cc -g -o test test.c -L. -llog -Wl,-rpath,"$PWD"
}
git update-index --add --cacheinfo 160000,1111111111111111111111111111111111111111,deps/queue
mkdir -p deps/queue
good=$(commit test.c 'the src')
build -g
expect 0 "$drd" record -o pass.drd -- ./test
GITHUB_SHA=$good expect 0 env DRD_STORE="$scratch/ci" "$drd" record --keep failure -- ./test

git mv 'the src/log.c' 'the src/raft log.c'
file='the src/raft log.c'
sed -i 's/n \* 8/n * 16/; s/n + 1;/1 + n;/; s/before/after/; /n \*= 3/d; /^void removed/,+2d' "$file"
sed -i 's/BATCH 4/BATCH 5/; s/match = 0/match = -1/; s/0; }/1; }/' "$file"
git update-index --cacheinfo 160000,2222222222222222222222222222222222222222,deps/queue
harmless=$(commit "$file")
build -g
expect 0 "$drd" record -o harmless.drd -- ./test
sed -i '/match -= 1/d' "$file"
faulty=$(commit "$file")
bad=$(commit)

# Earlier tests, later tests and the tear-down do not count, whether the harness jumps or forks.
for level in -O2 -O0; do
    build -g $level
    for harness in fork jump; do
        expect 1 "$drd" record -o fail.drd -- ./test $harness
        lists 'acknowledged first_index f1' pass.drd fail.drd
    done
done
json '.changed_functions == 9 and .only_failed_test and .submodules_left_out == ["deps/queue"]'
json ".ran[0] | .deleted and .line == 24 and .commit == \"$faulty\" and .file == \"$file\""
json ".ran[1] | (.deleted | not) and .line == 8 and .commit == \"$harmless\""
json ".files_with_untraced_changes == [\"$file\"] and .edited_in_bad_run == [] and .edited_in_good_run == []"
lists 'acknowledged first_index f1' fail.drd pass.drd
lists 'acknowledged first_index f1' "$good" fail.drd
lists acknowledged harmless.drd fail.drd
(cd "$scratch" && lists 'acknowledged first_index f1' 'a project/pass.drd' 'a project/fail.drd')

expect 1 "$drd" diff pass.drd fail.drd
says "9 functions changed between $(short "$good") and $(short "$bad"). In the failed test, changed lines of 3 ran\."
has "^  acknowledged  the src/raft log.c:24  test#1  deleted in $(short "$faulty")$"
has '^DRD left out the changed submodule deps/queue\.$'

CRASH=1 expect 139 "$drd" record -o crash.drd -- ./test
lists 'acknowledged first_index f1' "$good" crash.drd

# Without a test, the whole run counts.
expect 1 "$drd" record -o all.drd -- ./test all
expect 1 "$drd" diff "$good" all.drd
says 'Before the failure, changed lines of 7 ran\.'
has '^  and 2 more '
lacks '^  f3 '
expect 1 "$drd" diff -v all.drd "$good"
has '^  f3 '

# The command of triage needs no passing run.
GITHUB_SHA=$bad expect 1 env DRD_STORE="$scratch/ci" "$drd" record -- ./test
expect 1 "$drd" triage "$scratch/ci"
command=$(sed -n 's/^ *CHANGES *drd //p' out)
expect 1 sh -c "\"\$0\" $command" "$drd"
has '^  acknowledged '
expect 1 "$drd" triage --json "$scratch/ci"
jq -e ".groups[0].last_good_commit == \"$good\"" out >/dev/null || wrong "no last good commit"
expect 1 "$drd" triage pass.drd all.drd # Another command has passed.
lacks CHANGES

# No list without a new failure.
"$drd" diff pass.drd harmless.drd >out || true
lacks 'changed'
refuse 125 '*has no failure*' "$drd" diff "$good" harmless.drd
refuse 125 '*ran at commit*' "$drd" diff "$bad" fail.drd
refuse 125 '*git lacks commit 0123456*' "$drd" diff 0123456789ab fail.drd
expect 0 "$drd" pack --redact -o redacted.drd fail.drd
refuse 125 '*is redacted*' "$drd" diff "$good" redacted.drd
refuse 129 '*by nodes or events' "$drd" diff --stat "$good" fail.drd

# An edit after the run changes nothing. An edit before it does.
sed -i '1i /* moves all lines */' "$file"
lists 'acknowledged first_index f1' pass.drd fail.drd
build -g
expect 1 "$drd" record -o edited.drd -- ./test
lists '' pass.drd edited.drd
json ".edited_in_bad_run == [\"$file\"]"
git checkout -q "$file"
expect 1 "$drd" record -o unbuilt.drd -- ./test
lists '' pass.drd unbuilt.drd

git checkout -q "$harmless"
sed -i '/match -= 1/d' "$file"
build -g
expect 1 "$drd" record -o same.drd -- ./test
expect 1 "$drd" diff harmless.drd same.drd
says "The failed run had uncommitted or unbuilt edits in $file\."
lacks 'functions? changed'
git checkout -qf "$bad"

build
expect 1 "$drd" record -o bare.drd -- ./test
expect 1 "$drd" diff pass.drd bare.drd
has '^liblog.so has no debug information'

# Without DRD's copy of the library, the list is not called empty.
XDG_CACHE_HOME=$scratch/empty expect 1 "$drd" diff pass.drd fail.drd
says 'DRD could not replay 1 process: .*liblog\.so'

# A shallow clone lacks the good commit.
git clone -q --depth 1 "file://$PWD" ../shallow
mv .git ../hidden
cd ../shallow
expect 1 "$drd" diff '../a project/pass.drd' '../a project/fail.drd'
says "DRD cannot list the changed code: git lacks commit $(short "$good")"
git fetch -q ../hidden "$good"
lists 'acknowledged first_index f1' '../a project/pass.drd' '../a project/fail.drd'
json 'all(.ran[]; .commit == null)'
cd ..
GIT_CEILING_DIRECTORIES=$scratch:${scratch%/*} expect 1 "$drd" diff 'a project/pass.drd' 'a project/fail.drd'
says 'git found no repository'
leave
