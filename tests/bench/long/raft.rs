//! A small Raft whose test makes COMMITS commits. Then a node votes for a log that is longer but older.
use std::collections::VecDeque;
use std::thread::sleep;
use std::time::Duration;

const NODES: usize = 3;

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Follower,
    Candidate,
    Leader,
}

#[derive(Clone)]
struct Entry {
    term: u64,
    command: u64,
}

enum Body {
    RequestVote { length: usize },
    Vote,
    Append { previous: usize, previous_term: u64, entries: Vec<Entry>, commit: usize },
    Appended { length: usize },
    Refused,
}

struct Message {
    from: usize,
    to: usize,
    term: u64,
    body: Body,
}

struct Raft {
    id: usize,
    role: Role,
    current_term: u64,
    voted_for: Option<usize>,
    log: Vec<Entry>,
    commit_index: usize,
    next_index: [usize; NODES],
}

impl Raft {
    fn term_at(&self, index: usize) -> u64 {
        index.checked_sub(1).map_or(0, |at| self.log[at].term)
    }

    fn message(&self, to: usize, body: Body) -> Message {
        Message { from: self.id, to, term: self.current_term, body }
    }

    fn append_for(&self, to: usize) -> Message {
        let previous = self.next_index[to] - 1;
        let entries = self.log[previous..].to_vec();
        let previous_term = self.term_at(previous);
        self.message(to, Body::Append { previous, previous_term, entries, commit: self.commit_index })
    }

    fn campaign(&mut self) -> Vec<Message> {
        self.current_term += 1;
        self.role = Role::Candidate;
        self.voted_for = Some(self.id);
        let peers = (0..NODES).filter(|&to| to != self.id);
        peers.map(|to| self.message(to, Body::RequestVote { length: self.log.len() })).collect()
    }

    fn propose(&mut self, command: u64) -> Vec<Message> {
        self.log.push(Entry { term: self.current_term, command });
        (0..NODES).filter(|&to| to != self.id).map(|to| self.append_for(to)).collect()
    }

    fn step(&mut self, m: Message) -> Option<Message> {
        if m.term < self.current_term {
            return None;
        }
        if m.term > self.current_term {
            self.current_term = m.term;
            self.role = Role::Follower;
            self.voted_for = None;
        }
        match m.body {
            Body::RequestVote { length } if self.voted_for.is_none() && length >= self.log.len() => {
                self.voted_for = Some(m.from);
                return Some(self.message(m.from, Body::Vote));
            }
            Body::Vote if self.role == Role::Candidate => {
                self.role = Role::Leader;
                self.next_index = [self.log.len() + 1; NODES];
            }
            Body::Append { previous, previous_term, entries, commit } => {
                if previous > self.log.len() || self.term_at(previous) != previous_term {
                    return Some(self.message(m.from, Body::Refused));
                }
                self.log.truncate(previous);
                self.log.extend(entries);
                self.commit_index = self.commit_index.max(commit);
                return Some(self.message(m.from, Body::Appended { length: self.log.len() }));
            }
            Body::Appended { length } => {
                self.next_index[m.from] = length + 1;
                self.commit_index = self.commit_index.max(length);
            }
            Body::Refused => {
                self.next_index[m.from] -= 1;
                return Some(self.append_for(m.from));
            }
            _ => {}
        }
        None
    }
}

/// Only the nodes in `reached` get messages. Each message takes a moment.
fn deliver(nodes: &mut [Raft], reached: &[usize], act: impl Fn(&mut Raft) -> Vec<Message>) {
    let mut queue = VecDeque::from(act(&mut nodes[reached[0]]));
    while let Some(m) = queue.pop_front() {
        if reached.contains(&m.to) {
            sleep(Duration::from_micros(10));
            queue.extend(nodes[m.to].step(m));
            sleep(Duration::from_micros(10));
        }
    }
}

#[test]
fn rejoin() {
    let node = |id| Raft {
        id,
        role: Role::Follower,
        current_term: 0,
        voted_for: None,
        log: vec![],
        commit_index: 0,
        next_index: [1; NODES],
    };
    let mut nodes: Vec<Raft> = (0..NODES).map(node).collect();
    let commits: u64 = std::env::var("COMMITS").unwrap().parse().unwrap();
    deliver(&mut nodes, &[0, 1, 2], Raft::campaign);
    for command in 0..commits {
        deliver(&mut nodes, &[0, 1, 2], |n| n.propose(command));
    }

    deliver(&mut nodes, &[0], |n| n.propose(commits + 1));
    deliver(&mut nodes, &[0], |n| n.propose(commits + 2));
    deliver(&mut nodes, &[1, 2], Raft::campaign);
    deliver(&mut nodes, &[1, 2], |n| n.propose(commits));
    deliver(&mut nodes, &[0], Raft::campaign);
    deliver(&mut nodes, &[0, 2], Raft::campaign);
    deliver(&mut nodes, &[0, 2], |n| n.propose(commits + 3));
    assert_eq!(nodes[2].log[commits as usize].command, commits, "a committed entry is gone");
}
