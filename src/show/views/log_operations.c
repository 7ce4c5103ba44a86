#include "views/log_operations.h"

#include <stdlib.h>

#include "history/history.h"
#include "history/of_clients.h"

static int end_order(const void *one, const void *other)
{
    const struct operation *a = one;
    const struct operation *b = other;
    return history_compare(a->ended.process, b->ended.process)
               ?: history_compare(a->ended.sequence, b->ended.sequence) ?: history_compare(a->start, b->start);
}

bool log_operations_read(struct log_operations *l, const struct run_view *run, struct drd_error *e)
{
    struct operations *history = &l->all.history;
    *l = (struct log_operations){0};
    checked_read(&l->all, run->run, &(struct drd_error){0});
    if (!operations_of_clients(history, run->run, e))
        return false;

    if (history->count)
        qsort(history->item, history->count, sizeof *history->item, end_order);
    for (size_t i = history->count; i > 0; i--)
        map_put(&l->next, history->item[i - 1].ended.process, (void *)i);
    return true;
}

void log_operations_fini(struct log_operations *l)
{
    checked_fini(&l->all);
    map_fini(&l->next);
}

const struct operation *log_operations_next(struct log_operations *l, const struct flow_at *at)
{
    const size_t number = at->process ? (uintptr_t)map_get(&l->next, at->process) : 0;
    const struct operation *op = number && number <= l->all.history.count ? &l->all.history.item[number - 1] : NULL;
    if (!op || op->ended.process != at->process || op->ended.sequence > at->sequence)
        return NULL;
    map_put(&l->next, at->process, (void *)(number + 1));
    return op;
}
