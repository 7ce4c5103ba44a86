/* The promise `linearizable`: the checker of judge/history gets the writes of one key, and its reads during the faults.
 */
#include "workload/service/service.h"

#include <stdlib.h>

#include "history/history.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

/* A read without a value may be a refusal, and so proves nothing. */
static bool is_evidence(const struct exchange *x, const char *key)
{
    if (!text_is(x->write->key, key))
        return false;
    if (x->kind == OPERATION_PUT)
        return x->outcome != OPERATION_UNSENT;
    return x->shown && x->call > x->node->service->faults_began;
}

static const struct write *write_of(const struct exchange *x)
{
    return x->kind == OPERATION_PUT ? x->write : x->shown;
}

static struct history_op op_of(const struct exchange *x)
{
    struct history_op op = {.call = x->call, .answer = x->outcome == OPERATION_DONE ? x->answered : HISTORY_NEVER};
    op.kind = x->kind == OPERATION_PUT ? HISTORY_WRITE : HISTORY_READ;
    *(x->kind == OPERATION_PUT ? &op.wrote : &op.saw) = map_text_key(write_of(x)->value);
    return op;
}

static const struct exchange *exchange_of(const struct service *s, const struct history_op *op)
{
    const struct exchange *x = s->first;
    while (x->call != op->call)
        x = x->next;
    return x;
}

/* Returns the read that no order explains, or NULL. `*before` gets the request that it contradicts. */
static const struct exchange *stale_read_find(const struct service *s, const char *key, const struct exchange **before)
{
    struct history_op *op = NULL;
    size_t ops = 0;
    for (const struct exchange *x = s->first; x; x = x->next) {
        if (is_evidence(x, key))
            *ARRAY_ADD(op, ops) = op_of(x);
    }
    uint64_t steps = HISTORY_RESERVE;
    const struct history_result result = history_check(&(struct history){.op = op, .ops = ops}, &steps);
    const struct exchange *stale = NULL;
    if (result.answer == HISTORY_VIOLATED) {
        stale = exchange_of(s, result.second);
        *before = exchange_of(s, result.first);
    }
    free(op);
    return stale;
}

void stale_reads_check(struct service *s, const struct write *of_key)
{
    const struct exchange *before = NULL;
    if (!stale_read_find(s, of_key->key, &before))
        return;
    writes_judge(s); /* An id may have come again since. */
    const struct exchange *stale = stale_read_find(s, of_key->key, &before);
    if (!stale)
        return;
    const char *node = stale->node->line->name;
    workload_broken(&(struct promise){.name = "linearizable", .node_name = node},
                    "a stale read: %s returned %s for \"%s\" after %s was %s", node, write_of(stale)->value,
                    of_key->key, write_of(before)->value, before->kind == OPERATION_PUT ? "acknowledged" : "read");
}
