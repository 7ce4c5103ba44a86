//! The test fails after 2 s, and then cleans up for 5 s.
use std::thread::sleep;
use std::time::Duration;

struct Cluster;

impl Drop for Cluster {
    fn drop(&mut self) {
        sleep(Duration::from_secs(5));
    }
}

#[test]
fn rows() {
    let _cluster = Cluster;
    sleep(Duration::from_secs(2));
    assert_eq!("abc".len(), 4);
}
