#include "explain/reproduce.h"

#include <string.h>

#include "explain/explain.h"
#include "explain/stall.h"

/* Whether the event belongs to a named node, and not to another process or to an injected fault. */
static bool is_of_node(const struct verdict *v, const char *event)
{
    for (size_t i = 0; i < v->processes; i++) {
        const struct store_process *p = &v->process[i];
        const size_t length = p->number && !store_process_is_helper(p) ? strlen(p->node) : 0;
        if (length && !strncmp(event, p->node, length) && event[length] == '@')
            return true;
    }
    return false;
}

/* The first event of a node that the cause of a stall or the lines of FAILED name. NULL if there is none. */
static const char *node_event(const struct verdict *v)
{
    const struct stall *stall = stalls_failure(v->stalls);
    for (size_t i = 0; stall && i < stall->causes; i++) {
        if (is_of_node(v, stall->cause[i].event))
            return stall->cause[i].event;
    }

    const struct account *a = v->account;
    for (size_t i = 0; i < a->lines && (!i || !*a->line[i].label); i++) {
        if (is_of_node(v, a->line[i].event))
            return a->line[i].event;
    }
    return NULL;
}

const char *reproduce_event(const struct verdict *v)
{
    const struct account *a = v->account;
    if (hangs_event(v->hangs))
        return hangs_event(v->hangs);
    if (!a || !a->failed)
        return "";

    /* A debugger shows nothing useful at the `echo` of a test script. */
    return a->is_by_shell ? node_event(v) ?: a->event : a->event;
}
