/* The stories of two runs side by side. Each column has its own clock, so a row pairs nothing.
 *
 *     A: good.drd                             B: bad.drd
 *     0.17 s  n1 leads term 1, commits 1-3    0.21 s  n0 leads term 1, commits 1
 *                                             0.48 s  n2@412.3 gets RequestVote ...
 *                                                     ^ T04, raft.go:121
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "cause/safety.h"
#include "doc/fold.h"
#include "steps/step_index.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/diff_screen.h"
#include "views/step_moment.h"

#define COLUMN (DIFF_SCREEN_COLUMNS / 2)
#define ROWS_LEAST 8
#define CHAPTER_COLUMNS 120

/* A column that is too long loses chapters of the later kinds first. */
enum chapter_kind { CHAPTER_RULE, CHAPTER_LEADER, CHAPTER_INCIDENT };

struct chapter {
    enum chapter_kind kind;
    uint64_t time; /* in ticks */
    size_t number;
    size_t distance; /* from the chapter of the failure */
    char *text;
};

struct story {
    const struct compared_run *run;
    bool *is_shown; /* by node */
    bool has_other_clusters;
    struct chapter *chapter;
    size_t chapters;
    char **row;
    size_t rows;
};

/* ---- the cluster ---- */

static void nodes_choose(const struct comparison *c, struct story story[2])
{
    size_t cluster[2];
    comparison_clusters(c, cluster);
    for (int side = 0; side < 2; side++) {
        const struct compared_run *r = story[side].run;
        story[side].is_shown = xcalloc(r->events.nodes, sizeof(bool));
        for (size_t i = 0; i < r->events.nodes; i++) {
            story[side].is_shown[i] = i == r->events.outside || compared_run_cluster(r, i) == cluster[side];
            story[side].has_other_clusters |= !story[side].is_shown[i] && r->events.node[i].term;
        }
    }
}

/* ---- chapters ---- */

static void chapter_add(struct story *s, enum chapter_kind kind, uint64_t time, char *text)
{
    const struct chapter chapter = {kind, time, s->chapters, .text = text_visible(text, strlen(text), CHAPTER_COLUMNS)};
    *ARRAY_ADD(s->chapter, s->chapters) = chapter;
    free(text);
}

/* A node's latest term as leader. */
struct reign {
    size_t chapter; /* + 1; 0: it does not lead */
    uint64_t term, first, last;
};

static void reign_end(struct story *s, struct reign *reign)
{
    if (reign->last) {
        char **text = &s->chapter[reign->chapter - 1].text, *old = *text;
        if (reign->last > reign->first)
            *text = xasprintf("%s, commits %" PRIu64 "-%" PRIu64, old, reign->first, reign->last);
        else
            *text = xasprintf("%s, commits %" PRIu64, old, reign->last);
        free(old);
    }
    *reign = (struct reign){0};
}

static void reign_follow(struct story *s, struct reign *reign, const struct diff_event *event)
{
    const bool is_new_term = event->kind == DIFF_TERM && event->term != reign->term;
    if (is_new_term || event->kind == DIFF_FOLLOWER || event->kind == DIFF_START || event->kind == DIFF_LEADER)
        reign_end(s, reign);
    if (event->kind == DIFF_LEADER) {
        chapter_add(s, CHAPTER_LEADER, event->time,
                    xasprintf("%s leads term %" PRIu64, diff_run_name(&s->run->events, event->node), event->term));
        *reign = (struct reign){s->chapters, .term = event->term};
    }
    if (event->kind == DIFF_COMMIT && reign->chapter) {
        reign->first = reign->first ?: event->index;
        reign->last = event->last;
    }
}

static void incident_add(struct story *s, const struct diff_event *event)
{
    const struct diff_run *r = &s->run->events;
    const char *node = diff_run_name(r, event->node);
    char words[STEP_TEXT_SIZE];
    if (event->kind == DIFF_START && event->index > 1) {
        chapter_add(s, CHAPTER_INCIDENT, event->time, xasprintf("%s restarts", node));
    } else if (event->kind == DIFF_TRUNCATE && !event->flags) {
        chapter_add(s, CHAPTER_INCIDENT, event->time,
                    xasprintf("%s deletes its log after %" PRIu64 "%s", node, event->index,
                              event->is_unseen ? " (inferred)" : ""));
    } else if (event->kind == DIFF_WRITE_FAILED || (event->kind == DIFF_FAULT && event->node == r->outside)) {
        diff_words(r, event, 0, 0, words, sizeof words);
        chapter_add(s, CHAPTER_INCIDENT, event->time,
                    event->node == r->outside ? xstrdup(words) : xasprintf("%s: %s", node, words));
    }
}

static void events_add(struct story *s)
{
    const struct diff_run *r = &s->run->events;
    struct reign *reign = xcalloc(r->nodes, sizeof *reign);
    for (size_t i = 0; i < r->events; i++) {
        if (i % DIFF_STRIDE == 0)
            diff_run_drop(r);
        if (!s->is_shown[r->event[i].node])
            continue;
        reign_follow(s, &reign[r->event[i].node], &r->event[i]);
        incident_add(s, &r->event[i]);
    }
    for (size_t i = 0; i < r->nodes; i++)
        reign_end(s, &reign[i]);
    free(reign);
}

static uint64_t witness_time(const struct story *s, const struct raft_witness *w)
{
    uint64_t time = s->run->conclusion->end; /* A redacted run has no streams. */
    stream_time(s->run->run.store, w->process, w->sequence, &time, NULL);
    return compared_run_since(s->run, time) / DIFF_TICK_NS;
}

static void rule_add(struct story *s, const struct step_view *view)
{
    const struct raft_break *b = view->cause;
    if (!b)
        return;

    struct step_at at = {b->at.process, b->at.part, .sequence = b->at.sequence};
    step_index_find(s->run->conclusion->verdict.steps, &b->at, &at);
    at.order = 0;                   /* The moment finds its own. */
    struct drd_error ignored = {0}; /* The story then lacks the step's words, or its line. */
    struct step_moment m;
    char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
    const bool has_step = step_moment_read(&m, view, &at, &ignored) && m.has_step;
    const uint64_t time = has_step ? compared_run_since(s->run, m.at.time) / DIFF_TICK_NS : witness_time(s, &b->at);
    chapter_add(s, CHAPTER_RULE, time,
                xasprintf("%s %s", step_name(&view->names, b->at.node, has_step ? &m.step.at : &at, name),
                          has_step ? step_text(&view->names, &m.step, text) : "breaks the rule"));
    step_moment_fini(&m);

    /* The stack of a system call does not show where the node decided. */
    struct verdict *v = &s->run->conclusion->verdict;
    verdict_source(v, s->run->run.store, NULL, &ignored);
    const struct replay_frame *f = &v->frame[verdict_frame_first(v)];
    const char *id = raft_classes[b->class].id;
    const bool has_line = v->frames && f->line && !verdict_site_words(v);
    chapter_add(s, CHAPTER_RULE, time,
                has_line ? xasprintf("^ %s, %s:%u", id, text_base_name(f->file), f->line) : xasprintf("^ %s", id));
}

/* ---- rows ---- */

static int by_time(const void *left, const void *right)
{
    const struct chapter *a = left, *b = right;
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    return a->number < b->number ? -1 : 1;
}

static int by_importance(const void *left, const void *right)
{
    const struct chapter *a = left, *b = right;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->distance != b->distance)
        return a->distance < b->distance ? -1 : 1;
    return by_time(a, b);
}

static void rows_clear(struct story *s)
{
    while (s->rows)
        free(s->row[--s->rows]);
}

static void rows_add(struct story *s, const struct chapter *c, bool has_time)
{
    char time[TEXT_MAX];
    const int width = snprintf(time, sizeof time, "%" PRIu64 ".%02" PRIu64 " s ", c->time / 10000, c->time / 100 % 100);
    for (const char *rest = c->text; *rest; has_time = false) {
        const size_t length = fold_row(rest, (size_t)(COLUMN - DIFF_SCREEN_GAP - width));
        *ARRAY_ADD(s->row, s->rows) = xasprintf("%-*s%.*s", width, has_time ? time : "", (int)length, rest);
        rest += length + strspn(rest + length, " ");
    }
}

/* Sorts the chapters that fit to the front, and returns their number. Those near the broken rule, or the end, stay. */
static size_t chapters_fit(struct story *s, size_t rows)
{
    size_t focus = 0, kept = 0;
    qsort(s->chapter, s->chapters, sizeof *s->chapter, by_time);
    while (focus < s->chapters && s->chapter[focus].kind != CHAPTER_RULE)
        focus++;
    for (size_t i = 0; i < s->chapters; i++)
        s->chapter[i].distance = MAX(i, focus) - MIN(i, focus);

    qsort(s->chapter, s->chapters, sizeof *s->chapter, by_importance);
    for (; kept < s->chapters; kept++) {
        rows_add(s, &s->chapter[kept], true);
        if (s->rows + (kept + 1 < s->chapters) > rows && s->chapter[kept].kind != CHAPTER_RULE)
            break;
    }
    rows_clear(s);
    qsort(s->chapter, kept, sizeof *s->chapter, by_time);
    return kept;
}

static void rows_make(struct story *s, size_t rows)
{
    const struct verdict *v = &s->run->conclusion->verdict;
    /* The table of logs has shown a violation of State Machine Safety already. */
    const bool names_property = v->finding && v->finding->property != RAFT_STATE_MACHINE_SAFETY;
    const size_t kept = s->chapters ? chapters_fit(s, rows - names_property) : 0;
    for (const struct chapter *c = s->chapter; kept && c < s->chapter + kept; c++)
        rows_add(s, c, c == s->chapter || c->kind != CHAPTER_RULE || c[-1].kind != CHAPTER_RULE);
    if (kept < s->chapters)
        *ARRAY_ADD(s->row, s->rows) = xasprintf("(drd log has %zu more of these)", s->chapters - kept);
    if (!s->chapters)
        *ARRAY_ADD(s->row, s->rows) = xstrdup("no leader was seen");
    if (names_property)
        *ARRAY_ADD(s->row, s->rows) =
            xasprintf("%s violated%s", raft_property_names[v->finding->property].name, verdict_doubts(v) ? "?" : "");
    if (s->has_other_clusters)
        *ARRAY_ADD(s->row, s->rows) = xstrdup("(other clusters are not shown)");
}

static void story_fini(struct story *s)
{
    for (size_t i = 0; i < s->chapters; i++)
        free(s->chapter[i].text);
    rows_clear(s);
    free(s->row);
    free(s->chapter);
    free(s->is_shown);
}

/* ---- both columns ---- */

static void row_print(const char *left, const char *right, FILE *out)
{
    fprintf(out, "%s%*s%s\n", left, *right ? COLUMN - (int)text_columns(left) : 0, "", right);
}

/* Wraps both cells. */
static void cells_print(char *const cell[2], FILE *out)
{
    const char *rest[2] = {cell[0], cell[1]};
    for (int indent = 0; *rest[0] || *rest[1]; indent = DIFF_SCREEN_GAP) {
        char *row[2];
        for (int side = 0; side < 2; side++) {
            const size_t length = fold_row(rest[side], (size_t)(COLUMN - DIFF_SCREEN_GAP - indent));
            row[side] = xasprintf("%*s%.*s", length ? indent : 0, "", (int)length, rest[side]);
            rest[side] += length + strspn(rest[side] + length, " ");
        }
        row_print(row[0], row[1], out);
        free(row[0]);
        free(row[1]);
    }
}

void diff_race_print(const struct diff_screen *s, FILE *out)
{
    const struct election_race *race = &s->comparison->race;
    if (!race->number)
        return;
    char *title = election_race_title(race);
    fprintf(out, "%sTIMERS%s %s\n", s->view->style.strong, s->view->style.plain, title);
    free(title);
    for (size_t row = 0; row < election_race_rows(race); row++) {
        char *cell[2];
        for (int side = 0; side < 2; side++) {
            char *text = election_race_cell(s->comparison, side, row);
            cell[side] = text_visible(text, strlen(text), CHAPTER_COLUMNS);
            free(text);
        }
        cells_print(cell, out);
        free(cell[0]);
        free(cell[1]);
    }
    fputc('\n', out);
}

/* A long path loses its folders. */
static void head_print(const struct diff_view *view, FILE *out)
{
    const size_t room = COLUMN - DIFF_SCREEN_GAP - strlen("A: ");
    char *head[2];
    for (int side = 0; side < 2; side++) {
        const char *run = view->name[side].run;
        run = text_columns(run) > room ? text_base_name(run) : run;
        char *visible = text_visible(run, strlen(run), room);
        head[side] = xasprintf("%c: %s", 'A' + side, visible);
        free(visible);
    }
    fprintf(out, "\n%s", view->style.strong);
    row_print(head[0], head[1], out);
    fputs(view->style.plain, out);
    free(head[0]);
    free(head[1]);
}

void diff_story_print(const struct diff_screen *s, size_t rows, FILE *out)
{
    const struct comparison *c = s->comparison;
    struct story story[2] = {{.run = &c->side[0]}, {.run = &c->side[1]}};
    nodes_choose(c, story);

    const size_t taken = 2; /* a blank row and the heading */
    for (int side = 0; side < 2; side++) {
        rule_add(&story[side], &s->steps[side]);
        events_add(&story[side]);
        rows_make(&story[side], s->view->lines ? MAX(rows, taken + ROWS_LEAST) - taken : SIZE_MAX);
    }
    head_print(s->view, out);
    for (size_t i = 0; i < MAX(story[0].rows, story[1].rows); i++)
        row_print(i < story[0].rows ? story[0].row[i] : "", i < story[1].rows ? story[1].row[i] : "", out);
    story_fini(&story[0]);
    story_fini(&story[1]);
}
