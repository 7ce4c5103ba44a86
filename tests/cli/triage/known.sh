#!/bin/sh
# A run is known only if all its failures are. A script or a runner that passes a known failure on adds none.
#   known.sh BUILD SCRATCH
# long: it builds two Go programs, and makes about thirty runs
# needs: go
sources=$(cd "$(dirname "$0")/known" && pwd)
. "$(dirname "$0")/../lib.sh"
for program in go jq make; do
    command -v $program >/dev/null || { echo "no $program: see tests/lib/packages.sh"; exit 77; }
done
unset MAKEFLAGS MAKELEVEL

mkdir old new
cp "$sources/shop_test.go" old
sed 's|^func TestShelves|// One line.\n// Another line.\n&|' old/shop_test.go >new/shop_test.go
for folder in old new; do
    (cd $folder && go test -vet=off -c -o shop.test shop_test.go)
done

# run record|simulate SCRIPT
run() {
    rm -f run.drd
    printf '%s\n' "$2" >job.sh
    ! "$drd" "$1" -o run.drd -- sh job.sh >job.log 2>&1 || wrong "$2: passed"
}

accept() {
    "$drd" triage --no-source --json run.drd | jq -r '.groups[].fingerprint.value' >known.txt
}

stays_known() {
    run "$@"
    "$drd" triage --no-source --known known.txt run.drd >out 2>err || wrong "$2: not known"
}

# adds_one record|simulate SCRIPT PATTERN
adds_one() {
    run "$1" "$2"
    expect 1 "$drd" triage --no-source --known known.txt run.drd
    grep -q '^1 run, 2 failures, 1 new' out && grep -A1 ^NEW out | grep -q "$3" || wrong "$2: no new failure with $3"
}

tests='old/shop.test -test.timeout 5s -test.parallel 2 -test.run'
cart="$tests Cart"
run record "$cart"
accept

printf 'test:\n\t-@cat absent\n\t@%s\nlint:\n\t@cat style.txt\n' "$cart" >Makefile
stays_known record 'make test'
stays_known record "$cart || { echo 'FAIL: some tests failed'; exit 1; }"
stays_known record "$cart || { echo 'see the log above' >&2; exit 1; }"
stays_known record "cat absent; $cart; rm absent 2>/dev/null; grep -q absent Makefile.bak 2>/dev/null; exit 1"
stays_known record "$cart >report; cat report; exit 1"
stays_known record "$cart | tee report; ! grep -q FAIL report"
adds_one record 'make -k lint test' style.txt
adds_one record "$cart; cat prices.csv" 'after its tests: cat: prices.csv'
adds_one record "$cart; exec cat prices.csv" prices.csv
adds_one record "$cart; [ -f prices.csv ] || { echo 'no prices' >&2; exit 1; }" 'no prices'
adds_one record "$cart; grep -q prices Makefile || exit 4" 'status 4 after its tests'
adds_one simulate "exec timeout 5 sh -c '$cart; sleep 60'" 'status 124'
adds_one record "$cart; publish-prices" 'publish-prices.*not found'
expect 2 "$drd" explain --no-source run.drd
grep -q '^ALSO .*after its tests.*publish-prices' out || wrong "explain lacks the step"
grep -q '^note: the run has 1 other failure: the command failed after' out || wrong "the first screen lacks the step"
expect 0 "$drd" pack --redact -o redacted.drd run.drd
expect 1 "$drd" triage --known known.txt redacted.drd
expect 1 "$drd" explore --jobs 1 --runs 1 --known known.txt -- sh job.sh

# Without -v, Go does not say that another test has begun.
adds_one record "$tests 'Cart|Exits'" 'the till is locked'
adds_one record "$tests Exits; $cart" 'the till is locked'
adds_one record "$tests 'Cart|Panics'" 'the lorry is lost'
adds_one simulate "$tests 'Cart|Left'" 'TestQueueLeft: panic: test timed out'
run simulate "$tests Left"
accept
adds_one simulate "$tests Queue" TestQueueRight

# In the new source, the check of the top shelf has the line and the text that the other check had.
run record "FULL=bottom $tests Shelves"
accept
stays_known record 'FULL=bottom new/shop.test -test.run Shelves'
mv run.drd moved.drd
run record 'FULL=top new/shop.test -test.run Shelves'
expect 1 "$drd" triage --known known.txt run.drd
run simulate "FULL=bottom $tests Shelves"
rm old/shop_test.go new/shop_test.go
expect 0 "$drd" triage --no-cache --known known.txt moved.drd run.drd
expect 0 "$drd" shrink --jobs 1 -o small.drd run.drd

# Release b0072242 named the check by its line.
printf '%s\n' '# shelves' 4:fca501-CHECK 4:0a0b0c-T01 >known.txt
expect 0 "$drd" triage --known known.txt --markdown summary.md run.drd
[ "$(grep ^UNUSED out)" = 'UNUSED 4:0a0b0c-T01  known.txt:3 does not match this run' ] || wrong "the unused line"
grep -q 0a0b0c summary.md || wrong "the summary lacks the unused line"
expect 0 "$drd" triage --known known.txt --json run.drd
[ "$(jq -c .unused out)" = '[{"fingerprint":"4:0a0b0c-T01","line":3}]' ] || wrong "JSON lacks the unused line"

# The kernel copies this output, so it is in no buffer of the program.
printf -- '--- FAIL: TestTill (0.00s)\n    till_test.go:4: a coin is missing\n' >report
for copy in 'cat report' "python3 -c 'import os; os.sendfile(2, 0, 0, 999)' <report"; do
    run record "$copy; exit 1"
    expect 2 "$drd" explain --no-source run.drd
    grep -q '^FAILED .*a coin is missing' out || wrong "$copy: no message"
done
leave
