#include "gdb/gdb_find.h"

#include <fnmatch.h>
#include <string.h>

#include "trace/numbers.h"
#include "trace/reader.h"
#include "views/event_text.h"

#define WINDOW 1024 /* events that are read at a time on the way back: the next one is wider */

bool gdb_find_facts(const struct gdb_find *f, struct drd_error *e)
{
    if (!*f->facts)
        *f->facts = fact_index_read(f->run, f->own->number, e);
    return *f->facts != NULL;
}

static bool is_timer(const struct trace_event *event)
{
    switch (event->code) {
    case TRACE_TIMER: case SYS_timerfd_settime: case SYS_timer_settime: case SYS_setitimer: case SYS_alarm:
        return true;
    default:
        return trace_timed_out(event);
    }
}

static bool event_is(const struct trace_event *event, const char *kind)
{
    if (!*kind)
        return !event_is_noise(event->code);
    if (!strcmp(kind, "timer"))
        return is_timer(event);
    if (!strcmp(kind, "draw") && event->code == SYS_getrandom)
        return true;
    return !fnmatch(kind, trace_code_name(event->code), 0);
}

/* In [from, to): the first, or with `last` the last. */
static int scan(const struct gdb_find *f, uint64_t from, uint64_t to, bool last, uint64_t *found, struct drd_error *e)
{
    struct trace_event event;
    struct stream *st = stream_open(f->run->store, f->own->number, e);
    int more = st ? stream_seek(st, from, e) : -1, any = 0;
    while (more > 0 && (more = stream_next(st, &event, e)) > 0 && event.sequence < to && !(any && !last))
        if (event_is(&event, f->kind)) {
            *found = event.sequence;
            any = 1;
        }
    stream_close(st);
    return more < 0 ? -1 : any;
}

static int scan_back(const struct gdb_find *f, uint64_t before, uint64_t *found, struct drd_error *e)
{
    int any = 0;
    for (uint64_t width = WINDOW; before && !any; width *= 4) {
        uint64_t from = before > width ? before - width : 0;
        any = scan(f, from, before, true, found, e);
        before = from;
    }
    return any;
}

int gdb_find_event(const struct gdb_find *f, uint64_t from, bool back, uint64_t *found, struct drd_error *e)
{
    bool of_stream = (!*f->kind || trace_code_exists(f->kind)) && strcmp(f->kind, "write");
    if (!of_stream && !gdb_find_facts(f, e))
        return -1;
    if (of_stream)
        return back ? scan_back(f, from, found, e) : scan(f, from, UINT64_MAX, false, found, e);
    if (fact_kind_exists(*f->facts, f->kind))
        return fact_index_find(*f->facts, f->kind, from, back, found);
    error_set(e, DRD_EXIT_USAGE, "unknown event kind '%s': expected message, send, receive, timer, draw, "
              "write, sync, mark, fault, term, vote, role, append, truncate, commit, apply, types of Raft messages "
              "such as AppendEntries, or a kind of drd log", f->kind);
    return -1;
}
