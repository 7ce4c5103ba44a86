#!/bin/sh
# No command prints a control character of a user's text, because terminals and the logs of CI systems obey them.
# long: it runs every command
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"
enter_project
# An escape sequence, a bell, a carriage return, C1's CSI, and a line that a CI system would obey.
bad=$(printf 'x\033[31m\007\r\302\233\n::error::y')
line=$(printf %s "$bad" | tr '\n' ' ')
run="run$line.drd"

cat >test.sh <<'END'
for id in a b; do
    DRD_NODE="$id$1" sh -c 'echo "DRD state id=$0 members=a,b term=1 vote=$0 role=leader log="
        echo "DRD state id=$0 commit=1 log=1:$0"; echo data >"file$1"' $id "$1"
done
printf -- '--- FAIL: Test\033[31m (0.00s)\n    a_test.go:1: lost \033[31m\007\n'
exit 1
END

tried=
# clean COMMAND...: also in the file `written`.
clean() {
    tried="$tried $1 "
    : >written
    "$drd" "$@" >out 2>err </dev/null || true
    [ -s out ] || [ -s err ] || [ "$1" = notes ] || [ "$1" = tag ] || wrong "drd $1 prints nothing"
    tr '\r\n' '  ' <written >joined # XML may have line ends.
    if LC_ALL=C grep -aE "$(printf '[\001-\010\013-\037]|\302\233|^::error::y')" out err joined >found; then
        wrong "drd $(printf '%s ' "$@" | tr -d '\n' | cat -v): $(head -n 3 found | cat -v)"
    fi
}

# The programs' own output is not DRD's.
quietly='sh test.sh "$0" >/dev/null'
GIT_COMMIT=$bad "$drd" simulate -o "$run" -- sh test.sh "$bad" >out 2>err || true
clean record -o "other$run" -- sh -c "$quietly" "$bad"
clean simulate -- sh -c "$quietly" "$bad"
clean notes "$run" -m "$line"
for command in notes explain show log ls fsck replay why triage; do
    clean $command "$run"
done
clean explain -v "$run"
clean show --all "$run"
clean log --all "$run"
clean log --graph "$run"
clean blame "$run" 1
clean triage --junit written . "$run"
clean diff "$run" "other$run"
clean sql "$run" 'SELECT * FROM process'
clean probe "$run" "main $bad"
clean checkout "$run@a$(printf %s "$bad" | tr '\n' '?')@30" "out$line"
clean bisect "$run" -- jq -e '.nodes == []'
for format in markdown dot shiviz; do
    clean export -f $format "$run"
done
clean report -o "report$line" "$run"
clean pack -o "pack$run" "$run"
clean unpack "pack$run"
clean merge -o "merged$run" "other$run" "other$run"
clean tag "$bad"
clean tag good
clean ls
clean gc --dry-run --keep 1
clean autopsy "out$line"
clean shrink --jobs 1 --for 1 -o "shrunk$run" "$run"
clean verify --jobs 1 --runs 1 --junit written "$run"
clean whatif --jobs 1 "$run" --drop "$bad"
clean explore --jobs 1 --runs 1 -- sh test.sh "$bad"
clean catch --jobs 1 --runs 1 --junit written -- sh test.sh "$bad"
clean fault "$bad"
DRD_STORE=$bad clean doctor
clean help "$bad"

for command in $("$drd" help --all | sed -n 's/^  \([a-z]*\)  .*/\1/p'); do
    case $tried in
    *" $command "*) ;;
    *) wrong "drd $command was not tried" ;;
    esac
done
leave
