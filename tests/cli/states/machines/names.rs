// Two replicas whose data are in types with the names of Rust's own.
#![allow(dead_code)]
use std::sync::mpsc;

struct Sender<T> { sent: T }
struct Mutex<T> { owner: T }

struct Store {
    id: u64,
    sender: Sender<u64>,
    mutex: Mutex<u64>,
    lock: std::sync::Mutex<u64>,
    channel: mpsc::Sender<u64>,
}

#[inline(never)]
fn apply(s: &mut Store, index: u64) {
    s.sender.sent = s.id;
    s.mutex.owner = s.id + index;
}

fn main() {
    let mut all: Vec<Store> = (1..3)
        .map(|id| Store { id, sender: Sender { sent: 0 }, mutex: Mutex { owner: 0 }, lock: 0.into(), channel: mpsc::channel().0 })
        .collect();
    for store in all.iter_mut() {
        apply(store, 1);
    }
}
