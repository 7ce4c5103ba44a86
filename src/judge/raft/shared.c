#include "raft/shared.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "generic/generic.h"
#include "protocol/mark.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/map_index.h"
#include "util/text.h"

#define MEMBERS_MOST UINT16_MAX /* as many as the model has nodes */

bool raft_shared_is(const struct raft_shared *s, uint32_t process)
{
    for (size_t i = 0; i < s->processes; i++) {
        if (s->process[i] == process)
            return true;
    }
    return false;
}

static void process_add(struct raft_shared *s, uint32_t process)
{
    if (raft_shared_is(s, process))
        return;
    *ARRAY_ADD(s->process, s->processes) = process;
}

/* The index has the first member of each key. A `protocol` or an `id` of NULL stands for any. */
static uint64_t member_key(uint32_t process, uint32_t group, const char *protocol, const char *id)
{
    const size_t longest = sizeof(struct raft_member){}.protocol - 1;
    const uint64_t part[] = {process, group, protocol ? map_key(protocol, strnlen(protocol, longest)) : 0,
                             id ? map_text_key(id) : 0};
    return map_key(part, sizeof part);
}

static struct raft_member *member_find(const struct raft_shared *s, const struct raft_fact *fact, const char *protocol,
                                       const char *id)
{
    const size_t i = map_get_index(&s->member_index, member_key(fact->process, fact->group, protocol, id));
    return i == MAP_NO_INDEX ? NULL : &s->member[i];
}

static void member_add(struct raft_shared *s, const struct raft_fact *fact, const char *id)
{
    if (member_find(s, fact, fact->protocol, id))
        return;
    if (member_find(s, fact, fact->protocol, NULL))
        process_add(s, fact->process);
    if (s->members == MEMBERS_MOST)
        return;
    map_add_index(&s->member_index, member_key(fact->process, fact->group, fact->protocol, id), s->members);
    map_add_index(&s->member_index, member_key(fact->process, fact->group, fact->protocol, NULL), s->members);
    map_add_index(&s->member_index, member_key(fact->process, fact->group, NULL, id), s->members);
    struct raft_member *m = ARRAY_ADD(s->member, s->members);
    *m = (struct raft_member){.process = fact->process, .group = fact->group};
    snprintf(m->protocol, sizeof m->protocol, "%s", fact->protocol);
    snprintf(m->id, sizeof m->id, "%s", id);
    s->has_several_protocols |= strcmp(m->protocol, s->member[0].protocol) != 0;
}

/* The term that a node shows as its own. 0: none. */
static uint64_t own_term(const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    if (protocol_is_generic(fact->protocol)) /* Calls overtake each other, and this adapter stops at a restart. */
        return 0;
    if (fact->kind == RAFT_FACT_SENT)
        return m && m->type != RAFT_NONE && m->type < RAFT_OTHER && !m->pre_vote ? m->term : 0;
    return fact->kind == RAFT_FACT_TERM || fact->kind == RAFT_FACT_ROLE || fact->kind == RAFT_FACT_VOTE ? fact->term
                                                                                                        : 0;
}

static struct raft_member *member_of(struct raft_shared *s, const struct raft_fact *fact)
{
    return member_find(s, fact, NULL, fact->self); /* A node may have stated its id in several protocols. */
}

static void term_see(struct raft_shared *s, const struct raft_fact *fact, uint64_t term)
{
    struct raft_member *m = member_of(s, fact);
    if (!m)
        return;

    if (m->is_restarting) {
        if (!m->starts_empty)
            m->emptied = m->restarted;
        m->starts_empty |= term < m->term || (term == 1 && m->term);
        m->is_restarting = false;
        m->term = term;
    }
    m->is_anew |= term < m->term;
    m->term = term > m->term ? term : m->term;
}

/* One node that restarts without its term has lost it. Several may be the cluster of the next test. */
static bool may_be_next_cluster(const struct raft_shared *s, const struct raft_member *m)
{
    for (const struct raft_member *other = s->member; m->starts_empty && other < m; other++) {
        if (other->starts_empty && other->process == m->process && other->group == m->group)
            return true;
    }
    return false;
}

void raft_shared_see(struct raft_shared *s, const struct raft_fact *fact)
{
    if (fact_is_probed(fact) && fact->kind != RAFT_FACT_NODE) /* Probes report each node, and each restart. */
        return;
    if (fact_is_marked_message(fact)) /* It may leave after its term has ended. */
        return;
    struct raft_member *restarted = fact->kind == RAFT_FACT_START && *fact->self ? member_of(s, fact) : NULL;
    if (restarted && !restarted->is_restarting)
        restarted->restarted = fact->sequence;
    if (restarted && fact->is_same_cluster)
        restarted->term = 0; /* The checks of the model report it if the node has lost its term. */
    else if (restarted)
        restarted->is_restarting = true;
    uint64_t term = *fact->self ? own_term(fact) : 0;
    if (term)
        term_see(s, fact, term);
    if (fact->inside)
        process_add(s, fact->process);
    if (fact->kind == RAFT_FACT_NODE)
        member_add(s, fact, fact->peer);
    else if (fact->kind != RAFT_FACT_SENT && fact->kind != RAFT_FACT_RECEIVED && *fact->self)
        member_add(s, fact, fact->self); /* a mark that names its node */
}

bool raft_shared_mixed(const struct raft_shared *s, uint32_t process)
{
    const char *protocol = NULL;
    for (size_t i = 0; s->has_several_protocols && i < s->members; i++) {
        if (s->member[i].process != process)
            continue;
        if (protocol && strcmp(protocol, s->member[i].protocol) != 0)
            return true;
        protocol = s->member[i].protocol;
    }
    return false;
}

bool raft_shared_is_doubtful(const struct raft_shared *s, const struct raft_member *m)
{
    return (m->is_anew || may_be_next_cluster(s, m)) && raft_shared_is(s, m->process);
}

const char *raft_shared_doubt(const struct raft_shared *s, uint32_t *process)
{
    if (s->nobodys) {
        *process = s->nobodys_process;
        return "some events cannot be attributed to one node";
    }
    for (size_t i = 0; i < s->members; i++) {
        const struct raft_member *m = &s->member[i];
        if (!raft_shared_is_doubtful(s, m))
            continue;
        *process = m->process;
        return m->is_anew ? "some were restarted inside it"
                          : "several restarted without their state, as a new cluster does";
    }
    return NULL;
}

bool raft_shared_is_same(const struct raft_shared *a, const struct raft_shared *b)
{
    if (a->members != b->members || a->processes != b->processes)
        return false;
    for (size_t i = 0; i < a->members; i++) {
        const struct raft_member *x = &a->member[i];
        const struct raft_member *y = &b->member[i];
        const bool is_same_node = x->process == y->process && x->group == y->group && text_is(x->id, y->id);
        const bool has_history = x->term || y->term || x->is_restarting || y->is_restarting;
        if (!is_same_node || !text_is(x->protocol, y->protocol) || has_history)
            return false;
    }
    for (size_t i = 0; i < a->processes; i++) {
        if (a->process[i] != b->process[i])
            return false;
    }
    return true;
}

void raft_shared_copy(struct raft_shared *to, const struct raft_shared *from)
{
    *to = (struct raft_shared){.has_several_protocols = from->has_several_protocols};
    for (size_t i = 0; i < from->members; i++)
        *ARRAY_ADD(to->member, to->members) = from->member[i];
    for (size_t i = 0; i < from->processes; i++)
        *ARRAY_ADD(to->process, to->processes) = from->process[i];
}

void raft_shared_fini(struct raft_shared *s)
{
    free(s->member);
    map_fini(&s->member_index);
    free(s->process);
    *s = (struct raft_shared){0};
}
