/* Configurations, and their changes. */
#include <stdio.h>
#include <string.h>

#include "lawful.h"

struct members members_at(const struct server *s, uint64_t index)
{
    while (index > s->base && s->log[index].type != WIRE_CONFIGURATION)
        index--;
    struct members m = {.index = index > s->base ? index : s->snapshot.head.configuration_index};
    for (const char *p = index > s->base ? s->log[index].text : s->snapshot.members; *p; p++) {
        if (*p == '=')
            m.voters |= BIT(p[-1] - '0');
        else if (*p == '~')
            m.learners |= BIT(p[-1] - '0');
        else if (*p == '|')
            m = (struct members){.index = m.index, .outgoing = m.voters};
    }
    return m;
}

static char *set_write(char *out, unsigned set, const char *sign, bool has_addresses)
{
    EACH_SERVER (id) {
        if (set & BIT(id) && has_addresses)
            out += sprintf(out, "%u%s127.0.0.1:%u ", id, sign, transport_port(id));
        else if (set & BIT(id))
            out += sprintf(out, "%u%s ", id, sign);
    }
    return out;
}

static void text_write(struct members m, char *out, bool is_entry)
{
    out = set_write(out, m.outgoing, is_entry ? "=" : "", is_entry);
    if (m.outgoing)
        out[-1] = '|';
    out = set_write(out, m.voters, is_entry ? "=" : "", is_entry);
    set_write(out, m.learners, is_entry ? "~" : "*", is_entry)[-1] = '\0';
}

void members_write(struct members m, char out[CONTENT])
{
    text_write(m, out, true);
}

void members_mark(const struct server *s, uint64_t index)
{
    char text[CONTENT];
    const struct members m = members_at(s, index);
    text_write(m, text, false);
    mark(s, DRD_MARK_CONFIGURATION, m.index, 0, 0, text);
}

static bool is_most_of(unsigned servers, unsigned all)
{
    return !all || 2 * __builtin_popcount(servers & all) > __builtin_popcount(all);
}

bool is_majority(const struct server *s, unsigned servers)
{
    const struct members m = members_at(s, s->last);
    return is_most_of(servers, m.voters) && is_most_of(servers, m.outgoing);
}

unsigned servers_with(const uint64_t values[SERVERS + 1], uint64_t least)
{
    unsigned servers = 0;
    EACH_SERVER (id)
        servers |= values[id] >= least ? BIT(id) : 0;
    return servers;
}

static bool may_change_to(const struct server *s, unsigned voters, enum freedom how)
{
    const bool stays = voters & BIT(s->id);
    if (!voters || (!stays && !allows(REMOVE_ITSELF)) || !takes(how, 4))
        return false;
    return stays || takes(REMOVE_ITSELF, 100);
}

/* The server may be emptied only when all voters know of its removal. Otherwise one of them could count its vote. */
static bool replacement_advance(struct server *s, struct members *m)
{
    const bool is_emptied = storage_is_emptied(s);
    if (m->voters & BIT(REPLACED)) {
        if (is_emptied || s->id == REPLACED)
            return false;
        m->voters &= ~BIT(REPLACED);
        return true;
    }
    if (!is_emptied) {
        if ((servers_with(s->match, m->index) & m->voters) == m->voters)
            storage_order_emptying(s);
        return false;
    }

    m->voters |= BIT(REPLACED);
    s->readded = now();
    s->match[REPLACED] = s->answered[REPLACED] = 0;
    s->next[REPLACED] = s->last + 1;
    return takes(REPLACE_EMPTIED, 100);
}

static bool has_old_address(const struct server *s, struct members m)
{
    char text[CONTENT];
    members_write(m, text);
    return strcmp(text, m.index > s->base ? s->log[m.index].text : s->snapshot.members) != 0;
}

void members_tick(struct server *s)
{
    struct members m = members_at(s, s->last);
    if (m.index > s->commit || s->log[s->commit].term != s->term)
        return;
    if (!((m.voters | m.outgoing) & BIT(s->id))) {
        server_follow(s, 0);
        return;
    }

    const unsigned one = BIT(1 + draw(SERVERS));
    const unsigned any = draw(BIT(SERVERS)) << 1 | one;
    if (m.outgoing)
        m.outgoing = 0;
    else if (may_change_to(s, m.voters ^ one, CHANGE_ONE))
        m.voters ^= one;
    else if (may_change_to(s, any, CHANGE_JOINTLY))
        m = (struct members){.voters = any, .outgoing = m.voters};
    else if (!((m.voters | m.learners) & one) && takes(LEARNER, 20))
        m.learners |= one;
    else if (allows(REPLACE_EMPTIED) ? !replacement_advance(s, &m) : !has_old_address(s, m))
        return;

    char text[CONTENT];
    m.learners &= ~m.voters;
    members_write(m, text);
    leader_append(s, WIRE_CONFIGURATION, text);
}
