#!/bin/sh
# Which lines of a Go test are its errors, and when they are known.
#   [SEEDS='1 2 3'] go_lines.sh BUILD SCRATCH
# long: it links three Go programs
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store"
mkdir .git

run() { expect 1 "$drd" simulate --seed 1 -- ./app.test "$@"; }
build() { go test -vet=off -ldflags=-w -c -o app.test; }
fingerprints() { "$drd" triage --json @ | jq -r '.groups[].fingerprint.value' | sort; }

# ---- generated tests: comments and logs change no line and no fingerprint ----
for seed in ${SEEDS:-1}; do
    python3 "$here/go_lines/generate.py" write "$seed" 30 0
    build
    run
    fingerprints >plain
    python3 "$here/go_lines/generate.py" write "$seed" 30 "$seed"
    build
    for verbose in false true; do
        run -test.v=$verbose
        [ $verbose = false ] || rm -r ./*.go aid # as on another machine
        "$drd" explain --json --no-source | python3 "$here/go_lines/generate.py" score || wrong "seed $seed"
        fingerprints | diff plain - || wrong "seed $seed: other fingerprints"
    done
done

# ---- An earlier release made these fingerprints from the logged lines. ----
cp "$here/go_lines/app_test.go" .
printf '4:4930cc-CHECK\n4:6493e3-CHECK\n' >old.txt
build
run
fingerprints >known.txt
warns_of_both() {
    while read -r better; do
        cat out err | tr -s ' \n' ' ' | grep -q "replace it with: $better" || wrong "no warning has $better"
    done <known.txt
}
expect 0 "$drd" triage --known old.txt @
warns_of_both
expect 0 "$drd" pack --redact @ -o redacted.drd
expect 0 "$drd" triage --known old.txt redacted.drd
warns_of_both
expect 0 "$drd" explore --runs 1 -j 1 --known old.txt -- ./app.test
warns_of_both
expect 0 "$drd" triage --known known.txt @
! grep -q 'old fingerprint' out err || wrong "a current fingerprint has a warning"

# ---- another error in place of a known one, before it, or after it ----
for extra in instead before after panic; do
    EXTRA=$extra "$drd" simulate -- ./app.test >out 2>err && wrong "the test passed"
    expect 1 "$drd" triage --json --known known.txt @
    jq -e '[.groups[] | select(.state == "new") | .title | test("the term went back")] == [true]' out >/dev/null ||
        wrong "an error is not new: $extra"
done
leave
