#!/bin/sh
# drd catch and drd explore with cargo test.
#   catch_cargo.sh BUILD SCRATCH
# long: it builds a crate
# needs: cargo
here=$(cd "$(dirname "$0")" && pwd)
command -v cargo >/dev/null || { echo "no cargo: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
project cargo

expect 1 "$drd" catch --runs 2 --json -- cargo test --offline
outcomes 'has_directory_and_environment=passed src/lib.rs - first (line 3)=not_checked tests::slow=skipped tests::starts=passed tests::starts_at_one=always_fails'
holds '.failures[0].explanation | test("--> lib.rs:14")'
expect 0 "$drd" catch --runs 1 --json -- cargo test starts -- --skip one --test-threads 2
outcomes 'tests::starts=passed'

expect 0 "$drd" explore --runs 2 -- cargo test -- --skip one
expect 1 "$drd" explore --runs 1 -- cargo test --lib
has '^ *REPRODUCE .* -- cargo test .*lib'
refuse 5 '*selects no test*' "$drd" catch -- cargo test nothing
echo 'fn broken() { missing() }' >>src/lib.rs
refuse 125 'drd: the tests do not build: error*missing*' "$drd" catch -- cargo test
leave
