#!/bin/sh
# A test is not blamed for running alone, for a skipped subtest, or for a panic of the product.
#   catch_blame.sh BUILD SCRATCH
# long: it builds Go tests, and searches them
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project blame

expect 0 "$drd" catch --runs 2 -- go test -run 'Grant|Holder|Parent'
has '^UNCHECKED  *TestHolder: it fails alone, but passed . of . native runs after the tests before it'
has '^ALSO SEEN  *TestHolder: lease_test.go:[0-9]*: nobody holds the lease'
has '^PASSED  *TestParent in 2 runs'

expect 1 "$drd" catch --runs 2 --json -- go test -run 'Grant|Successor'
outcomes 'TestGrant=passed TestSuccessor=always_fails'
holds '[.tests[].seen_failures[].text] == ["n2 has not taken over"]'

[ "$(uname -m)" = x86_64 ] || leave
go test -c -vet=off -o t
echo "sleep lease.go:$(grep -n LOAD lease.go | cut -d: -f1) 1 0.01" >plan
expect 2 "$drd" simulate --seed 1 --plan plan -- ./t -test.run Renew
expect 0 "$drd" shrink --jobs 1
expect 2 "$drd" explain
has 'the lease has no length'
has '^proved: 7 of 7 new runs failed with the pause'
! grep -E 'too early|too short|^help|It passes if|ended too soon' out || wrong "it advises a wait"
leave
