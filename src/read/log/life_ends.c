#include "log/life_ends.h"

#include <string.h>
#include <strings.h>

#include "util/text.h"
#include "util/units.h"

#define AFTERMATH_MOST 8 /* Other threads log on while the process dies. */
#define AFTERMATH_LONGEST (5 * SECOND)
#define EXIT_LONGEST SECOND /* one step of the coarsest times in a log */
#define BURST (2 * SECOND)  /* from the first error to the end that it caused */
#define SIGNAL_WITHIN (60 * SECOND)

static bool is_later(const struct complaint_place *x, const struct complaint_place *y)
{
    return x->process != y->process ? x->process > y->process : x->sequence > y->sequence;
}

static void tail_offer(struct node_life *life, struct log_tail entry)
{
    size_t i = life->tails;
    while (i && is_later(&entry.line->at, &life->tail[i - 1].line->at))
        i--;
    if (i == NODE_LOGS_TAIL)
        return;
    life->tails += life->tails < NODE_LOGS_TAIL;
    memmove(life->tail + i + 1, life->tail + i, (life->tails - i - 1) * sizeof entry);
    life->tail[i] = entry;
}

/* "Exiting JVM with code 1", "Exit code: code=1" */
static bool states_bad_status(const char *message)
{
    const char *status = strcasestr(message, "code") ?: strcasestr(message, "status");
    const char *number = status ? strpbrk(status, "0123456789") : NULL;
    return number && *number != '0' && !strncasecmp(message, "exit", 4);
}

/* Whether ordinary entries follow, and none of them is about a shutdown. */
static bool goes_on_after(const struct node_life *life, const struct log_tail *entry)
{
    const uint64_t grace = entry->complaint->level >= PROBLEM_ERROR ? EXIT_LONGEST : 0;
    bool goes_on = false;
    for (const struct log_tail *later = life->tail; later < entry; later++) {
        if (later->complaint->words.is_stop)
            return false;
        const bool is_ordinary = later->complaint->is_log && later->complaint->level < PROBLEM_ERROR;
        goes_on |= is_ordinary && later->line->at.time > entry->line->at.time + grace;
    }
    return goes_on;
}

/* A level and a runtime's last words are facts. An author's prose counts only if the log ends with it. */
static bool announces_death(const struct node_life *life, const struct log_tail *entry)
{
    /* What the runtimes of Erlang, Java and C print as their last words. */
    static const char *const runtimes[] = {
        "kernel pid terminated",           "crash dump is being written",  "terminating in do_boot",  "boot failed",
        "a fatal error has been detected", "terminating due to java.lang", "segmentation fault",      "core dumped",
        "double free or corruption",       "stack smashing detected",      "ERROR: AddressSanitizer", NULL};
    static const char *const errors[] = {"exiting abnormally",    "error, exiting",      "error starting agent",
                                         "error starting server", "unrecoverable error", "fatal error",
                                         "fatal exception",       "fatal fault",         NULL};
    struct problem problem;
    problem_read(entry->line->raw, &problem);
    const char *logger_end = strstr(problem.message, ": E");
    if (problem.level == PROBLEM_FATAL || (!problem.is_log && text_mentions_any(entry->line->raw, runtimes)))
        return true;
    if (goes_on_after(life, entry))
        return false;
    const bool is_error = problem.is_log && problem.level == PROBLEM_ERROR;
    return states_bad_status(logger_end ? logger_end + 2 : problem.message) ||
           (is_error && text_mentions_any(problem.message, errors));
}

/* Python prints an uncaught exception without its logger, and a C program prints "name: error" as err(3) does. */
static bool is_uncaught(const struct node_life *life, const struct log_tail *entry)
{
    const char *raw = entry->line->raw;
    if (entry->complaint->is_log)
        return false;
    const size_t name = strspn(raw, "abcdefghijklmnopqrstuvwxyz-_");
    if (name && text_starts(raw + name, ": ") && strcasestr(raw + name, "error"))
        return true;

    const struct log_tail *end = life->tail + life->tails;
    const struct log_tail *head = entry + (entry->complaint->level == PROBLEM_ERROR && !text_starts(raw, "Traceback "));
    const bool is_of_thread = head + 1 < end && text_starts(head[1].line->raw, "Exception in thread");
    return head < end && text_starts(head->line->raw, "Traceback ") && !is_of_thread;
}

/* The entry that announces the end, or NULL. */
static const struct log_tail *death_find(const struct node_life *life)
{
    size_t aftermath = 0;
    for (const struct log_tail *entry = life->tail; entry < life->tail + life->tails; entry++) {
        if (aftermath > AFTERMATH_MOST || entry->line->at.time + AFTERMATH_LONGEST < life->tail->line->at.time)
            break;
        if (announces_death(life, entry) || (!aftermath && is_uncaught(life, entry)))
            return entry;
        aftermath += entry->complaint->is_log && entry->complaint->level < PROBLEM_ERROR;
    }
    return NULL;
}

/* The first of the gravest errors before the end. Later ones report its effects. */
static const struct log_tail *reason_find(const struct node_life *life, const struct log_tail *death)
{
    const struct log_tail *reason = death;
    for (const struct log_tail *entry = death + 1; entry < life->tail + life->tails; entry++) {
        const struct complaint *c = entry->complaint;
        if (entry->line->at.time + BURST < death->line->at.time)
            break;
        const bool is_background = c->level < PROBLEM_FATAL && (c->words.is_symptom || c->count >= COMPLAINT_REPEATS);
        const bool is_as_grave = c->level >= PROBLEM_ERROR && c->level >= reason->complaint->level;
        const bool is_earlier_notice = reason->complaint->level < PROBLEM_ERROR && announces_death(life, entry);
        const bool is_handled = c->is_log && is_uncaught(life, death);
        if (is_earlier_notice || (is_as_grave && !is_background && !is_handled))
            reason = entry;
    }
    return reason;
}

static void end_classify(struct node_life *life)
{
    const struct log_tail *death = death_find(life);
    bool is_stopped = life->is_signalled;
    for (size_t i = 0; i < life->tails; i++)
        is_stopped |= life->tail[i].complaint->words.is_stop;

    if (death && !life->is_signalled) {
        life->end = LIFE_FATAL;
        life->reason = reason_find(life, death);
    } else if (is_stopped) {
        life->end = LIFE_STOPPED;
    } else if (life->tails && life->tail->complaint->level >= PROBLEM_ERROR &&
               !life->tail->complaint->words.is_symptom) {
        life->end = LIFE_ERROR;
        life->reason = life->tail;
    }
}

void life_ends_find(const struct complaints *all, struct node_life *lives)
{
    for (const struct complaint *c = all->item; c < all->item + all->count; c++) {
        for (size_t i = 0; i < c->lines; i++)
            tail_offer(&lives[c->source], (struct log_tail){c, &c->line[i]});
    }
    /* A server may survive a signal, or restart without a line that DRD knows. */
    for (const struct complaint *c = all->item; c < all->item + all->count; c++) {
        struct node_life *life = &lives[c->source];
        life->is_signalled |= c->words.is_signal && c->last.time + SIGNAL_WITHIN > life->last;
    }
    for (struct node_life *life = lives; life < lives + all->sources; life++)
        end_classify(life);
}
