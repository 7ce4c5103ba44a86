#include "catch/target_log.h"

#include <string.h>

#include "autopsy/log_files.h"
#include "incident/exits.h"
#include "log/entry.h"
#include "log/life_ends.h"
#include "util/text.h"
#include "util/units.h"

#define ENTRY_TIME (100 * MILLISECOND) /* between two entries of a log that states no times */

/* ---- the failing line of a log ---- */

struct log {
    struct complaints complaints;
    struct log_entry entry;
    uint64_t lines, time;
    struct problem first;
};

static void line_see(void *context, const struct lines *lines, const char *whole)
{
    (void)lines;
    struct log *log = context;
    char room[LINES_LONGEST + 1];
    uint64_t time;
    struct problem problem;
    const char *line = log_file_line(whole, room, &time);
    if (!*line)
        return;
    if (!log->lines) /* A line that was pasted may be indented. */
        line += strspn(line, " \t");
    problem_read(line, &problem);
    if (!log->lines++)
        log->first = problem;
    if (problem.is_log)
        log->time = time ?: log->time + ENTRY_TIME;
    const struct log_entry_origin origin = {.at = {.sequence = log->lines, .time = log->time}};
    log_entry_feed(&log->entry, &log->complaints, line, &problem, origin);
}

static bool is_graver(const struct complaint *a, const struct complaint *b)
{
    if (a->words.is_symptom != b->words.is_symptom && a->level < PROBLEM_FATAL && b->level < PROBLEM_FATAL)
        return b->words.is_symptom;
    return a->level != b->level ? a->level > b->level : a->last.sequence > b->last.sequence;
}

/* A runtime may repeat the reason, as in "panic: REASON". That line does not depend on the logger's settings. */
static const char *death_entry(const struct node_life *life)
{
    for (const struct log_tail *later = life->tail; later < life->reason; later++) {
        const char *message = strstr(later->line->raw, ": ");
        const bool is_of_runtime = later->complaint->level == PROBLEM_FATAL && !later->complaint->is_log;
        if (is_of_runtime && message && log_has_words(life->reason->line->raw, message))
            return later->line->raw;
    }
    return life->reason->line->raw;
}

/* The reason for the server's death, or else the last of its gravest complaints. NULL: it has none. */
static const char *failing_entry(struct log *log)
{
    struct complaints *all = &log->complaints;
    struct node_life life = {.last = log->time};
    log_entry_end(&log->entry, all);
    complaints_add_source(all, (struct complaint_source){.node = ""});
    life_ends_find(all, &life);
    if (life.end == LIFE_FATAL)
        return death_entry(&life);

    const struct complaint *gravest = NULL;
    for (const struct complaint *c = all->item; c < all->item + all->count; c++) {
        if (c->level && c->lines && (!gravest || is_graver(c, gravest)))
            gravest = c;
    }
    return gravest ? gravest->line[gravest->lines - 1].raw : NULL;
}

bool target_log_read(const char *path, struct symptom *out, struct drd_error *e)
{
    struct log log = {0};
    const bool is_read =
        log_file_read(path, line_see, &log, &(bool){false}) || error_set_errno(e, DRD_EXIT_FATAL, "%s", path);
    const char *entry = failing_entry(&log);
    struct problem failing = {0};
    if (log.lines == 1)
        failing = log.first;
    else if (entry)
        problem_read(entry, &failing);
    complaints_fini(&log.complaints);
    if (!is_read)
        return false;

    *out = (struct symptom){0};
    text_copy(failing.message, out->text, sizeof out->text);
    char *last_blank = strrchr(out->text, ' ');
    if (last_blank && strlen(failing.message) + 1 == sizeof failing.message) /* Its last word may be cut. */
        *last_blank = '\0';
    const bool has_words = !log_has_words("", out->text);
    return has_words ||
           error_set(e, DRD_EXIT_FATAL, "%s: found no failing line; give --failed a file with only that line", path);
}

/* ---- that line in a run ---- */

/* JSON escapes the message, and may have its parts in another order. */
static bool has_line(const struct complaint *c, const char *wanted)
{
    for (const struct complaint_line *line = c->line; line < c->line + c->lines; line++) {
        struct problem problem;
        problem_read(line->raw, &problem);
        if (log_has_words(line->raw, wanted) || log_has_words(problem.message, wanted))
            return true;
    }
    return false;
}

static bool has_crashed(const struct incidents *all, const struct store_process *p)
{
    for (const struct node_exit *x = all->exit; p && x < all->exit + all->exits; x++) {
        if (text_is(x->process->node, p->node) && x->process->incarnation == p->incarnation)
            return true;
    }
    return false;
}

enum symptom_match target_log_match(const struct symptom *reported, const char *path, bool has_broken_promise)
{
    RUN_SCOPED *run = run_open(path, NULL);
    struct incidents *all = NULL;
    if (run)
        all = incidents_read(run, NULL, false, NULL);

    bool is_printed = false;
    const size_t count = all && all->complaints ? all->complaints->count : 0;
    for (size_t i = 0; i < count && !is_printed; i++) {
        const struct complaint *c = &all->complaints->item[i];
        const bool matters = has_broken_promise || complaint_lasts(c, all->end) ||
                             has_crashed(all, store_process_find(run->process, run->processes, c->source));
        is_printed = matters && has_line(c, reported->text);
    }
    incidents_free(all);
    return is_printed ? MATCH_SAME : MATCH_NONE;
}
