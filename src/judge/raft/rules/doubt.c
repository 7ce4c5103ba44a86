#include "raft/rules/doubt.h"

#include <stdio.h>
#include <string.h>

#include "raft/parts.h"

/* A server that was a cluster by itself tells others what it has committed before it sends them its log, and the
 * members with it. */
#define DOUBTS 4

struct doubt {
    uint64_t index;      /* 0: none */
    uint64_t term, last; /* of the leader, if a configuration was known; else 0 */
    char who[512];       /* ids, as in a configuration */
};

struct doubted {
    struct doubt doubt[DOUBTS];
};

void doubt_keep(struct step *s, struct each *doubts, uint64_t index, bool (*has)(void *context, const char *id),
                void *context)
{
    struct doubted *of = each_of(s, doubts, sizeof *of);
    memmove(of->doubt + 1, of->doubt, (DOUBTS - 1) * sizeof *of->doubt);
    struct doubt *d = &of->doubt[0];
    size_t length = (size_t)snprintf(d->who, sizeof d->who, "%s", s->node->id);
    d->index = index;
    d->term = members_at(&s->node->book, index) ? s->node->leading : 0;
    d->last = s->node->last;
    for (size_t i = 0; i < s->node->book.exchanges; i++) {
        const char *id = s->node->book.exchange[i].id;
        if (has(context, id) && length + strlen(id) + 2 < sizeof d->who)
            length += (size_t)snprintf(d->who + length, sizeof d->who - length, " %s", id);
    }
}

static bool is_over(const struct raft_book *b, struct doubt *d, const struct raft_members *at)
{
    bool is_majority = false;
    for (const struct raft_members *m = b->members; m <= at; m++)
        is_majority |=
            (m == at || members_alone(b, m, d->index)) && members_majority(m->text, members_test_has, d->who);
    return is_majority;
}

/* A leader whose log is not seen may have counted by a configuration that it had not sent yet. */
static void unsent_settle(struct step *s, struct doubt *d)
{
    const struct raft_members *next = members_at(&s->node->book, UINT64_MAX);
    if (!next || next->index <= d->last)
        return;
    const bool fits = d->term == s->node->leading && members_majority(next->text, members_test_has, d->who);
    for (size_t i = 0; fits && i < s->model->breaks; i++) {
        struct raft_break *b = &s->model->rule_break[i];
        b->harmless |=
            &s->model->node[b->at.node] == s->node && b->spoils == RAFT_SPOILS_COMMIT && b->index == d->index;
    }
    d->index = 0;
}

void doubts_settle(struct step *s, struct each *doubts)
{
    struct doubted *of = each_at(doubts, (size_t)(s->node - s->model->node));
    for (size_t i = 0; of && i < DOUBTS; i++) {
        struct doubt *d = &of->doubt[i];
        if (d->index && d->term) {
            unsent_settle(s, d);
            continue;
        }
        const struct raft_members *m = d->index ? members_at(&s->node->book, d->index) : NULL;
        if (m && is_over(&s->node->book, d, m))
            break_withdraw(s, RAFT_SPOILS_COMMIT, d->index);
        if (m)
            d->index = 0;
    }
}
