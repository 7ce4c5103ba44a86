#!/bin/sh
# Saves what a release's own build makes, for tests/cli/compat/compat_releases.sh.
#   release_keep.sh BUILD NAME
set -eu
build=$(cd "$1" && pwd)
releases=$(cd "$(dirname "$0")/../compat/releases" && pwd)
kept=$releases/$2
. "$releases/lib.sh"

# Runs store their paths, so these must say nothing about the user.
work=$(mktemp -d /tmp/release.XXXXXX)
trap 'rm -rf "$work"' EXIT
cd "$work"
export TMPDIR="$work" DRD_SPOOL_BASE="$work" XDG_CACHE_HOME="$work/cache"
mkdir bin
cp "$build/service.model" bin
for program in drd drd_loader drd_workload libdrd_shim.so; do
    strip --strip-debug -o "bin/$program" "$build/$program"
done
service_make "$releases"
mkdir -p "$kept"

# These are the settings of a search. Only the power failure loses a write.
printf '%s\n' 'delays 3' 'files 3' 'loops timed' 'counter timed' workload \
    'at 8 cut a b' 'at 9 heal' 'at 10 kill b' 'at 11 restart b' >"$kept/passes.plan"
{ cat "$kept/passes.plan" && printf '%s\n' 'at 12 crash a' 'at 13 restart a'; } >"$kept/fails.plan"
plan_run bin/drd "$kept/passes.plan" passes.drd
! plan_run bin/drd "$kept/fails.plan" fails.drd || exit 1

cp -R "$releases/rivals.c" "$releases/../../../include" .
cc -g -Iinclude -static -nostdlib -fno-stack-protector -e begin -o rivals rivals.c
plainly bin/drd simulate -o unpacked.drd -- ./rivals
plainly bin/drd pack -o rivals.drd unpacked.drd
cp rivals.drd passes.drd "$kept"

printf '%s\n' 'at 0.1 crash n1' >lost.plan
cp "$releases/lost.sh" .
for seed in $(seq 20); do
    plainly bin/drd simulate --seed "$seed" --plan lost.plan -o lost.drd -- sh lost.sh || break
done
! plainly bin/drd verify -j 1 -n 12 --save lost.verify lost.drd || exit 1
cp lost.verify "$kept"
plainly bin/drd triage --json rivals.drd fails.drd | jq -r '.groups[] | .fingerprint.value + "  " + .title' >"$kept/known.txt"
