#include "explain/account.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "explain/conclusion.h"
#include "explain/diagnosis.h"
#include "explain/ends.h"
#include "explain/exit_groups.h"
#include "explain/observed.h"
#include "explain/panics.h"
#include "explain/promise.h"
#include "log/last_lines.h"
#include "log/problem.h"
#include "util/alloc.h"
#include "util/text.h"

#define OTHERS_NAMED 10
#define LAST_LINES 8 /* of a node that exited; half as many for its further kinds of exits */

void account_name_event(const struct conclusion_run *run, uint32_t process, uint64_t sequence, char *out, size_t size)
{
    const struct store_process *p = store_process_find(run->process, run->processes, process);
    *out = '\0';
    if (p)
        event_name(p, sequence, out, size);
}

/* ---- lines ---- */

struct account_line *account_add_line(struct account *a, enum section section, const char *event)
{
    if (a->lines == ACCOUNT_LINES)
        return NULL;
    struct account_line *l = &a->line[a->lines++];
    l->section = section;
    snprintf(l->event, sizeof l->event, "%s", event);
    return l;
}

void account_add_excerpt(struct account *a, enum excerpt_role role, const struct replay_frame *place,
                         const struct excerpt_visit *visit)
{
    const struct excerpt *x = a->lines < ACCOUNT_LINES ? excerpts_want(a->excerpts, role, place, visit) : NULL;
    if (!x)
        return;
    if (!a->lines || a->line[a->lines - 1].excerpt)
        account_add_line(a, SECTION_CONTINUED, "");
    a->line[a->lines - 1].excerpt = x;
}

static void describe_end(const struct failure_ending *end, uint64_t duration, char *out, size_t size)
{
    char after[TEXT_MAX + 8] = "", time[TEXT_MAX], signal[TEXT_MAX];
    if (duration)
        snprintf(after, sizeof after, " after %s", text_duration(duration, time, sizeof time));
    switch (end->end) {
    case FAILURE_END_EXIT: snprintf(out, size, "exited with status %d%s", end->status, after); break;
    case FAILURE_END_SIGNAL:
        snprintf(out, size, "was killed by %s%s", text_signal(end->status, signal, sizeof signal), after);
        break;
    case FAILURE_END_TIMEOUT: snprintf(out, size, "timed out%s (exit status %d)", after, end->status); break;
    case FAILURE_END_UNKNOWN: snprintf(out, size, "had not ended when the recording stopped"); break;
    }
}

void account_item(const struct failure_item *item, char *out, size_t size)
{
    char place[300] = "";
    if (item->line && !strstr(item->message, item->file))
        snprintf(place, sizeof place, "%s:%u: ", text_base_name(item->file), item->line);
    snprintf(out, size, "%s%s%s%s", item->test, item->test[0] ? ": " : "", place,
             item->message[0] ? item->message : "failed");
}

void account_title(const struct account *a, char *out, size_t size)
{
    char end[160];
    *out = '\0';
    if (!a || !a->failed)
        return;
    bool has_hung = a->failure->command.end == FAILURE_END_TIMEOUT && a->item && !a->item->message[0];
    if (has_hung) {
        snprintf(out, size, "%s: did not finish", a->item->test);
        return;
    }
    if (a->is_stuck && !account_is_telling(a)) {
        snprintf(out, size, "`%s` did not finish", a->command);
        return;
    }
    if (a->item) {
        account_item(a->item, out, size);
        return;
    }
    describe_end(&a->failure->command, a->failure->duration, end, sizeof end);
    if (a->frames && a->frame[0].line)
        snprintf(out, size, "`%s` %s, in %s, %s:%u", a->command, end, a->frame[0].function,
                 text_base_name(a->frame[0].file), a->frame[0].line);
    else
        snprintf(out, size, "`%s` %s, and printed no error message", a->command, end);
}

bool account_is_telling(const struct account *a)
{
    return a->item && a->item->kind != FAILURE_NONE && a->item->kind != FAILURE_LOG &&
           a->item->kind != FAILURE_LAST_LINE;
}

static bool is_failed_test(const struct account *a, const struct store_process *p)
{
    return a->item && a->item->test[0] && a->item->process == p->number;
}

/* The node that failed: it crashed, or it exited with an error before the command ended. A test may only see that its
 * cluster is incomplete. NULL: there is none. */
static const struct store_process *find_failed_node(const struct account *a, const struct conclusion *c,
                                                    const struct conclusion_run *run, int *status)
{
    const struct store_process *command = store_process_find(run->process, run->processes, a->failure->command.process);
    const struct failure_endings *endings = &a->failure->endings;
    if (c->crashed && WIFEXITED(c->crash_status) && is_failed_test(a, c->crashed))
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
        const struct promise *p = c->verdict.promise; /* An operator's workload restarts nodes all the time. */
        if (p && (i->until != INCIDENT_NEVER || (*p->line->node && !incident_is_of(i, p->line->node))))
            continue;
        if (!i->signal && i->status > 0 && i->process != command &&
            !is_failed_test(a, i->process)) { /* a server without a name */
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

static void tell_last_lines(struct account *a, const struct conclusion_run *run, const struct store_process *p,
                            const struct last_line *first, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char event[96];
        account_name_event(run, first[i].at.process, first[i].at.sequence, event, sizeof event);
        struct account_line *l = account_add_line(a, SECTION_CONTINUED, event);
        if (!l)
            return;
        l->writer = p;
        last_line_quote(&first[i], stpcpy(l->text, "| "), INCIDENT_TEXT);
    }
}

/* `how` is the sentence about the end, and `x` has the reason. Without `x`, the incidents may have one. */
static void tell_end(struct account *a, const struct conclusion_run *run, const struct store_process *p, int status,
                     const char *how, const struct node_exit *x)
{
    char event[96], said[sizeof a->line->text / 2] = "";
    const struct incident *error = incidents_last_error(a->incidents, p);
    const bool is_sudden = WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT;
    const bool has_reason = x ? *x->message : error != NULL;
    const bool is_quoted = has_reason && (!is_sudden || (x ? x->severity : error->severity) == INCIDENT_FATAL);
    struct flow_at at = {.process = p->number, .sequence = p->events ? p->events - 1 : 0};
    if (is_quoted && !a->quoted)
        a->quoted = error;
    if (is_quoted)
        at = x ? x->said : error->last;

    const struct last_line *last = NULL;
    const bool is_read_to_end = x || p->end <= a->incidents->end;
    const size_t most = x && x != a->exits->item->first ? LAST_LINES / 2 : LAST_LINES;
    const size_t lines = is_read_to_end ? incidents_last_lines(a->incidents, p, p->end, most, &last) : 0;
    if (is_quoted && x)
        exit_message_text(x, said, sizeof said);
    else if (is_quoted)
        text_copy(error->text, said, sizeof said);
    else if (lines == 1)
        last_line_quote(last, said, INCIDENT_TEXT);

    const char *message = a->item ? a->item->message : "";
    const bool is_of_node = x && a->item && a->item->process != a->failure->command.process && a->exits->count == 1;
    const bool is_own_message = *message && account_is_telling(a) && (a->item->process == p->number || is_of_node);
    const bool adds_nothing = strstr(message, said) || (is_own_message && strstr(said, message) && !(x && *x->root));
    if (adds_nothing && a->exits->count < 2)
        *said = '\0';
    account_name_event(run, at.process, at.sequence, event, sizeof event);
    struct account_line *l = account_add_line(a, SECTION_CONTINUED, event);
    const char *between = is_sudden && !is_quoted ? "; its last line was: " : ": ";
    if (l)
        snprintf(l->text, sizeof l->text, "%s%s%s", how, *said ? between : "", said);
    if (lines > 1 && !is_failed_test(a, p))
        tell_last_lines(a, run, p, last, lines);
}

/* The first exit often explains the later ones, so each kind of exit gets a line. `node` may be NULL. */
static void tell_exits(struct account *a, const struct conclusion_run *run, const struct store_process *node,
                       int status)
{
    char how[400], end[96];
    if (node && !exit_groups_have(a->exits, node)) {
        const struct failure_ending ending = {.end = WIFSIGNALED(status) ? FAILURE_END_SIGNAL : FAILURE_END_EXIT,
                                              .status = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status)};
        describe_end(&ending, 0, end, sizeof end);
        snprintf(how, sizeof how, "%.100s %s", node->node, end);
        tell_end(a, run, node, status, how, NULL);
    }

    size_t hidden = a->exits->exits;
    for (const struct exit_group *g = a->exits->item; g < a->exits->item + a->exits->count; g++) {
        if (!exit_group_is_shown(a->exits, g))
            continue;
        hidden -= g->count;
        const bool is_command = a->exits->exits == 1 && g->first->process->number == a->failure->command.process;
        if (is_command && g->first->process != node && !*g->first->root) /* The lines above say the same. */
            continue;
        exit_group_text(a->exits, g, how, sizeof how);
        tell_end(a, run, g->first->process, g->first->status, how, g->first);
    }
    struct account_line *l = hidden ? account_add_line(a, SECTION_CONTINUED, "") : NULL;
    if (l)
        snprintf(l->text, sizeof l->text, "%zu more exit%s had another message: see drd explain --json", hidden,
                 hidden == 1 ? "" : "s");
}

/* Every test that failed, not only the first. */
static void tell_others(struct account *a, const struct conclusion_run *run)
{
    const struct failure *f = a->failure;
    size_t others = 0;
    for (size_t i = 0; i < f->items; i++) {
        const struct failure_item *item = &f->item[i];
        char event[96];
        if (item == a->item || (!i && a->item == &a->reason) || !item->test[0] || others++ >= OTHERS_NAMED)
            continue;
        account_name_event(run, item->process, item->event, event, sizeof event);
        struct account_line *l = account_add_line(a, SECTION_CONTINUED, event);
        if (l)
            account_item(item, l->text, sizeof l->text);
    }
    const uint64_t more = (others > OTHERS_NAMED ? others - OTHERS_NAMED : 0) + f->more;
    struct account_line *l = more ? account_add_line(a, SECTION_CONTINUED, "") : NULL;
    if (l)
        snprintf(l->text, sizeof l->text, "%" PRIu64 " more failed: drd explain --json has %s", more,
                 f->more ? "the first of them" : "all of them");
}

/* A node that could not write explains more than the client that it left without an answer. */
static void tell_disk(struct account *a, const struct conclusion_run *run)
{
    for (const struct incident *i = NULL; (i = incidents_next(a->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        char event[96];
        if (!i->is_server || !incident_is_disk_error(i->error))
            continue;
        account_name_event(run, i->at.process, i->at.sequence, event, sizeof event);
        struct account_line *l = account_add_line(a, SECTION_CONTINUED, event);
        if (l)
            incident_words(i, l->text, sizeof l->text);
        return;
    }
}

/* The command of a named test is mostly a path and that name again, and the first screen has little room. */
static void tell_command(struct account *a, const char *end)
{
    struct account_line *l = account_add_line(a, SECTION_CONTINUED, "");
    char *program = xstrndup(a->command, strcspn(a->command, " "));
    const bool is_long = strlen(a->command) + strlen(end) + strlen("`` ") > ACCOUNT_ROW;
    const bool is_test_program = strstr(a->command, "-test.run") || strstr(program, "/deps/");
    if (is_long && is_test_program && a->item->test[0])
        snprintf(l->text, sizeof l->text, "`%s ...` %s", text_base_name(program), end);
    else
        snprintf(l->text, sizeof l->text, "`%s` %s", a->command, end);
    free(program);
}

static void tell_failure(struct account *a, const struct conclusion *c, const struct conclusion_run *run)
{
    char end[160];
    struct account_line *l = account_add_line(a, SECTION_FAILED, a->event);
    account_title(a, l->text, sizeof l->text);
    describe_end(&a->failure->command, a->failure->duration, end, sizeof end);
    const bool ends_itself = !a->is_stuck && !c->verdict.promise && !c->verdict.exhaustion;
    if (a->item && ends_itself)
        tell_command(a, end);
    char why[400];
    if (ends_itself && store_fact(run->store, "world_end_text", why, sizeof why))
        snprintf(account_add_line(a, SECTION_CONTINUED, "")->text, sizeof l->text, "The simulator ended it: %s", why);
    int status = 0;
    const struct store_process *node = find_failed_node(a, c, run, &status);
    const bool restarts_nodes = c->verdict.promise || c->verdict.exhaustion; /* as an operator's workload does */
    a->exits =
        restarts_nodes && !node ? xcalloc(1, sizeof *a->exits) : exit_groups_find(a, run, restarts_nodes ? node : NULL);
    if (!c->verdict.exhaustion)
        tell_exits(a, run, node, status);
    tell_others(a, run);
    tell_disk(a, run);
    account_add_source(a);
    account_add_race(a);

    if (!node)
        node = store_process_find(run->process, run->processes, a->failure->command.process);
    const struct incident *node_end = node ? incidents_end_of(a->incidents, node) : NULL;
    if (!c->verdict.finding || !c->verdict.cause.rule_break)
        account_add_files(a, run, node_end);
}

static void tell_answers(struct account *a)
{
    for (size_t i = 0; i < a->answers; i++) {
        const struct account_answer *answer = &a->answer[i];
        char before[TEXT_MAX];
        struct account_line *l = account_add_line(a, i ? SECTION_CONTINUED : SECTION_ASKED, answer->event);
        if (!l)
            return;
        text_duration(answer->before, before, sizeof before);
        size_t used = (size_t)snprintf(l->text, sizeof l->text, "%s%s%s%s", answer->node, answer->state[0] ? ", " : "",
                                       answer->state, answer->state[0] ? "," : "");
        char *rest = l->text + used;
        const size_t room = sizeof l->text - used;
        const char *request = answer->request[0] ? answer->request : "a request";
        const char *when = i ? "before" : "before the failure";
        if (answer->is_answered)
            snprintf(rest, room, " had answered %s%swith %s, %s %s", answer->request, answer->request[0] ? " " : "",
                     answer->answer, before, when);
        else if (answer->is_refused)
            snprintf(rest, room, " had refused the connection %s %s", before, when);
        else
            snprintf(rest, room, " had not answered %s, sent %s %s", request, before, when);
    }
}

static void tell_passing(struct account *a)
{
    if (!a->passing.run[0] || !a->passing.text[0])
        return;
    struct account_line *l = account_add_line(a, SECTION_PASSING, a->passing.event);
    if (l)
        snprintf(l->text, sizeof l->text, "%s", a->passing.text);
}

static void tell_experiments(struct account *a, const struct conclusion *c, const struct conclusion_run *run)
{
    struct diagnosis stored;
    if (diagnosis_load(run->store, &stored)) {
        a->diagnosis = xmemdup(&stored, sizeof stored);
        diagnosis_tell_cause(a, a->diagnosis);
    }
    holds_tell(a, c, run);
    if (a->diagnosis)
        diagnosis_tell_delays(a, a->diagnosis);
}

/* ---- all ---- */

static void choose_item(struct account *a, const struct conclusion *c)
{
    const struct failure_item *first = c->failure.items ? &c->failure.item[0] : NULL;
    const bool is_named = c->item && c->item->test[0];
    a->item = first && !is_named && (first->test[0] || !c->item) ? first : c->item;
}

/* A program may print its usage text or "exiting" after the error. The fingerprint stays that of the conclusion's item.
 */
static void choose_reason(struct account *a, const struct conclusion_run *run)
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
    account_name_event(run, a->item->process, a->item->event, a->event, sizeof a->event);
}

/* Whether the account is about the failure whose call a replay has found. */
static bool is_at_call(const struct account *a, const struct conclusion *c)
{
    return c->moment.source == MOMENT_CALL && a->item && a->item->process == c->failure.item[0].process;
}

/* A server's own message has a row among the incidents. The last row is then the end of the command. */
static void make_last_row(struct account *a, const struct conclusion *c, const struct conclusion_run *run)
{
    char how[160];
    const struct failure_ending *end = &a->failure->command;
    const struct store_process *p = a->item ? store_process_find(run->process, run->processes, a->item->process) : NULL;
    a->end = (struct key_event){.time = c->end, .is_failure = true};
    if (is_at_call(a, c)) {
        a->end.time = c->moment.at.time;
        snprintf(a->end.text, sizeof a->end.text, "%s fails", a->item->test[0] ? a->item->test : "the check");
        account_name_event(run, c->moment.at.process, c->moment.at.sequence, a->end.event, sizeof a->end.event);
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
            account_name_event(run, end->process, end->event, a->end.event, sizeof a->end.event);
        const uint64_t finish = store_processes_begin(run->process, run->processes) + a->failure->duration;
        a->end.time = a->failure->duration ? finish : c->end;
    }
    if (a->end.time < a->incidents->end && a->incidents->end != INCIDENT_NEVER)
        a->end.time = a->incidents->end;
}

void account_add_timeline(struct account *a, const struct conclusion_run *run, const struct incidents *passed)
{
    struct key_events_input in = {a->incidents, passed, run->process, run->processes,
                                  .end = a->failure->failed ? &a->end : NULL};
    if (a->item)
        in.message = (struct flow_at){.process = a->item->process, .sequence = a->item->event};
    key_events_choose(&a->timeline, &in);
}

static const struct observed *observe(const struct account *a, struct conclusion *c, const struct conclusion_run *run)
{
    const struct flow_at printed = {.process = a->item->process, .sequence = a->item->event};
    return conclusion_requests(c, run, is_at_call(a, c) ? &c->moment.at : &printed);
}

/* The connections of a node that crashed are no questions of the test. */
static bool is_by_server(const struct account *a, const struct conclusion_run *run)
{
    const struct store_process *p = store_process_find(run->process, run->processes, a->item->process);
    return p && !store_process_is_helper(p) && incidents_next(a->incidents, NULL, INCIDENT_LISTEN, p->node) &&
           !a->item->test[0];
}

/* What the command asked last, and what was different when it passed. */
static void compare(struct account *a, struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    const struct observed *o = a->item && a->item->process ? observe(a, c, run) : NULL;
    if (o && !is_by_server(a, run))
        account_ask(a, c, o);
    if (wanted & CONCLUSION_PASSING)
        account_compare(a, run, o);
    if (!a->passing.run[0])
        account_add_timeline(a, run, NULL);
    tell_failure(a, c, run);
}

struct account *account_make(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    struct account *a = xcalloc(1, sizeof *a);
    a->failure = &c->failure;
    a->verdict = &c->verdict;
    a->excerpts = &c->verdict.excerpts;
    a->failed = c->failure.failed || c->crashed;
    a->is_stuck = *c->world_end;
    if (!a->failed)
        return a;
    store_fact(run->store, "command", a->command, sizeof a->command);
    choose_item(a, c);
    const struct failure_ending *end = &c->failure.command;
    if (a->item)
        account_name_event(run, a->item->process, a->item->event, a->event, sizeof a->event);
    else if (end->process)
        account_name_event(run, end->process, end->event, a->event, sizeof a->event);
    if (!(wanted & CONCLUSION_ACCOUNT)) /* The caller only needs the item. */
        return a;
    if (c->verdict.finding && !account_is_telling(a) && !(wanted & CONCLUSION_UNSHOWN))
        return a;
    a->incidents = conclusion_incidents(c, run);
    choose_reason(a, run);
    a->is_by_shell = account_is_by_shell(run, a->item ? a->item->process : end->process);
    make_last_row(a, c, run);
    if (!c->verdict.promise) /* The workload's own stack says nothing about the server. */
        account_find_source(a, c, run, wanted & CONCLUSION_SOURCE);
    compare(a, c, run, wanted);
    panics_tell(a, c, run, wanted & CONCLUSION_SOURCE);
    tell_experiments(a, c, run);
    tell_answers(a);
    tell_passing(a);
    return a;
}

void account_free(struct account *a)
{
    if (!a)
        return;
    free(a->diagnosis);
    free(a->exits);
    free(a);
}

bool account_has_passed(const struct account *a)
{
    return a && !a->failed && a->failure->command.end != FAILURE_END_UNKNOWN;
}
