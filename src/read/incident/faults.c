/* Injected faults and their repair. */
#include <stdio.h>
#include <string.h>

#include "incident/collector.h"

/* Whether all of `some` are among `all`. */
static bool are_among(const char *some, const char *all)
{
    for (char node[FAULT_NAME]; fault_next_name(&some, node, sizeof node);) {
        if (!fault_has_name(all, node))
            return false;
    }
    return true;
}

/* `heal A B` undoes the cut between A and B, which is only a part of `cut A`. */
static bool heals(const char *healed, const char *cut)
{
    return are_among(healed, cut) || (strchr(cut, ' ') && are_among(cut, healed));
}

static bool repairs(const struct fault *f, const struct incident *i)
{
    switch (f->kind) {
    case FAULT_HEAL: return (i->fault == FAULT_CUT || i->fault == FAULT_CUT_ONE_WAY) && heals(f->names, i->text);
    case FAULT_RESUME: return i->fault == FAULT_PAUSE && (are_among(i->text, f->names) || are_among(f->names, i->text));
    case FAULT_KILL:
    case FAULT_CRASH: return i->fault == FAULT_PAUSE && are_among(i->text, f->names);
    case FAULT_DISK:
        return i->fault == FAULT_DISK && !strcmp(f->names, i->text) &&
               (f->disk == FAULT_DISK_WELL || f->disk == i->disk);
    case FAULT_SKEW: return i->fault == FAULT_SKEW && !strcmp(f->names, i->text);
    case FAULT_LOSE:
    case FAULT_DUPLICATE:
    case FAULT_DELAY:
    case FAULT_LATE: return i->fault == f->kind;
    default: return false;
    }
}

/* A repair is no incident, even if nothing was broken. A restart has its INCIDENT_START. A heal is kept, because it
 * can undo a part of a cut. */
static bool is_repair(const struct fault *f)
{
    switch (f->kind) {
    case FAULT_RESUME:
    case FAULT_RESTART: return true;
    case FAULT_DISK: return f->disk == FAULT_DISK_WELL;
    case FAULT_SKEW:
    case FAULT_LOSE:
    case FAULT_DUPLICATE:
    case FAULT_LATE: return f->value == 0;
    default: return false;
    }
}

static bool needs_no_repair(enum fault_kind kind)
{
    const bool is_of_operator = kind == FAULT_OPERATE || kind == FAULT_RENEW;
    return is_of_operator || kind == FAULT_RESET || kind == FAULT_JUMP || kind == FAULT_HEAL || kind == FAULT_DAMAGE;
}

static void take_down(struct collector *c, const struct fault *f, const struct flow_at *at)
{
    const char *names = f->names;
    if (f->kind == FAULT_KILL)
        teardown_see_stop(c, at->time);
    for (char node[FAULT_NAME]; f->kind == FAULT_CRASH && fault_next_name(&names, node, sizeof node);)
        files_lose_power(c, node, at);

    for (struct life *life = c->life; life < c->life + c->lives; life++) {
        const bool is_named = life->has_started && fault_has_name(f->names, life->first->node);
        if (is_named && !collector_is_gone(c, life->main, at->time))
            life->is_faulted = true;
    }
}

void faults_see(struct collector *c, const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    char words[FAULT_TEXT];
    struct fault f;
    if (!fault_of_event(&f, event, words))
        f = (struct fault){.kind = FAULT_KINDS};

    struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_FAULT, n)); n++) {
        if (i->until == INCIDENT_NEVER && repairs(&f, i))
            i->until = at.time;
    }
    if (is_repair(&f))
        return;

    if (f.kind == FAULT_KILL || f.kind == FAULT_CRASH)
        take_down(c, &f, &at);
    c->disturbed = at.time;
    if (f.kind == FAULT_OPERATE || f.kind == FAULT_RENEW)
        c->is_replacing = f.kind == FAULT_OPERATE && f.value == ACTION_REPLACE;
    c->has_disk_fault |= f.kind == FAULT_DISK;

    i = records_add(c, INCIDENT_FAULT, NULL, &at);
    i->fault = f.kind;
    i->disk = f.disk;
    i->shape = map_pair_key(f.kind, f.kind == FAULT_OPERATE ? (uint64_t)f.value : f.disk);
    if (f.kind == FAULT_DISK && f.disk == FAULT_DISK_SLOW)
        i->duration = (uint64_t)f.value;
    if (f.kind == FAULT_DISK && f.disk == FAULT_DISK_FAIL)
        i->error = (int)f.value;
    if (needs_no_repair(f.kind))
        i->until = at.time;
    snprintf(i->text, sizeof i->text, "%s", f.names);
    snprintf(i->detail, sizeof i->detail, "%.*s", (int)sizeof i->detail - 1, words);
}

const struct incident *faults_of_disk(const struct collector *c, const struct store_process *p, enum fault_disk disk)
{
    const struct incident *i;
    for (size_t n = 0; c->has_disk_fault && (i = records_at(c, INCIDENT_FAULT, n)); n++) {
        if (i->fault == FAULT_DISK && i->disk == disk && i->until == INCIDENT_NEVER && incident_is_of(i, p->node))
            return i;
    }
    return NULL;
}

static bool all_run(const struct collector *c, const char *names)
{
    for (const struct life *life = c->life; life < c->life + c->lives; life++) {
        if (life->is_faulted && !life->is_replaced && fault_has_name(names, life->first->node))
            return false;
    }
    return true;
}

void faults_see_restart(struct collector *c, uint64_t time)
{
    struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_FAULT, n)); n++) {
        if (i->until == INCIDENT_NEVER && incident_is_down(i) && all_run(c, i->text))
            i->until = time;
    }
}
