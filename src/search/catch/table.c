/* The ranked table at the end of drd catch. */
#include "catch/catch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "catch/target.h"
#include "doc/fold.h"
#include "util/alloc.h"
#include "util/text.h"

#define NAME_COLUMNS_MOST 64 /* A longer cell shifts only the rest of its own line. */
#define FINDING_COLUMNS_MOST 72
#define FINDING_COLUMNS_LEAST 32
#define RANK_COLUMNS 6
#define GAP 2
#define COMMAND "drd explain "

static void place_print(const char *before, const char *place, FILE *out)
{
    if (!*place)
        return;
    fputs(before, out);
    text_plain(place, out);
}

static void pause_print(const struct pause *p, FILE *out)
{
    char length[TEXT_MAX];
    text_short_duration(p->ns, length);
    if (p->count > 1) {
        fprintf(out, "%zu pauses of %s in all", p->count, length);
        place_print(" at ", p->has_other_places ? "" : p->place, out);
        return;
    }
    fprintf(out, "a %spause of %s", p->kind == PAUSE_LONG ? "long " : "", length);
    place_print(" at ", p->place, out);
}

static void unweighed_print(const struct catch_failure *f, FILE *out)
{
    if (f->way == WAY_OVERLOADED && !f->is_shrunk) {
        fputs("fails under overload, which can outlast any deadline", out);
        return;
    }
    if (!f->pause.count) {
        fputs(catch_is_recorded(f) ? "timed out in a recording, which is slower than a native run" : "failed under DRD",
              out);
        return;
    }
    fputs("fails after ", out);
    pause_print(&f->pause, out);
    fputs(" (not reduced)", out);
}

static void reason_print(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    static const char *const defect[REASONS] = {[REASON_CRASH] = "crash",
                                                [REASON_DATA_RACE] = "data race",
                                                [REASON_HANG] = "hang",
                                                [REASON_TEST_DATA_RACE] = "data race in the test"};
    const enum catch_reason reason = catch_reason(c, f);
    const bool has_title = *f->diagnostic->title && f->diagnostic->class != RAFT_T00;
    if (defect[reason]) {
        fputs(defect[reason], out);
        place_print(" at ", f->defect.place, out);
    } else if (f->result.is_promise && *f->diagnostic->title && !has_title) {
        text_plain(f->diagnostic->title, out);
    } else if (reason == REASON_POSSIBLE) {
        fputs("possible violation: ", out);
        text_plain(f->result.title, out);
    } else if (reason == REASON_VIOLATION || reason == REASON_RULE || reason == REASON_FAULTS) {
        const bool is_named_by_rule =
            *f->result.reference && (reason != REASON_FAULTS || f->result.kind == TRIAGE_FAULT_RULE);
        text_plain(has_title && !is_named_by_rule ? raft_classes[f->diagnostic->class].title : f->result.title, out);
        fputs(reason == REASON_RULE ? ", without harm" : "", out);
    } else if (reason == REASON_ORDER) {
        target_order_print(&c->test[f->test], out);
    } else if (reason == REASON_NO_PAUSE) {
        fputs(c->test[f->test].simulated.passes || catch_is_recorded(f) ? "fails without any pause"
                                                                        : "fails in every simulated run",
              out);
    } else if (reason == REASON_SHORT_PAUSE || reason == REASON_LONG_PAUSE) {
        fputs("fails after ", out);
        pause_print(&f->pause, out);
    } else if (reason == REASON_UNWEIGHED) {
        unweighed_print(f, out);
    } else if (reason == REASON_ONLY_UNDER_DRD) {
        fputs("failed only under DRD, which may be the cause", out);
    }
}

void catch_text_rate(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct catch_test *t = &c->test[f->test];
    if (catch_fails_natively(c, f))
        fprintf(out, "%" PRIu64 " of %" PRIu64 " native runs, without DRD", catch_native_runs(c, f), t->native.runs);
    else
        fprintf(out, "%" PRIu64 " of %" PRIu64 " runs under stress, without DRD", target_native(t)->runs,
                t->target->stress.runs);
}

/* A test may have several findings, and the report may show one of them. */
static void check_print(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    size_t findings = 0;
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++)
        findings += other->test == f->test && !other->has_passed && catch_is_finding(c, other);
    if (target_words(c, f))
        fprintf(out, "%s: ", target_words(c, f));
    if (findings > 1 && *f->symptom.place && !match_is_sure(f->match) && catch_reason(c, f) >= REASON_NATIVE) {
        text_plain(text_base_name(f->symptom.place), out);
        fputc(' ', out);
    }
}

char *catch_finding_words(const struct catch *c, const struct catch_failure *f)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    check_print(c, f, out);
    reason_print(c, f, out);
    const bool is_alone = f->is_native && !f->needs_others;
    if (is_alone && f->symptom.is_data_race)
        fputs("data race; ", out);
    else if (is_alone && f->symptom.is_timeout)
        fputs("timeout; ", out);
    if (is_alone || catch_fails_natively(c, f)) {
        fputs(catch_reason(c, f) == REASON_NATIVE ? "fails in " : "; fails in ", out);
        catch_text_rate(c, f, out);
    }
    fclose(out);
    return text;
}

struct row {
    char *name, *finding;
};

static struct row row_of(const struct catch *c, const struct catch_failure *f)
{
    struct row row = {.finding = catch_finding_words(c, f)};
    size_t size;
    FILE *out = xopen_memstream(&row.name, &size);
    catch_text_name(c, f->test, out);
    fclose(out);
    return row;
}

/* On a narrow screen, the last column has only the run's id, and a finding may take several lines. */
struct layout {
    size_t names, findings; /* columns */
    bool is_narrow;
};

static void layout_fit(struct layout *l, size_t width)
{
    const size_t fixed = RANK_COLUMNS + 2 * GAP + REFS_ID;
    l->is_narrow = width && fixed + strlen(COMMAND) + l->names + l->findings > width;
    if (!l->is_narrow) {
        l->names = MIN(l->names, NAME_COLUMNS_MOST);
        l->findings = MIN(l->findings, FINDING_COLUMNS_MOST);
        return;
    }
    const size_t room = MAX(width, fixed + FINDING_COLUMNS_LEAST + sizeof "test") - fixed;
    l->names = MIN(l->names, room - MIN(l->findings, FINDING_COLUMNS_LEAST));
    l->findings = MIN(l->findings, room - l->names);
}

static void cell_print(const char *text, size_t length, size_t columns, FILE *out)
{
    char *cell = xstrndup(text, length);
    fprintf(out, "%s%*s", cell, (int)(GAP + columns - MIN(columns, text_columns(cell))), "");
    free(cell);
}

/* A wrapped finding breaks between its clauses, so that a search of the log finds each. */
static size_t clause_length(const char *text, size_t columns)
{
    const size_t length = fold_row(text, columns);
    const char *end = text[length] ? memmem(text, length, "; ", 2) : NULL;
    return end ? (size_t)(end + 1 - text) : length;
}

static void row_print(const struct layout *l, unsigned rank, const struct row *row, const char *run, FILE *out)
{
    const int indent = (int)(RANK_COLUMNS + l->names + GAP);
    const char *rest = row->finding;
    fprintf(out, "%-*u", RANK_COLUMNS, rank);
    if (l->is_narrow && text_columns(row->name) > l->names)
        fprintf(out, "%s\n%*s", row->name, indent, "");
    else
        cell_print(row->name, strlen(row->name), l->names, out);

    size_t length = l->is_narrow ? clause_length(rest, l->findings) : strlen(rest);
    cell_print(rest, length, l->findings, out);
    fprintf(out, "%s%s\n", *run && !l->is_narrow ? COMMAND : "", *run ? run : "no run");
    while (*(rest += length + strspn(rest + length, " "))) {
        length = clause_length(rest, l->findings);
        fprintf(out, "%*s%.*s\n", indent, "", (int)length, rest);
    }
}

void catch_text_table(const struct catch *c, size_t width, FILE *out)
{
    const struct catch_failure **finding = catch_findings(c);
    struct layout l = {sizeof "test" - 1, sizeof "finding" - 1, false};
    struct row *row = NULL;
    size_t rows = 0;
    bool has_note = false;
    while (finding[rows]) {
        const struct row next = row_of(c, finding[rows]);
        l.names = MAX(l.names, text_columns(next.name));
        l.findings = MAX(l.findings, text_columns(next.finding));
        has_note |= catch_rank(c, finding[rows]) == CATCH_RANK_NOTE && !catch_counts(c, finding[rows]);
        *ARRAY_ADD(row, rows) = next;
    }
    layout_fit(&l, width);

    if (has_note)
        fold_sentence("Rank 4 is a note. It sets the exit status only with --strict.", width, out);
    if (rows && l.is_narrow)
        fold_sentence("To see a finding, give its run to drd explain.", width, out);
    if (rows) {
        fprintf(out, "%srank  %-*s  %-*s  %s\n", has_note || l.is_narrow ? "\n" : "", (int)l.names, "test",
                (int)l.findings, "finding", l.is_narrow ? "run" : "command");
    }
    for (size_t i = 0; i < rows; i++) {
        row_print(&l, catch_rank(c, finding[i]), &row[i], finding[i]->run.id, out);
        free(row[i].name);
        free(row[i].finding);
    }
    free(row);
    free(finding);
}

void catch_text_end(const struct catch *c, size_t width, size_t rows, FILE *out)
{
    char *tests = NULL;
    size_t size;
    FILE *memory = xopen_memstream(&tests, &size);
    catch_text_tests(c, width, rows, memory);
    fclose(memory);
    fputs(tests, out);
    free(tests);

    const struct catch_failure **finding = catch_findings(c);
    if (size && *finding)
        fputc('\n', out);
    free(finding);
    catch_text_table(c, fold_summary_width(), out);
}
