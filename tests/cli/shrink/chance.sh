#!/bin/sh
# Tests that fail by chance alone get no proved pause, wait or timer.
#   [SEARCHES=N] chance.sh BUILD SCRATCH
# long: each search is followed by dozens of reruns
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/flaky/lib.sh"
{ command -v go >/dev/null && [ "$(uname -m)" = x86_64 ]; } || exit 77
export GOFLAGS='' GOTOOLCHAIN=local
cp "$here/flaky/chance_test.go" .
go test -c -vet=off -o t chance_test.go

# Only a failure that passes without its pause could get a false proof, so the searches go on until there is one.
searches=0 paused=0 proved=0
set -- Clock SharedGenerator Elapsed Kernel
while [ $searches -lt "${SEARCHES-2}" ] || { [ $paused = 0 ] && [ $searches -lt 40 ]; }; do
    searches=$((searches + 1))
    expect 1 "$drd" explore --jobs 1 --first ${searches}000 --until failure -- ./t -test.run "$1"
    expect 0 "$drd" shrink --jobs 1 --one-check
    expect 2 "$drd" explain --json
    [ "$(jq '.failure.diagnosis.delays | length' out)" = 0 ] || paused=$((paused + 1))
    if jq -e '[.failure | .holds, (.diagnosis | .delays[], .wait, .timer) | .evidence] | index("proved")' out >/dev/null; then
        proved=$((proved + 1))
        wrong "$1, search $searches: $(jq -r .diagnostic.title out)"
    fi
    set -- "$2" "$3" "$4" "$1"
done
echo "$searches searches; $paused kept a pause; $proved had a false proof"
[ $paused -gt 0 ] || wrong "no search kept a pause"
leave
