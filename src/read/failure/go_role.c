#include "failure/go_role.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "syntax/scan.h"
#include "util/text.h"

#define CANNOT (-1)
#define MAY 0          /* A higher score is the number of the message's letters that the source has. */
#define LETTERS_SURE 6 /* Fewer letters are in a message by accident. */
#define LOGGING_METHODS "Log Logf Skip Skipf"
#define FAILING_METHODS "Error Errorf Fatal Fatalf"

static const struct call_score nothing = {CANNOT, CANNOT, false};

struct query {
    struct sources *sources;
    const struct go_message *message;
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

/* Goes back over the "[int]" of "equal[int](". */
static const char *type_arguments_skip(const char *code, const char *end)
{
    for (int depth = 0; end > code && end[-1] != '\n' && (depth || end[-1] == ']'); end--)
        depth += (end[-1] == ']') - (end[-1] == '[');
    return end;
}

/* Finds the next call that begins at `*at` or later, and before `end`. */
static bool call_next(struct source_file *f, size_t *at, size_t end, struct call *c)
{
    for (const char *open; *at < end && (open = memchr(f->code + *at, '(', end - *at));) {
        const char *name_end = type_arguments_skip(f->code, open);
        const char *name = syntax_word_before(f->code, name_end);
        *at = (size_t)(open - f->code) + 1;
        if (name == name_end || words_listed("func", name, (size_t)(name_end - name)))
            continue;

        *c = (struct call){f, name, name, (size_t)(name_end - name), 0, *at - 1, syntax_closing(f->code, *at - 1)};
        if (name - f->code >= 3 && name[-1] == '.') {
            const char *receiver_end = name - 1 - (memcmp(name - 3, "()", 2) ? 0 : 2);
            c->receiver = syntax_word_before(f->code, receiver_end);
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

/* Whether the file has the call's receiver before this text, with at most blanks and a star between them. */
static bool receiver_precedes(const struct call *c, const char *text)
{
    const char *code = c->file->code;
    for (const char *at = code; (at = strstr(at, text)); at++) {
        const char *end = at;
        while (end > code && strchr(" *", end[-1]))
            end--;
        const char *name = syntax_word_before(code, end);
        if ((size_t)(end - name) == c->receiver_length && !memcmp(name, c->receiver, c->receiver_length))
            return true;
    }
    return false;
}

/* The usual names are a hint for a test that another file declares. */
static bool is_called_on_test(const struct call *c)
{
    return is_test_value(c->receiver, c->receiver_length) || receiver_precedes(c, "testing.") ||
           receiver_precedes(c, ".Helper()");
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
            at = (strchr("([{", code[at]) ? syntax_closing(code, at) : at) + 1;
        at = at < c->close ? at : c->close;
        const size_t end = at - (at - start > 2 && !memcmp(code + at - 2, "()", 2) ? 2 : 0);
        const char *last = syntax_word_before(code, code + end);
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
        const int score = memchr(literal, ' ', length) ? source_literal_score(literal, message, 0) : CANNOT;
        best = score >= LETTERS_SURE ? MAX(best, score) : best;
        at += length;
        if (at >= c->close)
            break;
    }
    return best;
}

/* ---- what a call can print ---- */

static int format_score(const struct call *c, const struct go_message *m)
{
    const char *message = m->text;
    const char *first = first_argument(c);
    if (*first == ')')
        return *message ? CANNOT : MAY;
    if (!*first || !strchr("\"`", *first))
        return literals_score(c, message);

    const char *text = c->file->text + (first - c->file->code);
    const int score = source_literal_score(text, message, m->fit | FIT_AT_START);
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

static void score_join(struct call_score *all, struct call_score more)
{
    all->fails = MAX(all->fails, more.fails);
    all->logs = MAX(all->logs, more.logs);
    all->is_sure |= more.is_sure && more.fails >= MAY;
}

static struct call_score call_score(const struct query *q, const struct call *c);

static struct call_score range_score(const struct query *q, struct source_file *f, size_t at, size_t end)
{
    struct call_score all = nothing;
    for (struct call c; call_next(f, &at, end, &c);)
        score_join(&all, call_score(q, &c));
    return all;
}

static struct call_score helper_score(const struct query *q, struct source_file *f, struct source_function *g)
{
    if (g->query != q->sources->queries) {
        g->query = q->sources->queries;
        g->score = nothing; /* It may call itself. */
        if (g->is_helper)
            g->score = range_score(q, f, g->is.start, g->is.end);
    }
    return g->score;
}

/* The receiver's type is not known, so all methods of the name count. False: the file has no such function. */
static bool definitions_score(const struct query *q, struct source_file *f, const struct call *c, bool is_method,
                              struct call_score *all)
{
    struct source_function *function = NULL;
    bool has_method = false;
    for (size_t i = 0; i < f->functions; i++) {
        struct source_function *g = &f->function[i];
        if (g->is.length != c->length || g->is.is_method != is_method || memcmp(g->is.name, c->name, c->length) != 0)
            continue;
        const bool is_in_scope = f == c->file && g->is.start < c->open && c->open < g->is.scope_end;
        if (is_method)
            score_join(all, helper_score(q, f, g));
        else if (g->is.is_closure ? is_in_scope : !function)
            function = g;
        has_method = is_method;
    }
    if (function)
        score_join(all, helper_score(q, f, function));
    return function || has_method;
}

/* False: the callee's source was not found. Another package is read only for a function that gets the test. */
static bool callee_score(const struct query *q, const struct call *c, bool has_test, struct call_score *all)
{
    struct sources *s = q->sources;
    const char *import = has_test ? sources_open_go_import(s, c->file, c->receiver, c->receiver_length) : NULL;
    const char *package = import ?: c->file->package;
    const bool is_method = !import && c->receiver != c->name;
    if (!import && !is_method && definitions_score(q, c->file, c, false, all))
        return true;

    if (!*package)
        sources_open_go_tests(s);
    bool is_found = false;
    for (size_t i = 0; i < s->files; i++)
        if (text_is(s->file[i]->package, package))
            is_found |= definitions_score(q, s->file[i], c, is_method, all);
    return is_found;
}

/* t.Error is defined as t.Log and then t.Fail, and some tests spell that out. */
static bool precedes_fail(const struct call *c)
{
    const char *next = c->file->code + c->close;
    next += strspn(next, "); \t\r\n");
    while (next[syntax_word_length(next)] == '.')
        next += syntax_word_length(next) + 1;
    return text_starts(next, "Fail()") || text_starts(next, "FailNow()");
}

/* For a method that is named as those of testing.T. On another value, Error may be a logger's or an error's method. */
static struct call_score method_score(const struct call *c, const struct go_message *m, bool is_of_test)
{
    if (m->error || (!is_of_test && *first_argument(c) == ')'))
        return nothing;
    const bool logs = words_listed(LOGGING_METHODS, c->name, c->length);
    if (logs && !precedes_fail(c))
        return (struct call_score){CANNOT, format_score(c, m), false};
    return (struct call_score){format_score(c, m), CANNOT, is_of_test || !text_starts(c->name, "Error")};
}

static struct call_score call_score(const struct query *q, const struct call *c)
{
    const struct go_message *m = q->message;
    const bool is_named_as_method =
        c->receiver_length && words_listed(LOGGING_METHODS " " FAILING_METHODS, c->name, c->length);
    if (words_listed("fmt log errors", c->receiver, c->receiver_length) && is_named_as_method)
        return nothing;
    if (is_named_as_method && is_called_on_test(c))
        return method_score(c, m, true);
    if (m->is_direct)
        return (struct call_score){testify_score(c, m), CANNOT, false};

    bool has_test;
    struct call_score score = nothing;
    arguments_count(c, &has_test);
    const bool is_testify = words_listed("require assert Require Assert", c->receiver, c->receiver_length);
    if ((!is_testify || !m->error) && callee_score(q, c, has_test, &score)) {
        const int passed = MAX(score.fails, score.logs) >= MAY ? literals_score(c, m->text) : 0;
        score.fails += score.fails >= MAY ? passed : 0;
        score.logs += score.logs >= MAY ? passed : 0;
        return score;
    }

    /* A function of another package may be a helper too, and may log unless it is an assertion. */
    const int asserted = m->error ? testify_score(c, m) : CANNOT;
    if (asserted >= MAY || (m->error && is_testify))
        return (struct call_score){asserted, CANNOT, false};
    const bool is_matcher = words_listed("To ToNot NotTo Should ShouldNot Assert Check", c->name, c->length);
    if (!has_test && !is_matcher)
        return is_named_as_method ? method_score(c, m, false) : nothing;
    const int passed = literals_score(c, m->text);
    return (struct call_score){passed, is_matcher || is_testify || m->error ? CANNOT : passed, false};
}

/* ---- what a line can print ---- */

/* A closure that calls t.Helper() prints the line of the call that it was passed to. */
static struct call_score line_score(const struct query *q, struct source_file *f, const char *line)
{
    struct call_score all = nothing;
    size_t at = (size_t)(line - f->code);
    size_t end = at + strcspn(line, "\n");
    for (struct call c; call_next(f, &at, end, &c);) {
        score_join(&all, call_score(q, &c));
        if (memmem(f->code + c.open, c.close - c.open, ".Helper()", strlen(".Helper()")))
            end = MAX(end, c.close);
    }
    return all;
}

/* A deferred helper prints the line at which its caller returns. */
static struct call_score place_score(const struct query *q, struct source_file *f, unsigned number)
{
    const char *text = source_line(f->text, number);
    if (!text)
        return nothing;
    const char *line = f->code + (text - f->text) + strspn(text, " \t");
    const struct source_function *g = source_function_at(f, (size_t)(line - f->code));
    struct call_score all = line_score(q, f, line);
    if (!g || (*line != '}' && !text_starts(line, "return")))
        return all;
    for (const char *at = f->code + g->is.start; (at = memmem(at, (size_t)(line - at), "defer ", strlen("defer ")));
         at++)
        score_join(&all, line_score(q, f, at));
    return all;
}

/* ---- the code that a test may run ---- */

/* Suites run the method TestName as the subtest "Suite/TestName" or "Suite/Name". */
static bool is_of_test(const struct source_function *g, const char *test)
{
    const size_t skipped = strlen("Test");
    for (const char *part = test; *part; part += *part == '/') {
        const size_t length = strcspn(part, "/#");
        const bool is_short = part > test && g->is.length == skipped + length && text_starts(g->is.name, "Test");
        if ((g->is.length == length || is_short) && !memcmp(g->is.name + g->is.length - length, part, length))
            return true;
        part += strcspn(part, "/");
    }
    return false;
}

static void reach(struct source_file *f, struct source_function *g)
{
    g->is_reached = true;
    for (struct source_function *other = f->function; other < f->function + f->functions; other++) {
        const bool is_new = !other->is_reached && !other->is.is_closure;
        if (is_new && syntax_has_word(f->code + g->is.start, g->is.end - g->is.start, other->is.name, other->is.length))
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
        if (g->is.is_closure || !is_of_test(g, test))
            continue;
        has_test = true;
        reach(f, g);
    }
    for (struct source_function *g = f->function; g < f->function + f->functions; g++) {
        if (!g->is.is_closure && (!*test || ((!has_test || g->is.is_method) && !text_starts(g->is.name, "Test"))))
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
    return length && !syntax_has_word(test, strlen(test), name, length);
}

/* ---- all ---- */

static void function_search(const struct query *q, struct source_file *f, const struct source_function *g,
                            unsigned line, struct candidates *fails, struct candidates *logs)
{
    struct call c;
    size_t counted = g->is.start;
    for (size_t at = g->is.start; call_next(f, &at, g->is.end, &c);) {
        for (; counted < c.open; counted++)
            line += f->code[counted] == '\n';
        if (runs_other_subtest(&c, q->message->test))
            at = c.close;
        const struct call_score score = call_score(q, &c);
        if (score.fails == CANNOT && score.logs == CANNOT)
            continue;

        /* The line of a helper is printed only if no caller is left, as in a goroutine. */
        const struct source_function *around = source_function_at(f, c.open);
        if (line != fails->site->line && around && around->is_helper)
            continue;
        candidates_add(fails, line, score.fails);
        candidates_add(logs, line, score.logs);
    }
}

/* If the line has none of the message's words, another line that has them decides. */
static enum go_role stale_role(const struct query *q, struct source_file *f, struct site *site, enum go_role own)
{
    struct site logged = *site;
    struct candidates fails = candidates_begin(site);
    struct candidates logs = candidates_begin(&logged);
    const bool has_test = reached_mark(f, q->message->test);

    size_t counted = 0;
    unsigned line = 1;
    for (const struct source_function *g = f->function; g < f->function + f->functions; g++) {
        for (; counted < g->is.start; counted++)
            line += f->code[counted] == '\n';
        if (g->is_reached)
            function_search(q, f, g, line, &fails, &logs);
    }
    candidates_end(&fails);
    if (!has_test && fails.best == CANNOT && logs.best == CANNOT && text_ends(site->file, "_test.go"))
        site->standing = STANDING_GONE;

    const bool has_own_words = MAX(fails.own, logs.own) > MAY;
    if (has_own_words && fails.own != logs.own)
        return own;
    if (MAX(fails.best, logs.best) >= LETTERS_SURE && fails.best != logs.best)
        return fails.best > logs.best ? ROLE_FAILURE : ROLE_LOG;
    if (fails.own == logs.own)
        return ROLE_UNKNOWN;
    return own == ROLE_FAILURE && logs.best >= MAY ? ROLE_FAILURE_OR_STALE : own;
}

static enum go_role role_of(struct call_score score)
{
    if (score.fails <= score.logs)
        return score.fails < score.logs ? ROLE_LOG : ROLE_UNKNOWN;
    return score.is_sure ? ROLE_FAILURE : ROLE_MAY_FAIL;
}

enum go_role go_message_find(struct sources *s, struct source_file *f, const struct go_message *m, struct site *site)
{
    if (!f->code)
        return ROLE_UNKNOWN;
    const struct query q = {s, m};
    s->queries++;
    const struct call_score own = place_score(&q, f, site->line);
    if (m->may_be_stale)
        return stale_role(&q, f, site, role_of(own));
    if (MAX(own.fails, own.logs) >= MAY || (m->fit & FIT_CUT))
        return role_of(own);

    /* The line did print the message, so a value in it may have had a newline. */
    struct go_message cut = *m;
    cut.fit |= FIT_CUT;
    return go_message_find(s, f, &cut, site);
}
