/*     test_raft TEST...
 *
 * Each test first lets three nodes commit entries of two terms. */
#include <string.h>

#include "raft.h"

enum { NODES = 3, BUSY_ROUNDS = 200000 };

void test_cluster_setup(struct raft *node)
{
    for (int i = 0; i < NODES; i++)
        raft_init(&node[i], i + 1);
}

static void step(struct raft *r, struct raft_event event)
{
    struct raft_update update;
    raft_step(r, &event, &update);
}

static void all_step(struct raft *node, struct raft_event event)
{
    for (int i = 0; i < NODES; i++)
        step(&node[i], event);
}

/* The last node gets the second text. */
static void command_commit(struct raft *node, int index, char *text, char *last_text)
{
    for (int i = 0; i < NODES; i++) {
        struct raft_entry e = {node->current_term, COMMAND, {i == NODES - 1 ? last_text : text, strlen(text)}};
        step(&node[i], (struct raft_event){APPEND, .entry = &e});
    }
    all_step(node, (struct raft_event){COMMIT, .index = index});
}

static void term_lead(struct raft *node, int term, char *last_text)
{
    for (int i = NODES; i-- > 0;)
        step(&node[i], (struct raft_event){ELECTION, term, .leader = 1});
    command_commit(node, term, "same", last_text);
}

/* The last node has an entry 2 of term 1, and is sent entry 3. */
static void conflict_run(struct raft *node)
{
    struct raft_entry old[] = {{1, COMMAND, {"first", 5}}, {1, COMMAND, {"stale", 5}}}, e = {2, COMMAND, {"new", 3}};
    test_cluster_setup(node);
    for (int i = 0; i < NODES; i++)
        step(&node[i], (struct raft_event){START, .term = 1, .start = {1, i == NODES - 1 ? 2 : 1, old}});
    for (int i = NODES; i-- > 0;)
        step(&node[i], (struct raft_event){ELECTION, 2, .leader = i < NODES - 1});
    step(node, (struct raft_event){APPEND, .entry = &e});
    step(node, (struct raft_event){APPEND, .entry = &e});
    step(&node[NODES - 1], (struct raft_event){APPEND, .term = 2, .entry = &e});
}

/* Entry 3 is committed in one of several ways. The last node lacks it, and then leads. */
static void loss_run(const char *name, struct raft *node)
{
    struct raft_entry e = {2, COMMAND, {"lost", 4}};
    struct raft_update heartbeat;
    step(node, (struct raft_event){APPEND, .entry = &e});
    if (!strcmp(name, "loss-by-count")) {
        step(node, (struct raft_event){COUNT, .index = 3});
    } else {
        step(&node[1], (struct raft_event){APPEND, .entry = &e});
        raft_step(node, &(struct raft_event){HEARTBEAT}, &heartbeat);
        if (!strcmp(name, "loss-by-follower"))
            step(&node[1], (struct raft_event){OVERRUN, .index = node->commit_index});
        else
            step(&node[1], (struct raft_event){LEARN, .index = heartbeat.leader_commit});
    }
    if (!strcmp(name, "loss-after-commit"))
        step(node, (struct raft_event){COMMIT, .index = 3});
    if (!strcmp(name, "loss-avoided"))
        return;
    for (int i = 0; i < NODES; i++)
        step(&node[i], (struct raft_event){ELECTION, 3, .leader = i ? NODES : 0});
}

/* The leader has an entry 2 of term 1, and sends it in term 2. */
static void relabel_run(struct raft *node)
{
    struct raft_entry old[] = {{1, COMMAND, {"first", 5}}, {1, COMMAND, {"old", 3}}}, e = {2, COMMAND, {"new", 3}};
    test_cluster_setup(node);
    for (int i = 0; i < NODES; i++)
        step(&node[i], (struct raft_event){START, .term = 1, .start = {1, i ? 1 : 2, old}});
    for (int i = NODES; i-- > 0;)
        step(&node[i], (struct raft_event){ELECTION, 2, .leader = 1});
    step(node, (struct raft_event){APPEND, .entry = &e});
    step(&node[1], (struct raft_event){RELABEL, .entry = &old[1]});
    step(&node[1], (struct raft_event){APPEND, .entry = &e});
}

static void store_cut(struct raft_trail *t)
{
    t->records[1].index = 1;
}

static void test_run(const char *name, struct raft *node)
{
    struct raft_entry first = {1, COMMAND, {"first", 5}};
    test_cluster_setup(node);
    all_step(node, (struct raft_event){START, .term = 1, .start = {1, 1, &first}});
    if (strcmp(name, "idle") != 0)
        term_lead(node, 2, "same");
    for (volatile int i = 0; i < BUSY_ROUNDS; i++)
        continue;

    if (!strcmp(name, "wraps")) {
        for (int term = 3; term <= 6; term++) {
            all_step(node, (struct raft_event){SNAPSHOT, term - 1, .index = term - 1});
            term_lead(node, term, "same");
        }
    } else if (!strcmp(name, "differs")) {
        node[1].voted_for = node[0].id; /* It has that vote already. */
        command_commit(node, 3, "same", "else");
    } else if (!strcmp(name, "sets")) {
        node[1].commit_index--;
    } else if (!strcmp(name, "cuts")) {
        store_cut(&node[1].trail);
    } else if (!strcmp(name, "stores")) {
        raft_log_cut(&node[1], store_cut);
    } else if (!strcmp(name, "calls")) {
        raft_commit_lower(&node[1]);
    } else if (!strcmp(name, "fails") || !strcmp(name, "drops")) {
        all_step(node, (struct raft_event){APPEND, .entry = &(struct raft_entry){2, COMMAND, {"lost", 4}}});
        raft_append_fail(&node[1], 3, !strcmp(name, "fails"));
    } else if (!strncmp(name, "loss-", 5)) {
        loss_run(name, node);
    } else if (!strcmp(name, "loses")) {
        raft_close(&node[1]);
        raft_init(&node[1], 2);
        step(&node[1], (struct raft_event){START});
        step(&node[1], (struct raft_event){ELECTION, 2, .leader = 3});
        all_step(node, (struct raft_event){ELECTION, 3, .leader = 1});
    }
    step(node, (struct raft_event){COMMIT, .index = node->commit_index});
    for (int i = 0; i < NODES; i++) {
        raft_close(&node[i]);
        raft_init(&node[i], i + 1);
    }
}

int main(int argc, char **argv)
{
    struct raft node[NODES];
    for (int i = 1; i < argc; i++) {
        if (!strcmp(argv[i], "conflict"))
            conflict_run(node);
        else if (!strcmp(argv[i], "relabel"))
            relabel_run(node);
        else
            test_run(argv[i], node);
    }
    return 0;
}
