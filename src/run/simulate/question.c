#include "simulate/question.h"

#define FIRST_WINDOW 256 /* records */

/* What the records before a call say about its thread. */
struct search {
    uint32_t thread;
    uint64_t asked; /* the event after the thread's latest own record */
    bool is_known;
};

/* While a thread waits, the stream gets the records of other threads, then the switch back and a time stamp.
 * A stamp with a second field was written before the thread made its call. */
static void search_add(struct search *search, const struct trace_event *event)
{
    const bool is_in_call = event->code == TRACE_SWITCH || (event->code == TRACE_TIME && event->fields == 1);
    const bool is_own = event->thread == search->thread && !is_in_call;
    if (is_own) {
        search->asked = event->sequence + 1;
        search->is_known = true;
    }

    /* A switch with a second field stopped the thread at the end of its previous call. It asks when it runs again. */
    const bool stops_early = event->code == TRACE_SWITCH && event->fields > 1 && event->sequence == search->asked;
    if (stops_early)
        search->asked = UINT64_MAX;
    else if (search->asked == UINT64_MAX && event->code == TRACE_SWITCH && event->thread == search->thread)
        search->asked = event->sequence + 1;
}

static bool search_range(struct search *search, struct stream *st, uint64_t from, uint64_t to)
{
    struct drd_error e = {0};
    struct trace_event event;
    if (stream_seek(st, from, &e) <= 0)
        return false;

    while (stream_next(st, &event, &e) > 0 && event.sequence < to)
        search_add(search, &event);
    return !e.exit_code;
}

static uint64_t question_find(struct stream *st, uint64_t sequence)
{
    struct drd_error e = {0};
    struct trace_event call;
    if (stream_seek(st, sequence, &e) <= 0 || stream_next(st, &call, &e) <= 0 || call.code < 0)
        return sequence;

    /* Streams are read forwards, so the window grows until it holds the thread's previous record. */
    for (uint64_t window = FIRST_WINDOW;; window *= 8) {
        struct search search = {.thread = call.thread};
        const uint64_t from = sequence > window ? sequence - window : 0;
        if (!search_range(&search, st, from, sequence))
            return sequence;
        if (search.is_known)
            return search.asked < sequence ? search.asked : sequence;
        if (!from)
            return sequence;
    }
}

uint64_t question_event(struct store *s, uint32_t process, uint64_t event)
{
    struct drd_error e = {0};
    struct stream *st = stream_open(s, process, &e);
    const uint64_t asked = st ? question_find(st, event) : event;
    stream_close(st);
    return asked;
}
