// Three nodes of raft-rs write, and change their leader.
use raft::{prelude::*, storage::MemStorage};

fn deliver(nodes: &mut [RawNode<MemStorage>]) {
    for round in 0..30 {
        let node = &mut nodes[round % 3];
        let mut ready = node.ready();
        let mut messages = ready.take_messages();
        node.store().wl().append(ready.entries()).unwrap();
        messages.extend(ready.take_persisted_messages());
        messages.extend(node.advance(ready).take_messages());
        for message in messages {
            nodes[message.to as usize - 1].step(message).unwrap();
        }
    }
}

fn main() {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let start = |id| {
        let store = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
        RawNode::new(&Config::new(id), store, &logger).unwrap()
    };
    let mut nodes: Vec<_> = (1..=3).map(start).collect();
    for leader in 0..2 {
        nodes[leader].campaign().unwrap();
        deliver(&mut nodes);
        nodes[leader].propose(vec![], b"x=1".to_vec()).unwrap();
        deliver(&mut nodes);
    }
}
