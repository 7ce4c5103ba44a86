"""The mutants: each bug, the scene that triggers it, and the right answer.

The answers follow from the Raft paper. They were written before `drd explain` saw a mutant, and must not be adjusted to
its output.

  scene       a function of scenes.py
  culprits    the roles (see scenes.py) of the nodes whose bug does the harm. A run counts only if the injected code
              itself reports that it took effect in such a node.
  properties  the verdicts that are right
  classes     the causes that are right
  edits       changes to a copy of the library. bug(NAME) is true if MUTANT=NAME and reports that the bug took effect, so it
              comes last in a condition. either(NAME, RIGHT, WRONG) chooses a value. selected(NAME) reports nothing.
  invisible   the bug shows only in applied entries or client replies, which DRD cannot read for this library
"""
from collections import namedtuple

Mutant = namedtuple("Mutant", "name scene culprits properties classes edits invisible", defaults=[False])
# Replaces the first `old` after `anchor` in `file`. In `new`, @ stands for `old` and NAME for the name of the mutant.
Edit = namedtuple("Edit", "file anchor old new")

LOST = ("State Machine Safety", "Leader Completeness")
LOGS = LOST + ("Log Matching",)
TWO_LEADERS = LOGS + ("Election Safety",)
STATE = ("State Machine Safety", "State machine determinism", "Applied in order")
READ = ("Linearizable reads",)

HASHICORP = [
    # A candidate counts every reply as a vote.
    Mutant("h-refusal-counted", "lagging", "c", TWO_LEADERS, "T02", [
        Edit("raft.go", ") runCandidate(", "if vote.Granted", "@ || vote.ProtocolVersion > 0 && bug(NAME)")]),
    # A voter compares logs by length alone.
    Mutant("h-vote-by-length", "long_tail", "c", LOST, "T04", [
        Edit("raft.go", ") requestVote(", "lastTerm > req.LastLogTerm", "@ && !(lastIdx <= req.LastLogIndex && bug(NAME))"),
        Edit("raft.go", ") requestVote(", "lastTerm == req.LastLogTerm", "(@ || selected(NAME))")]),
    # A follower accepts AppendEntries from the leader of an earlier term.
    Mutant("h-old-leader-obeyed", "delayed", "c", LOGS + ("Current term",), "T06", [
        Edit("raft.go", ") appendEntries(", "a.Term < r.getCurrentTerm()", "@ && !bug(NAME)")]),
    # A follower acknowledges entries that it failed to store.
    Mutant("h-write-error-ignored", "failing_disk", "b", LOST, "T05", [
        Edit("raft.go", ") appendEntries(", "StoreLogs(newEntries); err != nil", "@ && !bug(NAME)")]),
    # After a restart, the current term is taken for the term of the last entry.
    Mutant("h-last-term-is-current", "lagging_restart", "c", LOST, "T03 T14", [
        Edit("api.go", "func NewRaft(", "lastLog.Index, lastLog.Term", "lastLog.Index, either(NAME, lastLog.Term, currentTerm)")]),
    # A follower adopts leaderCommit although the consistency check failed.
    Mutant("h-commit-despite-mismatch", "long_tail", "a", STATE, "T08", [
        Edit("raft.go", ") appendEntries(", "if a.PrevLogTerm != prevLogTerm {",
             "@ if c := min(a.LeaderCommitIndex, lastIdx); c > r.getCommitIndex() && bug(NAME) "
             "{ r.setCommitIndex(c); r.processLogs(c, nil) }")], invisible=True),
    # A leader advances matchIndex when it sends entries.
    Mutant("h-match-on-send", "unheard", "a", LOST, "T09 T12 T13", [
        Edit("replication.go", ") pipelineSend(", "atomic.StoreUint64(nextIdx, last.Index+1)",
             "@; if bug(NAME) { s.commitment.match(s.peer.ID, last.Index) }")]),
    # Servers without a vote count towards the majority that commits.
    Mutant("h-nonvoters-counted", "nonvoters", "a", LOST, "T09 T19", [
        Edit("commitment.go", ") setConfiguration(", "server.Suffrage == Voter", "@ || bug(NAME)")]),
    # A snapshot is labelled with the last entry of the log instead of the last applied entry.
    Mutant("h-snapshot-at-log-end", "tail_in_snapshot", "a", STATE + ("Log Matching",), "T16 T17 T23", [
        Edit("snapshot.go", ") takeSnapshot(", "version := getSnapshotVersion",
             "if i, t := r.getLastEntry(); i > snapReq.index && bug(NAME) { snapReq.index, snapReq.term = i, t }; @")]),
    # A conflict deletes one entry. The entries after it stay on disk and return at a restart.
    Mutant("h-tail-stays-on-disk", "tail_restart", "a", LOGS, "T10 T11 T14", [
        Edit("raft.go", ") appendEntries(", "DeleteRange(entry.Index, lastLogIdx)",
             "DeleteRange(entry.Index, either(NAME, lastLogIdx, entry.Index))")]),
    # A new leader deletes the entries that it does not know to be committed.
    Mutant("h-leader-drops-tail", "sudden_loss", "b", LOST + ("Leader Append-Only",), "T20 T10", [
        Edit("raft.go", ") runLeader(", "r.setupLeaderState()",
             "if c := r.getCommitIndex(); c > 0 && c < r.getLastIndex() && bug(NAME) { var l Log; r.logs.GetLog(c, &l); "
             "r.logs.DeleteRange(c+1, r.getLastIndex()); r.setLastLog(c, l.Term) }; @")]),
    # A follower does not compare prevLogTerm.
    Mutant("h-prev-term-ignored", "long_tail", "a", LOGS, "T11 T17", [
        Edit("raft.go", ") appendEntries(", "if a.PrevLogTerm != prevLogTerm", "@ && !bug(NAME)")]),
    # Half of an even number of servers is taken for a majority.
    Mutant("h-half-is-majority", "halves", "ab", LOST, "T09 T02", [
        Edit("commitment.go", ") recalculate(", "matched[(len(matched)-1)/2]", "either(NAME, @, matched[len(matched)/2])"),
        Edit("raft.go", ") quorumSize(", "voters/2 + 1", "int(either(NAME, uint64(@), uint64(voters+1)/2))")]),
    # A leader starts a membership change while another is not committed.
    Mutant("h-two-changes-at-once", "two_demotions", "a", LOST, "T19", [
        Edit("raft.go", ") configurationChangeChIfStable(", "r.configurations.latestIndex == r.configurations.committedIndex",
             "(@ || bug(NAME))")]),
    # A voter does not check whether it has voted in this term.
    Mutant("h-votes-twice", "rival_candidates", "a", TWO_LEADERS, "T01", [
        Edit("raft.go", ") requestVote(", "lastVoteCandBytes != nil", "@ && !bug(NAME)")]),
    # The count of votes is not reset between the rounds of a candidate.
    Mutant("h-vote-count-kept", "lagging", "c", TWO_LEADERS, "T02", [
        Edit("api.go", "type Raft struct", "raftState\n", "@ keptVotes int\n"),
        Edit("raft.go", ") runCandidate(", "grantedVotes := 0",
             "@; if r.keptVotes > 0 && bug(NAME) { grantedVotes = r.keptVotes }; r.keptVotes = 0"),
        Edit("raft.go", ") runCandidate(", "case <-electionTimer:", "@ r.keptVotes = grantedVotes")]),
    # RequestVote names the current term as the term of the last entry.
    Mutant("h-candidate-claims-term", "lagging", "c", LOST, "T03", [
        Edit("raft.go", ") electSelf(", "lastIdx, lastTerm := r.getLastEntry()",
             "@; lastTerm = either(NAME, lastTerm, r.getCurrentTerm())")]),
    # A follower reports success although the consistency check failed.
    Mutant("h-mismatch-acknowledged", "long_tail", "a", LOGS, "T11 T12 T17", [
        Edit("raft.go", ") appendEntries(", "if a.PrevLogTerm != prevLogTerm",
             "if a.PrevLogTerm != prevLogTerm && bug(NAME) { resp.Success = true }; @")]),
    # The truncation starts one entry after the conflict.
    Mutant("h-conflict-off-by-one", "tail", "a", LOGS, "T10 T11", [
        Edit("raft.go", ") appendEntries(", "if entry.Term != storeEntry.Term {",
             "@ if bug(NAME) { r.logs.DeleteRange(entry.Index+1, lastLogIdx); r.setLastLog(entry.Index, storeEntry.Term); "
             "newEntries = a.Entries[i+1:]; break }")]),
    # A restart misses the last entry of the log.
    Mutant("h-restart-misses-last", "follower_power", "b", LOST, "T14", [
        Edit("api.go", "func NewRaft(", "var lastLog Log", "if lastIndex > 1 && bug(NAME) { lastIndex-- }; @")]),
    # A candidate asks servers without a vote, and counts their replies.
    Mutant("h-nonvoters-elect", "nonvoters", "a", TWO_LEADERS, "T02 T19", [
        Edit("raft.go", ") electSelf(", "server.Suffrage == Voter", "@ || bug(NAME)")]),
    # A voter does not compare logs.
    Mutant("h-vote-for-any-log", "lagging", "b", LOST, "T04", [
        Edit("raft.go", ") requestVote(", "lastIdx, lastTerm := r.getLastEntry()",
             "@; if (lastTerm > req.LastLogTerm || lastIdx > req.LastLogIndex) && bug(NAME) { lastIdx, lastTerm = 0, 0 }")]),
    # A leader commits entries of earlier terms by counting replicas.
    Mutant("h-commit-old-term", "figure8", "a", LOST, "T07", [
        Edit("commitment.go", ") recalculate(", "quorumMatchIndex >= c.startIndex", "(@ || bug(NAME))")]),
    # A follower replies while it is still writing the entries.
    Mutant("h-reply-before-write", "follower_power", "b", LOST, "T05", [
        Edit("raft.go", ") appendEntries(", "if n := len(newEntries); n > 0 {",
             "@ if bug(NAME) { early := *resp; early.Success = true; rpc.Respond(&early, nil); "
             "rpc.RespChan = make(chan RPCResponse, 1) }")]),
    # After the first election, a candidate needs one vote less than a majority.
    Mutant("h-elected-by-few", "lagging", "c", TWO_LEADERS, "T02", [
        Edit("raft.go", ") runCandidate(", "grantedVotes >= votesNeeded",
             "@ || grantedVotes == votesNeeded-1 && r.getLastIndex() > 5 && bug(NAME)")]),
    # A leader takes a rejection for an acknowledgement.
    Mutant("h-rejection-counted", "long_tail", "c", LOGS, "T12 T13 T09", [
        Edit("replication.go", ") replicateTo(", "if resp.Success", "@ || bug(NAME)")]),
    # A candidate may be one entry behind the voter.
    Mutant("h-vote-off-by-one", "lagging", "b", LOST, "T04", [
        Edit("raft.go", "lastTerm == req.LastLogTerm", "lastIdx > req.LastLogIndex",
             "@ && !(lastIdx == req.LastLogIndex+1 && bug(NAME))")]),
    # A candidate takes a RequestVote that could not be sent for a vote.
    Mutant("h-failed-request-is-vote", "lone_survivor", "c", TWO_LEADERS, "T02", [
        Edit("raft.go", ") electSelf(", "resp.Granted = false", "resp.Granted = bug(NAME)")]),
    # A leader takes the last index in the reply to a heartbeat for matchIndex.
    Mutant("h-match-from-heartbeat", "slow_repair", "b", LOST, "T12 T13 T09", [
        Edit("replication.go", ") heartbeat(", "s.notifyAll(resp.Success)",
             "@; if resp.Success && bug(NAME) { s.commitment.match(s.peer.ID, resp.LastLog) }")]),
    # A restart adopts the index of the snapshot and does not load its data.
    Mutant("h-snapshot-not-restored", "tail_in_snapshot", "a", STATE, "T16 T23 T14", [
        Edit("api.go", ") restoreSnapshot(", "!r.conf.NoSnapshotRestoreOnStart", "@ && !bug(NAME)")], invisible=True),
    # RequestVote names the next index as the last index.
    Mutant("h-candidate-claims-index", "lagging", "c", LOST, "T03", [
        Edit("raft.go", ") electSelf(", "req := &RequestVoteRequest{", "lastIdx = either(NAME, lastIdx, lastIdx+1); @")]),
    # A new leader initializes matchIndex like nextIndex.
    Mutant("h-match-starts-at-end", "figure8", "a", LOST, "T13 T09 T07", [
        Edit("raft.go", ") setupLeaderState(", "r.leaderState.inflight = list.New()",
             "@; if bug(NAME) { for _, s := range r.configurations.latest.Servers "
             "{ r.leaderState.commitment.match(s.ID, r.getLastIndex()+1) } }")]),
]

ETCD = [
    # votedFor is not restored at a restart.
    Mutant("e-vote-not-restored", "second_vote", "a", TWO_LEADERS, "T15 T01", [
        Edit("raft/raft.go", ") loadState(", "r.Vote = state.Vote", "r.Vote = either(NAME, state.Vote, None)")]),
    # A follower replies before it writes its log, as only a leader may.
    Mutant("e-reply-before-write", "follower_power", "b", LOST, "T05", [
        Edit("etcdserver/raft.go", "case r.applyc <- ap:", "if islead {",
             "if !islead && len(rd.Entries) > 0 && bug(NAME) "
             "{ r.transport.Send(r.processMessages(rd.Messages)); rd.Messages = nil }; @")]),
    # A restart drops the entries after the stored commit index.
    Mutant("e-restart-drops-tail", "follower_power", "b", LOST, "T14", [
        Edit("etcdserver/raft.go", "func restartNode(", "s.Append(ents)",
             "for len(ents) > 0 && ents[len(ents)-1].Index > st.Commit && bug(NAME) { ents = ents[:len(ents)-1] }; @")]),
    # A read does not wait until the read index is applied.
    Mutant("e-read-before-apply", "slow_reader", "c", READ, "T21", [
        Edit("etcdserver/v3_server.go", ") linearizableReadLoop(", "appliedIndex < confirmedIndex", "@ && !bug(NAME)")]),
    # A leader serves reads without a round of heartbeats.
    Mutant("e-read-without-quorum", "paused_leader", "a", READ, "T21", [
        Edit("raft/raft.go", "case pb.MsgReadIndex:", "r.prs.IsSingleton()", "@ || bug(NAME)")]),
    # A leader takes a rejection for an acknowledgement.
    Mutant("e-rejection-counted", "long_tail", "c", LOGS, "T12 T13 T09", [
        Edit("raft/raft.go", "case pb.MsgAppResp:", "if m.Reject", "@ && !bug(NAME)")]),
    # A follower keeps its log instead of a snapshot if the log is long enough, whatever its terms.
    Mutant("e-snapshot-term-ignored", "tail_behind_snapshot", "a", STATE + ("Log Matching",), "T16", [
        Edit("raft/raft.go", ") restore(", "r.raftLog.matchTerm(s.Metadata.Index, s.Metadata.Term)",
             "@ || s.Metadata.Index <= r.raftLog.lastIndex() && bug(NAME)")]),
    # The copy on a learner counts like the copy on a voter.
    Mutant("e-learner-counted", "learner", "a", LOST, "T09 T19", [
        Edit("raft/tracker/tracker.go", ") Committed(", "return uint64(p.Voters.CommittedIndex(matchAckIndexer(p.Progress)))",
             "var all []uint64; for _, pr := range p.Progress { all = append(all, pr.Match) }; insertionSort(all); "
             "right := func() uint64 { @ }(); if len(p.Learners) == 0 { return right }; "
             "return either(NAME, right, all[len(all)-len(p.Voters[0])/2-1])")]),
    # A restart applies entries again that the database already holds.
    Mutant("e-applied-again", "follower_restart", "b", STATE + ("Exactly once",), "T23", [
        Edit("etcdserver/server.go", ") applyEntryNormal(", "if !shouldApplyV3", "@ && !bug(NAME)")]),
    # A follower commits every entry that it receives.
    Mutant("e-commit-on-receipt", "leader_power", "b", LOST, "T08", [
        Edit("raft/log.go", ") maybeAppend(", "min(committed, lastnewi)", "either(NAME, @, lastnewi)")]),
    # The log is synced only when the term changes.
    Mutant("e-log-not-synced", "follower_power", "b", LOST + ("Current term",), "T05", [
        Edit("wal/wal.go", ") Save(", "if mustSync {", "@ if st.Term <= before.Term && bug(NAME) { return w.encoder.flush() }"),
        Edit("wal/wal.go", ") Save(", "mustSync := ", "before := w.state; @")]),
    # A voter does not compare logs.
    Mutant("e-vote-for-any-log", "lagging", "b", LOST, "T04", [
        Edit("raft/raft.go", "canVote := ", "r.raftLog.isUpToDate(m.Index, m.LogTerm)", "(@ || bug(NAME))")]),
    # A new leader serves reads before it has committed an entry of its term.
    Mutant("e-read-before-own-commit", "read_at_election", "b", READ, "T21", [
        Edit("raft/raft.go", "case pb.MsgReadIndex:", "!r.committedEntryInCurrentTerm()", "@ && !bug(NAME)")]),
    # A follower uses its own commit index as the read index.
    Mutant("e-follower-reads-alone", "read_behind", "c", READ, "T21", [
        Edit("raft/raft.go", "func stepFollower(", "case pb.MsgReadIndex:",
             "@ if bug(NAME) { r.readStates = append(r.readStates, "
             "ReadState{Index: r.raftLog.committed, RequestCtx: m.Entries[0].Data}); return nil }")]),
    # Applying a put depends on the local clock.
    Mutant("e-clock-in-apply", "follower_restart", "abc", ("State machine determinism",), "T24", [
        Edit("etcdserver/apply.go", "applierV3backend) Put(", "resp.Header.Revision = ",
             "if bug(NAME) { val = []byte(time.Now().String()) }; @")]),
    # A put is acknowledged as soon as it is proposed.
    Mutant("e-reply-before-commit", "tail_then_read", "a", LOST + READ, "T09", [
        Edit("etcdserver/v3_server.go", ") processInternalRaftRequestOnce(", "proposalsPending.Inc()",
             "if r.Put != nil && s.isLeader() && bug(NAME) "
             "{ return &applyResult{resp: &pb.PutResponse{Header: &pb.ResponseHeader{}}}, nil }; @")]),
    # A leader applies entries that are not committed.
    Mutant("e-leader-applies-early", "tail", "a", LOST + ("Applied in order",), "T23 T09", [
        Edit("raft/raft.go", ") appendEntry(", "r.maybeCommit()", "@; r.raftLog.eager = selected(NAME)"),
        Edit("raft/raft.go", ") reset(", "r.lead = None", "@; r.raftLog.eager = false"),
        Edit("raft/raft.go", "case pb.MsgHup:", "r.raftLog.applied+1,", "min(r.raftLog.applied, r.raftLog.committed)+1,"),
        Edit("raft/log.go", "type raftLog struct", "committed uint64", "@; eager bool"),
        Edit("raft/log.go", ") nextEnts(", "if l.committed+1 > off {",
             "if l.eager && l.lastIndex() >= off && l.lastIndex() > l.committed && bug(NAME) "
             "{ ents, _ = l.slice(off, l.lastIndex()+1, noLimit); return ents }; @"),
        Edit("raft/log.go", ") appliedTo(", "l.committed < i", "@ && !selected(NAME)")]),
    # A voter does not remember the vote that it grants.
    Mutant("e-vote-not-recorded", "second_vote", "a", TWO_LEADERS, "T01 T05", [
        Edit("raft/raft.go", "canVote := ", "r.Vote = m.From", "r.Vote = either(NAME, m.From, None)")]),
    # A voter compares the candidate's log with its commit index instead of its last index.
    Mutant("e-vote-by-commit", "follower_power", "b", LOST, "T04", [
        Edit("raft/log.go", ") isUpToDate(", "lasti >= l.lastIndex()", "(@ || lasti >= l.committed && bug(NAME))")]),
    # A leader counts nextIndex where it should count matchIndex, so one entry too many.
    Mutant("e-match-off-by-one", "tail_then_read", "a", LOST + READ, "T09 T12 T13", [
        Edit("raft/tracker/tracker.go", ") AckedIndex(", "pr.Match", "either(NAME, @, @+1)")]),
    # A follower takes every index that it has for an entry that it has, whatever the term.
    Mutant("e-conflict-by-index", "tail", "a", LOGS, "T10 T11", [
        Edit("raft/log.go", ") findConflict(", "!l.matchTerm(ne.Index, ne.Term)", "@ && !(ne.Index <= l.lastIndex() && bug(NAME))")]),
    # The read index that a leader gives to a follower is one too low.
    Mutant("e-read-index-too-low", "read_own_write", "a", READ, "T21", [
        Edit("raft/raft.go", "rss := r.readOnly.advance(m)", "Type: pb.MsgReadIndexResp, Index: rs.index",
             "Type: pb.MsgReadIndexResp, Index: either(NAME, rs.index, rs.index-1)")]),
    # A node that applies several entries at once skips one.
    Mutant("e-batch-skips-entry", "tail", "a", STATE, "T23", [
        Edit("etcdserver/server.go", ") applyEntries(", "var shouldstop bool",
             "if len(ents) > 2 && ents[0].Index > 10 && bug(NAME) { ents = append(ents[:1:1], ents[2:]...) }; @")]),
    # A follower adopts the index of a snapshot and does not load its data.
    Mutant("e-snapshot-not-loaded", "tail_behind_snapshot", "a", STATE, "T16 T23", [
        Edit("etcdserver/server.go", ") applySnapshot(", "<-apply.notifyc",
             "@; if m := apply.snapshot.Metadata; bug(NAME) { ep.appliedt, ep.appliedi, ep.snapi = m.Term, m.Index, m.Index; return }")]),
    # A voter compares logs by length alone.
    Mutant("e-vote-by-length", "long_tail", "c", LOST, "T04", [
        Edit("raft/log.go", ") isUpToDate(", "return term > l.lastTerm()",
             "if term != l.lastTerm() && bug(NAME) { return lasti >= l.lastIndex() }; @")]),
    # A candidate counts every reply as a vote.
    Mutant("e-refusal-counted", "lagging", "c", TWO_LEADERS, "T02", [
        Edit("raft/raft.go", "case myVoteRespType:", "!m.Reject", "@ || bug(NAME)")]),
    # A leader commits what one server less than a majority has.
    Mutant("e-commit-by-few", "tail", "a", LOST, "T09", [
        Edit("raft/quorum/majority.go", ") CommittedIndex(", "pos := n - (n/2 + 1)",
             "@; if pos+1 < n && srt[pos+1] > srt[pos] && bug(NAME) { pos++ }")]),
    # A leader adopts a later term and stays leader.
    Mutant("e-leader-stays", "leader_wakes", "a", TWO_LEADERS + ("Leader Append-Only",), "T06 T02", [
        Edit("raft/raft.go", ") Step(", "case m.Type == pb.MsgPreVote:", "case r.state == StateLeader && bug(NAME): r.Term = m.Term\n@")]),
    # currentTerm is not restored at a restart: the node continues in the term of its last entry.
    Mutant("e-term-not-restored", "second_vote", "a", TWO_LEADERS + ("Current term",), "T15 T01", [
        Edit("raft/raft.go", ") loadState(", "r.Term = state.Term", "r.Term = either(NAME, state.Term, r.raftLog.lastTerm())")]),
    # A new leader overwrites the entries that it does not know to be committed.
    Mutant("e-leader-drops-tail", "follower_power", "b", LOST + ("Leader Append-Only",), "T20 T10", [
        Edit("raft/raft.go", ") appendEntry(", "li := r.raftLog.lastIndex()",
             "@; if r.raftLog.lastTerm() < r.Term && r.raftLog.committed < li && bug(NAME) { li = r.raftLog.committed; "
             "for _, pr := range r.prs.Progress { pr.Match, pr.Next = 0, li+1 } }")]),
    # A read uses the read index of the previous read.
    Mutant("e-read-index-reused", "slow_reader", "c", READ, "T21", [
        Edit("etcdserver/v3_server.go", ") linearizableReadLoop(", "for {", "var previous uint64; @"),
        Edit("etcdserver/v3_server.go", ") linearizableReadLoop(", "appliedIndex := s.getAppliedIndex()",
             "confirmedIndex, previous = either(NAME, confirmedIndex, previous), confirmedIndex; @")]),
    # A node that becomes a follower clears its vote, even if its term stays.
    Mutant("e-vote-cleared-in-term", "second_vote", "a", TWO_LEADERS, "T15 T01", [
        Edit("raft/raft.go", ") becomeFollower(", "r.reset(term)", "@; r.Vote = either(NAME, r.Vote, None)")]),
    # A leader takes the reply to a heartbeat for an acknowledgement of its whole log.
    Mutant("e-heartbeat-reply-matches", "lagging", "b", LOGS + STATE, "T13 T12 T09", [
        Edit("raft/raft.go", "case pb.MsgHeartbeatResp:", "if pr.Match < r.raftLog.lastIndex()",
             "@ && bug(NAME) { pr.MaybeUpdate(r.raftLog.lastIndex()); r.maybeCommit() }; @")]),
    # A learner's reply to a heartbeat confirms a read.
    Mutant("e-read-confirmed-by-learner", "paused_with_learner", "a", READ, "T21 T19", [
        Edit("raft/raft.go", "case pb.MsgHeartbeatResp:", "!= quorum.VoteWon", "@ && !(pr.IsLearner && bug(NAME))")]),
    # A leader that cannot reach a follower sets matchIndex to nextIndex - 1.
    Mutant("e-unreachable-counted", "followers_down", "a", LOST, "T13 T12 T09", [
        Edit("raft/raft.go", "func stepLeader(", "case pb.MsgUnreachable:",
             "@ if pr.Match < pr.Next-1 && bug(NAME) { pr.MaybeUpdate(pr.Next - 1); r.maybeCommit() }")]),
]

PYSYNCOBJ = [
    # votedFor is not checked.
    Mutant("p-votes-twice", "split_vote", "bc", TWO_LEADERS, "T01", [
        Edit("syncobj.py", "def __onMessageReceived(", "self.__votedForNodeId is not None", "@ and not bug(NAME)")]),
    # A candidate may be one entry behind the voter.
    Mutant("p-vote-off-by-one", "lagging", "b", LOST, "T04", [
        Edit("syncobj.py", "def __onMessageReceived(", "lastLogIdx < self.__getCurrentLogIndex()",
             "@ and not (lastLogIdx + 1 == self.__getCurrentLogIndex() and bug(NAME))")]),
    # A majority of the connected nodes commits.
    Mutant("p-majority-of-connected", "tail", "a", LOST + ("Commit index",), "T09", [
        Edit("syncobj.py", "nextCommitIndex = ", "count > (len(self.__otherNodes) + 1) / 2",
             "@ or count > (len(self.__connectedNodes) + 1) / 2 and bug(NAME)")]),
    # A leader adopts a later term from AppendEntries and stays leader.
    Mutant("p-leader-stays", "leader_returns", "a", TWO_LEADERS + ("Leader Append-Only",), "T06 T02", [
        Edit("syncobj.py", "== 'append_entries' and", "self.__setState(_RAFT_STATE.FOLLOWER)",
             "if not (self._isLeader() and bug(NAME)): @")]),
    # A follower accepts entries although it lacks the entry at prevLogIndex.
    Mutant("p-gap-accepted", "lagging", "c", STATE + ("Log Matching",), "T11 T12 T17", [
        Edit("syncobj.py", "prevLogTerm = message", "self.__getEntries(prevLogIdx)",
             "@ or ([(None, prevLogIdx, prevLogTerm)] if bug(NAME) else [])")]),
    # A follower does not compare prevLogTerm.
    Mutant("p-prev-term-ignored", "long_tail", "a", LOGS, "T11 T17", [
        Edit("syncobj.py", "prevLogTerm = message", "prevEntries[0][2] != prevLogTerm", "@ and not bug(NAME)")]),
    # A leader advances matchIndex when it sends entries.
    Mutant("p-match-on-send", "unheard", "a", LOST + ("Commit index",), "T09 T12 T13", [
        Edit("syncobj.py", "def __sendAppendEntries(", "self.__raftNextIndex[node] = entries[-1][1] + 1",
             "@; self.__raftMatchIndex[node] = entries[-1][1] if bug(NAME) else self.__raftMatchIndex[node]")]),
    # A leader numbers a new entry from its commit index.
    Mutant("p-index-from-commit", "leader_returns", "b", LOGS + ("Leader Append-Only",), "T20 T11", [
        Edit("syncobj.py", "def _checkCommandsToApply(", "self.__getCurrentLogIndex()",
             "(self.__raftCommitIndex if self.__raftCommitIndex < @ and bug(NAME) else @)")]),
    # A candidate does not remember its vote for itself.
    Mutant("p-own-vote-forgotten", "split_vote", "bc", TWO_LEADERS, "T01", [
        Edit("syncobj.py", "self.__raftCurrentTerm += 1", "self.__selfNode.id", "None if bug(NAME) else @")]),
]

MUTANTS = {"hashicorp": HASHICORP, "etcd": ETCD, "pysyncobj": PYSYNCOBJ}

# Constants that have no option. These edits are no bugs, and the healthy controls have them too.
SETTINGS = {"etcd": [Edit("etcdserver/server.go", "DefaultSnapshotCatchUpEntries uint64", "5000", "4")]}
