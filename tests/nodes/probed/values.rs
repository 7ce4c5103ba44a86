// Values of every kind, for tests/cli/probe/probe.sh.
use std::sync::{Arc, Mutex};

struct Node {
    name: String,
    vote: Option<u64>,
    log: Vec<(u64, &'static str)>,
}

fn step(shared: &Arc<Mutex<Node>>, term: u64) {
    let mut node = shared.lock().unwrap();
    node.log.push((term, "x=1"));
    node.vote = Some(term + node.name.len() as u64);
}

fn main() {
    let shared = Arc::new(Mutex::new(Node { name: "n1".to_string(), vote: None, log: Vec::new() }));
    step(&shared, 1);
    step(&shared, 2);
}
