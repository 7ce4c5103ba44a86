#include "explain/reproduce.h"

#include <string.h>

#include "explain/clues.h"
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

/* The event of a node at the end of the first chain of reasons. NULL if there is none. */
static const char *reasons_event(const struct verdict *v, const struct reasons *all)
{
    const char *event = NULL;
    for (const struct reason *r = all->item; r < all->item + all->count; r++) {
        if (r->is_hidden || r->continues || !is_of_node(v, r->event))
            continue;
        if (event)
            return r->explains ? r->event : event;
        event = r->event;
    }
    return event;
}

/* The first event of a node that the cause of a stall, the lines of FAILED or a clue name. NULL if there is none. */
static const char *node_event(const struct verdict *v)
{
    const struct stall *stall = stalls_failure(v->stalls);
    const char *event = stall ? reasons_event(v, &stall->cause) : NULL;
    if (event)
        return event;

    const struct account *a = v->account;
    for (size_t i = 0; i < a->lines && (!i || !a->line[i].section); i++) {
        if (is_of_node(v, a->line[i].event))
            return a->line[i].event;
    }
    for (size_t i = 0; v->clues && !event && i < CLUE_SECTIONS; i++)
        event = reasons_event(v, &v->clues->section[i]);
    return event;
}

const char *reproduce_event(const struct verdict *v)
{
    const struct account *a = v->account;
    if (hangs_event(v->hangs))
        return hangs_event(v->hangs);
    if (!a || !a->failed)
        return "";

    /* A debugger shows nothing useful at the `echo` of a test script. */
    if (!a->is_by_shell)
        return a->event;
    const char *event = node_event(v);
    return event ? event : "";
}
