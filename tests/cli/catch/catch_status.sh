#!/bin/sh
# A search does not pass a test that fails or hangs on the real machine, nor one whose check crashed DRD.
#   catch_status.sh BUILD SCRATCH
# long: it waits a minute for a hang
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/projects/lib.sh"
enter_project
cat >t.c <<'END'
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* DRD refuses rseq, and its simulated clock starts in 2023. */
static const char *way(void)
{
    if (syscall(SYS_rseq, 0, 0, 0, 0) && errno != ENOSYS)
        return "NATIVE";
    return time(NULL) > 1710000000 ? "RECORDED" : "SIMULATED";
}

int main(void)
{
    const char *what = getenv(way());
    if (!what)
        return 0;
    assert(strcmp(what, "assert") != 0 || getpid() == 7 * 0);
    if (!strcmp(what, "hang"))
        pause();
    printf("FAIL: %s in process %d\n", what, (int)getpid());
    return 1;
}
END
cc -g -o t t.c

# hang NAME VARIABLE OPTION...: leaves NAME.json. These searches only wait, so they run beside the others.
hang() {
    name=$1 way=$2
    shift 2
    env "$way=hang" DRD_STORE="$scratch/$name" "$drd" catch -j 1 --json "$@" -- ./t >"../$name.json" 2>/dev/null || true
}
hang native NATIVE --runs 2 &
hang recorded RECORDED --runs 2 &
hang cut NATIVE --for 1s &

# search STATUS VARIABLE=WHAT...
search() {
    wanted=$1
    shift
    expect "$wanted" env "$@" "$drd" catch -j 1 --runs 1 --known known.txt --json --junit ../catch.xml -- ./t
}
accept() { jq -r '.findings[].known_lines[]' out >>known.txt; }

: >known.txt
search 1 NATIVE='no leader'
has "$(jq -r '.findings[0].fingerprint' out)" ../catch.xml
accept
search 0 NATIVE='no leader'
outcomes ./t=known
search 0 SIMULATED='no leader' NATIVE='no leader'
search 1 SIMULATED='no leader' NATIVE='entry lost'
holds '[.findings[] | .reason, .run] == ["native", null]'

# The line of a run covers the same failure in a native run.
search 1 SIMULATED=assert NATIVE=assert
accept
search 0 NATIVE=assert

# This copy crashes only in the check of a run that failed, and one such run is enough.
sh "$here/../../tools/crashing_drd.sh" "$(dirname "$drd")" ../crashing fingerprint_check
echo 'n=$(od -An -N1 -tu1 /dev/urandom); [ -n "$OPENSSL_ia32cap" ] || exit 0; [ $((n % 5)) != 0 ]' >rare.sh
expect 125 ../crashing/drd catch -j 1 --runs 24 -- sh rare.sh
has '^UNCHECKED .*DRD crashed'
lacks PASSED
expect 0 "$drd" replay "$(sed -n 's/.*its run is \([0-9a-f]*\).*/\1/p' out)"
expect 125 ../crashing/drd explore -j 1 --runs 24 --shard 1/1 -o ../parts -- sh rare.sh
expect 125 "$drd" explore --merge ../parts --json
holds '.counts.healthy > .counts.broken and (.not_judged[0] | .run != null and (.reason | contains("DRD crashed")))'

wait
cp ../native.json out
holds '.exit == 1 and (.findings[0] | .reason == "native" and (.fingerprint | endswith("-HANG")))'
cp ../recorded.json out
holds '.exit == 1 and (.failures[0] | .method == "recorded" and (.fingerprint | endswith("-HANG")))'
cp ../cut.json out
holds '.exit == 125 and .tests[0].outcome == "not_checked"'
leave
