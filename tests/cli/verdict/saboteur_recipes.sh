#!/bin/sh
# No recipe of the manual is green for any kind of failure, and each is green for a healthy program.
#   saboteur_recipes.sh BUILD SCRATCH
# long: it makes over 200 jobs
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
python3 -B "$here/saboteur/check.py" "$1" --recipes script --keep wrong
# Only a replay shows the state of these nodes.
python3 -B "$here/saboteur/check.py" "$1" --recipes guess --only 'violation, (verify|whatif|explore)$' --keep wrong
leave
