"""What really happened in a run, from the states that cluster.c prints. Nothing here comes from DRD's analysis.

A node has *committed* an entry if the entry is in its log, at or below its commit index. An index *diverges* when a
second, different entry is committed there, by any node in any of its lives. The *first diverging index* is the one
that diverges earliest, and the lowest one if a step makes several diverge.
"""

from collections import defaultdict
from typing import NamedTuple


class Entry(NamedTuple):
    term: int
    command: str


class State(NamedTuple):
    node: int
    pid: int
    term: int
    leads: bool
    commit: int
    log: dict[int, Entry]
    snapshot_index: int
    snapshot_ends: set[Entry]  # The snapshot's last entry. Two leaders of one term can make it ambiguous.

    def held_at(self, index):
        if index == self.snapshot_index:
            return self.snapshot_ends
        return {self.log[index]} if index in self.log else set()

    def committed(self):
        return [(index, entry) for index, entry in self.log.items() if index <= self.commit]


def read_states(output):
    """All states of all nodes, in the order of time."""
    states = []
    known = defaultdict(set)
    for line in output.splitlines():
        if not line.startswith("~ "):
            continue
        words = line.split()[1:]
        node, pid, term, leads, commit, snapshot_term, first = map(int, words[:7])
        pairs = (word.split("/") for word in words[7:])
        entries = (Entry(int(entry_term), command) for entry_term, command in pairs)
        log = dict(enumerate(entries, first))
        for index, entry in log.items():
            known[index, entry.term].add(entry)
        states.append(State(node, pid, term, bool(leads), commit, log, first - 1, known[first - 1, snapshot_term]))
    return states


def keys_with_two_values(pairs):
    """In the order in which they got their second value."""
    first_values = {}
    return list(dict.fromkeys(key for key, value in pairs if first_values.setdefault(key, value) != value))


def diverging_indexes(states):
    return keys_with_two_values(pair for state in states for pair in state.committed())


def terms_with_two_leaders(states):
    return keys_with_two_values((state.term, state.node) for state in states if state.leads)


def indexes_that_a_leader_lacks(states):
    """An entry was committed there in an earlier term, and a leader holds another entry, or its log ends before it."""
    commits = defaultdict(set)
    for state in states:
        for index, entry in state.committed():
            commits[index].add((entry, state.term))
    held = {(index, entry, state.term) for state in states if state.leads for index, entry in state.log.items()}
    ends = {(max([state.snapshot_index, *state.log]), state.term) for state in states if state.leads}
    held |= {(index, None, term) for end, term in ends for index in commits if index > end}
    return {
        index
        for index, entry, term in held
        if any(other != entry and commit_term < term for other, commit_term in commits[index])
    }


def indexes_without_log_matching(states):
    """Two logs have the same term there, but differ there or earlier."""
    logs = {tuple(state.log.items()) for state in states}
    pairs = (
        ((index, entry.term, earlier_index), earlier)
        for log in logs
        for index, entry in log
        for earlier_index, earlier in log
        if earlier_index <= index
    )
    previous_terms = (
        ((index, entry.term), previous.term)
        for state in states
        for index, entry in state.log.items()
        for previous in state.held_at(index - 1)  # Unlike the log, this includes the end of a snapshot.
    )
    return {key[0] for key in keys_with_two_values(pairs) + keys_with_two_values(previous_terms)}
