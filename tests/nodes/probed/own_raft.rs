//! One small Raft in several shapes, chosen with --cfg: plain, locked, handle, actor, typestate and generic.
//! With --cfg mapped too, the log is a map.
//! With BUG=vote a node votes for a log that is longer but older.
//! With BUSY=N the test polls a server N times before each timeout and proposal.
#![allow(dead_code, unused_imports, unexpected_cfgs, unknown_lints)]
use std::collections::{BTreeMap, VecDeque};
use std::sync::{mpsc, Arc, Mutex};

#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
struct Term(u64);

#[derive(Clone, Copy, PartialEq)]
struct NodeId(usize);

#[derive(Clone)]
struct Entry {
    term: Term,
    command: String,
}

#[derive(Clone)]
enum Input {
    Poll,
    Timeout,
    Propose(&'static str),
    Ask(NodeId, Term, (Term, usize)),
    Grant(Term),
    Replace(NodeId, Term, Vec<Entry>, usize),
    Holds(Term, usize),
}

type Outputs = Vec<(usize, Input)>;

enum Role {
    Follower,
    Candidate { asked: Vec<usize> },
    Leader { sent: usize },
}

#[derive(Clone, Default)]
struct Log {
    #[cfg(not(mapped))]
    entries: VecDeque<Entry>,
    #[cfg(mapped)]
    entries: BTreeMap<usize, Entry>,
}

impl Log {
    fn len(&self) -> usize {
        self.entries.len()
    }

    fn list(&self) -> Vec<Entry> {
        #[cfg(mapped)]
        return self.entries.values().cloned().collect();
        #[cfg(not(mapped))]
        return self.entries.iter().cloned().collect();
    }

    #[cfg(mapped)]
    fn set(&mut self, entries: Vec<Entry>) {
        self.entries = (1..).zip(entries).collect();
    }

    /// The entries wrap around the end of the buffer.
    #[cfg(not(mapped))]
    fn set(&mut self, entries: Vec<Entry>) {
        self.entries = VecDeque::with_capacity(8);
        self.entries.extend(entries.iter().skip(1).cloned());
        entries.into_iter().take(1).for_each(|first| self.entries.push_front(first));
    }
}

/// Its names are better than those of the node, but it never changes.
struct Report {
    id: NodeId,
    term: Term,
    voted_for: Option<NodeId>,
    role: Role,
    log: Vec<Entry>,
    commit_index: usize,
}

impl Report {
    fn is_empty(&self) -> bool {
        self.log.is_empty()
    }
}

#[derive(Clone, Default)]
struct Book {
    current_term: Term,
    voted_for: Option<NodeId>,
    log: Log,
    commit_index: usize,
}

fn to_others(me: NodeId, input: Input) -> Outputs {
    (0..3).filter(|&to| to != me.0).map(|to| (to, input.clone())).collect()
}

impl Book {
    fn end(&self) -> (Term, usize) {
        (self.log.list().last().map_or(Term(0), |entry| entry.term), self.log.len())
    }

    fn replicate(&self, me: NodeId) -> Outputs {
        to_others(me, Input::Replace(me, self.current_term, self.log.list(), self.commit_index))
    }

    fn react(&mut self, me: NodeId, role: &mut Role, input: Input) -> Outputs {
        if let Input::Ask(_, term, _) | Input::Replace(_, term, ..) = input {
            if term > self.current_term {
                self.current_term = term;
                self.voted_for = None;
                *role = Role::Follower;
            }
        }
        let now = self.current_term;
        match (input, &*role) {
            (Input::Timeout, _) => {
                self.current_term.0 += 1;
                self.voted_for = Some(me);
                *role = Role::Candidate { asked: vec![self.log.len()] };
                to_others(me, Input::Ask(me, self.current_term, self.end()))
            }
            (Input::Ask(from, term, end), _) if term == now && self.voted_for.is_none() => {
                if end < self.end() && !(std::env::var("BUG").is_ok() && end.1 >= self.log.len()) {
                    return vec![];
                }
                self.voted_for = Some(from); // the vote
                vec![(from.0, Input::Grant(term))]
            }
            (Input::Grant(term), Role::Candidate { .. }) if term == now => {
                *role = Role::Leader { sent: self.log.len() };
                vec![]
            }
            (Input::Propose(command), Role::Leader { .. }) => {
                self.log.set([self.log.list(), vec![Entry { term: now, command: command.to_string() }]].concat());
                self.replicate(me)
            }
            (Input::Replace(from, term, entries, commit), _) if term == now => {
                *role = Role::Follower;
                self.log.set(entries);
                self.commit_index = self.commit_index.max(commit);
                vec![(from.0, Input::Holds(term, self.log.len()))]
            }
            (Input::Holds(term, index), Role::Leader { .. }) if term == now && index > self.commit_index => {
                self.commit_index = index;
                self.replicate(me)
            }
            _ => vec![],
        }
    }
}

#[cfg(any(plain, locked, actor))]
mod node {
    use super::*;

    pub(crate) struct Node {
        pub(crate) id: NodeId,
        pub(crate) standing: Role,
        pub(crate) book: Book,
        writes: usize,
    }

    impl Node {
        pub(crate) fn new(id: NodeId, saved: Book) -> Node {
            let mut node = Node { id, standing: Role::Follower, book: Book::default(), writes: 0 };
            node.count_write();
            node.book = saved;
            node
        }

        fn count_write(&mut self) {
            self.writes += 1;
        }

        /// A sample after the helper would show a log that has lost its entries.
        pub(crate) fn pretend_to_save(&mut self, input: &Input) {
            if matches!(input, Input::Poll) {
                return self.count_write();
            }
            let log = std::mem::take(&mut self.book.log);
            self.count_write();
            self.book.log = log;
        }

        #[cfg(plain)]
        pub(crate) fn step(&mut self, input: Input) -> Outputs {
            self.pretend_to_save(&input);
            self.book.react(self.id, &mut self.standing, input)
        }
    }
}

#[cfg(plain)]
mod shape {
    use super::{node::Node, *};

    pub(crate) struct Server(pub(crate) Vec<Node>);

    pub(crate) fn start(id: NodeId, saved: Book) -> Server {
        Server(vec![Node::new(id, saved)])
    }

    pub(crate) fn deliver(server: &mut Server, input: Input) -> (Outputs, Book) {
        if !matches!(input, Input::Poll) {
            server.0 = server.0.drain(..).collect(); // a move
        }
        (server.0[0].step(input), server.0[0].book.clone())
    }
}

#[cfg(locked)]
mod shape {
    use super::{node::Node, *};

    pub(crate) struct Server(Arc<Mutex<Node>>);

    pub(crate) fn start(id: NodeId, saved: Book) -> Server {
        Server(Arc::new(Mutex::new(Node::new(id, saved))))
    }

    pub(crate) fn deliver(server: &mut Server, input: Input) -> (Outputs, Book) {
        let shared = server.0.clone();
        let is_poll = matches!(input, Input::Poll);
        let handler = move || {
            let node = &mut *shared.lock().unwrap();
            node.pretend_to_save(&input);
            (node.book.react(node.id, &mut node.standing, input), node.book.clone())
        };
        if is_poll { handler() } else { std::thread::spawn(handler).join().unwrap() }
    }
}

#[cfg(actor)]
mod shape {
    use super::{node::Node, *};
    use std::{future::Future, pin::Pin, task};

    type Mail = (Outputs, Book);
    pub(crate) struct Server(Pin<Box<dyn Future<Output = ()>>>, mpsc::Sender<Input>, mpsc::Receiver<Mail>);

    struct Next<'a>(&'a mpsc::Receiver<Input>);

    impl Future for Next<'_> {
        type Output = Input;
        fn poll(self: Pin<&mut Self>, _: &mut task::Context) -> task::Poll<Input> {
            self.0.try_recv().map_or(task::Poll::Pending, task::Poll::Ready)
        }
    }

    struct Idle;

    impl task::Wake for Idle {
        fn wake(self: Arc<Self>) {}
    }

    impl Node {
        async fn run(mut self, inbox: mpsc::Receiver<Input>, outbox: mpsc::Sender<Mail>) {
            loop {
                let input = Next(&inbox).await;
                self.pretend_to_save(&input);
                let outputs = self.book.react(self.id, &mut self.standing, input);
                let _ = outbox.send((outputs, self.book.clone()));
            }
        }
    }

    pub(crate) fn start(id: NodeId, saved: Book) -> Server {
        let (inputs, outputs) = (mpsc::channel(), mpsc::channel());
        Server(Box::pin(Node::new(id, saved).run(inputs.1, outputs.0)), inputs.0, outputs.1)
    }

    pub(crate) fn deliver(server: &mut Server, input: Input) -> Mail {
        let _ = server.1.send(input);
        let _ = server.0.as_mut().poll(&mut task::Context::from_waker(&Arc::new(Idle).into()));
        server.2.recv().unwrap()
    }
}

#[cfg(handle)]
mod shape {
    use super::*;

    struct Inner {
        standing: Role,
        book: Book,
    }

    #[derive(Clone)]
    pub(crate) struct Server {
        me: NodeId,
        inner: Arc<Mutex<Inner>>,
    }

    impl Server {
        fn handle(&self, input: Input) -> (Outputs, Book) {
            let inner = &mut *self.inner.lock().unwrap();
            (inner.book.react(self.me, &mut inner.standing, input), inner.book.clone())
        }
    }

    pub(crate) fn start(me: NodeId, book: Book) -> Server {
        Server { me, inner: Arc::new(Mutex::new(Inner { standing: Role::Follower, book })) }
    }

    pub(crate) fn deliver(server: &mut Server, input: Input) -> (Outputs, Book) {
        if matches!(input, Input::Poll) { server.handle(input) } else { server.clone().handle(input) }
    }
}

#[cfg(typestate)]
mod shape {
    use super::*;

    struct Follower;
    struct Candidate(Vec<usize>);
    struct Leader(usize);

    struct Raw<R> {
        id: NodeId,
        book: Book,
        role: R,
    }

    enum Node {
        Follower(Raw<Follower>),
        Candidate(Raw<Candidate>),
        Leader(Raw<Leader>),
    }

    impl Node {
        fn step(self, input: Input) -> (Node, Outputs, Book) {
            let (id, mut book, mut role) = match self {
                Node::Follower(raw) => (raw.id, raw.book, Role::Follower),
                Node::Candidate(raw) => (raw.id, raw.book, Role::Candidate { asked: raw.role.0 }),
                Node::Leader(raw) => (raw.id, raw.book, Role::Leader { sent: raw.role.0 }),
            };
            let outputs = book.react(id, &mut role, input);
            let saved = book.clone();
            let node = match role {
                Role::Follower => Node::Follower(Raw { id, book, role: Follower }),
                Role::Candidate { asked } => Node::Candidate(Raw { id, book, role: Candidate(asked) }),
                Role::Leader { sent } => Node::Leader(Raw { id, book, role: Leader(sent) }),
            };
            (node, outputs, saved)
        }
    }

    pub(crate) struct Server(Vec<Node>);

    fn load(id: NodeId, book: Book) -> Node {
        Node::Follower(Raw { id, book, role: Follower })
    }

    pub(crate) fn start(id: NodeId, saved: Book) -> Server {
        Server(vec![load(id, saved)])
    }

    pub(crate) fn deliver(server: &mut Server, input: Input) -> (Outputs, Book) {
        let (node, outputs, book) = server.0.pop().unwrap().step(input);
        server.0.push(node);
        (outputs, book)
    }
}

#[cfg(generic)]
mod shape {
    use super::*;
    use std::marker::PhantomData;

    pub(crate) struct Follower;
    pub(crate) struct Candidate;
    pub(crate) struct Leader;

    pub(crate) struct Node<R> {
        id: NodeId,
        book: Book,
        standing: PhantomData<R>,
    }

    pub(crate) enum Server {
        Following(Node<Follower>),
        Standing(Node<Candidate>),
        Leading(Node<Leader>),
        Busy,
    }

    impl<R> Node<R> {
        fn turn<S>(self) -> Node<S> {
            Node { id: self.id, book: self.book, standing: PhantomData }
        }

        fn step(mut self, mut role: Role, input: Input) -> (Server, Outputs, Book) {
            let outputs = self.book.react(self.id, &mut role, input);
            let saved = self.book.clone();
            let server = match role {
                Role::Follower => Server::Following(self.turn()),
                Role::Candidate { .. } => Server::Standing(self.turn()),
                Role::Leader { .. } => Server::Leading(self.turn()),
            };
            (server, outputs, saved)
        }
    }

    pub(crate) fn start(id: NodeId, book: Book) -> Server {
        Server::Following(Node { id, book, standing: PhantomData })
    }

    pub(crate) fn deliver(server: &mut Server, input: Input) -> (Outputs, Book) {
        let (next, outputs, book) = match std::mem::replace(server, Server::Busy) {
            Server::Following(node) => node.step(Role::Follower, input),
            Server::Standing(node) => node.step(Role::Candidate { asked: vec![] }, input),
            Server::Leading(node) => node.step(Role::Leader { sent: 0 }, input),
            Server::Busy => unreachable!(),
        };
        *server = next;
        (outputs, book)
    }
}

struct Cluster {
    servers: Vec<shape::Server>,
    disks: Vec<Book>,
}

impl Cluster {
    fn new() -> Cluster {
        let servers = (0..3).map(|id| shape::start(NodeId(id), Book::default())).collect();
        Cluster { servers, disks: vec![Book::default(); 3] }
    }

    /// Only these servers get messages.
    fn run(&mut self, reached: &[usize], inputs: &[Input]) {
        for input in inputs {
            let mut queue = VecDeque::from(vec![(reached[0], input.clone())]);
            let mut polls = std::env::var("BUSY").map_or(0, |count| count.parse().unwrap());
            while let Some((to, input)) = queue.pop_front() {
                // The polls and the change that follows them come from the same call.
                let input = if polls == 0 {
                    input
                } else {
                    polls -= 1;
                    queue.push_front((to, input));
                    Input::Poll
                };
                let (outputs, book) = shape::deliver(&mut self.servers[to], input);
                self.disks[to] = book;
                queue.extend(outputs.into_iter().filter(|(to, _)| reached.contains(to)));
            }
        }
    }
}

#[test]
fn stale_leader_stands() {
    use Input::{Propose, Timeout};
    let (id, term, role) = (NodeId(0), Term(0), Role::Follower);
    assert!(Report { id, term, voted_for: None, role, log: vec![], commit_index: 0 }.is_empty());
    let mut cluster = Cluster::new();
    cluster.run(&[0, 1, 2], &[Timeout, Propose("a")]);
    cluster.run(&[0], &[Propose("b"), Propose("c")]);
    cluster.run(&[1, 2], &[Timeout, Propose("d")]);

    // The crashed server runs on, where nobody hears it.
    let restarted = shape::start(NodeId(1), Book { commit_index: 0, ..cluster.disks[1].clone() });
    let mut crashed = std::mem::replace(&mut cluster.servers[1], restarted);
    cluster.run(&[1], &[Propose("refused")]);
    if cfg!(any(locked, handle, actor)) {
        shape::deliver(&mut crashed, Propose("unheard"));
    }

    cluster.run(&[0, 2], &[Timeout, Timeout, Propose("e")]);
    cluster.run(&[2, 1, 0], &[Timeout, Propose("f")]);
}

#[cfg(typestate)]
#[test]
fn idles() {
    let mut cluster = Cluster::new();
    cluster.run(&[0, 1, 2], &[Input::Timeout, Input::Propose("a")]);
    cluster.run(&[1, 2], &[Input::Timeout, Input::Propose("b")]);
    for _ in 0..60_000 {
        cluster.run(&[2], &[Input::Propose("refused")]);
    }
}

#[cfg(plain)]
#[test]
fn made_up_message() {
    let mut cluster = Cluster::new();
    cluster.run(&[0, 1, 2], &[Input::Timeout, Input::Propose("a")]);
    cluster.run(&[1], &[Input::Ask(NodeId(2), Term(7), (Term(6), 9))]);
}

#[cfg(plain)]
#[test]
fn made_up_leader() {
    let mut cluster = Cluster::new();
    cluster.run(&[0, 1, 2], &[Input::Timeout, Input::Propose("a")]);
    cluster.servers[1].0[0].standing = Role::Leader { sent: 0 };
    cluster.run(&[1], &[Input::Propose("b")]);
}
