// A log and a state machine in memory. The state is only the last applied entry and the members.
use crate::Types;
use futures_util::{Stream, TryStreamExt};
use openraft::alias::*;
use openraft::storage::*;
use openraft::EntryPayload;
use std::collections::BTreeMap;
use std::io::Result;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Default)]
struct Data {
    vote: Option<VoteOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    log: BTreeMap<u64, EntryOf<Types>>,
    applied: SnapshotMetaOf<Types>,
    snapshot: Option<SnapshotMetaOf<Types>>,
}

#[derive(Clone, Default)]
pub struct Store(Arc<Mutex<Data>>);

impl Store {
    fn data(&self) -> MutexGuard<'_, Data> {
        self.0.lock().unwrap()
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<EntryOf<Types>>> {
        Ok(self.data().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.data().vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Store;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let data = self.data();
        let last = data.log.values().last().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: data.purged, last_log_id: last.or(data.purged) })
    }

    async fn get_log_reader(&mut self) -> Store {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        self.data().vote = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = EntryOf<Types>>>(&mut self, entries: I, done: IOFlushed<Types>) -> Result<()> {
        self.data().log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        done.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        self.data().log.retain(|index, _| last.is_some_and(|last| *index <= last.index));
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> Result<()> {
        self.data().log.retain(|index, _| *index > last.index);
        self.data().purged = Some(last);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, ()>> {
        let meta = self.data().applied.clone();
        self.data().snapshot = Some(meta.clone());
        Ok(Snapshot { meta, snapshot: () })
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = ();
    type SnapshotBuilder = Store;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let applied = self.data().applied.clone();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin>(&mut self, mut entries: S) -> Result<()> {
        while let Some((entry, client)) = entries.try_next().await? {
            self.data().applied.last_log_id = Some(entry.log_id);
            if let EntryPayload::Membership(members) = entry.payload {
                self.data().applied.last_membership = StoredMembershipOf::<Types>::new(Some(entry.log_id), members);
            }
            if let Some(client) = client {
                client.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Store {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, _: ()) -> Result<()> {
        self.data().applied = meta.clone();
        self.data().snapshot = Some(meta.clone());
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<Types, ()>>> {
        Ok(self.data().snapshot.clone().map(|meta| Snapshot { meta, snapshot: () }))
    }
}
