// One node with marks that lowers its commit index. For tests/cli/raft/deciding_line.sh.
mod drd;

struct Node {
    log: Vec<u64>,
    commit_index: u64,
}

impl Node {
    fn commit(&mut self, missing: usize) {
        let last = self.log.len();
        if missing < 3 {
            self.commit_index = last as u64; // COMMIT
        }
        drd::mark(6, self.commit_index, 0, 0, b"");
    }
}

fn create() -> Box<Node> {
    let log = vec![1];
    Box::new(Node { log, commit_index: 0 })
}

fn acknowledge(node: &mut Node, silent: &[u64]) {
    node.commit(silent.len() + 1);
}

fn main() {
    let mut node = create();
    drd::mark(4, 1, 1, 0, b"a");
    drd::mark(4, 2, 1, 0, b"b");
    node.log.push(1);
    acknowledge(&mut node, &[]);
    node.log.pop();
    acknowledge(&mut node, &[3]);
}
