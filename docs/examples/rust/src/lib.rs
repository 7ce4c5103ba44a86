//! A flaky test: it fails if both threads check the vote before either has cast it.
use std::sync::Mutex;

#[derive(Default)]
pub struct Node {
    voted_for: Mutex<Option<u64>>,
}

impl Node {
    pub fn vote(&self, candidate: u64) -> bool {
        let is_free = self.voted_for.lock().unwrap().is_none(); // bug: the lock is released here
        if is_free {
            *self.voted_for.lock().unwrap() = Some(candidate);
        }
        is_free
    }
}

#[test]
fn one_vote() {
    let node = Node::default();
    let (first, second) = std::thread::scope(|scope| {
        let other = scope.spawn(|| node.vote(2));
        (node.vote(1), other.join().unwrap())
    });
    assert!(first != second, "the node voted twice");
}
