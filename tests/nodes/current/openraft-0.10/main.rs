// Three nodes of openraft 0.10 call each other directly. They go through a snapshot, a partition of the leader, restarts
// and a change of members. With the argument "empty", a follower then restarts without its state.
mod store;

use openraft::alias::{SnapshotOf, VoteOf};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{v2::RaftNetworkV2, RPCOption, RaftNetworkFactory};
use openraft::raft::*;
use openraft::{AnyError, Config};
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use store::Store;

openraft::declare_raft_types!(pub Types: D = u64, R = (), Node = ());

type Node = Raft<Types, Store>;
type Answer<T> = Result<T, RPCError<Types>>;

static CONNECTED: Mutex<BTreeMap<u64, Node>> = Mutex::new(BTreeMap::new());

fn lost<E>(_: E) -> Unreachable<Types> {
    Unreachable::new(&AnyError::error("not connected"))
}

fn node(id: u64) -> Result<Node, Unreachable<Types>> {
    CONNECTED.lock().unwrap().get(&id).cloned().ok_or_else(|| lost(id))
}

fn disconnect(id: u64) -> Node {
    CONNECTED.lock().unwrap().remove(&id).unwrap()
}

struct Link {
    from: u64,
    to: u64,
}

impl Link {
    fn peer(&self) -> Result<Node, Unreachable<Types>> {
        node(self.from).and(node(self.to))
    }
}

impl RaftNetworkFactory<Types> for Link {
    type Network = Link;

    async fn new_client(&mut self, to: u64, _: &()) -> Link {
        Link { from: self.from, to }
    }
}

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = ();

    async fn append_entries(&mut self, request: AppendEntriesRequest<Types>, _: RPCOption) -> Answer<AppendResult<Types>> {
        Ok(self.peer()?.append_entries(request).await.map_err(lost)?)
    }

    async fn vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Answer<VoteResponse<Types>> {
        Ok(self.peer()?.vote(request).await.map_err(lost)?)
    }

    async fn pre_vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Answer<VoteResponse<Types>> {
        Ok(self.peer()?.pre_vote(request).await.map_err(lost)?)
    }

    async fn full_snapshot(&mut self, vote: VoteOf<Types>, snapshot: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static, _: RPCOption)
        -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.peer()?.install_full_snapshot(vote, snapshot).await.map_err(lost)?)
    }
}

async fn start(id: u64, store: &Store) {
    let config = Config {
        max_in_snapshot_log_to_keep: 0,
        enable_pre_vote: Some(true),
        allow_log_reversion: Some(true),
        ..Default::default()
    };
    let node = Raft::new(id, Arc::new(config), Link { from: id, to: id }, store.clone(), store.clone()).await;
    CONNECTED.lock().unwrap().insert(id, node.unwrap());
}

// Waits, in simulated time, until a node commits the command. Returns that node's id.
async fn write(command: u64) -> u64 {
    for _ in 0..20 {
        tokio::time::sleep(Duration::from_millis(600)).await;
        for id in 0..3 {
            let Ok(node) = node(id) else { continue };
            if node.client_write(command).await.is_ok() {
                return id;
            }
        }
    }
    panic!("no node commits {command}");
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let stores: [Store; 3] = Default::default();
    start(0, &stores[0]).await;
    start(1, &stores[1]).await;
    node(1).unwrap().initialize(BTreeSet::from([0, 1])).await.unwrap();
    node(write(1).await).unwrap().trigger().snapshot().await.unwrap();

    start(2, &stores[2]).await;
    let leader = node(write(2).await).unwrap();
    leader.add_learner(2, (), true).await.unwrap();
    leader.change_membership(BTreeSet::from([0, 1, 2]), false).await.unwrap();

    let id = write(3).await;
    let deposed = disconnect(id);
    assert!(tokio::time::timeout(Duration::from_millis(50), deposed.client_write(4)).await.is_err());
    write(5).await;
    CONNECTED.lock().unwrap().insert(id, deposed);

    let id = write(6).await;
    disconnect(id).shutdown().await.unwrap();
    start(id, &stores[id as usize]).await;

    let id = (write(7).await + 1) % 3;
    let is_emptied = std::env::args().any(|word| word == "empty");
    disconnect(id).shutdown().await.unwrap();
    start(id, &if is_emptied { Store::default() } else { stores[id as usize].clone() }).await;
    write(8).await;
}
