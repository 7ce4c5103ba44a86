/* Questions about collected incidents. */
#include <string.h>

#include "log/problem.h"
#include "incident/incident.h"

#define LAST_GUESS UINT64_C(500000000) /* INCIDENT_LAST_WORDS for a line that is not marked as an error */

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
    [INCIDENT_BLOCKED] = "blocked",
    [INCIDENT_INTERRUPTED] = "interrupted",
    [INCIDENT_STILL] = "stood still",
    [INCIDENT_PROGRAM] = "program",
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

const char *incident_port(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon && colon[1] && !colon[1 + strspn(colon + 1, "0123456789")] ? colon : NULL;
}

bool incident_address_fits(const char *address, const char *listening)
{
    const char *port = incident_port(address);
    const char *listening_port = incident_port(listening);
    if (!port || !listening_port || strcmp(port, listening_port) != 0)
        return false;

    const bool is_wildcard = !strncmp(listening, "0.0.0.0:", 8) || !strncmp(listening, "[::]:", 5);
    const bool is_localhost = !strncmp(address, "localhost:", 10) &&
                              (!strncmp(listening, "127.0.0.1:", 10) || !strncmp(listening, "[::1]:", 6));
    return is_wildcard || is_localhost || !strcmp(address, listening);
}

bool incidents_bind_fits(const struct incidents *all, const char *address, const struct incident *bind)
{
    char node[SPOOL_NAME];
    if (host_table_node(&all->hosts, address, node) && !incident_is_of(bind, node))
        return false;
    return incident_address_fits(address, bind->text) || host_table_equal(&all->hosts, address, bind->text);
}

const struct incident *incidents_listener(const struct incidents *all, const char *node, const char *address,
                                          uint64_t time)
{
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_LISTEN, node));) {
        if (i->at.time <= time && i->until > time && incidents_bind_fits(all, address, i))
            return i;
    }
    return NULL;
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

static bool is_same_life(const struct store_process *a, const struct store_process *b)
{
    return a->incarnation == b->incarnation && !strcmp(a->node, b->node);
}

const struct incident *incidents_end_of(const struct incidents *all, const struct store_process *p)
{
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_END, NULL));) {
        if (i->is_supervised ? i->process == p : is_same_life(i->process, p))
            return i;
    }
    return NULL;
}

/* A fatal line is the reason, and later fatal lines are its consequences. Among other lines the last one counts,
 * because the program survived the earlier ones, and because Java prints the root cause last. */
bool incident_is_better_reason(const struct incident *i, const struct incident *best, const struct store_process *p)
{
    const uint64_t within = i->severity >= INCIDENT_ERROR ? INCIDENT_LAST_WORDS : LAST_GUESS;
    const bool is_survived = i->severity < INCIDENT_FATAL && i->last.time > i->at.time + LAST_GUESS;
    const bool is_of_launcher = i->last.time < p->start; /* which went on, and started this program */
    if (i->last.time + within < p->end || is_survived || is_of_launcher)
        return false;
    if (!best)
        return true;

    const bool is_farewell = problem_is_farewell(i->text);
    const struct incident *informative = is_farewell ? best : i;
    if (is_farewell != problem_is_farewell(best->text) && informative->severity >= INCIDENT_ERROR)
        return informative == i;
    if (i->severity != best->severity)
        return i->severity > best->severity;
    if (i->severity == INCIDENT_FATAL && i->last.time < best->last.time + LAST_GUESS)
        return false;
    return i->last.time >= best->last.time;
}

const struct incident *incidents_last_error(const struct incidents *all, const struct store_process *p)
{
    const struct incident *best = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_LOG_LINE, NULL));) {
        if (is_same_life(i->process, p) && incident_is_better_reason(i, best, p))
            best = i;
    }
    return best;
}
