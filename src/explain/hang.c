/* Chooses the processes whose waits are read, and names a run by its deadlock. */
#include "explain/hang.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <xxhash.h>

#include "explain/conclusion.h"
#include "incident/incident.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/text.h"

#define SECONDS_MOST 30 /* for all replays of one run */
#define SECOND 1000000000u
#define TEARDOWN_MOST (3ull * SECOND) /* from the signal of a timeout to the end of the command */
#define STREAMS_MOST 64               /* that are read to choose the processes */

struct search {
    struct conclusion *c;
    const struct conclusion_run *run;
    struct hangs *all;
    const struct failure_item *item;
    bool has_hung;     /* the command was ended from outside */
    bool is_asleep;    /* Go's runtime reported that the process of `item` cannot go on */
    bool is_timeout;   /* one of these, or the error message names a timeout */
    bool is_explained; /* A stall with another cause explains the failure. */
    struct stall *stall;
    uint64_t time; /* ns: the moment that is shown */
};

/* ---- which processes, and when ---- */

static uint64_t moment_of(const struct search *s)
{
    const struct conclusion *c = s->c;
    uint64_t time = c->end;
    if (s->has_hung)
        return MAX(time, store_processes_begin(s->run->process, s->run->processes) + c->failure.duration);
    if (s->item && conclusion_is_red(c))
        stream_time(s->run->store, s->item->process, s->item->event, &time, NULL);
    return s->stall ? MIN(time, s->stall->period.to) : time;
}

/* These only wait for the programs that they run. */
static bool is_runner(const struct store_process *p)
{
    static const char *const names[] = {"sh",    "dash",      "bash",  "zsh",   "busybox",       "timeout",
                                        "sleep", "go",        "cargo", "ctest", "cargo-nextest", "make",
                                        "ninja", "gotestsum", "drd"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (!strcmp(text_base_name(p->exe), names[i]))
            return true;
    return false;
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

    int status = s->c->failure.endings.status[index];
    return p->end >= s->time || status == -1 || (WIFSIGNALED(status) && !trace_is_crash(status)) ||
           (s->has_hung && s->c->failure.endings.sent[index]);
}

/* Where to stop: at the moment, or at the signal that ends the process. False: it is not worth a replay. */
static bool stop_choose(const struct search *s, const struct store_process *p, bool is_reporter, struct waits *w)
{
    *w = (struct waits){.process = p->number, .time = s->time};
    struct trace_event event;
    struct stream *st = stream_open(s->run->store, p->number, NULL);
    bool has_threads = false;
    int32_t last_call = -1;
    uint64_t end = is_reporter && !s->has_hung ? s->item->event : p->events;
    while (st && stream_next(st, &event, NULL) == 1 && event.sequence < end) {
        bool is_ending = event.code == TRACE_SIGNAL && (event.field[0] == SIGTERM || event.field[0] == SIGQUIT);
        if (is_ending || event.time > s->time)
            end = event.sequence;
        if (is_ending)
            w->time = MIN(w->time, event.time);
        has_threads |= event.thread != 0;
        last_call = event.call >= 0 ? event.call : last_call;
    }
    stream_close(st);
    w->event = end;
    bool may_be_the_hang = *s->c->world_end && strncmp(p->exe ? p->exe : "", "/usr/bin/", 9) != 0;
    return end && (has_threads || last_call == SYS_futex || may_be_the_hang);
}

static bool hang_add(struct search *s, const struct store_process *p, bool may_replay, uint64_t deadline,
                     struct drd_error *e)
{
    const struct conclusion_run *run = s->run;
    bool is_reporter = s->item && s->item->process == p->number;
    struct hang *h = &s->all->item[s->all->count];
    *h = (struct hang){.process = p};
    if (!waits_load(&h->waits, run->store, p->number)) {
        if (!may_replay || monotonic_ns() >= deadline || !stop_choose(s, p, is_reporter, &h->waits))
            return true;
        unsigned seconds = (unsigned)((deadline - MIN(deadline, monotonic_ns())) / SECOND) + 1;
        if (!waits_inspect(&h->waits, run->store, run->process, run->processes, seconds, e)) {
            waits_fini(&h->waits);
            return false;
        }
    }

    bool is_command = p->number == s->c->failure.command.process;
    h->is_awaited =
        s->is_timeout && (is_reporter || is_command || *s->c->world_end || (s->has_hung && store_process_is_helper(p)));
    bool is_final = (is_reporter && s->is_asleep) || (h->waits.is_all_blocked && s->has_hung && h->is_awaited);
    deadlock_find(&h->deadlock, &h->waits, h->waits.time, is_final);
    s->all->count++;
    return true;
}

/* The process that reported the failure comes first, then the nodes, then the others. */
static bool hangs_collect(struct search *s, struct drd_error *e)
{
    const uint64_t deadline = monotonic_ns() + (uint64_t)SECONDS_MOST * SECOND;
    const bool has_streams = store_has(s->run->store, STORE_STREAMS);
    const bool looks_at_all = s->stall || (s->is_timeout && !s->is_explained);
    size_t read = 0;
    for (int rank = 0; rank < 3; rank++) {
        for (size_t i = 0; i < s->run->processes && s->all->count < HANG_PROCESSES && read < STREAMS_MOST; i++) {
            const struct store_process *p = &s->run->process[i];
            bool is_reporter = s->item && s->item->process == p->number;
            if (rank != (is_reporter ? 0 : 1 + store_process_is_helper(p)) || is_runner(p))
                continue;
            if (!looks_at_all && !is_reporter)
                continue;
            if (has_streams && !is_reporter && !was_alive(s, i))
                continue;
            read += has_streams;
            if (!hang_add(s, p, has_streams, deadline, e))
                return false;
        }
    }
    return true;
}

/* ---- the fingerprint ---- */

static void place_name(const struct replay_frame *f, char *out, size_t size)
{
    if (*f->function)
        snprintf(out, size, "%.100s in %.40s", f->function, text_base_name(f->file));
    else
        snprintf(out, size, "+%" PRIx64, f->offset);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* The functions in which the members wait and took their locks. Lines move with every edit, and thread numbers and the
 * length of a ring of equal threads change from run to run. */
static void deadlock_name(const struct deadlock *d, struct verdict_fingerprint *out)
{
    char part[DEADLOCK_MEMBERS][360], all[sizeof part + 64] = "deadlock";
    for (size_t i = 0; i < d->members; i++) {
        const struct wait_link *link = deadlock_link(d, i);
        char waits[160], held[160] = "";
        place_name(&d->member[i]->frame[0], waits, sizeof waits);
        if (link && link->role <= ROLE_READS)
            place_name(&link->frame, held, sizeof held);
        snprintf(part[i], sizeof part[i], "%.20s %s%s%s", wait_kind_id(d->member[i]->kind), waits,
                 *held ? " held " : "", held);
    }
    qsort(part, d->members, sizeof *part, by_text);
    size_t used = strlen(all);
    for (size_t i = 0; i < d->members; i++)
        if (!i || strcmp(part[i], part[i - 1]) != 0)
            used += (size_t)snprintf(all + used, sizeof all - used, "; %.359s", part[i]);

    const size_t room = sizeof out->text - 24;
    if (used > room) /* The text is cut, and all of it must count. */
        snprintf(all + room, 24, "... %016" PRIx64, (uint64_t)XXH3_64bits(all, used));
    fingerprint_make(all, "DEADLOCK", out);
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

static void stall_blame(const struct search *s, const struct hang *h)
{
    struct stall *stall = s->stall;
    char title[200];
    hang_title(h, title, sizeof title);
    stall->causes = MIN(stall->causes, STALL_CAUSES - 1);
    memmove(stall->cause + 1, stall->cause, stall->causes++ * sizeof *stall->cause);
    stall->cause[0] = (struct stall_line){0};
    sentence_say(&stall->cause[0].says, "{} is stuck in a {}.", say_node(h->process->node), say_text(title));
    stall->class = RAFT_L17;
    stall->shape = "deadlock";
}

/* ---- all ---- */

static bool names_a_hang(const char *message)
{
    static const char *const words[] = {" within ",   "deadlock",    "stuck",     " hung",
                                        "not finish", "not respond", "no answer", "no response"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcasestr(message, words[i]))
            return true;
    return phrase_is_timeout(message);
}

/* A deadlocked node falls silent. Other causes need no replay, which takes seconds for a large server. */
static bool has_other_cause(const struct stall *stall)
{
    static const enum raft_class classes[] = {RAFT_L02, RAFT_L03, RAFT_L13, RAFT_L14, RAFT_L15, RAFT_L16};
    static const char *const shapes[] = {"address", "bind", "former id", "no node", "other cluster", "write"};
    for (size_t i = 0; i < sizeof classes / sizeof *classes; i++)
        if (stall->class == classes[i])
            return true;
    for (size_t i = 0; stall->class && stall->shape && i < sizeof shapes / sizeof *shapes; i++)
        if (!strcmp(stall->shape, shapes[i]))
            return true;
    return stall->is_injected;
}

static void triggers_read(struct search *s)
{
    const struct conclusion *c = s->c;
    struct stalls *stalls = c->verdict.stalls;
    struct stall *first = stalls && stalls->count && !stalls->is_brief ? &stalls->item[0] : NULL;
    bool is_unexplained = first && first->period.kind != STALL_SIMULATION && !has_other_cause(first);
    s->stall = is_unexplained && (first->is_failure || first->period.is_open) ? first : NULL;

    s->item = conclusion_is_red(c) && c->failure.items ? &c->failure.item[0] : NULL;
    s->has_hung = *c->world_end || c->failure.command.end == FAILURE_END_TIMEOUT;
    if (!store_has(s->run->store, STORE_STREAMS)) /* A redacted run has lost its words, but keeps its fingerprint. */
        s->has_hung |= strstr(c->verdict.fingerprint.value, "-DEADLOCK") != NULL;
    s->is_asleep = s->item && strstr(s->item->message, "all goroutines are asleep");
    s->is_explained = first && first->is_failure && has_other_cause(first);
    s->is_timeout = s->has_hung || s->is_asleep || (s->item && names_a_hang(s->item->message));
}

/* A process in which everything waits may only follow a deadlock elsewhere. So may a later deadlock. */
static bool is_more_telling(const struct deadlock *a, const struct deadlock *b)
{
    if ((a->kind == DEADLOCK_ALL_WAIT) != (b->kind == DEADLOCK_ALL_WAIT))
        return b->kind == DEADLOCK_ALL_WAIT;
    return a->since_time < b->since_time;
}

bool hangs_conclude(struct conclusion *c, const struct conclusion_run *run, bool is_thorough, struct drd_error *e)
{
    struct search s = {.c = c, .run = run};
    triggers_read(&s);
    bool is_hang = s.is_timeout || s.stall;
    bool is_failed_test = s.item && *s.item->test && c->kind == CONCLUSION_CHECK;
    if (c->verdict.finding || !(is_hang || (is_thorough && is_failed_test)))
        return true;

    struct hangs *all = s.all = c->verdict.hangs = xcalloc(1, sizeof *all);
    s.time = moment_of(&s);
    if (!hangs_collect(&s, e))
        return false;
    for (struct hang *h = all->item; h < all->item + all->count; h++) {
        if (!h->deadlock.kind)
            continue;
        deadlock_name(&h->deadlock, &h->deadlock.name);
        if (!all->deadlock || is_more_telling(&h->deadlock, &all->deadlock->deadlock))
            all->deadlock = h;
    }
    hangs_say(all);

    const struct hang *h = all->deadlock;
    all->names_failure = h && is_hang && (!c->crashed || c->crashed == h->process);
    if (!all->names_failure)
        return true;
    for (size_t i = all->count; s.stall && i-- > 0;)
        if (all->item[i].deadlock.kind && is_of_stall(&s, &all->item[i]))
            stall_blame(&s, &all->item[i]);
    c->kind = CONCLUSION_HANG;
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    c->verdict.fingerprint = h->deadlock.name;
    fingerprint_restore(c, run->store);
    return true;
}

void hangs_free(struct hangs *all)
{
    for (size_t i = 0; all && i < all->count; i++)
        waits_fini(&all->item[i].waits);
    for (size_t i = 0; all && i < all->lines; i++)
        free(all->line[i].text);
    free(all ? all->line : NULL);
    free(all);
}
