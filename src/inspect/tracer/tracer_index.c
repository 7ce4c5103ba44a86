/* One pass over the staged stream, before the process starts and could change it. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "tracer/tracee.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"

#define RELEASE_BYTES (4ul << 20)

static void thread_add(struct stream_index *x, uint32_t tid, uint64_t created)
{
    *ARRAY_ADD(x->thread, x->threads) = (struct indexed_thread){
        .number = UINT32_MAX, .tid = tid, .created = created, .started = TRACER_NO_EVENT, .exited = TRACER_NO_EVENT};
}

static void note_process_start(struct stream_index *x, const struct trace_event *event)
{
    struct unpack tid;
    if (trace_map_find(event->field_bytes[0], "tid", &tid) && tid.type == UNPACK_INT)
        x->thread[0].tid = (uint32_t)tid.value;
}

static void note_thread_start(struct stream_index *x, const struct trace_event *event)
{
    for (size_t i = x->threads; i-- > 1;) {
        struct indexed_thread *thread = &x->thread[i];
        if (thread->tid == (uint32_t)event->field[1] && thread->started == TRACER_NO_EVENT) {
            thread->number = (uint32_t)event->field[0];
            thread->started = event->sequence;
            return;
        }
    }
}

/* In a forked process the first thread may have any number, so it takes the exits that no other thread claims. */
static void note_thread_exit(struct stream_index *x, const struct trace_event *event)
{
    size_t i = x->threads - 1;
    while (i && x->thread[i].number != event->thread)
        i--;
    x->thread[i].exited = event->sequence;
}

static void note_interruption(struct stream_index *x, const struct trace_event *event)
{
    *ARRAY_ADD(x->interruption, x->interruptions) = (struct interruption){
        .event = event->sequence,
        .time = (uint64_t)event->field[0],
        .spins = event->field[1],
        .pc = (uint64_t)event->field[2],
        .digest = (uint64_t)event->field[3],
        .steps = (uint32_t)event->field[4],
        .arrivals = event->fields == INTERRUPTED_FLAGS ? (uint64_t)event->field[INTERRUPTED_ARRIVALS] : 0,
        .is_exact = event->fields >= INTERRUPTED_FIELDS,
    };
    x->exact_interruptions += event->fields >= INTERRUPTED_FIELDS;
}

static void note(struct stream_index *x, const struct trace_event *event)
{
    switch (event->code) {
    case TRACE_START: note_process_start(x, event); break;
    case TRACE_THREAD_START: note_thread_start(x, event); break;
    case TRACE_THREAD_EXIT: note_thread_exit(x, event); break;
    case TRACE_INTERRUPTED: note_interruption(x, event); break;
    case TRACE_IMAGE: x->has_images = true; break;
    case TRACE_SWITCH:
        *ARRAY_ADD(x->switched, x->switches) = (struct indexed_switch){event->sequence, (uint32_t)event->field[0]};
        break;
    case TRACE_HOLD: /* The shim passes these like switches. */
    case TRACE_RESUME:
        *ARRAY_ADD(x->switched, x->switches) = (struct indexed_switch){event->sequence, event->thread};
        break;
    case TRACE_END:
    case TRACE_INCOMPLETE:
        if (event->sequence < x->end)
            x->end = event->sequence;
        break;
    case SYS_clone: /* A clone that makes a process has a record of another kind. */
        if (event->result > 0)
            thread_add(x, (uint32_t)event->result, event->sequence);
        break;
    default: break;
    }
}

static bool is_clone(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_clone;
}

static bool walk(struct stream_index *x, const uint8_t *p, const uint8_t *end)
{
    struct trace_state state = {0};
    const uint8_t *resident = p - REPLAY_HEADER;
    while (p && p < end) {
        struct trace_event event;
        const uint8_t *next = trace_pass(p, end, &state, is_clone, NULL);
        if (!next && (next = trace_decode(p, end, &state, &event)))
            note(x, &event);
        for (; (size_t)(p - resident) >= RELEASE_BYTES; resident += RELEASE_BYTES)
            madvise((void *)(uintptr_t)resident, RELEASE_BYTES, MADV_DONTNEED);
        p = next;
    }

    x->records = state.sequence;
    if (x->end > x->records)
        x->end = x->records;
    return p != NULL;
}

bool stream_index_read(struct stream_index *x, const char *staged_file, uint64_t bytes, struct drd_error *e)
{
    *x = (struct stream_index){.end = TRACER_NO_EVENT};
    thread_add(x, 0, 0);
    x->thread[0].number = 0;
    x->thread[0].started = 0;

    const size_t length = REPLAY_HEADER + bytes;
    const int fd = open(staged_file, O_RDONLY | O_CLOEXEC);
    uint8_t *map = fd < 0 ? MAP_FAILED : mmap(NULL, length, PROT_READ, MAP_SHARED, fd, 0);
    if (fd >= 0)
        close(fd);
    if (map == MAP_FAILED)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", staged_file);

    const bool ok = walk(x, map + REPLAY_HEADER, map + length);
    munmap(map, length);
    return ok || error_set(e, DRD_EXIT_FATAL, "the recording is damaged at event %llu", (unsigned long long)x->records);
}

void stream_index_fini(struct stream_index *x)
{
    free(x->thread);
    free(x->switched);
    free(x->interruption);
}

struct interruption *stream_index_interruption(const struct stream_index *x, uint64_t event)
{
    const size_t i = COUNT_BEFORE(at, x->interruptions, x->interruption[at].event < event);
    return i < x->interruptions && x->interruption[i].event == event ? &x->interruption[i] : NULL;
}

static size_t switches_before(const struct stream_index *x, uint64_t event)
{
    return COUNT_BEFORE(at, x->switches, x->switched[at].event < event);
}

uint64_t stream_index_sure_stop(const struct stream_index *x, uint64_t event)
{
    for (size_t i = switches_before(x, event); event && i < x->switches && x->switched[i].event == event; i--)
        event--;
    return event;
}

uint32_t stream_index_turn(const struct stream_index *x, uint64_t event)
{
    const size_t i = switches_before(x, event);
    return i ? x->switched[i - 1].thread : x->thread[0].number;
}

uint64_t stream_index_next_turn(const struct stream_index *x, uint32_t thread, uint64_t event)
{
    for (size_t i = switches_before(x, event); i < x->switches; i++) {
        if (x->switched[i].thread == thread)
            return x->switched[i].event;
    }
    return TRACER_NO_EVENT;
}

uint64_t stream_index_last_turn(const struct stream_index *x, uint32_t thread, uint64_t event)
{
    for (size_t i = switches_before(x, event); i-- > 0 && x->switched[i].thread != thread;)
        event = x->switched[i].event;
    return event;
}
