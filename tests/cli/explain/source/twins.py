"""Random programs that print their own values.

    twins.py write FILE SEED     FILE ends in .c, .cc, .go or .rs
    twins.py check OUTPUT LISTING LEAST

Each function has a twin with the same statements, which prints all operands before and after each line. The function
itself prints nothing, so the compiler optimizes it freely.
"""
import json
import random
import re
import sys

FUNCTIONS = 12
LOCALS = ["a", "b", "term", "d"]
FIELDS = ["p.term", "q.term", "p.vote", "q.vote", "p.log.term", "q.log.commit", "p.next[i]", "p.next[j]", "m.term", "m.commit"]
CALLS = ["last(p)", "last(q)", "getVote(p)", "lower(a, b)"]
OTHERS = ["i", "j", "p.small", "q.small", "p.ready", "q.ready", "p.role", "q.role"]

C = """#include <stdbool.h>
#include <stdio.h>
enum role { Follower, Candidate, Leader };
struct log { long commit, term, unused; };
struct node { long term, vote; int small; bool ready; enum role role; struct log log; long next[3]; };
static const char *const roles[] = {"Follower", "Candidate", "Leader"};
__attribute__((noipa)) long last(struct node *q) { return q->next[2] + 3; }
static long getVote(struct node *q) { return q->vote; }
static long lower(long b, long a) { return b < a ? b : a; }
BODY
int main(void) {
    struct node p = {5, 7, -3, true, Leader, {11, 13, 0}, {17, 19, 23}}, q = {6, -2, 4, false, Follower, {9, 15, 0}, {1, 2, 3}};
    struct node r = p, s = q;
    subject(&p, &q, q.log, 8, 21, 0, 1);
    twin(&r, &s, s.log, 8, 21, 0, 1);
}
"""
GO = """package main
import "fmt"
type role uint8
const (
    Follower role = iota
    Candidate
    Leader
)
func (r role) String() string { return []string{"Follower", "Candidate", "Leader"}[r] }
type log struct { commit, term, unused int }
type node struct { term, vote int; small int32; ready bool; role role; log log; next []int }
var kept []*node
//go:noinline
func last(q *node) int { return q.next[2] + 3 }
func getVote(q *node) int { return q.vote }
func lower(b, a int) int { if b < a { return b }; return a }
BODY
func main() {
    for _, run := range []func(*node, *node, log, int, int, int, int) int{subject, twin} {
        kept = []*node{{5, 7, -3, true, Leader, log{11, 13, 0}, []int{17, 19, 23}}, {6, -2, 4, false, Follower, log{9, 15, 0}, []int{1, 2, 3}}}
        run(kept[0], kept[1], kept[1].log, 8, 21, 0, 1)
    }
}
"""
RUST = """#![allow(warnings)]
#[derive(Debug, PartialEq, Clone, Copy)] enum Role { Follower, Candidate, Leader }
use Role::*;
#[derive(Clone, Copy)] struct Log { commit: i64, term: i64, unused: i64 }
struct Node { term: i64, vote: i64, small: i32, ready: bool, role: Role, log: Log, next: Vec<i64> }
#[inline(never)] fn last(q: &Node) -> i64 { q.next[2] + 3 }
fn getVote(q: &Node) -> i64 { q.vote }
fn lower(b: i64, a: i64) -> i64 { if b < a { b } else { a } }
BODY
fn main() {
    for run in unsafe { std::ptr::read_volatile(&[subject, twin]) } {
        let log = Log { commit: 9, term: 15, unused: 0 };
        let mut p = Node { term: 5, vote: 7, small: -3, ready: true, role: Leader, log: Log { term: 13, ..log }, next: vec![17, 19, 23] };
        let mut q = Node { term: 6, vote: -2, small: 4, ready: false, role: Follower, log, next: vec![1, 2, 3] };
        run(&mut p, &mut q, log, 8, 21, 0, 1);
    }
}
"""
LANGUAGES = {
    "c": (C, "__attribute__((noipa)) long NAME(struct node *p, struct node *q, struct log m, long a, long b, long i, long j) {",
          "long {} = {};", "{ struct node *t = p; p = q; q = t; }"),
    "go": (GO, "//go:noinline\nfunc NAME(p, q *node, m log, a, b, i, j int) int {", "{} := {}", "p, q = q, p"),
    "rs": (RUST, "#[inline(never)] fn NAME<'a>(mut p: &'a mut Node, mut q: &'a mut Node, mut m: Log, mut a: i64, mut b: i64, "
           "i: usize, j: usize) -> i64 {", "let mut {} = {};", "(p, q) = (q, p);"),
}


def expression():
    one, other = random.sample(2 * LOCALS + FIELDS + CALLS, 2)
    return random.choice(5 * [one] + [f"{one} + 1", f"{one} / 2", f"{one} - {other}", f"{one} + {random.randrange(50)}"])


def condition():
    compared = f"{expression()} {random.choice(['<', '<=', '>', '>=', '!=', '=='])} {expression()}"
    return random.choice(9 * [compared] + ["p.ready", "!q.ready", "p.small < q.small", "p.role == Leader", f"{expression()} > 9"])


def statements(swap, count, depth=0):
    for _ in range(count):
        if depth < 2 and random.random() < 0.4:
            yield f"if ({random.choice([' && ', ' || ']).join(condition() for _ in range(random.randint(1, 2)))}) {{"
            yield from statements(swap, 2, depth + 1)
            yield "}"
        else:
            assignment = f"{random.choice(2 * LOCALS + FIELDS)} {random.choice(['=', '=', '=', '+='])} {expression()};"
            yield random.choice(12 * [assignment] + [swap, "q.role = p.role;", "p.small -= 2;", "p.ready = a < b;"])


def printing(language, line, when, text):
    for name in LOCALS + FIELDS + CALLS + OTHERS:
        is_declared = when == "before" and re.match(rf"(long|let mut) {name} |{name} :=", text)
        if is_declared or not re.search(rf"(?<![\w.]){re.escape(name)}(?!\w)", text):
            continue
        head = f"{line}|{when}|{name}|"
        word = {"role": f"roles[{name}]", "ready": f'{name} ? "true" : "false"'}.get(name[2:])
        yield {"go": f'fmt.Print("{head}", {name}, "\\n")', "rs": f'println!("{head}{{:?}}", {name});',
               "c": f'printf("{head}%s\\n", {word});' if word else f'printf("{head}%ld\\n", (long){name});'}[language]


def write(path, seed):
    random.seed(seed)
    language = path.rpartition(".")[2].replace("cc", "c")
    frame, head, declaration, swap = LANGUAGES[language]
    lines, twins = frame[:frame.index("BODY")].splitlines(), []
    for number in range(FUNCTIONS):
        lines += head.replace("NAME", f"subject{number}").splitlines()
        twins.append(head.replace("NAME", f"twin{number}"))
        body = [declaration.format(name, random.choice(FIELDS + CALLS)) for name in LOCALS[2:]]
        for text in [*body, *statements(swap, 8), "return a + b + term + d;", "}"]:
            lines.append(text)
            twins += [*printing(language, len(lines), "before", text), text]
            twins += [] if text.startswith(("if", "return")) else printing(language, len(lines), "after", text)
    for name in "subject", "twin":
        twins += [head.replace("NAME", name), *(f"a = {name}{n}(p, q, m, a % 50, b, i, j);" for n in range(FUNCTIONS)), "return a; }"]
    text = "\n".join(lines + twins)
    text = re.sub(r"\b([pq])\.", r"\1->", text) if language == "c" else text
    with open(path, "w") as out:
        out.write(text + frame.partition("BODY")[2])


def check(output, listing, least):
    with open(output) as printed, open(listing) as answer:
        truth = dict(line.strip().rsplit("|", 1) for line in printed if "|" in line)
        rows = json.load(answer)["rows"]
    right = wrong = 0
    for row in rows:
        for value in row["values"]:
            before, after = (truth.get(f"{row['line']}|{when}|{value['name']}") for when in ("before", "after"))
            if not before and not after:
                continue
            # An optimizer drops a store that a later one overwrites, so memory may have held an older value.
            is_old_right = value["was"] in (None, before) or "plain" not in listing
            if value["value"] == (after if value["stored"] else before or after) and is_old_right:
                right += 1
            else:
                wrong += 1
                print(f"line {row['line']}: {row['text']} {value}; the program printed {before}, then {after}")
    print(f"{right} right and {wrong} wrong, of {sum('before' in key for key in truth)}")
    return wrong or right < int(least)


if __name__ == "__main__":
    sys.exit(bool({"write": write, "check": check}[sys.argv[1]](*sys.argv[2:])))
