// Prints a node's state for DRD (docs/own-raft.md). This stand-in for a server commits one given entry.
//   node node.js ID TERM COMMAND

// Gives equal commands equal text in every process.
function plain(x) {
    if (x instanceof Set || x instanceof Map)
        return Array.from(x, item => JSON.stringify(plain(item))).sort();
    if (Array.isArray(x) || ArrayBuffer.isView(x))
        return Object.values(x).map(plain);
    if (x?.type === "Buffer") // JSON.parse gives this for a Buffer.
        return x.data;
    if (x && typeof x === "object" && !x.toJSON)
        return Object.fromEntries(Object.keys(x).sort().map(key => [key, plain(x[key])]));
    return typeof x === "bigint" ? String(x) : x;
}

function printState(n) {
    const log = n.log.map(entry => [entry.term, plain(entry.command)]);
    const state = {id: n.id, term: n.term, vote: n.votedFor ?? null, role: n.role, commit: n.commitIndex, log};
    console.log("DRD state " + JSON.stringify({...state, at: new Error().stack}));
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
