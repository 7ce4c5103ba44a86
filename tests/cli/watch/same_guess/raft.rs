#![allow(dead_code, non_snake_case)]

struct Entry {
    term: u64,
    command: usize,
}

#[derive(Default)]
struct Node {
    my_id: u64,
    last_vote: u64,
    the_term: u64,
    the_vote: u64,
    the_commit: usize,
    state: u8,
    the_log: Vec<Entry>,
}

impl Node {
    fn start(&mut self) {
        self.state = 5;
    }

    fn stand(&mut self) {
        (self.the_term, self.state, self.the_vote, self.last_vote) = (self.the_term + 1, 7, self.my_id, 1);
    }

    fn grant(&mut self, term: u64, candidate: u64) {
        (self.the_term, self.state, self.the_vote) = (term, 5, candidate);
    }

    fn count(&mut self) {
        self.last_vote += 1;
    }

    fn lead(&mut self) {
        self.state = 6;
    }

    fn append(&mut self, term: u64, command: usize) {
        self.the_log.push(Entry { term, command });
    }

    fn advance(&mut self) {
        self.the_commit = self.the_log.len();
    }
}

fn main() {
    let mut nodes: Vec<Node> = (11..=13).map(|my_id| Node { my_id, state: 5, ..Default::default() }).collect();
    nodes.iter_mut().for_each(Node::start);
    for turn in 0..4 {
        let order = [turn % 3, (turn + 1) % 3, (turn + 2) % 3];
        nodes[order[0]].stand();
        let (term, id) = (nodes[order[0]].the_term, nodes[order[0]].my_id);
        for &i in &order[1..] {
            nodes[i].grant(term, id);
            nodes[order[0]].count();
        }
        nodes[order[0]].lead();
        for command in 2 * turn..2 * turn + 2 {
            order.iter().for_each(|&i| nodes[i].append(term, command));
            order.iter().for_each(|&i| nodes[i].advance());
        }
    }
}
