#!/bin/sh
# A replay places a crash, whatever reports it. Each place has one fingerprint.
# long: it builds a server four times, and replays many crashes
# needs: cxx
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77

# build NAME LINES FLAG...: the source is moved down by so many lines.
build() {
    mkdir "$1"
    { seq "$2" | sed 's/.*//' && cat "$here/crash_sites/server.c"; } >"$1/server.c"
    (cd "$1" && shift 2 && cc "$@" -pthread -o server server.c)
}

# crash BUILD VARIABLE=VALUE...: leaves run.drd, its explanation in out, and $name.
crash() {
    directory=$1
    shift
    rm -f run.drd
    expect 1 env SERVER="$directory/server" "$@" "$drd" simulate -o run.drd -- \
        sh -c 'DRD_NODE=n1 $SERVER >n1.log & wait; echo "FAIL: no luck" >&2; exit 1'
    expect 2 "$drd" explain --json --no-source --no-passing run.drd
    name=$(jq -r .fingerprint.value out)
}

# is_at FUNCTION COMMENT
is_at() {
    line=$(grep -n "/[*] $2 [*]/" "$directory/server.c" | cut -d : -f 1)
    found=$(jq -r '.failure.crash | "\(.function) \(.place)"' out)
    case $found in
    "$1 "*"server.c:$line") ;;
    *) wrong "$directory: $2 is in $1 at line $line, not in $found" ;;
    esac
}

screen_has() {
    expect 2 "$drd" explain --no-passing run.drd
    sed '/^FAILED/,$d' out | tr -s '\n ' ' ' | grep -qF -- "$1" || wrong "the first screen lacks: $1"
}

build plain 0 -g
build fast 3 -g -O2
build stripped 0 -s
build stripped-fast 3 -s -O2 -fno-pie -no-pie

for place in step/first step/second step/brief step/here step/fault compact/twin compact/bare; do
    bug=${place#*/}
    for each in plain fast; do
        crash $each BUG="$bug" CHATTER=$each
        is_at "${place%/*}" "$bug"
        echo "$name" >>$each.names
    done
    crash stripped BUG="$bug"
    echo "$name" >>stripped.names
done
diff plain.names fast.names || wrong "a fingerprint depends on the build or on the last output"
[ -z "$(sort plain.names | uniq -d)$(sort stripped.names | uniq -d)" ] || wrong "two places share a fingerprint"
crash stripped-fast BUG=first
[ "$name" = "$(head -n 1 stripped.names)" ] || wrong "the condition does not identify a stripped assertion"

for end in abort exit raise; do
    for bug in first fault; do
        crash fast BUG=$bug END=$end HANDLER=yes
        is_at step $bug
    done
done
expect 0 "$drd" log --grep 'end of the dump' run.drd
grep -q 'end of the dump' out || wrong "a handler with SA_RESETHAND did not survive backtrace()"

crash plain BUG=quit
[ "$(jq .failure.crash out)" = null ] || wrong "an ordinary exit is no crash"

# The fingerprint that the last line gave still counts, with a warning.
crash plain BUG=first
screen_has 'error: n1 crashed with SIGABRT in step: server.c, line'
echo 4:912905-SIGABRT >known.txt
expect 0 "$drd" triage --known known.txt run.drd
sed -n 's/^warning: known.txt:1 .*replace it with: //p' out >better.txt
grep -q "$name" better.txt || wrong "no better line for known.txt"
expect 0 "$drd" triage --known better.txt run.drd
! grep -q warning out || wrong "a warning about the new fingerprint"
expect 0 env BUG=first "$drd" catch -j 1 --runs 3 --known known.txt -- \
    sh -c 'DRD_NODE=n1 plain/server >n1.log & wait; echo "FAIL: no luck" >&2; exit 1'
[ "$(cat out err | grep -c 'warning: known.txt:1')" = 1 ] || wrong "catch does not warn exactly once"
crash plain BUG=second
expect 1 "$drd" triage --known better.txt run.drd
expect 0 env BUG=second "$drd" explore --jobs 1 --runs 2 --chaos none --known known.txt -- \
    sh -c 'DRD_NODE=n1 plain/server >n1.log & wait; exit 1'
[ "$(grep -c "known.txt:1 .*$name" err)" = 1 ] || wrong "a search does not warn once"

# The run keeps the site.
rm plain/server
expect 1 "$drd" triage --json run.drd
grep -q "$name" out || wrong "the fingerprint needs the program"

mkdir library thrower
echo 'static int at(int *p) { return *p; } int store_get(int *p) { return at(p); }' |
    cc -xc -s -shared -fPIC -o library/libstore.so -
echo 'int store_get(int *); int main(void) { return store_get(0); }' >library/server.c
cc -g -o library/server library/server.c "$PWD/library/libstore.so"
crash library
screen_has 'n1 crashed with SIGSEGV in libstore.so+0x'

cat >thrower/server.c <<'END'
#include <cassert>
#include <cstdlib>
#include <exception>
static void last_words() { std::abort(); }
static void restore() { throw 1; } /* throws */
static void save(bool ok) { assert(ok); }
static void load(bool ok) { assert(ok); }
int main()
{
    std::set_terminate(last_words);
    save(!std::getenv("SAVE"));
    load(!std::getenv("LOAD"));
    restore();
}
END
c++ -g -xc++ -o thrower/server thrower/server.c
crash thrower
is_at restore throws
crash thrower SAVE=fails
saving=$name
crash thrower LOAD=fails
[ "$name" != "$saving" ] || wrong "assert() in two functions has one fingerprint"
leave
