#!/bin/sh
# A failed check fails its script, whatever the script does next: tests/lib/guard.sh.
#   guard.sh BUILD SCRATCH
tests=$(cd "$(dirname "$0")/../.." && pwd)
. "$(dirname "$0")/../lib.sh"
build=$1

mkdir -p tests/cli tests/cluster tests/lib
for file in cli/lib.sh cluster/lib.sh lib/guard.sh; do cp "$tests/$file" "tests/$file"; done

# script FOLDER STATUS TEXT: a test of that folder with this text exits with that status.
# The guard is what is tested here, so a mistake ends this script at once.
script() {
    printf '. "$(dirname "$0")/lib.sh"\n%s\n' "$3" >"tests/$1/sample.sh"
    ended=0
    sh "$scratch/tests/$1/sample.sh" "$build" "$scratch/sample" >out 2>&1 || ended=$?
    [ "$ended" -ne "$2" ] || return 0
    echo "$3: status $ended, wanted $2"
    cat out
    exit 1
}

for text in 'wrong lost' \
    'wrong lost; leave' \
    '(wrong lost); leave' \
    'wrong lost & wait; leave' \
    'echo | while read -r _; do wrong lost; done; leave' \
    ': "$(wrong lost)"; leave' \
    'wrong lost >/dev/null 2>&1; exit 0' \
    'wrong lost; exit 77' \
    'trap "exit 0" EXIT; wrong lost' \
    'wrong lost; exec true' \
    'cd /; wrong lost; rm -r "$scratch"' \
    '. "$(dirname "$0")/../cluster/lib.sh"; (wrong lost)'; do
    script cli 1 "$text"
    has '^    lost$'
done
for text in 'fail lost' '(fail lost); true' 'begin; fail lost & wait' ': "$(fail lost)"; skip later'; do
    script cluster 1 "$text"
    has '^    lost$'
done

# Without a failed check, the script's own status counts. An earlier failure in the same directory is forgotten.
for status in 0 3 77; do
    script cli $status "expect 1 false; exit $status"
    script cluster $status "exit $status"
done

# A workload may fail in a test that passes.
mkdir tests/cluster/workload
printf '. "$(dirname "$0")/../lib.sh"\nfail by design\n' >tests/cluster/workload/fails.sh
script cluster 0 '! sh "$cluster/workload/fails.sh" "$@"'

# The checks of text.
script cli 0 'printf "one two\n  three\n" >out; has "^one (two|six)$"; lacks "two three"; says "two three"'
for check in 'has "two three"' 'lacks three' 'says "one three"'; do
    script cli 1 'printf "one two\n  three\n" >out; '"$check"
done

# The checks of JSON.
script cli 0 'echo "{\"a\":7}" >json; expect 0 jq -e .a json; has ^7$; expect 1 jq -e .b json; expect 0 jq .b json'
script cli 0 ': >json; expect 4 jq -e .a json; expect 0 jq .a json'
script cluster 1 'true | jq -e ".a == null" || fail lost'
leave
