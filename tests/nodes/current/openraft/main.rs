// Three nodes of openraft call each other directly, and commit some commands.
use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::*;
use openraft::storage::Adaptor;
use openraft_memstore::{ClientRequest, IntoMemClientRequest, MemStore, TypeConfig};
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

static NODES: OnceLock<Vec<Raft<TypeConfig>>> = OnceLock::new();

type Failure<E = openraft::error::Infallible> = RPCError<u64, (), RaftError<u64, E>>;

struct Link(u64);

impl Link {
    fn peer(&self) -> &Raft<TypeConfig> {
        &NODES.get().unwrap()[self.0 as usize]
    }
}

impl RaftNetworkFactory<TypeConfig> for Link {
    type Network = Link;

    async fn new_client(&mut self, target: u64, _: &()) -> Link {
        Link(target)
    }
}

impl RaftNetwork<TypeConfig> for Link {
    async fn append_entries(&mut self, request: AppendEntriesRequest<TypeConfig>, _: RPCOption)
        -> Result<AppendEntriesResponse<u64>, Failure> {
        self.peer().append_entries(request).await.map_err(|e| RemoteError::new(self.0, e).into())
    }

    async fn install_snapshot(&mut self, request: InstallSnapshotRequest<TypeConfig>, _: RPCOption)
        -> Result<InstallSnapshotResponse<u64>, Failure<InstallSnapshotError>> {
        self.peer().install_snapshot(request).await.map_err(|e| RemoteError::new(self.0, e).into())
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Result<VoteResponse<u64>, Failure> {
        self.peer().vote(request).await.map_err(|e| RemoteError::new(self.0, e).into())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let mut nodes = Vec::new();
    for id in 0..3 {
        let (log, machine) = Adaptor::new(MemStore::new_async().await);
        nodes.push(Raft::new(id, Arc::new(Default::default()), Link(id), log, machine).await.unwrap());
    }
    let first = &NODES.get_or_init(|| nodes)[0];
    first.initialize(BTreeSet::from([0, 1, 2])).await.unwrap();
    for serial in 0..3 {
        tokio::time::sleep(Duration::from_millis(100)).await; // simulated time
        first.client_write(ClientRequest::make_request("x", serial)).await.unwrap();
    }
    tokio::time::sleep(Duration::from_millis(100)).await;
}
