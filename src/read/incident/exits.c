/* Collects the exits of servers. A supervisor's children share one incarnation, so each process is followed alone. */
#include "incident/exits.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "failure/apply_stack.h"
#include "failure/nested_error.h"
#include "incident/collector.h"
#include "results/lines.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define REASONS_KEPT 8
#define SHELL_SIGNALLED 128
#define WRAPPER_DELAY MILLISECONDS(2000)  /* in which a start script exits after its server */
#define ERROR_EARLIER MILLISECONDS(500)   /* than the exit's message, so that other reads may be in between */
#define DYING_LONGEST MILLISECONDS(30000) /* from the first error to the exit */

/* A line that may give the reason for an exit. */
struct reason_said {
    struct incident line;
    char exception[EXIT_EXCEPTION], root[EXIT_EXCEPTION];
};

struct exit_reasons {
    struct reason_said item[REASONS_KEPT];
    size_t count;
    struct apply_stack stack;
    struct reason_said *latest;
    bool follows_latest; /* The process has printed no other line since. */

    struct nested_error nested;
    struct flow_at last_line, unwrapped; /* `unwrapped`: when nested.innermost was set */
    uint64_t first_error, last_error;    /* ns, of the latest series of errors */
    struct exit_file first_file;         /* that the first of them may be about */
};

/* ---- the reason ---- */

/* "java.io.EOFException", or "java.io.IOException: text" */
static bool is_java_exception(const char *line)
{
    const size_t length = strcspn(line, " :");
    char name[EXIT_EXCEPTION];
    snprintf(name, sizeof name, "%.*s", (int)length, line);
    const bool is_throwable = text_ends(name, "Exception") || text_ends(name, "Error");
    return line[length] != ' ' && islower((unsigned char)*name) && strchr(name, '.') && is_throwable;
}

static bool is_weaker(const struct incident *a, const struct incident *b, uint64_t now)
{
    const bool is_old = a->last.time + INCIDENT_LAST_WORDS < now;
    if (is_old != (b->last.time + INCIDENT_LAST_WORDS < now))
        return is_old;
    return a->severity != b->severity ? a->severity < b->severity : a->last.time < b->last.time;
}

static struct reason_said *reason_add(struct exit_reasons *all, const struct incident *line)
{
    struct reason_said *weakest = all->item;
    for (struct reason_said *r = all->item; r < all->item + all->count; r++) {
        const bool is_repeat = r->line.shape == line->shape && r->line.last.time + INCIDENT_LAST_WORDS > line->at.time;
        if (is_repeat) {
            r->line.last = line->at;
            return r;
        }
        if (is_weaker(&r->line, &weakest->line, line->at.time))
            weakest = r;
    }
    struct reason_said *r = all->count < REASONS_KEPT ? &all->item[all->count++] : weakest;
    *r = (struct reason_said){.line = *line};
    return r;
}

/* Returns whether the line adds to the latest reason. */
static bool continues_reason(struct exit_reasons *all, const char *line)
{
    static const char cause[] = "Caused by: ";
    struct reason_said *r = all->latest;
    if (r && text_starts(line, cause) && is_java_exception(line + strlen(cause))) {
        text_copy(line + strlen(cause), r->root, sizeof r->root);
        lines_clean(r->root);
        return true;
    }
    if (!r || !all->follows_latest)
        return false;
    if (text_starts(line, "[signal SIG")) {
        snprintf(r->exception, sizeof r->exception, "%.*s", (int)strcspn(line + 1, ":]"), line + 1);
        return true;
    }
    if (!is_java_exception(line))
        return false;
    text_copy(line, r->exception, sizeof r->exception);
    lines_clean(r->exception);
    *r->root = '\0';
    return true;
}

static void nested_see(struct exit_reasons *all, const char *line, const struct incident *said)
{
    const bool is_same_write = said && said->at.sequence == all->last_line.sequence;
    if (said)
        all->last_line = said->at;
    if (nested_error_see(&all->nested, said ? said->text : line, is_same_write || isspace((unsigned char)*line)))
        all->unwrapped = all->last_line;
}

/* A server may take seconds to stop after its first error, while its other threads read on. */
static void series_see(struct collector *c, const struct store_process *p, struct exit_reasons *all,
                       const struct incident *error)
{
    if (!all->last_error || all->last_error + INCIDENT_LAST_WORDS < error->at.time) {
        all->first_error = error->at.time;
        files_describe_error(c, p, error, &all->first_file);
    }
    all->last_error = error->at.time;
}

void exits_see_line(struct collector *c, const struct store_process *p, const char *line, const struct incident *said)
{
    struct process_state *state = collector_state(c, p);
    if (!p->status || (!state->reasons && !said && !is_java_exception(line)))
        return;
    if (!state->reasons)
        state->reasons = xcalloc(1, sizeof *state->reasons);

    struct exit_reasons *all = state->reasons;
    apply_stack_see(&all->stack, line);
    nested_see(all, line, said);
    if (said && said->severity >= INCIDENT_ERROR)
        series_see(c, p, all, said);
    const bool continues = continues_reason(all, line);
    struct incident bare = {.severity = INCIDENT_ERROR, .shape = map_text_key(line)};
    if (!continues && !said && c->event && is_java_exception(line)) {
        bare.at = bare.last = flow_at(c->event);
        text_copy(line, bare.text, sizeof bare.text);
        said = &bare;
    }
    all->follows_latest = said && !continues;
    if (all->follows_latest)
        all->latest = reason_add(all, said);
}

/* "Unexpected exception, exiting" only announces the end, but its exception gives the reason. */
static void reason_choose(const struct exit_reasons *all, struct node_exit *x)
{
    struct incident best = {.count = 0};
    x->was_applying = apply_stack_is_last(&all->stack);
    for (const struct reason_said *r = all->item; r < all->item + all->count; r++) {
        struct incident line = r->line;
        if (*r->exception)
            snprintf(line.text, sizeof line.text, "%s:", r->exception);
        if (!incident_is_better_reason(&line, best.count ? &best : NULL, x->process))
            continue;
        best = line;
        best.count = 1;
        x->said = line.last;
        x->severity = line.severity;
        memcpy(x->message, r->line.text, sizeof x->message);
        memcpy(x->exception, r->exception, sizeof x->exception);
        memcpy(x->root, r->root, sizeof x->root);
    }
    const bool is_unwrapped = *all->nested.innermost && all->unwrapped.time + INCIDENT_LAST_WORDS > x->said.time;
    if (is_unwrapped && nested_error_is_part(x->message)) {
        text_copy(all->nested.innermost, x->message, sizeof x->message);
        lines_clean(x->message);
    }
}

static void first_file_choose(const struct exit_reasons *all, struct node_exit *x)
{
    const bool is_known = x->file.is_named || x->file.is_missing || x->file.error;
    const bool is_earlier = all->first_error + ERROR_EARLIER < x->said.time;
    const bool leads_to_exit = all->last_error >= x->said.time && all->first_error + DYING_LONGEST > x->process->end;
    if (*all->first_file.path && !is_known && is_earlier && leads_to_exit)
        x->file = all->first_file;
}

/* ---- exits ---- */

static struct node_exit exit_of(const struct store_process *p)
{
    return (struct node_exit){.process = p, .said = {p->number, p->events ? p->events - 1 : 0, p->end, 0}};
}

void exits_see_end(struct collector *c, const struct store_process *p)
{
    struct process_state *state = collector_state(c, p);
    struct node_exit x = exit_of(p);
    state->has_ended = true;
    if (state->reasons)
        reason_choose(state->reasons, &x);

    const bool may_be_server = *x.message || collector_is_command(c, p) || collector_is_server(c, p);
    if (p->status && may_be_server)
        files_describe_exit(c, &x);
    if (state->reasons && *x.message)
        first_file_choose(state->reasons, &x);
    free(state->reasons);
    state->reasons = NULL;
    if (*x.message || *x.file.path)
        state->exit = xmemdup(&x, sizeof x);
}

void exits_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const int64_t signal = event->code == TRACE_SIGNAL ? event->field[0] : 0;
    struct process_state *state = collector_state(c, p);
    const bool asks_to_stop = signal == SIGTERM || signal == SIGINT || signal == SIGQUIT;
    if (asks_to_stop && !state->stop.number)
        state->stop = (struct sent_signal){.number = (int)signal, .at = flow_at(event)};
}

/* Many servers log errors while they shut down, and some then always exit with status 1. */
static bool fails_in_shutdown(const struct process_state *state)
{
    const struct node_exit *x = state->exit;
    const bool is_graceful = state->stop.number == SIGTERM || state->stop.number == SIGINT;
    if (!is_graceful || !x || !*x->message || x->said.sequence < state->stop.at.sequence)
        return false;
    if (!WIFEXITED(state->status) || WEXITSTATUS(state->status) > SHELL_SIGNALLED)
        return false;
    const bool is_marked = x->severity == INCIDENT_ERROR && (WEXITSTATUS(state->status) != 1 || *x->exception);
    return x->severity == INCIDENT_FATAL || is_marked;
}

/* A request to stop excuses an exit status, but no crash. A shell reports a child's signal as 128 + its number. */
static bool was_asked(const struct process_state *state, const struct store_process *p)
{
    const struct sent_signal *sent = &state->life->signal;
    if (WIFSIGNALED(state->status))
        return sent->number == WTERMSIG(state->status);
    if (fails_in_shutdown(state))
        return false;
    const int signal = WEXITSTATUS(state->status) - SHELL_SIGNALLED;
    const bool was_sent = sent->number && sent->number != SIGKILL && sent->at.time <= p->end + CLOCK_SLACK;
    return state->stop.number || was_sent || signal == SIGTERM || signal == SIGINT || signal == SIGKILL;
}

static bool has_failed(const struct collector *c, const struct store_process *p, uint64_t end)
{
    const struct process_state *state = collector_state(c, p);
    const bool has_error = state->status != -1 && WIFEXITED(state->status) && WEXITSTATUS(state->status);
    const bool is_in_time = p->end <= end || state->ends_late || fails_in_shutdown(state);
    return state->has_ended && is_in_time && (has_error || trace_is_crash(state->status)) && !was_asked(state, p);
}

static uint64_t program_key(const struct store_process *p)
{
    return map_text_key(p->exe ? p->exe : "");
}

/* A start script also runs programs such as grep, which fail all the time. `listeners` has the programs that listened,
 * and the names of the nodes that did. */
static bool is_supervised(const struct collector *c, const struct map *listeners, const struct store_process *p)
{
    const struct process_state *state = collector_state(c, p);
    if (store_process_is_helper(p) || (p->forked && !state->listens))
        return false;
    if (map_get(listeners, program_key(p)))
        return true;
    return !map_get(listeners, map_text_key(p->node)) && state->exit && state->exit->severity >= INCIDENT_ERROR;
}

static bool repeats_child(const struct incidents *all, const struct collector *c, const struct store_process *p)
{
    const struct process_state *state = collector_state(c, p);
    const bool has_own_reason = state->listens || (state->exit && state->exit->severity >= INCIDENT_ERROR);
    for (const struct node_exit *x = all->exit; !has_own_reason && x < all->exit + all->exits; x++) {
        if (collector_state(c, x->process)->life == state->life && x->process->end + WRAPPER_DELAY > p->end)
            return true;
    }
    return false;
}

static void exit_add(const struct collector *c, struct incidents *all, const struct store_process *p, bool is_server)
{
    const struct process_state *state = collector_state(c, p);
    struct node_exit *x = ARRAY_ADD(all->exit, all->exits);
    *x = state->exit ? *state->exit : exit_of(p);
    x->status = state->status;
    x->is_server = is_server;
    x->stop_signal = fails_in_shutdown(state) ? state->stop.number : 0;
}

/* Whether another process of the node served at the end of `p`, which may have been a worker or a client. */
static bool leaves_server(const struct collector *c, const struct store_process *p)
{
    for (const struct store_process *q = c->process; q < c->process + c->processes; q++) {
        const struct process_state *other = collector_state(c, q);
        if (q == p || other->life != collector_state(c, p)->life || !other->listens)
            continue;
        if (q->start <= p->end && (other->status == -1 || q->end > p->end))
            return true;
    }
    return false;
}

static uint64_t next_server_start(const struct collector *c, const struct store_process *p)
{
    for (const struct store_process *q = p + 1; q < c->process + c->processes; q++) {
        const bool is_server = collector_state(c, q)->listens || program_key(q) == program_key(p);
        if (is_server && q->start >= p->end && text_is(q->node, p->node))
            return q->start;
    }
    return INCIDENT_NEVER;
}

/* A node in a restart loop is down until its server starts again, although the loop's shell runs. */
static void supervised_end_add(struct collector *c, const struct store_process *p)
{
    const struct store_process *script = collector_state(c, p)->life->main;
    const bool ends_script = collector_state(c, script)->has_exited && script->end < p->end + WRAPPER_DELAY;
    if (ends_script || leaves_server(c, p))
        return;

    const struct flow_at last = {.process = p->number, .sequence = p->events - 1, .time = p->end};
    struct incident *i = records_add(c, INCIDENT_END, p, &last);
    i->is_supervised = true;
    i->status = collector_state(c, p)->status;
    i->shape = (uint64_t)i->status;
    i->until = next_server_start(c, p);
}

static int by_end(const void *left, const void *right)
{
    const struct store_process *a = ((const struct node_exit *)left)->process;
    const struct store_process *b = ((const struct node_exit *)right)->process;
    if (a->end != b->end)
        return a->end < b->end ? -1 : 1;
    return NUMBER_ORDER(a, b);
}

void exits_finish(struct collector *c, struct incidents *all)
{
    struct map listeners = {0};
    for (const struct store_process *p = c->process; p < c->process + c->processes; p++) {
        struct process_state *state = collector_state(c, p);
        if (!state->listens)
            continue;
        map_put(&listeners, program_key(p), state);
        map_put(&listeners, map_text_key(p->node), state);
    }
    for (const struct store_process *p = c->process; p < c->process + c->processes; p++) {
        if (!has_failed(c, p, all->end) || collector_state(c, p)->life->main == p || !is_supervised(c, &listeners, p))
            continue;
        exit_add(c, all, p, true);
        if (map_get(&listeners, program_key(p)))
            supervised_end_add(c, p);
    }
    for (const struct life *life = c->life; life < c->life + c->lives; life++) {
        const struct store_process *p = life->main;
        const bool is_command = collector_is_command(c, p);
        if (has_failed(c, p, all->end) && (life->is_server || is_command) && !repeats_child(all, c, p))
            exit_add(c, all, p, life->is_server);
    }
    if (all->exits)
        qsort(all->exit, all->exits, sizeof *all->exit, by_end);

    for (size_t i = 0; i < c->processes; i++) {
        free(c->state[i].reasons);
        free(c->state[i].exit);
    }
    map_fini(&listeners);
}
