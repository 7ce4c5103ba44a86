#include "raft/groups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/model.h"
#include "util/alloc.h"
#include "util/text.h"

#define SPEAKERS_MOST 4096
#define SPEAKERS_INSIDE 128 /* of one process: bytes may name as many as they like */

static struct raft_speaker *speaker_find(const struct raft_groups *g, uint32_t process, const char *self)
{
    for (size_t i = 0; i < g->speakers; i++) {
        if (g->speaker[i].process == process && text_is(g->speaker[i].self, self))
            return &g->speaker[i];
    }
    return NULL;
}

static size_t speakers_inside(const struct raft_groups *g, uint32_t process)
{
    size_t count = 0;
    for (size_t i = 0; i < g->speakers; i++)
        count += g->speaker[i].process == process;
    return count;
}

static struct raft_speaker *speaker_make(struct raft_groups *g, uint32_t process, const char *self)
{
    struct raft_speaker *s = speaker_find(g, process, self);
    if (s || g->speakers == SPEAKERS_MOST || speakers_inside(g, process) == SPEAKERS_INSIDE)
        return s;
    s = ARRAY_ADD(g->speaker, g->speakers);
    *s = (struct raft_speaker){.process = process, .group = (uint32_t)g->speakers, .cluster = SIZE_MAX};
    snprintf(s->self, sizeof s->self, "%s", self);
    return s;
}

uint32_t raft_groups_of(const struct raft_groups *g, uint32_t process, const char *self)
{
    for (size_t i = 0; i < g->speakers; i++) {
        const struct raft_speaker *s = &g->speaker[i];
        if (s->process == process && s->group && (!*self || !strcmp(s->self, self)))
            return s->group;
    }
    return 0;
}

static void groups_unite(struct raft_groups *g, uint32_t one, uint32_t other)
{
    for (size_t i = 0; one != other && i < g->speakers; i++) {
        if (g->speaker[i].group == other)
            g->speaker[i].group = one;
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
    const struct raft_speaker *s = speaker_make(g, fact->process, fact->self);
    if (!s)
        return;
    if (fact->kind == RAFT_FACT_SENT)
        *sender = (struct raft_sender){m->id, (size_t)(s - g->speaker)};
    else if (sender->message == m->id)
        groups_unite(g, g->speaker[sender->speaker].group, s->group);
}

static void members_see(struct raft_speaker *s, const char *text)
{
    if (!text || (s->members && !strcmp(s->members, text)))
        return;
    free(s->members);
    s->members = xstrdup(text);
}

void raft_groups_see(struct raft_groups *g, const struct raft_fact *fact)
{
    bool is_message = fact->kind == RAFT_FACT_SENT || fact->kind == RAFT_FACT_RECEIVED;
    if (is_message && fact->message)
        message_see(g, fact);
    if (fact->kind != RAFT_FACT_NODE && fact->kind != RAFT_FACT_CONFIGURATION)
        return;
    struct raft_speaker *s = speaker_make(g, fact->process, fact->self);
    if (s && fact->kind == RAFT_FACT_NODE)
        snprintf(s->id, sizeof s->id, "%s", fact->peer);
    else if (s)
        members_see(s, fact->text);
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
            if (s->group != by->group && !strcmp(s->id, id) && !ids_overlap(g, by->group, s->group))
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

static bool is_alone(const struct raft_groups *g, const struct raft_shared *shared, const struct raft_speaker *s)
{
    for (size_t i = 0; i < g->speakers; i++) {
        if (g->speaker[i].group == s->group && &g->speaker[i] != s && !is_same(shared, &g->speaker[i], s))
            return false;
    }
    return true;
}

static void speakers_place(struct raft_groups *g, const struct raft_model *m)
{
    for (size_t i = 0; i < g->speakers; i++) {
        struct raft_speaker *s = &g->speaker[i];
        const struct raft_process *p = m->process, *end = p + m->processes;
        while (p < end && p->number != s->process)
            p++;
        s->name = p < end ? p->name : NULL;
        s->cluster = p < end && p->node >= 0 ? m->node[p->node].cluster : SIZE_MAX;
    }
}

static void lives_join(struct raft_groups *g, const struct raft_shared *shared)
{
    for (size_t i = 0; i < g->speakers; i++) {
        for (size_t before = 0; before < i; before++) {
            if (is_same(shared, &g->speaker[before], &g->speaker[i]))
                groups_unite(g, g->speaker[before].group, g->speaker[i].group);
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

/* Two of different groups in one cluster. */
static bool is_mixed(const struct raft_speaker *a, const struct raft_speaker *b)
{
    return a->group && b->group && a->group != b->group && a->cluster == b->cluster && a->cluster != SIZE_MAX;
}

bool raft_groups_apart(struct raft_groups *g, const struct raft_shared *shared, const struct raft_model *m)
{
    speakers_place(g, m);
    lives_join(g, shared);
    members_join(g);
    for (size_t i = 0; i < g->speakers; i++) {
        if (is_alone(g, shared, &g->speaker[i]))
            g->speaker[i].group = 0;
    }
    for (size_t i = 0; i < g->speakers; i++) {
        for (size_t before = 0; before < i; before++) {
            if (is_mixed(&g->speaker[i], &g->speaker[before]))
                return true;
        }
    }
    return false;
}

void raft_groups_copy(struct raft_groups *to, const struct raft_groups *from)
{
    *to = (struct raft_groups){0};
    for (size_t i = 0; i < from->speakers; i++) {
        struct raft_speaker *s = ARRAY_ADD(to->speaker, to->speakers);
        *s = from->speaker[i];
        s->name = NULL;
        s->members = NULL;
    }
}

void raft_groups_fini(struct raft_groups *g)
{
    for (size_t i = 0; i < g->speakers; i++)
        free(g->speaker[i].members);
    free(g->speaker);
    free(g->sender);
    *g = (struct raft_groups){0};
}
