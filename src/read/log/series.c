#include "log/series.h"

#include "log/words.h"
#include "util/text.h"
#include "util/units.h"

#define SHUTDOWN_LONGEST (10 * SECOND)
#define VERSION_WITHIN 100 /* lines of a start-up */

static bool announces_start(const char *message)
{
    static const char *const words[] = {"starting up",    "starting server", "server start",
                                        "starting node",  "booting",         "listening on",
                                        "reading config", "loading config",  NULL};
    return text_mentions_any(message, words);
}

static void opening_add(struct log_series *s, uint64_t shape)
{
    s->opening[s->openings++] = shape;
    for (size_t i = 0; s->openings == LOG_SERIES_OPENING && i < LOG_SERIES_OPENING / 2 && !s->mark; i++) {
        size_t count = 0;
        for (size_t k = 0; k < LOG_SERIES_OPENING; k++)
            count += s->opening[k] == s->opening[i];
        s->mark = count == 1 ? s->opening[i] : 0;
    }
}

/* Returns whether the line repeats the mark of the current life. */
static bool mark_see(struct log_series *s, const char *message)
{
    const uint64_t shape = log_template_read(message).shape;
    if (!s->openings && announces_start(message)) {
        s->mark = shape;
        s->is_mark_certain = true;
    }
    const bool is_mark = shape == s->mark || !s->openings;
    const bool repeats = is_mark && s->has_mark;
    if (s->openings < LOG_SERIES_OPENING)
        opening_add(s, shape);
    s->has_mark |= is_mark;
    return repeats;
}

/* Returns whether the line is the one in which the server states its version. A server may do that in several ways. */
static bool version_see(struct log_series *s, const char *line, const char *message)
{
    struct version version;
    if (!version_line_read(line, &version) || (*s->version.number && !text_is(version.product, s->version.product)))
        return false;

    const uint64_t shape = log_template_read(*message ? message : line).shape;
    if (text_is(version.number, s->version.number) && shape != s->version_shape)
        return false;
    s->is_cut |= !*s->version.number && s->lines > VERSION_WITHIN && !s->is_mark_certain;
    s->version = version;
    s->version_shape = shape;
    return true;
}

/* A life has its mark and its version once, in either order. */
enum log_start log_series_see(struct log_series *s, const char *line, const struct problem *problem)
{
    if (!s->lines++)
        s->began = s->time;
    const bool is_version = version_see(s, line, problem->message);
    /* A server may log a line twice in its start-up, as ZooKeeper does without a quorum. */
    const bool is_starting = !s->has_version && !s->has_error && !s->signal && s->lines < 2 * LOG_SERIES_OPENING &&
                             s->time < s->began + 2 * SECOND;
    const bool repeats_mark = problem->is_log && mark_see(s, problem->message) && !is_starting;
    /* A server that cannot start prints its reason before it has a logger. */
    const bool is_refusal =
        !problem->is_log && s->signal && (problem->level == PROBLEM_SUSPECT || problem->level == PROBLEM_FATAL);

    const bool is_late = s->lines > VERSION_WITHIN && !s->is_mark_certain;
    enum log_start start = is_version ? LOG_START_CONFIRMED : LOG_NO_START;
    if ((is_version && (s->has_version || s->has_died || is_late)) || (repeats_mark && s->is_mark_certain))
        start = LOG_START;
    else if (is_refusal || (repeats_mark && !s->is_cut))
        start = is_version ? LOG_START : LOG_POSSIBLE_START;
    if (start == LOG_START || start == LOG_POSSIBLE_START) {
        s->signal = s->lines = 0;
        s->has_mark = repeats_mark;
        s->has_version = s->has_error = s->has_died = false;
    }
    s->has_version |= is_version;
    s->has_error |= problem->level >= PROBLEM_ERROR;
    s->has_died |= problem->level == PROBLEM_FATAL && (problem->is_log || text_starts(line, "panic: "));

    if (strcasestr(problem->message, "sig") && log_words_read(problem->message).is_signal)
        s->signal = s->time;
    return start;
}

/* Without a mark of the next start, the end of a shutdown is not known. */
bool log_series_is_stopping(const struct log_series *s)
{
    return s->mark && s->signal && s->time > s->signal && s->time < s->signal + SHUTDOWN_LONGEST;
}
