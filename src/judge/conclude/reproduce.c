#include "conclude/reproduce.h"

#include <string.h>

#include "account/account.h"
#include "cause/safety.h"
#include "clues/clues.h"
#include "hang/hang.h"
#include "promise/promise.h"
#include "replay/replay.h"
#include "stall/stall.h"
#include "store/redact.h"
#include "verdict/verdict.h"

bool event_is_of_node(const struct verdict *v, const char *event)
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
        if (r->is_hidden || r->continues || !event_is_of_node(v, r->event))
            continue;
        if (event)
            return r->explains ? r->event : event;
        event = r->event;
    }
    return event;
}

/* The first event of a node among the failures of the account. NULL if there is none. */
static const char *account_event(const struct verdict *v)
{
    const struct account *a = v->account;
    if (event_is_of_node(v, a->event))
        return a->event;
    for (size_t i = 0; i < a->endings; i++) {
        if (event_is_of_node(v, a->ending[i].event))
            return a->ending[i].event;
    }
    for (size_t i = 0; i < a->other_tests; i++) {
        if (event_is_of_node(v, a->other_test[i].event))
            return a->other_test[i].event;
    }
    return event_is_of_node(v, a->disk_event) ? a->disk_event : NULL;
}

/* The first event of a node that the cause of a stall, the account or a linked clue name. NULL if there is none. */
static const char *node_event(const struct verdict *v)
{
    const struct stall *stall = stalls_failure(v->stalls);
    const char *event = stall ? reasons_event(v, &stall->cause) : NULL;
    if (!event)
        event = account_event(v);
    if (!event && v->clues)
        event = reasons_event(v, &v->clues->section[CLUE_CAUSE]);
    return event;
}

const char *reproduce_event(const struct verdict *v)
{
    const struct account *a = v->account;
    if (v->promise && *v->promise->stop)
        return v->promise->stop;
    if (hangs_event(v->hangs))
        return hangs_event(v->hangs);
    if (!a || !a->failed)
        return "";

    /* A debugger shows nothing useful at the `echo` of a test script. */
    if (!a->is_by_shell && !(v->promise && v->promise->is_about_progress))
        return a->event;
    const char *event = node_event(v);
    return event ? event : "";
}

static uint32_t process_of_interest(const struct verdict *v)
{
    struct raft_witness at;
    if (verdict_stop(v, &at))
        return at.process;
    return v->account->item ? v->account->item->process : v->account->failure->command.process;
}

bool reproduce_is_possible(const struct verdict *v, struct store *s, struct drd_error *obstacle)
{
    struct drd_error ignored = {0};
    if (v->autopsy || redact_is(s))
        return false;

    struct drd_error *e = obstacle ? obstacle : &ignored;
    const uint32_t failed = process_of_interest(v);
    if (!replay_is_possible(run_of(s, NULL), failed, e))
        return false;

    /* If a script failed, the debugger stops in a node. The shell may be here although the node's program is not. */
    const char *event = reproduce_event(v);
    uint32_t stopped = failed;
    uint64_t sequence;
    if (!*event || !event_find(s, event, &stopped, &sequence, &ignored) || stopped == failed)
        return true;
    return replay_is_possible(run_of(s, NULL), stopped, e);
}

bool reproduce_can_stop_at(const char *path, const char *event)
{
    struct drd_error ignored = {0};
    RUN_SCOPED *run = run_open(path, NULL);
    uint32_t number = 1; /* the command */
    uint64_t sequence;
    bool can = run;
    if (can && *event)
        can = event_find(run->store, event, &number, &sequence, &ignored);
    can = can && replay_is_possible(run, number, &ignored);
    return can;
}
