fn check(log: &Vec<u64>, commit: usize, leader: Option<u32>) {
    assert!(commit <= log.len() || leader.is_none()); // at: check
}

#[test]
fn commit_is_in_log() {
    let log = vec![7, 8];
    for commit in 0..5 {
        check(&log, commit, Some(2)); // at: caller
    }
}
