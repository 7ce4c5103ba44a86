#!/bin/sh
# drd explain shows source lines and values, keeps them in the run, and shows none that may be wrong or private.
#   source.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/../shrink/flaky/lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77

explain() {
    case="explain $*"
    "$drd" explain --no-passing "$@" >out 2>err || true
}

mkdir -p job/.git job/src
source=job/src/values.c
cp "$here/source/values.c" $source
mkdir -p other/.git laptop/.git laptop/src
cp $source laptop/src
check=$(line check)
cc -g -o values $source
expect 134 "$drd" record -o check.drd -- ./values
expect 139 "$drd" record -o crash.drd -- ./values crash
expect 134 "$drd" record -o edited.drd -- ./values
expect 134 "$drd" record --keep failure -o kept.drd -- ./values
cp check.drd copy.drd
expect 134 "$drd" record -o unpacked.drd -- ./values
expect 0 "$drd" pack -o pack.drd unpacked.drd

# The values are those of the visit that failed.
explain check.drd
says "^ *$check | assert(index <= commit_index"
says '\[index = 5, commit_index = 4, entry->term = 3\]'
says "called by main  values.c:$(line caller)\$"
says "^ *$(line caller) | apply(&last, index);"
lacks '^NOTE'
explain --json check.drd
[ "$(jq -c '.places[0] | [.role, .lines[0].values[0]]' out)" = '["failure",{"name":"index","value":"5"}]' ] || wrong "no JSON"

# A variable that has not been set yet is not shown.
explain crash.drd
says '\[entry->next = NULL\]'

# A source file that has changed since is not shown. Lines that the run has are.
sed -i '1i /* one more line */' $source
explain edited.drd
says "^SOURCE .*values.c:$check"
lacks ' | '
for run in check.drd kept.drd pack.drd; do
    explain $run
    says "^ *$check | assert(index"
    says 'index = 5'
done
expect 0 "$drd" pack --redact -o redacted.drd check.drd
explain redacted.drd
lacks 'commit_index'
! grep -q 'at: check' redacted.drd || wrong "the redacted run has source text"

# A run from elsewhere gets only files of the current project, which may be at another path.
touch -r laptop/src/values.c $source
cd other
explain ../copy.drd
lacks ' | '
cd ../laptop
explain ../copy.drd
says "^ *$check | assert(index"
lacks 'file that ran'
echo >>src/values.c
explain ../copy.drd
says '^NOTE .*values.c differs from the file that ran'
lacks ' | '
cd ..

# Source text cannot steer the terminal, and secrets in it are masked, also where a long line is cut.
export SERVICE_TOKEN=swordfish-in-the-source
padding=$(printf '%108s' '')
printf '#include <assert.h>\nint main(void) { assert(0); /* \033[2J %s %s%s */ }\n' \
    $SERVICE_TOKEN "$padding" $SERVICE_TOKEN$SERVICE_TOKEN >hostile.c
cc -g -o hostile hostile.c
expect 134 "$drd" record --keep failure -o hostile.drd -- ./hostile
unset SERVICE_TOKEN
explain hostile.drd
says '2 | int main.*\\x1b\[2J MASK'
lacks "$(printf '\033')"
lacks 'sword'
leave
