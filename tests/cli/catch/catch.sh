#!/bin/sh
# drd catch with go test: the kinds of outcome, reports as input and output, and what is refused.
#   catch.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: go xmllint
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project go

# Each test runs in its package's directory, with the command's flags, and parallel subtests meet.
expect 0 "$drd" catch --runs 4 --json -- go test ./store -shelf apples
holds '[.tests[] | .outcome == "passed" and .simulated.passed == 3 and .recorded.passed == 1] == [true, true]'

expect 1 "$drd" catch --runs 2 --junit catch.xml --markdown catch.md --github -- go test ./... -run 'Broken|Today|Steady/first'
has '^3 tests, up to 2 runs each$'
has '^FAILED  *TestBroken, every time'
has 'ids_test.go:[0-9]*: ids start at 0'
has '^SIMULATOR  *TestToday failed in all 8 simulated runs, but passed 10 of 10 native runs'
has '^  *for more, run drd explain'
has '^1 other test did not fail in 2 runs\.$'
has '^::error .*ids start at 0'
has '^### TestBroken (new)' catch.md
[ "$(xmllint --xpath 'concat(//testcase[failure]/@name, " ", //testcase[skipped]/@name, " ", count(//testcase))' catch.xml)" = \
    "TestBroken TestToday 3" ] || wrong "catch.xml: $(cat catch.xml)"

sed -n 's/^KEPT .*fingerprint \([^;]*\);.*/\1/p' out >known.txt
expect 0 "$drd" catch --known known.txt --shard 2/2 --json -- go test ./ids -run 'Steady|Broken'
outcomes TestBroken=known
holds '.new == 0 and .tests[0].simulated.runs == 1'

# One flaky test among hundreds, which passed on its retry. Its run is all that another user needs.
event() { printf '{"Action":"%s","Package":"example.com/shop/ids"%s}\r\n' "$1" "${2:+,\"Test\":\"$2\"}"; }
{
    printf '\357\273\277'
    for number in $(seq 300); do event run "TestOther$number" && event pass "TestOther$number"; done
    event run TestFlaky && event fail TestFlaky && event fail
    event run TestFlaky && event pass TestFlaky && event pass
} >report.json
rm -r ../kept/runs ../kept/built ../kept/tags
expect 1 "$drd" catch --failed report.json --runs 400 --json
outcomes TestFlaky=failed
holds '.failures[0].shrunk and (.failures[0].always | not)'
holds '.tests[0].reported.state == "unsure" and .findings[0].reported == "unsure"' # The report has no message.
[ "$(ls ../kept/runs | wc -l)" = 1 ] || wrong "not one run: $(ls ../kept/runs)"
cp ../kept/runs/*.drd download.drd
rm -r ../kept/runs ../kept/built ../kept/tags
expect 0 "$drd" replay download.drd
expect 1 "$drd" explain --exit-code download.drd
has '^SOURCE .*TestFlaky  *ids_test.go:'

# Any other command is one test, and Ctrl-C prints what there is.
"$drd" catch --for 1h -- sh -c "echo >>'$scratch/count'" >out 2>err &
wait_for test -s ../count
kill -INT $!
status=0
wait $! || status=$?
[ $status = 130 ] || wrong "status $status after Ctrl-C"
has '^1 test did not fail in'
has '^The search was interrupted'
has '^STOPPED '
[ -z "$(find ../kept -name 'catch-*')" ] || wrong "left its scratch directory"
expect 125 "$drd" catch --runs 5 -- ./no-such-program
has '^UNCHECKED .*no-such-program'

event pass >passed.json
expect 0 "$drd" catch --failed passed.json -- false
has '^No test failed'
head -c 1000 report.json >cut.json
echo '<testsuite><testcase name="a">' >cut.xml
refuse 128 'drd: cut.json: line * is damaged or cut off*' "$drd" catch --failed cut.json -- go test ./...
refuse 128 'drd: cut.xml: line * is damaged or cut off*' "$drd" catch --failed cut.xml -- go test ./...
refuse 128 'drd: go.mod: not a test report*' "$drd" catch --failed go.mod -- go test ./...
refuse 5 '*selects none of the failed tests, such as TestFlaky*' "$drd" catch --failed report.json -- go test ./store
refuse 5 '*selects no test*' "$drd" catch -- go test ./ids -run Nothing
refuse 129 '*not a regular expression*' "$drd" catch -- go test ./ids -run 'a('
refuse 129 'drd: --shard 3/2: *' "$drd" catch --shard 3/2 -- true
echo 'func broken() { missing() }' >>ids/ids_test.go
refuse 125 'drd: the tests do not build: *ids_test.go:*undefined: missing*' "$drd" catch -- go test ./ids
leave
