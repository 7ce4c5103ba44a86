#include "reasons/activity_reasons.h"

#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "trace/numbers.h"
#include "util/text.h"

#define CLOCK_SLACK UINT64_C(10000000) /* ns: the time of an event may be a few ms old */
#define STEPS_MOST 4
#define SUSPECTS_MOST 3

static const char *name_of(const struct store_process *p)
{
    return p ? p->node : NULL;
}

static void describe_end(const struct incident *i, struct reason *r)
{
    if (i->kind == INCIDENT_FAULT) {
        r->kind = i->fault == FAULT_CRASH ? REASON_POWER_FAILURE : REASON_KILLED;
    } else if (i->signal) {
        r->kind = REASON_KILLED;
        r->signal = (uint64_t)i->signal;
    } else if (i->status == -1) {
        r->kind = REASON_ENDED;
    } else if (WIFSIGNALED(i->status)) {
        r->kind = REASON_DIED;
        r->signal = (uint64_t)WTERMSIG(i->status);
    } else {
        r->kind = i->was_told_to_stop ? REASON_TOLD_TO_STOP : REASON_EXITED;
        r->status = (uint64_t)WEXITSTATUS(i->status);
    }
}

static void describe_failure(enum activity_state state, const struct incident *i, struct reason *r)
{
    static const enum reason_kind kinds[ACTIVITY_STATES] = {[ACTIVITY_NO_DESCRIPTORS] = REASON_NO_DESCRIPTORS,
                                                            [ACTIVITY_CANNOT_BIND] = REASON_BIND_FAILED,
                                                            [ACTIVITY_CANNOT_WRITE] = REASON_WRITE_FAILED,
                                                            [ACTIVITY_FAILING] = REASON_CALL_FAILED};
    r->kind = i->call == SYS_flock && state == ACTIVITY_FAILING ? REASON_LOCK_FAILED : kinds[state];
    r->call = i->call == SYS_accept4 ? "accept" : trace_code_name(i->call);
    if (r->kind == REASON_WRITE_FAILED && (i->call == SYS_mkdir || i->call == SYS_mkdirat))
        r->detail = "create the directory";
    r->text = i->text;
    r->peer = name_of(i->other);
    r->count = i->count;
    r->error = (uint64_t)i->error;
}

static void describe_block(const struct incidents *all, const struct incident *i, struct reason *r)
{
    static const enum reason_kind kinds[] = {[INCIDENT_ON_FILE] = REASON_BLOCKED,
                                             [INCIDENT_ON_LOCK] = REASON_BLOCKED_ON_LOCK,
                                             [INCIDENT_ON_PIPE] = REASON_BLOCKED_ON_PIPE,
                                             [INCIDENT_ON_CONNECTION] = REASON_BLOCKED_ON_PEER};
    if (i->kind == INCIDENT_INTERRUPTED) {
        r->kind = REASON_BUSY;
        r->duration = i->last.time - i->at.time;
        return;
    }

    r->duration = MIN(i->until, all->end) - i->at.time;
    if (i->call < 0) {
        r->kind = REASON_COMPUTED;
        r->count = MIN(100, i->duration * 100 / (i->until - i->at.time));
        return;
    }
    r->kind = i->call == SYS_nanosleep || i->call == SYS_clock_nanosleep ? REASON_SLEEPING : kinds[i->target];
    r->call = trace_code_name(i->call);
    r->text = i->text;
    r->detail = i->detail;
    r->peer = name_of(i->other);
}

static struct reason reason_of(const struct incidents *all, const struct activity *a)
{
    const struct incident *i = a->incident;
    struct reason r = {.kind = REASON_NOT_RUNNING, .node = a->node};
    r.is_injected = a->state == ACTIVITY_DOWN || a->state == ACTIVITY_PAUSED;
    if (!i)
        return r;

    r.at = i->at;
    r.from = i->at.time;
    r.until = i->until < all->end ? i->until : 0;
    r.source = i->kind == INCIDENT_FAULT ? NULL : i; /* a fault may name several nodes */
    switch (a->state) {
    case ACTIVITY_DOWN: describe_end(i, &r); break;
    case ACTIVITY_PAUSED: r.kind = REASON_PAUSED; break;
    case ACTIVITY_BLOCKED:
    case ACTIVITY_COMPUTING: describe_block(all, i, &r); break;
    case ACTIVITY_SYNCING:
        r.kind = REASON_SLOW_SYNC;
        r.at = i->longest;
        r.from = i->longest.time - MIN(i->longest.time, i->duration);
        r.duration = i->duration;
        r.text = i->text;
        break;
    default: describe_failure(a->state, i, &r); break;
    }
    return r;
}

void activity_add_disk_fault(struct reasons *out, const struct incidents *all, const char *node, uint64_t time)
{
    for (const struct incident *f = NULL; (f = incidents_next(all, f, INCIDENT_FAULT, node));) {
        if (f->fault != FAULT_DISK || f->at.time > time + CLOCK_SLACK || f->until < time)
            continue;
        reasons_add(out, (struct reason){.kind = REASON_DISK_FAULT,
                                         .explains = out->count,
                                         .at = f->at,
                                         .from = f->at.time,
                                         .text = f->detail,
                                         .source = f,
                                         .is_injected = true,
                                         .is_hidden = reasons_report(out, f)});
        return;
    }
}

void activity_add(struct reasons *out, const struct incidents *all, const struct activity *a)
{
    struct reason r = reason_of(all, a);
    r.is_hidden = reasons_report(out, r.source);
    reasons_add(out, r);

    const bool has_failed = r.kind == REASON_DIED || (r.kind == REASON_EXITED && r.status);
    const struct incident *error = has_failed ? incidents_last_error(all, a->incident->process) : NULL;
    if (error && !r.is_hidden)
        reasons_add(out, (struct reason){.kind = REASON_LAST_ERROR,
                                         .explains = out->count,
                                         .at = error->last,
                                         .text = error->text,
                                         .continues = true});
    if (a->state == ACTIVITY_CANNOT_WRITE || a->state == ACTIVITY_SYNCING)
        activity_add_disk_fault(out, all, a->node, r.from);
}

bool activity_follow(struct reasons *out, const struct incidents *all, const char *node, struct activity_period period,
                     size_t explains)
{
    size_t steps = 0;
    for (; node && steps < STEPS_MOST; steps++) {
        const struct activity a = activity_find(all, node, period, ACTIVITY_ANY);
        if (!a.state)
            break;
        if (reasons_report(out, a.incident)) /* another node has led here, or this is a cycle */
            return true;

        const size_t first = out->count;
        activity_add(out, all, &a);
        out->item[first].explains = explains;
        explains = first + 1;
        node = name_of(activity_holder(&a));
        period.onset = 0;
    }
    return steps > 0;
}

/* ---- programs that appear at the onset ---- */

/* Scripts run these all the time, and they change nothing that a server depends on. */
static bool is_harmless(const char *program)
{
    static const char names[] =
        " drd sh dash bash env timeout sleep date cat echo printf grep egrep sed awk gawk mawk cut tr"
        " head tail sort uniq wc seq expr test [ true false basename dirname ls jq tee xargs"
        " base64 mktemp mkdir touch stat find od ps pgrep kill pkill id uname diff cmp ";
    const size_t length = strlen(program);
    for (const char *p = names; length && (p = strstr(p + 1, program));) {
        if (p[-1] == ' ' && p[length] == ' ')
            return true;
    }
    return false;
}

/* A client is more often the first to notice a stall than its cause. */
static bool is_client(const struct incidents *all, const struct store_process *p)
{
    for (const struct incident *i = all->item; i < all->item + all->count; i++) {
        const bool dials = i->kind == INCIDENT_CONNECTED || (i->kind == INCIDENT_CALL_FAILED && i->call == SYS_connect);
        if (dials && i->process->exe && !strcmp(i->process->exe, p->exe))
            return true;
    }
    return false;
}

void activity_add_suspects(struct reasons *out, const struct incidents *all, uint64_t from, uint64_t to)
{
    size_t count = 0;
    for (const struct incident *i = NULL;
         count < SUSPECTS_MOST && (i = incidents_next(all, i, INCIDENT_PROGRAM, NULL));) {
        const bool is_in_time = i->at.time >= from && i->at.time <= to;
        if (!is_in_time || i->is_server || is_harmless(text_base_name(i->process->exe)) || is_client(all, i->process))
            continue;
        reasons_add(
            out, (struct reason){
                     .kind = REASON_NEW_PROGRAM, .at = i->at, .from = i->at.time, .text = i->text, .is_likely = true});
        count++;
    }
}
