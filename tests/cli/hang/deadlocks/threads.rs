// A Mutex and an RwLock are taken in two orders. A comment names each line that drd explain must show.
use std::sync::{Barrier, Mutex, RwLock};

static PEERS: Mutex<u32> = Mutex::new(0);
static TABLE: RwLock<u32> = RwLock::new(0);

// The two manglings name a generic method differently.
struct Reader<T>(T);

impl<T> Reader<T> {
    fn read(&self, both: &Barrier) {
        let _table = TABLE.read().unwrap(); // rust:took
        both.wait();
        let _peers = PEERS.lock().unwrap(); // rust:wait
    }
}

fn main() {
    let both = Barrier::new(2);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let _peers = PEERS.lock().unwrap(); // rust:took
            both.wait();
            let _table = TABLE.write().unwrap(); // rust:wait
        });
        Reader(0).read(&both);
    });
}
