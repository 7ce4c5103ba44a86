// Prints a node's state for DRD (docs/own-raft.md). This stand-in for a server commits one given entry.
//   node node.js ID TERM COMMAND

function printState(n) {
    const log = n.log.map(entry => [entry.term, entry.command]);
    const state = {id: n.id, term: n.term, vote: n.votedFor ?? null, role: n.role, commit: n.commitIndex, log};
    console.log("DRD state " + JSON.stringify(state));
}

const [id, term, command] = process.argv.slice(2);
const node = {
    id,
    term: 0,
    votedFor: null,
    role: "follower",
    commitIndex: 0,
    log: []
};
printState(node);
node.term = Number(term);
node.log.push({term: node.term, command});
printState(node);
setTimeout(() => { // Meanwhile, the other node starts.
    node.commitIndex = 1;
    printState(node);
}, 1000);
