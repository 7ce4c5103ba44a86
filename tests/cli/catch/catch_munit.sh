#!/bin/sh
# The tests of a munit program: drd catch searches each, drd verify judges one, and drd explain names those that failed.
#   catch_munit.sh BUILD SCRATCH
# long: it verifies three times
here=$(cd "$(dirname "$0")" && pwd)
. "$here/projects/lib.sh"
project harness
cc -g -o unit like_munit.c

# munit also runs vote/OnceMore for vote/Once, and "vote" does not select "voter".
expect 1 "$drd" catch --runs 2 --json -- ./unit vote --param size 3
holds '.runner == "munit"'
outcomes 'vote/Once=passed vote/OnceMore=always_fails vote/Size=passed vote/Skip=skipped'
refuse 5 '*selects no test*' "$drd" catch -- ./unit nothing

# A program without the harness's symbols gets no flag.
cc -Dmunit_suite_main=own_main -o other like_munit.c
expect 0 "$drd" catch --runs 1 --json -- ./other voter
outcomes './other voter=passed'

expect 1 "$drd" catch --runs 20 -- ./unit flaky
has '^FAILED  *flaky/Coin'
cc -g -DFIXED -DWORSE -o unit like_munit.c
expect 0 "$drd" verify @ --save coin.verify
has '^CURED'
expect 0 "$drd" verify coin.verify
cc -g -o unit like_munit.c
expect 1 "$drd" verify coin.verify

failed_tests() { holds "[.failure.test, .failure.others[].test] | sort | join(\" \") == \"$1\""; }
for column in 60 37; do
    cc -g -DCOLUMN=$column -o unit like_munit.c
    rm -f several.drd
    expect 1 "$drd" simulate -o several.drd -- ./unit vote bad
    expect 2 "$drd" explain --json several.drd
    failed_tests 'bad/ANameThatIsLongerThanItsWholeColumn bad/Crash bad/Silent vote/OnceMore vote/Size size=5'
done
holds '.failure.event | startswith("unit#3@")' # the child, and not munit's copy of its words
expect 2 "$drd" explain several.drd
has '^error: vote/OnceMore failed' # and not the crash of another test

expect 1 "$drd" simulate -o silent.drd -- ./unit bad/Silent
expect 2 "$drd" explain --json silent.drd
holds '.failure.test == "bad/Silent" and .failure.message == null'
expect 124 "$drd" record --timeout 0.3 -o hang.drd -- ./unit voter hang
expect 2 "$drd" explain --json hang.drd
holds '.failure.test == "hang/Forever"'
leave
