/* Each incident gets a score: what its kind usually means, how near it is to the failure, and whether the passing run
 * has it too. The best are chosen until the lines of a first screen are used up. */
#include "account/key_events.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "log/problem.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "util/units.h"

#define LINES_MOST 12   /* of the terminal, without the row of the failure */
#define LINE_COLUMNS 66 /* of text in a line, less what wrapping between words wastes */
#define WORTH_SHOWING 50
#define NEARNESS 15       /* the most that being near the failure adds */
#define KIND_REPEATED 7   /* what each chosen row takes from other rows of its kind */
#define SHAPE_REPEATED 25 /* the same for a symptom that was already chosen */

struct candidate {
    const struct incident *incident[INCIDENT_GROUP];
    size_t incidents;
    int score;
    bool is_decided;
};

struct ranking {
    const struct key_events_input *in;
    uint64_t begin, end;
    uint64_t first_start;  /* of any server */
    uint64_t first_action; /* the first fault or end */
    struct candidate *candidate;
    size_t candidates;
};

/* ---- the score of one incident ---- */

static bool has_listened(const struct incidents *all, const struct store_process *p)
{
    return incidents_next(all, NULL, INCIDENT_LISTEN, p->node) != NULL;
}

/* A named client starts and exits many times, and that is its job. */
static bool is_routine_restart(const struct incidents *all, const struct incident *start)
{
    const struct incident *last = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_END, start->process->node));) {
        if (i->until <= start->at.time)
            last = i;
    }
    return last && !last->signal && last->status == 0 && !has_listened(all, start->process);
}

static int score_start(const struct ranking *r, const struct incident *i)
{
    if (i->data != INCIDENT_DATA_KEPT)
        return 90;
    if (i->process->incarnation > 1)
        return is_routine_restart(r->in->failed, i) ? 0 : 82;
    return i->at.time > r->first_start + 3 * SECOND && has_listened(r->in->failed, i->process) ? 60 : 0;
}

static int score_end(const struct ranking *r, const struct incident *i)
{
    if (i->process->parent == 0) /* the command itself: the last row */
        return 0;
    if (i->signal)
        return 80;
    const bool is_server = has_listened(r->in->failed, i->process);
    if (i->status == 0)
        return is_server && !store_process_is_helper(i->process) ? 60 : 0;
    return 90;
}

/* Whether the row of a fault or an end already tells why the peer cannot be reached. */
static bool is_consequence(const struct ranking *r, const struct incident *i)
{
    const uint64_t time = i->last.time + SECOND / 10; /* a cut is recorded just after it takes effect */
    const struct incident *trouble = i->other ? incidents_trouble(r->in->failed, i->other->node, time) : NULL;
    if (!trouble && i->other)
        trouble = incidents_trouble(r->in->failed, i->other->node, i->at.time);
    if (trouble && (incident_is_down(trouble) || trouble->kind == INCIDENT_PAUSE))
        return true;
    return i->other && incidents_cut(r->in->failed, i->process->node, i->other->node, time, NULL);
}

static int score_failed_call(const struct ranking *r, const struct incident *i)
{
    const bool is_over = i->until != INCIDENT_NEVER;
    const bool persists = !is_over && i->count > 1 && i->last.time > i->at.time + SECOND / 2;
    if (i->call == SYS_bind)
        return is_over ? 40 : 88;
    if (i->call == SYS_connect && is_consequence(r, i))
        return persists && i->is_server ? 37 : 20;
    if (i->call == SYS_connect && persists)
        return i->is_server ? 66 : 48;
    if (i->call == SYS_connect)
        return is_over ? 10 : 32;
    if (i->error == EACCES || i->error == EPERM || i->error == ENOENT)
        return i->is_server ? 55 : 30;
    return i->is_server || i->call != SYS_flock ? 88 : 45;
}

static int score_slow_sync(const struct incident *i)
{
    if (i->duration >= SECOND)
        return 76;
    return i->duration >= SECOND / 2 ? 52 : 25;
}

/* Whether a server has logged this in its first seconds, and has outlived it. Such lines are about its configuration.
 */
static bool is_startup_noise(const struct ranking *r, const struct incident *line)
{
    for (size_t n = 0; n < r->in->failed->count; n++) {
        const struct incident *i = &r->in->failed->item[n];
        if (i->shape != line->shape || i->kind != INCIDENT_LOG_LINE || !i->is_server || i->process->incarnation > 1)
            continue;
        const uint64_t startup = i->process->start + 3 * SECOND;
        const bool has_outlived = !i->process->end || i->process->end > i->last.time + SECOND / 4;
        return i->last.time <= startup && has_outlived && i->at.time < r->first_action;
    }
    return false;
}

static bool names_damage(const char *text)
{
    static const char *const words[] = {"corrupt", "checksum", "crc",    "mismatch",
                                        "truncat", "no space", "quorum", NULL};
    return text_mentions_any(text, words);
}

/* Failed calls and lost connections have records of their own, which also name the peer. */
static bool names_broken_connection(const char *text)
{
    static const char *const words[] = {"connection refused", "connection reset",  "broken pipe", "EOF",
                                        "lost the TCP",       "connection closed", NULL};
    return text_mentions_any(text, words);
}

/* The same message is often written twice: by the logger, and then by the panic. */
static bool is_repeated_as_fatal(const struct ranking *r, const struct incident *line)
{
    for (const struct incident *i = line;
         (i = incidents_next(r->in->failed, i, INCIDENT_LOG_LINE, line->process->node));) {
        if (i->at.time > line->at.time + SECOND)
            break;
        if (i->severity == INCIDENT_FATAL && strstr(i->text, line->text))
            return true;
    }
    return false;
}

static int score_log_line(const struct ranking *r, const struct incident *i)
{
    static const int by_severity[] = {
        [INCIDENT_SUSPECT] = 38, [INCIDENT_WARNING] = 42, [INCIDENT_ERROR] = 52, [INCIDENT_FATAL] = 60};
    const struct flow_at *message = &r->in->message;
    const bool is_quoted = i->at.process == message->process && i->last.sequence >= message->sequence;
    if ((is_quoted && !i->is_server && i->count == 1) || is_repeated_as_fatal(r, i))
        return 0;

    const struct incident *end = incidents_end_of(r->in->failed, i->process);
    if (end && !end->signal && end->status != 0 && incidents_last_error(r->in->failed, end->process) == i)
        return 95;
    const bool is_shutting_down = end && end->signal && i->at.time >= end->at.time;
    if (is_shutting_down || (end && problem_is_farewell(i->text)))
        return 0;

    int score = by_severity[i->severity];
    if (!i->is_server && score < by_severity[INCIDENT_WARNING]) /* a test logs little, and without levels */
        score = by_severity[INCIDENT_WARNING] + 3;
    score += names_damage(i->text) ? 14 : 0;
    score += i->count > 2 && i->last.time + 2 * SECOND >= r->end ? 12 : 0; /* it goes on until the failure */
    if (i->is_server && names_broken_connection(i->text) && i->at.time >= r->first_action)
        score -= 22;
    if (is_startup_noise(r, i))
        score -= names_damage(i->text) ? 10 : 30;
    return score;
}

/* Removing the files of a server that never runs again is cleaning up. */
static int score_file_change(const struct ranking *r, const struct incident *i)
{
    const struct incident *down = incidents_trouble(r->in->failed, i->process->node, i->at.time);
    const bool is_cleanup = down && incident_is_down(down) && down->until == INCIDENT_NEVER;
    return is_cleanup && !store_process_is_helper(i->process) ? 0 : 84;
}

static int score_kind(const struct ranking *r, const struct incident *i)
{
    switch (i->kind) {
    case INCIDENT_START: return score_start(r, i);
    case INCIDENT_END: return score_end(r, i);
    case INCIDENT_PAUSE: return 80;
    case INCIDENT_FAULT: return i->fault == FAULT_HEAL ? 0 : 80;
    case INCIDENT_CALL_FAILED: return score_failed_call(r, i);
    case INCIDENT_SLOW_SYNC: return score_slow_sync(i);
    case INCIDENT_CONNECTION_LOST: return is_consequence(r, i) ? 20 : 38;
    case INCIDENT_HTTP_ERROR:
        return (i->other_is_server ? 44 : 34) + (i->count > 2 ? 14 : 0) + (i->status >= 500 ? 6 : 0);
    case INCIDENT_LOG_LINE: return score_log_line(r, i);
    case INCIDENT_FILE_UNSYNCED: return 84;
    default: return incident_is_file_change(i) ? score_file_change(r, i) : 0;
    }
}

static size_t count_shape(const struct incidents *all, uint64_t shape)
{
    size_t count = 0;
    for (size_t n = 0; n < all->count; n++)
        count += all->item[n].shape == shape ? all->item[n].count : 0;
    return count;
}

/* A kill that the passing run has too is still part of the story. A warning that it has too is not, unless the failed
 * run has far more of them. */
static int score_novelty(const struct ranking *r, const struct incident *i)
{
    if (!r->in->passed)
        return 0;
    const size_t passed = count_shape(r->in->passed, i->shape);
    if (!passed)
        return 12;
    if (incident_is_external(i))
        return -8;
    return i->count > 5 * passed ? 0 : -35;
}

static int score(const struct ranking *r, const struct incident *i)
{
    const int base = score_kind(r, i);
    if (!base)
        return 0;

    uint64_t last = i->last.time > i->at.time ? i->last.time : i->at.time;
    if (i->kind == INCIDENT_FAULT || i->kind == INCIDENT_PAUSE)
        last = i->until;
    const uint64_t span = r->end - r->begin + 1, distance = last < r->end ? r->end - last : 0;
    const int nearness = distance < span ? NEARNESS - (int)((double)NEARNESS * (double)distance / (double)span) : 0;
    return base + nearness + score_novelty(r, i);
}

/* ---- groups ---- */

static bool is_same_peer(const struct incident *a, const struct incident *b)
{
    if (!a->other || !b->other)
        return a->other == b->other;
    return !strcmp(incident_actor(a->other, a->other_is_server), incident_actor(b->other, b->other_is_server));
}

/* Whether one sentence is true of both. */
static bool belongs_to(const struct candidate *c, const struct incident *i)
{
    const struct incident *first = c->incident[0];
    if (i->shape != first->shape || c->incidents == INCIDENT_GROUP || i->is_server != first->is_server)
        return false;
    if (i->kind == INCIDENT_FAULT || i->kind == INCIDENT_SLOW_SYNC || !is_same_peer(first, i))
        return false;
    if (i->kind == INCIDENT_CALL_FAILED && strcmp(i->text, first->text) != 0)
        return false;
    if (i->kind == INCIDENT_LOG_LINE || i->kind == INCIDENT_HTTP_ERROR || i->kind == INCIDENT_CALL_FAILED)
        return i->at.time <= c->incident[c->incidents - 1]->last.time + 7 * SECOND;

    for (size_t n = 0; n < c->incidents; n++) {
        if (!strcmp(c->incident[n]->process->node, i->process->node))
            return false;
    }
    return i->at.time <= first->at.time + SECOND / 4 && (i->kind != INCIDENT_PAUSE || i->until == first->until);
}

static void add_candidate(struct ranking *r, const struct incident *i, int points)
{
    struct candidate *c = NULL;
    for (size_t n = r->candidates; n-- > 0 && !c;) {
        if (belongs_to(&r->candidate[n], i))
            c = &r->candidate[n];
    }
    if (!c) {
        c = ARRAY_ADD(r->candidate, r->candidates);
        *c = (struct candidate){.incidents = 0};
    }
    c->incident[c->incidents++] = i;
    if (points > c->score)
        c->score = points;
    c->score += c->incidents > 1; /* the row that covers more nodes wins a tie */
}

/* ---- the choice ---- */

static struct candidate *take_best(struct ranking *r)
{
    struct candidate *best = NULL;
    for (struct candidate *c = r->candidate; c < r->candidate + r->candidates; c++) {
        if (!c->is_decided && c->score >= WORTH_SHOWING && (!best || c->score >= best->score))
            best = c;
    }
    if (best)
        best->is_decided = true;
    return best;
}

static void discount_similar(struct ranking *r, const struct incident *chosen)
{
    const bool is_action = incident_is_external(chosen) || chosen->kind == INCIDENT_END;
    for (struct candidate *c = r->candidate; c < r->candidate + r->candidates; c++) {
        const struct incident *i = c->incident[0];
        if (i->kind != chosen->kind)
            continue;
        if (is_action)
            c->score -= 1;
        else
            c->score -= i->shape == chosen->shape ? SHAPE_REPEATED : KIND_REPEATED;
    }
}

static void make_row(const struct ranking *r, const struct candidate *c, struct key_event *row)
{
    const struct incident *first = c->incident[0];
    const struct flow_at *at = first->kind == INCIDENT_SLOW_SYNC ? &first->longest : &first->at;
    const struct store_process *p = store_process_find(r->in->process, r->in->processes, at->process);
    *row = (struct key_event){.incidents = c->incidents, .time = at->time};
    if (first->kind == INCIDENT_SLOW_SYNC)
        row->time -= first->duration;
    memcpy((void *)row->incident, c->incident, sizeof row->incident);
    if (p)
        event_name(p, at->sequence, row->event, sizeof row->event);
    incident_group_words(row->incident, row->incidents, row->text, sizeof row->text);
}

static int by_time(const void *left, const void *right)
{
    const struct key_event *a = left, *b = right;
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    return NUMBER_ORDER(a->incident[0], b->incident[0]);
}

static void choose_rows(struct ranking *r, struct key_events *out)
{
    size_t lines = 0;
    for (const struct candidate *c; (c = take_best(r));) {
        struct key_event *row = &out->row[out->rows];
        size_t needed = LINES_MOST + 1;
        if (out->rows + 1 < KEY_EVENTS_MOST && lines < LINES_MOST) {
            make_row(r, c, row);
            needed = text_columns(row->text) / LINE_COLUMNS + 1;
        }
        if (lines + needed > LINES_MOST) {
            out->left_out += incident_is_external(c->incident[0]);
            continue;
        }
        lines += needed;
        out->rows++;
        discount_similar(r, c->incident[0]);
    }
    qsort(out->row, out->rows, sizeof *out->row, by_time);
}

void key_events_choose(struct key_events *out, const struct key_events_input *in)
{
    const struct incident *start = incidents_next(in->failed, NULL, INCIDENT_START, NULL);
    struct ranking r = {.in = in, .begin = store_processes_begin(in->process, in->processes), .end = in->failed->end};
    r.first_start = start ? start->at.time : r.begin;
    r.first_action = INCIDENT_NEVER;
    for (size_t n = in->failed->count; n-- > 0;) {
        if (in->failed->item[n].kind >= INCIDENT_END && in->failed->item[n].kind <= INCIDENT_FAULT)
            r.first_action = in->failed->item[n].at.time;
    }

    out->rows = out->left_out = 0;
    for (size_t n = 0; n < in->failed->count; n++) {
        const int points = score(&r, &in->failed->item[n]);
        if (points >= WORTH_SHOWING - NEARNESS)
            add_candidate(&r, &in->failed->item[n], points);
    }
    choose_rows(&r, out);
    free(r.candidate);

    if (out->rows && in->end)
        out->row[out->rows++] = *in->end;
    for (size_t n = 0; n < out->rows; n++)
        out->row[n].time = out->row[n].time > r.begin ? out->row[n].time - r.begin : 0;
}

/* ---- output ---- */

static void put_nodes(const struct key_event *row, struct json_writer *j)
{
    jw_put_array(j, "nodes");
    for (size_t n = 0; n < row->incidents; n++) {
        const struct incident *i = row->incident[n];
        const char *names = i->text;
        bool is_new = i->process != NULL;
        for (size_t before = 0; before < n && is_new; before++)
            is_new = strcmp(row->incident[before]->process->node, i->process->node) != 0;
        if (is_new)
            jw_string(j, i->process->node);
        for (char name[FAULT_NAME]; !i->process && fault_next_name(&names, name, sizeof name);)
            jw_string(j, name);
    }
    jw_end(j);
}

void key_events_json(const struct key_events *k, struct json_writer *j)
{
    jw_array(j);
    for (const struct key_event *row = k->row; row < k->row + k->rows; row++) {
        uint64_t count = !row->incidents;
        for (size_t n = 0; n < row->incidents; n++)
            count += row->incident[n]->count;

        jw_object(j);
        jw_put_uint(j, "time_ns", row->time);
        jw_put_string(j, "kind", row->incidents ? incident_kind_names[row->incident[0]->kind] : "failure");
        put_nodes(row, j);
        jw_put_text(j, "event", row->event);
        jw_put_uint(j, "count", count);
        jw_put_string(j, "text", row->text);
        jw_end(j);
    }
    jw_end(j);
}
