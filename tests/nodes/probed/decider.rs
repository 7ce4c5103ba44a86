// One node with marks that votes twice. For tests/cli/raft/deciding_line.sh.
mod drd;

#[allow(dead_code)]
struct Node {
    id: u64,
    current_term: u64,
    voted_for: Option<u64>,
    commit_index: u64,
}

impl Node {
    #[inline(never)]
    fn grant(&mut self, candidate: u64) {
        self.voted_for = Some(candidate); // VOTE
    }
}

fn main() {
    let mut node = Box::new(Node { id: 1, current_term: 1, voted_for: None, commit_index: 0 });
    for candidate in 2..4 {
        std::hint::black_box(&mut node).grant(candidate);
        drd::mark(2, node.current_term, node.voted_for.unwrap(), 0, b"");
    }
}
