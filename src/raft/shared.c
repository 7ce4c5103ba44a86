#include "raft/shared.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/probed.h"
#include "util/alloc.h"
#include "util/text.h"

#define MEMBERS_MOST 4096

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

static bool is_beside(const struct raft_member *m, const struct raft_fact *fact)
{
    return m->process == fact->process && m->group == fact->group;
}

static void member_add(struct raft_shared *s, const struct raft_fact *fact, const char *id)
{
    bool has_other = false;
    for (size_t i = 0; i < s->members; i++) {
        const struct raft_member *m = &s->member[i];
        if (!is_beside(m, fact) || strncmp(m->protocol, fact->protocol, sizeof m->protocol - 1) != 0)
            continue;
        if (!strcmp(m->id, id))
            return;
        has_other = true;
    }
    if (has_other)
        process_add(s, fact->process);
    if (s->members == MEMBERS_MOST)
        return;
    struct raft_member *m = ARRAY_ADD(s->member, s->members);
    *m = (struct raft_member){.process = fact->process, .group = fact->group};
    snprintf(m->protocol, sizeof m->protocol, "%s", fact->protocol);
    snprintf(m->id, sizeof m->id, "%s", id);
}

/* The term that a node shows as its own. 0: none. */
static uint64_t own_term(const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    if (fact->kind == RAFT_FACT_SENT)
        return m && m->type != RAFT_NONE && m->type < RAFT_OTHER && !m->pre_vote ? m->term : 0;
    return fact->kind == RAFT_FACT_TERM || fact->kind == RAFT_FACT_ROLE || fact->kind == RAFT_FACT_VOTE ? fact->term
                                                                                                        : 0;
}

static void term_see(struct raft_shared *s, const struct raft_fact *fact, uint64_t term)
{
    for (size_t i = 0; i < s->members; i++) {
        struct raft_member *m = &s->member[i];
        if (!is_beside(m, fact) || !text_is(m->id, fact->self))
            continue;
        m->is_anew |= term < m->term;
        m->term = term > m->term ? term : m->term;
        return;
    }
}

void raft_shared_see(struct raft_shared *s, const struct raft_fact *fact)
{
    if (fact_is_probed(fact) && fact->kind != RAFT_FACT_NODE) /* Probes report each node, and each restart. */
        return;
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
    for (size_t i = 0; i < s->members; i++) {
        if (s->member[i].process != process)
            continue;
        if (protocol && strcmp(protocol, s->member[i].protocol) != 0)
            return true;
        protocol = s->member[i].protocol;
    }
    return false;
}

const char *raft_shared_doubt(const struct raft_shared *s, uint32_t *process)
{
    if (s->nobodys) {
        *process = s->nobodys_process;
        return "some events cannot be attributed to one node";
    }
    for (size_t i = 0; i < s->members; i++) {
        if (!s->member[i].is_anew || !raft_shared_is(s, s->member[i].process))
            continue;
        *process = s->member[i].process;
        return "some were restarted inside it";
    }
    return NULL;
}

void raft_shared_copy(struct raft_shared *to, const struct raft_shared *from)
{
    *to = (struct raft_shared){0};
    for (size_t i = 0; i < from->members; i++)
        *ARRAY_ADD(to->member, to->members) = from->member[i];
    for (size_t i = 0; i < from->processes; i++)
        *ARRAY_ADD(to->process, to->processes) = from->process[i];
}

void raft_shared_fini(struct raft_shared *s)
{
    free(s->member);
    free(s->process);
    *s = (struct raft_shared){0};
}
