/* The parts of the page that are words: verdict, explanation, chain. They are markup, and can be read without JavaScript. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "autopsy/report.h"
#include "explain/diagnostic.h"
#include "explain/names.h"
#include "explain/stall.h"
#include "explain/promise.h"
#include "explain/states.h"
#include "raft/conflict.h"
#include "report/html.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

#define FRAMES_SHOWN 4
#define ALSO_SHOWN 6

static void event_of(const struct report *r, size_t run, uint32_t process, uint64_t sequence, char *out, size_t size)
{
    const struct store_process *p = store_process_find(r->run[run].scene.process, r->run[run].scene.processes, process);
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

static void put_sentence(const struct sentence *says, FILE *out)
{
    char text[SENTENCE_MAX];
    html_put(out, sentence_text(says, text, sizeof text));
}

/* The scene knows the text of values that a finding has only as digests. The result may point to `conflict`. */
static struct raft_finding finding_named(const struct report_run *run, const struct raft_finding *f,
                                         struct client_conflict *conflict)
{
    struct raft_finding named = *f;
    if (f->conflict) {
        *conflict = *f->conflict;
        scene_name_values(&run->scene, conflict);
        named.conflict = conflict;
    }
    return named;
}

static void put_headline(const struct report_run *run, const struct raft_finding *f, FILE *out)
{
    struct client_conflict conflict;
    const struct raft_finding named = finding_named(run, f, &conflict);
    char *text = verdict_headline_text(run->verdict, f->conflict ? &named : f);
    html_put(out, text ? text : "");
    free(text);
}

/* The recorded command did, whatever Raft did. */
static bool has_failed(const struct verdict *v)
{
    return v->account && v->account->failed;
}

static bool is_unchecked(const struct verdict *v)
{
    return account_has_passed(v->account) && !v->unchecked && !v->model->nodes && !v->is_unread;
}

static const char *verdict_class(const struct verdict *v)
{
    if ((v->autopsy && v->autopsy->problems) || states_are_verdict(v) || v->promise)
        return "bad";
    if (!v->finding && (has_failed(v) || stalls_failure(v->stalls)))
        return "bad";
    return v->status == VERDICT_NONE ? "good" : v->finding && v->status == VERDICT_VIOLATED ? "bad" : "warn";
}

static void put_summary(const struct report_run *run, FILE *out)
{
    const struct verdict *v = run->verdict;
    if (v->autopsy) {
        html_put(out, v->autopsy->headline);
        return;
    }
    if (v->promise) {
        html_put(out, v->promise->headline);
        return;
    }
    if (v->unchecked && !v->finding && !has_failed(v)) {
        html_printf(out, "Not judged: %s", v->unchecked);
        return;
    }
    if (states_are_verdict(v)) {
        char text[SENTENCE_MAX];
        states_headline(v->states->shown[0], text, sizeof text);
        html_put(out, text);
        return;
    }
    if (verdict_doubt(v))
        fprintf(out, "Unknown; if %s: ", verdict_doubt(v));
    if (v->finding) {
        put_headline(run, v->finding, out);
    } else if (!has_failed(v) && stalls_failure(v->stalls)) {
        char text[REASON_TEXT];
        html_put(out, reasons_first_line(&stalls_failure(v->stalls)->headline, text, sizeof text));
    } else if (has_failed(v)) {
        char title[1100];
        account_title(v->account, title, sizeof title);
        html_put(out, title);
    } else if (is_unchecked(v)) {
        fprintf(out, "Passed, and nothing was checked: no Raft %s", v->has_library ? "node could be read" : "in this run");
    } else {
        fputs(v->status == VERDICT_NONE ? "No property of Raft was violated"
              : "No violation was found, but Raft was not fully checked", out);
    }
    if (v->finding && !v->finding->seen)
        fputs(" (inferred)", out);
}

void report_title(const struct report *r, FILE *out)
{
    for (size_t i = 0; i < r->runs; i++) {
        fputs(i ? " | " : "", out);
        html_printf(out, "%s: ", r->run[i].name);
        put_summary(&r->run[i], out);
    }
}

/* --- the verdict --- */

/* A word of a command that is to be pasted into a shell: the names of nodes and files are anything. */
void report_word(const char *word, FILE *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:@%+,=-";
    if (*word && *word != '-' && word[strspn(word, plain)] == '\0') {
        html_put(out, word);
        return;
    }
    fputs("&#39;", out);
    for (; *word; word++) {
        char one[] = {*word, '\0'};
        if (*word == '\'')
            fputs("&#39;\\&#39;&#39;", out);
        else if ((unsigned char)*word < 0x80)
            html_put(out, one);
        else
            putc('?', out); /* who has such a name sees in the page what it is */
    }
    fputs("&#39;", out);
}

static void put_replay(const struct report *r, size_t run, FILE *out)
{
    char name[PATH_MAX];
    char *command = xasprintf("drd replay %s", text_shell_word(r->run[run].name, name, sizeof name));
    report_command("Replay", command, run * DIAGNOSTIC_COMMANDS, out);
    free(command);
}

static void put_badges(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    static const char *const status[] = {
        [VERDICT_NONE] = "No violation", [VERDICT_VIOLATED] = "Violated", [VERDICT_UNKNOWN] = "Unknown"};
    struct verdict_fingerprint f;
    const char *word = v->finding ? status[v->status] : has_failed(v) || stalls_failure(v->stalls) ? "Failed" : is_unchecked(v) ? "Passed" : status[v->status];
    if (states_are_verdict(v))
        word = status[VERDICT_VIOLATED];
    if (v->promise)
        word = "Promise broken";
    if (v->autopsy)
        word = v->autopsy->problems ? "Problems" : "No problem";
    fprintf(out, "<p class=\"badges\"><span class=\"badge status\">%s</span>", word);
    if (v->cause.rule_break && !v->autopsy && !cause_is_only_possible(&v->cause, v->finding)) {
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

static bool diagnostic_for_page(struct diagnostic *d, const struct report_run *run)
{
    struct verdict named = *run->verdict;
    struct raft_finding finding;
    struct client_conflict conflict;
    if (named.finding && named.finding->conflict) {
        finding = finding_named(run, named.finding, &conflict);
        named.finding = &finding;
    }
    /* The page may be read on a machine that has the programs, even if this one does not. */
    return diagnostic_make(d, &named, run->name, !redact_is(run->store));
}

void report_verdict(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    struct diagnostic diagnostic;
    const bool has_diagnostic = diagnostic_for_page(&diagnostic, &r->run[run]);
    fprintf(out, "<section class=\"verdict %s\" aria-label=\"Verdict\">\n", verdict_class(v));
    if (r->runs > 1) {
        fprintf(out, "<p class=\"side\">%c: ", run ? 'B' : 'A');
        html_put(out, r->run[run].name);
        fputs("</p>\n", out);
    }
    put_badges(r, run, out);
    fputs(r->runs > 1 ? "<h2>" : "<h1>", out);
    if (has_diagnostic)
        html_put(out, diagnostic.title);
    else
        put_summary(&r->run[run], out);
    fputs(r->runs > 1 ? "</h2>\n" : "</h1>\n", out);
    if (has_diagnostic)
        report_diagnostic(run, &diagnostic, out);
    else if (!v->autopsy)
        put_replay(r, run, out);
    fputs("</section>\n", out);
}

/* --- in words --- */

static void put_property(const struct verdict *v, FILE *out)
{
    const struct raft_property_name *p = v->finding ? &raft_property_names[v->finding->property] : NULL;
    if (!p)
        return;
    fputs("<p><strong>Violated property.</strong> ", out);
    html_printf(out, "%s: %s (%s).", p->name, p->statement, p->reference);
    fputs("</p>\n", out);
}

/* The rule alone: the verdict at the top of the page says who broke it, and how. */
static void put_rule(const struct verdict *v, FILE *out)
{
    const struct raft_break *b = v->cause.rule_break;
    if (!b) {
        fputs(v->finding ? "<p><strong>Cause unknown.</strong> DRD found no broken rule that led to this violation.</p>\n" : "", out);
        return;
    }
    if (cause_is_only_possible(&v->cause, v->finding))
        fputs("<p><strong>Cause unknown.</strong> No recorded events link this broken rule to the violation.</p>\n", out);
    fprintf(out, "<p><strong>Rule %s</strong>%s:</p>\n<blockquote><p>", raft_classes[b->class].id,
            v->finding ? "" : ", broken without a violation");
    html_put(out, raft_classes[b->class].rule);
    html_printf(out, " — the Raft paper, %s", raft_classes[b->class].reference);
    fputs("</p></blockquote>\n", out);
    if (!sentence_is_empty(&v->cause.settle)) {
        fputs("<p>Not certain: ", out);
        put_sentence(&v->cause.settle, out);
        fputs(".</p>\n", out);
    }
}

/* What was tried beside the change that proves it. */
static void put_tried(const struct proof *p, FILE *out)
{
    size_t shown = 0;
    for (size_t i = 0; i < p->trials; i++) {
        const struct proof_trial *t = &p->trial[i];
        if (p->state == PROOF_PROVED && i == p->proving)
            continue;
        fputs(shown++ ? "<li>" : "<details><summary>Other changes that were tried</summary><ul>\n<li>", out);
        html_put(out, t->text);
        if (*t->option) {
            fputs(" (<code>", out);
            html_put(out, t->option);
            fputs("</code>)", out);
        }
        fputs(": ", out);
        proof_print_count(&t->changed, out);
        fputs("</li>\n", out);
    }
    fputs(shown ? "</ul></details>\n" : "", out);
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
    fprintf(out, "</td><td><svg class=\"share\" width=\"150\" height=\"12\" role=\"img\" aria-label=\"%u of %u\"><rect class=\"all\""
            " width=\"150\" height=\"12\"/><rect class=\"fail\" width=\"%u\" height=\"12\"/></svg></td>", c->same, c->runs,
            150 * (c->same < most ? c->same : most) / most);
    fprintf(out, "<td>%u of %u", c->same, c->runs);
    if (c->other)
        fprintf(out, ", another violation in %u", c->other);
    if (c->open)
        fprintf(out, ", %u could not be checked", c->open);
    fputs("</td></tr>\n", out);
}

static void put_proof(const struct verdict *v, FILE *out)
{
    const struct proof *p = v->proof;
    char words[2 * PROOF_WORDS];
    if (!p)
        return;
    proof_words(p, words, sizeof words);
    fprintf(out, "<p class=\"proof\"><strong>%s</strong> ", p->state == PROOF_PROVED ? "Proved." : "Proof:");
    html_put(out, words);
    fputs(".", out);
    if (p->state == PROOF_PROVED && *p->trial[p->proving].option) {
        fputs(" <code>drd whatif ", out);
        html_put(out, p->trial[p->proving].option);
        fputs("</code>", out);
    }
    fputs("</p>\n", out);
    put_tried(p, out);
    if (!p->points)
        return;
    fputs("<table class=\"decided\"><caption>When it was decided: the share of runs that still fail when resumed "
          "from each step with new seeds</caption>\n", out);
    for (size_t i = 0; i < p->points; i++)
        put_point(&p->point[i], out);
    fputs("</table>\n", out);
}

static void put_frame(const struct replay_frame *f, bool first, FILE *out)
{
    fputs(first ? "" : " ← ", out);
    if (f->function[0])
        html_put(out, f->function);
    else
        html_printf(out, "%s+0x%" PRIx64, f->object, f->offset);
    if (f->line && first)
        html_printf(out, "  %s:%u", text_base_name(f->file), f->line);
}

static void put_source(const struct verdict *v, FILE *out)
{
    size_t first = verdict_frame_first(v);
    if (!v->frames && !v->frames_note[0])
        return;
    fputs("<p><strong>Where in the program.</strong> <code>", out);
    for (size_t i = first; i < v->frames && i < first + FRAMES_SHOWN; i++)
        put_frame(&v->frame[i], i == first, out);
    fputs("</code> ", out);
    if (!v->frames || !v->frame[first].line)
        html_put(out, v->frames_note);
    if (verdict_site_words(v))
        html_printf(out, " This is the stack of the %s. The bug may be elsewhere.", verdict_site_words(v));
    fputs("</p>\n", out);
    report_source(v->excerpt, out);
}

static void put_checked(const struct verdict *v, FILE *out)
{
    const struct raft_model *m = v->model;
    char messages[TEXT_MAX], committed[TEXT_MAX], compared[TEXT_MAX];
    if (v->finding || !m->messages)
        return;
    fputs("<p><strong>What was checked.</strong> ", out);
    html_printf(out, "Leaders, votes and logs, in %s Raft messages and %s commits (%s were compared with another node's).",
                text_count(m->messages, messages, sizeof messages), text_count(m->committed, committed, sizeof committed),
                text_count(m->compared, compared, sizeof compared));
    fputs("</p>\n", out);
}

static void put_also(const struct report_run *run, FILE *out)
{
    const struct verdict *v = run->verdict;
    size_t shown = 0;
    for (size_t i = 0; i < v->model->findings && shown < ALSO_SHOWN; i++) {
        if (&v->model->finding[i] == v->finding)
            continue;
        fputs(shown++ ? "<li>" : "<p><strong>Also violated.</strong></p>\n<ul><li>", out);
        put_headline(run, &v->model->finding[i], out);
        fputs("</li>\n", out);
    }
    if (shown && v->model->findings > shown + 1)
        html_printf(out, "and %zu more", v->model->findings - shown - 1);
    fputs(shown ? "</ul>\n" : "", out);
}

static void put_breaks(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    size_t shown = 0;
    for (size_t i = 0; i < v->model->breaks && shown < ALSO_SHOWN; i++) {
        const struct raft_break *b = &v->model->rule_break[i];
        if (b == v->cause.rule_break)
            continue;
        fputs(shown++ ? "<li>" : "<p><strong>Other broken rules</strong>, which did not cause this:</p>\n<ul><li>",
              out);
        report_link(r, run, &b->at, out);
        putc(' ', out);
        put_sentence(&b->says, out);
        html_printf(out, " [%s]", raft_classes[b->class].id);
        fputs("</li>\n", out);
    }
    fputs(shown ? "</ul>\n" : "", out);
}

static void put_gaps(const struct verdict *v, FILE *out)
{
    /* Without any Raft, the first gap only says so, as in drd explain. */
    const size_t first = !v->model->nodes && !v->is_unread && !v->has_library && !v->model->shared.nobodys;
    for (size_t i = first; i < v->gaps; i++) {
        fputs(i > first ? "<li>" : "<p><strong>Not checked.</strong></p>\n<ul class=\"gaps\"><li>", out);
        html_put(out, v->gap[i].text);
        fputs("</li>\n", out);
    }
    fputs(v->gaps > first ? "</ul>\n" : "", out);
}

void report_words(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    if (v->autopsy)
        return;
    put_property(v, out);
    put_rule(v, out);
    put_proof(v, out);
    put_source(v, out);
    put_checked(v, out);
    put_also(&r->run[run], out);
    put_breaks(r, run, out);
    put_gaps(v, out);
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

static const char *step_class(const struct verdict *v, const struct chain_step *step)
{
    const struct raft_break *b = v->cause.rule_break;
    if (b && b->at.process == step->at.process && b->at.sequence == step->at.sequence)
        return "cause";
    return shows_violation(v, &step->at) ? "violation" : "";
}

/* Who, and what it did: "s0, leader of term 14, ..." names its node, "becomes candidate" does not. */
static void put_step(const struct report *r, size_t run, const struct chain_step *step, FILE *out)
{
    const char *node = r->run[run].verdict->model->node[step->at.node].name;
    const bool named = sentence_is_of(&step->says, node);
    fputs("<p><strong class=\"who\">", out);
    html_put(out, node);
    fputs(named ? "</strong>" : "</strong> ", out);
    put_linked(r, run, &step->says, named, out);
    fputs("</p>", out);
}

static void put_time(const struct report_run *r, const struct raft_witness *at, FILE *out)
{
    char when[TEXT_MAX];
    uint32_t event = scene_find(&r->scene, at->process, at->sequence);
    if (event == SCENE_NONE || r->scene.event[event].sequence != at->sequence)
        return;
    uint64_t time = r->scene.event[event].time;
    fputs("<span class=\"when\">", out);
    html_put(out, text_duration(time > r->scene.begin ? time - r->scene.begin : 0, when, sizeof when));
    fputs("</span>", out);
}

void report_chain(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    if (v->autopsy)
        return;
    fputs(v->cause.steps ? "<ol class=\"chain\">\n" : "", out);
    for (size_t i = 0; i < v->cause.steps; i++) {
        const struct chain_step *step = &v->cause.step[i];
        const char *class = step_class(v, step);
        fprintf(out, "<li class=\"step %s\" data-run=\"%zu\" data-step=\"%zu\"><span class=\"number\" aria-hidden=\"true\">%zu</span><div>",
                class, run, i, i + 1);
        report_link(r, run, &step->at, out);
        put_time(&r->run[run], &step->at, out);
        fputs(*class == 'c' ? "<span class=\"tag\">cause</span>" : *class ? "<span class=\"tag\">violation</span>" : "", out);
        put_step(r, run, step, out);
        fputs("</div></li>\n", out);
    }
    fputs(v->cause.steps ? "</ol>\n" : "", out);
}
