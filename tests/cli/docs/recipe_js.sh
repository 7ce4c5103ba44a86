#!/bin/sh
# The recipe for JavaScript in docs/own-raft.md.
#   recipe_js.sh BUILD SCRATCH
# long: it needs Node.js
# needs: node
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/recipe.inc"
command -v node >/dev/null || { echo "no node: see tests/lib/packages.sh"; exit 77; }

simulate_pair 'set "y"' node "$recipes/node.js"
has_diverged 'set "y"'

# The place is the call of the recipe's function. Node's own code is never the place.
cat >vote.js <<END
$(block_of node.js)
const n = {id: 1, term: 1, votedFor: 1, role: "candidate", commitIndex: 0, log: []};
printState(n);
function grant(candidate) {
    Object.assign(n, {votedFor: candidate, role: "follower"});
    printState(n);
}
printState({...n, id: 2, votedFor: 2});
grant(2);
END
expect 0 "$drd" simulate --seed 1 -o vote.drd -- node vote.js
"$drd" explain vote.drd >out || true
has '^ *--> vote.js:[0-9]+, in grant$'
lacks 'drd why'
sed -i 's/, at: new Error().stack//' vote.js
expect 0 "$drd" simulate --seed 1 -o bare.drd -- node vote.js
"$drd" explain bare.drd >out || true
says 'add the key `at`'
lacks 'drd why|uv_|node::'

# Each pair is one command, as its leader made it and as a follower decoded it.
block_of node.js >commands.js
cat >>commands.js <<'END'
const sent = command => [command, JSON.parse(JSON.stringify(command))];
for (const command of [new Set([1, 2]), new Set([2, 1]), new Set([3]), new Set([3]), new Map([[1, 2]]), new Map([[1, 2]]),
                       {a: 1, b: 2}, {b: 2, a: 1}, ...sent(Buffer.from("a")), ...sent(new Date(0)), 2n ** 64n, 2n ** 64n])
    printState({id: 1, term: 1, role: "leader", commitIndex: 0, log: [{term: 1, command}]});
END
expect 0 node commands.js
has_pairs 7
leave
