#include "account/account.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "account/diagnosis.h"
#include "account/exit_groups.h"
#include "account/panics.h"
#include "failure/threads.h"
#include "log/problem.h"
#include "moment/ends.h"
#include "moment/observed.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

void account_item(const struct failure_item *item, char *out, size_t size)
{
    char place[300] = "";
    if (item->line && !strstr(item->message, item->file))
        snprintf(place, sizeof place, "%s:%u: ", text_base_name(item->file), item->line);
    snprintf(out, size, "%s%s%s%s", item->test, item->test[0] ? ": " : "", place,
             item->message[0] ? item->message : "failed");
}

bool account_is_telling(const struct account *a)
{
    return a->item && a->item->kind != FAILURE_NONE && a->item->kind != FAILURE_LOG &&
           a->item->kind != FAILURE_LAST_LINE;
}

bool account_is_failed_test(const struct account *a, const struct store_process *p)
{
    return a->item && a->item->test[0] && a->item->process == p->number;
}

/* The node that failed: it crashed, or it exited with an error before the command ended. A test may only see that its
 * cluster is incomplete. NULL: there is none. */
static const struct store_process *find_failed_node(const struct account *a, const struct conclusion *c,
                                                    const struct run *run, int *status)
{
    const struct store_process *command = store_process_find(run->process, run->processes, a->failure->command.process);
    const struct failure_endings *endings = &a->failure->endings;
    if (c->crashed && WIFEXITED(c->crash_status) && account_is_failed_test(a, c->crashed))
        return NULL; /* It holds the cluster, and exits as any failed test does. */
    if (c->crashed) {
        *status = c->crash_status;
        return c->crashed;
    }
    const uint64_t command_end = command ? command->end : 0;
    const uint64_t until = c->moment.source == MOMENT_CALL ? c->moment.at.time : command_end;
    const long which = until && !c->verdict.promise ? ends_left(endings, run->process, run->processes, until) : -1;
    if (which >= 0) {
        *status = endings->status[which];
        return &run->process[which];
    }
    for (const struct incident *i = NULL; (i = incidents_next(a->incidents, i, INCIDENT_END, NULL));) {
        /* An operator's workload restarts nodes all the time. */
        const char *named = c->verdict.promise ? c->failure.workload.broken->line.node : NULL;
        if (named && (i->until != INCIDENT_NEVER || (*named && !incident_is_of(i, named))))
            continue;
        if (ends_obeys_operator(endings, (size_t)(i->process - run->process)))
            continue;
        if (!i->signal && i->status > 0 && i->process != command &&
            !account_is_failed_test(a, i->process)) { /* a server without a name */
            *status = i->status;
            return i->process;
        }
    }

    bool *member = conclusion_members(c, run->process, run->processes);
    const long crashed = c->verdict.promise ? ends_panic(endings, run->process, run->processes, member) : -1;
    free(member);
    if (crashed < 0 || !incidents_end_of(a->incidents, &run->process[crashed]))
        return NULL;
    *status = endings->status[crashed];
    return &run->process[crashed];
}

/* Without `group`, the incidents may have the reason. */
static void ending_add(struct account *a, const struct run *run, const struct store_process *p, int status,
                       const struct exit_group *group)
{
    const struct node_exit *x = group ? group->first : NULL;
    struct account_ending *end = ARRAY_ADD(a->ending, a->endings);
    *end = (struct account_ending){p, status, group, .error = incidents_last_error(a->incidents, p)};
    end->is_sudden = WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT;
    end->is_unplanned = a->failure->endings.conduct[p - run->process].death.is_unplanned;

    const bool has_reason = x ? *x->message : end->error != NULL;
    const bool is_fatal = has_reason && (x ? x->severity : end->error->severity) == INCIDENT_FATAL;
    end->is_quoted = end->is_sudden ? is_fatal : has_reason;
    if (end->is_quoted && !a->quoted)
        a->quoted = end->error;

    struct flow_at at = {.process = p->number, .sequence = p->events ? p->events - 1 : 0};
    if (end->is_quoted)
        at = x ? x->said : end->error->last;
    if (a->site && a->site->process == p->number) {
        end->site = a->site;
        if (*a->site->message)
            at = (struct flow_at){.process = p->number, .sequence = a->site->message_event};
    }
    conclusion_name_event(run, at.process, at.sequence, end->event, sizeof end->event);
}

/* The first exit often explains the later ones, so each kind of exit counts. */
static void endings_find(struct account *a, const struct conclusion *c, const struct run *run)
{
    int status = 0;
    const struct store_process *node = a->node = find_failed_node(a, c, run, &status);
    const bool restarts_nodes = c->verdict.promise || c->verdict.exhaustion; /* as an operator's workload does */
    if (restarts_nodes && !node)
        a->exits = xcalloc(1, sizeof *a->exits);
    else
        a->exits = exit_groups_find(a, run, restarts_nodes ? node : NULL);
    if (c->verdict.exhaustion) /* The simulator ended all processes. */
        return;

    if (node && !exit_groups_have(a->exits, node))
        ending_add(a, run, node, status, NULL);
    a->other_exits = a->exits->exits;
    for (const struct exit_group *g = a->exits->item; g < a->exits->item + a->exits->count; g++) {
        if (!exit_group_is_shown(a->exits, g))
            continue;
        a->other_exits -= g->count;
        const bool is_command = a->exits->exits == 1 && g->first->process->number == a->failure->command.process;
        const bool is_known = is_command && g->first->process != node && !*g->first->root;
        if (!is_known)
            ending_add(a, run, g->first->process, g->first->status, g);
    }
}

/* A failed run lists the exits before its failure among its endings. */
static struct account_death death_find(const struct conclusion *c, const struct run *run, bool has_failed)
{
    struct account_death first = {0};
    const struct failure_endings *endings = &c->failure.endings;
    bool *member = conclusion_members(c, run->process, run->processes);
    size_t count = 0;
    for (size_t i = 0; i < run->processes && !workload_is_present(&c->failure.workload); i++) {
        const struct store_process *p = &run->process[i];
        const struct death *d = &endings->conduct[i].death;
        if ((has_failed && !d->is_late) || !ends_is_notable(endings, run->process, run->processes, member, i))
            continue;
        count++;
        if (!first.process || p->end < first.process->end)
            first = (struct account_death){p, d->hidden_status ?: endings->status[i], d->is_late, 0};
        first.others = count - 1;
    }
    free(member);
    return first;
}

/* A node that could not write explains more than the client that it left without an answer. */
static void disk_error_find(struct account *a, const struct run *run)
{
    for (const struct incident *i = NULL; (i = incidents_next(a->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        if (i->is_server && incident_is_disk_error(i->error)) {
            a->disk_error = i;
            conclusion_name_event(run, i->at.process, i->at.sequence, a->disk_event, sizeof a->disk_event);
            return;
        }
    }
}

static void other_tests_find(struct account *a, const struct run *run)
{
    for (size_t i = 0; i < a->failure->items; i++) {
        const struct failure_item *item = &a->failure->item[i];
        const bool is_first = item == a->item || (!i && a->item == &a->reason);
        if (is_first || !*item->test)
            continue;
        struct account_test *test = ARRAY_ADD(a->other_test, a->other_tests);
        test->item = item;
        conclusion_name_event(run, item->process, item->event, test->event, sizeof test->event);
    }
}

/* ---- threads ---- */

/* Java's main thread, or a thread that Rust's main thread has joined, takes its process with it. */
static bool is_end_of_process(const struct failure *f, const struct failure_conduct *conduct,
                              const struct failure_thread *t)
{
    for (const struct failure_item *item = f->item; conduct->has_panicked && item < f->item + f->items; item++) {
        if (item->process == t->item.process)
            return item->event == t->item.event;
    }
    return false;
}

static bool is_thread_notable(const struct account *a, const struct conclusion *c, const struct run *run,
                              const struct failure_thread *t)
{
    const struct store_process *p = store_process_find(run->process, run->processes, t->item.process);
    const struct failure_conduct *conduct = &c->failure.endings.conduct[p - run->process];
    const bool is_in_teardown = t->time > c->progress.until || (conduct->stopped && t->time >= conduct->stopped);
    if (is_in_teardown || is_end_of_process(&c->failure, conduct, t))
        return false;

    /* A server may have a thread for each request, which logs its error and ends. */
    if (t->report == THREAD_LOGGED && (!a->failed || store_process_is_helper(p)))
        return false;
    for (size_t i = 0; i < a->threads; i++) {
        if (text_is(a->thread[i]->item.message, t->item.message))
            return false;
    }
    return true;
}

/* Exceptions that nobody caught come first. */
static void threads_find(struct account *a, struct conclusion *c, const struct run *run)
{
    struct failure *f = &c->failure;
    failure_threads_find(f, run);
    for (int wants_logged = 0; wants_logged <= 1; wants_logged++) {
        for (const struct failure_thread *t = f->thread; t < f->thread + f->threads; t++) {
            const bool is_wanted = (t->report == THREAD_LOGGED) == wants_logged && a->threads < ACCOUNT_THREADS;
            if (is_wanted && is_thread_notable(a, c, run, t))
                a->thread[a->threads++] = t;
        }
    }
}

/* ---- all ---- */

/* The node that died first is the subject, also if only a later one printed an error message. */
static bool is_of_other_node(const struct conclusion *c, const struct failure_item *item)
{
    const struct store_process *p = store_process_find(c->verdict.process, c->verdict.processes, item->process);
    return c->crashed && p && !*item->test && !store_process_is_helper(p) && !text_is(p->node, c->crashed->node);
}

static void choose_item(struct account *a, const struct conclusion *c)
{
    const bool has_first = c->failure.items && !is_of_other_node(c, c->failure.item);
    const struct failure_item *first = has_first ? c->failure.item : NULL;
    const bool is_named = c->item && c->item->test[0];
    a->item = first && !is_named && (first->test[0] || !c->item) ? first : c->item;

    /* A crash report follows the message of the failed assertion. */
    const struct crash_site *site = a->site;
    if (!site || !*site->message)
        return;
    const bool is_of_report = a->item && a->item->process == site->process && !*a->item->test;
    if (!is_of_report || (account_is_telling(a) && !site->is_assertion))
        return;
    a->reason = (struct failure_item){.kind = FAILURE_ABORT, .process = site->process, .event = site->message_event};
    text_copy(site->message, a->reason.message, sizeof a->reason.message);
    a->item = &a->reason;
}

/* A program may print its usage text or "exiting" after the error. The fingerprint stays that of the conclusion's item.
 */
static void choose_reason(struct account *a, const struct run *run)
{
    const bool is_weak = a->item && !account_is_telling(a) && !a->item->test[0];
    const struct store_process *p = is_weak ? store_process_find(run->process, run->processes, a->item->process) : NULL;
    const struct incident *error = p && p->status ? incidents_last_error(a->incidents, p) : NULL;
    if (!error || error->severity < INCIDENT_ERROR || strstr(a->item->message, error->text))
        return;

    struct problem last;
    problem_read(a->item->message, &last);
    const bool is_a_reason =
        a->item->kind == FAILURE_LOG || (last.level != PROBLEM_NONE && error->severity < INCIDENT_FATAL);
    if (is_a_reason && !problem_is_farewell(a->item->message))
        return;

    a->reason =
        (struct failure_item){.kind = FAILURE_LOG, .process = error->last.process, .event = error->last.sequence};
    text_copy(error->text, a->reason.message, sizeof a->reason.message);
    a->item = &a->reason;
    conclusion_name_event(run, a->item->process, a->item->event, a->event, sizeof a->event);
}

/* Whether the account is about the failure whose call a replay has found. */
static bool is_at_call(const struct account *a, const struct conclusion *c)
{
    return c->moment.source == MOMENT_CALL && a->item && a->item->process == c->failure.item[0].process;
}

/* A server's own message has a row among the incidents. The last row is then the end of the command. */
static void make_last_row(struct account *a, const struct conclusion *c, const struct run *run)
{
    char how[160];
    const struct failure_ending *end = &a->failure->command;
    const struct store_process *p = a->item ? store_process_find(run->process, run->processes, a->item->process) : NULL;
    a->end = (struct key_event){.time = c->end, .is_failure = true};
    if (is_at_call(a, c)) {
        a->end.time = c->moment.at.time;
        snprintf(a->end.text, sizeof a->end.text, "%s fails", a->item->test[0] ? a->item->test : "the check");
        conclusion_name_event(run, c->moment.at.process, c->moment.at.sequence, a->end.event, sizeof a->end.event);
        return;
    }
    if (c->verdict.promise) {
        a->end.time = c->moment.at.time;
        snprintf(a->end.text, sizeof a->end.text, "the workload reports the broken promise");
        text_copy(a->event, a->end.event, sizeof a->end.event);
        return;
    }
    if (p && store_process_is_helper(p) && account_is_telling(a) && end->end != FAILURE_END_TIMEOUT) {
        stream_time(run->store, a->item->process, a->item->event, &a->end.time, NULL);
        snprintf(a->end.text, sizeof a->end.text, "%s fails", a->item->test[0] ? a->item->test : "the check");
        text_copy(a->event, a->end.event, sizeof a->end.event);
    } else {
        if (a->is_stuck)
            snprintf(how, sizeof how, "cannot continue");
        else if (end->end == FAILURE_END_TIMEOUT)
            snprintf(how, sizeof how, "times out");
        else
            snprintf(how, sizeof how,
                     end->end == FAILURE_END_SIGNAL ? "is killed by signal %d" : "exits with status %d", end->status);
        snprintf(a->end.text, sizeof a->end.text, "the command %s", how);
        if (end->process)
            conclusion_name_event(run, end->process, end->event, a->end.event, sizeof a->end.event);
        const uint64_t finish = store_processes_begin(run->process, run->processes) + a->failure->duration;
        a->end.time = a->failure->duration ? finish : c->end;
    }
    if (a->end.time < a->incidents->end && a->incidents->end != INCIDENT_NEVER)
        a->end.time = a->incidents->end;
}

void account_add_timeline(struct account *a, const struct run *run, const struct incidents *passed)
{
    struct key_events_input in = {a->incidents, passed, run->process, run->processes,
                                  .end = a->failure->failed ? &a->end : NULL};
    if (a->item)
        in.message = (struct flow_at){.process = a->item->process, .sequence = a->item->event};
    key_events_choose(&a->timeline, &in);
}

static const struct observed *observe(const struct account *a, struct conclusion *c, const struct run *run)
{
    const struct flow_at printed = {.process = a->item->process, .sequence = a->item->event};
    return conclusion_requests(c, run, is_at_call(a, c) ? &c->moment.at : &printed);
}

/* The connections of a node that crashed are no questions of the test. */
static bool is_by_server(const struct account *a, const struct run *run)
{
    const struct store_process *p = store_process_find(run->process, run->processes, a->item->process);
    return p && !store_process_is_helper(p) && incidents_next(a->incidents, NULL, INCIDENT_LISTEN, p->node) &&
           !a->item->test[0];
}

bool account_has_cause(const struct account *a)
{
    return verdict_violation(a->verdict) && a->verdict->cause.rule_break;
}

/* What the command asked last, and what was different when it passed. */
static void compare(struct account *a, struct conclusion *c, const struct run *run, bool omits_passing_run)
{
    const struct observed *o = a->item && a->item->process ? observe(a, c, run) : NULL;
    if (o && !is_by_server(a, run))
        account_ask(a, c, o);
    if (!omits_passing_run)
        account_compare(a, run, o);
    if (!a->passing.run[0])
        account_add_timeline(a, run, NULL);
}

struct account *account_of_item(struct conclusion *c, const struct run *run)
{
    struct account *a = xcalloc(1, sizeof *a);
    a->failure = &c->failure;
    a->verdict = &c->verdict;
    a->excerpts = &c->verdict.excerpts;
    a->failed = c->failure.failed || c->crashed;
    a->is_stuck = *c->world_end;
    a->site = c->crash_site.process ? &c->crash_site : NULL;
    a->actions = past_actions_read(c, run);
    a->death = death_find(c, run, a->failed);
    if (!a->failed)
        return a;
    store_fact(run->store, "command", a->command, sizeof a->command);
    choose_item(a, c);
    if (conclusion_is_bystander(c, run, a->item))
        a->item = NULL;
    const struct failure_ending *end = &c->failure.command;
    if (a->item)
        conclusion_name_event(run, a->item->process, a->item->event, a->event, sizeof a->event);
    else if (end->process)
        conclusion_name_event(run, end->process, end->event, a->event, sizeof a->event);
    return a;
}

struct account *account_make(struct conclusion *c, const struct run *run, const struct account_options *options)
{
    struct account *a = account_of_item(c, run);
    threads_find(a, c, run);
    if (!a->failed)
        return a;
    if (verdict_violation(&c->verdict) && !account_is_telling(a) && !options->is_exhaustive)
        return a;
    a->incidents = conclusion_incidents(c, run);
    choose_reason(a, run);
    a->is_by_shell = account_is_by_shell(run, a->item ? a->item->process : c->failure.command.process);
    make_last_row(a, c, run);
    if (!c->verdict.promise) /* The workload's own stack says nothing about the server. */
        account_find_source(a, c, run, options->may_replay);
    compare(a, c, run, options->omits_passing_run);
    endings_find(a, c, run);
    other_tests_find(a, run);
    disk_error_find(a, run);
    panics_find(a, c, run, options->may_replay);

    struct diagnosis stored;
    if (diagnosis_load(run->store, &stored))
        a->diagnosis = xmemdup(&stored, sizeof stored);
    holds_summarize(a, c, run);
    return a;
}

void account_free(struct account *a)
{
    if (!a)
        return;
    free(a->diagnosis);
    free(a->actions.item);
    free(a->exits);
    free(a->ending);
    free(a->other_test);
    free(a->panic);
    free(a);
}

bool account_has_passed(const struct account *a)
{
    return a && !a->failed && a->failure->command.end != FAILURE_END_UNKNOWN;
}

bool account_has_failed(const struct account *a)
{
    return a && a->failed;
}
