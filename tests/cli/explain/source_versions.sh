#!/bin/sh
# Source is accepted by its content or its commit, and never by its date.
# long: it records eight runs, and follows each with drd why
# needs: git run_sql
. "$(dirname "$0")/../lib.sh"
unset CI_COMMIT_SHA GITHUB_SHA GIT_COMMIT
export GIT_CONFIG_GLOBAL=/dev/null

sql() { expect 0 "${drd%/*}/tests/tools/run_sql" "$@"; }
build() { cc -g -Iinclude -o tank src/tank.c; }
record() { expect 134 "$drd" record -o "$1" -- ./tank; }
commit() { git -c user.name=test -c user.email=test@localhost commit -qam "$1"; }

# quotes RUN
quotes() {
    expect 0 "$drd" why "$1"
    has 'level \+= litres'
    lacks 'file that ran|newer than'
}

# refuses RUN WORDS
refuses() {
    expect 0 "$drd" why "$1"
    has 'fill\.h:4'
    lacks '= litres'
    says "$2"
}

# The other version looks older than any run.
edit() {
    sed -i 's/+= litres/-= litres/' include/fill.h
    touch -d 2001-01-01 include/fill.h
}

enter_project
git init -q .
mkdir src include
cat >include/fill.h <<'END'
static int level;
static void fill(int litres)
{
    level += litres;
    assert(level < 5);
}
END
printf '#include <assert.h>\n#include "../include/fill.h"\nint main(void) { fill(2); fill(3); }\n' >src/tank.c
git add .
commit tank
short=$(git rev-parse --short=7 HEAD)
build
record ../local.drd
CI_COMMIT_SHA=$(git rev-parse HEAD) record ../old.drd
expect 134 "$drd" record -o ../deleted.drd -- sh -c 'cc -g -o gone src/tank.c; ./gone; status=$?; rm gone; exit $status'
sql ../old.drd "DELETE FROM fact WHERE key IN ('commit', 'source_digests')"

# ---- where the run was made ----

quotes ../old.drd
touch -d tomorrow include/fill.h
quotes ../local.drd
quotes ../old.drd
edit
refuses ../local.drd "fill.h differs from the file that ran; check out commit $short"
refuses ../old.drd "fill.h may not be the file that ran; check out commit $short"

# The program is older than the edit.
touch -d '1 minute ago' tank
touch include/fill.h
record ../stale.drd
refuses ../stale.drd 'fill.h was newer than its program; build and record again'
CI_COMMIT_SHA=$(git rev-parse HEAD) record ../stale_in_ci.drd
refuses ../stale_in_ci.drd 'was newer than its program'

# A job checks out the commit that an earlier job has built.
git checkout -q include/fill.h
CI_COMMIT_SHA=$(git rev-parse HEAD) record ../staged.drd
quotes ../staged.drd

echo '/* not committed */' >>include/fill.h
build
record ../dirty.drd

# One of two programs is older than the file.
cp tank older
touch -d '1 minute ago' older
expect 134 "$drd" record -o ../mixed.drd -- sh -c './tank; exec ./older'
refuses ../mixed.drd 'was newer than its program'

# ---- in a clone ----

git clone -q . ../clone
cd ../clone
mkdir ../download
cp ../*.drd ../download
rm -r ../project/src ../project/include
for run in local old staged deleted; do
    quotes ../download/$run.drd
done
refuses ../download/dirty.drd 'fill.h differs from the file that ran, which had uncommitted changes'
expect 2 "$drd" explain ../download/local.drd
has 'assert\(level < 5\);'
lacks 'file that ran'

edit
refuses ../download/old.drd "check out commit $short"
expect 2 "$drd" explain ../download/local.drd
lacks 'assert\(level < 5\);'
says "note: fill.h differs from the file that ran; check out commit $short"

# Without git, only the digests count. Line ends do not.
git checkout -q include/fill.h
rm -rf .git
sed -i 's/$/\r/' include/fill.h
quotes ../download/local.drd
refuses ../download/old.drd 'may not be the file that ran'

expect 0 "$drd" pack --redact -o redacted.drd ../download/local.drd
[ -z "$(run_fact redacted.drd source_digests)" ] || wrong "a redacted run has the digests of its source"

# ---- a script, and a module that Python does not read again ----

mkdir ../script
cd ../script
printf 'def drain(level):\n    raise ValueError(level - 1)\n' >valve.py
printf 'import valve\nvalve.drain(3)\n' >main.py
python3 -m py_compile valve.py
expect 1 "$drd" record -o run.drd -- python3 main.py
cp -r ../script ../copy
cd ../copy
rm ../script/*.py
expect 2 "$drd" explain run.drd
has '2 \| raise ValueError'
sed -i 's/- 1/- 2/' valve.py
expect 2 "$drd" explain run.drd
says 'valve.py differs from the file that ran'
leave
