#!/bin/sh
# drd catch hands out a patch with which a test fails without DRD, but only if that gives the same failure.
#   catch_patch.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: git go
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
command -v git >/dev/null || { echo "no git: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project patch
git init -q .
cd mirror || exit 1

# The file has the line ends of Windows, and none at its end.
printf %s "$(sed '$!s/$/\r/' mirror.go)" >crlf && mv crlf mirror.go
sums=$(cksum ./*.go)
expect 1 "$drd" catch -j 1 --runs 24 --strict -- go test -tags slow -run Lag
[ "$(cksum ./*.go)" = "$sums" ] || wrong "catch has changed the sources"
has '^PATCH  *With a sleep of [0-9]* ms at mirror.go:[0-9]* .*failed this way in [0-9]* of [0-9]* runs without DRD'
check=$(grep -n 'the mirror lags' mirror_test.go | cut -d: -f1)
pasted=$(grep 'git -C \.\. apply' out)

cp mirror.go original
expect 1 sh -c "$pasted"
has "mirror_test.go:$check: the mirror lags"
expect 0 env FIXED=1 go test -count=1 -tags slow -run Lag
mv original mirror.go

expect 1 "$drd" catch -j 1 --runs 24 --strict --json -- go test -tags slow -run Elsewhere
holds '[.failures[].patch | select(.)] | length == 1 and .[0].outcome == "ineffective" and .[0].variants > 1'

expect 0 "$drd" gc
[ "$(find "$DRD_STORE/patches" -type f | wc -l)" = 1 ] || wrong "the patch of a kept run is gone"
rm "$DRD_STORE"/runs/*
expect 0 "$drd" gc
[ -z "$(find "$DRD_STORE/patches" -type f)" ] || wrong "a patch has outlived its run"
leave
