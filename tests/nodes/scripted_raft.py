"""Five nodes that follow one script of Raft messages: scripted_raft.py ID SCENE.

n2 has an uncommitted entry, and n3 commits another entry at that index. The scene says what follows.

    vote      n4 votes for n2, although its own log is newer.
    possible  n2 also wins, and claims to have committed that index. It never shows its entry.
    seen      n2 also sends its entry.
"""

import json
import socket
import sys
import time

STEP = 0.01  # seconds between two messages

me, scene = int(sys.argv[1]), sys.argv[2]
wire = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
wire.bind(("127.0.0.1", 7000 + me))
time.sleep(0.2)


def message(sender, receiver, kind, term, **fields):
    if me == sender:
        text = json.dumps({"type": kind, "from": sender, "term": term, **fields})
        wire.sendto(text.encode(), ("127.0.0.1", 7000 + receiver))
    if me == receiver:
        wire.recv(4096)
    time.sleep(STEP)


def elect(candidate, voters, term, last=0, last_term=0):
    for voter in voters:
        message(candidate, voter, "RequestVote", term, last_log_index=last, last_log_term=last_term)
        message(voter, candidate, "RequestVoteReply", term, vote_granted=True)


def append(leader, followers, term, previous, commit, entries=()):
    """`previous` is an index and a term. Each entry is a term and a command."""
    fields = {"prev_log_index": previous[0], "prev_log_term": previous[1], "leader_commit": commit}
    fields["entries"] = [{"term": term, "command": command} for term, command in entries]
    for follower in followers:
        message(leader, follower, "AppendEntries", term, **fields)
        message(follower, leader, "AppendEntriesReply", term, success=True, match_index=previous[0] + len(entries))


elect(1, [2, 3, 4, 5], 1)
append(1, [2], 1, (0, 0), 0, [(1, "A")])
append(1, [2], 1, (1, 1), 0)
elect(3, [4, 5], 2)
append(3, [4, 5], 2, (0, 0), 0, [(2, "B")])
append(3, [4, 5], 2, (1, 2), 1)
elect(2, [4] if scene == "vote" else [1, 4], 3, 1, 1)
if scene != "vote":
    append(2, [1], 3, (0, 0), 1, [(1, "A")] if scene == "seen" else [])
