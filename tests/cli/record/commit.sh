#!/bin/sh
# A run holds HEAD of its checkout, or else the commit that the CI system named. Git does not stage the store.
# needs: git run_sql
. "$(dirname "$0")/../lib.sh"
unset CI_COMMIT_SHA GITHUB_SHA GIT_COMMIT
export DRD_STORE="$scratch/store" GIT_CONFIG_GLOBAL=/dev/null

# names RUN COMMIT
names() {
    got=$("$drd" show --json "$1" | jq -r .commit)
    [ "$got" = "$2" ] || wrong "$1 names the commit $got, and not $2"
}

commit() {
    git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m "$1"
    git rev-parse HEAD
}

build() {
    echo "int main(void) { return $1; }" >main.c
    cc -Wl,--build-id=none -o main main.c
}

enter_project
git init -q .
expect 0 "$drd" record -o unborn.drd -- true
names unborn.drd null

# Without HEAD the variable counts, and its text is harmless.
GITHUB_SHA=0123456789 expect 0 "$drd" record -o ci.drd -- true
expect 0 "$drd" show ci.drd
has '^commit  *0123456789$'
GIT_COMMIT=$(printf -- '-x;\033[1m b') expect 0 "$drd" record -o odd.drd -- true
names odd.drd _x___1m_b

first=$(commit first)
build 3
expect 3 "$drd" simulate -o first.drd -- ./main
names first.drd "$first"
expect 0 "$drd" show first.drd
has "^commit  *$first \(HEAD; may have had edits\)$"
expect 0 "$drd" pack --redact -o redacted.drd first.drd
names redacted.drd "$first"

# HEAD comes first. The variable still shows that this is CI, where a pass leaves a receipt.
GITHUB_SHA=0123456789 expect 0 "$drd" record --keep failure -- true
expect 0 "$drd" triage --json "$DRD_STORE"/runs/*-passed.drd
has "$first"

# A run of an earlier release has only the variable.
expect 0 "${drd%/*}/tests/tools/run_sql" ci.drd "DELETE FROM fact WHERE key = 'commit'"
names ci.drd 0123456789

# A run that is made from another run has the commit of its programs.
second=$(commit second)
expect 3 "$drd" simulate --again first.drd -o same.drd
names same.drd "$first"
build 4
expect 4 "$drd" simulate --again first.drd -o rebuilt.drd
names rebuilt.drd "$second"
mkdir -p "overlay$PWD"
cp main "overlay$PWD"
expect 4 "$drd" simulate --environment first.drd --overlay overlay -o replaced.drd -- ./main
names replaced.drd null

# Packed branches, a subdirectory, a linked worktree and a detached HEAD.
git pack-refs --all
git worktree add -q -b other ../linked "$first"
git worktree add -q --detach ../detached "$first"
mkdir below
for place in "below $second" "../linked $first" "../detached $first"; do
    (cd "${place% *}" && expect 0 "$drd" record -o run.drd -- true && names run.drd "${place#* }")
done

# A pull request is tested in a merge commit that only its job has.
merge=$(git -c user.name=test -c user.email=test@localhost commit-tree -m merge -p "$first" -p "$second" "$first^{tree}")
git checkout -q "$merge"
GITHUB_SHA=$merge expect 1 "$drd" record --keep failure -o merge.drd -- false
expect 0 "$drd" show merge.drd
says "commit $merge merge of $second into $first"

# Git stages no run, and still stages the user's files beside a store.
mkdir .drd old old/runs shared
touch shared/mine
for store in '' drd-runs old shared .; do
    DRD_STORE=$store expect 1 "$drd" record -- false
    DRD_STORE=$store expect 0 "$drd" record --keep failure -- true
done
git add -A
git diff --cached --name-only >out
lacks 'runs/|passed/|objects/|gitignore'
has '^shared/mine$'
has '^main.c$'
leave
