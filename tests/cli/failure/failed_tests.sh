#!/bin/sh
# Each failed test of a run is a failure of its own. Its fingerprint does not depend on the other tests, on the command
# line, or on where a long message is cut.
#   failed_tests.sh BUILD SCRATCH
# long: a run for each combination of failed tests
# needs: gdb
. "$(dirname "$0")/../lib.sh"
command -v jq >/dev/null || { echo "no jq: see tests/lib/packages.sh"; exit 77; }

# These programs print their input, as a Go test program prints its results. With the argument ".", they fail.
for package in cart stock; do
    cp /usr/bin/tee $package.test
done

# fails TEST LINE MESSAGE
fails() {
    printf -- '--- FAIL: %s (0.00s)\n    shop_test.go:%s: %s\nFAIL\n' "$@"
}

# record RUN SCRIPT
record() {
    expect 1 "$drd" record -o "$1.drd" -- sh -c "$2; exit 1"
}

fingerprints() {
    "$drd" triage --json "$@" | jq -r '.groups[].fingerprint.value' | sort
}

fails TestCart 12 'the cart is empty' >cart
fails TestStock 30 'an item was sold twice' >stock
record cart './cart.test <cart'
record stock './cart.test <stock'
record both 'cat cart stock | ./cart.test'
[ "$(fingerprints both.drd)" = "$(fingerprints cart.drd stock.drd)" ] || wrong "a test has another fingerprint beside another"

fingerprints cart.drd >known
new=$(fingerprints stock.drd)
for cache in empty filled; do
    rm -rf cache
    [ $cache = empty ] || expect 2 "$drd" explain --no-source both.drd
    expect 1 "$drd" triage --known known --junit both.xml both.drd cart.drd
    grep -A6 "^NEW  *$new  1 of 2 runs" out | grep -q 'TestStock: an item was sold twice' || wrong "$cache cache: not new"
    grep -q '^KNOWN .* 2 of 2 runs' out || wrong "$cache cache: the known failure is missing"
    [ "$(grep -c REPRODUCE out)" = 2 ] && grep -q 'tests="2" failures="1"' both.xml || wrong "$cache cache: not two failures"
done
echo "$new" >>known
expect 0 "$drd" triage --known known both.drd

expect 2 "$drd" explain --no-source --json both.drd
event=$(jq -r --arg new "$new" '.failure.others[] | select(.fingerprint == $new) | .event' out)
expect 2 "$drd" explain --no-source both.drd
grep -A1 "^ALSO       TestStock at shop_test.go:30: fingerprint $new\$" out | grep -q "drd replay both.drd --until '*$event'* --gdb" ||
    wrong "explain lacks the second test"

expect 0 "$drd" pack --redact -o redacted.drd both.drd
[ "$(fingerprints redacted.drd)" = "$(fingerprints both.drd)" ] || wrong "a redacted run lost a failure"

# Another package has a test of the same name, or panics outside of any test.
fails TestCart 7 'the shelf is missing' >namesake
printf 'panic: close of closed channel\n\ngoroutine 9 [running]:\nshop.restock()\n\t/src/stock.go:8 +0x1d\n' >panic
for kind in namesake panic; do
    record $kind "./cart.test <cart; ./stock.test . <$kind 2>/dev/null"
    expect 1 "$drd" triage --known known $kind.drd
    grep -q '^1 run, 2 failures, 1 new' out || wrong "$kind: hidden by the known failure"
done

# Go indents a fatal error that happens while a goroutine is ending.
sed 's/^panic: .*/\tfatal error: sync: unlock of unlocked mutex/' panic >fatal
record fatal './cart.test . <fatal 2>/dev/null'
expect 2 "$drd" explain --no-source fatal.drd
grep -q '^FAILED  *stock.go:8: fatal error: sync: unlock' out || wrong "an indented fatal error is missed"

# same_bug RUN...
same_bug() {
    [ "$(fingerprints "$@" | wc -l)" = 1 ] || wrong "$*: several fingerprints"
}

fails TestCart 12 'timed out waiting for the payment' >late
for kind in late panic; do
    record short "./cart.test . <$kind 2>/dev/null"
    record verbose "./cart.test -i . <$kind 2>/dev/null"
    same_bug short.drd verbose.drd
done
fails TestStock 12 'timed out waiting for the payment' >late
record other './cart.test <late'
fails TestCart 12 'timed out waiting for the payment' >late
record late './cart.test <late'
[ "$(fingerprints late.drd other.drd | wc -l)" = 2 ] || wrong "two tests that time out are one failure"

# Numbers tell two test functions apart, but not two subtests, whose names may hold a seed.
for test in TestUpgrade_1_2/seed_5 TestUpgrade_1_2/seed_77 TestUpgrade_2_3/seed_5; do
    fails $test 12 'the peers differ' >numbered
    record "$(echo $test | tr / -)" './cart.test <numbered'
done
same_bug TestUpgrade_1_2-*.drd
[ "$(fingerprints TestUpgrade_*-seed_5.drd | wc -l)" = 2 ] || wrong "two tests that differ in a number are one failure"

for count in 3 149 150 155 900; do
    fails TestCart 12 "the cart has [$(seq -s ' ' $count)], but the bill lists [1 2]" >long
    record long$count './cart.test <long'
done
same_bug long*.drd

# The order of a list of nodes does not count. Run format 4's release counted it, and its fingerprint still matches.
printf '#!/bin/sh\necho "FAIL: no write (n1: not the leader; n2: disk full; n3: not the leader)" >&2\nexit 1\n' >list.sh
expect 1 "$drd" record -o list.drd -- sh list.sh
sed -i 's/n2: disk full; n3: not the leader/n2: not the leader; n3: disk full/' list.sh
expect 1 "$drd" record -o turned.drd -- sh list.sh
[ "$(fingerprints list.drd)" = "$(fingerprints turned.drd)" ] || wrong "the order of the nodes changes the fingerprint"
echo 4:0d60ff-CHECK >known
expect 0 "$drd" triage --known known list.drd
leave
