/* The steps of a command that failed apart from its tests.
 *
 * A runner, and each script above it, exits with an error because a test failed. That is no further failure. The
 * process tree shows what else went wrong. It cannot show whether a script ignored a step's status, so a step that
 * reports an error after the tests counts: a failure too many can be listed as known, but a hidden one cannot. */
#include "failure/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "log/words.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define PLAIN_FAILURE W_EXITCODE(1, 0) /* Anything may be meant by it. */

/* ---- what each process did ---- */

static bool is_file_test(int32_t call)
{
    return call == SYS_stat || call == SYS_lstat || call == SYS_newfstatat || call == SYS_statx || call == SYS_access ||
           call == SYS_faccessat || call == SYS_faccessat2;
}

bool steps_want(int32_t call)
{
    return is_file_test(call) || call == SYS_open || call == SYS_openat || call == SYS_chdir;
}

static bool has_text(struct trace_bytes printed, const char *text)
{
    return memmem(printed.data, printed.length, text, strlen(text)) != NULL;
}

void steps_see(struct endings *n, size_t which, const struct trace_event *event, int output, struct trace_bytes printed)
{
    const struct store_process *p = &n->process[which];
    struct step_signs *signs = &n->signs[which];
    int64_t pid;
    int status;
    if (trace_waited(event, &pid, &status)) {
        signs->child = pid;
        signs->has_tested_file = false;
        signs->has_failed_child = status != 0;
        signs->waited = status ? event->sequence : signs->waited;
    }
    const bool has_path = event->input[0].length || event->input[1].length; /* fstat(3) passes an empty one. */
    signs->has_tested_file |= (is_file_test(event->call) && has_path) || (steps_want(event->call) && event->result < 0);
    if (!output)
        return;

    signs->has_complained |= output == 2;
    if (failure_is_go_test(p)) {
        signs->has_report |= has_text(printed, "--- FAIL: ");
        signs->has_summary |= has_text(printed, "FAIL\n");
    }
    /* "make: *** [Makefile:4: lint] Error 1". The line of an ignored error has no stars. */
    if (signs->has_failed_child && has_text(printed, ": *** [")) {
        for (size_t i = which + 1; i < n->count; i++)
            n->signs[i].is_blamed |= n->process[i].parent == p->number && n->process[i].pid == signs->child;
    }
}

/* ---- the tree ---- */

/* A process, with all programs that it executed in turn. */
struct step {
    struct step *parent;
    struct step *self; /* the entry of its first program; only that one is filled in */
    const struct store_process *first, *last;
    const struct step_signs *signs; /* of `last` */
    int status;
    bool has_failed; /* by itself: nobody killed it */
    bool reports_test;
    bool has_tests;            /* It or a descendant reports a failed test. */
    const struct step *runner; /* its last child with tests, preferably one that failed */
    bool has_failed_step;      /* A child failed after `runner`. */
    bool has_listed_step;
};

struct tree {
    struct failure *failure;
    const struct endings *endings;
    const struct said_failure *found; /* the most telling first */
    size_t founds;
    struct step *step;
};

static struct step *step_of(const struct tree *t, uint32_t number)
{
    const struct store_process *all = t->endings->process;
    const struct store_process *p = number ? store_process_find(all, t->endings->count, number) : NULL;
    return p ? t->step[p - all].self : NULL;
}

static void tree_build(struct tree *t)
{
    const struct endings *n = t->endings;
    for (size_t i = 0; i < n->count; i++) {
        const struct store_process *p = &n->process[i];
        struct step *parent = step_of(t, p->parent);
        struct step *s = p->same_pid && parent ? parent : &t->step[i];
        if (s != parent)
            *s = (struct step){.parent = parent, .first = p};
        t->step[i].self = s;
        s->last = p;
        s->signs = &n->signs[i];
        s->status = n->status[i];
        const bool has_crashed = trace_is_crash(s->status) && !(n->sent[i] >> (WTERMSIG(s->status) - 1) & 1);
        s->has_failed = has_crashed || (s->status > 0 && WIFEXITED(s->status) && !n->conduct[i].stopped);
    }

    for (const struct said_failure *f = t->found; f < t->found + t->founds; f++) {
        struct step *s = f->weight && *f->item.test ? step_of(t, f->item.process) : NULL;
        if (s)
            s->reports_test = true;
        for (; s; s = s->parent)
            s->has_tests = true;
    }
    for (struct step *s = t->step; s < t->step + n->count; s++) {
        if (s->has_tests && s->parent && (s->status || !s->parent->runner))
            s->parent->runner = s;
    }
}

/* The most telling words of the step, or of a descendant that failed. NULL: there are none. */
static const struct said_failure *words_of(const struct tree *t, const struct step *s)
{
    for (const struct said_failure *f = t->found; f < t->found + t->founds && f->weight; f++) {
        const struct step *writer = step_of(t, f->item.process);
        while (writer && writer != s && writer->has_failed)
            writer = writer->parent;
        if (writer == s && !*f->item.test)
            return f;
    }
    return NULL;
}

/* What the process itself said after its last child that failed, except for a count of the failed tests. */
static const struct said_failure *closing_words_of(const struct tree *t, const struct step *s)
{
    for (const struct said_failure *f = t->found; f < t->found + t->founds && f->weight; f++) {
        const bool is_late = f->item.process == s->last->number && f->item.event > s->signs->waited;
        const bool is_trace = *f->item.message == '+'; /* of set -x */
        if (is_late && !is_trace && !*f->item.test && !log_is_tally(f->item.message))
            return f;
    }
    return NULL;
}

static void step_add(const struct tree *t, struct step *s, const struct said_failure *words, bool is_after_tests)
{
    struct failure *f = t->failure;
    const struct failure_item silence = {.process = s->last->number, .event = MAX(s->last->events, 1) - 1};
    if (f->steps < FAILURE_ITEMS)
        *ARRAY_ADD(f->step, f->steps) = (struct failure_step){words ? words->item : silence, is_after_tests};
    for (; s; s = s->parent)
        s->has_listed_step = true;
}

/* ---- which steps count ---- */

static bool is_shell(const struct store_process *p)
{
    return text_ends(text_base_name(p->exe), "sh") || text_is(text_base_name(p->exe), "busybox");
}

/* A runner names each of its children that fails. A script does not. */
static bool is_script(const struct tree *t, const struct step *s)
{
    const struct store_process *p =
        store_process_find(t->endings->process, t->endings->count, s->runner->first->parent);
    return is_shell(p) || (text_starts(text_base_name(p->exe), "python") && !s->reports_test);
}

static bool has_own_status(const struct step *script)
{
    return script->status != script->runner->status && script->status != PLAIN_FAILURE;
}

static bool follows_tests(const struct step *s)
{
    const struct step *runner = s->parent->runner;
    return s > runner && s->first->start >= runner->last->end;
}

/* `s` failed without a test, and another child of its parent has failed tests. */
static bool sibling_counts(const struct tree *t, const struct step *s, const struct said_failure *words)
{
    const struct step *parent = s->parent;
    const struct step *runner = parent->runner;
    const bool is_test_program = failure_is_go_test(s->last) && !failure_is_go_test(parent->last);
    if (t->endings->signs[s - t->step].is_blamed || is_test_program)
        return true;
    if (!is_script(t, parent))
        return false;

    const bool passes_status_on = parent->status == runner->status && parent->status != PLAIN_FAILURE;
    if (passes_status_on && s->status != parent->status)
        return false;
    if (follows_tests(s))
        return words || s->signs->has_complained || WIFSIGNALED(s->status);

    /* Before the tests, scripts poll and clean up, and those commands fail routinely. */
    const bool has_set_status = has_own_status(parent) && s->status == parent->status;
    const bool has_failed_check = words && words->weight >= WEIGHT_TESTS && words->item.kind != FAILURE_EXCEPTION;
    return s->last->end <= runner->first->start && (has_set_status || has_failed_check);
}

/* With the status of its tests, a script may only be commenting on their failure. */
static bool script_counts(const struct step *s, const struct said_failure *words)
{
    if (has_own_status(s))
        return true;
    if (!words || strstr(words->item.message, "CalledProcessError")) /* Python passes a status on in this way. */
        return false;

    const bool has_executed_step = s->last->number != s->runner->first->parent;
    const bool has_checked = is_shell(s->last) && (s->has_failed_step || s->signs->has_tested_file);
    return words->item.kind != FAILURE_LAST_LINE || has_executed_step || (has_checked && s->signs->has_complained);
}

/* Whether a Go test program ended early, and no failed test stands for that. */
static bool is_cut_short(const struct tree *t, const struct step *s)
{
    for (const struct said_failure *f = t->found; f < t->found + t->founds && f->weight; f++) {
        const bool is_fatal = f->is_begun || f->item.kind == FAILURE_PANIC;
        if (f->item.process == s->last->number && is_fatal)
            return false;
    }
    return s->signs->has_report && (!s->signs->has_summary || s->status != PLAIN_FAILURE);
}

/* The go command runs the tests of other packages if one does not compile. */
static void build_errors_add(const struct tree *t, struct step *s)
{
    for (const struct said_failure *f = t->found; f < t->found + t->founds && f->weight >= WEIGHT_TESTS; f++) {
        if (f->item.process == s->last->number && f->item.kind == FAILURE_RUNNER && !*f->item.test && f->item.line)
            step_add(t, s, f, false);
    }
}

static void step_judge(const struct tree *t, struct step *s)
{
    if (!s->has_tests) {
        if (!s->parent || !s->parent->runner || !s->parent->has_failed || !store_process_is_helper(s->last))
            return;
        const struct said_failure *words = words_of(t, s);
        s->parent->has_failed_step |= follows_tests(s);
        if (sibling_counts(t, s, words))
            step_add(t, s, words, follows_tests(s));
        return;
    }

    const struct said_failure *words = closing_words_of(t, s);
    if (text_is(text_base_name(s->last->exe), "go"))
        build_errors_add(t, s);
    else if (s->reports_test && is_cut_short(t, s))
        step_add(t, s, words, false);
    else if (s->runner && !s->has_listed_step && is_script(t, s) && script_counts(s, words))
        step_add(t, s, words, true);
}

static bool have_tests_exited(const struct tree *t)
{
    for (const struct step *s = t->step; s < t->step + t->endings->count; s++) {
        if (s->reports_test && s->status && !s->has_failed)
            return false;
    }
    return true;
}

void steps_find(struct failure *f, const struct said_failure *found, size_t count, const struct endings *n)
{
    struct tree t = {f, n, found, count, xcalloc(n->count + 1, sizeof *t.step)};
    tree_build(&t);
    for (size_t i = n->count; i-- > 0;) { /* children first */
        if (t.step[i].has_failed)
            step_judge(&t, &t.step[i]);
    }

    struct step *command = step_of(&t, f->command.process);
    const bool was_ended = f->command.end == FAILURE_END_TIMEOUT || f->command.end == FAILURE_END_SIGNAL;
    f->is_ended_after_tests = was_ended && command && command->runner && have_tests_exited(&t);
    if (f->is_ended_after_tests)
        step_add(&t, command, NULL, true);
    free(t.step);
}
