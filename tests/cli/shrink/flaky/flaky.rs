// Flaky tests with threads. The script finds their lines by the comments "at: NAME".
use std::sync::{mpsc, Arc, Mutex};
use std::thread;
use std::time::Duration;

fn apply(state: &Mutex<Vec<u64>>, index: u64) {
    let mut applied = state.lock().unwrap(); // at: applier
    applied.push(index); // at: push
}

#[test]
fn entry_is_applied() {
    let state = Arc::new(Mutex::new(Vec::new()));
    let shared = state.clone();
    thread::spawn(move || apply(&shared, 1));
    thread::sleep(Duration::from_millis(5));
    let count = state.lock().unwrap().len(); // at: check
    assert_eq!(count, 1);
}

#[test]
fn reply_comes_in_time() {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        sender.send("granted").ok(); // at: sender
    });
    let reply = receiver.recv_timeout(Duration::from_millis(40)); // at: deadline
    assert_eq!(reply, Ok("granted"));
}
