/* Which calls in a Go file can print a message, and whether they log or fail. t.Log and t.Error print alike. */
#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "native/symptom_internal.h"
#include "util/text.h"

#define CANNOT (-1)
#define MAY 0          /* A higher score is the number of the message's letters that the source has. */
#define LETTERS_SURE 6 /* Fewer letters are in a message by accident. */

struct score {
    int fails, logs;
};

struct query {
    struct sources *sources;
    const struct go_message *message;
    bool is_own_call; /* The message's line calls a method of the test itself. */
};

struct call {
    struct source_file *file;
    const char *name, *receiver; /* in the code; not terminated */
    size_t length, receiver_length;
    size_t open, close; /* offsets of its parentheses */
};

/* The first words of testify's errors, the functions that print them, and their number of arguments without t. */
static const struct {
    const char *error, *functions;
    unsigned arguments;
} assertions[] = {
    {"Received unexpected error", "NoError", 1},
    {"An error is expected", "Error EqualError ErrorContains", 0},
    {"Not equal", "Equal EqualValues Exactly JSONEq YAMLEq EqualExportedValues", 2},
    {"Should not be:", "NotEqual NotEqualValues", 2},
    {"Should be true", "True", 1},
    {"Should be false", "False", 1},
    {"Expected nil", "Nil", 1},
    {"Expected value not to be nil", "NotNil", 1},
    {"Should be empty", "Empty", 1},
    {"Should NOT be empty", "NotEmpty", 1},
    {"Should be zero", "Zero", 1},
    {"Should not be zero", "NotZero", 1},
    {"Condition never satisfied", "Eventually EventuallyWithT", 3},
    {"Condition satisfied", "Never", 3},
    {"Target error should be in", "ErrorIs", 2},
    {"Error message not equal", "EqualError", 2},
    {"elements differ", "ElementsMatch", 2},
};

/* ---- calls ---- */

static const char *identifier_before(const char *code, const char *end)
{
    while (end > code && (isalnum((unsigned char)end[-1]) || end[-1] == '_'))
        end--;
    return end;
}

/* Finds the next call that begins at `*at` or later, and before `end`. */
static bool call_next(struct source_file *f, size_t *at, size_t end, struct call *c)
{
    for (const char *open; *at < end && (open = memchr(f->code + *at, '(', end - *at));) {
        const char *name = identifier_before(f->code, open);
        *at = (size_t)(open - f->code) + 1;
        if (name == open || words_listed("func", name, (size_t)(open - name)))
            continue;

        *c = (struct call){f, name, name, (size_t)(open - name), 0, *at - 1, source_closing(f, *at - 1)};
        if (name - f->code >= 3 && name[-1] == '.') {
            const char *receiver_end = name - 1 - (memcmp(name - 3, "()", 2) ? 0 : 2);
            c->receiver = identifier_before(f->code, receiver_end);
            c->receiver_length = (size_t)(receiver_end - c->receiver);
        }
        return true;
    }
    return false;
}

static bool is_test_value(const char *name, size_t length)
{
    return words_listed("t T tb TB b f tt st t1 t2 ct test", name, length);
}

static const char *first_argument(const struct call *c)
{
    const char *at = c->file->code + c->open + 1;
    return at + strspn(at, " \t\n");
}

/* The number of arguments, without those that are the test. `*has_test`: there is such an argument. */
static unsigned arguments_count(const struct call *c, bool *has_test)
{
    const char *code = c->file->code;
    unsigned count = 0;
    *has_test = false;
    for (size_t at = c->open + 1; (at += strspn(code + at, " \t\n")) < c->close; at++) {
        const size_t start = at;
        while (at < c->close && code[at] != ',')
            at = (strchr("([{", code[at]) ? source_closing(c->file, at) : at) + 1;
        at = at < c->close ? at : c->close;
        const size_t end = at - (at - start > 2 && !memcmp(code + at - 2, "()", 2) ? 2 : 0);
        const char *last = identifier_before(code, code + end);
        const bool is_test = count <= 1 && is_test_value(last, (size_t)(code + end - last));
        *has_test = *has_test || is_test;
        count += !is_test;
        if (at == c->close)
            break;
    }
    return count;
}

/* The best of the sentences among the string literals of the arguments, also in their closures. */
static int literals_score(const struct call *c, const char *message)
{
    int best = MAY;
    const char *code = c->file->code;
    for (size_t at = c->open; (at += strcspn(code + at, "\"`")) < c->close; at++) {
        const char *literal = c->file->text + at;
        const size_t length = 1 + strcspn(code + at + 1, "\"`");
        const int score = memchr(literal, ' ', length) ? source_literal_score(literal, message, false) : CANNOT;
        best = score >= LETTERS_SURE ? MAX(best, score) : best;
        at += length;
        if (at >= c->close)
            break;
    }
    return best;
}

/* ---- what a call can print ---- */

static int format_score(const struct call *c, const char *message)
{
    const char *first = first_argument(c);
    if (*first == ')')
        return *message ? CANNOT : MAY;
    if (!*first || !strchr("\"`", *first))
        return literals_score(c, message);

    const char *text = c->file->text + (first - c->file->code);
    const int score = source_literal_score(text, message, true);
    const char *closing = strchr(first + 1, *first);
    const bool is_whole = closing && closing[1] == ')' && !memchr(text, '\\', (size_t)(closing - first));
    return is_whole && strlen(message) >= (size_t)(closing - first) ? CANNOT : score;
}

static int testify_score(const struct call *c, const struct go_message *m)
{
    bool has_test;
    const unsigned arguments = arguments_count(c, &has_test);
    const int score = *m->remark ? literals_score(c, m->remark) : MAY;
    for (size_t i = 0; i < sizeof assertions / sizeof *assertions; i++) {
        if (!text_starts(m->error, assertions[i].error))
            continue;
        const bool is_named =
            words_listed(assertions[i].functions, c->name, c->length - (c->name[c->length - 1] == 'f'));
        const bool has_remark = arguments > assertions[i].arguments;
        return is_named && (!assertions[i].arguments || has_remark == (*m->remark != '\0')) ? score : CANNOT;
    }
    const bool is_assertion =
        has_test || words_listed("Require Assert s suite r a require assert", c->receiver, c->receiver_length);
    return is_assertion && isupper((unsigned char)*c->name) ? score : CANNOT;
}

static struct source_function *definition_in(const struct source_file *f, const struct call *c)
{
    struct source_function *found = NULL;
    for (size_t i = 0; i < f->functions; i++) {
        struct source_function *g = &f->function[i];
        if (g->length != c->length || memcmp(g->name, c->name, c->length) != 0)
            continue;
        const bool is_visible = f == c->file && g->start < c->open && !c->receiver_length &&
                                !memmem(f->code + g->start, c->open - g->start, "\nfunc ", strlen("\nfunc "));
        if (g->is_closure ? is_visible : !found)
            found = g;
    }
    return found;
}

/* Another package is read only for a function that gets the test. */
static struct source_function *definition_find(struct sources *s, const struct call *c, bool has_test,
                                               struct source_file **file)
{
    const char *import = has_test ? sources_open_go_import(s, c->file, c->receiver, c->receiver_length) : NULL;
    const char *package = import ? import : c->file->package;
    struct source_function *found = import ? NULL : definition_in(*file = c->file, c);
    if (!found && !*package)
        sources_open_go_tests(s);
    for (size_t i = 0; !found && i < s->files; i++)
        if (text_is(s->file[i]->package, package))
            found = definition_in(*file = s->file[i], c);
    return found;
}

static struct score call_score(const struct query *q, const struct call *c);

static struct score helper_score(const struct query *q, struct source_file *f, struct source_function *g)
{
    struct call c;
    if (g->query != q->sources->queries) {
        g->query = q->sources->queries;
        g->fails = g->logs = CANNOT;
        for (size_t at = g->start; g->is_helper && call_next(f, &at, g->end, &c);) {
            const struct score score = call_score(q, &c);
            g->fails = MAX(g->fails, score.fails);
            g->logs = MAX(g->logs, score.logs);
        }
    }
    return (struct score){g->fails, g->logs};
}

static struct score call_score(const struct query *q, const struct call *c)
{
    static const struct score nothing = {CANNOT, CANNOT};
    const struct go_message *m = q->message;
    if (is_test_value(c->receiver, c->receiver_length)) {
        if (!m->error && words_listed("Error Errorf Fatal Fatalf", c->name, c->length))
            return (struct score){format_score(c, m->text), CANNOT};
        if (!m->error && words_listed("Log Logf Skip Skipf", c->name, c->length))
            return (struct score){CANNOT, format_score(c, m->text)};
        return nothing;
    }

    if (m->is_direct)
        return (struct score){testify_score(c, m), CANNOT};

    bool has_test;
    struct source_file *file;
    arguments_count(c, &has_test);
    const bool is_testify = words_listed("require assert Require Assert", c->receiver, c->receiver_length);
    struct source_function *g = is_testify ? NULL : definition_find(q->sources, c, has_test, &file);
    if (g) {
        struct score score = helper_score(q, file, g);
        const int passed = MAX(score.fails, score.logs) >= MAY ? literals_score(c, m->text) : 0;
        score.fails += score.fails >= MAY ? passed : 0;
        score.logs += score.logs >= MAY ? passed : 0;
        return score;
    }

    /* A function of another package may be a helper too, and may log unless it is an assertion. */
    const int asserted = m->error ? testify_score(c, m) : CANNOT;
    if (asserted >= MAY || (m->error && is_testify))
        return (struct score){asserted, CANNOT};
    const bool is_matcher = words_listed("To ToNot NotTo Should ShouldNot Assert Check", c->name, c->length);
    if (!has_test && !is_matcher)
        return nothing;
    const int score = literals_score(c, m->text);
    return (struct score){score, is_matcher || is_testify || m->error ? CANNOT : score};
}

/* ---- the code that a test may run ---- */

/* Suites run the method TestName as the subtest "Suite/TestName" or "Suite/Name". */
static bool is_of_test(const struct source_function *g, const char *test)
{
    const size_t skipped = strlen("Test");
    for (const char *part = test; *part; part += *part == '/') {
        const size_t length = strcspn(part, "/#");
        const bool is_short = part > test && g->length == skipped + length && text_starts(g->name, "Test");
        if ((g->length == length || is_short) && !memcmp(g->name + g->length - length, part, length))
            return true;
        part += strcspn(part, "/");
    }
    return false;
}

static void reach(struct source_file *f, struct source_function *g)
{
    g->is_reached = true;
    for (struct source_function *other = f->function; other < f->function + f->functions; other++) {
        const bool is_new = !other->is_reached && !other->is_closure;
        if (is_new && text_has_word(f->code + g->start, g->end - g->start, other->name, other->length))
            reach(f, other);
    }
}

/* Marks the test and the functions of the file that it names. Methods may be called through an interface. If the test
 * is in another file, all but tests count, and the result is false. */
static bool reached_mark(struct source_file *f, const char *test)
{
    bool has_test = false;
    for (size_t i = 0; i < f->functions; i++)
        f->function[i].is_reached = false;
    for (struct source_function *g = f->function; g < f->function + f->functions; g++) {
        if (g->is_closure || !is_of_test(g, test))
            continue;
        has_test = true;
        reach(f, g);
    }
    for (struct source_function *g = f->function; g < f->function + f->functions; g++) {
        const bool is_method = !g->is_closure && g->name[-2] == ')';
        if (!g->is_closure && (!*test || ((!has_test || is_method) && !text_starts(g->name, "Test"))))
            g->is_reached = true;
    }
    return has_test;
}

/* Whether the call is t.Run("name", ...), and the failed subtest has another name. */
static bool runs_other_subtest(const struct call *c, const char *test)
{
    const char *first = first_argument(c);
    const char *closing = *first == '"' ? strchr(first + 1, '"') : NULL;
    if (!words_listed("Run", c->name, c->length) || !closing || closing[1] != ',' || !strchr(test, '/'))
        return false;

    char name[256];
    size_t length = 0;
    for (const char *at = c->file->text + (first + 1 - c->file->code); at < c->file->text + (closing - c->file->code);
         at++) {
        if (*at == '\\' || length + 1 == sizeof name)
            return false;
        name[length++] = *at == ' ' ? '_' : *at;
    }
    return length && !text_has_word(test, strlen(test), name, length);
}

/* ---- all ---- */

static void function_search(struct query *q, struct source_file *f, const struct source_function *g, unsigned line,
                            struct candidates *fails, struct candidates *logs)
{
    struct call c;
    size_t counted = g->start;
    for (size_t at = g->start; call_next(f, &at, g->end, &c);) {
        for (; counted < c.open; counted++)
            line += f->code[counted] == '\n';
        if (q->message->may_be_stale && runs_other_subtest(&c, q->message->test))
            at = c.close;
        const struct score score = call_score(q, &c);
        if (score.fails == CANNOT && score.logs == CANNOT)
            continue;

        /* The line of a helper is printed only if no caller is left, as in a goroutine. */
        const struct source_function *around = source_function_at(f, c.open);
        if (line != fails->site->line && around && around->is_helper)
            continue;
        q->is_own_call |= line == fails->site->line && is_test_value(c.receiver, c.receiver_length);
        candidates_add(fails, line, score.fails);
        candidates_add(logs, line, score.logs);
    }
}

enum go_role go_message_find(struct sources *s, struct source_file *f, const struct go_message *m, struct site *site)
{
    struct query q = {.sources = s, .message = m};
    struct site logged = *site;
    struct candidates fails = candidates_begin(site);
    struct candidates logs = candidates_begin(&logged);
    s->queries++;
    const bool has_test = reached_mark(f, m->test);

    size_t counted = 0;
    unsigned line = 1;
    for (const struct source_function *g = f->function; g < f->function + f->functions; g++) {
        for (; counted < g->start; counted++)
            line += f->code[counted] == '\n';
        if (g->is_reached)
            function_search(&q, f, g, line, &fails, &logs);
    }
    candidates_end(&fails);
    if (!has_test && fails.best == CANNOT && logs.best == CANNOT && text_ends(site->file, "_test.go"))
        site->standing = STANDING_GONE;

    const bool has_own_words = MAX(fails.own, logs.own) > MAY;
    if (has_own_words && fails.own != logs.own)
        return fails.own > logs.own ? ROLE_FAILURE : ROLE_LOG;
    const bool is_exact = !m->may_be_stale && fails.own != logs.own;
    if (!is_exact && MAX(fails.best, logs.best) >= LETTERS_SURE && fails.best != logs.best)
        return fails.best > logs.best ? ROLE_FAILURE : ROLE_LOG;

    if (fails.own <= logs.own)
        return fails.own < logs.own ? ROLE_LOG : ROLE_UNKNOWN;
    if (!q.is_own_call)
        return ROLE_MAY_FAIL;
    return m->may_be_stale && logs.best >= MAY ? ROLE_FAILURE_OR_STALE : ROLE_FAILURE;
}
