/* Chooses the processes whose waits are read, and names a run by its deadlock. */
#include "hang/hang.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "cause/cause.h"
#include "cause/inside.h"
#include "hang/last_panic.h"
#include "hang/leak.h"
#include "incident/incident.h"
#include "program/rust.h"
#include "replay/allowance.h"
#include "stall/stall.h"
#include "stall/span.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"
#include "waits/java_dump.h"

#define SECOND 1000000000u
#define TEARDOWN_MOST (3ull * SECOND) /* from the signal of a timeout to the end of the command */
#define REPORT_MOST (SECOND / 20)     /* from the end of a wait to the report of its failure */
#define PAUSE_SHARE 20                /* A pause of this fraction of a run may be a wait for a node. */

struct search {
    struct conclusion *c;
    const struct run *run;
    struct hangs *all;
    const struct failure_item *item;
    const struct failure_leak *leak;  /* The failure is this report of leaked goroutines; or NULL. */
    bool has_hung;                    /* the command was ended from outside */
    bool is_asleep;                   /* Go's runtime reported that the process of `item` cannot go on */
    bool is_timeout;                  /* one of these, or the error message names a timeout */
    bool is_explained;                /* A stall with another cause explains the failure. */
    bool wants_reporter, wants_nodes; /* to be inspected although nothing points to a hang */
    bool is_shown;                    /* The waits are wanted for an explanation. */
    bool shows_stall;                 /* The first screen has the waits of all processes. */
    struct stall *stall;
    const struct store_process *stuck; /* The first screen shows where it waits; may be NULL. */
    uint64_t time;                     /* ns: the moment that is shown */
    struct allowance allowance;
};

/* ---- which processes, and when ---- */

/* Whether the reporter is inspected at the call that failed the test. A leak is about what the cleanup left behind. */
static bool is_at_call(const struct search *s)
{
    return s->c->moment.source == MOMENT_CALL && !s->has_hung && !s->leak;
}

static uint64_t moment_of(const struct search *s)
{
    const struct conclusion *c = s->c;
    uint64_t time = c->end;
    if (s->has_hung)
        return MAX(time, store_processes_begin(s->run->process, s->run->processes) + c->failure.duration);
    if (is_at_call(s))
        time = c->moment.at.time;
    else if (s->item && conclusion_is_red(c))
        stream_time(s->run->store, s->item->process, s->item->event, &time, NULL);
    return s->stall ? MIN(time, s->stall->period.to) : time;
}

/* These only wait for the programs that they run. */
static bool is_runner(const struct store_process *p)
{
    static const char *const names[] = {"sh",    "dash",      "bash",  "zsh",   "busybox",       "timeout",
                                        "sleep", "go",        "cargo", "ctest", "cargo-nextest", "make",
                                        "ninja", "gotestsum", "drd",   NULL};
    return text_is_any(text_base_name(p->exe), names);
}

/* The end of a killed process is that of its last event, which may be long before the kill. */
static bool was_alive(const struct search *s, size_t index)
{
    const struct store_process *p = &s->run->process[index];
    if (!p->number || !p->events || p->start > s->time)
        return false;
    for (const struct store_process *q = p + 1; q < s->run->process + s->run->processes; q++) {
        bool is_restart = !strcmp(q->node, p->node) && q->incarnation > p->incarnation && q->start <= s->time;
        if (is_restart || (q->same_pid && q->parent == p->number))
            return false;
    }

    /* A server that was stopped earlier has not waited since then. */
    const struct incidents *incidents = conclusion_incidents(s->c, s->run);
    const struct incident *trouble = incidents_trouble(incidents, p->node, s->time);
    uint64_t teardown = s->has_hung ? TEARDOWN_MOST : 0;
    bool is_paused = trouble && (trouble->kind == INCIDENT_PAUSE ||
                                 (trouble->kind == INCIDENT_FAULT && trouble->fault == FAULT_PAUSE));
    if (is_paused || (trouble && incident_is_down(trouble) && trouble->at.time + teardown < s->time))
        return false;

    if (java_is_program(p->exe) && p->end + teardown >= s->time) /* A JVM handles SIGTERM, and exits by itself. */
        return true;

    int status = s->c->failure.endings.status[index];
    return p->end >= s->time || status == -1 || (WIFSIGNALED(status) && !trace_is_crash(status)) ||
           (s->has_hung && s->c->failure.endings.sent[index]);
}

/* Maven and Gradle run the tests in another JVM, and only wait for it. */
static bool has_forked_jvm(const struct search *s, size_t index)
{
    const struct run *run = s->run;
    const struct store_process *p = &run->process[index];
    for (size_t i = index + 1; java_is_program(p->exe) && i < run->processes; i++) {
        const struct store_process *q = &run->process[i];
        if (!java_is_program(q->exe) || !store_process_is_helper(q) || !was_alive(s, i))
            continue;
        while (q && q->parent > p->number && q->parent < q->number)
            q = store_process_find(run->process, run->processes, q->parent);
        if (q && q->parent == p->number)
            return true;
    }
    return false;
}

/* Whether the timeout was a wait for this process. */
static bool is_awaited(const struct search *s, const struct store_process *p, bool is_reporter)
{
    const bool is_command = p->number == s->c->failure.command.process;
    const bool is_hung_helper = s->has_hung && store_process_is_helper(p);
    return s->is_timeout && (is_reporter || is_command || *s->c->world_end || is_hung_helper);
}

/* Where to stop: at the moment, or at the signal that ends the process. False: it is not worth a replay. */
static bool stop_choose(const struct search *s, const struct store_process *p, bool is_reporter, struct waits *w)
{
    *w = (struct waits){.process = p->number, .time = s->time};
    struct trace_event event;
    struct stream *st = stream_open(s->run->store, p->number, NULL);
    bool has_threads = false;
    int32_t last_call = -1;
    uint64_t last_time = 0;
    uint64_t end = is_reporter && !s->has_hung ? s->item->event : p->events;
    if (is_at_call(s) && p->number == s->c->moment.at.process)
        end = s->c->moment.at.sequence;
    while (st && stream_next(st, &event, NULL) == 1 && event.sequence < end) {
        bool is_ending = event.code == TRACE_SIGNAL && (event.field[0] == SIGTERM || event.field[0] == SIGQUIT);
        if (is_ending || event.time > s->time)
            end = event.sequence;
        if (is_ending)
            w->time = MIN(w->time, event.time);
        last_time = event.sequence < end ? event.time : last_time;
        has_threads |= event.thread != 0;
        last_call = event.call >= 0 ? event.call : last_call;
    }
    stream_close(st);
    w->event = end;

    /* A call that never returned has no event, so the stream does not show what a single thread waits for. */
    const bool may_be_the_hang = is_awaited(s, p, is_reporter) && !text_starts(p->exe ? p->exe : "", "/usr/bin/");
    const bool is_stuck_in_call = p == s->stuck && last_time + SECOND < s->time;
    return end && (has_threads || last_call == SYS_futex || may_be_the_hang || is_stuck_in_call);
}

/* A stored result that was cut short is replaced, if a replay gets at least as far. */
static bool waits_complete(struct search *s, struct hang *h, bool is_reporter, struct drd_error *e)
{
    const struct run *run = s->run;
    struct waits fresh;
    if (!stop_choose(s, h->process, is_reporter, &fresh))
        return true;
    if (is_reporter && !s->has_hung)
        panics_last_wait(s->c, run, s->item, &fresh.event, &fresh.time);
    if (s->leak && is_reporter) {
        fresh.is_leak = true;
        fresh.reported = s->leak->goroutine;
        fresh.reports = s->leak->goroutines;
    }
    fresh.is_unsuspected = !is_reporter && !s->is_timeout && !s->stall && !s->shows_stall;
    if (allowance_is_spent(&s->allowance, 0))
        return true;

    const bool is_done = waits_inspect(&fresh, run, &s->allowance, e);
    if (is_done && (fresh.waiters || !*fresh.note || !h->waits.process)) {
        waits_fini(&h->waits);
        h->waits = fresh;
    } else {
        waits_fini(&fresh);
    }
    return is_done;
}

static bool hang_add(struct search *s, const struct store_process *p, bool may_replay, struct drd_error *e)
{
    const struct run *run = s->run;
    bool is_reporter = s->item && s->item->process == p->number;
    struct hang *h = &s->all->item[s->all->count];
    *h = (struct hang){.process = p};
    bool is_stored = waits_load(&h->waits, run->store, p->number);
    if (is_stored && may_replay && is_at_call(s) && h->waits.time > s->c->moment.at.time + SECOND / 1000) {
        waits_fini(&h->waits); /* An earlier release looked after the cleanup. */
        h->waits = (struct waits){0};
        is_stored = false;
    }
    const bool is_whole = is_stored && !*h->waits.note && (h->waits.is_leak || !s->leak || !is_reporter);
    const bool is_complete = is_whole && !waits_can_improve(run->store, p->number);
    if (java_is_program(p->exe)) { /* A replay would show only the JVM's own frames. */
        if (!is_stored && may_replay && s->has_hung) {
            h->waits = (struct waits){.process = p->number, .time = s->time};
            java_dump_read(&h->waits, run->store);
        } else if (!is_stored && may_replay && is_at_call(s) && s->c->moment.at.process == p->number) {
            struct waits noted = {.process = p->number, .time = s->time};
            if (java_noted_dump_read(&noted, run->store, s->c->moment.at.sequence))
                h->waits = noted;
        }
    } else if (!is_complete && may_replay && !waits_complete(s, h, is_reporter, e)) {
        waits_fini(&h->waits);
        return false;
    }
    if (!h->waits.process)
        return true;

    h->is_awaited = is_awaited(s, p, is_reporter);
    bool is_final = (is_reporter && s->is_asleep) || (h->waits.is_all_blocked && s->has_hung && h->is_awaited);
    deadlock_find(&h->deadlock, &h->waits, h->waits.time, is_final);
    s->all->count++;
    return true;
}

static bool is_listed(const struct hangs *all, const struct store_process *p)
{
    for (const struct hang *h = all->item; h < all->item + all->count; h++) {
        if (h->process == p)
            return true;
    }
    return false;
}

/* The process that reported the failure comes first, then the nodes, then the others. */
static bool hangs_collect(struct search *s, struct drd_error *e)
{
    s->allowance = allowance_begin("who waits for whom", s->run->process, s->run->processes);
    const bool has_streams = store_has(s->run->store, STORE_STREAMS);
    const bool looks_at_all = s->stall || (s->is_timeout && !s->is_explained);
    for (int rank = 0; rank < 3; rank++) {
        for (size_t i = 0; i < s->run->processes; i++) {
            const struct store_process *p = &s->run->process[i];
            bool is_reporter = s->item && s->item->process == p->number;
            if (rank != (is_reporter ? 0 : 1 + store_process_is_helper(p)) || is_runner(p) || has_forked_jvm(s, i))
                continue;
            const bool is_wanted =
                (is_reporter && s->wants_reporter) || (s->wants_nodes && !store_process_is_helper(p));
            if ((!looks_at_all && !is_wanted) || is_listed(s->all, p))
                continue;
            const bool died_before_hang =
                s->has_hung && p == s->c->crashed && !store_process_is_helper(p) && !s->is_asleep;
            if (has_streams && (died_before_hang || (!is_reporter && !was_alive(s, i))))
                continue;
            if (!hang_add(s, p, has_streams, e))
                return false;
        }
    }
    return true;
}

/* ---- the fingerprint ---- */

/* The type parameters in the name of a Rust function depend on the compiler's mangling. Earlier releases kept them. */
enum type_parameters { PARAMETERS_DROPPED, PARAMETERS_KEPT };

static void place_name(const struct replay_frame *f, enum type_parameters parameters, char *out, size_t size)
{
    char function[sizeof f->function];
    text_copy(f->function, function, sizeof function);
    if (parameters == PARAMETERS_DROPPED && text_ends(f->file, ".rs"))
        rust_name_plain(function, function, sizeof function);

    if (*function)
        snprintf(out, size, "%.100s in %.40s", function, text_base_name(f->file));
    else
        snprintf(out, size, "+%" PRIx64, f->offset);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* The functions in which the members wait and took their locks. Lines move with every edit, and thread numbers and the
 * length of a ring of equal threads change from run to run. */
static void deadlock_name(const struct deadlock *d, enum type_parameters parameters, struct verdict_fingerprint *out)
{
    char part[DEADLOCK_MEMBERS][360], all[sizeof part + 64] = "deadlock";
    for (size_t i = 0; i < d->members; i++) {
        const struct wait_link *link = deadlock_link(d, i);
        char waits[160], held[160] = "";
        place_name(&d->member[i]->frame[0], parameters, waits, sizeof waits);
        if (link && link->role <= ROLE_READS)
            place_name(&link->frame, parameters, held, sizeof held);
        snprintf(part[i], sizeof part[i], "%.20s %s%s%s", wait_kind_id(d->member[i]->kind), waits,
                 *held ? " held " : "", held);
    }
    qsort(part, d->members, sizeof *part, by_text);
    for (size_t i = 0; i < d->members; i++)
        if (!i || strcmp(part[i], part[i - 1]) != 0)
            text_appendf(all, sizeof all, "; %.359s", part[i]);

    fingerprint_make_long(all, "DEADLOCK", out);
}

/* ---- a deadlocked node as the cause of a stall ---- */

static bool is_of_stall(const struct search *s, const struct hang *h)
{
    const struct raft_model *m = s->c->model;
    const struct stall_period *p = &s->stall->period;
    for (int n = 0; (size_t)n < m->nodes; n++) {
        bool matters = p->kind != STALL_MEMBER || n == p->member || n == p->reign.leader;
        if (matters && m->node[n].cluster == p->cluster && m->node[n].process == h->process->number)
            return true;
    }
    return false;
}

/* ---- all ---- */

static bool names_a_hang(const char *message)
{
    static const char *const words[] = {" within ",    "deadlock",  "stuck",       " hung",    "not finish",
                                        "not respond", "no answer", "no response", "Elapsed(", NULL};
    return text_mentions_any(message, words) || phrase_is_timeout(message);
}

static bool reports_hang(const struct conclusion *c, const struct failure_item *item)
{
    const struct failure_panic *last = panics_last(&c->failure, item);
    return (item && names_a_hang(item->message)) || (last && names_a_hang(last->item.message));
}

bool hangs_are_suspected(const struct conclusion *c)
{
    return c->failure.items && reports_hang(c, &c->failure.item[0]);
}

static void triggers_read(struct search *s)
{
    const struct conclusion *c = s->c;
    struct stalls *stalls = c->verdict.stalls;
    struct stall *first = stalls && stalls->count && !stalls->is_brief ? &stalls->item[0] : NULL;
    bool is_unexplained = first && first->period.kind != STALL_SIMULATION && stall_may_be_deadlock(first);
    s->stall = is_unexplained && (first->is_failure || first->period.is_open) ? first : NULL;

    s->item = conclusion_is_red(c) && c->failure.items ? &c->failure.item[0] : NULL;
    if (conclusion_is_bystander(c, s->run, s->item))
        s->item = NULL;
    s->leak = leak_find(c, s->run);
    if (s->leak && (!s->item || !*s->item->test))
        s->item = &s->leak->item;
    s->has_hung = *c->world_end || (c->failure.command.end == FAILURE_END_TIMEOUT && c->failure.stop != STOP_SERVERS);
    if (!store_has(s->run->store, STORE_STREAMS)) /* A redacted run has lost its words, but keeps its fingerprint. */
        s->has_hung |= strstr(c->verdict.fingerprint.value, "-DEADLOCK") != NULL;
    s->is_asleep = s->item && strstr(s->item->message, "all goroutines are asleep");
    s->is_explained = first && first->is_failure && !stall_may_be_deadlock(first);
    s->is_timeout = s->has_hung || s->is_asleep || reports_hang(c, s->item);
}

/* A process in which everything waits may only follow a deadlock elsewhere. So may a later deadlock. */
static bool is_more_telling(const struct deadlock *a, const struct deadlock *b)
{
    if ((a->kind == DEADLOCK_ALL_WAIT) != (b->kind == DEADLOCK_ALL_WAIT))
        return b->kind == DEADLOCK_ALL_WAIT;
    return a->since_time < b->since_time;
}

static void fingerprint_replace(struct conclusion *c, const struct run *run, const struct verdict_fingerprint *name)
{
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    c->verdict.fingerprint = *name;
    fingerprint_restore(c, run->store);
}

static void deadlock_fingerprint(struct conclusion *c, const struct run *run, const struct deadlock *d)
{
    struct verdict_fingerprint former;
    deadlock_name(d, PARAMETERS_KEPT, &former);
    if (!text_is(former.value, d->name.value))
        fingerprint_alias_add(c, &former);
    fingerprint_replace(c, run, &d->name);
}

/* Every cluster committed entries until the failure, and no node is seen to lag with its applies. So nobody was waiting
 * for a node. In a short test, a short pause may be such a wait. */
static bool has_worked_to_end(const struct search *s)
{
    const struct raft_progress *progress = &s->c->progress;
    const uint64_t end = MIN(progress->until, s->c->end);
    const uint64_t begin = MIN(store_processes_begin(s->run->process, s->run->processes), end);
    const uint64_t pause = MIN(STALL_SHORTEST, (end - begin) / PAUSE_SHARE);
    for (size_t i = 0; i < progress->clusters; i++) {
        if (progress->cluster[i].commit_time + pause < end)
            return false;
    }
    const struct raft_model *m = s->c->model;
    for (const struct raft_node *n = m->node; n < m->node + m->nodes; n++) {
        if (n->applied && n->applied < n->commit)
            return false;
    }
    return progress->clusters > 0;
}

/* Raft's own state says nothing about the failure, and the nodes have processes of their own. */
static bool is_unexplained(const struct search *s)
{
    const struct conclusion *c = s->c;
    bool has_nodes = false;
    for (size_t i = 0; i < s->run->processes; i++)
        has_nodes |= s->run->process[i].number && !store_process_is_helper(&s->run->process[i]);
    return has_nodes && c->kind == CONCLUSION_CHECK && !cause_rule(c->model, true);
}

/* A signal from outside ended the command, such as that of a simulation's limit. Fingerprints take it for no timeout.
 */
static bool was_stopped(const struct conclusion *c)
{
    const struct failure_ending *command = &c->failure.command;
    const bool is_stop = command->status == SIGKILL || command->status == SIGTERM || command->status == SIGINT;
    return c->kind == CONCLUSION_CHECK && command->end == FAILURE_END_SIGNAL && is_stop;
}

/* A process that failed sooner can have no long wait. */
static bool has_run_long(const struct search *s)
{
    const struct store_process *p =
        s->item ? store_process_find(s->run->process, s->run->processes, s->item->process) : NULL;
    return p && s->c->kind == CONCLUSION_CHECK && p->start + STALL_SHORTEST <= p->end;
}

/* Without Raft, only the reporter's own calls show that it had waited: it did no input or output for a long time. */
static bool was_quiet(const struct search *s)
{
    if (s->c->model->nodes || !has_run_long(s) || !store_has(s->run->store, STORE_STREAMS))
        return false;

    struct trace_event event;
    uint64_t last = 0;
    struct stream *st = stream_open(s->run->store, s->item->process, NULL);
    while (st && stream_next(st, &event, NULL) == 1 && event.time + REPORT_MOST < s->time)
        last = flow_wants(event.code) ? event.time : last;
    stream_close(st);
    return last + STALL_SHORTEST <= s->time;
}

/* A test may wait for ever for something that a fault has prevented, or end while it holds a lock. */
static bool inside_deadlock_counts(const struct deadlock *d)
{
    for (size_t i = 0; i < d->members; i++) {
        const struct replay_frame *waits = &d->member[i]->frame[0];
        const struct wait_link *link = deadlock_link(d, i);
        if (inside_is_test_code(waits->file, waits->function) ||
            (link && inside_is_test_code(link->frame.file, link->frame.function)))
            return false;
    }
    return d->kind != DEADLOCK_ALL_WAIT;
}

static void forsaken_find(struct hangs *all)
{
    all->blocked = NULL;
    all->forsaken = NULL;
    for (const struct hang *h = all->item; h < all->item + all->count && !all->deadlock; h++) {
        for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
            if (waiter_is_forsaken(w, h->waits.time) && (!all->forsaken || w->since_time < all->forsaken->since_time)) {
                all->blocked = h;
                all->forsaken = w;
            }
        }
    }
}

/* No test has a name for it. */
static bool is_leak(const struct search *s)
{
    return s->leak && s->item == &s->leak->item;
}

static bool is_hang(const struct search *s)
{
    return s->is_timeout || s->stall || is_leak(s);
}

static struct hangs *hangs_create(const struct search *s, bool is_cut_off)
{
    struct hangs *all = xcalloc(1, sizeof *all);
    all->item = xcalloc(s->run->processes + 1, sizeof *all->item);
    all->is_cut_off = is_cut_off;
    all->is_stopped = is_cut_off || s->has_hung;
    all->time = moment_of(s);
    return all;
}

static bool has_been_cut_off(const struct search *s)
{
    return s->has_hung || s->is_asleep || (s->item && failure_is_go_timeout(s->item));
}

/* Inspects the processes that are wanted and not yet in the list, and looks for their deadlocks. */
static bool hangs_add(struct search *s, struct hangs *all, struct drd_error *e)
{
    const struct conclusion *c = s->c;
    const struct stall_span span = stall_span_find(&c->verdict);
    const size_t earlier = all->count;
    s->all = all;
    s->time = all->time;
    all->from = span.kind ? span.from : 0;
    const bool has_waited = s->is_timeout || c->moment.wait == MOMENT_WAIT_YES || (s->is_shown && was_quiet(s));
    all->is_stall |= has_waited || span.kind >= SPAN_STILL || c->verdict.promise;
    if (!hangs_collect(s, e))
        return false;

    for (struct hang *h = all->item + earlier; h < all->item + all->count; h++) {
        if (c->verdict.has_inside_faults && !inside_deadlock_counts(&h->deadlock))
            h->deadlock.kind = DEADLOCK_NONE;
        if (!h->deadlock.kind)
            continue;
        deadlock_name(&h->deadlock, PARAMETERS_DROPPED, &h->deadlock.name);
        if (!all->names_failure && (!all->deadlock || is_more_telling(&h->deadlock, &all->deadlock->deadlock)))
            all->deadlock = h;
    }
    for (struct hang *h = all->item; h < all->item + all->count; h++)
        h->is_stuck = h->process == s->stuck;
    forsaken_find(all);
    hangs_order(all);
    return true;
}

/* Whether the deadlock explains the failure. The crash of another process comes first. */
static bool has_decisive_deadlock(const struct conclusion *c)
{
    const struct hang *h = c->verdict.hangs->deadlock;
    return h && (!c->crashed || c->crashed == h->process);
}

/* A broken promise keeps its name. Only a node that stopped working can have waits that matter. */
static bool promise_wants_nodes(const struct search *s, bool is_active, bool has_other_cause)
{
    const bool has_lost_value = *s->c->failure.workload.broken->line.data;
    return s->stall || (!has_lost_value && !is_active && !has_other_cause);
}

static void wants_choose(struct search *s, enum waits_scope scope)
{
    const struct conclusion *c = s->c;
    const struct stall_span span = stall_span_find(&c->verdict);
    const bool has_other_cause = span.stall && !stall_may_be_deadlock(span.stall);
    const bool is_failed_test = s->item && *s->item->test && c->kind == CONCLUSION_CHECK;
    s->wants_reporter = is_hang(s);
    s->is_shown = scope >= WAITS_OF_NODES;
    if (s->is_shown) {
        s->shows_stall = span.kind >= SPAN_STILL && !has_other_cause;
        s->wants_reporter |= s->shows_stall;
        s->wants_nodes = s->shows_stall || (is_unexplained(s) && (is_hang(s) || !has_worked_to_end(s)));
    }
    if (scope == WAITS_OF_ALL) {
        if (!is_hang(s) && was_stopped(c))
            s->has_hung = s->is_timeout = true;
        s->wants_reporter |= s->is_timeout || is_failed_test || has_run_long(s);
        s->stuck = stuck_process(&c->verdict);
    }
    if (c->verdict.promise) {
        s->wants_reporter = false;
        s->wants_nodes = s->is_shown && promise_wants_nodes(s, c->model->nodes && !span.kind, has_other_cause);
    }
}

bool hangs_explain(struct conclusion *c, const struct run *run, enum waits_scope scope, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    /* A violation elsewhere does not explain the hang, but it still gives the run its fingerprint. */
    const bool is_beside_violation = c->kind == CONCLUSION_VIOLATION && v->is_violation_apart;
    if (v->finding && !is_beside_violation)
        return true;

    struct search s = {.c = c, .run = run};
    triggers_read(&s);
    const bool has_hung = is_hang(&s) && !v->promise;
    const bool is_cut_off = has_been_cut_off(&s);
    wants_choose(&s, scope);
    if (!v->hangs && !s.wants_reporter && !s.wants_nodes)
        return true;

    struct hangs *all = v->hangs = v->hangs ?: hangs_create(&s, is_cut_off);
    if (!hangs_add(&s, all, e))
        return false;
    all->names_failure |= is_beside_violation && has_hung && has_decisive_deadlock(c);
    return true;
}

bool hangs_check(struct conclusion *c, const struct run *run, struct drd_error *e)
{
    if (c->verdict.finding || c->verdict.promise)
        return true;
    struct search s = {.c = c, .run = run, .wants_reporter = true};
    triggers_read(&s);
    if (!is_hang(&s))
        return true;

    if (is_leak(&s) && !c->crashed)
        c->item = s.item;
    struct hangs *all = c->verdict.hangs = hangs_create(&s, has_been_cut_off(&s));
    if (!hangs_add(&s, all, e))
        return false;

    all->names_failure = has_decisive_deadlock(c);
    struct verdict_fingerprint leak;
    if (!all->names_failure && is_leak(&s) && c->kind == CONCLUSION_CHECK && all->count && leak_name(all->item, &leak))
        fingerprint_replace(c, run, &leak);
    if (!all->names_failure)
        return true;
    for (size_t i = all->count; s.stall && i-- > 0;) {
        char title[200];
        if (!all->item[i].deadlock.kind || !is_of_stall(&s, &all->item[i]))
            continue;
        hang_title(&all->item[i], title, sizeof title);
        stall_add_deadlock(s.stall, all->item[i].process->node, title);
        if (c->moment.source != MOMENT_UNKNOWN) /* The deadlock names the failure, and the stall follows from it. */
            s.stall->evidence = CLAIM_SEEN;
    }
    deadlock_fingerprint(c, run, &all->deadlock->deadlock);
    return true;
}

const struct waiter *hangs_test(const struct hangs *all)
{
    const struct waiter *first = NULL;
    for (const struct hang *h = all->item; h < all->item + all->count && !first; h++) {
        for (const struct waiter *w = h->waits.waiter; h->is_awaited && w < h->waits.waiter + h->waits.waiters; w++) {
            if (w->test == TEST_RUNS)
                return w;
            if (!first || w->id < first->id)
                first = w;
        }
    }
    return first;
}

void hangs_free(struct hangs *all)
{
    if (!all)
        return;
    for (struct hang *h = all->item; h < all->item + all->count; h++) {
        waits_fini(&h->waits);
        free(h->leaked.item);
        free(h->waiting.item);
    }
    free(all->item);
    free(all->stalled);
    free(all);
}
