/* The sections that follow the first screen: those of the failure, and around them those that any run may have. */
#include <assert.h>
#include <stdlib.h>

#include "account/account.h"
#include "answer/answer.h"
#include "conclude/failed_tests.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "sections/account.h"
#include "sections/raft.h"
#include "sections/tests.h"
#include "util/text.h"

/* A node that was not recorded comes first, because all other sections lack it. */
void missing_sections(struct doc *d, const struct verdict *v)
{
    for (size_t i = 0; i < v->record.missing.count; i++) {
        if (!*v->record.missing.item[i].node || v->record.missing.item[i].reason == SPOOL_REASON_UNHANDLED)
            continue;
        char text[512];
        missing_text(&v->record.missing.item[i], text, sizeof text);
        doc_section(d, SECTION_MISSING);
        doc_say(d, DOC_WARN, NULL, "%s", text);
    }
}

static bool shows_fingerprint(const struct verdict *v)
{
    switch (verdict_kind(v)) {
    case CLAIM_VIOLATION:
    case CLAIM_DIFFERENCE:
    case CLAIM_PROMISE:
    case CLAIM_DEADLOCK: return true;
    default: return v->others || verdict_is_rule_under_faults(v);
    }
}

static void fingerprint_section(struct doc *d, const struct verdict *v)
{
    struct verdict_fingerprint f;
    doc_section(d, SECTION_SAME_BUG);
    if (verdict_fingerprint(v, &f))
        doc_say(d, shows_fingerprint(v) ? DOC_PLAIN : DOC_EXTRA, NULL, "fingerprint %d:%s", f.algorithm, f.value);
}

/* FAILED has room for only a few tests. */
static void missing_message_say(struct doc *d, const struct explanation *x, const struct failure_item *item)
{
    char text[1100];
    account_item(item, text, sizeof text);
    for (size_t i = 0; i < x->failure.rows; i++) {
        if (text_is(x->failure.row[i].text, text))
            return;
    }
    doc_line(d, "%s", text);
}

static void other_failure_section(struct doc *d, const struct explanation *x, const struct failed_test *t)
{
    if (t->difference) /* ALSO lists it. */
        return;

    const bool has_test = t->item && *t->item->test;
    doc_section(d, t->violation || t->step ? SECTION_OTHER_BUG : SECTION_OTHER_TEST);
    if (failed_test_is_told(x->verdict, t)) { /* FAILED has its words. */
        doc_line(d, "the %s failure has its own fingerprint, %d:%s: DRD saw no link to the violation",
                 has_test ? "test's" : "command's", t->fingerprint.algorithm, t->fingerprint.value);
        return;
    }
    if (has_test && !t->violation) {
        doc_line(d, "%s", t->item->test);
        if (t->item->line)
            doc_append(d, " at %s:%u", text_base_name(t->item->file), t->item->line);
    } else {
        char *text = failed_test_text(t);
        doc_line(d, "%s", text);
        free(text);
    }
    doc_append(d, ": fingerprint %d:%s", t->fingerprint.algorithm, t->fingerprint.value);
    if (!x->obstacle || !*x->obstacle) /* REPRODUCE gives the reason once. */
        replay_row(d, x, t->event);
    if (has_test)
        missing_message_say(d, x, t->item);
}

static void line_warnings_section(struct doc *d, const struct verdict *v)
{
    const struct gaps *all = &v->record.gaps;
    if (verdict_gap(v, GAP_LINE_WARNING))
        doc_section(d, SECTION_NOTE);
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        if (gap->kind == GAP_LINE_WARNING)
            doc_line(d, "warning: %s.", gap->text);
    }
}

static void note_sections(struct doc *d, const struct verdict *v)
{
    if (*v->excerpts.doubt) {
        doc_section(d, SECTION_NOTE);
        doc_line(d, "%s.", v->excerpts.doubt);
    }
    line_warnings_section(d, v);
    if (verdict_gap(v, GAP_ANSWER_CUT_SHORT)) {
        doc_section(d, SECTION_NOTE);
        doc_line(d, "%s.", verdict_gap(v, GAP_ANSWER_CUT_SHORT));
    }
}

static void sections_add(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const struct describer *describer = describer_of(verdict_kind(v));
    if (v->autopsy) { /* The other sections are about a recording. */
        describer->sections(d, x);
        return;
    }

    missing_sections(d, v);
    if (describer->sections)
        describer->sections(d, x);
    else
        command_sections(d, x);
    faults_section(d, v);
    if (!safety_is_aside(x)) {
        checked_section(d, v);
        states_checked_section(d, v);
        tests_section(d, v, x->is_short && v->outcome == RUN_FAILED ? TESTS_SHOWN : SIZE_MAX);
        gaps_section(d, v, !x->is_short);
    }
    fingerprint_section(d, v);
    for (size_t i = 0; i < v->others; i++)
        other_failure_section(d, x, &v->other[i]);
    note_sections(d, v);
}

/* Only the replays have found the callers of a row's source line. Each caller gets a row of its own. */
static void callers_add(struct doc *d, const struct doc_row *row)
{
    const enum doc_style style = row->style == DOC_EXTRA ? DOC_EXTRA : DOC_PLAIN;
    for (const struct excerpt *x = row->excerpt; x && x->called_by; x = x->called_by) {
        doc_say(d, style, NULL, "called by %s  %s:%u", verdict_function_name(&x->caller).text,
                text_base_name(x->caller.file), x->caller.line);
        doc_excerpt(d, x->called_by);
    }
}

static void text_rename(char **text, const struct short_names *names)
{
    char *renamed = *text ? short_names_apply(names, *text) : NULL;
    free(*text);
    *text = renamed;
}

/* JSON shares many rows, and so they are made with long names. A command may hold a path that looks like such a name.
 */
static void rows_rename(struct doc *d, const struct short_names *names)
{
    for (size_t i = 0; i < d->rows; i++) {
        struct doc_row *row = &d->row[i];
        text_rename(&row->lead, names);
        text_rename(&row->event, names);
        if (!doc_row_is_literal(row))
            text_rename(&row->text, names);
    }
}

struct doc explanation_document(const struct explanation *x, const struct diagnostic *screen)
{
    struct doc sections = {0};
    struct verdict v = *x->verdict;
    struct explanation renamed = *x;
    v.has_short_names = true;
    renamed.verdict = &v;
    sections_add(&sections, &renamed);
    if (v.model) /* An autopsy has none. */
        rows_rename(&sections, &v.model->short_names);

    struct doc d = {0};
    for (size_t i = 0; i < sections.rows; i++) {
        doc_copy(&d, &sections, i, i + 1);
        callers_add(&d, &sections.row[i]);
    }
    doc_fini(&sections);

    for (size_t i = 0; i < d.rows; i++) {
        if (d.row[i].excerpt)
            d.row[i].shown = diagnostic_line(screen, &d.row[i].excerpt->place);
    }
    assert(!d.rows || d.row[0].section);
    return d;
}

/* Without its RULE above it, the chain of an unrelated rule would seem to explain the failure. */
static struct doc brief_document(const struct explanation *x)
{
    struct doc d = {0};
    if (verdict_is_about_rule(x->verdict))
        chain_section(&d, x);
    proof_sections(&d, x);
    if (!outcome_is_short(x)) /* The first screen points to them. */
        line_warnings_section(&d, x->verdict);
    return d;
}

/* Stalls, waits, clues and doubtful rules do not fail a run, but its user must see them. */
static void warnings_print(const struct explanation *x, const struct verdict_style *style, FILE *out)
{
    struct doc all = explanation_document(x, NULL), d = {0};
    for (size_t i = 0; i < all.rows; i = doc_section_end(&all, i)) {
        switch (all.row[i].section) {
        case SECTION_MISSING:
        case SECTION_VERDICT:
        case SECTION_FAULTS:
        case SECTION_CHECKED:
        case SECTION_TESTS:
        case SECTION_NOT_SEEN:
        case SECTION_SAME_BUG:
        case SECTION_NOTE: break;
        default: doc_copy(&d, &all, i, doc_section_end(&all, i));
        }
    }
    fputs(d.rows ? "\n" : "", out);
    doc_text(&d, style, out);
    doc_fini(&d);
    doc_fini(&all);
}

void explanation_print(const struct explanation *x, const struct diagnostic *screen, bool is_brief,
                       const struct verdict_style *style, FILE *out)
{
    const bool has_outcome = is_brief && outcome_is_short(x);
    if (has_outcome)
        outcome_print(x, screen != NULL, style, out);
    if (has_outcome && !screen) {
        warnings_print(x, style, out);
        return;
    }
    fputs(has_outcome ? "\n" : "", out);

    /* The answer to --states may be that nothing differs, and why. */
    const bool asks_for_states = x->verdict->states && x->verdict->states->is_asked;
    const bool omits_sections = is_brief && screen && !asks_for_states;
    struct doc d = omits_sections ? brief_document(x) : explanation_document(x, screen);
    doc_text(&d, style, out);
    if (omits_sections)
        fprintf(out, "%s%sFor all sections, add -v.%s\n", d.rows ? "\n" : "", style->faint, style->plain);
    doc_fini(&d);
}
