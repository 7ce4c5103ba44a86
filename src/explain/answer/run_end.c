#include "answer/run_end.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "account/helpers.h"
#include "account/java_pause.h"
#include "autopsy/report.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "failure/node_list.h"
#include "hang/hang.h"
#include "simulate/simulate.h"
#include "stall/stall.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

const char *const run_end_kind_names[] = {"unknown", "passed", "stopped", "failed"};

static void end_set(struct run_end *end, enum run_end_kind kind, const char *verb)
{
    end->kind = kind;
    text_copy(verb, end->verb, sizeof end->verb);
}

/* ---- what ended the command ---- */

static bool world_ended_by(struct store *s, enum simulate_end how)
{
    char name[16] = "";
    store_fact(s, "world_end", name, sizeof name);
    return text_is(name, simulate_end_names[how]);
}

static bool bytes_are(struct trace_bytes bytes, const char *text)
{
    return bytes.data && bytes.length == strlen(text) && !memcmp(bytes.data, text, bytes.length);
}

/* The recorder's own stream has the faults, also in a redacted run. */
static bool is_killed_by_fault(const struct conclusion *c, const struct run *run)
{
    const struct failure_ending *command = &c->failure.command;
    const struct store_process *p = store_process_find(run->process, run->processes, command->process);
    if (!p || command->end != FAILURE_END_SIGNAL || command->status != SIGKILL)
        return false;

    bool is_killed = false;
    struct trace_event event;
    struct stream *faults = stream_open(run->store, 0, NULL);
    while (faults && stream_next(faults, &event, NULL) == 1) {
        if (event.code == TRACE_FAULT && bytes_are(event.field_bytes[2], p->node))
            is_killed |= bytes_are(event.field_bytes[0], "kill") || bytes_are(event.field_bytes[0], "crash");
    }
    stream_close(faults);
    return is_killed;
}

/* Returns false if the command ended by itself, or hung. */
static bool interruption_read(struct run_end *end, const struct conclusion *c, const struct run *run)
{
    struct store *s = run->store;
    const bool is_unfit =
        world_ended_by(s, SIMULATE_UNFIT) || world_ended_by(s, SIMULATE_UNPLACED) || world_ended_by(s, SIMULATE_CRAWLS);
    if (store_fact(s, "cut_short", NULL, 0)) {
        end_set(end, RUN_END_STOPPED, "was ended by its plan");
    } else if (is_killed_by_fault(c, run)) {
        end_set(end, RUN_END_STOPPED, "was ended by an injected fault");
    } else if (world_ended_by(s, SIMULATE_FAILS)) { /* as by --limit */
        end_set(end, RUN_END_STOPPED, "was ended by the simulator");
        store_fact(s, "world_end_text", end->message, sizeof end->message);
    } else if (c->failure.stop == STOP_SERVERS) {
        end_set(end, RUN_END_STOPPED, "was stopped from outside");
    } else if (is_unfit) {
        end_set(end, RUN_END_UNKNOWN, "could not be simulated");
        store_fact(s, "world_end_text", end->message, sizeof end->message);
    } else if (verdict_is_unplanned(&c->verdict)) {
        end_set(end, RUN_END_UNKNOWN, "checked nothing");
        text_copy(verdict_unchecked(&c->verdict), end->message, sizeof end->message);
    } else if (c->verdict.autopsy) {
        end_set(end, RUN_END_UNKNOWN, "was read from data directories");
    } else if (c->exit_status < 0) {
        end_set(end, RUN_END_UNKNOWN, conclusion_is_live(c) ? "is still running" : "was not recorded to its end");
    } else if (c->verdict.outcome == RUN_UNCHECKED) {
        end_set(end, RUN_END_UNKNOWN, "is unchecked");
        text_copy(verdict_unchecked(&c->verdict), end->message, sizeof end->message);
    }
    return *end->verb;
}

/* ---- traits ---- */

/* Many programs begin a message with their own name, which two builds need not share. */
static const char *without_program(const struct run *run, const struct failure_item *item)
{
    const struct store_process *p = store_process_find(run->process, run->processes, item->process);
    char *first = xstrndup(item->message, strcspn(item->message, ": "));
    const size_t skipped = p && text_is(text_base_name(first), text_base_name(p->exe)) ? strlen(first) : 0;
    free(first);
    return item->message + skipped;
}

static bool is_placed_by_chance(const struct failure_item *item)
{
    return item->race || failure_is_go_timeout(item);
}

/* A fingerprint would not do: it may hold the program's name, a line, or a cause that only one run shows. */
static uint64_t item_key(const struct run *run, const struct failure_item *item)
{
    char words[PHRASE_MAX];
    const uint64_t test = map_text_key(item->test);
    if (is_placed_by_chance(item) || item->kind == FAILURE_PROMISE)
        return test + item->kind;
    if (text_starts(item->message, "Assertion `")) /* libc quotes the source, so its numbers count. */
        return map_pair_key(test, map_text_key(item->message));
    node_list_phrase(run->process, run->processes, without_program(run, item), words);
    return map_pair_key(test, map_text_key(*item->whole ? item->whole : words));
}

static void place_weigh(struct run_end *end, const struct replay_frame *at)
{
    char function[PHRASE_MAX];
    phrase_make(NULL, 0, at->function, function, sizeof function); /* The compiler numbers closures. */
    end->trait[RUN_END_FUNCTION] = *function ? map_text_key(function) : 0;

    /* The line of a script can move while the build stays the same. */
    static const char *const built[] = {".go", ".rs", ".c", ".cc", ".cpp", ".java", ".py", NULL};
    if (text_ends_any(at->file, built))
        end->trait[RUN_END_LINE] = map_text_key(end->place);
}

/* Tests may fail in any order, and more than once. */
static void items_weigh(struct run_end *end, const struct run *run, const struct failure *f,
                        const struct failure_item *shown)
{
    struct map seen = {0};
    end->trait[RUN_END_MESSAGES] = 1;
    for (size_t i = 0; i < f->items + f->steps; i++) {
        const struct failure_item *item = i < f->items ? &f->item[i] : &f->step[i - f->items].item;
        const bool counts = item == shown || *item->test || i >= f->items;
        const uint64_t key = item_key(run, item);
        if (!counts || map_get(&seen, key))
            continue;
        map_put(&seen, key, end);
        end->trait[RUN_END_MESSAGES] += key;
    }
    if (seen.count > 1) /* The other run may show another one of them. */
        end->trait[RUN_END_CHECK] = end->trait[RUN_END_FUNCTION] = end->trait[RUN_END_LINE] = 0;
    map_fini(&seen);
}

/* ---- a failure of the command, of a test or of a node ---- */

static bool has_deadlock(const struct conclusion *c)
{
    return c->verdict.claims.failure == CLAIM_DEADLOCK;
}

/* Only a crash that printed no line of the project is worth a replay. */
static void place_find(struct run_end *end, struct account *a, const struct conclusion *c, const struct run *run)
{
    const struct failure_item *item = a->item;
    struct replay_frame at = item ? replay_frame_at(item->function, item->file, item->line) : (struct replay_frame){0};
    const bool has_crashed = c->failure.crash.process || (item && item->panic);
    const bool is_placed = item && at.line && !replay_frame_is_library(&at) && !helpers_need_stack(item);
    account_find_source(a, c, run, has_crashed && !is_placed);
    if (a->frames && a->frame->line)
        at = a->frame[0];
    else if (item && !item->stack.frames && item->stack.test.line && !text_ends(item->file, "_test.go"))
        at = replay_frame_at("", item->stack.test.file, item->stack.test.line);
    if (!at.line)
        return;

    snprintf(end->place, sizeof end->place, "%.140s:%u", text_base_name(at.file), at.line);
    end->trait[RUN_END_CHECK] = item ? item->mark : 0;
    if (item ? !is_placed_by_chance(item) && at.line == item->line : has_crashed)
        place_weigh(end, &at);
}

static void item_describe(struct run_end *end, const struct failure *f, const struct failure_item *item)
{
    uint64_t others = f->more;
    for (size_t i = 0; i < f->items; i++)
        others += *f->item[i].test && !text_is(f->item[i].test, item->test);
    char more[64] = "";
    if (others)
        snprintf(more, sizeof more, " (and %lu more failed test%s)", (unsigned long)others, text_plural(others));

    const char *message = item->message + (text_starts(item->message, "panic: ") ? strlen("panic: ") : 0);
    char *text = xasprintf("%s%s%s%s", java_short_name(item->test, item->file), *item->test && *message ? ": " : "",
                           message, more);
    text_copy(text, end->message, sizeof end->message);
    free(text);
}

/* For a failure without an error message. Returns whether the last line of output may be its reason. */
static bool status_describe(struct run_end *end, const struct conclusion *c, const struct run *run)
{
    char signal[TEXT_MAX];
    const struct failure_ending *command = &c->failure.command;
    const struct failure_ending *crash = &c->failure.crash;
    const struct store_process *p = store_process_find(run->process, run->processes, crash->process);
    if (p && crash->process) { /* Process 0 is the recorder. */
        snprintf(end->verb, sizeof end->verb, "crashed with %s", text_signal(crash->status, signal, sizeof signal));
        if (p->number != command->process)
            snprintf(strchr(end->verb, '\0'), sizeof end->verb - strlen(end->verb), " in %.40s", p->node);
    } else if (*c->world_end || world_ended_by(run->store, SIMULATE_WAITS) ||
               world_ended_by(run->store, SIMULATE_LIMIT)) {
        end_set(end, RUN_END_FAILED, "hung");
        text_copy(c->world_end, end->message, sizeof end->message);
    } else if (command->end == FAILURE_END_TIMEOUT) {
        end_set(end, RUN_END_FAILED, "timed out");
    } else if (command->end == FAILURE_END_SIGNAL) {
        snprintf(end->verb, sizeof end->verb, "was killed by %s", text_signal(command->status, signal, sizeof signal));
    } else if (command->status) {
        snprintf(end->verb, sizeof end->verb, "exited with status %d", command->status);
        return true;
    } else if (c->crashed) {
        snprintf(end->message, sizeof end->message, "%.60s ended unexpectedly", c->crashed->node);
    }
    return false;
}

/* The last output may be the log of a node that did not fail, or a digest in a redacted run. */
static bool is_chatter(const struct failure_item *item, const struct conclusion *c, const struct run *run)
{
    const struct store_process *p = store_process_find(run->process, run->processes, item->process);
    if (!p || !store_has(run->store, STORE_STREAMS))
        return true;
    const bool has_failed = p == c->crashed || p->number == c->failure.command.process;
    return item->kind == FAILURE_LAST_LINE && !store_process_is_helper(p) && !has_failed;
}

static void failure_describe(struct run_end *end, struct account *a, const struct conclusion *c, const struct run *run)
{
    const struct failure_item *item = a->item;
    const bool has_error = item && *item->message && account_is_telling(a);
    *end = (struct run_end){RUN_END_FAILED, "failed", .time = c->moment.at.time};
    if (!has_error) {
        const bool has_last_words = status_describe(end, c, run);
        if (has_last_words && item && *item->test)
            end_set(end, RUN_END_FAILED, "failed");
        if (item && !*item->test && (!has_last_words || is_chatter(item, c, run)))
            a->item = item = NULL;
    } else if (failure_is_go_timeout(item)) {
        end_set(end, RUN_END_FAILED, "timed out");
    } else if (item->kind == FAILURE_PANIC) {
        end_set(end, RUN_END_FAILED, "panicked");
    } else if (item->kind == FAILURE_PROMISE) {
        end_set(end, RUN_END_FAILED, "broke a promise");
        end->trait[RUN_END_FINDING] = map_text_key(c->failure.workload.broken->line.name);
    }

    if (item)
        item_describe(end, &c->failure, item);
    if (!c->verdict.promise && !c->verdict.exhaustion)
        place_find(end, a, c, run);
    if (has_deadlock(c)) {
        end_set(end, RUN_END_FAILED, "hung");
        hang_title(c->verdict.hangs->deadlock, end->message, sizeof end->message);
        end->trait[RUN_END_FINDING] = map_text_key(c->verdict.hangs->deadlock->deadlock.name.value);
    }
    if (store_has(run->store, STORE_STREAMS))
        items_weigh(end, run, &c->failure, item);
    else
        end->trait[RUN_END_FUNCTION] = 0; /* Without the message, it may be another frame of the same stack. */
}

/* ---- a failure that only DRD saw ---- */

static void finding_describe(struct run_end *end, const struct conclusion *c)
{
    const struct verdict *v = &c->verdict;
    const struct stall *stall = stalls_failure(v->stalls);
    *end = (struct run_end){RUN_END_FAILED, .verb = "failed"};
    if (v->claims.failure == CLAIM_AUTOPSY) {
        end_set(end, RUN_END_FAILED, "has a problem in its data directories");
        text_copy(v->autopsy->text, end->message, sizeof end->message);
        end->trait[RUN_END_FINDING] = map_text_key(v->autopsy->kind);
    } else if (v->claims.failure == CLAIM_DIFFERENCE) {
        states_headline(v->states->shown[0], end->message, sizeof end->message);
        end->trait[RUN_END_FINDING] = map_text_key(v->states->shown[0]->kind);
    } else if (v->claims.failure == CLAIM_VIOLATION) {
        snprintf(end->verb, sizeof end->verb, "violated %s", raft_property_names[v->finding->property].name);
    } else if (stall) {
        end_set(end, RUN_END_FAILED, "stalled");
        text_copy(stall_title(stall), end->message, sizeof end->message);
        end->trait[RUN_END_FINDING] = map_text_key(stall_kind_id(stall));
    }
}

void run_end_read(struct run_end *end, struct conclusion *c, const struct run *run)
{
    *end = (struct run_end){0};
    struct account *a = account_of_item(c, run);
    const bool is_interrupted = interruption_read(end, c, run);
    const bool has_error = account_is_telling(a) && *a->item->message;
    const bool had_failed = has_error || c->crashed || has_deadlock(c);
    /* The conclusion takes a time limit for a failure, and may explain it by a stall that would have ended. */
    const bool has_stalled = c->kind == CONCLUSION_HANG && !conclusion_is_red(c);
    if (had_failed || (a->failed && !is_interrupted))
        failure_describe(end, a, c, run);
    else if (c->kind == CONCLUSION_VIOLATION || has_stalled)
        finding_describe(end, c);
    else if (!is_interrupted)
        end_set(end, RUN_END_PASSED, "passed");
    account_free(a);

    if (!is_interrupted)
        end->trait[RUN_END_STATUS] = 1 + (uint64_t)c->exit_status;
    if (c->kind == CONCLUSION_VIOLATION && c->verdict.finding)
        end->trait[RUN_END_FINDING] = 1 + (uint64_t)c->verdict.finding->property;
    const struct raft_break *cause = c->verdict.cause.rule_break;
    if (end->kind == RUN_END_FAILED && cause && !cause->unrecorded)
        end->trait[RUN_END_RULE] = 1 + (uint64_t)cause->class;
}

bool run_ends_differ(const struct run_end *a, const struct run_end *b, bool is_same_build)
{
    if (a->kind != b->kind) {
        const bool are_known = a->kind != RUN_END_UNKNOWN && b->kind != RUN_END_UNKNOWN;
        return are_known || a->kind == RUN_END_FAILED || b->kind == RUN_END_FAILED;
    }
    for (int i = 0; i < (is_same_build ? RUN_END_TRAITS : RUN_END_LINE); i++) {
        if (a->trait[i] && b->trait[i] && a->trait[i] != b->trait[i])
            return true;
    }
    return false;
}
