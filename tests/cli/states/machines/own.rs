// Three replicas for a probe file. Entry 2 reads the clock.
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

struct Store {
    id: u64,
    data: Arc<Mutex<HashMap<String, Option<u64>>>>,
}

#[inline(never)]
fn apply(store: &mut Store, index: u64, key: &str) {
    let mut value = index;
    if index == 2 {
        value = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos() as u64; // clock
    }
    store.data.lock().unwrap().insert(key.to_string(), Some(value));
}

fn main() {
    let mut all: Vec<Store> = (1..4).map(|id| Store { id, data: Default::default() }).collect();
    for (i, key) in ["a", "b", "c"].iter().enumerate() {
        for store in all.iter_mut() {
            apply(store, i as u64 + 1, key);
            std::thread::sleep(std::time::Duration::from_millis(store.id));
        }
    }
}
