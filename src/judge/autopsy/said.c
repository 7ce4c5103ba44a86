#include "autopsy/node_logs.h"

#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "log/compare.h"
#include "log/digest.h"
#include "log/phases.h"
#include "log/rare_lines.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define COMPLAINTS_MOST 5
#define RARE_MOST 3
#define RARE_ASKED 32  /* some of them repeat another line, or are part of the last shutdown */
#define ALARM_BONUS 14 /* too little to make a plain warning worth a line */
#define STOP_GAP (5 * SECOND)
#define MOMENTS_MOST (2 * AUTOPSY_NODES_MAX + 4)

/* One template, from all nodes. */
struct topic {
    uint64_t nodes, count;
};

struct said {
    struct autopsy *autopsy;
    const struct node_logs *logs;
    struct log_phases phases;
    const struct log_life *latest[AUTOPSY_NODES_MAX]; /* NULL: the node has no log */
    uint64_t end;                                     /* when the cluster was stopped for good, or else the last line */
    struct map topics;                                /* by shape */
    struct log_template shown[COMPLAINTS_MOST + RARE_MOST];
    size_t count;
};

static size_t node_of(const struct said *s, const struct complaint_place *at)
{
    return s->logs->file[at->process].node;
}

static bool is_shown(const struct said *s, uint64_t shape, uint64_t ending)
{
    if (map_get(&s->logs->quoted, shape))
        return true;
    for (size_t i = 0; i < s->count; i++) {
        if (s->shown[i].shape == shape || s->shown[i].ending == ending)
            return true;
    }
    return false;
}

/* ---- the end of the logs ---- */

/* An operator stops one node after another. */
static void end_find(struct said *s)
{
    for (const struct log_phase *p = s->phases.item; p < s->phases.item + s->phases.count; p++) {
        const struct log_life **latest = &s->latest[node_of(s, &p->complaint->first)];
        if (!*latest || p->life->last >= (*latest)->last)
            *latest = p->life;
        s->end = MAX(s->end, p->life->last + 1);
    }
    for (size_t round = 0; round < s->autopsy->disks; round++) {
        for (size_t i = 0; i < s->autopsy->disks; i++) {
            if (s->latest[i] && s->latest[i]->last + STOP_GAP >= s->end)
                s->end = MIN(s->end, s->latest[i]->stop);
        }
    }
}

/* Servers complain about their own shutdown, and about that of their peers. */
static bool is_of_teardown(const struct said *s, const struct complaint_place *at, enum problem_level level)
{
    return at->time >= s->end && s->latest[node_of(s, at)]->stop != LOG_PHASE_NEVER && level < PROBLEM_FATAL;
}

/* ---- complaints ---- */

static bool is_complaint(const struct said *s, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    const bool is_of_shutdown =
        c->is_of_shutdown ? c->level < PROBLEM_FATAL : c->first.time > p->life->stop && c->words.is_symptom;
    return c->complains && !is_of_shutdown && !is_of_teardown(s, &c->first, c->level);
}

static void topics_count(struct said *s)
{
    for (const struct log_phase *p = s->phases.item; p < s->phases.item + s->phases.count; p++) {
        const struct complaint *c = p->complaint;
        if (!is_complaint(s, p))
            continue;
        struct topic *t = map_get(&s->topics, c->template.shape);
        if (!t)
            map_put(&s->topics, c->template.shape, t = xcalloc(1, sizeof *t));
        t->nodes |= NODE(node_of(s, &c->first));
        t->count += c->count;
    }
}

/* Logs span many starts and stops, so a single warning means little unless it is alarming. A node with a bad log
 * matters most. */
static int weigh(const struct said *s, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    const bool is_alarming = log_phase_is_alarming(p);
    const struct topic *t = map_get(&s->topics, c->template.shape);
    const uint64_t explained = s->autopsy->explained;
    struct complaint per_node = *c;
    per_node.count = MAX(c->count, t->count / (uint64_t)__builtin_popcountll(t->nodes));
    if (per_node.count < COMPLAINT_REPEATS && c->level < PROBLEM_ERROR && !is_alarming)
        return 0;
    const int weight =
        complaint_weight(&per_node) + (complaint_lasts(c, s->end) ? 10 : 0) + (is_alarming ? ALARM_BONUS : 0);
    if (explained & t->nodes)
        return weight + (t->nodes & ~explained ? 0 : 10);
    return weight - (explained ? 20 : 0);
}

static const struct complaint *best_find(const struct said *s)
{
    const struct complaint *best = NULL;
    int most = COMPLAINT_WORTH - 1;
    for (const struct log_phase *p = s->phases.item; p < s->phases.item + s->phases.count; p++) {
        const struct complaint *c = p->complaint;
        const int weight = is_complaint(s, p) && !is_shown(s, c->template.shape, c->template.ending) ? weigh(s, p) : 0;
        if (weight > most) {
            best = c;
            most = weight;
        }
    }
    return best;
}

const char *say_log_time(struct autopsy *a, const struct node_logs *logs, const char *word,
                         const struct complaint_place *at)
{
    if (!logs->file[at->process].has_times)
        return "";
    struct tm parts;
    char text[TEXT_MAX];
    const time_t seconds = (time_t)(at->time / SECOND);
    const bool is_last_day = at->time / SECOND / 86400 == logs->end / SECOND / 86400;
    gmtime_r(&seconds, &parts);
    strftime(text, sizeof text, is_last_day ? "%H:%M:%S" : "%b %d %H:%M:%S", &parts);
    return say(a, " %s %s", word, text);
}

static void line_report(struct said *s, enum finding_kind kind, const struct complaint_place *at, const char *text,
                        struct topic t, const char *remark)
{
    struct autopsy *a = s->autopsy;
    char number[TEXT_MAX];
    const char *file = s->logs->file[at->process].name;
    const char *times = t.count > 1 ? say(a, " %s times", text_count(t.count, number, sizeof number))
                        : t.count   ? " once"
                                    : "";
    finding_add(a, (struct finding){.kind = kind, .node = node_of(s, at), .file = file},
                "%s logged \"%s\"%s%s, in %s%s.", say_nodes(a, t.nodes), text, times,
                say_log_time(a, s->logs, t.count > 1 ? "since" : "at", at), file, remark);
}

/* Names the node whose values a quote has, if other nodes logged the template with other values. */
static const char *say_values(const struct said *s, const struct complaint *c, const struct complaint_line *line,
                              uint64_t nodes)
{
    const size_t node = node_of(s, &line->at);
    if (nodes == NODE(node) || !log_compare_nodes_differ(&s->logs->complaints, c, line->raw))
        return "";
    return say(s->autopsy, " (values from %s)", s->autopsy->disk[node].name);
}

static void complaints_report(struct said *s)
{
    char text[COMPLAINT_TEXT];
    for (const struct complaint *c; s->count < COMPLAINTS_MOST && (c = best_find(s));) {
        s->shown[s->count++] = c->template;
        const struct topic *t = map_get(&s->topics, c->template.shape);
        log_compare_quote(&s->logs->complaints, c, c->line->raw, text, sizeof text);
        line_report(s, FINDING_SAID, &c->line->at, text, *t, say_values(s, c, c->line, t->nodes));
    }
}

/* ---- rare lines ---- */

/* When the complaints began that last to the end. 0: there are none. */
static uint64_t onset_find(const struct said *s)
{
    uint64_t onset = 0;
    for (const struct log_phase *p = s->phases.item; p < s->phases.item + s->phases.count; p++) {
        const struct complaint *c = p->complaint;
        const bool is_trouble = c->level >= PROBLEM_WARNING || c->words.is_symptom;
        if (!is_trouble || c->series_count < COMPLAINT_REPEATS || !complaint_lasts(c, s->end))
            continue;
        const uint64_t from = complaint_series(c)->at.time;
        if (from + SECOND < s->end && (!onset || from < onset))
            onset = from;
    }
    return onset;
}

/* The onset, the first difference, and the end and the last restart of each node. */
static size_t moments_find(const struct said *s, uint64_t onset, uint64_t out[MOMENTS_MOST])
{
    size_t count = 0;
    if (onset)
        out[count++] = onset;
    if (s->logs->difference)
        out[count++] = s->logs->difference;
    for (size_t i = 0; i < s->autopsy->disks; i++) {
        const struct log_life *life = s->latest[i];
        if (!life)
            continue;
        out[count++] = MIN(MIN(life->stop, life->last), s->end);
        if (life > s->phases.life && life[-1].source->node_number == life->source->node_number)
            out[count++] = life->first;
    }
    return count;
}

/* A banner has no time of its own, so it counts as the end of the life before it. */
static bool is_in_banner(const struct said *s, const struct rare_line *l)
{
    for (const struct node_life *life = s->logs->life; life + 1 < s->logs->life + s->logs->lives; life++) {
        if (life->node == node_of(s, &l->at) && life[1].node == life->node && life->last == l->at.time)
            return true;
    }
    return false;
}

/* All peers print the line when they start or stop, or it is harmless and a finding quotes that restart already. */
static bool is_edge_noise(const struct said *s, const struct rare_line *l)
{
    const bool is_common = l->peers > 1 && l->nodes == l->peers && l->level < PROBLEM_ERROR;
    if (is_common)
        return l->is_at_edge || is_in_banner(s, l);
    return l->is_at_edge && l->level == PROBLEM_NONE && s->logs->quoted.count;
}

static void rare_lines_report(struct said *s)
{
    uint64_t moment[MOMENTS_MOST];
    const uint64_t onset = onset_find(s);
    const size_t moments = moments_find(s, onset, moment);
    if (!moments)
        return;

    const struct rare_query query = {
        .until = UINT64_MAX, .moment = moment[0], .other_moment = moment + 1, .other_moments = moments - 1};
    struct rare_line *line = xcalloc(RARE_ASKED, sizeof *line);
    const size_t found = rare_lines_find(&s->logs->complaints, query, line, RARE_ASKED);
    const bool has_trouble = onset || autopsy_has_problem(s->autopsy);
    const size_t most = s->count + RARE_MOST;
    for (struct rare_line *l = line; l < line + found && l->weight >= RARE_WORTH && s->count < most; l++) {
        const bool is_usual_restart = !has_trouble && l->is_at_edge && l->weight < RARE_STRONG;
        if (is_usual_restart || is_edge_noise(s, l) || is_shown(s, l->shape, l->ending) ||
            is_of_teardown(s, &l->at, l->level))
            continue;
        s->shown[s->count++] = (struct log_template){.shape = l->shape, .ending = l->ending};
        line_report(s, FINDING_SAID, &l->at, l->text, (struct topic){NODE(node_of(s, &l->at)), l->count == 1}, "");
    }
    free(line);
}

/* ---- all other warnings ---- */

static bool is_other_warning(const void *context, const struct complaint *c)
{
    const struct said *s = context;
    for (size_t i = 0; i < s->count; i++) {
        if (s->shown[i].shape == c->template.shape)
            return false;
    }
    return !map_get(&s->logs->quoted, c->template.shape) && !is_of_teardown(s, &c->first, c->level);
}

static void warnings_report(struct said *s)
{
    struct autopsy *a = s->autopsy;
    char text[LOG_DIGEST_QUOTE];
    const struct log_digest digest = log_digest_make(&s->logs->complaints, is_other_warning, s);
    for (const struct log_digest_item *w = digest.item; w < digest.item + digest.count; w++) {
        struct topic t = {.count = w->count};
        for (size_t i = 0; i < a->disks; i++) {
            for (size_t k = 0; k < w->nodes; k++)
                t.nodes |= strcmp(a->disk[i].name, w->node[k]) ? 0 : NODE(i);
        }
        log_compare_quote(&s->logs->complaints, w->complaint, w->line->raw, text, sizeof text);
        const char *remark = say(a, "%s%s", say_values(s, w->complaint, w->line, t.nodes),
                                 w->lasts ? ". The line repeats until the log ends" : "");
        line_report(s, w < digest.item + digest.chosen ? FINDING_WARNING : FINDING_MORE_WARNING, &w->line->at, text, t,
                    remark);
    }
    if (digest.total > digest.count)
        finding_add(a, (struct finding){.kind = FINDING_MORE_WARNING, .node = node_of(s, &digest.item->line->at)},
                    "DRD did not keep %zu further warnings. Search the logs for them.", digest.total - digest.count);
    free(digest.item);
}

void said_report(struct autopsy *a, const struct node_logs *logs)
{
    struct said s = {.autopsy = a, .logs = logs};
    log_phases_find(&s.phases, &logs->complaints);
    end_find(&s);
    topics_count(&s);
    complaints_report(&s);
    rare_lines_report(&s);
    warnings_report(&s);
    map_free(&s.topics);
    log_phases_fini(&s.phases);
}
