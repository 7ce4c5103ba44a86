/* Which ends of connections the recorded processes have. One pass over all streams finds them, when a reader first
 * asks. */
#include "store/connection.h"
#include "store/internal.h"

static void ends_read(struct store *s)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    s->knows_ends = true;
    s->has_all_ends = store_processes(s, &process, &count, NULL);
    for (size_t i = 0; s->has_all_ends && i < count; i++) {
        struct trace_event event;
        struct stream *stream = stream_open(s, process[i].number, NULL);
        int more = stream ? 1 : -1;
        while (more > 0 && (more = stream_next(stream, &event, NULL)) > 0) {
            if (event.code == TRACE_CONNECTION)
                map_put(&s->ends, connection_end_key(connection_key(&event), event.field[CONNECTION_ROLE]), s);
        }
        s->has_all_ends = more == 0;
        stream_close(stream);
    }
}

bool store_may_have_end(struct store *s, uint64_t end_key)
{
    if (!s->knows_ends)
        ends_read(s);
    return !s->has_all_ends || map_get(&s->ends, end_key);
}

void store_forget_ends(struct store *s)
{
    map_fini(&s->ends);
    s->ends = (struct map){0};
    s->knows_ends = false;
}
