/* Reports what the logs show of the servers' lives: fatal errors, crash loops, and restarts without a shutdown. */
#include "autopsy/node_logs.h"

#include <stdlib.h>
#include <sys/param.h>

#include "log/compare.h"
#include "log/digest.h"
#include "util/units.h"

#define MESSAGE_LONGEST 320
#define QUOTE_LONGEST 320
#define STALE_SECONDS 60 /* Another log that goes on for so long shows that the server ran again. */
#define SHORT_LIFE (60 * SECOND)
#define LOOP_STARTS 4
#define ENDS_SHOWN 3 /* of one log */
#define RARE_SHOWN 2
#define LAST_LINES 3
#define LAST_WITHIN SECOND
#define RARE_WITHIN (5 * SECOND)

/* The life before this one in the same log, or NULL. */
static const struct node_life *life_before(const struct node_logs *logs, const struct node_life *life)
{
    const bool has_one = life > logs->life && life[-1].node == life->node && life[-1].series == life->series;
    return has_one ? life - 1 : NULL;
}

static bool is_latest(const struct node_logs *logs, const struct node_life *life)
{
    return life + 1 == logs->life + logs->lives || !life_before(logs, life + 1);
}

static bool has_times(const struct node_logs *logs, const struct node_life *life)
{
    return life->tails && logs->file[life->tail->line->at.process].has_times;
}

static bool is_stale(const struct node_logs *logs, const struct node_life *life)
{
    for (const struct node_life *other = logs->life; other < logs->life + logs->lives; other++) {
        if (other->node != life->node || other->series == life->series || !other->tails)
            continue;
        const bool are_timed = has_times(logs, life) && has_times(logs, other);
        if (are_timed ? other->last > life->last + STALE_SECONDS * SECOND
                      : other->written > life->written + STALE_SECONDS)
            return true;
    }
    return false;
}

static bool end_alike(const struct node_life *x, const struct node_life *y)
{
    return x->reason && y->reason && x->reason->complaint->template.shape == y->reason->complaint->template.shape;
}

/* The first of the consecutive lives that ended as this one did. */
static const struct node_life *streak_first(const struct node_logs *logs, const struct node_life *life)
{
    for (const struct node_life *before; (before = life_before(logs, life)) && end_alike(life, before);)
        life = before;
    return life;
}

static const char *say_quote(struct autopsy *a, struct node_logs *logs, const struct log_tail *entry, size_t most)
{
    char text[MESSAGE_LONGEST];
    log_compare_quote(&logs->complaints, entry->complaint, entry->line->raw, text, most);
    if (entry->complaint->count == 1) /* SAID still counts a line that repeats. */
        map_put(&logs->quoted, entry->complaint->template.shape, logs);
    return say(a, "%s", text);
}

/* ---- the last exit ---- */

static void exit_take(struct autopsy *a, struct node_logs *logs, const struct node_life *life)
{
    const struct node_life *first = streak_first(logs, life);
    const struct complaint_place *at = &life->reason->line->at;
    struct disk_exit *e = &a->disk[life->node].exit;
    *e = (struct disk_exit){.message = say_quote(a, logs, life->reason, MESSAGE_LONGEST),
                            .errors = "",
                            .shape = life->reason->complaint->template.shape,
                            .count = (size_t)(life - first) + 1,
                            .file = logs->file[at->process].name};
    e->place =
        say(a, "%s, in %s", say_log_time(a, logs, e->count > 1 ? "since" : "at", &first->reason->line->at), e->file);
    for (const struct log_tail *entry = life->reason + 1; entry-- > life->tail;) {
        if (entry->complaint->level < PROBLEM_ERROR && entry != life->reason)
            continue;
        e->errors = say(a, "%s%s\n", e->errors, entry->line->raw);
        map_put(&logs->quoted, entry->complaint->template.shape, logs);
    }
}

/* An error that is not fatal by its level counts if it ends the log at two starts. */
void exits_take(struct autopsy *a, struct node_logs *logs)
{
    for (const struct node_life *life = logs->life; life < logs->life + logs->lives; life++) {
        const struct disk *d = &a->disk[life->node];
        if (!life->reason || !is_latest(logs, life) || d->is_running || d->exit.message || is_stale(logs, life))
            continue;
        if (life->end == LIFE_FATAL || (life->is_certain && streak_first(logs, life) < life))
            exit_take(a, logs, life);
    }
}

static void exits_report(struct autopsy *a)
{
    uint64_t left = 0;
    for (size_t i = 0; i < a->disks; i++)
        left |= a->disk[i].exit.message && !a->disk[i].exit.is_reported ? NODE(i) : 0;
    EACH_NODE (i, left) {
        const struct disk_exit *e = &a->disk[i].exit;
        struct finding f = {.kind = e->count > 1 ? FINDING_CRASH_LOOP : FINDING_FATAL, .node = i, .file = e->file};
        EACH_NODE (k, left & ~NODE(i))
            f.others |= a->disk[k].exit.shape == e->shape ? NODE(k) : 0;
        left &= ~f.others;

        const char *entry = say_printed_entry(a, &a->disk[i], &f);
        const char *others = f.others
                                 ? say(a, " The %s of %s %s with that error too.", say_verb(f.others, "log", "logs"),
                                       say_nodes(a, f.others), say_verb(f.others, "ends", "end"))
                                 : "";
        if (e->count > 1)
            finding_add(a, f, "%s failed after each of its last %zu starts with \"%s\"%s.%s%s", a->disk[i].name,
                        e->count, e->message, e->place, entry, others);
        else
            finding_add(a, f, "The log of %s ends with the fatal error \"%s\"%s.%s%s", a->disk[i].name, e->message,
                        e->place, entry, others);
    }
}

/* ---- restarts ---- */

/* Quotes the first unusual lines of a period. "" if there are none. */
static const char *say_rare(struct autopsy *a, struct node_logs *logs, const char *node, uint64_t from, uint64_t until)
{
    const struct log_digest d = log_digest_make(&logs->complaints, node, from, until);
    const char *text = "";
    size_t count = 0;
    for (const struct log_row *row = d.row; row < d.row + d.count && count < RARE_SHOWN; row++) {
        const bool is_rare = row->is_shown && row->kind <= LOG_ROW_RARE && row->complaint->count < COMPLAINT_REPEATS;
        if (!is_rare || map_get(&logs->quoted, row->complaint->template.shape))
            continue;
        const char *quote = say_quote(a, logs, &(struct log_tail){row->complaint, row->line}, QUOTE_LONGEST);
        text = say(a, "%s%s\"%s\"", text, count ? " and " : "", quote);
        count++;
    }
    free(d.row);
    return text;
}

/* Some servers, such as ZooKeeper, log nothing on a stop signal, but mention a shutdown when a role ends. */
static bool are_signals_logged(const struct node_logs *logs, uint64_t series)
{
    for (const struct node_life *life = logs->life; life < logs->life + logs->lives; life++) {
        if (life->series == series && life->is_signalled)
            return true;
    }
    return false;
}

/* Skips lines that no logger wrote, such as the banner of the next life. NULL: there are no others. */
static const struct log_tail *logged_from(const struct node_life *life, const struct log_tail *entry)
{
    while (entry < life->tail + life->tails && !entry->complaint->is_log)
        entry++;
    return entry < life->tail + life->tails ? entry : NULL;
}

/* Quotes a few consecutive lines that end with `last`, as tail would. */
static const char *say_last(struct autopsy *a, struct node_logs *logs, const struct node_life *life,
                            const struct log_tail *last)
{
    const char *text = "";
    size_t count = 0;
    for (const struct log_tail *entry = last; entry < life->tail + life->tails && count < LAST_LINES; entry++) {
        if (entry->line->at.time + LAST_WITHIN < last->line->at.time)
            break;
        if (entry != last && (!entry->complaint->is_log || entry->complaint == entry[-1].complaint))
            continue;
        text = say(a, "\"%s\"%s%s", say_quote(a, logs, entry, QUOTE_LONGEST),
                   !count       ? ""
                   : count == 1 ? " and "
                                : ", ",
                   text);
        count++;
    }
    return text;
}

static void restart_report(struct autopsy *a, struct node_logs *logs, const struct node_life *life)
{
    const struct node_life *next = life + 1;
    const char *name = a->disk[life->node].name;
    const struct log_tail *last = logged_from(life, life->tail);
    if (!last)
        return;

    const struct complaint_place *end = &last->line->at;
    const struct complaint_place start = {end->process, 0, next->first};
    const struct finding f = {.kind = FINDING_RESTARTED, .node = life->node, .file = logs->file[end->process].name};
    const char *quotes = say_last(a, logs, life, last);
    const char *before = say_rare(a, logs, name, MAX(life->first, end->time - MIN(end->time, RARE_WITHIN)), end->time);
    const char *after =
        next->reason ? "" : say_rare(a, logs, name, next->first, MIN(next->last, next->first + RARE_WITHIN));
    finding_add(a, f, "%s restarted%s, and %s shows no shutdown before that%s. It had last logged %s%s.%s%s", name,
                say_log_time(a, logs, "at", &start), f.file,
                are_signals_logged(logs, life->series) ? ": it was probably killed" : ": it was stopped or killed",
                quotes, say_log_time(a, logs, "at", end), *before ? say(a, " Rare lines before them: %s.", before) : "",
                *after ? say(a, " Rare lines after the restart: %s.", after) : "");
}

static void last_words_report(struct autopsy *a, struct node_logs *logs, const struct node_life *life)
{
    const struct log_tail *last = logged_from(life, life->reason + 1);
    if (last && last->line->at.time + RARE_WITHIN >= life->reason->line->at.time)
        finding_add(a,
                    (struct finding){
                        .kind = FINDING_RESTARTED, .node = life->node, .file = logs->file[last->line->at.process].name},
                    "Just before its fatal error, %s logged %s.", a->disk[life->node].name,
                    say_last(a, logs, life, last));
}

static void earlier_exit_report(struct autopsy *a, struct node_logs *logs, const struct node_life *life)
{
    const struct node_life *first = streak_first(logs, life);
    const struct complaint_place *at = &first->reason->line->at;
    const struct finding f = {.kind = FINDING_RESTARTED, .node = life->node, .file = logs->file[at->process].name};
    finding_add(a, f, "%s restarted%s after the fatal error \"%s\"%s, in %s.", a->disk[life->node].name,
                first < life ? say(a, " %td times", life - first + 1) : "",
                say_quote(a, logs, life->reason, MESSAGE_LONGEST),
                say_log_time(a, logs, first < life ? "since" : "at", at), f.file);
}

/* The server starts again and again, and gives no reason or changing reasons. */
static void loop_report(struct autopsy *a, const struct node_logs *logs, const struct node_life *latest)
{
    if (a->disk[latest->node].exit.message || !has_times(logs, latest) || is_stale(logs, latest))
        return;

    const bool logs_shutdowns = are_signals_logged(logs, latest->series);
    const struct node_life *first = latest;
    size_t starts = 0;
    for (const struct node_life *life = latest; life; life = life_before(logs, life)) {
        const bool is_abrupt = life->end != LIFE_STOPPED && (logs_shutdowns || life->reason || life == latest);
        if (!life->is_certain || !is_abrupt || (life->last > life->first + SHORT_LIFE && !life->is_crowded))
            break;
        first = life;
        starts++;
    }
    const struct complaint_place at = {latest->tail->line->at.process, 0, first->first};
    if (starts >= LOOP_STARTS)
        finding_add(
            a, (struct finding){.kind = FINDING_CRASH_LOOP, .node = latest->node, .file = logs->file[at.process].name},
            "%s started %s%zu times%s. Each time its log ends within a minute, and without a shutdown.",
            a->disk[latest->node].name, latest->is_crowded ? "at least " : "", starts,
            say_log_time(a, logs, "since", &at));
}

/* A life that fails as the next one does has failed in its start-up. */
static bool begins_with_start(const struct node_logs *logs, const struct node_life *life)
{
    return life->is_certain || (life->end == LIFE_FATAL && !is_latest(logs, life) && end_alike(life, life + 1));
}

static void restarts_report(struct autopsy *a, struct node_logs *logs, const struct node_life *latest)
{
    const struct disk_exit *e = &a->disk[latest->node].exit;
    const struct node_life *life = e->message && latest->reason ? streak_first(logs, latest) : latest;
    bool has_silent = false;
    if (e->message && latest->reason)
        last_words_report(a, logs, latest);
    for (size_t shown = 0; shown < ENDS_SHOWN && (life = life_before(logs, life));) {
        if (life->end == LIFE_FATAL) {
            earlier_exit_report(a, logs, life);
            life = streak_first(logs, life);
            shown++;
        } else if (life->end != LIFE_STOPPED && life->tails && begins_with_start(logs, life + 1) && !has_silent) {
            restart_report(a, logs, life);
            has_silent = true;
            shown++;
        }
    }
}

static void settings_compare(struct autopsy *a, const struct node_logs *logs, const struct node_life *latest)
{
    const struct node_life *first = streak_first(logs, latest);
    const struct node_life *good = life_before(logs, first);
    if (!good || !latest->reason || !a->disk[latest->node].exit.message || latest->last > latest->first + SHORT_LIFE)
        return;
    if (!good->reason || good->last > good->first + SHORT_LIFE)
        check_settings(a, logs, first, latest);
}

void check_lives(struct autopsy *a, struct node_logs *logs)
{
    exits_report(a);
    for (const struct node_life *life = logs->life; life < logs->life + logs->lives; life++) {
        if (!is_latest(logs, life))
            continue;
        loop_report(a, logs, life);
        settings_compare(a, logs, life);
        restarts_report(a, logs, life);
    }
}
