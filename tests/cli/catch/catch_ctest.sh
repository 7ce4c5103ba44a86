#!/bin/sh
# drd catch with ctest: directories, variables, properties that only ctest can evaluate, and its report.
#   catch_ctest.sh BUILD SCRATCH
# long: it needs a C++ compiler
# needs: cxx
here=$(cd "$(dirname "$0")" && pwd)
. "$here/projects/lib.sh"
project ctest
expect 0 cmake -S . -B build

expect 1 "$drd" catch --runs 2 --json -- ctest --test-dir build -j 4
outcomes 'broken=always_fails disabled=skipped place=passed refuses.c++=passed'

expect 8 ctest --test-dir build --output-junit report.xml
expect 1 "$drd" catch --failed build/report.xml -- ctest --test-dir build
has '^1 test,'
has '^error: .*ids start at 0'
refuse 5 '*selects no test*' "$drd" catch -- ctest --test-dir build -R nothing
refuse 5 'drd: no test ran*' "$drd" explore -- ctest --test-dir build -R nothing
leave
