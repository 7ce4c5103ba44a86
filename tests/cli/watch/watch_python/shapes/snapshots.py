"""Strings for the role, and a list that starts after a snapshot, whose index changes before the list does."""

from story import play


class Raft:
    def __init__(self, server_id):
        self.server_id = server_id
        self.status = "Follower"
        self.term = self.commit_idx = self.snapshot_index = self.snapshot_term = 0
        self.voted_for = None
        self.logs = []

    def campaign(self):
        self.status, self.term, self.voted_for = "Candidate", 1, self.server_id

    def lead(self):
        self.status = "Leader"

    def follow(self, term, vote):
        self.status, self.term, self.voted_for = "Follower", term, vote

    def add(self, index, term, command):
        logs = self.logs
        logs.extend([{"term": term, "value": command}])

    def replace(self, index, term, command):
        position = index - self.snapshot_index - 1
        self.logs[position : position + 1] = [{"value": command, "term": term}]

    def cut(self, index):
        self.logs = self.logs[: index - 1]

    def advance(self, index):
        self.commit_idx = index

    def compact(self, index):
        self.snapshot_index = index
        self.snapshot_term = self.logs[index - 1]["term"]
        del self.logs[:index]


play((Raft(1), 1), (Raft(2), 2))
