/* A cluster that was stuck, lost its leader or left a member behind, and a simulation that could not continue. */
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "checks/test_checks.h"
#include "conclude/candidates.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "screen/parts.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

const char *stall_title(const struct stall *s)
{
    static const char *const titles[STALL_KINDS] = {
        [STALL_NO_LEADER] = "no leader",
        [STALL_NO_COMMIT] = "the leader cannot commit",
        [STALL_UNSTABLE] = "no leader stays in office",
        [STALL_MEMBER] = "a member is left behind",
        [STALL_LEADER_LOST] = "a leader was lost",
        [STALL_SIMULATION] = "the simulation cannot continue",
    };
    return s->class ? raft_classes[s->class].title : titles[s->period.kind];
}

/* ---- the first screen ---- */

static void stall_describe(struct diagnostic *d, const struct verdict *v, const struct stall *s)
{
    char headline[REASON_TEXT];
    d->class = s->class;
    d->names_nodes = true;
    const bool has_lines = reasons_have_line(&s->cause);
    reasons_describe(d, v, &s->cause, s->evidence);
    if (*d->title)
        diagnostic_note(d, NOTE_HARM, "%s", stall_headline(v, s, headline));
    else
        diagnostic_title(d, has_lines ? s->evidence : CLAIM_POSSIBLE, "%s", stall_headline(v, s, headline));
    for (const struct stall *other = s + 1; other < v->stalls->item + v->stalls->count; other++) {
        if (other->period.is_open && other->period.cluster != s->period.cluster)
            diagnostic_note(d, NOTE_HARM, "%s", stall_headline(v, other, headline));
    }
    if (link_description(s->link))
        diagnostic_note(d, NOTE_EVIDENCE, "%s", link_description(s->link));
}

/* Nothing failed, and the cluster has recovered. The reader first needs to know what happened. */
static void past_describe(struct diagnostic *d, const struct verdict *v, const struct stall *s)
{
    char headline[REASON_TEXT];
    struct reasons renamed;
    d->class = s->class;
    d->is_warning = d->names_nodes = true;
    diagnostic_title(d, s->evidence, "%s", stall_headline(v, s, headline));
    verdict_short_reasons(v, &s->cause, &renamed);
    size_t count = 0;
    for (struct reason_line line = {0}; count < REASONS_MOST && reasons_next_line(&renamed, &line); count++)
        diagnostic_note(d, NOTE_EVIDENCE, "%s", line.text);
    reasons_fini(&renamed);
    for (const struct stall *other = s + 1; other < v->stalls->item + v->stalls->count; other++)
        diagnostic_note(d, NOTE_HARM, "Also: %s", stall_headline(v, other, headline));
}

/* If the same exit keeps taking nodes out of a stalled cluster, what the others do meanwhile is a side issue. */
static void crash_loop_promote(struct diagnostic *d, const struct account *a, const struct stall *s)
{
    for (size_t i = 0; a->exits && i < a->exits->count && d->evidence != CLAIM_POSSIBLE; i++) {
        const struct exit_group *g = &a->exits->item[i];
        const struct incident *end = incidents_end_of(a->incidents, g->last->process);
        if (g->count < 2 || g->last->stop_signal || !*g->last->message || !end || !reasons_report(&s->cause, end))
            continue;
        char text[DIAGNOSTIC_TEXT];
        diagnostic_note(d, NOTE_EVIDENCE, "%s", d->title);
        exit_loop_text(g, text, sizeof text);
        diagnostic_title(d, d->evidence, "%s", text);
        return;
    }
}

static void stall_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    const struct verdict *v = x->verdict;
    const struct stall *s = claim->stall;
    if (verdict_has_failed(v) || s->period.is_open) {
        d->is_warning = !verdict_has_failed(v);
        stall_describe(d, v, s);
        crash_loop_promote(d, v->account, s);
    } else {
        past_describe(d, v, s);
    }
    if (*claim->stop)
        d->stop_label = "stop at the last refusal";
    diagnostic_add_exit_files(d, x);
}

/* Copies the first line of the cause that is more than context, or else "". */
static void stall_lead(const struct verdict *v, const struct stall *s, char out[REASON_TEXT])
{
    struct reasons renamed;
    *out = '\0';
    verdict_short_reasons(v, &s->cause, &renamed);
    for (struct reason_line line = {0}; !*out && reasons_next_line(&renamed, &line);) {
        if (!reason_is_context(&renamed.item[line.first]) && !reason_is_lawful(&renamed.item[line.first]))
            text_copy(line.text, out, REASON_TEXT);
    }
    reasons_fini(&renamed);
}

void diagnostic_add_outage(struct diagnostic *d, const struct verdict *v)
{
    char headline[REASON_TEXT];
    char cause[REASON_TEXT];
    if (!v->stalls || stall_is_unfounded(v->stalls->item, v->model))
        return;
    stall_lead(v, v->stalls->item, cause);
    /* In a suite, the stall may be another test's. It must not take the row that names the failed test. */
    const enum diagnostic_note_kind kind = test_checks_are_several(v->tests) ? NOTE_DETAIL : NOTE_HARM;
    diagnostic_note(d, kind, "At the end: %s%s%s", stall_headline(v, v->stalls->item, headline), *cause ? " " : "",
                    cause);
}

/* ---- the sections ---- */

void reason_rows(struct doc *d, const struct verdict *v, const struct reasons *all, size_t most)
{
    struct reasons renamed;
    size_t rows = 0;
    verdict_short_reasons(v, all, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(v->has_short_names ? &renamed : all, &line); rows++) {
        if (rows == most) {
            doc_line(d, "and more (drd explain --json)");
            break;
        }
        doc_say(d, DOC_PLAIN, line.event, "%s", line.text);
    }
    reasons_fini(&renamed);
}

static const char *section_headline(const struct verdict *v, const struct stall *s, char out[REASON_TEXT])
{
    return v->has_short_names ? stall_headline(v, s, out) : reasons_first_line(&s->headline, out, REASON_TEXT);
}

static enum section stall_heading(const struct stall *s)
{
    if (s->period.kind == STALL_MEMBER)
        return SECTION_BEHIND;
    if (s->period.kind == STALL_LEADER_LOST)
        return SECTION_STALL;
    return s->period.is_open || s->is_failure ? SECTION_STUCK : SECTION_STALL;
}

static enum section cause_heading(const struct stall *s)
{
    return s->evidence == CLAIM_POSSIBLE ? SECTION_POSSIBLE : SECTION_CAUSE;
}

/* A cause belongs to the most important stall. Possible clues would follow the last stall. */
const struct stall *stalls_under(const struct stalls *all, enum section section)
{
    if (!all || all->is_brief)
        return NULL;
    const struct stall *s = &all->item[section == SECTION_CAUSE ? 0 : all->count - 1];
    return cause_heading(s) == section && reasons_have_line(&s->cause) ? s : NULL;
}

/* Adds the lines that describe correct behaviour, or else all the others. */
static void cause_rows(struct doc *d, const struct verdict *v, const struct stall *s, bool are_lawful)
{
    struct reasons part = s->cause;
    part.item = xmemdup(part.item, part.count * sizeof *part.item);
    bool is_lawful = false;
    for (struct reason *r = part.item; r < part.item + part.count; r++) {
        is_lawful = r->continues ? is_lawful : reason_is_lawful(r);
        r->is_hidden |= is_lawful != are_lawful;
    }
    reason_rows(d, v, &part, STALL_LINES);
    free(part.item);
}

static void stall_cause_section(struct doc *d, const struct verdict *v, const struct stall *s,
                                const struct clues *clues)
{
    cause_rows(d, v, s, true);
    doc_section(d, cause_heading(s));
    cause_rows(d, v, s, false);
    if (clues)
        reason_rows(d, v, &clues->section[s->evidence == CLAIM_POSSIBLE ? CLUE_POSSIBLE : CLUE_CAUSE], STALL_LINES);
}

static void brief_section(struct doc *d, const struct verdict *v)
{
    const struct stalls *all = v->stalls;
    const size_t others = all->count + all->more - 1;
    const struct stall_period *p = &all->item[0].period;
    doc_section(d, SECTION_STALL);
    doc_line(d, "%s for %.1f s from %.1f s on", p->kind == STALL_NO_LEADER ? "No leader" : "No commit",
             (double)(p->to - p->from) / 1e9, (double)(p->from - all->begin) / 1e9);
    if (others)
        doc_append(d, ", and %zu shorter stall%s", others, text_plural(others));
    doc_append(d, ".");
    for (const struct stall *s = all->item; s < all->item + all->count; s++) {
        char text[REASON_TEXT];
        doc_say(d, DOC_EXTRA, NULL, "%s", section_headline(v, s, text));
    }
}

void stall_sections(struct doc *d, const struct verdict *v, const struct clues *clues)
{
    const struct stalls *all = v->stalls;
    if (!all)
        return;
    if (all->is_brief) {
        brief_section(d, v);
        return;
    }

    if (all->recovery) {
        doc_section(d, SECTION_FAILED);
        doc_say(d, DOC_BAD, NULL, "The cluster did not recover within %.0f s after the last fault had healed.",
                (double)all->recovery / 1e9);
    }
    for (const struct stall *s = all->item; s < all->item + all->count; s++) {
        char text[REASON_TEXT];
        doc_section(d, stall_heading(s));
        doc_line(d, "%s", section_headline(v, s, text));
        if (s->class) {
            doc_append(d, "  [%s]", raft_classes[s->class].id);
            doc_say(d, DOC_EXTRA, NULL, "%s: %s", raft_classes[s->class].id, stall_title(s));
        }
        stall_cause_section(d, v, s, stalls_under(all, cause_heading(s)) == s ? clues : NULL);
    }
}

static void failure_headline(const struct verdict *v, char out[DIAGNOSTIC_TEXT])
{
    reasons_first_line(&stalls_failure(v->stalls)->headline, out, DIAGNOSTIC_TEXT);
}

/* ---- JSON and the summary ---- */

static void json_stall(const struct stalls *all, const struct stall *s, struct json_writer *j)
{
    char text[REASON_TEXT];
    const struct stall_period *p = &s->period;
    const uint64_t from = p->kind == STALL_LEADER_LOST ? p->to : p->from;
    jw_object(j);
    jw_put_string(j, "kind", stall_kind_id(s));
    jw_put_string(j, "class", s->class ? raft_classes[s->class].id : NULL);
    jw_put_string(j, "title", stall_title(s));
    jw_put_string(j, "text", reasons_first_line(&s->headline, text, sizeof text));
    jw_put_bool(j, "failure", s->is_failure);
    jw_put_bool(j, "open", p->is_open);
    jw_put_uint(j, "from_ns", from > all->begin ? from - all->begin : 0);
    jw_put_uint(j, "to_ns", p->to > all->begin ? p->to - all->begin : 0);
    jw_put_string(j, "evidence", claim_evidence_id(s->evidence));
    jw_put_string(j, "link", link_id(s->link));
    if (s->evidence == CLAIM_POSSIBLE) {
        jw_put_array(j, "causes");
        jw_end(j);
    }
    jw_key(j, s->evidence == CLAIM_POSSIBLE ? "possible_causes" : "causes");
    reasons_json(&s->cause, s->evidence, j);
    jw_end(j);
}

void stalls_json(const struct stalls *all, struct json_writer *j)
{
    if (!all)
        return;
    jw_put_array(j, "stalls");
    for (size_t i = 0; i < all->count; i++)
        json_stall(all, &all->item[i], j);
    jw_end(j);
}

static const char *stall_word(const struct stall *s)
{
    switch (s->period.kind) {
    case STALL_LEADER_LOST: return "failed";
    case STALL_MEMBER: return "behind";
    default: return "stuck";
    }
}

static void stall_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    const struct stall *s = stalls_failure(c->verdict.stalls);
    out->word = stall_word(s);
    if (*c->world_end) {
        char phrase[PHRASE_MAX];
        phrase_make(NULL, 0, c->world_end, phrase, sizeof phrase);
        snprintf(out->title, sizeof out->title, "%.40s: %.200s", stall_title(s), phrase);
        snprintf(out->story, sizeof out->story, "%s", c->world_end);
        return;
    }
    if (conclusion_is_red(c))
        check_summarize(out, c, run, c->item, false);

    char line[SENTENCE_MAX], test[sizeof out->story];
    snprintf(test, sizeof test, "%s", out->story);
    snprintf(out->title, sizeof out->title, "%s", stall_title(s));
    snprintf(out->story, sizeof out->story, "%.200s%s%.290s", reasons_first_line(&s->headline, line, sizeof line),
             *test ? " The command " : "", test);
    for (struct reason_line cause = {0}; reasons_next_line(&s->cause, &cause);) {
        const size_t used = strlen(out->cause);
        const size_t length = strlen(cause.text);
        if (reason_is_lawful(&s->cause.item[cause.first]))
            continue;
        if (used + 1 + length >= sizeof out->cause)
            break;
        if (used)
            out->cause[used] = ' ';
        memcpy(out->cause + used + (used > 0), cause.text, length + 1);
    }
    if (s->class)
        snprintf(out->reference, sizeof out->reference, "%s, %s", raft_classes[s->class].id,
                 raft_classes[s->class].reference);
}

const struct describer stall_describer = {
    .screen = stall_screen,
    .may_need_delays = true,
    .summary = stall_summary,
    .title = failure_headline,
};
