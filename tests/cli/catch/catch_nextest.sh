#!/bin/sh
# drd catch with cargo nextest, and its JUnit report.
#   catch_nextest.sh BUILD SCRATCH
# long: it builds a crate, and Debian has no package of nextest
# needs: cargo
here=$(cd "$(dirname "$0")" && pwd)
PATH=$PATH:$1/tests/nextest/bin
if ! command -v cargo-nextest >/dev/null && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$1/tests/nextest" -c conda-forge cargo-nextest
fi
cargo nextest --version >/dev/null 2>&1 || { echo "no cargo nextest"; exit 77; }
. "$here/projects/lib.sh"
project cargo

expect 0 "$drd" catch --runs 2 --json -- cargo nextest run --retries 2 -j 4 --no-fail-fast -E 'not test(one)'
outcomes 'has_directory_and_environment=passed tests::slow=skipped tests::starts=passed'

mkdir .config
printf '[profile.ci.junit]\npath = "junit.xml"\n' >.config/nextest.toml
expect 100 cargo nextest run --profile ci
expect 1 "$drd" catch --failed target/nextest/ci/junit.xml --json -- cargo nextest run --profile ci
outcomes 'tests::starts_at_one=always_fails'
leave
