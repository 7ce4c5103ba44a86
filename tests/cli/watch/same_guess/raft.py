class Node:
    def __init__(self, number):
        self.my_id = number
        self.last_vote = 0
        self.the_term, self.the_vote, self.the_commit = 0, 0, 0
        self.state = 5
        self.the_log = []

    def stand(self):
        self.the_term += 1
        self.state = 7
        self.the_vote = self.my_id
        self.last_vote = 1

    def grant(self, term, candidate):
        self.the_term = term
        self.state = 5
        self.the_vote = candidate

    def count(self):
        self.last_vote += 1

    def lead(self):
        self.state = 6

    def append(self, term, command):
        self.the_log.append({"term": term, "command": command})

    def advance(self):
        self.the_commit = len(self.the_log)


nodes = [Node(11), Node(12), Node(13)]
for turn in range(4):
    leader, *others = nodes[turn % 3 :] + nodes[: turn % 3]
    leader.stand()
    for node in others:
        node.grant(leader.the_term, leader.my_id)
        leader.count()
    leader.lead()
    for command in 2 * turn, 2 * turn + 1:
        for node in leader, *others:
            node.append(leader.the_term, command)
        for node in leader, *others:
            node.advance()
