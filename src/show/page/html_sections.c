/* Where the sections of the explanation stand on the page. */
#include <stdlib.h>

#include "answer/answer.h"
#include "proof/proof.h"
#include "page/html.h"
#include "util/alloc.h"

enum page_part { PAGE_CAUSES, PAGE_DETAILS, PAGE_RAFT };

/* The scene knows the text of values that a finding has only as digests. */
void report_run_describe(struct report_run *run, const struct explanation *x)
{
    struct verdict v = *x->verdict;
    struct raft_model model = *v.model;
    struct client_conflict *conflict = xcalloc(model.findings + 1, sizeof *conflict);
    model.finding = xcalloc(model.findings + 1, sizeof *model.finding);
    for (size_t i = 0; i < model.findings; i++) {
        model.finding[i] = v.model->finding[i];
        if (v.finding == &v.model->finding[i])
            v.finding = &model.finding[i];
        if (model.finding[i].conflict) {
            conflict[i] = *model.finding[i].conflict;
            scene_name_values(&run->scene, &conflict[i]);
            model.finding[i].conflict = &conflict[i];
        }
    }
    v.model = &model;

    struct explanation named = *x;
    named.verdict = &v;
    named.run = run->name;
    run->has_screen = diagnostic_make(&run->screen, &named, run->replays_subject);
    named.omits_break = verdict_is_about_rule(&v);
    doc_fini(&run->sections);
    run->sections = explanation_document(&named, NULL);
    free(model.finding);
    free(conflict);
}

/* The page has a picture, a table, a list, a command or a badge in the place of these sections. */
static bool is_drawn(const struct report_run *run, enum section section)
{
    const struct verdict *v = run->verdict;
    switch (section) {
    case SECTION_CHAIN:
    case SECTION_EVENTS:
    case SECTION_REPRODUCE:
    case SECTION_LOGS:
    case SECTION_LEADERS:
    case SECTION_TIMELINE:
    case SECTION_NODES:
    case SECTION_BEST_LOG:
    case SECTION_OTHER_TEST:
    case SECTION_SAME_BUG: return true;
    case SECTION_VERDICT: return !run->has_screen && v->claims.failure != CLAIM_STALL; /* It is the title. */
    case SECTION_NOT_SEEN: return v->autopsy;
    default: return false;
    }
}

static enum page_part part_of(const struct verdict *v, enum section section, enum page_part above)
{
    if (v->autopsy)
        return PAGE_CAUSES;

    switch (section) {
    case SECTION_VERDICT: return v->claims.failure == CLAIM_DIFFERENCE ? PAGE_CAUSES : PAGE_RAFT;
    case SECTION_RULE:
    case SECTION_PROOF:
    case SECTION_DECIDED:
    case SECTION_FAULTS:
    case SECTION_CHECKED:
    case SECTION_NOT_SEEN: return PAGE_RAFT;
    case SECTION_CAUSE:
    case SECTION_POSSIBLE: return above == PAGE_RAFT ? PAGE_RAFT : PAGE_CAUSES;
    case SECTION_SOURCE:
    case SECTION_ALSO: return above;
    case SECTION_MISSING:
    case SECTION_FILES:
    case SECTION_STUCK:
    case SECTION_STALL:
    case SECTION_BEHIND:
    case SECTION_SLOW:
    case SECTION_SAID:
    case SECTION_DEADLOCK:
    case SECTION_WAITING: return PAGE_CAUSES;
    default: return PAGE_DETAILS;
    }
}

/* A bar is drawn without a script; its numbers stand beside it. */
static void put_point(const struct proof_point *point, FILE *out)
{
    const struct proof_count *c = &point->count;
    unsigned most = c->runs ? c->runs : 1;
    fputs("<tr><th scope=\"row\">", out);
    if (point->step)
        fprintf(out, "%u</th><td>", point->step);
    else
        fputs("</th><td>", out);
    html_put(out, point->step ? point->event : "another seed");
    fprintf(out,
            "</td><td><svg class=\"share\" width=\"150\" height=\"12\" role=\"img\" aria-label=\"%u of %u\"><rect "
            "class=\"all\""
            " width=\"150\" height=\"12\"/><rect class=\"fail\" width=\"%u\" height=\"12\"/></svg></td>",
            c->same, c->runs, 150 * (c->same < most ? c->same : most) / most);
    fprintf(out, "<td>%u of %u", c->same, c->runs);
    if (c->other)
        fprintf(out, ", another violation in %u", c->other);
    if (c->open)
        fprintf(out, ", %u could not be checked", c->open);
    fputs("</td></tr>\n", out);
}

static void put_decided(const struct proof *p, FILE *out)
{
    fputs("<table class=\"decided\"><caption>When it was decided: the share of runs that still fail when resumed "
          "from each step with new seeds</caption>\n",
          out);
    for (size_t i = 0; i < p->points; i++)
        put_point(&p->point[i], out);
    fputs("</table>\n", out);
}

static void put_part(const struct report_run *run, enum page_part wanted, FILE *out)
{
    const struct doc *d = &run->sections;
    enum page_part part = PAGE_DETAILS;
    for (size_t first = 0; first < d->rows; first = doc_section_end(d, first)) {
        const enum section section = d->row[first].section;
        if (is_drawn(run, section))
            continue;
        part = part_of(run->verdict, section, part);
        if (part != wanted)
            continue;
        if (section == SECTION_DECIDED)
            put_decided(run->verdict->proof, out);
        else
            doc_html(d, first, out);
    }
}

void report_causes(const struct report *r, size_t run, FILE *out)
{
    if (!verdict_is_about_finding(r->run[run].verdict))
        put_part(&r->run[run], PAGE_CAUSES, out);
}

void report_details(const struct report *r, size_t run, FILE *out)
{
    if (!verdict_is_about_finding(r->run[run].verdict))
        put_part(&r->run[run], PAGE_DETAILS, out);
}

void report_effects(const struct report *r, size_t run, FILE *out)
{
    if (!verdict_is_about_finding(r->run[run].verdict))
        return;
    put_part(&r->run[run], PAGE_CAUSES, out);
    put_part(&r->run[run], PAGE_DETAILS, out);
}

void report_words(const struct report *r, size_t run, FILE *out)
{
    put_part(&r->run[run], PAGE_RAFT, out);
}
