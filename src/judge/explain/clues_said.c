/* SAID: the few complaints of the nodes that say most about a cause, and rare lines near the deciding moments.
 * All other warnings follow them. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "explain/clue_search.h"
#include "log/compare.h"
#include "log/digest.h"
#include "log/mentions.h"
#include "log/quote.h"
#include "log/rare_lines.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define LINES_MOST 6
#define COMPLAINTS_MOST 5
#define RARE_MOST 3
#define RARE_FILLED 2
#define RARE_LEEWAY 6  /* the section shows a little more than the first screen */
#define RARE_ASKED 12  /* some of them repeat another line */
#define LINES_FILLED 3 /* up to this many lines, a weak complaint is shown if it lasts to the end */
#define WEAKEST 30
#define OWNERS_MOST 2
#define LASTING (4 * SECOND)
#define COMPANIONS_MOST 3
#define COMPANION_WEIGHT 120 /* above any complaint but a fatal one */
#define ABOUT_WEIGHT 200     /* above all others */
#define COMPANION_GAP (SECOND / 4)
#define TRIGGER_GAP (SECOND / 2) /* from a line to the onset of the complaint that it may have caused */
#define ANSWER_GAP (SECOND / 20)
#define ANSWER_NOTICED (10 * SECOND) /* from an error that a client gets to the failure that it causes */

/* One template, from all nodes. */
struct topic {
    struct complaint all; /* the first one, with the count and the last place of all */
    const struct complaint_line *line;
    const struct complaint *owner; /* of `line` */
    const char *node[CLUE_NODES];
    size_t nodes;
    uint64_t most;    /* lines from one life of a node */
    bool lasts;       /* to the end */
    bool is_outlived; /* each node that logged it took part in Raft afterwards */
    int weight;
};

/* A line of SAID. */
struct quote {
    struct complaint_place at;
    const struct topic *topic; /* NULL: it is a single line, of `node` */
    const char *node;
    uint64_t shape, ending;
    int weight;
    bool is_shown_elsewhere;
    char text[COMPLAINT_TEXT];
};

struct quotes {
    struct quote item[COMPLAINTS_MOST + RARE_MOST + COMPANIONS_MOST];
    size_t count;
};

static const struct store_process *writer_of(const struct clue_search *s, const struct complaint *c)
{
    const struct reasons *said = &s->out->section[CLUE_SAID];
    return store_process_find(said->process, said->processes, c->source);
}

static bool is_node(const struct clue_search *s, const char *name)
{
    for (size_t i = 0; i < s->nodes; i++) {
        if (!strcmp(s->node[i]->process->node, name))
            return true;
    }
    return false;
}

static bool works_after(const struct clue_search *s, const char *name, uint64_t time)
{
    const struct raft_progress *progress = &s->conclusion->progress;
    for (const struct progress_cluster *c = progress->cluster; c < progress->cluster + progress->clusters; c++) {
        for (const struct progress_member *m = c->member; m < c->member + c->members; m++) {
            const bool commits_later = c->commit_time > time && !m->behind_since && m->held;
            if (commits_later && !strcmp(s->conclusion->model->node[m->node].name, name))
                return true;
        }
    }
    return false;
}

/* An operator stops the servers one after the other, and each may have complained until its own stop. */
static bool lasts_to_end(const struct clue_search *s, const struct complaint *c)
{
    const struct store_process *p =
        s->has_no_test && !s->conclusion->verdict.account->failed && c->complains ? writer_of(s, c) : NULL;
    const struct incident *end = p ? incidents_end_of(s->incidents, p) : NULL;
    const bool is_final = end && end->until == INCIDENT_NEVER;
    return complaint_lasts(c, is_final ? MIN(end->at.time, s->incidents->end) : s->incidents->end);
}

/* If a complaint lasts to the end, only its last series counts. */
static void topic_add(const struct clue_search *s, struct topic *t, const struct complaint *c)
{
    const struct store_process *p = writer_of(s, c);
    const bool lasts = lasts_to_end(s, c);
    const struct complaint_line *line = lasts ? complaint_series(c) : c->line;
    const uint64_t count = lasts ? c->series_count : c->count;
    if (t->lasts && c->last.time < t->line->at.time)
        return;
    if (!t->nodes)
        *t = (struct topic){.all = *c, .line = line, .owner = c, .is_outlived = true};
    t->all.count = t->nodes ? t->all.count + count : count;
    if (line->at.time < t->line->at.time && (lasts || !t->lasts)) {
        t->line = line;
        t->owner = c;
    }

    size_t i = 0;
    while (i < t->nodes && strcmp(t->node[i], p->node) != 0)
        i++;
    t->node[i] = p->node;
    t->nodes += i == t->nodes;
    t->most = MAX(t->most, count);
    t->lasts |= lasts;
    t->all.level = MAX(t->all.level, c->level);
    if (c->last.time > t->all.last.time)
        t->all.last = c->last;
    t->is_outlived &= works_after(s, p->node, c->last.time);
}

static bool has_line(const struct reasons *all, const struct complaint_place *at)
{
    for (const struct reason *r = all->item; r < all->item + all->count; r++) {
        if (r->kind == REASON_SAID && r->at.process == at->process && r->at.sequence == at->sequence)
            return true;
    }
    return false;
}

/* FAILED quotes the line with which a node gave up. A stall's cause and SLOW quote lines too. */
static bool is_quoted(const struct clue_search *s, const struct quote *q)
{
    const struct verdict *v = &s->conclusion->verdict;
    const struct account *a = v->account;
    if (a->item && a->item->process == q->at.process && a->item->event == q->at.sequence)
        return true;
    if (a->quoted && !strcmp(q->text, a->quoted->text))
        return true;
    if (v->stalls && v->stalls->count && has_line(&v->stalls->item[0].cause, &q->at))
        return true;
    return has_line(&s->out->section[CLUE_SLOW], &q->at) || clue_is_in_stall(s, NULL, q->text);
}

static size_t peers_of(const struct clue_search *s, const char *name)
{
    size_t i = 0;
    while (strcmp(s->node[i]->process->node, name) != 0)
        i++;

    size_t count = 0;
    for (size_t n = 0; n < s->nodes; n++)
        count += clue_are_peers(s->node[i], s->node[n]);
    return count;
}

static int weigh(const struct clue_search *s, const struct topic *t)
{
    struct complaint one = t->all;
    one.count = t->most;
    const bool is_known_effect = one.words.is_symptom && clue_has_stall_cause(s);
    if ((!one.level && one.count < COMPLAINT_REPEATS) || is_known_effect)
        return 0;

    int weight = complaint_weight(&one);
    if (t->lasts)
        return weight + 10;

    if (one.words.is_damage && one.level >= PROBLEM_WARNING) /* A node may work on without the data. */
        return weight;

    /* Servers warn of this and that when they start. Then every node does, and it stops again. */
    const struct store_process *p = writer_of(s, &t->all);
    const bool is_by_all = t->nodes >= peers_of(s, t->node[0]);
    const bool is_at_start = p->incarnation <= 1 && t->line->at.time < p->start + LASTING;
    if (is_by_all && is_at_start && one.level < PROBLEM_FATAL)
        weight -= 25;
    return t->is_outlived && one.level < PROBLEM_FATAL ? weight - 30 : weight;
}

static void add_owners(const struct clue_search *s, const struct quote *q, struct reasons *said)
{
    const struct store_process *writer = store_process_find(said->process, said->processes, q->at.process);
    const struct incident *named[OWNERS_MOST];
    char address[FLOW_ADDRESS_MAX];
    size_t count = 0;
    for (const char *rest = q->text; count < OWNERS_MOST && clue_next_address(&rest, address);) {
        const struct incident *owner = clue_address_owner(s, writer, address);
        if (!owner || owner->until <= q->at.time || incident_is_of(owner, writer->node) || (count && named[0] == owner))
            continue;
        named[count++] = owner;
        reasons_add(
            said,
            (struct reason){.kind = REASON_OWNED_BY, .text = address, .node = owner->process->node, .continues = true});
    }
}

/* The node whose values a quote has, if other nodes logged the template with other values. */
static const char *values_owner(const struct clue_search *s, const struct topic *t)
{
    if (t->nodes < 2)
        return NULL;
    const struct complaint *c = t->owner;
    return log_compare_nodes_differ(s->incidents->complaints, c, t->line->raw) ? writer_of(s, c)->node : NULL;
}

static void quote_report(const struct clue_search *s, const struct quote *q, enum clue_section section)
{
    struct reasons *said = &s->out->section[section];
    struct topic t = q->topic ? *q->topic : (struct topic){.node = {q->node}, .nodes = 1};
    reasons_add(said, (struct reason){.kind = REASON_SAID,
                                      .at = {q->at.process, q->at.sequence, q->at.time, 0},
                                      .nodes = reasons_names(said, t.node, t.nodes),
                                      .peer = values_owner(s, &t),
                                      .text = q->text,
                                      .count = t.all.count > 1 ? t.all.count : 0,
                                      .from = q->at.time});
    add_owners(s, q, said);
}

static int by_weight(const void *left, const void *right)
{
    const struct topic *a = left;
    const struct topic *b = right;
    if (a->weight != b->weight)
        return b->weight - a->weight;
    return (a->line->at.time > b->line->at.time) - (a->line->at.time < b->line->at.time);
}

static bool is_complaint_of_node(const struct clue_search *s, const struct complaint *c)
{
    const struct store_process *p = c->complains && !c->is_of_shutdown ? writer_of(s, c) : NULL;
    return p && c->first.time < s->incidents->end && is_node(s, p->node);
}

/* By falling weight. */
static struct topic *topics_collect(const struct clue_search *s, size_t *count)
{
    const struct complaints *all = s->incidents->complaints;
    struct topic *topic = xcalloc(all->count + 1, sizeof *topic);
    struct map by_shape = {0};
    *count = 0;
    for (int lasting = 1; lasting >= 0; lasting--) {
        for (const struct complaint *c = all->item; c < all->item + all->count; c++) {
            if (lasts_to_end(s, c) != lasting || !is_complaint_of_node(s, c))
                continue;
            struct topic *t = map_get(&by_shape, c->template.shape);
            if (!t)
                map_put(&by_shape, c->template.shape, t = &topic[(*count)++]);
            topic_add(s, t, c);
        }
    }
    map_fini(&by_shape);

    for (size_t i = 0; i < *count; i++)
        topic[i].weight = weigh(s, &topic[i]);
    qsort(topic, *count, sizeof *topic, by_weight);
    return topic;
}

static struct quote *quote_like(struct quotes *all, uint64_t shape, uint64_t ending)
{
    for (struct quote *q = all->item; q < all->item + all->count; q++) {
        if (q->shape == shape || q->ending == ending)
            return q;
    }
    return NULL;
}

static struct quote *topic_quote(const struct clue_search *s, struct quotes *all, const struct topic *t)
{
    struct quote *q = &all->item[all->count++];
    *q = (struct quote){.at = t->line->at,
                        .topic = t,
                        .shape = t->all.template.shape,
                        .ending = t->all.template.ending,
                        .weight = t->weight};
    log_compare_quote(s->incidents->complaints, t->owner, t->line->raw, q->text, sizeof q->text);
    q->is_shown_elsewhere = is_quoted(s, q);
    return q;
}

/* Sets s->onset. */
static void complaints_choose(struct clue_search *s, const struct topic *topic, size_t count, struct quotes *out)
{
    for (const struct topic *t = topic; t < topic + count && out->count < COMPLAINTS_MOST; t++) {
        if (s->conclusion->verdict.finding && !(t->lasts && s->has_no_test))
            continue; /* The faults that lead to a violation cause many complaints, which say nothing about it. */
        const bool fills = t->lasts && out->count < LINES_FILLED && t->weight >= WEAKEST;
        if ((t->weight < COMPLAINT_WORTH && !fills) || quote_like(out, t->all.template.shape, t->all.template.ending))
            continue;

        const uint64_t from = topic_quote(s, out, t)->at.time;
        if (t->lasts && t->all.level >= PROBLEM_WARNING && t->all.last.time >= from + LASTING)
            s->onset = s->onset ? MIN(s->onset, from) : from;
    }
}

static struct quote *single_quote(const struct clue_search *s, struct quote *q, const struct rare_line *line)
{
    *q = (struct quote){.at = line->at, .node = line->node, .shape = line->shape, .ending = line->ending};
    memcpy(q->text, line->text, sizeof q->text);
    q->is_shown_elsewhere = is_quoted(s, q);
    return q;
}

/* A complaint that repeats from this line on is quoted with its count. */
static struct quote *rare_quote(const struct clue_search *s, struct quotes *all, const struct rare_line *line,
                                const struct topic *topic, size_t count)
{
    for (const struct topic *t = topic; t < topic + count; t++) {
        if (t->all.template.shape == line->shape && line->at.time < t->line->at.time + SECOND &&
            t->line->at.time <= line->at.time)
            return topic_quote(s, all, t);
    }
    return single_quote(s, &all->item[all->count++], line);
}

/* A test may wait long before it fails. If little else is known, a distant rare line is the best lead. */
static bool is_worth(const struct rare_line *line, bool has_cause, size_t quotes)
{
    if (has_cause)
        return line->weight >= RARE_STRONG - RARE_LEEWAY;
    const bool fills = quotes < RARE_FILLED && line->count == line->nodes && !line->is_symptom && !line->is_at_edge;
    return line->weight >= (fills ? RARE_FAINT : RARE_WORTH);
}

static void rare_lines_choose(const struct clue_search *s, const struct conclusion_run *run, const struct topic *topic,
                              size_t count, struct quotes *out)
{
    uint64_t moment[CLUE_MOMENTS];
    const size_t moments = clue_moments(s, run, moment);
    const struct account *a = s->conclusion->verdict.account;
    const struct rare_query query = {.about = a->failed && a->item ? a->item->message : NULL,
                                     .until = s->incidents->end - 1,
                                     .moment = moment[0],
                                     .other_moment = moment + 1,
                                     .other_moments = moments - 1};
    const bool has_cause = s->conclusion->verdict.finding || clue_has_stall_cause(s);

    struct rare_line *line = xcalloc(RARE_ASKED, sizeof *line);
    const size_t found = rare_lines_find(s->incidents->complaints, query, line, RARE_ASKED);
    size_t added = 0;
    bool has_first = false;
    for (size_t i = 0; i < found && added < RARE_MOST; i++) {
        if (!is_worth(&line[i], has_cause, out->count))
            continue;
        struct quote *q = quote_like(out, line[i].shape, line[i].ending);
        if (!q && is_node(s, line[i].node)) {
            q = rare_quote(s, out, &line[i], topic, count);
            added++;
        }
        if (!q)
            continue;
        const bool is_first = !has_first && line[i].is_about && !line[i].is_routine && q->shape == line[i].shape;
        q->weight = MAX(q->weight, is_first ? ABOUT_WEIGHT : line[i].weight);
        has_first |= is_first;
    }
    free(line);
}

/* The server's own words for a system call that kept failing tell what the call was for. */
static void failed_call_quote(const struct clue_search *s, const struct topic *topic, size_t count, struct quotes *out)
{
    const struct incident *first = NULL;
    for (const struct incident *i = NULL;
         !first && (i = incidents_next(s->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        const bool is_serious =
            incident_is_disk_error(i->error) || i->error == EMFILE || i->error == ENFILE || i->error == EACCES;
        const bool lasts = i->count >= COMPLAINT_REPEATS && i->last.time + LASTING >= s->incidents->end;
        if (is_node(s, i->process->node) && i->call != SYS_connect &&
            ((is_serious && lasts) || clue_is_in_stall(s, i, NULL)))
            first = i;
    }
    if (!first)
        return;

    struct rare_line line;
    const struct rare_query query = {.node = first->process->node,
                                     .from = first->at.time,
                                     .until = first->at.time + COMPANION_GAP,
                                     .moment = first->at.time,
                                     .containing = strerror(first->error)};
    if (!rare_lines_find(s->incidents->complaints, query, &line, 1))
        return;
    struct quote *q = quote_like(out, line.shape, line.ending);
    q = q ? q : rare_quote(s, out, &line, topic, count);
    q->weight = MAX(q->weight, COMPANION_WEIGHT);
}

/* A rare error that a server logs while it fails a client's request is the answer, even if it reads like a symptom. */
static void failed_request_quote(const struct clue_search *s, const struct topic *topic, size_t count,
                                 struct quotes *out)
{
    const struct incident *last = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_HTTP_ERROR, NULL));) {
        const bool is_for_client = is_node(s, i->process->node) && !i->other_is_server && i->status >= 500;
        if (is_for_client && (!last || i->last.time > last->last.time))
            last = i;
    }
    if (!last || last->last.time + ANSWER_NOTICED < s->incidents->end)
        return;
    bool has_named_cause = false;
    for (const struct quote *q = out->item; q < out->item + out->count; q++)
        has_named_cause |= q->topic && q->topic->all.words.is_specific && q->topic->all.count >= COMPLAINT_REPEATS;
    if (s->onset || has_named_cause || clue_has_stall_cause(s)) /* Every request fails in such a cluster. */
        return;

    struct rare_line line;
    const struct rare_query query = {.node = last->process->node,
                                     .from = last->last.time - MIN(last->last.time, ANSWER_GAP),
                                     .until = last->last.time + ANSWER_GAP};
    const bool is_found = rare_lines_find(s->incidents->complaints, query, &line, 1);
    if (!is_found || line.level < PROBLEM_WARNING || line.count > COMPLAINT_REPEATS || line.is_at_edge)
        return;
    struct quote *q = quote_like(out, line.shape, line.ending);
    q = q ? q : rare_quote(s, out, &line, topic, count);
    q->weight = MAX(q->weight, RARE_STRONG);
}

/* The earliest complaint that lasts to the end, and names a cause or shares a word with the failure. */
static const struct topic *onset_topic(const struct clue_search *s, const struct topic *topic, size_t count)
{
    const struct account *a = s->conclusion->verdict.account;
    struct log_terms terms = {0};
    log_terms_add(&terms, a->failed && a->item ? a->item->message : "", true);

    const struct topic *first = NULL;
    for (const struct topic *t = topic; t < topic + count; t++) {
        const struct log_words *words = &t->all.words;
        const bool is_lasting = t->lasts && t->all.last.time >= t->line->at.time + LASTING;
        if (!is_lasting || t->all.level < PROBLEM_WARNING || words->is_symptom)
            continue;
        const bool is_relevant = words->is_specific || log_terms_in(&terms, t->line->raw);
        if (is_relevant && (!first || t->line->at.time < first->line->at.time))
            first = t;
    }
    return first;
}

/* Warnings are quoted anyway. A line that most peers log while they start is routine. */
static bool may_be_trigger(const struct rare_line *line)
{
    const struct log_words words = log_words_read(line->text);
    const bool is_usual = line->is_routine || words.is_symptom || words.is_chatter || words.names_leader;
    return line->level < PROBLEM_WARNING && line->count == line->nodes && !is_usual;
}

/* The last rare line before the onset of a lasting complaint may report the operation that caused the complaint. */
static void trigger_quote(const struct clue_search *s, const struct topic *topic, size_t count, struct quotes *out)
{
    const struct topic *t = onset_topic(s, topic, count);
    if (!t)
        return;

    const uint64_t onset = t->line->at.time;
    const struct rare_query query = {
        .node = writer_of(s, t->owner)->node, .from = onset - MIN(onset, TRIGGER_GAP), .until = onset, .moment = onset};
    struct rare_line *line = xcalloc(RARE_ASKED, sizeof *line);
    const size_t found = rare_lines_find(s->incidents->complaints, query, line, RARE_ASKED);
    const struct rare_line *last = NULL;
    for (const struct rare_line *l = line; l < line + found; l++) {
        if (may_be_trigger(l) && (!last || l->at.time > last->at.time))
            last = l;
    }
    if (last) {
        struct quote *q = quote_like(out, last->shape, last->ending);
        q = q ? q : single_quote(s, &out->item[out->count++], last);
        q->weight = MAX(q->weight, clue_linked_stall(s) ? RARE_WORTH : t->weight - 1); /* It follows the complaint. */
    }
    free(line);
}

/* If a change was rejected and then succeeded, the success is what had effects. */
static void attempts_replace(const struct clue_search *s, struct quotes *all)
{
    const struct reasons *said = &s->out->section[CLUE_SAID];
    for (struct quote *q = all->item; q < all->item + all->count; q++) {
        const struct log_words words = log_words_read(q->text);
        if (!words.is_change || !words.is_rejection || (q->topic && q->topic->lasts))
            continue;

        struct rare_line line;
        const struct rare_query query = {.node =
                                             store_process_find(said->process, said->processes, q->at.process)->node,
                                         .from = q->topic ? q->topic->all.last.time : q->at.time,
                                         .until = s->incidents->end - 1,
                                         .attempt = q->text};
        if (!rare_lines_find(s->incidents->complaints, query, &line, 1) || line.is_routine)
            continue;
        const int weight = q->weight;
        struct quote *success = quote_like(all, line.shape, 0);
        if (success) {
            success->weight = MAX(success->weight, weight);
            q->is_shown_elsewhere = true;
        } else {
            single_quote(s, q, &line);
            q->weight = weight;
        }
    }
}

/* A request of one node that another refused, and that it did not grant later as far as is known. */
static bool add_refusal(const struct clue_search *s)
{
    const struct incident *last = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_HTTP_ERROR, NULL));) {
        const bool is_between_nodes = i->other && is_node(s, i->other->node) && is_node(s, i->process->node);
        if (is_between_nodes && !works_after(s, i->other->node, i->last.time))
            last = i;
    }
    if (!last || clue_is_in_stall(s, last, last->text))
        return false;
    reasons_add(&s->out->section[CLUE_SAID], (struct reason){.kind = REASON_HTTP_ERROR,
                                                             .at = last->at,
                                                             .node = last->process->node,
                                                             .peer = last->other->node,
                                                             .count = last->count,
                                                             .status = (uint64_t)last->status,
                                                             .text = last->text});
    return true;
}

static int by_quote_weight(const void *left, const void *right)
{
    const struct quote *a = left;
    const struct quote *b = right;
    if (a->weight != b->weight)
        return b->weight - a->weight;
    return (a->at.time > b->at.time) - (a->at.time < b->at.time);
}

static bool stall_quotes_template(const struct clue_search *s, const struct quote *q)
{
    const struct stalls *stalls = s->conclusion->verdict.stalls;
    const struct reasons *cause = stalls && stalls->count ? &stalls->item[0].cause : NULL;
    const uint64_t opening = log_template_read(q->text).opening;
    for (size_t i = 0; cause && i < cause->count; i++) {
        const struct reason *r = &cause->item[i];
        if (r->kind == REASON_MEANWHILE && r->text && log_template_read(r->text).opening == opening)
            return true;
    }
    return false;
}

/* If a node crashed, its peers mostly log the effects. The first screen needs no second line of one template either. */
static void quotes_weaken(const struct clue_search *s, struct quotes *all)
{
    const struct reasons *said = &s->out->section[CLUE_SAID];
    const struct incident *last_error = s->conclusion->verdict.account->quoted;
    const struct failure_item *failure = s->conclusion->verdict.account->item;
    const struct store_process *crashed = last_error ? last_error->process : s->conclusion->crashed;
    for (struct quote *q = all->item; q < all->item + all->count; q++) {
        const struct store_process *p = store_process_find(said->process, said->processes, q->at.process);
        const bool is_of_bystander = crashed && strcmp(p->node, crashed->node) != 0;
        if ((is_of_bystander && !(q->topic && q->topic->lasts)) || stall_quotes_template(s, q))
            q->weight = MIN(q->weight, RARE_STRONG - 1);
        else if (failure && *failure->message && text_starts(q->text, failure->message)) /* It only adds fields. */
            q->weight = MIN(q->weight, RARE_STRONG);
    }
}

static void quotes_report(const struct clue_search *s, struct quotes *all)
{
    qsort(all->item, all->count, sizeof *all->item, by_quote_weight);
    const struct quote *q = all->item;
    const struct quote *end = q + MIN(all->count, LINES_MOST);
    for (; q < end && q->weight >= RARE_STRONG; q++) {
        if (q->is_shown_elsewhere)
            continue;
        quote_report(s, q, CLUE_SAID);
        s->out->strong_lines++;
    }
    if (!s->conclusion->verdict.finding && add_refusal(s) && !clue_has_stall_cause(s))
        s->out->strong_lines++;
    for (; q < end; q++) {
        if (!q->is_shown_elsewhere)
            quote_report(s, q, CLUE_SAID);
    }
}

struct warning_filter {
    const struct clue_search *search;
    const struct quotes *best;
};

static bool is_other_warning(const void *context, const struct complaint *c)
{
    const struct warning_filter *f = context;
    for (size_t i = 0; i < MIN(f->best->count, LINES_MOST); i++) {
        if (f->best->item[i].shape == c->template.shape)
            return false;
    }
    const struct store_process *p = writer_of(f->search, c);
    return p && is_node(f->search, p->node) && c->first.time < f->search->incidents->end;
}

static void warnings_report(const struct clue_search *s, const struct quotes *best)
{
    const struct complaints *all = s->incidents->complaints;
    const struct log_digest digest = log_digest_make(all, is_other_warning, &(struct warning_filter){s, best});
    for (const struct log_digest_item *w = digest.item; w < digest.item + digest.count; w++) {
        struct topic t = {.all.count = w->count, .line = w->line, .owner = w->complaint};
        for (; t.nodes < MIN(w->nodes, CLUE_NODES); t.nodes++)
            t.node[t.nodes] = w->node[t.nodes];
        struct quote q = {.at = w->line->at, .topic = &t};
        log_compare_quote(all, w->complaint, w->line->raw, q.text, LOG_DIGEST_QUOTE);
        quote_report(s, &q, CLUE_WARNINGS);
    }
    s->out->warnings_chosen = digest.chosen;
    s->out->warnings = digest.total;
    free(digest.item);
}

void clues_add_said(struct clue_search *s, const struct conclusion_run *run)
{
    if (!s->incidents->complaints)
        return;

    size_t count;
    struct topic *topic = topics_collect(s, &count);
    struct quotes *quotes = xcalloc(1, sizeof *quotes);
    complaints_choose(s, topic, count, quotes);
    rare_lines_choose(s, run, topic, count, quotes);
    if (!s->conclusion->verdict.finding) {
        failed_call_quote(s, topic, count, quotes);
        failed_request_quote(s, topic, count, quotes);
        trigger_quote(s, topic, count, quotes);
    }
    attempts_replace(s, quotes);
    quotes_weaken(s, quotes);
    quotes_report(s, quotes);
    warnings_report(s, quotes);
    free(quotes);
    free(topic);
}
