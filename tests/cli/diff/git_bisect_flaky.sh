#!/bin/sh
# The recipe of docs/drd-explain.md, and the command that drd diff prints, find the commit of a flaky failure.
#   git_bisect_flaky.sh BUILD SCRATCH
# long: each good commit gets 70 runs
# needs: git
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
command -v git >/dev/null || { echo "no git: see tests/lib/packages.sh"; exit 77; }
export PATH="$1:$PATH" GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_SYSTEM=/dev/null DRD_STORE="$scratch/store"
unset GIT_DIR GIT_WORK_TREE GITHUB_SHA CI_COMMIT_SHA

# commit TAG EDIT
commit() {
    sed -i "$2" node.c
    git add node.c Makefile test.sh
    git -c user.name=drd -c user.email=drd@example commit -q --allow-empty -m "$1"
    git tag "$1"
}

# finds COMMIT BAD GOOD COMMAND
finds() {
    git bisect start "$2" "$3" >/dev/null
    expect 0 sh -c "$4"
    says "$(git rev-parse "$1") is the first bad commit"
    git bisect reset >/dev/null 2>&1
}

enter_project
git init -q .
printf 'node: node.c\n\tcc -g -o node node.c\n' >Makefile
echo ./node >test.sh
cat >node.c <<'END'
#include <assert.h>
#include <sys/random.h>
int main(void)
{
    unsigned char draw[8];
    int used = 0, gaps = 0, holes = 0;
    getrandom(draw, sizeof draw, 0);
    assert(draw[7] >= holes);
    assert(draw[used] >= gaps);
    return 0;
}
END
# The bug fails one run in five, and each later commit moves it to other seeds.
commit first ''
commit broken 's/return 0;/return 0/'
commit mended 's/return 0/return 0;/'
commit other 's/holes = 0/holes = 50/'
commit fixed 's/holes = 50/holes = 0/'
commit bug 's/gaps = 0/gaps = 50/'
for used in 1 2 3 4; do commit "later$used" "s/used = ./used = $used/"; done

recipe=$(sed -n "/git bisect run sh -c/,/'\$/{p;/'\$/q}" "$root/docs/drd-explain.md")
[ -n "$recipe" ] || { wrong "no recipe in docs/drd-explain.md"; leave; }
finds bug later4 fixed "$recipe"

# With its fingerprint in a file, the other bug does not mislead git. Nor does the commit that does not build.
git checkout -q other
make -s
expect 1 drd explore --runs 70 --until failure -- sh test.sh
grep -o '[0-9]*:[0-9a-f]*-[A-Z0-9]*' out | head -n 1 >../known.txt
expect 1 sh -c "${recipe#*git bisect run }"
git checkout -q broken
expect 125 sh -c "${recipe#*git bisect run }"
finds bug bug mended "$(echo "$recipe" | sed 's|drd explore|& --known ../known.txt|')"

# Twins of the last commit and of a good one.
git checkout -q later4
make -s
seed=1
while drd simulate --seed $seed -o ../bad.drd -- ./node 2>err; do
    rm ../bad.drd
    seed=$((seed + 1))
    [ $seed -lt 100 ] || { wrong "no seed fails"; leave; }
done
git checkout -q fixed
make -s
expect 0 env HOME=/home/other USER=other drd simulate --seed $seed -o ../good.drd -- ./node
expect 1 drd diff ../good.drd ../bad.drd
says "A ran at commit $(git rev-parse --short=7 fixed), and B at commit $(git rev-parse --short=7 later4)"
lacks 'HOME|USER'
line=$(grep -o 'git bisect run .*' out)
expect 1 drd diff -U 0 ../good.drd ../bad.drd
has 'HOME|USER'
expect 1 drd diff --json ../good.drd ../bad.drd
[ "$(jq -r .b.commit out)" = "$(git rev-parse later4)" ] || wrong "JSON lacks the commit"
export BUILD='make -s'
finds bug later4 fixed "$line"
leave
