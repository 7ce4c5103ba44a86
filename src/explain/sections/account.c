#include "sections/account.h"

#include <inttypes.h>
#include <string.h>

#include "account/helpers.h"
#include "hang/hang.h"
#include "program/helper.h"
#include "sections/diagnosis_words.h"
#include "util/alloc.h"
#include "util/text.h"

/* ---- SOURCE ---- */

static void stack_say(struct doc *d, const struct account *a)
{
    doc_line(d, "%s", "");
    for (size_t i = 0; i < a->frames; i++) {
        const struct replay_frame *f = &a->frame[i];
        if (i && text_starts(f->function, "testing.")) /* Go's runner calls every test. */
            break;
        doc_append(d, "%s%s", i ? " <- " : "",
                   *f->function ? verdict_function_name(f).text : text_base_name(f->object));
        if (f->line && !i)
            doc_append(d, "  %s:%u ", text_base_name(f->file), f->line);
        else if (!i && !*f->function)
            doc_append(d, "+0x%" PRIx64, f->offset);
    }
}

static void printed_place_say(struct doc *d, const struct failure_item *item)
{
    const bool is_long = strlen(item->function) + strlen(item->file) + strlen("  :12345") > DOC_ROW;
    doc_line(d, "%s%s%s:%u", item->function, *item->function ? "  " : "",
             is_long ? text_base_name(item->file) : item->file, item->line);
}

static void skipped_say(struct doc *d, const struct account *a)
{
    char text[1100];
    helpers_text(a, text, sizeof text);
    doc_line(d, "%s", text);

    /* The project's own check has the condition that failed, and its values. */
    const struct replay_frame *helper = a->skipped;
    const bool is_own = a->skips == 1 && !replay_frame_is_library(helper);
    if (is_own && helper_kind(helper->file, helper->function) == HELPER_ASSERTION)
        doc_excerpt(d, excerpts_want(a->excerpts, EXCERPT_FAILURE, helper, &a->visit));
}

void failure_source_section(struct doc *d, const struct account *a)
{
    const struct replay_frame place = account_place(a);
    if (!a->frames && !place.line)
        return;

    doc_section(d, SECTION_SOURCE);
    if (a->frames)
        stack_say(d, a);
    else
        printed_place_say(d, a->item);
    if (!hangs_event(a->verdict->hangs)) /* DEADLOCK shows the lines that matter. */
        doc_excerpt(d, excerpts_want(a->excerpts, EXCERPT_FAILURE, &place, &a->visit));
    if (a->frames && a->skips)
        skipped_say(d, a);
}

/* ---- panics ---- */

/* "0.503 s  thread 'main' panicked at log.rs:12: no commit" */
static void panic_say(struct doc *d, const struct account_panic *p, const struct run *run)
{
    const struct rust_panic *seen = &p->replayed;
    char event[CLAIM_EVENT] = "", time[TEXT_MAX] = "";
    if (p->is_replayed) {
        const uint64_t begin = store_processes_begin(run->process, run->processes);
        snprintf(time, sizeof time, "%.3f s  ", seen->time > begin ? (double)(seen->time - begin) / 1e9 : 0);
        conclusion_name_event(run, p->process, seen->event, event, sizeof event);
    }
    if (p->printed)
        doc_say(d, DOC_PLAIN, event, "%sthread '%s' panicked at %s:%u: %s", time, p->printed->thread,
                text_base_name(p->printed->raised.file), p->printed->raised.line, p->printed->item.message);
    else
        doc_say(d, DOC_PLAIN, event, "%sthread %u panicked at %s:%u%s%s", time, seen->thread,
                text_base_name(seen->file), seen->line, *seen->message ? ": " : "", seen->message);
}

void panics_section(struct doc *d, const struct account *a, const struct run *run)
{
    doc_section(d, SECTION_FAILED);
    for (size_t i = 0; i < a->panics; i++)
        panic_say(d, &a->panic[i], run);
}

/* ---- delays ---- */

static void needed_holds_say(struct doc *d, const struct account_holds *h)
{
    doc_say(d, DOC_PLAIN, h->event[0], "Fails when %s delayed ", h->count == 1 ? "a thread is" : "threads are");
    for (size_t i = h->lasts; i--;)
        doc_append(d, "%s%s", wording_hold_place(h->last[i].place).text, i ? " and " : "");
    if (*h->other)
        doc_append(d, ", while another runs %s", h->other);
    doc_append(d, "%s.", h->are_proved ? "" : ", in this run");
}

static void last_holds_say(struct doc *d, const struct account_holds *h)
{
    char length[TEXT_MAX];
    if (h->count == 1)
        doc_line(d, "DRD delayed a thread once before the failure:");
    else
        doc_line(d, "DRD delayed threads %zu times before the failure. The last places:", h->count);
    for (size_t i = h->lasts; i--;)
        doc_say(d, DOC_PLAIN, h->event[i], "%s, for %s", wording_hold_place(h->last[i].place).text,
                text_duration(h->last[i].ns, length, sizeof length));
}

void holds_section(struct doc *d, const struct account *a)
{
    const struct account_holds *h = &a->holds;
    if (!h->count)
        return;

    doc_section(d, SECTION_HOLDS);
    if (h->are_needed && h->places <= HOLDS_SHOWN)
        needed_holds_say(d, h);
    else
        last_holds_say(d, h);
    if (!a->diagnosis && !h->are_needed)
        doc_line(d, "These are only possible causes. drd shrink tests which of them matter.");
    if (a->diagnosis && a->diagnosis->fails_ns) /* The diagnosis reports how long a delay has to be. */
        return;

    char length[TEXT_MAX];
    text_duration(h->longest, length, sizeof length);
    if (h->may_cause_timeout)
        doc_line(d, "The timeout occurred while DRD delayed threads for up to %s. These delays may be its only cause.",
                 length);
    else if (h->longest > SCHEDULE_SHORT_MOST)
        doc_line(d, "The longest delay was %s. That alone can fail a test with a tight deadline.", length);
}

/* ---- the run around the failure ---- */

void asked_section(struct doc *d, const struct account *a)
{
    doc_section(d, SECTION_ASKED);
    for (size_t i = 0; i < a->answers; i++) {
        const struct account_answer *answer = &a->answer[i];
        if (account_has_cause(a) && (i || !answer->is_answered)) /* Only the last answer leads to the failure. */
            return;
        doc_say(d, DOC_PLAIN, answer->event, "%s", answer->node);
        if (*answer->state)
            doc_append(d, ", %s,", answer->state);
        if (answer->is_answered)
            doc_append(d, " had answered %s%swith %s", answer->request, *answer->request ? " " : "", answer->answer);
        else if (answer->is_refused)
            doc_append(d, " had refused the connection");
        else
            doc_append(d, " had not answered %s, sent", *answer->request ? answer->request : "a request");

        char before[TEXT_MAX];
        if (!account_has_cause(a))
            doc_append(d, "%s %s before%s", answer->is_answered ? "," : "",
                       text_duration(answer->before, before, sizeof before), i ? "" : " the failure");
    }
}

void passing_section(struct doc *d, const struct account *a)
{
    doc_section(d, SECTION_PASSING);
    if (*a->passing.run && *a->passing.text)
        doc_say(d, DOC_PLAIN, a->passing.event, "%s", a->passing.text);
}

void timeline_section(struct doc *d, const struct key_events *k)
{
    if (!k->rows)
        return;

    doc_section(d, SECTION_TIMELINE);
    if (k->left_out)
        doc_line(d, "%zu more fault%s not shown (drd report draws all)", k->left_out,
                 k->left_out == 1 ? ", stop or restart is" : "s, stops and restarts are");
    for (const struct key_event *e = k->row; e < k->row + k->rows; e++) {
        const double seconds = (double)e->time / 1e9;
        struct doc_row *row = doc_line(d, "%s", e->text);
        row->lead = xasprintf("%c%6.*f s  ", e->is_failure ? '>' : ' ', seconds < 999.99 ? 2 : 0, seconds);
    }
}

bool obstacle_row(struct doc *d, const struct explanation *x)
{
    if (!x->obstacle || !*x->obstacle)
        return false;

    doc_line(d, "cannot replay here: %s", x->obstacle);
    if (!x->never_here)
        doc_line(d, "A pack from the machine that recorded the run would replay (drd pack).");
    return true;
}

void replay_row(struct doc *d, const struct explanation *x, const char *event)
{
    if (!*event || x->is_redacted || obstacle_row(d, x))
        return;

    doc_say(d, DOC_COMMAND, NULL, "drd replay");
    doc_append_word(d, x->run);
    doc_append(d, " --until");
    doc_append_word(d, event);
    doc_append(d, " --gdb");
}
