#!/bin/sh
# Java failures that now get a better message or frame still match the fingerprints of earlier releases.
#   java_fingerprints.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

cat >test.sh <<'END'
echo 'WARNING: the cache is cold' >&2
echo 'shop.TillTest.pays -- Time elapsed: 12 ms <<< FAILURE!'
printf '%s\n' "$(cat failure)"
exit 1
END
frames='\tat shop.TillTest.pays(TillTest.java:22)\n\tat DrdJUnit4.run(DrdJUnit4.java:214)\n'

# check FINGERPRINT MESSAGE OUTPUT: release cf060aa2 gave this fingerprint. Its main classes printed no summary.
check() {
    printf '%b' "$3" >failure
    expect 1 "$drd" record -o test.drd -- sh test.sh
    expect 2 "$drd" explain --no-source --no-passing test.drd
    grep -q "^FAILED .*pays: $2" out || wrong "the failure is not: $2"
    echo "$1" >known.txt
    expect 0 "$drd" triage --no-cache --no-source --known known.txt test.drd
    rm test.drd
}

check 4:e5f6e7-CHECK 'TillTest.java:22: Wanted but not invoked: disk.sync();' \
    "Summary: org.mockito.exceptions.verification.WantedButNotInvoked: Wanted but not invoked: disk.sync();
Wanted but not invoked:\ndisk.sync();\n-> at shop.TillTest.pays(TillTest.java:22)\n\n$frames"
check 4:874105-CHECK 'TillTest.java:22: org.mockito.exceptions.base.MockitoException: Cannot mock Till' \
    "Summary: org.mockito.exceptions.base.MockitoException: Cannot mock Till because it is final
org.mockito.exceptions.base.MockitoException: \nCannot mock Till\nbecause it is final\n$frames"
check 4:e5f6e7-CHECK 'TillTest.java:22: shop.Broke: no coins left' "shop.Broke: no coins left\n$frames"
check 4:cb1984-CHECK 'Expected exception' \
    'java.lang.AssertionError: Expected exception\n\tat DrdJUnit4.run(DrdJUnit4.java:214)\n'
leave
