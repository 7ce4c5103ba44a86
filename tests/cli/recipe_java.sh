#!/bin/sh
# The recipe for Java in docs/own-raft.md.
#   recipe_java.sh BUILD SCRATCH
# long: it needs a JDK
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
. "$here/recipe.inc"
command -v javac >/dev/null || { echo "no javac: see tests/lib/packages.sh"; exit 77; }

javac -J-XX:TieredStopAtLevel=1 -d . "$recipes/Node.java"
simulate_pair 'set "y"' java -Xint -XX:-UsePerfData -cp . Node
has_diverged 'set "y"'
leave
