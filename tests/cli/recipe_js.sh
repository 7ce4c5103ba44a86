#!/bin/sh
# The recipe for JavaScript in docs/own-raft.md.
#   recipe_js.sh BUILD SCRATCH
# long: it needs Node.js
# needs: node
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
. "$here/recipe.inc"
command -v node >/dev/null || { echo "no node: see tests/lib/packages.sh"; exit 77; }

simulate_pair 'set "y"' node "$recipes/node.js"
has_diverged 'set "y"'
leave
