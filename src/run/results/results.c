/* Offers each line to each runner's rows, and does what the row says. A log may hold the output of several runners. */
#include "results/internal.h"

#include <ctype.h>
#include <stdlib.h>

#include "results/lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define DIGITS "0123456789"
#define SUBTEST_INDENT 4
#define LINKED_MOST 4096 /* bytes of a line */

/* The state of one runner. */
struct reader {
    struct results *all;
    struct results_program *program;
    struct result *current; /* The lines are its output; may be NULL. */
    size_t indent;          /* of the result of `current`; 0: no result precedes the lines */
    enum row_action previous;
    bool skips_sections, is_one_program;
    char margin[256]; /* a sample; its numbers differ from line to line */
    char class[512];
};

/* ---- margins ---- */

static void margin_learn(struct reader *r, const char *line, const char *end)
{
    if ((size_t)(end - line) < sizeof r->margin)
        snprintf(r->margin, sizeof r->margin, "%.*s", (int)(end - line), line);
}

/* The sample may end with output that lacked its line feed, so a part of it counts, up to a blank. */
static const char *margin_skip(const char *sample, const char *line)
{
    const char *rest = line;
    while (*sample && *line) {
        if (isdigit((unsigned char)*line) && isdigit((unsigned char)*sample)) {
            sample += strspn(sample, DIGITS);
            line += strspn(line, DIGITS);
        } else if (*sample++ != *line++) {
            return rest;
        } else if (isblank((unsigned char)line[-1])) {
            rest = line;
        }
    }
    return !*sample || isblank((unsigned char)*sample) ? line : rest;
}

/* A panic, a data race or a heading may precede the first line that shows the margin. */
static void margin_find(struct reader *r, const struct lines_list *l)
{
    for (size_t i = 0; i < l->count && !strstr(l->line[i], "\"Action\":"); i++) {
        struct row_query q = {
            .line = l->line[i], .text = l->line[i], .excluded = ROW_INSIDE | ROW_LISTED, .has_margins = true};
        match_pairs_of(q.line, &q.pairs);
        for (enum results_runner runner = 0; runner < BY_OTHERS; runner++) {
            const struct row_hit hit = rows_find(runner, &q);
            if (hit.row->flags & ROW_ANCHOR) {
                margin_learn(r, q.line, hit.at);
                return;
            }
        }
    }
}

/* Text that is copied from a CI's web page into a bug report has some of its numbers as links: "x.go:[12](URL)3". */
static void links_remove(char *line)
{
    for (char *at = line, *end; (at = strstr(at, "](http")) && (end = strchr(at, ')'));) {
        char *number = at;
        while (number > line && isdigit((unsigned char)number[-1]))
            number--;
        if (number == at || number == line || number[-1] != '[') {
            at = end;
            continue;
        }
        memmove(number - 1, number, (size_t)(at - number));
        memmove(--at, end + 1, strlen(end));
    }
}

/* ---- what rows do ---- */

static void skip_note(struct results *all, const struct match *m)
{
    if (*all->skip_reason)
        return;
    if (m->message.at)
        snprintf(all->skip_reason, sizeof all->skip_reason, "%.*s", (int)m->message.length, m->message.at);
    if (m->file.at)
        snprintf(all->skip_place, sizeof all->skip_place, "%.*s:%u", (int)m->file.length, m->file.at, m->line);
}

/* The last message of a skipped Go test is the reason. */
static void go_skip_note(struct results *all, const struct result *t)
{
    struct match m;
    struct lines_list l = lines_split((const char *)t->output.data, t->output.length, false);
    for (size_t i = l.count; i-- && !*all->skip_place;) {
        if (match_line(" %F:%L:~{%A}", l.line[i], &m))
            skip_note(all, &m);
    }
    lines_list_fini(&l);
}

/* Go names a package after its tests. The line of a package that passed may come between those of another. */
static void program_end(struct reader *r, const struct results_row *row, const char *name)
{
    struct results_program *p = r->program;
    if (p->has_failed && row->action == ROW_PROGRAM_PASSED)
        return;
    free(p->name);
    p->name = xstrdup(name);
    p->has_ended = true;
    p->has_failed = row->action == ROW_PROGRAM_FAILED;
    p->has_run = row->shows & SHOWS_BEGAN;
    r->program = attempts_begin(r->all, p->runner, "");
}

static void program_see(struct reader *r, const struct results_row *row, const char *name)
{
    switch (row->action) {
    case ROW_FAILURES:
    case ROW_OTHERS:
        r->skips_sections = row->action == ROW_OTHERS;
        r->program->has_failed |= r->program->runner == BY_PYTEST && !r->skips_sections;
        break;
    case ROW_PROGRAM:
        r->program->is_cut_off = false; /* A program without the harness prints no end. */
        r->program = attempts_begin(r->all, r->program->runner, name);
        r->program->is_cut_off = true;
        break;
    case ROW_PROGRAM_PASSED:
    case ROW_PROGRAM_FAILED: program_end(r, row, name); break;
    case ROW_CLASS: text_copy(name, r->class, sizeof r->class); break;
    case ROW_SEED: text_copy(name, r->program->shuffle, sizeof r->program->shuffle); break;
    default: break;
    }
    r->current = NULL;
}

static void test_see(struct reader *r, const struct results_row *row, char *text, size_t line)
{
    struct results_program *p = r->program;
    const struct result *last = p->tests ? p->test[p->tests - 1] : NULL;
    const struct title running = {.name = last && !last->ended ? last->name : NULL};
    const struct title title = text ? title_split(p->runner, text, r->class) : running;
    if (!title.name || (row->action == ROW_SECTION && r->skips_sections))
        return;

    struct result *t = attempts_see(p, row->action, &title, line);
    if (row->flags & ROW_OPENS)
        r->current = t;
    if (t && !t->began && row->flags & ROW_ORDERED)
        t->began = line;
    if (t && p->runner == BY_GO && row->action == ROW_SKIP)
        go_skip_note(r->all, t);
    p->has_failed |= row->action == ROW_FAIL;
    p->is_aborted |= row->action == ROW_RUNNING;
    p->is_cut_off |= (row->shows & SHOWS_BEGAN) != 0;
}

static void row_apply(struct reader *r, const struct row_hit *hit, size_t line)
{
    const struct results_row *row = hit->row;
    const struct match_text title = hit->match.test.at ? hit->match.test : hit->match.message;
    char *text = title.at ? xstrndup(title.at, title.length) : NULL;
    if (row->shows & SHOWS_COMPLETE)
        r->program->is_cut_off = false;
    if (row->shows & SHOWS_SKIPPED || row->action == ROW_REASON)
        skip_note(r->all, &hit->match);
    if (row->action >= ROW_RUNNING && r->program->runner < BY_OTHERS)
        test_see(r, row, text, line);
    else if (row->action >= ROW_CLOSE && row->action <= ROW_SEED)
        program_see(r, row, text ? text : "");
    free(text);
}

/* ---- lines ---- */

/* Without -v, a line of a Go test that follows the result of its subtest is indented as that result is. */
static void parent_return(struct reader *r, const char *text)
{
    const size_t indent = strspn(text, " ");
    const size_t file = strcspn(text + indent, ": ");
    if (!r->current || !indent || indent > r->indent || file <= 3 || !text_starts(text + indent + file - 3, ".go:"))
        return;

    /* The name of a subtest may have slashes itself, so not each part names a test. */
    const char *name = r->current->name;
    size_t depth = indent / SUBTEST_INDENT;
    for (const char *slash = name; depth && (slash = strchr(slash + 1, '/'));) {
        struct result *parent = map_get(&r->program->latest, map_key(name, (size_t)(slash - name)));
        if (parent && !--depth)
            r->current = parent;
    }
}

/* A running test may print "ok after 5s". Go's own line has a tab, which a log may turn into several blanks. */
static bool is_prose(const struct reader *r, const struct row_hit *hit)
{
    const bool ends_program = hit->row->action == ROW_PROGRAM_PASSED || hit->row->action == ROW_PROGRAM_FAILED;
    const bool is_running = r->current && !r->current->ended && !r->program->crash.length;
    if (r->is_one_program)
        return ends_program || hit->row->action == ROW_PROGRAM || r->program->runner == BY_GOTESTSUM;
    return ends_program && is_running && !strchr(hit->at, '\t') && !strstr(hit->at, "  ");
}

/* Go indents the results of subtests, and the output of a test may quote a runner's lines. */
static bool shows_margin(const struct reader *r, const struct row_hit *hit)
{
    const struct results_row *row = hit->row;
    if (row->flags & ROW_MIDLINE)
        return row->action < ROW_PASS || !strchr(hit->at, '/');
    if (row->flags & ROW_OPENS)
        return true;
    return row->flags & ROW_ANCHOR && !r->current;
}

/* Returns what the line shows. */
static unsigned line_read(struct reader *r, struct row_query *q, size_t line)
{
    const bool is_listing = r->previous == ROW_LIST || r->previous == ROW_RUNNING;
    q->excluded = (r->current ? ROW_OUTSIDE : ROW_INSIDE) | (is_listing ? 0 : ROW_LISTED);
    q->text = margin_skip(r->margin, q->line);
    if (!*q->text)
        return 0;

    struct row_hit hit = rows_find(r->program->runner, q);
    const struct results_row *row = hit.row = is_prose(r, &hit) ? &rows_none : hit.row;
    if (r->previous == ROW_REASON && !row->shows)
        skip_note(r->all, &(struct match){.message = {q->text, strlen(q->text)}});
    r->previous = row->action;
    if (shows_margin(r, &hit))
        margin_learn(r, q->line, hit.at);
    if (row->flags & ROW_MIDLINE)
        r->indent = row->action >= ROW_PASS && hit.at > q->text ? (size_t)(hit.at - q->text) : 0;
    else if (r->indent)
        parent_return(r, q->text);
    row_apply(r, &hit, line);

    const bool is_output = row->flags & ROW_OPENS ? row->flags & ROW_KEPT : !(row->shows & SHOWS_COMPLETE);
    if (is_output && (r->current || r->program->runner == BY_GO)) {
        char *text = xasprintf("%s\n", row->flags & ROW_KEPT ? hit.at : q->text);
        attempts_write(r->program, r->current, text, line);
        free(text);
    }
    return row->shows;
}

/* 2 for "5 passed, 2 skipped in 1.2s" and " skipped" */
static size_t count_before(const char *line, const char *word)
{
    const char *at = strstr(line, word);
    while (at && at > line && isdigit((unsigned char)at[-1]))
        at--;
    return at ? strtoul(at, NULL, 10) : 0;
}

static size_t skips_of(const char *line, unsigned shows)
{
    size_t count = 0;
    if (shows & (SHOWS_RAN | SHOWS_SKIPPED))
        count = count_before(line, " skipped") + count_before(line, " xfailed") + count_before(line, " ignored");
    return count ?: (shows & SHOWS_SKIPPED) != 0;
}

static void tally_add(struct results_tally *tally, const char *line, unsigned shows)
{
    tally->skips += skips_of(line, shows);
    tally->shows |= shows;
    tally->last = shows;
    tally->verdicts += (shows & SHOWS_VERDICT) != 0;
    tally->empty_programs += (shows & SHOWS_NO_MATCH) != 0;
}

void results_tally_line(struct results_tally *tally, const char *line)
{
    unsigned shows = 0;
    struct row_query q = {.line = line, .text = line, .excluded = ROW_INSIDE | ROW_LISTED};
    match_pairs_of(line, &q.pairs);
    for (enum results_runner runner = 0; runner < RESULTS_RUNNERS; runner++)
        shows |= rows_find(runner, &q).row->shows;
    tally_add(tally, line, shows);
}

struct test_line results_test_line(enum results_runner runner, const char *line, const struct match_pairs *pairs)
{
    const struct row_query q = {line, line, *pairs, .excluded = ROW_INSIDE | ROW_LISTED};
    const struct row_hit hit = rows_find(runner, &q);
    const bool is_pytest = runner == BY_PYTEST || runner == BY_PYTEST_V;
    const struct match_text title = is_pytest ? hit.match.message : hit.match.test;
    if (hit.row->shows & SHOWS_OPENING)
        return (struct test_line){.kind = LINE_OPENS};
    switch (hit.row->action) {
    case ROW_START: return (struct test_line){.kind = LINE_OPENS};
    case ROW_FAILURES:
    case ROW_OTHERS:
    case ROW_CLOSE: return (struct test_line){.kind = LINE_CLOSES};
    case ROW_BEGIN: return (struct test_line){LINE_BEGINS, TEST_STOPPED, title};
    case ROW_PASS: return (struct test_line){LINE_ENDS, TEST_PASSED, title};
    case ROW_SKIP: return (struct test_line){LINE_ENDS, TEST_SKIPPED, title};
    case ROW_FAIL: return (struct test_line){LINE_ENDS, TEST_FAILED, title};
    case ROW_MENTION:
        return (struct test_line){hit.row->flags & ROW_ORDERED ? LINE_ENDS : LINE_RECALLS, TEST_FAILED, title};
    default: return (struct test_line){.kind = LINE_OTHER};
    }
}

static void runners_read(struct reader reader[RESULTS_RUNNERS], const char *line, size_t number)
{
    unsigned shows = 0;
    struct results *all = reader->all;
    struct row_query q = {.line = line, .has_margins = true};
    match_pairs_of(line, &q.pairs);
    for (enum results_runner runner = 0; runner < RESULTS_RUNNERS; runner++) {
        /* The summary of gotestsum repeats the output of failed tests. */
        if (runner != BY_GO || !reader[BY_GOTESTSUM].current)
            shows |= line_read(&reader[runner], &q, number);
        if (runner == BY_GOTESTSUM && shows & SHOWS_COMPLETE)
            reader[BY_GO].program->is_cut_off = false;
    }
    tally_add(&all->tally, line, shows);
    text_copy(line, all->last_line, sizeof all->last_line);
    if (shows & SHOWS_TROUBLE && !all->trouble && !strstr(line, ".go:"))
        all->trouble = number;
}

static void text_read(struct results *out, const char *text, size_t length, bool is_one_program)
{
    struct lines_list l = lines_split(text, length, true);
    for (size_t i = 0; i < l.count; i++) {
        l.line[i] = docker_line_unwrap(l.line[i]);
        if (strlen(l.line[i]) < LINKED_MOST)
            links_remove(l.line[i]);
    }

    *out = (struct results){0};
    struct reader first = {.all = out, .is_one_program = is_one_program};
    struct reader reader[RESULTS_RUNNERS];
    if (!is_one_program)
        margin_find(&first, &l);
    for (enum results_runner runner = 0; runner < RESULTS_RUNNERS; runner++) {
        reader[runner] = first;
        reader[runner].program = attempts_begin(out, runner, "");
    }

    struct map packages = {0};
    const bool is_array = !is_one_program && go_event_array_read(out, &packages, text, length);
    for (size_t i = 0; !is_array && i < l.count; i++) {
        if (*l.line[i] && !go_event_read(out, &packages, l.line[i], i + 1, i + 1 == l.count))
            runners_read(reader, l.line[i], i + 1);
    }
    for (size_t i = 0; i < out->programs; i++)
        attempts_finish(out->program[i]);
    map_fini(&packages);
    lines_list_fini(&l);
}

void results_parse(struct results *out, const char *text, size_t length)
{
    text_read(out, text, length, false);
}

void results_parse_program(struct results *out, const char *output)
{
    text_read(out, output, strlen(output), true);
}
