/* The verdict at the top of the page, and the chain. They are markup, and can be read without JavaScript. */
#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "cause/cause.h"
#include "describe/beside.h"
#include "doc/draw.h"
#include "fingerprint/fingerprint.h"
#include "page/html.h"
#include "screen/diagnostic.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

static void event_of(const struct report *r, size_t run, uint32_t process, uint64_t sequence, char *out, size_t size)
{
    const struct store_process *p = run_view_process(r->run[run].scene.run, process);
    if (p)
        event_name(p, sequence, out, size);
    else
        snprintf(out, size, "process %" PRIu32 "@%" PRIu64, process, sequence);
}

void report_link(const struct report *r, size_t run, const struct raft_witness *at, FILE *out)
{
    char name[RAFT_NODE_NAME + 64];
    event_of(r, run, at->process, at->sequence, name, sizeof name);
    verdict_step_name(r->run[run].verdict, at, name, sizeof name);
    report_event_link(r, run, name, out);
}

void report_event_link(const struct report *r, size_t run, const char *name, FILE *out)
{
    fputs("<a class=\"event\" href=\"#", out);
    html_printf(out, "%s%s", r->runs > 1 ? run ? "B:" : "A:" : "", name);
    fputs("\">", out);
    html_put(out, name);
    fputs("</a>", out);
}

/* A sentence, or what is left of it without its subject; the events that it names are links. */
static void put_linked(const struct report *r, size_t run, const struct sentence *says, size_t first, FILE *out)
{
    for (size_t i = first; i < says->parts; i++) {
        char number[24];
        size_t length;
        const char *words = sentence_words(says, i, number, &length);
        const bool is_event = says->part[i].kind == SENTENCE_EVENT;
        if (is_event) {
            fputs("<a class=\"event\" href=\"#", out);
            html_printf(out, "%s%.*s", r->runs > 1 ? run ? "B:" : "A:" : "", (int)length, words);
            fputs("\">", out);
        }
        html_printf(out, "%.*s", (int)length, words);
        fputs(is_event ? "</a>" : "", out);
    }
}

/* The top of a run's page, which says what the terminal says. */
struct banner {
    const char *tone; /* a class of web/panes.css */
    const char *badge, *title;
};

static struct banner banner_of(const struct report_run *run)
{
    const struct verdict *v = run->verdict;
    const char *title = run->screen.title;
    if (v->outcome == RUN_FAILED || (v->autopsy && v->claims.failure != CLAIM_NONE))
        return (struct banner){"bad", describer_of(v->claims.failure)->badge ?: "Failed", title};
    if (v->autopsy)
        return (struct banner){"good", "No problem", title};
    if (v->finding)
        return (struct banner){"warn", "Possible violation", title};
    if (run->has_screen)
        return (struct banner){"warn", outcome_is_unchecked(v) ? "Unchecked" : "Warning", title};

    assert(run->outcome.rows);
    const struct outcome_row *first = run->outcome.row;
    return (struct banner){first->tone == OUTCOME_WARNS ? "warn" : "good", first->label, first->text};
}

void report_title(const struct report *r, FILE *out)
{
    for (size_t i = 0; i < r->runs; i++) {
        fputs(i ? " | " : "", out);
        html_printf(out, "%s: ", r->run[i].name);
        html_put(out, banner_of(&r->run[i]).title);
    }
}

/* --- the verdict --- */

void report_badges(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    struct verdict_fingerprint f;
    fputs("<p class=\"badges\">", out);
    if (verdict_is_about_rule(v)) {
        fprintf(out, "<span class=\"badge\">rule %s at ", raft_classes[v->cause.rule_break->class].id);
        report_link(r, run, &v->cause.rule_break->at, out);
        fputs("</span>", out);
    }
    if (verdict_fingerprint(v, &f)) {
        fputs("<span class=\"badge\" title=\"the same bug has the same fingerprint in every run\">fingerprint ", out);
        html_printf(out, "%d:%s", f.algorithm, f.value);
        fputs("</span>", out);
    }
    fputs("</p>\n", out);
}

void report_subject(const struct report *r, size_t run, FILE *out)
{
    const struct report_run *one = &r->run[run];
    const struct diagnostic_note *harm = report_harm(r, run);
    const struct banner banner = banner_of(one);
    fprintf(out, "<div class=\"subject %s\"><span class=\"badge status\">", banner.tone);
    if (r->runs > 1)
        html_printf(out, "%c, %s: ", run ? 'B' : 'A', one->name);
    fprintf(out, "%c%s</span>\n%s", toupper(*banner.badge), banner.badge + 1, r->runs > 1 ? "<h2>" : "<h1>");
    html_put(out, banner.title);
    fputs(r->runs > 1 ? "</h2>\n" : "</h1>\n", out);
    if (harm) {
        fputs("<p>", out);
        html_prose(harm->text, out);
        fputs("</p>\n", out);
    }
    fputs("</div>\n", out);
}

/* --- the chain --- */

static bool shows_violation(const struct verdict *v, const struct raft_witness *at)
{
    for (size_t i = 0; v->finding && i < v->finding->sides; i++) {
        const struct raft_side *side = &v->finding->side[i];
        for (size_t w = 0; w < side->witnesses; w++) {
            if (side->witness[w].process == at->process && side->witness[w].sequence == at->sequence)
                return true;
        }
    }
    return false;
}

static enum pin_role step_role(const struct verdict *v, const struct chain_step *step)
{
    const struct raft_break *b = v->cause.rule_break;
    if (b && b->at.process == step->at.process && b->at.sequence == step->at.sequence && b->at.part == step->at.part)
        return PIN_CAUSE;
    return shows_violation(v, &step->at) ? PIN_VIOLATION : PIN_NAMED;
}

/* Who, and what it did: "s0, leader of term 14, ..." names its node, "becomes candidate" does not. */
static void put_step(const struct report *r, size_t run, const struct chain_step *step, FILE *out)
{
    const char *node = r->run[run].verdict->model->node[step->at.node].name;
    const bool named = sentence_is_of(&step->says, node);
    html_put_between(out, "<p><strong class=\"who\">", node, named ? "</strong>" : "</strong> ");
    put_linked(r, run, &step->says, named, out);
    fputs("</p>", out);
}

static void put_time(const struct report_run *r, const struct raft_witness *at, FILE *out)
{
    char when[TEXT_MAX];
    uint64_t time;
    if (!stream_time(r->store, at->process, at->sequence, &time, NULL))
        return;
    text_duration(run_view_since(r->scene.run, time), when, sizeof when);
    html_put_between(out, "<span class=\"when\">", when, "</span>");
}

void report_chain(const struct report *r, size_t run, FILE *out)
{
    static const char *const classes[PIN_ROLES] = {[PIN_NAMED] = "", [PIN_VIOLATION] = "violation", [PIN_CAUSE] = "cause"};
    const struct verdict *v = pins_violation(r->run[run].verdict) ?: r->run[run].verdict;
    if (v->autopsy)
        return;
    fputs(v->cause.steps ? "<ol class=\"chain\">\n" : "", out);
    for (size_t i = 0; i < v->cause.steps; i++) {
        const struct chain_step *step = &v->cause.step[i];
        const enum pin_role role = step_role(v, step);
        const char *tag = pin_tag(r->run[run].verdict, role);
        fprintf(out, "<li class=\"step %s\"><span class=\"number\" aria-hidden=\"true\">%zu</span><div>",
                classes[role], i + 1);
        report_link(r, run, &step->at, out);
        put_time(&r->run[run], &step->at, out);
        if (tag)
            html_put_between(out, "<span class=\"tag\">", tag, "</span>");
        put_step(r, run, step, out);
        fputs("</div></li>\n", out);
    }
    fputs(v->cause.steps ? "</ol>\n" : "", out);
}

/* --- the key events --- */

static const char *class_of(const struct key_event *row)
{
    if (row->is_failure)
        return "failure";
    return incident_is_external(row->incident[0]) ? "action" : "symptom";
}

void report_moments(const struct report *r, size_t run, FILE *out)
{
    const struct account *a = r->run[run].verdict->account;
    if (!r->run[run].incidents || pins_violation(r->run[run].verdict) || !a || !a->timeline.rows)
        return;

    const struct key_events *k = &a->timeline;
    fputs("<ol class=\"moments\">\n", out);
    for (size_t n = 0; n < k->rows; n++) {
        const struct key_event *row = &k->row[n];
        fprintf(out, "<li class=\"%s\"><span class=\"number\" aria-hidden=\"true\">%zu</span>", class_of(row), n + 1);
        fprintf(out, "<span class=\"when\">%.2f s</span><span>", (double)row->time / 1e9);
        html_put(out, row->text);
        fputc(' ', out);
        if (*row->event)
            report_event_link(r, run, row->event, out);
        fputs("</span></li>\n", out);
    }
    fputs("</ol>\n", out);
}
