/* The first failure of each Go test, among the messages that it printed with t.Log and t.Error. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "failure/go_choice.h"
#include "failure/grammar.h"
#include "log/words.h"
#include "native/symptom_internal.h"
#include "results/lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define BLANKS " \t"
#define RECOVERED "test panicked: "           /* by a suite of testify */
#define TEMPORARY "TempDir RemoveAll cleanup" /* by the package testing */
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

/* "FILE:LINE: TEXT" and the lines below it. */
struct block {
    struct site at;
    const char *first; /* the text on its first line */
    char *const *more;
    size_t lines;    /* of `more` */
    bool is_bare;    /* It begins with testify's trace. Old versions erase the line above that, and excerpts omit it. */
    bool may_be_log; /* although its rank is RANK_FAILURE */
    struct go_rating rating;
    enum rank rank;
};

struct message {
    char *text; /* its lines, without indentation and testify's labels */
    char flat[FLAT_MOST];
    char error[128], remark[512];
    bool is_testify;
    struct site frame[2]; /* of testify's trace: the outermost in a test file, and the one that it calls */
    struct site innermost;
};

/* ---- blocks ---- */

static size_t indent_of(const char *line)
{
    size_t columns = 0;
    for (; *line && strchr(BLANKS, *line); line++)
        columns += *line == '\t' ? 8 : 1;
    return columns;
}

/* Reads "FILE.go:LINE", and returns the rest. NULL: the text starts differently. A helper that runs in a goroutine of
 * its own has a line of the runtime's assembly as its caller. */
static const char *place_read(const char *text, struct site *site)
{
    const char *extension = text_starts(text, "asm_") ? ".s:" : ".go:";
    const char *end = memmem(text, strcspn(text, BLANKS), extension, strlen(extension));
    const char *number = end && end > text ? end + strlen(extension) : "";
    if (!isdigit((unsigned char)*number))
        return NULL;

    char *rest;
    char *path = xstrndup(text, (size_t)(number - 1 - text));
    site_set(site, path, (unsigned)strtoul(number, &rest, 10), "");
    free(path);
    return rest;
}

/* GitHub marks such a line as an error, and a pasted line may have lost its indentation. */
static bool heading_read(const char *line, struct block *b)
{
    static const char *const marks[] = {"##[error]", "Error: "};
    static const char trace[] = "Error Trace:";
    const char *text = line + strspn(line, BLANKS);
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        text += text_starts(text, marks[i]) ? strlen(marks[i]) : 0;

    *b = (struct block){.first = text, .is_bare = text_starts(text, trace)};
    if (b->is_bare)
        return place_read(text + strlen(trace) + strspn(text + strlen(trace), BLANKS), &b->at) != NULL;
    const char *rest = place_read(text + strspn(text, BLANKS), &b->at);
    if (!rest || *rest != ':' || !strchr(BLANKS, rest[1]) || (text == line && !text_ends(b->at.file, "_test.go")))
        return false;
    b->first = rest + 1 + strspn(rest + 1, BLANKS);
    return true;
}

static bool continues(const struct block *b, const char *heading, const char *line)
{
    struct block other;
    const char *text = line + strspn(line, BLANKS);
    const size_t indent = indent_of(heading + (text_starts(heading, "##[error]") ? strlen("##[error]") : 0));
    if (text_starts(text, "--- FAIL") || text_starts(text, "=== ") || text_is(text, "FAIL"))
        return false;
    if (indent_of(line) > indent && !(b->is_bare && text_starts(text, "Error Trace:")))
        return true;
    const bool is_heading = heading_read(line, &other);
    if (b->is_bare)
        return !is_heading && (indent_of(line) || !indent);
    return !*b->first && (is_heading ? other.is_bare : !indent);
}

static bool block_next(const struct lines_list *l, size_t *at, struct block *b)
{
    while (*at < l->count && !heading_read(l->line[*at], b))
        ++*at;
    if (*at == l->count)
        return false;

    const char *heading = l->line[(*at)++];
    b->more = l->line + *at;
    for (; *at < l->count && continues(b, heading, l->line[*at]); ++*at)
        b->lines++;
    return true;
}

/* ---- messages ---- */

static void flat_add(char *flat, size_t size, const char *text)
{
    size_t used = strlen(flat);
    for (bool is_apart = true; *text && used + 2 < size; text++) {
        const bool is_blank = isspace((unsigned char)*text);
        if (!is_blank && is_apart && used)
            flat[used++] = ' ';
        if (!is_blank)
            flat[used++] = *text;
        is_apart = is_blank;
    }
    flat[used] = '\0';
}

enum field { FIELD_TEXT, FIELD_TRACE, FIELD_ERROR, FIELD_REMARK, FIELD_SKIPPED };

/* Moves `*text` past a label of testify. The diff repeats the values that precede it. */
static enum field field_of(const char **text, enum field field)
{
    static const struct {
        const char *label;
        enum field field;
    } labels[] = {{"Error Trace:", FIELD_TRACE},
                  {"Error:", FIELD_ERROR},
                  {"Messages:", FIELD_REMARK},
                  {"Test:", FIELD_SKIPPED},
                  {"Diff:", FIELD_SKIPPED},
                  {"listA:", FIELD_SKIPPED},
                  {"extra elements in list", FIELD_SKIPPED}};
    for (size_t i = 0; i < (field == FIELD_TEXT ? 1 : sizeof labels / sizeof *labels); i++) {
        if (!text_starts(*text, labels[i].label))
            continue;
        *text += strlen(labels[i].label);
        *text += strspn(*text, BLANKS);
        return labels[i].field;
    }
    return field;
}

static void message_make(const struct block *b, struct message *m)
{
    size_t size;
    struct site inner = {0};
    enum field field = FIELD_TEXT;
    *m = (struct message){0};
    FILE *out = xopen_memstream(&m->text, &size);
    for (size_t i = 0; i <= b->lines; i++) {
        struct site frame;
        const char *text = i ? b->more[i - 1] + strspn(b->more[i - 1], BLANKS) : b->first;
        field = field_of(&text, field);
        m->is_testify = field != FIELD_TEXT;
        if (field == FIELD_TRACE && place_read(text, &frame)) {
            if (text_ends(frame.file, "_test.go"))
                memcpy(m->frame, (struct site[]){frame, inner}, sizeof m->frame);
            m->innermost = inner.line ? m->innermost : frame;
            inner = frame;
        }
        if (field == FIELD_TRACE || field == FIELD_SKIPPED || !*text)
            continue;

        fprintf(out, m->is_testify ? "%s " : "%s\n", text);
        flat_add(m->flat, sizeof m->flat, text);
        if (field == FIELD_ERROR)
            flat_add(m->error, sizeof m->error, text);
        if (field == FIELD_REMARK)
            flat_add(m->remark, sizeof m->remark, text);
    }
    fclose(out);
}

/* ---- which message is the failure ---- */

static enum go_role role_find(struct reading *r, const char *test, const struct message *m, struct site *at,
                              bool may_be_stale)
{
    struct source_file *f = sources_open(&r->sources, at->file);
    const struct go_message asked = {.test = test,
                                     .text = m->flat,
                                     .error = m->is_testify ? m->error : NULL,
                                     .remark = m->remark,
                                     .is_direct = site_is(&m->innermost, at),
                                     .may_be_stale = may_be_stale};
    if (!f && text_ends(at->file, "_test.go"))
        at->standing = STANDING_GONE;
    return f ? go_message_find(&r->sources, f, &asked, at) : ROLE_UNKNOWN;
}

static void block_rate(struct reading *r, const char *test, bool may_be_stale, const struct block *best,
                       struct block *b)
{
    struct message m;
    struct log_line log;
    struct go_line l = {b->at.file, b->at.line, b->first, ROLE_UNKNOWN};
    const bool is_in_test = text_ends(l.file, "_test.go");
    const bool is_harmless =
        go_line_role(&l) == ROLE_LOG ? !text_starts(l.text, "ERROR ") : !go_line_rate(&l, NULL, &log).weight;
    if ((is_harmless && !is_in_test) || text_starts(l.text, "race detected during execution"))
        return;

    message_make(b, &m);
    const bool may_search = may_be_stale && r->searches++ < SEARCHES_MOST;
    l.role = m.is_testify ? ROLE_FAILURE : role_find(r, test, &m, &b->at, may_search);
    l.role = go_line_role(&l);
    b->rating = go_line_rate(&l, &(struct go_line){best->at.file, .line = best->at.line}, &log);
    const bool is_wrong = log_sounds_wrong(m.flat) || failure_names_leak(m.flat);
    free(m.text);

    b->may_be_log = l.role == ROLE_FAILURE_OR_STALE && !is_wrong;
    if (b->rating.weight == WEIGHT_GO_FAILURE)
        b->rank = RANK_FAILURE;
    else if (b->rating.weight < WEIGHT_GO_LINE)
        b->rank = b->rating.weight ? RANK_LOG : RANK_NONE;
    else if (is_in_test)
        b->rank = is_wrong ? RANK_WRONG : RANK_UNKNOWN;
    else
        b->rank = is_wrong ? RANK_WRONG_FOREIGN : RANK_FOREIGN;
}

struct choice {
    struct block best;
    struct block rival; /* It may be the failure instead. */
};

static void choice_update(struct choice *c, const struct block *b)
{
    const bool is_repeated = site_is(&b->at, &c->best.at);
    if (c->best.rank == RANK_FAILURE) {
        c->best = b->rank == RANK_FAILURE && !b->may_be_log ? *b : c->best;
    } else if (!go_rating_replaces(c->best.rating, b->rating)) {
        const bool is_in_test = b->rank == RANK_UNKNOWN || b->rank == RANK_WRONG;
        const bool is_rival = is_in_test || b->rank == c->best.rank;
        c->rival = is_rival && b->rank >= RANK_UNKNOWN && b->rank >= c->rival.rank && !is_repeated ? *b : c->rival;
    } else if (b->rank) {
        const enum rank doubted = b->rank == RANK_WRONG_FOREIGN ? RANK_UNKNOWN : RANK_WRONG;
        if (!is_repeated)
            c->rival = c->best.rank >= doubted ? c->best : (struct block){.rank = RANK_NONE};
        c->best = *b;
    }
}

/* Whether this checkout explains each message of a test file at its own line, and one of them fails. Such a report is
 * read exactly as a run is. */
static bool fits_checkout(struct reading *r, const char *test, const struct lines_list *l)
{
    bool has_failure = false;
    struct block b;
    for (size_t at = 0; block_next(l, &at, &b);) {
        block_rate(r, test, false, &b, &b);
        if (b.rank == RANK_UNKNOWN || b.rank == RANK_WRONG)
            return false;
        has_failure |= b.rank == RANK_FAILURE;
    }
    return has_failure;
}

static struct choice choose(struct reading *r, const char *test, const struct lines_list *l)
{
    const bool may_be_stale = r->is_report && !fits_checkout(r, test, l);
    struct choice c = {0};
    struct block b;
    for (size_t at = 0; (c.best.rank != RANK_FAILURE || c.best.may_be_log) && block_next(l, &at, &b);) {
        block_rate(r, test, may_be_stale, &c.best, &b);
        choice_update(&c, &b);
    }
    return c;
}

/* ---- signs ---- */

/* Two assertions in a helper that calls t.Helper() are two checks too. A stale line there tells nothing. */
static void assertion_set(struct reading *r, const char *test, const struct message *m, struct sign *sign)
{
    struct site inner = m->innermost;
    if (r->is_report)
        role_find(r, test, m, &inner, true);
    if (!r->is_report || inner.standing == STANDING_CURRENT)
        sign->caller = inner;
}

/* Two calls of a helper that lacks t.Helper() are two checks, and testify's trace tells them apart. */
static void caller_set(struct reading *r, const char *test, struct message *m, struct sign *sign)
{
    if (site_is(m->frame, &sign->at) && !site_is(&m->innermost, &sign->at))
        assertion_set(r, test, m, sign);
    if (site_is(m->frame, &sign->at) || !m->frame[0].line)
        return;
    sign->caller = m->frame[0];

    const struct source_file *outer = r->is_report ? sources_open(&r->sources, sign->caller.file) : NULL;
    const struct source_file *inner = outer ? sources_open(&r->sources, m->frame[1].file) : NULL;
    const bool is_at_check = m->frame[1].line == sign->at.line && sign->at.now;
    const char *line = inner ? source_line(inner->text, is_at_check ? sign->at.now : m->frame[1].line) : NULL;
    const struct source_function *helper = line ? source_function_at(inner, (size_t)(line - inner->text)) : NULL;
    if (!helper)
        return;
    char *call = xasprintf("%.*s(", (int)helper->is.length, helper->is.name);
    snprintf(sign->caller.function, sizeof sign->caller.function, "%.*s", (int)strcspn(test, "/"), test);
    source_site_find(outer, call, &sign->caller);
    *sign->caller.function = '\0';
    free(call);
}

static void sign_add(struct reading *r, const char *test, const struct block *b, enum sign_trust trust, uint32_t rival)
{
    struct message m;
    struct sign sign = {.kind = SIGN_CHECK, .trust = trust, .at = b->at, .rival = rival};
    message_make(b, &m);
    char *heading = xstrndup(m.text, strcspn(m.text, "\n"));
    if (failure_names_leak(heading) && strstr(m.text, "created by ")) {
        go_leak_read(r, test, m.text);
    } else if (text_starts(heading, RECOVERED)) {
        char *crash = xasprintf("panic: %s", m.text + strlen(RECOVERED));
        go_crash_read(r, test, crash);
        free(crash);
    } else {
        /* Old versions of testify lack t.Helper() in some assertions, which then print a line of their own. */
        if (m.innermost.line && text_starts(b->at.file, "assertion"))
            sign.at = m.innermost;
        const struct source_file *f = sources_open(&r->sources, sign.at.file);
        if (r->is_report)
            role_find(r, test, &m, &sign.at, true);
        caller_set(r, test, &m, &sign);
        if (text_starts(heading, TEMPORARY) || text_ends(b->at.file, ".s")) /* The line depends on Go's version. */
            sign.at = (struct site){0};
        text_copy(test, sign.test, sizeof sign.test);
        text_copy(b->lines > SHOWN_LINES && *b->first && !text_ends(heading, ":") ? heading : m.flat, sign.text,
                  sizeof sign.text);
        wording_make(m.text, f ? f->text : NULL, &sign.wording);
        reading_add(r, &sign);
    }
    free(heading);
    free(m.text);
}

static uint32_t block_hash(const struct block *b)
{
    struct message m;
    message_make(b, &m);
    const uint32_t hash = wording_hash(m.text);
    free(m.text);
    return hash;
}

/* A test may hang after its check has failed. Without -v, Go then never prints the check's message. */
static void later_hang_read(struct reading *r, const struct failed_test *t)
{
    const char *timeout = strstr(t->output, "panic: test timed out");
    const size_t before = r->out->signs;
    if (timeout && go_crash_read(r, t->name, timeout) && r->out->signs > before)
        r->out->sign[before].trust = TRUST_ALTERNATIVE;
}

/* Returns whether the test shows a failure. Its messages below the rank `least` do not count. */
static bool test_read(struct reading *r, const struct failed_test *t, enum rank least)
{
    struct lines_list l = lines_split(t->output, strlen(t->output), false);
    const struct choice c = choose(r, t->name, &l);
    const char *leak = strstr(t->output, "goleak: ");
    const bool has_race = strstr(t->output, "WARNING: DATA RACE") || strstr(t->output, "race detected during exec");
    if (has_race)
        go_race_read(r, t->output);

    const bool has_crashed = c.best.rank < RANK_FAILURE && go_crash_read(r, t->name, t->output);
    const bool has_check = !has_crashed && c.best.rank >= (has_race || leak ? RANK_FAILURE : least);
    if (has_check)
        sign_add(r, t->name, &c.best, c.best.rank <= RANK_FOREIGN ? TRUST_ONLY_LOG : TRUST_FULL,
                 c.rival.rank ? block_hash(&c.rival) : 0);
    else if (leak && !has_crashed)
        go_leak_read(r, t->name, leak);
    if (has_check && c.rival.rank)
        sign_add(r, t->name, &c.rival, TRUST_ALTERNATIVE, 0);
    if (has_check && r->is_report)
        later_hang_read(r, t);
    lines_list_fini(&l);
    return has_race || has_crashed || has_check || leak;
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
