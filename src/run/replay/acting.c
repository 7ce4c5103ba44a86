/* From what a node was told to what it did about it. */

#include "drd/drd.h"
#include "replay/frames.h"
#include "trace/numbers.h"

#define EVENTS_MOST 10000 /* that a node may make of one input before it takes the next */

/* What nobody in the node decided: bytes that came, a wait that ended. That nothing was there to read is no input. */
static bool is_input(const struct trace_event *e)
{
    if (e->code == TRACE_SIGNAL || e->call == SYS_connect)
        return true;
    if (e->code < 0)
        return false;
    if (call_gets_from(e->call, e->argument) >= 0 || e->call == SYS_accept || e->call == SYS_accept4 || e->call == SYS_msgrcv)
        return e->result > 0;
    return call_limit(e->call, e->argument).form != CALL_LIMIT_NONE && e->call != SYS_futex;
}

/* Calls that change what others can see, beside those that send and write. */
static bool is_change(int32_t call)
{
    switch (call) {
    case SYS_truncate: case SYS_ftruncate: case SYS_fallocate: case SYS_rename: case SYS_renameat: case SYS_renameat2: case SYS_link:
    case SYS_linkat: case SYS_symlink: case SYS_symlinkat: case SYS_unlink: case SYS_unlinkat: case SYS_mkdir: case SYS_mkdirat:
    case SYS_rmdir: case SYS_shutdown: case SYS_kill: case SYS_tkill: case SYS_tgkill: case SYS_pidfd_send_signal: case SYS_exit_group:
    case SYS_io_submit: case SYS_msgsnd:
        return true;
    default:
        return false;
    }
}

static bool is_effect(const struct trace_event *e)
{
    if (e->code == TRACE_MARK)
        return e->field[0] != DRD_MARK_TEXT; /* words that go with something else */
    if (e->code == TRACE_TIMER || e->code == TRACE_FORK || e->code == TRACE_EXEC || e->code == TRACE_END)
        return true;
    if (e->code < 0 && e->code != TRACE_ENTER)
        return false;
    return call_puts_to(e->call) >= 0 || call_syncs(e->call) || is_change(e->call);
}

static int find_effect(struct stream *st, uint64_t *acting, struct drd_error *e)
{
    struct trace_event event;
    int more = stream_next(st, &event, e);
    if (more <= 0 || !is_input(&event))
        return more;
    const uint32_t thread = event.thread;
    for (int i = 0; i < EVENTS_MOST && (more = stream_next(st, &event, e)) > 0; i++) {
        if (event.thread != thread)
            continue;
        if (is_effect(&event))
            *acting = event.sequence;
        if (is_effect(&event) || is_input(&event))
            break;
    }
    return more;
}

bool replay_frames_acting(struct store *s, uint32_t process, uint64_t sequence, uint64_t *acting, struct drd_error *e)
{
    *acting = sequence;
    struct stream *st = stream_open(s, process, e);
    int more = st ? stream_seek(st, sequence, e) : -1;
    if (more > 0)
        more = find_effect(st, acting, e);
    stream_close(st);
    return more >= 0;
}
