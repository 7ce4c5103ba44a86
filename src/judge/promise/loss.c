#include "promise/loss.h"

#include <stdlib.h>
#include <string.h>

#include "copies/similar.h"
#include "util/alloc.h"
#include "util/text.h"

const char *loss_kind_id(enum loss_kind kind)
{
    static const char *const ids[LOSS_KINDS] = {[LOSS_UNKNOWN] = "unknown",   [LOSS_NEVER_WRITTEN] = "never-written",
                                                [LOSS_UNSYNCED] = "unsynced", [LOSS_DAMAGED] = "damaged",
                                                [LOSS_DELETED] = "deleted",   [LOSS_ON_DISK] = "on-disk"};
    return ids[kind];
}

static bool is_wiped(const struct copy *c)
{
    return c->is_retired && c->ended.process && store_process_is_helper(c->ended.process);
}

/* A new member never had the copies of the member that it replaces. The operator may delete those, so their end
 * explains a loss only if there never was another copy. */
static bool is_in_scope(const struct loss *l, const struct copy *c)
{
    if (*l->scope)
        return !c->is_retired && !strcmp(l->scope, c->node);
    for (size_t i = 0; is_wiped(c) && i < l->copies.count; i++) {
        if (!is_wiped(&l->copies.copy[i]))
            return false;
    }
    return true;
}

static bool is_node(const char *name, const struct store_process *process, size_t processes)
{
    for (size_t i = 0; i < processes; i++) {
        if (!store_process_is_helper(&process[i]) && !strcmp(process[i].node, name))
            return true;
    }
    return false;
}

/* Sets `last` or `kept`. */
static void ends_find(struct loss *l)
{
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        if (!is_in_scope(l, c))
            continue;
        if (c->end == COPY_KEPT && (!l->kept || c->stored.time > l->kept->stored.time))
            l->kept = c;
        if (c->end != COPY_KEPT && (!l->last || c->ended.time >= l->last->ended.time))
            l->last = c;
    }
    if (l->kept)
        l->last = NULL;
}

/* Whether the files have the same job, such as being the log. A file often gets its name after its content. */
static bool is_same_kind(const struct copy *a, const struct copy *b)
{
    const uint64_t first = similar_path_key(a->first_path, a->node);
    const uint64_t last = similar_path_key(a->path, a->node);
    const uint64_t other_first = similar_path_key(b->first_path, b->node);
    const uint64_t other_last = similar_path_key(b->path, b->node);
    return first == other_first || first == other_last || last == other_first || last == other_last;
}

/* The first copy in that kind of file. The value reaches a log before it reaches a database. */
static const struct copy *first_of_kind(const struct copies *all, const struct copy *c)
{
    const struct copy *first = all->copy;
    while (!is_same_kind(first, c))
        first++;
    return first;
}

/* Whether the node wrote the value again after the fault: to that kind of file, or to one that comes after it. */
static bool is_repaired(const struct copies *all, const struct copy *harmed)
{
    for (const struct copy *c = all->copy; c < all->copy + all->count; c++) {
        const bool is_later = c->latest.time > harmed->fault.time && !strcmp(c->node, harmed->node);
        if (is_later && first_of_kind(all, c) >= first_of_kind(all, harmed))
            return true;
    }
    return false;
}

bool loss_is_by_fault(const struct copy *c)
{
    return c->end == COPY_DISCARDED || c->end == COPY_NAME_UNDONE || c->end == COPY_DAMAGED || c->follows_fault;
}

/* A power failure changes most files that are in use, so that alone is no harm to a copy. */
static bool is_harmed(const struct loss *l, const struct copy *c)
{
    const bool is_damage = c->fault.kind == COPIES_FLIP || c->fault.kind == COPIES_TRUNCATION;
    return (loss_is_by_fault(c) || is_damage) && !is_repaired(&l->copies, c);
}

/* Whether its node still has the value in a later kind of file, as when a log's entry has been applied. */
static bool is_superseded(const struct copies *all, const struct copy *harmed)
{
    for (const struct copy *c = all->copy; c < all->copy + all->count; c++) {
        const bool is_kept_there = c->end == COPY_KEPT && !strcmp(c->node, harmed->node);
        if (is_kept_there && first_of_kind(all, c) > first_of_kind(all, harmed))
            return true;
    }
    return false;
}

/* Of several harmed copies, those in the scope come first, then those that their node still needed, and then those
 * that their fault ended. */
static int harm_rank(const struct loss *l, const struct copy *c)
{
    return 4 * is_in_scope(l, c) + 2 * !is_superseded(&l->copies, c) + loss_is_by_fault(c);
}

static void harmed_find(struct loss *l)
{
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        /* Harm on a peer does not explain why this node withholds a value that it has. */
        if (!is_harmed(l, c) || (!is_in_scope(l, c) && !l->last))
            continue;
        const int better = l->harmed ? harm_rank(l, c) - harm_rank(l, l->harmed) : 1;
        if (better > 0 || (better == 0 && c->fault.time < l->harmed->fault.time))
            l->harmed = c;
    }
}

/* The first kill or power failure of the node from this time on. */
static const struct copies_fault *stop_after(const struct copies *all, const char *node, uint64_t time)
{
    for (const struct copies_fault *f = all->fault; node && f < all->fault + all->faults; f++) {
        if (!f->path && f->time >= time && !strcmp(f->node, node))
            return f;
    }
    return NULL;
}

/* The latest damage before this time, on this node if it had any. */
static const struct copies_fault *damage_before(const struct copies *all, const char *node, uint64_t time)
{
    const struct copies_fault *found = NULL;
    for (const struct copies_fault *f = all->fault; f < all->fault + all->faults && f->time <= time; f++) {
        if (f->path && (!found || !strcmp(f->node, node) || strcmp(found->node, node) != 0))
            found = f;
    }
    return found;
}

/* Whether the value reaches this kind of file only after all those that still have it in the scope. */
static bool is_beyond_kept(const struct loss *l, const struct copy *lacking)
{
    const struct copies *all = &l->copies;
    for (const struct copy *c = all->copy; c < all->copy + all->count; c++) {
        if (c->end == COPY_KEPT && is_in_scope(l, c) && first_of_kind(all, c) >= first_of_kind(all, lacking))
            return false;
    }
    return true;
}

/* The copies that are left may be in a log that the server no longer reads. So look for the copy that is lacking. */
static void lack_find(struct loss *l)
{
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        const bool is_ended = c->end != COPY_KEPT && c->end != COPY_MISSING;
        const bool is_candidate = is_in_scope(l, c) ? is_ended : c->end == COPY_KEPT;
        if (!is_candidate || !is_beyond_kept(l, c))
            continue;
        if (!is_in_scope(l, c))
            l->elsewhere = l->elsewhere ? l->elsewhere : c;
        else if (!l->dropped || c->ended.time >= l->dropped->ended.time)
            l->dropped = c;
    }
    if (l->dropped)
        l->elsewhere = NULL;
}

/* The latest action that had begun and not ended. An action without a result counts for a second. */
static void action_find(struct loss *l, const struct workload_log *log, uint64_t time)
{
    const uint64_t unended = UINT64_C(1000000000);
    for (size_t i = log->events; i-- > 0 && !*l->action;) {
        const struct workload_event *begun = &log->event[i];
        if (begun->line.verb != WORKLOAD_ACTION || begun->time > time)
            continue;
        const struct workload_event *result = begun + 1;
        const struct workload_event *end = log->event + log->events;
        while (result < end && strcmp(result->line.name, begun->line.name) != 0)
            result++;
        const bool has_result =
            result < end && (result->line.verb == WORKLOAD_DONE || result->line.verb == WORKLOAD_FAILED);
        if (time <= (has_result ? result->time : begun->time + unended))
            text_copy(begun->line.name, l->action, sizeof l->action);
    }
}

bool loss_is_of_new_member(const struct loss *l)
{
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        if (c->is_retired && !strcmp(l->scope, c->node))
            return true;
    }
    return false;
}

static void conclude_unwritten(struct loss *l)
{
    if (l->copies.doubt)
        return;
    l->kind = LOSS_NEVER_WRITTEN;
    l->evidence = CLAIM_SEEN;
    l->node = *l->scope ? l->scope : l->copies.acknowledger;
    if (l->acknowledged && !loss_is_of_new_member(l))
        l->suspect = stop_after(&l->copies, l->node, l->acknowledged);
    l->has_power_failure = l->suspect && l->suspect->kind == COPIES_POWER_FAILURE;
}

static void conclude_written(struct loss *l, const struct workload_log *log)
{
    /* With a shared mapping, the last write or the last change may be one that nobody saw. */
    const struct copy *c = l->last ? l->last : l->kept;
    if (c->is_mapped || c->end == COPY_MISSING || (l->last && l->copies.doubt))
        return;

    harmed_find(l);
    if (l->kept)
        lack_find(l);
    const struct copy *ended = l->last ? l->last : l->dropped;
    if (ended && ended->ended.process)
        action_find(l, log, ended->ended.time);
    l->node = (ended ? ended : l->harmed ? l->harmed : c)->node;
    if (l->harmed) {
        l->has_power_failure = l->harmed->fault.kind == COPIES_POWER_FAILURE;
        l->kind = l->has_power_failure ? LOSS_UNSYNCED : LOSS_DAMAGED;
        l->evidence = ended && loss_is_by_fault(ended) ? CLAIM_SEEN : CLAIM_POSSIBLE;
        return;
    }

    const bool is_deleted = l->last || (l->dropped && l->dropped->directory);
    l->kind = is_deleted ? LOSS_DELETED : LOSS_ON_DISK;
    l->evidence = is_deleted ? CLAIM_SEEN : CLAIM_POSSIBLE;
    l->suspect = damage_before(&l->copies, l->node, ended ? ended->ended.time : UINT64_MAX);
    if (l->elsewhere && !l->suspect)
        l->suspect = stop_after(&l->copies, c->node, c->stored.time);
}

/* A fault has no event of its node, so the replay stops at the write that the fault undid. */
static void stop_choose(struct loss *l)
{
    const struct copy *c = l->last ? l->last : l->dropped ? l->dropped : l->harmed;
    struct copies_event at = l->copies.acknowledgement;
    if (c)
        at = c->ended.process ? c->ended : c->stored;
    if (l->kind != LOSS_UNKNOWN && at.process)
        event_name(at.process, at.sequence, l->stop, sizeof l->stop);
}

struct loss *loss_read(const struct run *run, const struct workload_log *log, const char *key)
{
    const struct workload_event *broken = log->broken;
    if (!broken || !*broken->line.data)
        return NULL;

    struct loss *l = xcalloc(1, sizeof *l);
    l->begin = store_processes_begin(run->process, run->processes);
    l->directory = store_fact_text(run->store, "directory");
    text_copy(broken->line.data, l->value, sizeof l->value);
    if (is_node(broken->line.node, run->process, run->processes))
        text_copy(broken->line.node, l->scope, sizeof l->scope);
    if (broken->line.has_age && broken->line.age < broken->time - l->begin)
        l->acknowledged = broken->time - broken->line.age;

    l->reported = broken->time;
    l->key = key;
    const struct copies_query query = {l->value, broken->process, broken->time, l->acknowledged, l->key};
    if (!copies_read(&l->copies, run, &query, &(struct drd_error){0})) {
        loss_free(l);
        return NULL;
    }
    if (l->copies.acknowledger)
        l->acknowledged = l->copies.acknowledgement.time;

    /* If the named node and all others have lost the value, the last copy of the whole cluster matters. */
    bool is_left = false;
    for (size_t i = 0; i < l->copies.count; i++)
        is_left |= l->copies.copy[i].end == COPY_KEPT;
    if (!is_left && l->copies.count)
        *l->scope = '\0';

    ends_find(l);
    if (l->last || l->kept)
        conclude_written(l, log);
    else
        conclude_unwritten(l);
    stop_choose(l);
    return l;
}

bool loss_value_is_cut(const struct loss *l)
{
    return l && strlen(l->value) == sizeof l->value - 1;
}

uint64_t loss_time(const struct loss *l)
{
    return l->last ? l->last->ended.time : l->dropped ? l->dropped->ended.time : 0;
}

bool loss_is_in_log(const struct loss *l, const struct copy *c, uint64_t committed)
{
    return is_same_kind(l->copies.copy, c) && l->copies.copy->stored.time <= committed;
}

const struct copy *loss_copy_beside_log(const struct loss *l, const char *node, uint64_t committed, uint64_t time)
{
    for (size_t i = l->copies.count; i-- > 0;) {
        const struct copy *c = &l->copies.copy[i];
        const bool is_there = c->stored.time <= time && (c->end == COPY_KEPT || c->ended.time >= time);
        if (is_there && text_is(c->node, node) && !loss_is_in_log(l, c, committed))
            return c;
    }
    return NULL;
}

void loss_free(struct loss *l)
{
    if (!l)
        return;
    copies_fini(&l->copies);
    free(l->directory);
    free(l);
}
