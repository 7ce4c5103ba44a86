/* The nodes and clusters of the current trial, and their marks.
 *
 * Tests also do what Raft does not tolerate: they wipe a server's files, or force a configuration. Under `drd catch`,
 * such a cluster writes no more marks, and one mark says why. */
#include <drd/drd.h>

#include "jvm/agent/agent.h"

#define NODES_MOST 4096
#define FIRST_TRIAL_GROUP (DRD_MARK_NODE_MOST + 1) /* above the numbers that are made of a name alone */

/* The latest cluster with this name. */
struct cluster {
    uint64_t name;
    uint32_t group; /* its number in marks */
    unsigned test;  /* in which it was active last */
    size_t running;
    bool has_empty_start, has_loaded_start; /* among the first starts of its nodes */
    uint64_t founders;                      /* the voters according to its first leader; 0: unknown */
    bool is_unchecked;
};

struct node {
    struct cluster *cluster;
    uint32_t id;
    jlong life; /* its position in `nodes`, modulo NODES_MOST. 0: it has not started in the latest cluster. */
    bool is_running;
    bool has_entries; /* It has appended an entry or a snapshot, in any life. */
    uint64_t term, last;

    /* of this life */
    uint64_t reported_term, leading, voters;
    uint64_t vote_term;
    uint32_t vote;
    int64_t commit;
};

static struct cluster clusters[NODES_MOST];
static struct node nodes[NODES_MOST];
static size_t cluster_count, node_count, running_count;
static unsigned current_test, current_trial;
static uint32_t groups_made;
static jlong lives_made;

static uint32_t number_of(uint64_t digest)
{
    return (uint32_t)(digest % DRD_MARK_NODE_MOST + 1);
}

void nodes_next_test(void)
{
    agent_lock();
    current_test++;
    agent_unlock();
}

void agent_trial_begins(void)
{
    if (!agent_jvmti)
        return;
    agent_lock();
    current_trial++;
    cluster_count = node_count = 0;
    __atomic_store_n(&running_count, 0, __ATOMIC_RELAXED);
    agent_unlock();
}

unsigned agent_trial(void)
{
    return current_trial;
}

bool nodes_are_running(void)
{
    return __atomic_load_n(&running_count, __ATOMIC_RELAXED) > 0;
}

/* --- marks --- */

/* A place is usually in the class that stores a decision, and its caller made the decision. */
static enum stack_start stack_start_of(const struct jvm_place *place, int kind)
{
    if (kind == MARK_RECEIVED && !place->caller.name) /* The place is the handler. */
        return STACK_AT_PLACE;
    const bool is_stored = kind != DRD_MARK_ROLE && kind != DRD_MARK_NODE && kind != MARK_SENT && kind != MARK_RECEIVED;
    return is_stored ? STACK_AT_OTHER_CLASS : STACK_AT_CALLER;
}

/* The group's mark carries the stack, because the text of the node's mark has a meaning of its own. */
static void mark(struct hit *h, const struct node *n, int kind, const uint64_t value[3], const char *text)
{
    if (n->cluster->is_unchecked)
        return;
    if (!*h->stack)
        stack_describe(h, stack_start_of(h->place, kind));
    drd_mark(DRD_MARK_GROUP, n->cluster->group, 0, 0, h->stack, DRD_MARK_STRING);
    drd_mark(drd_mark_of(n->id, kind), value[0], value[1], value[2], text, DRD_MARK_STRING);
}

/* Accepts no reason. */
static void cluster_give_up(struct cluster *c, const char *reason)
{
    if (!reason || c->is_unchecked)
        return;
    c->is_unchecked = true;
    drd_group(c->group);
    drd_mark(DRD_MARK_UNCHECKED, 0, 0, 0, reason, DRD_MARK_STRING);
}

/* --- starts --- */

static struct cluster *cluster_find(uint64_t name)
{
    for (struct cluster *c = clusters; c < clusters + cluster_count; c++) {
        if (c->name == name)
            return c;
    }
    return NULL;
}

static struct node *node_find(const struct cluster *c, uint32_t id)
{
    for (struct node *n = nodes; n < nodes + node_count; n++) {
        if (n->cluster == c && n->id == id)
            return n;
    }
    return NULL;
}

/* Other JVMs may have nodes of the cluster, and know only its name. Trials count instead, since the numbers of
 * thousands of random names would collide. */
static void cluster_init(struct cluster *c, uint64_t name, bool is_reused)
{
    uint32_t group = number_of(name);
    if (current_trial)
        group = FIRST_TRIAL_GROUP + groups_made++;
    else if (is_reused)
        group += ++groups_made * DRD_MARK_NODE_MOST;
    *c = (struct cluster){.name = name, .group = group};

    for (struct node *n = nodes; n < nodes + node_count; n++) {
        if (n->cluster == c)
            *n = (struct node){.cluster = c, .id = n->id};
    }
}

static bool is_empty(const struct start *s)
{
    return s->has_term && s->has_last && !s->term && !s->last;
}

static bool has_lost_state(const struct node *n, const struct start *s)
{
    return n && ((s->has_term && s->term < n->term) || (s->has_last && s->last < n->last));
}

/* Tests reuse names. A stopped cluster is over when the next test begins, or when its test starts afresh. */
static bool cluster_is_over(const struct cluster *c, const struct node *n, const struct start *s)
{
    const bool starts_afresh = agent_is_unasked && is_empty(s) && (c->is_unchecked || has_lost_state(n, s));
    return !c->running && (c->test != current_test || starts_afresh);
}

/* Returns NULL if there is no room. */
static struct node *node_make(const struct start *s)
{
    struct cluster *c = cluster_find(s->group.digest);
    struct node *n = c ? node_find(c, number_of(s->id.digest)) : NULL;
    if (!n && node_count == NODES_MOST)
        return NULL;

    if (!c) {
        c = &clusters[cluster_count++];
        cluster_init(c, s->group.digest, false);
    } else if (cluster_is_over(c, n, s)) {
        cluster_init(c, s->group.digest, true);
    }
    if (!n) {
        n = &nodes[node_count++];
        *n = (struct node){.cluster = c, .id = number_of(s->id.digest)};
    }
    return n;
}

/* Returns what the test did to this node that Raft does not tolerate, or NULL. */
static const char *start_tampering(const struct node *n, const struct start *s)
{
    if (n->is_running && s->has_last) /* Other files may report no stops. */
        return "two running servers have the same name";
    if (has_lost_state(n, s))
        return "a server restarted without all of its log or term, as after a test has deleted files";
    if (n->cluster->has_empty_start && n->cluster->has_loaded_start)
        return "some servers started empty, and others with files that DRD did not see written";
    return NULL;
}

static void running_set(struct node *n, bool is_running)
{
    n->cluster->running = n->cluster->running + is_running - n->is_running;
    __atomic_store_n(&running_count, running_count + is_running - n->is_running, __ATOMIC_RELAXED);
    n->is_running = is_running;
}

static void node_start(struct hit *h, struct node *n, const struct start *s)
{
    struct cluster *c = n->cluster;
    c->test = current_test;
    if (!n->life && s->has_term && s->has_last) {
        c->has_empty_start |= is_empty(s);
        c->has_loaded_start |= !is_empty(s);
    }
    if (agent_is_unasked)
        cluster_give_up(c, start_tampering(n, s));

    running_set(n, true);
    *n = (struct node){.cluster = c,
                       .id = n->id,
                       .life = ++lives_made * NODES_MOST + (n - nodes),
                       .is_running = true,
                       .has_entries = n->has_entries,
                       .term = s->term,
                       .last = s->last,
                       .reported_term = s->term};

    const uint64_t same_cluster = current_test || agent_is_unasked ? DRD_SAME_CLUSTER : 0;
    const uint64_t dialect =
        (agent_is_unasked ? DRD_ANY_QUORUM : 0) | (h->library->reads_messages ? MARK_HAS_MESSAGES : 0);
    mark(h, n, DRD_MARK_NODE, (uint64_t[3]){n->id, same_cluster, dialect}, s->id.text);
    if (s->has_term)
        mark(h, n, DRD_MARK_TERM, (uint64_t[3]){s->term}, NULL);
    if (s->has_last)
        mark(h, n, DRD_MARK_TRUNCATE, (uint64_t[3]){s->last}, NULL);
}

jlong life_begin(struct hit *h, const struct start *start)
{
    agent_lock();
    struct node *n = node_make(start);
    if (n)
        node_start(h, n, start);
    else
        library_abandon(h->library, h->library->file.id.line, "the agent has no room for the node", start->id.text);
    const jlong life = n ? n->life : 0;
    JVMTI(SetTag, start->object, life);
    agent_unlock();
    return life;
}

jlong life_named(const struct name *group, const struct name *id)
{
    agent_lock();
    const struct node *n = node_find(cluster_find(group->digest), number_of(id->digest));
    const jlong life = n ? n->life : 0;
    agent_unlock();
    return life;
}

/* --- reports --- */

/* A thread may sleep between a change and its place, so commits and steps down can come late. */
static bool is_news(const struct node *n, const struct report *r)
{
    switch (r->word) {
    case JVM_TERM: return r->value[0] != n->reported_term || !r->value[0];
    case JVM_VOTE: return r->value[0] != n->vote_term || number_of(r->value[1]) != n->vote;
    case JVM_COMMIT: return (int64_t)r->value[0] > n->commit;
    case JVM_FOLLOWER: return r->value[0] >= n->term;
    default: return true;
    }
}

/* Otherwise the node does this by itself, and may do it in the thread that starts it or gives it a command. */
static bool needs_message(const struct node *n, const struct report *r)
{
    switch (r->word) {
    case JVM_VOTE: return number_of(r->value[1]) != n->id;
    case JVM_APPEND: return r->value[1] != n->leading;
    case JVM_COMMIT: return !n->leading;
    case JVM_TRUNCATE: return true;
    default: return false;
    }
}

static bool is_founder(const struct node *n, const struct report *r)
{
    return r->word == JVM_LEADER && !n->has_entries && n->voters;
}

/* Returns what the test did that Raft does not tolerate, or NULL. A user's own Raft may deliver its messages in the
 * test's thread. */
static const char *report_tampering(struct hit *h, const struct node *n, const struct report *r)
{
    if (r->word == JVM_FORCED)
        return "the test forced a configuration on a server";
    if (is_founder(n, r) && n->cluster->founders && n->cluster->founders != n->voters)
        return "servers of one group started with different configurations";
    if (!h->library->is_users && needs_message(n, r) && stack_is_of_test(h))
        return "the test changed a server's log or vote directly";
    return NULL;
}

static void node_change(struct node *n, const struct report *r)
{
    const uint64_t first = r->value[0];
    n->cluster->test = current_test;
    if (is_founder(n, r))
        n->cluster->founders = n->voters;

    switch (r->word) {
    case JVM_GONE: running_set(n, false); return;
    case JVM_VOTERS: n->voters = first; return;
    case JVM_COMMIT: n->commit = (int64_t)first; return;
    case JVM_TRUNCATE: n->last = first < n->last ? first : n->last; return;
    case JVM_APPEND:
    case JVM_SNAPSHOT:
        n->has_entries = true;
        n->last = first > n->last ? first : n->last;
        return;
    case JVM_TERM: n->reported_term = first; break;
    case JVM_VOTE:
        n->vote_term = first;
        n->vote = number_of(r->value[1]);
        break;
    case JVM_LEADER: n->leading = first; break;
    case JVM_CANDIDATE:
    case JVM_FOLLOWER: n->leading = 0; break;
    default: return;
    }
    n->term = first > n->term ? first : n->term;
}

static void report_mark(struct hit *h, const struct node *n, const struct report *r)
{
    static const struct {
        enum drd_mark_kind kind;
        enum drd_role role;
    } marks[JVM_WORDS] = {
        [JVM_GONE] = {DRD_MARK_STOP, 0},
        [JVM_TERM] = {DRD_MARK_TERM, 0},
        [JVM_VOTE] = {DRD_MARK_VOTE, 0},
        [JVM_LEADER] = {DRD_MARK_ROLE, DRD_LEADER},
        [JVM_CANDIDATE] = {DRD_MARK_ROLE, DRD_CANDIDATE},
        [JVM_FOLLOWER] = {DRD_MARK_ROLE, DRD_FOLLOWER},
        [JVM_APPEND] = {DRD_MARK_APPEND, 0},
        [JVM_TRUNCATE] = {DRD_MARK_TRUNCATE, 0},
        [JVM_COMMIT] = {DRD_MARK_COMMIT, 0},
        [JVM_APPLY] = {DRD_MARK_APPLY, 0},
        [JVM_SNAPSHOT] = {DRD_MARK_SNAPSHOT, 0},
    };
    const bool is_of_machine = r->word == JVM_APPLY || r->word == JVM_RESTORED;
    if (is_of_machine && h->library->file.has_restores) {
        mark(h, n, r->word == JVM_APPLY ? MARK_DELIVERED : MARK_RESTORED, r->value, NULL);
        return;
    }
    if (!marks[r->word].kind)
        return;

    const uint64_t second = r->word == JVM_VOTE ? number_of(r->value[1]) : r->value[1] + marks[r->word].role;
    mark(h, n, marks[r->word].kind, (uint64_t[3]){r->value[0], second, r->value[2]}, NULL);
}

/* Returns NULL if the life has ended. */
static struct node *node_living(jlong life)
{
    struct node *n = &nodes[life % NODES_MOST];
    const bool is_current = n < nodes + node_count && n->life == life && n->is_running;
    return is_current ? n : NULL;
}

void life_report_message(struct hit *h, jlong life, int kind, const char *text)
{
    agent_lock();
    const struct node *n = node_living(life);
    if (n && !h->library->is_abandoned && h->library->reads_messages)
        mark(h, n, kind, (uint64_t[3]){0}, text);
    agent_unlock();
}

void life_report(struct hit *h, jlong life, const struct report *report)
{
    agent_lock();
    struct node *n = node_living(life);
    if (n && !h->library->is_abandoned && is_news(n, report)) {
        if (agent_is_unasked)
            cluster_give_up(n->cluster, report_tampering(h, n, report));
        report_mark(h, n, report);
        node_change(n, report);
    }
    agent_unlock();
}
