// A comment marks the line that DRD must name.
use std::sync::mpsc::{channel, Sender};

pub fn slot(index: usize) -> u8 {
    vec![0; 2][index] // worker_panics
}

pub fn work() {
    slot(2);
}

pub fn notify(to: Sender<u8>) {
    to.send(1).unwrap();
}

pub fn flush() {
    let (_sender, acks) = channel::<u8>();
    acks.recv().ok(); // blocked
}

#[cfg(test)]
fn agree(count: usize) {
    assert_eq!(count, 3);
}

#[cfg(test)]
mod checks {
    use super::*;
    use std::thread::spawn;

    #[test]
    fn worker_panics() {
        spawn(work).join().unwrap();
    }

    #[test]
    fn blocked() {
        flush();
    }

    #[test]
    fn helper_asserts() {
        spawn(|| agree(2)).join().unwrap();
    }

    #[test]
    fn peer_is_gone() {
        let (sender, _) = channel();
        spawn(|| notify(sender)).join().unwrap();
    }
}
