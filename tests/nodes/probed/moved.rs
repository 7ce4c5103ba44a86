// Tests of a generic Raft node that Rust moves, with the collections that hold its members.
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};

#[derive(Clone, Copy)]
enum Role { Follower, Leader }

struct Log<T> { entries: Vec<T> }
struct Node<T> { id: u64, term: u64, vote: u64, role: Role, voters: HashSet<u64>, log: Log<T> }

impl<T> Log<T> {
    fn push(&mut self, index: u64, entry: T) -> u64 {
        let large_frame = [index; 2000];
        self.entries.push(entry);
        large_frame[7]
    }
}

impl<T> Node<T> {
    fn tick(&self) -> u64 { self.id + self.term + self.vote + self.role as u64 + self.voters.len() as u64 }
}

// The prologue touches each page of this frame in a loop.
fn fill(byte: u8, at: usize) -> u8 {
    let pages = [byte; 300_000];
    pages[at]
}

// The nodes run on another thread than their test.
fn elect(term: u64, leaders: &'static [u64]) {
    let run = move || {
        let mut nodes = Vec::new();
        for id in 1..=3 {
            let voters = [1, 2, 3].iter().copied().collect();
            let node = Node { id, term, vote: leaders[0], role: Role::Follower, voters, log: Log { entries: vec![] } };
            node.tick();
            nodes.push(node);
        }
        for &id in leaders {
            let node = &mut nodes[id as usize - 1];
            node.role = Role::Leader;
            node.tick();
            node.log.push(id, "x=1");
        }
    };
    std::thread::spawn(run).join().unwrap();
}

fn look(by_hash: &HashMap<u64, u8>, by_order: &BTreeMap<u64, u64>, set: &BTreeSet<u8>, ring: &VecDeque<u64>) -> usize {
    by_hash.len() + by_order.len() + set.len() + ring.len()
}

#[test] fn good_first() { elect(5, &[1]) }
#[test] fn good_second() { elect(1, &[2]) }
#[test] fn two_leaders() { elect(1, &[1, 3]) }

#[test]
fn collections() {
    let mut ring: VecDeque<u64> = VecDeque::with_capacity(4);
    ring.push_back(fill(8, 70_000) as u64);
    ring.push_front(7);
    look(&(0..40).map(|i| (i, i as u8 + 1)).collect(), &(0..500).map(|i| (i, 2 * i)).collect(), &(4..7).collect(), &ring);
}
