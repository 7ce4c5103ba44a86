#include <stdlib.h>

struct entry {
    int term, command;
};

struct node {
    int my_id, last_vote, the_term, the_vote, the_commit, state;
    struct entry the_log[8];
    int log_count;
};

static void node_start(struct node *n, int number)
{
    *n = (struct node){.my_id = number, .state = 5};
}

static void election_start(struct node *n)
{
    n->the_term++;
    n->state = 7;
    n->the_vote = n->my_id;
    n->last_vote = 1;
}

static void vote_grant(struct node *n, int term, int candidate)
{
    n->the_term = term;
    n->state = 5;
    n->the_vote = candidate;
}

static void vote_count(struct node *n)
{
    n->last_vote++;
}

static void leader_become(struct node *n)
{
    n->state = 6;
}

static void entry_append(struct node *n, int term, int command)
{
    n->the_log[n->log_count++] = (struct entry){term, command};
}

static void commit_advance(struct node *n)
{
    n->the_commit = n->log_count;
}

int main(void)
{
    struct node *nodes = calloc(3, sizeof *nodes);
    for (int i = 0; i < 3; i++)
        node_start(&nodes[i], 11 + i);
    for (int turn = 0; turn < 4; turn++) {
        struct node *leader = &nodes[turn % 3];
        election_start(leader);
        for (int i = 1; i < 3; i++) {
            vote_grant(&nodes[(turn + i) % 3], leader->the_term, leader->my_id);
            vote_count(leader);
        }
        leader_become(leader);
        for (int command = 2 * turn; command < 2 * turn + 2; command++) {
            for (int i = 0; i < 3; i++)
                entry_append(&nodes[(turn + i) % 3], leader->the_term, command);
            for (int i = 0; i < 3; i++)
                commit_advance(&nodes[(turn + i) % 3]);
        }
    }
    free(nodes);
}
