#!/bin/sh
# A long run gets the answer of a short one. The limit of replays prints what it cuts, and only a whole answer is cached.
#   long_runs.sh BUILD SCRATCH
# long: it explains a run with thousands of commits several times
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
command -v go >/dev/null && [ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" GOFLAGS= GOTOOLCHAIN=local
enter_project

says() { tr -s ' \n' ' ' <out | grep -q "$1" || wrong "no '$1'"; }
answers() { grep -rl 'r.votedFor = ' "$XDG_CACHE_HOME/drd/triage" 2>/dev/null || true; }

# A copy of a run would get its source lines from the checkout, and its answer would say so.
new_run() {
    rm -f a.drd
    expect 1 "$drd" simulate --seed 1 -o a.drd -- ./raft.test
}

sh "$here/../../lib/long_raft.sh" 4500
new_run
mkdir -p ../ci/.git # The search for source files ends there.
cp a.drd ../ci/copy.drd
expect 1 env DRD_SLOW=reads,resident,answer "$drd" explain a.drd
says 'error\[T04\].* raft.go:144, .*args.LastLogTerm = 1, lastTerm = 2'
mv out whole
! grep -q DRD_REPLAY_LIMIT whole || wrong "a whole answer names the limit"

new_run
refuse 129 '*DRD_REPLAY_LIMIT expects seconds*' env DRD_REPLAY_LIMIT=5min "$drd" explain a.drd
expect 1 env DRD_REPLAY_LIMIT=0.000001 "$drd" explain a.drd
says 'NOTE DRD_REPLAY_LIMIT .* did not finish reading .*the values of variables'
expect 1 env DRD_REPLAY_LIMIT=0.000001 "$drd" explain --json a.drd
says '"not_seen".*did not finish reading'
[ -z "$(answers)" ] || wrong "an answer that was cut short is cached"

# The run has the decision's stack by now. The values need its visit too.
expect 1 "$drd" explain a.drd
cmp -s out whole || wrong "the fast paths change the answer: $(diff out whole)"
answer=$(answers)
[ -f "$answer" ] || { wrong "the answer is not cached"; leave; }

# Each store makes a new file, so a second name shows whether the answer was used.
ln "$answer" cached
expect 1 "$drd" explain a.drd
cmp -s out whole && [ "$answer" -ef cached ] || wrong "the cached answer was not used"
sed -i s/T04/T99/ "$answer"
expect 1 "$drd" explain a.drd
cmp -s out whole || wrong "a damaged answer was used"

# A page is cached in the same way. It is the same as a fresh one, and has no source line that has changed since.
pages() { grep -rl '<html' "$XDG_CACHE_HOME/drd/triage" || true; }
expect 0 env DRD_SLOW=answer "$drd" report -o fresh.html a.drd
[ -z "$(pages)" ] || wrong "DRD_SLOW=answer caches a page"
expect 0 "$drd" report a.drd
mv out message
ln "$(pages)" cached.page
rm a.html
expect 0 "$drd" report a.drd
cmp -s a.html fresh.html && cmp -s out message || wrong "the cached page differs from a fresh one"
[ "$(pages)" -ef cached.page ] || wrong "the cached page was not used"
expect 0 "$drd" report --no-source -o short.html a.drd
! cmp -s a.html short.html || wrong "--no-source gets the cached page"
cp -p raft.go raft.kept
echo '// edited' >>raft.go
expect 0 "$drd" report -o edited.html a.drd
expect 0 env DRD_SLOW=answer "$drd" report -o fresh.html a.drd
cmp -s edited.html fresh.html || wrong "the cached page ignores an edit of the source"
cp -p raft.kept raft.go
pages | xargs rm

expect 1 "$drd" explain --json a.drd
says '^{'
expect 2 "$drd" explain --no-probes a.drd

# explain_twice STATUS: the second answer about the copy comes from the cache.
explain_twice() {
    expect "$1" "$drd" explain copy.drd
    mv out first
    answer=$(find "$XDG_CACHE_HOME/drd/triage" -type f -links 1 -exec grep -l 'drd [a-z]* copy.drd' {} + || true)
    [ -f "$answer" ] || { wrong "no new answer about the copy is cached"; leave; }
    cached=$(mktemp -u cached.XXXXXX)
    ln "$answer" "$cached"
    expect "$1" "$drd" explain copy.drd
    cmp -s out first && [ "$answer" -ef "$cached" ] || wrong "the cached answer about a copy was not used"
}

# A run from CI lacks its program and its source. Its answer is made again when each of them appears.
cd ../ci
mv ../project/raft.test "$XDG_CACHE_HOME/drd/files" ..
expect 2 "$drd" explain copy.drd
says 'It read no Raft in this run'
! grep -rq 'drd [a-z]* copy.drd' "$XDG_CACHE_HOME/drd/triage" || wrong "an answer without the program is cached"
mv ../files "$XDG_CACHE_HOME/drd"
chmod a-w copy.drd
explain_twice 1
says 'error\[T04\].* raft.go:144'
! grep -q 'r.votedFor = args' out || wrong "a source line without its file"
cp -p ../project/raft.go .
explain_twice 1
says 'r.votedFor = args'
cd ../project

# A follower of a long log overwrites an old entry. No election and no message points to it.
sed -i 's/^\treply.Success = true/\tif r.me == 2 \&\& len(r.log) > 2000 { r.log[100] = Entry{Term: 2, Command: "other"} }\n&/' raft.go
go test -c
new_run
expect 1 "$drd" explain --no-source a.drd
says 'index 100\b'
leave
