/* The first screen for a cluster that was stuck, and the leads that may explain a failure without a cause. */
#include <string.h>
#include <sys/param.h>

#include "explain/clues.h"
#include "explain/diagnostic.h"
#include "explain/diagnostic_exit.h"
#include "explain/exit_groups.h"
#include "explain/explain.h"
#include "explain/names.h"
#include "explain/promise.h"
#include "explain/reproduce.h"
#include "explain/states.h"
#include "log/quote.h"
#include "history/http_reads.h"
#include "util/text.h"

#define REASONS_MOST 5
#define SAID_MOST 3
#define LEADS_MOST 3      /* beside so many, a weak log line is noise */
#define QUOTE_LONGEST 160 /* so that its end fits the rows of a note */

/* Returns the reason that begins the title, or SIZE_MAX if the reasons begin with mere context. That a node was silent
 * is only a symptom, if another reason says why. */
static size_t title_reason(const struct reasons *all, size_t first)
{
    const bool is_symptom = reason_silent_node(&all->item[first]);
    for (struct reason_line line = {0}; is_symptom && reasons_next_line(all, &line);) {
        const struct reason *r = &all->item[line.first];
        if (r->explains == first + 1 && !r->is_likely && !reason_silent_node(r))
            return line.first;
    }
    return reason_is_context(&all->item[first]) ? SIZE_MAX : first;
}

/* Adds a note for each of the first lines. With evidence, one line is the title instead. Returns their number. */
static size_t reasons_describe(struct diagnostic *d, const struct verdict *v, const struct reasons *all,
                               enum claim_evidence evidence, size_t most)
{
    struct reasons renamed;
    size_t count = 0;
    size_t title = SIZE_MAX;
    verdict_short_reasons(v, all, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line); count++) {
        if (evidence != CLAIM_POSSIBLE && !count)
            title = title_reason(&renamed, line.first);
        if (line.first == title)
            diagnostic_title(d, evidence, "%s", line.text);
        else if (count < most)
            diagnostic_note(d, evidence == CLAIM_POSSIBLE ? NOTE_POSSIBLE : NOTE_EVIDENCE, "%s", line.text);
    }
    reasons_fini(&renamed);
    d->names_nodes |= count > 0;
    return count;
}

/* Copies a section, with short names and short quotes. */
static void clue_shorten(const struct verdict *v, enum clue_section section, struct reasons *out)
{
    verdict_short_reasons(v, &v->clues->section[section], out);
    for (size_t i = 0; i < out->count; i++) {
        if (out->item[i].kind == REASON_SAID)
            log_quote_shorten((char *)out->item[i].text, QUOTE_LONGEST); /* `out` owns a copy */
    }
}

/* Adds the lines of SAID with the numbers from `first` up to `end`. */
static void said_describe(struct diagnostic *d, const struct verdict *v, size_t first, size_t end)
{
    struct reasons renamed;
    size_t count = 0;
    clue_shorten(v, CLUE_SAID, &renamed);
    for (struct reason_line line = {0}; count < MIN(end, v->clues->leads) && reasons_next_line(&renamed, &line);
         count++) {
        if (count >= first)
            diagnostic_note(d, NOTE_POSSIBLE, "%s", line.text);
    }
    reasons_fini(&renamed);
    d->names_nodes |= count > first;
}

/* Log lines that do not stand out come last, so that a full screen loses them first. */
static void clue_leads(struct diagnostic *d, const struct verdict *v)
{
    const size_t early = MIN(v->clues->strong_lines, 2);
    for (size_t i = CLUE_POSSIBLE; i < CLUE_SECTIONS; i++) {
        if (i == CLUE_SAID)
            said_describe(d, v, 0, early);
        else if (i != CLUE_WARNINGS)
            reasons_describe(d, v, &v->clues->section[i], CLAIM_POSSIBLE, 2);
    }
    size_t leads = 0;
    for (size_t i = 0; i < d->notes; i++)
        leads += d->note[i].kind == NOTE_POSSIBLE;
    const size_t room = v->finding ? 0 : LEADS_MOST - MIN(leads, LEADS_MOST);
    said_describe(d, v, early, MIN(MAX(early + room, v->clues->strong_lines), SAID_MOST));
}

static const char *stall_headline(const struct verdict *v, const struct stall *s, char out[REASON_TEXT])
{
    struct reasons renamed;
    verdict_short_reasons(v, &s->headline, &renamed);
    reasons_first_line(&renamed, out, REASON_TEXT);
    reasons_fini(&renamed);
    return out;
}

static void loop_stop_set(struct diagnostic *d, const struct verdict *v, const struct stall_period *p)
{
    const struct flow_at *at = &p->loop.at;
    if (!p->loop.rounds || p->member < 0)
        return;
    const struct raft_witness step = {.sequence = at->sequence,
                                      .process = at->process,
                                      .node = (uint16_t)p->member,
                                      .how = RAFT_HOW_HEARD,
                                      .part = p->loop.part};
    d->stop_label = "stop at the last refusal";
    verdict_short_event(v, &step, d->stop_event, sizeof d->stop_event);
    verdict_step_name(v, &step, d->stop_event, sizeof d->stop_event);
}

static void stall_describe(struct diagnostic *d, const struct verdict *v, const struct stall *s)
{
    char headline[REASON_TEXT];
    d->class = s->class;
    d->names_nodes = true;
    loop_stop_set(d, v, &s->period);
    const bool has_lines = reasons_describe(d, v, &s->cause, s->evidence, REASONS_MOST);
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
    /* The recording shows how the cluster got stuck, and a log line may say why. */
    if (v->clues && v->clues->strong_lines && !s->is_injected)
        said_describe(d, v, 0, 1);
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
    if (v->clues && v->clues->strong_lines)
        said_describe(d, v, 0, 1);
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

/* The request is what failed the test. What its server did meanwhile is only a possible reason for that. */
static bool slow_describe(struct diagnostic *d, const struct verdict *v)
{
    if (!v->clues || !v->clues->is_slow_headline)
        return false;

    struct reasons renamed;
    clue_shorten(v, CLUE_SLOW, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line);) {
        const enum reason_kind kind = renamed.item[line.first].kind;
        const bool rules_out =
            kind == REASON_COMMITS_IN_TIME || kind == REASON_NO_ELECTION || kind == REASON_NOTHING_MEANWHILE;
        if (!line.first)
            diagnostic_title(d, CLAIM_SEEN, "%s", line.text);
        else
            diagnostic_note(d, rules_out ? NOTE_EVIDENCE : NOTE_POSSIBLE, "%s", line.text);
    }
    if (event_is_of_node(v, renamed.item->event)) {
        d->stop_label = "stop at the request";
        text_copy(renamed.item->event, d->stop_event, sizeof d->stop_event);
    }
    reasons_fini(&renamed);
    d->is_warning = !v->account->failed;
    d->names_nodes = true;
    return true;
}

/* The stall is then a consequence of the clue. */
static void root_describe(struct diagnostic *d, const struct verdict *v, const struct stall *s)
{
    char headline[REASON_TEXT];
    d->class = s->class;
    reasons_describe(d, v, &v->clues->section[CLUE_CAUSE], CLAIM_SEEN, REASONS_MOST);
    diagnostic_note(d, NOTE_HARM, "%s", stall_headline(v, s, headline));
}

void diagnostic_add_versions(struct diagnostic *d, const struct verdict *v)
{
    if (!v->clues || !v->clues->versions)
        return;
    struct reasons versions = v->clues->section[CLUE_PEERS];
    versions.count = v->clues->versions;
    reasons_describe(d, v, &versions, CLAIM_POSSIBLE, 2);
}

static bool cluster_describe(struct diagnostic *d, const struct verdict *v)
{
    const bool has_stall =
        v->stalls && v->stalls->count && !v->stalls->is_brief && !stall_is_unfounded(v->stalls->item, v->model);
    const bool has_failed = v->account->failed || stalls_failure(v->stalls);
    const struct stall *s = has_stall && v->stalls->item[0].evidence != CLAIM_POSSIBLE ? v->stalls->item : NULL;
    if (s && (has_failed || s->period.is_open)) {
        d->is_warning = !has_failed;
        if (v->clues && v->clues->explains_stall)
            root_describe(d, v, s);
        else
            stall_describe(d, v, s);
        crash_loop_promote(d, v->account, s);
        return true;
    }
    if (s && v->stalls->has_no_test) {
        past_describe(d, v, s);
        return true;
    }
    if (has_failed && v->clues && reasons_describe(d, v, &v->clues->section[CLUE_CAUSE], CLAIM_SEEN, REASONS_MOST)) {
        said_describe(d, v, 0, MIN(v->clues->strong_lines, 1));
        return true;
    }
    return slow_describe(d, v);
}

/* A member may be left out because of the address that it announces. */
void diagnostic_add_announced(struct diagnostic *d, const struct verdict *v)
{
    const struct reasons *all = v->clues ? &v->clues->section[CLUE_ADDRESSES] : NULL;
    const bool is_announced =
        all && all->count &&
        (all->item->kind == REASON_ANNOUNCES_LOOPBACK || all->item->kind == REASON_ANNOUNCES_FOREIGN);
    if (is_announced)
        reasons_describe(d, v, all, CLAIM_POSSIBLE, 1);
}

/* That a node exited is often the cause of a stall, and its files may tell why it did. */
bool diagnostic_from_cluster(struct diagnostic *d, const struct verdict *v)
{
    if (!cluster_describe(d, v))
        return false;
    if (d->evidence != CLAIM_POSSIBLE && v->account->exits && v->account->exits->count)
        diagnostic_add_files(d, v->account, NOTE_POSSIBLE);
    return true;
}

/* Copies the first line of the cause that is more than context. With `wants_root`, a line about what held a node up is
 * preferred. Returns "" if there is none. */
static const char *stall_lead(const struct verdict *v, const struct stall *s, bool wants_root, char out[REASON_TEXT])
{
    struct reasons renamed;
    *out = '\0';
    verdict_short_reasons(v, &s->cause, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line);) {
        const struct reason *r = &renamed.item[line.first];
        const bool is_root = wants_root && (r->source || r->is_injected);
        if (is_root || (!*out && !reason_is_context(r)))
            text_copy(line.text, out, REASON_TEXT);
        if (is_root)
            break;
    }
    reasons_fini(&renamed);
    return out;
}

void diagnostic_add_outage(struct diagnostic *d, const struct verdict *v)
{
    char headline[REASON_TEXT];
    char cause[REASON_TEXT];
    if (!v->stalls || stall_is_unfounded(v->stalls->item, v->model))
        return;
    stall_lead(v, v->stalls->item, false, cause);
    diagnostic_note(d, NOTE_HARM, "At the end: %s%s%s", stall_headline(v, v->stalls->item, headline), *cause ? " " : "",
                    cause);
}

/* The effects of a lost leader may last, so its reason is a lead beside any other stall. */
static void stall_leads(struct diagnostic *d, const struct verdict *v)
{
    char text[REASON_TEXT];
    for (size_t i = 0; v->stalls && !v->stalls->is_brief && !v->finding && i < v->stalls->count; i++) {
        const struct stall *s = &v->stalls->item[i];
        const bool is_loss = s->period.kind == STALL_LEADER_LOST;
        if (s->evidence != CLAIM_POSSIBLE || (i && !is_loss))
            continue;
        loop_stop_set(d, v, &s->period);
        diagnostic_note(d, NOTE_POSSIBLE, "%s", stall_headline(v, s, text));
        if (*stall_lead(v, s, is_loss, text))
            diagnostic_note(d, NOTE_POSSIBLE, "%s", text);
        d->names_nodes = true;
    }
}

static void account_leads(struct diagnostic *d, const struct account *a)
{
    diagnostic_add_files(d, a, NOTE_POSSIBLE);
    if (a->passing.is_before && *a->passing.text)
        diagnostic_note(d, NOTE_POSSIBLE, "%s", a->passing.text);
}

static void stale_read_describe(struct diagnostic *d, const struct stale_read *r)
{
    char value[HTTP_QUOTE];
    const size_t length = strcspn(r->read.value, "\n");
    diagnostic_note(d, NOTE_POSSIBLE, "a stale read: %s returned %s, and missed %s, which had been acknowledged",
                    r->read.request,
                    r->read.status == 404 ? "404" : text_quote(r->read.value, length, value, sizeof value),
                    r->missed_write.request);
}

void diagnostic_add_leads(struct diagnostic *d, const struct verdict *v)
{
    char text[SENTENCE_MAX];
    const struct raft_break *b = v->cause.rule_break;
    if (b && !v->finding && !v->is_after_failure) {
        const struct sentence says = verdict_short_sentence(v, &b->says);
        diagnostic_note(d, NOTE_POSSIBLE, "a broken rule of Raft [%s]: %s", raft_classes[b->class].id,
                        sentence_text(&says, text, sizeof text));
        if (v->frames && !verdict_site_words(v) && !v->promise)
            diagnostic_place(d, &v->frame[verdict_frame_first(v)], v->excerpt, "the broken rule; it may be unrelated");
        d->names_nodes = true;
    }
    if (v->stale_read)
        stale_read_describe(d, v->stale_read);
    if (v->states && v->states->count && !v->states->is_verdict) {
        states_headline(v->states->shown[0], text, sizeof text);
        diagnostic_note(d, NOTE_POSSIBLE, "%s", text);
    }
    if (v->promise && !v->promise->is_about_progress)
        return;
    account_leads(d, v->account);
    stall_leads(d, v);
    if (v->clues)
        clue_leads(d, v);
}
