/* The values that a log gives its keys, and the injected bugs.
 *
 * A bug starts with an entry in the log, so all nodes agree on it and no fault undoes it. A node proposes that entry
 * when a client has received an acknowledgement, and a loss affects that key for good, whatever is written later.
 * The leader accepts the entry only while DRD's writers run. So the final checks come after the entry is committed,
 * or it never is. A node prints "injected" before it shows the bug. A run without that line was correct.
 * A loss that needs an action affects only the nodes that the action has changed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control.h"

enum { DELAY_MOST_MS = 8000, WRITERS_MS = 13500 }; /* DRD's writers run for 14 s. */

enum { BUCKETS = 4096 };

/* The applied writes, in chains by the hash of their keys. Each chain starts at its latest write. */
static const struct entry *latest[BUCKETS], *earlier[ENTRIES_MOST];
static unsigned applied;

uint64_t ready;
static const struct entry *injection; /* once it affects this node */

bool store_suffers(enum freedom bug)
{
    return injection && takes(bug);
}

static bool replaces_value(const struct entry *write)
{
    for (const struct entry *e = raft_log.entry; e < raft_log.entry + raft_log.count; e++) {
        if (!strcmp(e->key, write->key))
            return strcmp(e->value, write->value) != 0;
    }
    return false;
}

/* Few writes replace a value, and few precede a snapshot. So those two bugs take the first. */
bool store_wants_bug(uint64_t requested)
{
    if (!ready || raft_log.injection)
        return false;
    const bool takes_first = takes(REVERTS_KEY) || takes(SNAPSHOT_OMITS_KEY);
    return requested > ready + (takes_first ? 0 : seeded(FORGETS_KEY, DELAY_MOST_MS));
}

bool store_accepts(const struct entry *e)
{
    if (raft_log.injection)
        return e->kind != INJECTION && !takes(REFUSES_WRITES);
    if (e->kind != INJECTION)
        return true;
    return now() < ready + WRITERS_MS && (!takes(REVERTS_KEY) || replaces_value(e));
}

static bool is_affected(void)
{
    if (takes(ONE_FORGETS_KEY) || takes(ONE_HANGS) || takes(ONE_STAYS_BEHIND))
        return self == faulty_node();
    if (takes(JOINER_FORGETS_KEY))
        return saved.id != FOUNDER;
    if (takes(SNAPSHOT_OMITS_KEY))
        return applied < restored;
    if (takes(UPGRADE_FORGETS_KEY))
        return is_upgraded();
    return !takes(STOP_RUINS_FILES) && !takes(REMOVAL_CRASHES);
}

static void bug_start(const struct entry *e)
{
    injection = e;
    fprintf(stderr, "injected on n%u\n", self);
    if (takes(ALL_CRASH))
        abort();
    if (takes(FORGETS_ALL))
        memset((void *)latest, 0, sizeof latest);
    disk_save_state(); /* A restart must not pause the bug. */
}

static const struct entry **chain_of(const char *key)
{
    return &latest[hash(key, strlen(key)) % BUCKETS];
}

void store_apply(void)
{
    for (; applied < saved.commit; applied++) {
        const struct entry *e = &raft_log.entry[applied];
        if (e->kind == INJECTION)
            fprintf(stderr, "chose the victim %s\n", e->key);
        if (e->kind == INJECTION && is_affected())
            bug_start(e);
        if (e->kind != DATA || store_suffers(ONE_STAYS_BEHIND))
            continue;
        earlier[applied] = *chain_of(e->key);
        *chain_of(e->key) = e;
    }
}

void store_read(struct entry *read)
{
    const bool is_victim = injection && !strcmp(read->key, injection->key);
    const bool forgets = takes(FORGETS_KEY) || takes(FORGETS_ALL) || some_nodes_forget();
    if (is_victim && forgets)
        return;
    for (const struct entry *e = *chain_of(read->key); e; e = earlier[e - raft_log.entry]) {
        if (strcmp(e->key, read->key))
            continue;
        memcpy(read->value, e->value, WORD);
        if (!is_victim || !takes(REVERTS_KEY))
            break;
    }
    if (is_victim && takes(CORRUPTS_KEY))
        *read->value ^= 1;
}
