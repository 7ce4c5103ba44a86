#include "raft/groups.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "protocol/mark.h"
#include "raft/model.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/map_index.h"
#include "util/text.h"

#define SPEAKERS_MOST UINT16_MAX /* as many as the model has nodes */

/* A `self` of NULL stands for the latest speaker of the process. */
static uint64_t speaker_key(uint32_t process, const char *self)
{
    return self ? map_pair_key(process, map_text_key(self)) : process;
}

static struct raft_speaker *speaker_find(const struct raft_groups *g, uint32_t process, const char *self)
{
    const size_t i = map_get_index(&g->speaker_index, speaker_key(process, self));
    return i == MAP_NO_INDEX ? NULL : &g->speaker[i];
}

static struct raft_speaker *speaker_add(struct raft_groups *g, const struct raft_speaker *made)
{
    map_put_index(&g->speaker_index, speaker_key(made->process, made->self), g->speakers);
    map_put_index(&g->speaker_index, speaker_key(made->process, NULL), g->speakers);
    struct raft_speaker *s = ARRAY_ADD(g->speaker, g->speakers);
    *s = *made;
    return s;
}

bool raft_groups_has(const struct raft_groups *g, uint32_t process)
{
    return speaker_find(g, process, NULL) != NULL;
}

static struct raft_speaker *speaker_make(struct raft_groups *g, uint32_t process, const char *self)
{
    struct raft_speaker *s = speaker_find(g, process, self);
    if (s || g->speakers == SPEAKERS_MOST)
        return s;

    struct raft_speaker made = {.process = process, .group = (uint32_t)g->speakers + 1, .cluster = SIZE_MAX};
    const struct raft_speaker *sibling = speaker_find(g, process, NULL);
    text_copy(self, made.self, sizeof made.self);
    if (sibling) /* A message may be addressed to an id that the process does not have. */
        memcpy(made.cluster_id, sibling->cluster_id, sizeof made.cluster_id);
    return speaker_add(g, &made);
}

uint32_t raft_groups_of(const struct raft_groups *g, uint32_t process, const char *self)
{
    if (*self) {
        const struct raft_speaker *s = speaker_find(g, process, self);
        return s ? s->group : 0;
    }
    for (size_t i = 0; i < g->speakers; i++) {
        if (g->speaker[i].process == process && g->speaker[i].group)
            return g->speaker[i].group;
    }
    return 0;
}

static uint64_t placement_key(uint32_t process, uint32_t named_group, const char *self)
{
    return map_pair_key(speaker_key(process, self), named_group);
}

uint32_t raft_groups_part(const struct raft_groups *g, uint32_t process, uint32_t named_group, const char *self)
{
    const size_t i = map_get_index(&g->placement_index, placement_key(process, named_group, self));
    return i == MAP_NO_INDEX ? 0 : g->placement[i].part;
}

static void groups_unite(struct raft_groups *g, uint32_t one, uint32_t other)
{
    for (size_t i = 0; one != other && i < g->speakers; i++) {
        if (g->speaker[i].group == other)
            g->speaker[i].group = one;
    }
}

void raft_groups_join(struct raft_groups *g, uint32_t process, uint32_t other_process)
{
    const uint32_t one = raft_groups_of(g, process, ""), other = raft_groups_of(g, other_process, "");
    if (one && other)
        groups_unite(g, one, other);
    for (size_t i = 0; i < g->speakers; i++) {
        if (g->speaker[i].process == process || g->speaker[i].process == other_process)
            g->speaker[i].group = one ?: other;
    }
}

bool raft_cluster_ids_differ(const struct raft_speaker *a, const struct raft_speaker *b)
{
    return *a->cluster_id && *b->cluster_id && strcmp(a->cluster_id, b->cluster_id) != 0;
}

bool raft_groups_is_foreign(const struct raft_groups *g, const struct raft_fact *fact)
{
    for (size_t i = 0; fact->kind == RAFT_FACT_RECEIVED && i < g->strangers; i++) {
        if (g->stranger[i].receiver == fact->process && !strcmp(g->stranger[i].id, fact->message->from))
            return true;
    }
    return false;
}

static void delivery_see(struct raft_groups *g, struct raft_speaker *from, struct raft_speaker *to,
                         const struct raft_fact *received)
{
    if (!raft_cluster_ids_differ(from, to)) {
        from->has_peer = to->has_peer = true;
        groups_unite(g, from->group, to->group);
    } else if (g->strangers < SPEAKERS_MOST && !raft_groups_is_foreign(g, received)) {
        struct raft_stranger *stranger = ARRAY_ADD(g->stranger, g->strangers);
        stranger->receiver = received->process;
        memcpy(stranger->id, received->message->from, sizeof stranger->id);
    }
}

/* The same id stands at both ends of a connection, and the sender's is seen first. */
static void message_see(struct raft_groups *g, const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    if (!m->id || m->type == RAFT_NONE || m->type >= RAFT_OTHER)
        return;
    if (!g->sender)
        g->sender = xcalloc(RAFT_UNDERWAY, sizeof *g->sender);
    struct raft_sender *sender = &g->sender[m->id % RAFT_UNDERWAY];
    struct raft_speaker *s = speaker_make(g, fact->process, fact->self);
    if (!s)
        return;
    if (fact->kind == RAFT_FACT_SENT)
        *sender = (struct raft_sender){m->id, (size_t)(s - g->speaker)};
    else if (sender->message == m->id)
        delivery_see(g, &g->speaker[sender->speaker], s, fact);
}

static void members_see(struct raft_speaker *s, const char *text)
{
    if (!text || (s->members && !strcmp(s->members, text)))
        return;
    free(s->members);
    s->members = xstrdup(text);
}

static void identity_see(struct raft_groups *g, const struct raft_fact *fact)
{
    struct raft_speaker *s = speaker_make(g, fact->process, fact->self);
    if (!s)
        return;
    if (fact->kind == RAFT_FACT_CONFIGURATION) {
        members_see(s, fact->text);
        return;
    }
    text_copy(fact->peer, s->id, sizeof s->id);
    if (fact->text && *fact->text)
        text_copy(fact->text, s->cluster_id, sizeof s->cluster_id);
}

static bool is_of_a_node(const struct raft_fact *fact)
{
    switch (fact->kind) {
    case RAFT_FACT_START:
    case RAFT_FACT_STOP:
    case RAFT_FACT_FAULT:
    case RAFT_FACT_WRITE_FAILED: return false;
    case RAFT_FACT_SENT: return fact->message && fact->message->type != RAFT_CLIENT_REQUEST;
    case RAFT_FACT_RECEIVED: return fact->message && fact->message->type != RAFT_CLIENT_RESULT;
    default: return true;
    }
}

void raft_groups_see(struct raft_groups *g, const struct raft_fact *fact)
{
    if (!is_of_a_node(fact) || fact_is_probed(fact)) /* Probes name the cluster themselves. */
        return;
    if (fact_is_marked_message(fact)) /* It names its group, also if a partition has kept the nodes apart. */
        return;
    if (fact->message)
        message_see(g, fact);
    else if (fact->kind == RAFT_FACT_NODE || fact->kind == RAFT_FACT_CONFIGURATION)
        identity_see(g, fact);

    struct raft_speaker *s = speaker_find(g, fact->process, NULL);
    if (!s)
        s = speaker_make(g, fact->process, fact->self);
    if (!s)
        return;
    s->has_files |= raft_fact_is_of_file(fact);
    if (!s->first_term)
        s->first_term = fact->message ? fact->message->term : fact->term;
}

/* Two processes of one name that talked to peers at the same time are not two lives of one node. */
static bool are_rivals(const struct raft_speaker *a, const struct raft_speaker *b)
{
    bool overlap = a->process != b->process && a->start < b->end && b->start < a->end;
    bool are_known = a->name && b->name && a->end != UINT64_MAX && b->end != UINT64_MAX;
    return overlap && are_known && a->has_peer && b->has_peer && !strcmp(a->name, b->name);
}

/* Whether two groups are certainly different clusters. */
static bool groups_clash(const struct raft_groups *g, uint32_t one, uint32_t other)
{
    for (const struct raft_speaker *b = g->speaker; b < g->speaker + g->speakers; b++) {
        for (const struct raft_speaker *a = g->speaker; b->group == other && a < g->speaker + g->speakers; a++) {
            if (a->group == one && (raft_cluster_ids_differ(a, b) || are_rivals(a, b)))
                return true;
        }
    }
    return false;
}

static bool group_has(const struct raft_groups *g, uint32_t group, const char *id)
{
    for (size_t i = 0; i < g->speakers; i++) {
        if (g->speaker[i].group == group && !strcmp(g->speaker[i].id, id))
            return true;
    }
    return false;
}

/* Clusters that number their servers from 1 on have ids in common. */
static bool ids_overlap(const struct raft_groups *g, uint32_t one, uint32_t other)
{
    for (size_t i = 0; i < g->speakers; i++) {
        const struct raft_speaker *s = &g->speaker[i];
        if (s->group == one && *s->id && group_has(g, other, s->id))
            return true;
    }
    return false;
}

/* Another group that has a server of this configuration; 0: none. */
static uint32_t group_named(const struct raft_groups *g, const struct raft_speaker *by)
{
    char id[RAFT_NODE_NAME];
    bool votes;
    for (const char *at = by->members; members_next(&at, id, &votes);) {
        for (size_t i = 0; i < g->speakers; i++) {
            const struct raft_speaker *s = &g->speaker[i];
            bool is_named = s->group != by->group && !strcmp(s->id, id);
            if (is_named && !ids_overlap(g, by->group, s->group) && !groups_clash(g, by->group, s->group))
                return s->group;
        }
    }
    return 0;
}

/* Both are one node: what is said in any of its lives. Of a process that holds several, each `self` is one. */
static bool is_same(const struct raft_shared *shared, const struct raft_speaker *a, const struct raft_speaker *b)
{
    return a->name && b->name && !strcmp(a->name, b->name) &&
           (!strcmp(a->self, b->self) || !raft_shared_is(shared, a->process));
}

static void speakers_place(struct raft_groups *g, const struct raft_model *m)
{
    for (size_t i = 0; i < g->speakers; i++) {
        struct raft_speaker *s = &g->speaker[i];
        const struct raft_process *p = m->process, *end = p + m->processes;
        while (p < end && p->number != s->process)
            p++;
        s->name = p < end ? p->name : NULL;
        s->start = p < end ? p->start : 0;
        s->end = p < end && p->end ? p->end : UINT64_MAX;
        s->cluster = p < end && p->node >= 0 ? m->node[p->node].cluster : SIZE_MAX;
    }
}

static void processes_join(struct raft_groups *g, const struct raft_shared *shared)
{
    for (size_t i = 0; i < g->speakers; i++) {
        struct raft_speaker *s = &g->speaker[i];
        const struct raft_speaker *last = speaker_find(g, s->process, NULL);
        s->is_shared = raft_shared_is(shared, s->process);
        if (!s->is_shared)
            groups_unite(g, s->group, last->group);
    }
}

/* The place of the first speaker that may be a life of the same node as speaker `i`, or has its cluster id. */
static size_t namesake_note(struct map *firsts, const struct raft_groups *g, size_t i)
{
    const struct raft_speaker *s = &g->speaker[i];
    const uint64_t name = map_text_key(s->name ?: ""), node = map_pair_key(name, map_text_key(s->self));
    const uint64_t cluster = map_pair_key(0, map_text_key(s->cluster_id));
    map_add_index(firsts, s->is_shared ? node : name, i);
    if (*s->cluster_id)
        map_add_index(firsts, cluster, i);
    return MIN(MIN(map_get_index(firsts, name), map_get_index(firsts, node)), map_get_index(firsts, cluster));
}

static void lives_join(struct raft_groups *g, const struct raft_shared *shared)
{
    [[gnu::cleanup(map_fini)]] struct map firsts = {};
    for (size_t i = 0; i < g->speakers; i++) {
        const struct raft_speaker *s = &g->speaker[i];
        const size_t first = namesake_note(&firsts, g, i);
        for (size_t before = i; before-- > first;) {
            const struct raft_speaker *earlier = &g->speaker[before];
            bool has_same_id = *s->cluster_id && !strcmp(s->cluster_id, earlier->cluster_id);
            bool belongs = is_same(shared, earlier, s) || (has_same_id && !(s->has_peer && earlier->has_peer));
            if (belongs && earlier->group != s->group && !groups_clash(g, earlier->group, s->group))
                groups_unite(g, earlier->group, s->group);
        }
    }
}

/* Halves of a cluster that never reached each other know each other from their configuration. */
static void members_join(struct raft_groups *g)
{
    for (size_t i = 0; i < g->speakers; i++) {
        const struct raft_speaker *s = &g->speaker[i];
        for (uint32_t other; s->members && (other = group_named(g, s)) != 0;)
            groups_unite(g, s->group, other);
    }
}

/* Whether the group has only the lives of this node. A node without peers is a cluster by itself, though, if it has a
 * cluster id, or is the only voter of its configuration. */
static bool is_loner(const struct raft_shared *shared, const struct raft_speaker *s, const struct raft_speaker *first,
                     const struct raft_speaker *end)
{
    for (const struct raft_speaker *other = first; other < end; other++) {
        if (other->group != s->group)
            continue;
        const bool is_sole_voter = other->members && members_voters(other->members) == 1;
        if (*other->cluster_id || is_sole_voter || (other != s && !is_same(shared, other, s)))
            return false;
    }
    return true;
}

static void loners_ungroup(struct raft_groups *g, const struct raft_shared *shared)
{
    [[gnu::cleanup(map_fini)]] struct map firsts = {}, lasts = {}; /* by group */
    for (struct raft_speaker *s = g->speaker; s < g->speaker + g->speakers; s++) {
        if (!map_get(&firsts, s->group))
            map_put(&firsts, s->group, s);
        map_put(&lasts, s->group, s);
    }
    for (const struct raft_speaker *s = g->speaker; s < g->speaker + g->speakers; s++) {
        const uint32_t group = s->group;
        struct raft_speaker *first = map_get(&firsts, group), *last = map_get(&lasts, group);
        if (!group || !is_loner(shared, s, first, last + 1))
            continue;
        for (struct raft_speaker *other = first; other <= last; other++)
            other->group = other->group == group ? 0 : other->group;
    }
}

/* Whether a cluster of the model has speakers of different groups. */
static bool is_mixed(const struct raft_groups *g)
{
    [[gnu::cleanup(map_fini)]] struct map latest = {}; /* by cluster */
    for (struct raft_speaker *s = g->speaker; s < g->speaker + g->speakers; s++) {
        if (!s->group || s->cluster == SIZE_MAX)
            continue;
        const struct raft_speaker *earlier = map_get(&latest, s->cluster);
        if (earlier && earlier->group != s->group)
            return true;
        map_put(&latest, s->cluster, s);
    }
    return false;
}

bool raft_groups_apart(struct raft_groups *g, const struct raft_shared *shared, const struct raft_model *m)
{
    speakers_place(g, m);
    processes_join(g, shared);
    lives_join(g, shared);
    members_join(g);
    loners_ungroup(g, shared);
    return is_mixed(g);
}

void raft_groups_copy(struct raft_groups *to, const struct raft_groups *from)
{
    *to = (struct raft_groups){0};
    for (size_t i = 0; i < from->speakers; i++) {
        struct raft_speaker *s = speaker_add(to, &from->speaker[i]);
        s->name = NULL;
        s->members = NULL;
    }
    for (size_t i = 0; i < from->strangers; i++)
        *ARRAY_ADD(to->stranger, to->strangers) = from->stranger[i];
    for (size_t i = 0; i < from->lives; i++)
        *ARRAY_ADD(to->life, to->lives) = from->life[i];
    for (size_t i = 0; i < from->placements; i++) {
        const struct raft_placement *p = &from->placement[i];
        map_put_index(&to->placement_index, placement_key(p->process, p->named_group, p->self), i);
        *ARRAY_ADD(to->placement, to->placements) = *p;
    }
}

void raft_groups_keep_only_lives(struct raft_groups *g)
{
    for (size_t i = 0; i < g->speakers; i++)
        free(g->speaker[i].members);
    free(g->speaker);
    free(g->sender);
    free(g->stranger);
    free(g->placement);
    map_fini(&g->speaker_index);
    map_fini(&g->placement_index);
    *g = (struct raft_groups){.life = g->life, .lives = g->lives};
}

void raft_groups_fini(struct raft_groups *g)
{
    raft_groups_keep_only_lives(g);
    free(g->life);
    *g = (struct raft_groups){0};
}
