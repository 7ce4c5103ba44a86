#include "log/rare_lines.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "log/compare.h"
#include "log/mentions.h"
#include "log/phases.h"
#include "log/quote.h"
#include "util/alloc.h"
#include "util/units.h"

#define NODES_MOST 64
#define VARIANTS_MOST 8 /* more templates with one opening differ in a value, and count as one */
#define BURST_GAP (300 * MILLISECOND)
#define NEAR (250 * MILLISECOND)
#define SAME_TIME (50 * MILLISECOND)
#define AFTER_FACTOR 4 /* a line after the moment is seldom its cause */
#define ONSET_WITHIN (3 * SECOND)
#define ROUTINE_PENALTY 50
#define EDGE_HARMLESS_MOST (RARE_WORTH + 5)
#define EDGE_PENALTY 14 /* for an unusual line in a start-up or a shutdown */
#define ERROR_RANK 15   /* what directly follows an error is likely its effect */
#define SYMPTOM_PENALTY 38
#define NAME_BONUS 24
#define WORD_BONUS 4
#define WORDS_COUNTED 3
#define MENTIONS_FEW 3 /* templates */
#define MENTIONS_MANY 8
#define LAST_WORDS SECOND
#define ABOUT_BONUS 24
#define DETAIL_GAP (20 * MILLISECOND) /* from the head of a burst of warnings to its details */
#define DETAILS_MOST 8

/* All templates with one opening. */
struct family {
    uint64_t count;
    size_t variants;
};

/* One template, from all nodes. */
struct census {
    struct family *family;
    uint64_t count;
    uint64_t nodes; /* a bit for each */
    const struct log_life *counted;
    size_t lives, starts; /* that logged it; that logged it in their start-up */
    size_t peers, peer_lives;
    bool is_warning;    /* or worse */
    uint64_t terms;     /* that its lines mention */
    uint64_t own_terms; /* that are terms because of its lines */

    const struct log_phase *best; /* NULL: no line is in the period */
    const struct complaint_line *line;
    int weight;
};

struct search {
    const struct complaints *complaints;
    struct rare_query query;
    struct log_phases phases;
    struct census *census, **census_of; /* the second is parallel to phases.item */
    struct family *family;
    size_t templates, families;
    struct log_terms terms;
    size_t mentions[LOG_TERMS]; /* templates with each term */
    size_t warnings[LOG_TERMS]; /* those of them that are warnings or worse */
    uint64_t of_failure;        /* the terms of query.about */
    struct log_terms attempted; /* the names in query.attempt */
    uint64_t attempted_changes;
};

static int log2_of(uint64_t n)
{
    return n ? 63 - __builtin_clzll(n) : 0;
}

static uint64_t node_bit(const struct log_life *life)
{
    return UINT64_C(1) << life->source->node_number % NODES_MOST;
}

/* ---- how often each template occurs ---- */

static void peers_count(const struct log_phases *all, const struct log_life *writer, struct census *t)
{
    uint64_t peers = 0;
    for (const struct log_life *life = all->life; life < all->life + all->lives; life++) {
        if (life->last && life->source->program == writer->source->program) {
            peers |= node_bit(life);
            t->peer_lives++;
        }
    }
    t->peers = (size_t)__builtin_popcountll(peers);
}

static void census_take(struct search *s)
{
    struct map by_shape = {0};
    struct map by_opening = {0};
    for (size_t i = 0; i < s->phases.count; i++) {
        const struct complaint *c = s->phases.item[i].complaint;
        const struct log_life *life = s->phases.item[i].life;
        struct census *t = map_get(&by_shape, c->template.shape);
        if (!t) {
            map_put(&by_shape, c->template.shape, t = &s->census[s->templates++]);
            t->family = map_get(&by_opening, c->template.opening);
            if (!t->family)
                map_put(&by_opening, c->template.opening, t->family = &s->family[s->families++]);
            t->family->variants++;
            peers_count(&s->phases, life, t);
        }
        s->census_of[i] = t;
        t->is_warning |= c->level >= PROBLEM_WARNING;
        t->count += c->count;
        t->family->count += c->count;
        t->nodes |= node_bit(life);
        t->lives += t->counted != life;
        t->starts += t->counted != life && c->first.time <= life->ready;
        t->counted = life;
    }
    map_fini(&by_shape);
    map_fini(&by_opening);
}

/* ---- what the failure mentions ---- */

static bool is_last_error(const struct log_phases *all, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    const struct log_life *life = p->life;
    if (c->is_of_shutdown || c->level < PROBLEM_ERROR || c->words.is_symptom)
        return false;
    if (c->level == PROBLEM_FATAL)
        return true;
    if (life->stop != LOG_PHASE_NEVER || c->first.time + LAST_WORDS < life->last)
        return false;
    for (const struct log_life *next = all->life; next < all->life + all->lives; next++) {
        if (next->source->node_number == life->source->node_number && next->first > life->last)
            return true;
    }
    return false;
}

/* A node's fatal error often names the member or the file in a field, which the failure's message lacks. */
static void terms_find(struct search *s)
{
    s->of_failure = s->query.about ? log_terms_add(&s->terms, s->query.about, true) : 0;
    for (size_t i = 0; !s->query.node && i < s->phases.count; i++) {
        const struct complaint *c = s->phases.item[i].complaint;
        char text[COMPLAINT_TEXT];
        if (!c->lines || !is_last_error(&s->phases, &s->phases.item[i]))
            continue;
        log_quote(c->line[c->lines - 1].raw, text, sizeof text);
        s->census_of[i]->own_terms |= log_terms_add(&s->terms, text, false) & ~s->of_failure;
    }

    for (size_t i = 0; s->terms.count && i < s->phases.count; i++) {
        const struct complaint *c = s->phases.item[i].complaint;
        for (size_t k = 0; k < c->lines; k++)
            s->census_of[i]->terms |= log_terms_in(&s->terms, c->line[k].raw);
    }
    for (size_t term = 0; term < s->terms.count; term++) {
        for (size_t i = 0; i < s->templates; i++) {
            s->mentions[term] += s->census[i].terms >> term & 1;
            s->warnings[term] += s->census[i].is_warning && s->census[i].terms >> term & 1;
        }
    }
}

/* A name that many templates have, such as a member's id, singles out only the changes to its bearer. A rare timeout
 * that names the failed request is no mere symptom: it is the answer to that request. */
static int relevance(const struct search *s, const struct census *t, const struct complaint *c, const char *line)
{
    const uint64_t terms = t->terms ? log_terms_in(&s->terms, line) & ~t->own_terms : 0;
    int name = 0;
    int words = 0;
    for (size_t i = 0; i < s->terms.count; i++) {
        const bool is_rare = s->mentions[i] <= MENTIONS_FEW;
        if (!(terms >> i & 1))
            continue;
        if (!(s->terms.names >> i & 1))
            words += is_rare && !c->words.is_chatter;
        else if (is_rare)
            name = NAME_BONUS;
        else if ((c->words.is_change && !c->words.is_rejection) ||
                 (s->mentions[i] <= MENTIONS_MANY && !c->words.is_symptom))
            name = MAX(name, NAME_BONUS / 3);
    }
    const bool is_answer =
        name == NAME_BONUS && c->words.is_symptom && !c->words.is_change && t->count <= COMPLAINT_REPEATS;
    return name + WORD_BONUS * MIN(words, WORDS_COUNTED) + (is_answer ? SYMPTOM_PENALTY / 2 : 0);
}

/* Harmless lines may mention the subject of a failure a few times more, for example when it is created. */
static bool is_about_failure(const struct search *s, const struct census *t, const struct complaint *c,
                             const char *line)
{
    const bool is_usual = c->words.is_symptom || c->words.is_chatter || c->is_of_shutdown;
    if (c->level < PROBLEM_WARNING || is_usual || !(t->terms & s->of_failure))
        return false;
    const uint64_t terms = log_terms_in(&s->terms, line) & s->of_failure;
    for (size_t i = 0; i < s->terms.count; i++) {
        if (terms >> i & 1 && s->warnings[i] <= MENTIONS_FEW && s->mentions[i] <= MENTIONS_MANY)
            return true;
    }
    return false;
}

static bool is_wanted(const struct search *s, const struct complaint *c, const struct complaint_line *line)
{
    const struct rare_query *q = &s->query;
    if (!line->raw || line->at.time < q->from || line->at.time > q->until)
        return false;
    if (q->containing && !strcasestr(line->raw, q->containing))
        return false;
    if (!q->attempt)
        return true;
    const bool is_success =
        c->words.changes & s->attempted_changes && !c->words.is_rejection && c->level < PROBLEM_ERROR;
    return is_success && s->attempted.names && log_terms_in(&s->attempted, line->raw) == s->attempted.names;
}

/* ---- the weight of one line ---- */

static uint64_t distance_to(uint64_t moment, uint64_t time)
{
    if (time <= moment + SAME_TIME)
        return moment - MIN(moment, time);
    return AFTER_FACTOR * MIN(time - moment, UINT64_MAX / AFTER_FACTOR);
}

static uint64_t distance(const struct rare_query *q, uint64_t time)
{
    uint64_t least = q->moment ? distance_to(q->moment, time) : 0;
    for (size_t i = 0; i < q->other_moments; i++)
        least = MIN(least, distance_to(q->other_moment[i], time));
    return least;
}

static bool is_at_edge(const struct log_life *life, uint64_t time)
{
    return time <= life->ready || time >= life->stop;
}

/* A life that is alone has nothing to be compared with, so only its errors and its specific warnings stand out. */
static bool is_routine(const struct census *t, const struct log_phase *p, uint64_t time)
{
    const struct complaint *c = p->complaint;
    if (c->is_of_shutdown || (time > p->life->stop && c->level < PROBLEM_ERROR))
        return c->level < PROBLEM_FATAL;
    if (time > p->life->ready || c->level == PROBLEM_FATAL || log_phase_is_alarming(p))
        return false;
    if (time == p->life->first && c->level == PROBLEM_NONE)
        return true;
    if (t->peer_lives > 1)
        return 3 * t->starts >= 2 * t->peer_lives;
    return c->level < (c->words.is_specific ? PROBLEM_WARNING : PROBLEM_ERROR);
}

/* The same event on every node is less than a repeat on one node. A frequent line that first appears at the moment is
 * news too. */
static int rarity(const struct search *s, const struct census *t, const struct complaint *c, uint64_t time)
{
    const uint64_t count = t->family->variants > VARIANTS_MOST ? t->family->count : t->count;
    const uint64_t nodes = (uint64_t)__builtin_popcountll(t->nodes);
    const bool is_onset = s->query.moment && count == t->count && time == c->first.time && t->starts == 0 &&
                          distance(&s->query, time) <= ONSET_WITHIN;
    const int onset_doublings = c->level || c->words.is_change ? 2 : 3;
    const int repeats = 7 * MIN(log2_of((count + nodes / 2) / nodes), is_onset ? onset_doublings : 8);
    return 64 - repeats + (nodes == 1 && t->peers > 1 ? 4 : 0);
}

static int meaning(const struct complaint *c)
{
    static const int by_level[] = {
        [PROBLEM_SUSPECT] = 6, [PROBLEM_WARNING] = 12, [PROBLEM_ERROR] = 18, [PROBLEM_FATAL] = 30};
    const struct log_words *w = &c->words;
    const int weight = by_level[c->level] + (w->is_specific || w->is_change || (w->is_damage && c->level) ? 10 : 0);
    if (w->is_symptom && !w->is_change)
        return weight - SYMPTOM_PENALTY;
    return w->is_chatter && !(w->is_specific && c->level >= PROBLEM_ERROR) ? weight - 24 : weight;
}

/* `rank` counts the unusual lines that came directly before the template's first line. The first line of such a burst
 * tends to name the trigger, and the others its effects. */
static int weigh(const struct search *s, const struct census *t, const struct log_phase *p,
                 const struct complaint_line *line, size_t rank)
{
    const struct complaint *c = p->complaint;
    const uint64_t time = line->at.time;
    int weight = rarity(s, t, c, time) + meaning(c) + relevance(s, t, c, line->raw);
    weight -= 3 * MIN(log2_of(1 + distance(&s->query, time) / NEAR), 7);
    weight -= (c->level >= PROBLEM_WARNING ? 2 : 4) * log2_of(1 + rank);
    if (is_routine(t, p, time))
        return MIN(weight - ROUTINE_PENALTY, RARE_WORTH - 1);
    if (is_about_failure(s, t, c, line->raw))
        return weight + ABOUT_BONUS + WORD_BONUS * __builtin_popcountll(t->terms & s->of_failure);
    if (!is_at_edge(p->life, time))
        return weight;
    /* A restart has lines that a first start lacks, and nodes that start together miss each other at first. */
    weight -= EDGE_PENALTY;
    if (c->level < PROBLEM_WARNING || c->words.is_stop)
        return MIN(weight, EDGE_HARMLESS_MOST);
    const bool names_cause = c->words.is_specific || c->words.is_damage;
    return names_cause || c->level == PROBLEM_FATAL ? weight : MIN(weight, RARE_STRONG - 1);
}

static void line_consider(const struct search *s, size_t index, const struct complaint_line *line, size_t rank)
{
    struct census *t = s->census_of[index];
    if (!is_wanted(s, s->phases.item[index].complaint, line))
        return;
    const int weight = weigh(s, t, &s->phases.item[index], line, rank);
    if (t->best && (weight < t->weight || (weight == t->weight && line->at.time >= t->line->at.time)))
        return;
    t->best = &s->phases.item[index];
    t->line = line;
    t->weight = weight;
}

static bool is_same_burst(const struct log_phase *a, const struct log_phase *b)
{
    const uint64_t from = a->complaint->first.time;
    const uint64_t to = b->complaint->first.time;
    return a->life == b->life && to <= from + BURST_GAP && (from > a->life->ready || to <= a->life->ready);
}

static void lines_weigh(const struct search *s)
{
    size_t rank = 0;
    for (size_t i = 0; i < s->phases.count; i++) {
        const struct log_phase *p = &s->phases.item[i];
        const struct complaint *c = p->complaint;
        if (s->query.node && strcmp(s->query.node, p->life->source->node) != 0)
            continue;
        if (!i || !is_same_burst(p - 1, p))
            rank = 0;
        for (size_t k = 0; k < c->lines; k++)
            line_consider(s, i, &c->line[k], rank);
        line_consider(s, i, &c->series, rank);
        if (!is_routine(s->census_of[i], p, c->first.time))
            rank += c->level >= PROBLEM_ERROR && !c->words.is_symptom ? ERROR_RANK : 1;
    }
}

/* ---- the result ---- */

static int by_weight(const void *left, const void *right)
{
    const struct census *a = left;
    const struct census *b = right;
    if (!a->best || !b->best)
        return !a->best - !b->best;
    if (a->weight != b->weight)
        return b->weight - a->weight;
    if (a->line->at.time != b->line->at.time)
        return a->line->at.time > b->line->at.time ? 1 : -1;
    return (a->best > b->best) - (a->best < b->best);
}

/* A warning whose words suggest nothing, such as a line of statistics. */
static bool is_plain_warning(const struct complaint *c)
{
    return c->level == PROBLEM_WARNING && !c->words.is_symptom && !c->words.is_chatter && !c->words.is_specific &&
           !c->words.is_change;
}

/* A detail may be rarer than the warning that heads its burst. The head then takes the detail's place. */
static void head_raise(const struct search *s, struct census *detail)
{
    const struct log_phase *head = NULL;
    const struct complaint_line *first = detail->line;
    for (const struct log_phase *p = s->phases.item; p < s->phases.item + s->phases.count; p++) {
        const struct complaint *c = p->complaint;
        const bool may_be_head = c->level >= PROBLEM_WARNING && !c->words.is_symptom && !c->words.is_chatter;
        if (p->life != detail->best->life || p == detail->best || !may_be_head)
            continue;
        for (const struct complaint_line *l = c->line; l < c->line + c->lines; l++) {
            const bool is_earlier = l->at.process == first->at.process && l->at.sequence < first->at.sequence;
            if (is_earlier && l->at.time + DETAIL_GAP >= detail->line->at.time && is_wanted(s, c, l)) {
                head = p;
                first = l;
            }
        }
    }
    for (struct census *t = s->census; head && t < s->census + s->templates; t++) {
        if (!t->best || t->best->complaint->template.shape != head->complaint->template.shape)
            continue;
        if (t->weight > detail->weight || is_routine(t, head, first->at.time))
            return;
        t->best = head;
        t->line = first;
        t->weight = detail->weight;
        detail->weight = MIN(detail->weight, RARE_STRONG) - 1;
    }
}

static void heads_raise(const struct search *s)
{
    for (struct census *t = s->census; t < s->census + MIN(s->templates, DETAILS_MOST) && t->best; t++) {
        if (is_plain_warning(t->best->complaint) && !is_about_failure(s, t, t->best->complaint, t->line->raw))
            head_raise(s, t);
    }
}

static void describe(const struct search *s, const struct census *t, struct rare_line *out)
{
    const struct complaint *c = t->best->complaint;
    *out = (struct rare_line){.node = t->best->life->source->node,
                              .at = t->line->at,
                              .level = c->level,
                              .shape = c->template.shape,
                              .ending = c->template.ending,
                              .count = t->count,
                              .nodes = (size_t)__builtin_popcountll(t->nodes),
                              .peers = t->peers,
                              .is_routine = is_routine(t, t->best, t->line->at.time),
                              .is_at_edge = is_at_edge(t->best->life, t->line->at.time),
                              .is_symptom = c->words.is_symptom,
                              .is_about = is_about_failure(s, t, c, t->line->raw),
                              .weight = t->weight};
    log_compare_quote(s->complaints, c, t->line->raw, out->text, sizeof out->text);
}

size_t rare_lines_find(const struct complaints *all, struct rare_query query, struct rare_line *out, size_t most)
{
    if (!all)
        return 0;

    struct search s = {.complaints = all,
                       .query = query,
                       .census = xcalloc(all->count + 1, sizeof *s.census),
                       .census_of = xcalloc(all->count + 1, sizeof(struct census *)),
                       .family = xcalloc(all->count + 1, sizeof *s.family)};
    log_phases_find(&s.phases, all);
    census_take(&s);
    terms_find(&s);
    if (query.attempt) {
        log_terms_add(&s.attempted, query.attempt, false);
        s.attempted_changes = log_words_read(query.attempt).changes;
    }
    lines_weigh(&s);
    qsort(s.census, s.templates, sizeof *s.census, by_weight);
    heads_raise(&s);
    qsort(s.census, s.templates, sizeof *s.census, by_weight);

    size_t found = 0;
    for (; found < MIN(s.templates, most) && s.census[found].best; found++)
        describe(&s, &s.census[found], &out[found]);
    log_phases_fini(&s.phases);
    free(s.census);
    free((void *)s.census_of);
    free(s.family);
    return found;
}
