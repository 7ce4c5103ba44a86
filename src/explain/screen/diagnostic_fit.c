/* Makes a diagnostic fit a screen. Each step removes one thing, and returns false if there is none. */
#include <stdlib.h>
#include <string.h>

#include "screen/diagnostic.h"
#include "source/syntax.h"
#include "util/text.h"

/* Removes the last note of a kind, unless only `kept` of them are left. */
static bool note_drop(struct diagnostic *d, enum diagnostic_note_kind kind, size_t kept)
{
    size_t count = 0;
    size_t last = 0;
    for (size_t i = 0; i < d->notes; i++) {
        count += d->note[i].kind == kind;
        last = d->note[i].kind == kind ? i : last;
    }
    if (count <= kept)
        return false;
    memmove(&d->note[last], &d->note[last + 1], (--d->notes - last) * sizeof *d->note);
    return true;
}

static bool context_place_drop(struct diagnostic *d)
{
    for (size_t i = d->places; i-- > 0;) {
        struct diagnostic_place *p = &d->place[i];
        if (!p->is_context)
            continue;
        if (p->is_test) {
            p->is_context = false;
            p->is_folded = true;
            p->lines = 0;
        } else {
            memmove(p, p + 1, (--d->places - i) * sizeof *p);
        }
        return true;
    }
    return false;
}

/* The line before the marked one is often its condition, so it goes last. */
static bool context_line_drop(struct diagnostic *d)
{
    for (size_t i = d->places; i-- > 0;) {
        struct diagnostic_place *p = &d->place[i];
        if (p->lines < 2)
            continue;
        if (p->line[p->lines - 1].number == p->frame.line)
            memmove(p->line, p->line + 1, (p->lines - 1) * sizeof *p->line);
        p->lines--;
        return true;
    }
    return false;
}

static size_t rows_count(const struct diagnostic *d)
{
    char *text = diagnostic_text(d);
    size_t rows = 0;
    for (const char *row = text; *row; row += strcspn(row, "\n") + 1)
        rows++;
    free(text);
    return rows;
}

static bool fits(struct diagnostic *d)
{
    const size_t columns = d->logs.columns;
    if (d->are_logs_extra)
        d->logs.columns = 0;
    const bool has_room = rows_count(d) <= DIAGNOSTIC_ROWS;
    d->logs.columns = columns;
    return has_room;
}

/* A line before an `if` is no part of the condition that guards the marked line, unless it is a guard itself. */
static bool starts_before_condition(const struct diagnostic_place *p)
{
    if (p->lines < 2 || p->line[1].number >= p->frame.line || syntax_is_condition(p->line->text))
        return false;
    const char *second = p->line[1].text + strspn(p->line[1].text, " ");
    return text_starts(second, "if ");
}

/* The callers of the first place, and then the line before its condition, give way to the logs if those then fit. */
static bool logs_make_room(struct diagnostic *d)
{
    if (!d->logs.columns || d->are_logs_extra || !d->places)
        return false;
    struct diagnostic_place *p = d->place;
    const struct diagnostic_place whole = *p;
    if (p->only_names_callers)
        *p->label = '\0';
    if (!fits(d) && starts_before_condition(p))
        memmove(p->line, p->line + 1, --p->lines * sizeof *p->line);
    if (fits(d))
        return true;
    *p = whole;
    return false;
}

/* The logs are the evidence for a violation. So the screen grows by their rows, and loses nothing else for them. */
static bool logs_exempt(struct diagnostic *d)
{
    const bool were_counted = d->logs.columns && !d->are_logs_extra;
    d->are_logs_extra = true;
    return were_counted;
}

static bool tighten(struct diagnostic *d)
{
    const bool was_loose = !d->is_tight;
    d->is_tight = true;
    return was_loose;
}

static bool last_place_drop(struct diagnostic *d, size_t kept)
{
    const bool has_more = d->places > kept;
    d->places -= has_more;
    return has_more;
}

/* The sections then have its source. */
static bool last_place_fold(struct diagnostic *d, size_t kept)
{
    for (size_t i = d->places; i-- > kept;) {
        if (d->place[i].is_folded)
            continue;
        d->place[i].is_folded = true;
        d->place[i].lines = 0;
        return true;
    }
    return false;
}

/* Steps and lines go first, the oldest of them first. Then go the last wait, pair and node. NULL: there is none. */
static struct diagnostic_fact *fact_to_drop(struct diagnostic *d, enum diagnostic_need need)
{
    struct diagnostic_fact *found = NULL;
    for (struct diagnostic_fact *f = d->fact; f < d->fact + d->facts; f++) {
        if (f->need != need)
            continue;
        found = f;
        if (f->kind != FACT_STATE && f->kind != FACT_PROGRESS && f->kind != FACT_WAIT)
            break;
    }
    return found;
}

/* The command that shows a step goes with the last step. */
static bool fact_drop(struct diagnostic *d, enum diagnostic_need need)
{
    struct diagnostic_fact *f = fact_to_drop(d, need);
    if (!f)
        return false;

    if (f->kind == FACT_PROGRESS && !*f->name) /* A request goes with its replies. */
        f--;
    const struct diagnostic_fact *next = f + 1, *end = d->fact + d->facts;
    while (*f->name && next < end && next->kind == f->kind && !*next->name)
        next++;
    d->left_out[f->kind] += *f->name != '\0';
    d->facts -= (size_t)(next - f);
    memmove(f, next, (size_t)(end - next) * sizeof *f);
    if (!diagnostic_fact_count(d, FACT_STEP)) {
        d->commands -= d->offers_step;
        d->offers_step = false;
    }
    return true;
}

/* A debugger shows little at the line where a test gave up. */
static bool plain_stop_drop(struct diagnostic *d)
{
    for (size_t i = 0; i < d->commands && !d->stop_label; i++) {
        if (!d->command[i].is_stop)
            continue;
        memmove(&d->command[i], &d->command[i + 1], (--d->commands - i) * sizeof *d->command);
        return true;
    }
    return false;
}

/* The line that writes to a socket is often only the transport's. */
static bool send_line_drop(struct diagnostic *d)
{
    for (size_t i = d->facts; i-- > 0;) {
        if (d->fact[i].kind == FACT_PROGRESS && *d->fact[i].place) {
            *d->fact[i].place = '\0';
            return true;
        }
    }
    return false;
}

/* The facts of a stall are its explanation. The notes beside them mostly say the same in other words. */
static bool stall_shorten(struct diagnostic *d)
{
    return fact_drop(d, NEED_SPARE) || note_drop(d, NOTE_DETAIL, 1) || context_place_drop(d) || tighten(d) ||
           note_drop(d, NOTE_POSSIBLE, 2) || note_drop(d, NOTE_EVIDENCE, 3) || fact_drop(d, NEED_USEFUL) ||
           context_line_drop(d) || plain_stop_drop(d) || last_place_fold(d, 1) || note_drop(d, NOTE_DETAIL, 0) ||
           note_drop(d, NOTE_NEXT, 0) || note_drop(d, NOTE_EVIDENCE, 2) || note_drop(d, NOTE_POSSIBLE, 1) ||
           fact_drop(d, NEED_IMPORTANT) || send_line_drop(d) || note_drop(d, NOTE_UNSEEN, 0) ||
           note_drop(d, NOTE_EVIDENCE, 1) || fact_drop(d, NEED_KEY) || last_place_fold(d, 0) ||
           note_drop(d, NOTE_POSSIBLE, 0);
}

/* Facts make way for the failure's own words, and for what DRD knows or suspects about its cause. */
static bool facts_shorten(struct diagnostic *d)
{
    if (!d->facts)
        return false;
    if (*d->since && stall_shorten(d))
        return true;
    return fact_drop(d, NEED_SPARE) || note_drop(d, NOTE_DETAIL, 1) || context_place_drop(d) || logs_exempt(d) ||
           note_drop(d, NOTE_RULE, 0) || (d->places > 1 && tighten(d)) || fact_drop(d, NEED_USEFUL) ||
           note_drop(d, NOTE_POSSIBLE, 2) || last_place_fold(d, 1) || context_line_drop(d) ||
           fact_drop(d, NEED_IMPORTANT) || tighten(d) || note_drop(d, NOTE_DETAIL, 0) ||
           note_drop(d, NOTE_EVIDENCE, 3) || fact_drop(d, NEED_KEY) || note_drop(d, NOTE_POSSIBLE, 1) ||
           fact_drop(d, NEED_LAST);
}

static bool least_drop(struct diagnostic *d)
{
    return note_drop(d, NOTE_DETAIL, 1) || note_drop(d, NOTE_POSSIBLE, 2) || logs_make_room(d) || logs_exempt(d) ||
           tighten(d) || context_place_drop(d) || note_drop(d, NOTE_EVIDENCE, 3) || note_drop(d, NOTE_HELP, 1) ||
           note_drop(d, NOTE_ENDED, 1) || note_drop(d, NOTE_POSSIBLE, 1) || note_drop(d, NOTE_DETAIL, 0) ||
           note_drop(d, NOTE_HARM, 2) || note_drop(d, NOTE_EVIDENCE, 1) || last_place_drop(d, 3) ||
           context_line_drop(d) || note_drop(d, NOTE_RULE, 0) || note_drop(d, NOTE_POSSIBLE, 0) ||
           last_place_drop(d, 1) || note_drop(d, NOTE_HELP, 0) || note_drop(d, NOTE_PROOF, 2) ||
           note_drop(d, NOTE_ASIDE, 1) || note_drop(d, NOTE_HARM, 1) || note_drop(d, NOTE_NEXT, 0) ||
           note_drop(d, NOTE_UNSEEN, 0) || note_drop(d, NOTE_ENDED, 0);
}

void diagnostic_fit(struct diagnostic *d)
{
    while (!fits(d) && (facts_shorten(d) || least_drop(d)))
        continue;
}
