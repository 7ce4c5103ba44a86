/* The first failure of each Go test, among the messages that it printed with t.Log and t.Error. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "failure/go_choice.h"
#include "failure/grammar.h"
#include "log/words.h"
#include "native/symptom_internal.h"
#include "util/alloc.h"
#include "util/text.h"

#define RECOVERED "test panicked: "           /* by a suite of testify */
#define TEMPORARY "TempDir RemoveAll cleanup" /* by the package testing */
#define GO_RACE_NOTICE "race detected during execution"
#define FLAT_MOST 2048
#define SEARCHES_MOST 300 /* for the lines of a report, since each one searches the test's source */
#define SHOWN_LINES 3     /* More lines below a complete sentence are a dump. */
#define TESTS_MOST 200

/* How far a message can be trusted to be the failure of its test. */
enum rank {
    RANK_NONE,
    RANK_LOG,
    RANK_FOREIGN, /* From here on the source does not say that it is a log. This one is in no test file. */
    RANK_UNKNOWN,
    RANK_WRONG_FOREIGN,
    RANK_WRONG,
    RANK_FAILURE,
};

struct message {
    const struct passage *passage;
    struct site at;  /* with its standing */
    bool may_be_log; /* although its rank is RANK_FAILURE */
    struct go_rating rating;
    enum rank rank;
};

/* Of testify's trace; all zeros where the message has no such frame. */
struct trace {
    struct site innermost;
    struct site outer, called; /* the outermost frame in a test file, and the one that it calls */
};

static struct trace trace_of(const struct passage *p)
{
    struct trace t = {0};
    assert(p->stacks || !p->is_of_testify);
    const struct passage_stack *stack = p->is_of_testify ? &p->stack[p->stacks - 1] : NULL;
    for (size_t i = 0; stack && i < stack->frames; i++) {
        const struct passage_frame *frame = &stack->frame[i];
        t.innermost = stack->frame->site;
        if (text_ends(frame->site.file, "_test.go")) {
            t.outer = frame->site;
            t.called = i ? frame[-1].site : (struct site){0};
        }
    }
    return t;
}

/* ---- which message is the failure ---- */

static enum go_role role_find(struct reading *r, const char *test, const struct passage *p, struct site *at,
                              bool may_be_stale)
{
    char text[FLAT_MOST], error[128], remark[512];
    passage_text_flatten(&p->text, text, sizeof text);
    passage_text_flatten(&p->error, error, sizeof error);
    passage_text_flatten(&p->remark, remark, sizeof remark);
    struct source_file *f = sources_open(&r->sources, at->file);
    const struct trace trace = trace_of(p);
    const struct go_message asked = {.test = test,
                                     .text = text,
                                     .error = p->is_of_testify ? error : NULL,
                                     .remark = remark,
                                     .is_direct = site_is(&trace.innermost, at),
                                     .may_be_stale = may_be_stale};
    if (!f && text_ends(at->file, "_test.go"))
        at->standing = STANDING_GONE;
    return f ? go_message_find(&r->sources, f, &asked, at) : ROLE_UNKNOWN;
}

static struct message message_rate(struct reading *r, const char *test, bool may_be_stale, const struct site *best,
                                   const struct passage *p)
{
    struct log_line log;
    struct message m = {.passage = p, .at = p->at};
    struct go_line l = {p->at.file, p->at.line, p->first, ROLE_UNKNOWN};
    if (p->kind != PASSAGE_GO_MESSAGE || text_starts(l.text, GO_RACE_NOTICE))
        return m;
    const bool is_in_test = text_ends(l.file, "_test.go");
    const bool is_harmless =
        go_line_role(&l) == ROLE_LOG ? !text_starts(l.text, "ERROR ") : !go_line_rate(&l, NULL, &log).weight;
    if (is_harmless && !is_in_test)
        return m;

    char flat[FLAT_MOST];
    passage_text_flatten(&p->text, flat, sizeof flat);
    const bool may_search = may_be_stale && r->searches++ < SEARCHES_MOST;
    l.role = p->is_of_testify ? ROLE_FAILURE : role_find(r, test, p, &m.at, may_search);
    l.role = go_line_role(&l);
    m.rating = go_line_rate(&l, &(struct go_line){best->file, .line = best->line}, &log);
    const bool is_wrong = log_sounds_wrong(flat) || failure_names_leak(flat);

    m.may_be_log = l.role == ROLE_FAILURE_OR_STALE && !is_wrong;
    if (m.rating.weight == WEIGHT_GO_FAILURE)
        m.rank = RANK_FAILURE;
    else if (m.rating.weight < WEIGHT_GO_LINE)
        m.rank = m.rating.weight ? RANK_LOG : RANK_NONE;
    else if (is_in_test)
        m.rank = is_wrong ? RANK_WRONG : RANK_UNKNOWN;
    else
        m.rank = is_wrong ? RANK_WRONG_FOREIGN : RANK_FOREIGN;
    return m;
}

struct choice {
    struct message best;
    struct message rival; /* It may be the failure instead. */
};

static void choice_update(struct choice *c, const struct message *m)
{
    const bool is_repeated = site_is(&m->at, &c->best.at);
    if (c->best.rank == RANK_FAILURE) {
        c->best = m->rank == RANK_FAILURE && !m->may_be_log ? *m : c->best;
    } else if (!go_rating_replaces(c->best.rating, m->rating)) {
        const bool is_in_test = m->rank == RANK_UNKNOWN || m->rank == RANK_WRONG;
        const bool is_rival = is_in_test || m->rank == c->best.rank;
        c->rival = is_rival && m->rank >= RANK_UNKNOWN && m->rank >= c->rival.rank && !is_repeated ? *m : c->rival;
    } else if (m->rank) {
        const enum rank doubted = m->rank == RANK_WRONG_FOREIGN ? RANK_UNKNOWN : RANK_WRONG;
        if (!is_repeated)
            c->rival = c->best.rank >= doubted ? c->best : (struct message){.rank = RANK_NONE};
        c->best = *m;
    }
}

/* Whether this checkout explains each message of a test file at its own line, and one of them fails. Such a report is
 * read exactly as a run is. */
static bool fits_checkout(struct reading *r, const char *test, const struct failure *f)
{
    bool has_failure = false;
    for (size_t i = 0; i < f->passages; i++) {
        const enum rank rank = message_rate(r, test, false, &f->passage[i]->at, f->passage[i]).rank;
        if (rank == RANK_UNKNOWN || rank == RANK_WRONG)
            return false;
        has_failure |= rank == RANK_FAILURE;
    }
    return has_failure;
}

static struct choice choose(struct reading *r, const char *test, const struct failure *f)
{
    const bool may_be_stale = r->is_report && !fits_checkout(r, test, f);
    struct choice c = {0};
    for (size_t i = 0; i < f->passages && (c.best.rank != RANK_FAILURE || c.best.may_be_log); i++) {
        const struct message m = message_rate(r, test, may_be_stale, &c.best.at, f->passage[i]);
        choice_update(&c, &m);
    }
    return c;
}

/* ---- signs ---- */

/* Two assertions in a helper that calls t.Helper() are two checks too. A stale line there tells nothing. */
static void assertion_set(struct reading *r, const char *test, const struct passage *p, struct sign *sign)
{
    struct site inner = trace_of(p).innermost;
    if (r->is_report)
        role_find(r, test, p, &inner, true);
    if (!r->is_report || inner.standing == STANDING_CURRENT)
        sign->caller = inner;
}

/* Two calls of a helper that lacks t.Helper() are two checks, and testify's trace tells them apart. */
static void caller_set(struct reading *r, const char *test, const struct passage *p, struct sign *sign)
{
    const struct trace trace = trace_of(p);
    if (site_is(&trace.outer, &sign->at) && !site_is(&trace.innermost, &sign->at))
        assertion_set(r, test, p, sign);
    if (site_is(&trace.outer, &sign->at) || !trace.outer.line)
        return;
    sign->caller = trace.outer;

    const struct source_file *outer = r->is_report ? sources_open(&r->sources, sign->caller.file) : NULL;
    const struct source_file *inner = outer ? sources_open(&r->sources, trace.called.file) : NULL;
    const bool is_at_check = trace.called.line == sign->at.line && sign->at.now;
    const char *line = inner ? source_line(inner->text, is_at_check ? sign->at.now : trace.called.line) : NULL;
    const struct source_function *helper = line ? source_function_at(inner, (size_t)(line - inner->text)) : NULL;
    if (!helper)
        return;
    char *call = xasprintf("%.*s(", (int)helper->is.length, helper->is.name);
    snprintf(sign->caller.function, sizeof sign->caller.function, "%.*s", (int)strcspn(test, "/"), test);
    source_site_find(outer, call, &sign->caller);
    *sign->caller.function = '\0';
    free(call);
}

static void sign_add(struct reading *r, const char *test, const struct message *m, enum sign_trust trust,
                     uint32_t rival)
{
    const struct passage *p = m->passage;
    const char *text = passage_text(&p->text);
    struct sign sign = {.kind = SIGN_CHECK, .trust = trust, .at = m->at, .rival = rival};
    char *heading = xstrndup(text, strcspn(text, "\n"));
    if (failure_names_leak(heading) && p->creators.count) {
        go_leak_add(r, test, heading, p);
    } else if (text_starts(heading, RECOVERED)) {
        char *crash = xasprintf("panic: %s", heading + strlen(RECOVERED));
        go_crash_add(r, test, crash, p);
        free(crash);
    } else {
        /* Old versions of testify lack t.Helper() in some assertions, which then print a line of their own. */
        if (trace_of(p).innermost.line && text_starts(m->at.file, "assertion"))
            sign.at = trace_of(p).innermost;
        const struct source_file *f = sources_open(&r->sources, sign.at.file);
        if (r->is_report)
            role_find(r, test, p, &sign.at, true);
        caller_set(r, test, p, &sign);
        if (text_starts(heading, TEMPORARY) || text_ends(m->at.file, ".s")) /* The line depends on Go's version. */
            sign.at = (struct site){0};
        text_copy(test, sign.test, sizeof sign.test);
        if (p->more_lines > SHOWN_LINES && *p->first && !text_ends(heading, ":"))
            text_copy(heading, sign.text, sizeof sign.text);
        else
            passage_text_flatten(&p->text, sign.text, sizeof sign.text);
        wording_make(text, f ? f->text : NULL, &sign.wording);
        reading_add(r, &sign);
    }
    free(heading);
}

/* A test may hang after its check has failed. Without -v, Go then never prints the check's message. */
static void later_hang_add(struct reading *r, const char *test, const struct passage *crash)
{
    const size_t before = r->out->signs;
    if (crash && go_crash_is_hang(crash->first))
        go_crash_add(r, test, crash->first, crash);
    if (r->out->signs > before)
        r->out->sign[before].trust = TRUST_ALTERNATIVE;
}

/* Returns whether the test shows a failure. Its messages below the rank `least` do not count. */
static bool test_read(struct reading *r, const struct failed_test *t, enum rank least)
{
    struct failure f;
    failure_read_test(&f, t->output);
    const struct choice c = choose(r, t->name, &f);
    const struct passage *leak = failure_passage(&f, PASSAGE_GO_LEAK);
    const struct passage *crash = failure_passage(&f, PASSAGE_GO_CRASH);
    const bool has_race = strstr(t->output, GO_RACE_HEADING) || strstr(t->output, GO_RACE_NOTICE);
    if (has_race)
        go_races_add(r, &f);

    const bool has_crashed = crash && c.best.rank < RANK_FAILURE;
    const bool has_check = !has_crashed && c.best.rank >= (has_race || leak ? RANK_FAILURE : least);
    if (has_crashed)
        go_crash_add(r, t->name, crash->first, crash);
    else if (has_check)
        sign_add(r, t->name, &c.best, c.best.rank <= RANK_FOREIGN ? TRUST_ONLY_LOG : TRUST_FULL,
                 c.rival.rank ? wording_hash(passage_text(&c.rival.passage->text)) : 0);
    else if (leak)
        go_leak_add(r, t->name, leak->first, leak);
    if (has_check && c.rival.rank)
        sign_add(r, t->name, &c.rival, TRUST_ALTERNATIVE, 0);
    if (has_check && r->is_report)
        later_hang_add(r, t->name, crash);
    failure_fini(&f);
    return has_race || has_crashed || has_check || leak;
}

void go_crash_read(struct reading *r, const char *test, const char *output)
{
    struct failure f;
    failure_read_test(&f, output);
    const struct passage *crash = failure_passage(&f, PASSAGE_GO_CRASH);
    if (crash)
        go_crash_add(r, test, crash->first, crash);
    failure_fini(&f);
}

static bool is_parent(const struct failed_test *parent, const struct failed_test *t)
{
    return text_starts(t->name, parent->name) && t->name[strlen(parent->name)] == '/';
}

/* A test fails with its subtests, so its own messages then count only if they surely are failures. */
void go_signs_read(struct reading *r, const struct failed_test *const *test, size_t count)
{
    bool is_outer[TESTS_MOST] = {0};
    bool shows_failure[TESTS_MOST] = {0};
    count = count < TESTS_MOST ? count : TESTS_MOST;
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < count; k++)
            is_outer[i] = is_outer[i] || is_parent(test[i], test[k]);
        shows_failure[i] =
            !is_outer[i] && test[i]->output && test_read(r, test[i], *test[i]->name ? RANK_LOG : RANK_WRONG_FOREIGN);
    }
    for (size_t i = 0; i < count; i++) {
        bool is_explained = false;
        for (size_t k = 0; k < count; k++)
            is_explained = is_explained || (shows_failure[k] && is_parent(test[i], test[k]));
        if (is_outer[i] && test[i]->output)
            test_read(r, test[i], is_explained ? RANK_FAILURE : RANK_LOG);
    }
}
