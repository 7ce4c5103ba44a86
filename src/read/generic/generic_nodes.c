/* Who sent a message to whom. A node is a process, or an address if several nodes share a process. The ids in messages
 * have no fixed relation to addresses, so they only serve as a check. */
#include "generic/generic_parts.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"

#define NODES_MOST 256

struct generic_process *generic_process(struct generic *g, uint32_t number)
{
    if (!map_get(&g->processes, number))
        map_put(&g->processes, number, xcalloc(1, sizeof(struct generic_process)));
    return map_get(&g->processes, number);
}

static struct generic_node *node_named(struct generic *g, const char *id)
{
    struct generic_node *n = map_get(&g->nodes, map_text_key(id));
    if (n)
        return n;
    n = xcalloc(1, sizeof *n);
    address_name(n->id, (const uint8_t *)id, strlen(id));
    for (char *separator = n->id; (separator = strpbrk(separator, " |*="));) /* of a configuration */
        *separator = '_';
    map_put(&g->nodes, map_text_key(id), n);
    g->doubts |= g->nodes.count > NODES_MOST ? DOUBT_NODES : 0;
    return n;
}

bool generic_has_bound(struct generic *g, uint32_t number, const char *address)
{
    const struct generic_process *p = generic_process(g, number);
    for (size_t i = 0; i < p->bounds; i++) {
        if (p->bound[i] == address)
            return true;
    }
    return false;
}

/* NULL: it has none. */
static const char *lowest_address(const struct generic_process *p)
{
    const char *lowest = NULL;
    for (size_t i = 0; i < p->bounds; i++) {
        if (!lowest || strcmp(p->bound[i], lowest) < 0)
            lowest = p->bound[i];
    }
    return lowest;
}

static uint32_t first_life_of(struct generic *g, uint32_t number)
{
    for (uint32_t earlier; (earlier = generic_process(g, number)->life) && earlier != number; number = earlier)
        assert(earlier < number);
    return number;
}

/* NULL: it is a client. */
static struct generic_node *node_of_process(struct generic *g, uint32_t number)
{
    char text[TEXT_MAX];
    const struct generic_process *p = generic_process(g, number);
    const uint32_t first = first_life_of(g, number);
    const char *id = p->name ?: lowest_address(generic_process(g, first));
    snprintf(text, sizeof text, "process%u", first);
    /* A restarted node may speak before it listens, and be killed in between. */
    const bool has_served = (p->name || p->life) && map_get(&g->nodes, map_text_key(id ?: text));
    return p->is_server || has_served ? node_named(g, id ?: text) : NULL;
}

static struct generic_node *cluster_of(struct generic_node *n)
{
    while (n->joined)
        n = n->joined;
    return n;
}

static struct passage *server_of(struct generic_message *m)
{
    return m->is_from_server ? &m->sent : &m->received;
}

static struct passage *client_of(struct generic_message *m)
{
    return m->is_from_server ? &m->received : &m->sent;
}

static uint64_t sender_id(const struct generic_message *m)
{
    const enum saying own = m->type == RAFT_REQUEST_VOTE ? SAYS_CANDIDATE : SAYS_LEADER;
    return (uint64_t)m->value[m->has & SAYS(SENDER) ? SAYS_SENDER : own];
}

/* Returns the value that the key had first. */
static const void *first_put(struct map *map, uint64_t key, const void *value)
{
    if (!map_get(map, key))
        map_put(map, key, (void *)value);
    return map_get(map, key);
}

/* A process holds several nodes if one sender reaches it at two addresses. */
static void shared_find(struct generic *g)
{
    struct map reached = {0};
    EACH_MESSAGE (m, g) {
        const uint32_t from = m->sent.at.process, to = m->received.at.process;
        if (!generic_is_request(m) || m->is_from_server || !to || (m->parcel && !m->received.order))
            continue;
        const struct generic_message *first = first_put(&reached, KEY(from, to, m->type), m);
        const bool is_elsewhere = !text_is(first->server, m->server);
        generic_process(g, to)->is_shared |= is_elsewhere;
        if ((is_elsewhere && from != to) || first->value[SAYS_GROUP] != m->value[SAYS_GROUP])
            g->doubts |= DOUBT_GROUPS;
    }
    map_fini(&reached);
}

static void lives_unite(struct generic *g, uint32_t one, uint32_t other)
{
    const uint32_t a = first_life_of(g, one), b = first_life_of(g, other);
    generic_process(g, a)->life = MIN(a, b);
    generic_process(g, b)->life = MIN(a, b);
}

/* `sign` is something that stays the same when the server restarts. */
static void life_join(struct generic *g, struct map *firsts, uint64_t sign, uint32_t number)
{
    struct generic_process *p = generic_process(g, number);
    if (!number || p->name || p->is_shared)
        return;
    const struct generic_process *first = first_put(firsts, sign, p);
    lives_unite(g, number, first->life ?: number);
}

/* A server without a name is known by the address at which its peers call it; its other ports may change. With pipes it
 * is known by its inbox, or by the id under which a router knows it. */
static void lives_join(struct generic *g)
{
    struct map firsts = {0};
    EACH_MESSAGE (m, g) {
        const uint32_t router = generic_process(g, m->sent.at.process)->router;
        const bool has_id = generic_is_request(m) || (m->type && m->is_reply);
        if (router && has_id && m->has & SAYS(SENDER))
            life_join(g, &firsts, KEY(router, m->value[SAYS_SENDER]), m->sent.at.process);
    }
    EACH_MESSAGE (m, g) {
        if (m->type && m->parcel && m->parcel->channel && m->received.order)
            life_join(g, &firsts, m->parcel->channel, m->received.at.process);
        else if (generic_is_request(m) && *m->server)
            life_join(g, &firsts, map_text_key(m->server), server_of(m)->at.process);
    }
    /* Nobody calls a server that leads for all of a life. */
    EACH_MESSAGE (m, g) {
        const char *inbox = m->parcel && m->received.order ? m->parcel->inbox : "";
        if (*inbox && map_get(&firsts, map_text_key(inbox)))
            life_join(g, &firsts, map_text_key(inbox), m->received.at.process);
    }
    /* A test may bind the addresses of all its servers, to find free ports or to hand the sockets down. */
    EACH_MESSAGE (m, g) {
        const struct generic_process *p = generic_process(g, m->sent.at.process);
        for (size_t i = 0; generic_is_request(m) && p->is_server && !p->life && i < p->bounds; i++) {
            if (map_get(&firsts, map_text_key(p->bound[i])))
                life_join(g, &firsts, map_text_key(p->bound[i]), m->sent.at.process);
        }
    }
    map_fini(&firsts);
}

/* A server may inherit its socket, and never use it in one life. Its id tells then, unless two servers have that id. */
static void uncalled_join(struct generic *g)
{
    struct map owners = {0}, disputed = {0};
    EACH_MESSAGE (m, g) {
        const struct generic_process *p = generic_process(g, m->sent.at.process);
        if (!p->life || !(generic_is_request(m) || m->has & SAYS(SENDER)))
            continue;
        const struct generic_process *owner = first_put(&owners, sender_id(m), p);
        if (first_life_of(g, owner->life) != first_life_of(g, p->life))
            map_put(&disputed, sender_id(m), m);
    }
    EACH_MESSAGE (m, g) {
        struct generic_process *p = generic_process(g, m->sent.at.process);
        const struct generic_process *owner = map_get(&disputed, sender_id(m)) ? NULL : map_get(&owners, sender_id(m));
        const bool is_unknown = p->is_server && !p->life && !p->bounds;
        if (owner && is_unknown && m->parcel && sender_id(m) && generic_is_request(m))
            lives_unite(g, m->sent.at.process, owner->life);
    }
    map_fini(&owners);
    map_fini(&disputed);
}

/* A supervisor may hand the same socket to each life. */
static void heirs_join(struct generic *g)
{
    struct map firsts = {0};
    EACH_MESSAGE (m, g) {
        if (m->type && m->parcel && m->received.order)
            life_join(g, &firsts, m->parcel->file, m->received.at.process);
    }
    map_fini(&firsts);
}

/* A shared process that listens again has restarted a node, or has begun its next test. */
static void restarts_cut(struct generic *g)
{
    struct map begun = {0};
    EACH_MESSAGE (m, g) {
        const struct generic_process *p = generic_process(g, m->sent.at.process);
        if (p->is_shared && m->type == RAFT_APPEND_ENTRIES)
            first_put(&begun, m->sent.at.process, m);
        const struct generic_message *first = map_get(&begun, m->sent.at.process);
        for (size_t i = 0; first && m->type && i < p->listens; i++) {
            if (p->listened[i] >= first->sent.order && p->listened[i] < m->sent.order) {
                m->type = RAFT_NONE;
                g->doubts |= DOUBT_RESTART;
            }
        }
    }
    map_fini(&begun);
}

static bool names_caller(struct generic *g, const struct generic_message *m)
{
    const bool has_id = generic_is_request(m) || (m->type && m->has & SAYS(SENDER));
    return has_id && !m->is_from_server && !m->client && generic_process(g, m->sent.at.process)->is_shared;
}

/* In a shared process, a caller is the only node that it never calls. NULL: several are left. */
static struct generic_node *caller_find(struct generic *g, const struct generic_message *of, const struct map *called,
                                        const struct map *taken)
{
    struct generic_node *found = NULL;
    EACH_MESSAGE (m, g) {
        struct generic_node *n = m->received.node;
        if (!names_caller(g, m) || m->received.at.process != of->sent.at.process || n == found)
            continue;
        if (map_get(called, KEY(sender_id(of), (uintptr_t)n)) || map_get(taken, (uintptr_t)n))
            continue;
        if (found)
            return NULL;
        found = n;
    }
    /* Nobody calls a leader that never had a rival. */
    char id[TEXT_MAX];
    snprintf(id, sizeof id, "caller%u", of->sent.at.process);
    found = found ?: node_named(g, id);
    return map_get(taken, (uintptr_t)found) ? NULL : found;
}

/* Fills `callers`, by connection. */
static void callers_find(struct generic *g, struct map *callers)
{
    struct map called = {0}, taken = {0}, firsts = {0};
    EACH_MESSAGE (m, g) {
        if (names_caller(g, m) && firsts.count < NODES_MOST) {
            map_put(&called, KEY(sender_id(m), (uintptr_t)m->received.node), m);
            first_put(&firsts, KEY(m->sent.at.process, sender_id(m)), m);
        }
    }
    for (size_t before = SIZE_MAX; before != taken.count;) {
        before = taken.count;
        for (size_t i = 0; i < firsts.capacity; i++) {
            struct generic_message *m = firsts.slot[i].value;
            if (m && !m->sent.node && (m->sent.node = caller_find(g, m, &called, &taken)))
                map_put(&taken, (uintptr_t)m->sent.node, m);
        }
    }
    EACH_MESSAGE (m, g) {
        const struct generic_message *first = map_get(&firsts, KEY(m->sent.at.process, sender_id(m)));
        if (!names_caller(g, m) || !first || !(m->sent.node = first->sent.node))
            continue;
        /* The nodes may share a pool of connections. */
        map_put(callers, KEY(m->connection, m->call), m->sent.node);
    }
    map_fini(&called);
    map_fini(&taken);
    map_fini(&firsts);
}

static void servers_find(struct generic *g)
{
    struct map owners = {0};
    EACH_MESSAGE (m, g) {
        struct passage *p = server_of(m);
        const bool is_shared = generic_process(g, p->at.process)->is_shared;
        if (m->type && p->at.process && (*m->server || !is_shared))
            p->node = is_shared ? node_named(g, m->server) : node_of_process(g, p->at.process);
        if (p->node)
            map_put(&owners, map_text_key(m->server), p->node);
    }
    EACH_MESSAGE (m, g) {
        if (!server_of(m)->at.process && !m->parcel) /* The connection was never accepted. */
            server_of(m)->node = map_get(&owners, map_text_key(m->server));
    }
    map_fini(&owners);
}

static void clusters_join(struct generic_node *a, struct generic_node *b)
{
    a->is_member = b->is_member = true;
    if (cluster_of(a) != cluster_of(b))
        cluster_of(a)->joined = cluster_of(b);
}

/* A proxy, or a test that makes up requests, speaks in the name of others. */
static void ids_check(struct generic *g)
{
    struct map first = {0};
    EACH_MESSAGE (m, g) {
        if (!generic_is_request(m) || !sender_id(m))
            continue;
        const uint64_t key = KEY((uintptr_t)cluster_of(m->sent.node), sender_id(m), m->type, m->term);
        if (m->type == RAFT_REQUEST_VOTE && first_put(&first, key, m->sent.node) != m->sent.node)
            g->doubts |= DOUBT_NODES;
    }
    map_fini(&first);
}

void generic_nodes_find(struct generic *g)
{
    struct map callers = {0};
    shared_find(g);
    lives_join(g);
    uncalled_join(g);
    heirs_join(g);
    g->nobody.is_member = true;
    restarts_cut(g);
    servers_find(g);
    callers_find(g, &callers);
    EACH_MESSAGE (m, g) {
        struct passage *client = client_of(m);
        if (!generic_process(g, client->at.process)->is_shared)
            client->node = node_of_process(g, client->at.process);
        else if (m->client)
            client->node = node_named(g, m->client);
        else if (!client->node)
            client->node = map_get(&callers, KEY(m->connection, m->call));
        if (m->parcel && !m->received.at.process && m->sent.node)
            m->received.node = &g->nobody;

        const bool is_raft = m->type != RAFT_NONE && m->type != RAFT_OTHER;
        if (is_raft && (!m->sent.order || (!m->sent.node && m->received.node)))
            g->doubts |= DOUBT_NODES;
        if (!m->sent.order || !m->sent.node || !m->received.node || m->sent.node == m->received.node)
            m->type = RAFT_NONE;
        else if (generic_is_request(m) && m->received.node != &g->nobody)
            clusters_join(m->sent.node, m->received.node);
    }
    EACH_MESSAGE (m, g) {
        if (m->type && !(m->sent.node->is_member && m->received.node->is_member))
            m->type = RAFT_NONE;
    }
    map_fini(&callers);
    ids_check(g);
}

/* ---- members ---- */

void generic_members_find(struct generic *g)
{
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_APPEND_ENTRIES && !cluster_of(m->sent.node)->first_led)
            cluster_of(m->sent.node)->first_led = m->term;
    }
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_REQUEST_VOTE && m->term <= (cluster_of(m->sent.node)->first_led ?: m->term))
            m->sent.node->is_founder = m->received.node->is_founder = true;
    }
}

/* Nodes that missed the first election may have joined later. That matters if they change the size of a majority. */
char *generic_members(struct generic *g, struct generic_node *n)
{
    const char *id[NODES_MOST];
    size_t count = 0, founders = 0;
    for (size_t i = 0; i < g->nodes.capacity && count < NODES_MOST; i++) {
        struct generic_node *other = g->nodes.slot[i].value;
        if (other && cluster_of(other) == cluster_of(n)) {
            id[count++] = other->id;
            founders += other->is_founder;
        }
    }
    if (founders / 2 != count / 2 || g->doubts & DOUBT_MEMBERS) {
        g->doubts |= DOUBT_MEMBERS;
        return NULL;
    }
    struct buffer text = {0};
    qsort(id, count, sizeof *id, text_order);
    for (size_t i = 0; i < count; i++) {
        buffer_add(&text, id[i], strlen(id[i]));
        buffer_add(&text, i + 1 < count ? " " : "", 1);
    }
    return (char *)text.data;
}
