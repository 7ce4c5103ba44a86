/* Questions about collected incidents. */
#include <string.h>

#include "incident/incident.h"

const char *const incident_kind_names[INCIDENT_KINDS] = {
    [INCIDENT_START] = "start",
    [INCIDENT_END] = "end",
    [INCIDENT_PAUSE] = "pause",
    [INCIDENT_FAULT] = "fault",
    [INCIDENT_LISTEN] = "listen",
    [INCIDENT_CALL_FAILED] = "call failed",
    [INCIDENT_SLOW_SYNC] = "slow sync",
    [INCIDENT_CONNECTED] = "connected",
    [INCIDENT_CONNECTION_LOST] = "connection lost",
    [INCIDENT_HTTP_ERROR] = "http error",
    [INCIDENT_LOG_LINE] = "log line",
    [INCIDENT_FILE_REMOVED] = "file removed",
    [INCIDENT_FILE_REPLACED] = "file replaced",
    [INCIDENT_FILE_TRUNCATED] = "file truncated",
    [INCIDENT_FILE_OVERWRITTEN] = "file overwritten",
    [INCIDENT_FILE_UNSYNCED] = "file unsynced",
};

bool incident_is_of(const struct incident *i, const char *node)
{
    if (i->kind == INCIDENT_FAULT)
        return fault_has_name(i->text, node);
    return i->process && !strcmp(i->process->node, node);
}

bool incident_is_file_change(const struct incident *i)
{
    return i->kind >= INCIDENT_FILE_REMOVED && i->kind <= INCIDENT_FILE_OVERWRITTEN;
}

bool incident_is_external(const struct incident *i)
{
    switch (i->kind) {
    case INCIDENT_START: return i->process->incarnation > 1;
    case INCIDENT_END: return i->signal != 0;
    case INCIDENT_PAUSE: return true;
    case INCIDENT_FAULT: return i->fault != FAULT_HEAL;
    default: return incident_is_file_change(i);
    }
}

bool incident_is_down(const struct incident *i)
{
    if (i->kind == INCIDENT_FAULT)
        return i->fault == FAULT_KILL || i->fault == FAULT_CRASH;
    return i->kind == INCIDENT_END;
}

const struct incident *incidents_next(const struct incidents *all, const struct incident *previous,
                                      enum incident_kind kind, const char *node)
{
    for (size_t n = previous ? (size_t)(previous - all->item) + 1 : 0; n < all->count; n++) {
        const struct incident *i = &all->item[n];
        if (i->kind == kind && (!node || incident_is_of(i, node)))
            return i;
    }
    return NULL;
}

const struct incident *incidents_trouble(const struct incidents *all, const char *node, uint64_t time)
{
    const struct incident *down = NULL, *other = NULL;
    for (size_t n = 0; n < all->count && all->item[n].at.time <= time; n++) {
        const struct incident *i = &all->item[n];
        if (i->kind > INCIDENT_FAULT || !incident_is_of(i, node))
            continue;
        if (i->kind == INCIDENT_START) /* a fault on several nodes lasts until the last of them restarts */
            down = NULL;
        else if (i->until > time && incident_is_down(i))
            down = i;
        else if (i->until > time)
            other = i;
    }
    return down ? down : other;
}

/* A cut or heal of one node is about all its connections. With several names it is about those between them. */
static bool is_about_pair(const struct incident *i, const char *a, const char *b)
{
    const bool has_a = fault_has_name(i->text, a), has_b = fault_has_name(i->text, b);
    return !i->text[0] || (strchr(i->text, ' ') ? has_a && has_b : has_a || has_b);
}

const struct incident *incidents_cut(const struct incidents *all, const char *a, const char *b, uint64_t time,
                                     uint64_t *until)
{
    const struct incident *cut = NULL, *i = NULL;
    uint64_t healed = INCIDENT_NEVER;
    while (healed == INCIDENT_NEVER && (i = incidents_next(all, i, INCIDENT_FAULT, NULL))) {
        const bool is_cut = i->fault == FAULT_CUT || i->fault == FAULT_CUT_ONE_WAY;
        if ((!is_cut && i->fault != FAULT_HEAL) || !is_about_pair(i, a, b))
            continue;
        if (is_cut && !cut && i->at.time <= time)
            cut = i;
        else if (!is_cut && i->at.time <= time)
            cut = NULL;
        else if (!is_cut)
            healed = i->at.time;
    }
    if (until)
        *until = healed;
    return cut;
}
