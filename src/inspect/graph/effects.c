#include "graph/effects.h"

#include <linux/aio_abi.h>
#include <linux/futex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "drd/drd.h"
#include "trace/numbers.h"
#include "trace/slow.h"
#include "util/alloc.h"

#define PARTS_MOST 1024         /* of one call's data, as IOV_MAX */
#define WRITTEN_MOST (8u << 20) /* labels of all calls. Beyond that, only the start of their data has some. */
#define WRITTEN_START 256
#define NOT_LISTED SIZE_MAX

static const uint8_t argument_register[6] = {5, 4, 1, 10, 8, 9};

struct pending {
    uint64_t number, argument[6];
    size_t call; /* its index, or NOT_LISTED */
    bool has_entered;
};

/* ---- where a call has its data ---- */

struct parts {
    struct part {
        uint64_t address, size;
    } part[PARTS_MOST];
    size_t count;
};

static void vector_add(struct tracer *t, struct parts *p, uint64_t vector, uint64_t count)
{
    count = MIN(count, PARTS_MOST - p->count);
    if (tracer_load(t, vector, p->part + p->count, count * sizeof *p->part))
        p->count += count;
}

static void requests_add(struct tracer *t, struct parts *p, uint64_t list, uint64_t count)
{
    uint64_t address;
    struct iocb request;
    for (size_t i = 0; i < MIN(count, PARTS_MOST) && p->count < PARTS_MOST; i++) {
        if (!tracer_load(t, list + 8 * i, &address, 8) || !tracer_load(t, address, &request, sizeof request))
            return;
        if (request.aio_lio_opcode == IOCB_CMD_PWRITEV)
            vector_add(t, p, request.aio_buf, request.aio_nbytes);
        else if (request.aio_lio_opcode == IOCB_CMD_PWRITE)
            p->part[p->count++] = (struct part){request.aio_buf, request.aio_nbytes};
    }
}

static void parts_find(struct tracer *t, const struct pending *c, enum call_flag way, struct parts *p)
{
    const struct call_info *info = call_info((int64_t)c->number);
    const unsigned data = info && info->flags & way ? info->argument[1] : KIND_NONE;
    const bool is_message = data == (KIND_SPECIAL | SPECIAL_MSG_IN) || data == (KIND_SPECIAL | SPECIAL_MSG_OUT);
    struct msghdr message;
    p->count = 0;
    if (KIND_OF(data) == KIND_IN_LEN || KIND_OF(data) == KIND_OUT_RET)
        p->part[p->count++] = (struct part){c->argument[1], c->argument[2]};
    else if (KIND_OF(data) == KIND_IOV_IN || KIND_OF(data) == KIND_IOV_OUT)
        vector_add(t, p, c->argument[1], c->argument[2]);
    else if (is_message && tracer_load(t, c->argument[1], &message, sizeof message))
        vector_add(t, p, (uintptr_t)message.msg_iov, message.msg_iovlen);
    else if (way == CALL_PUTS && c->number == SYS_io_submit)
        requests_add(t, p, c->argument[2], c->argument[1]);
    else if (way == CALL_PUTS && c->number == GRAPH_MARK)
        p->part[p->count++] = (struct part){c->argument[4], MIN(c->argument[5], DRD_MARK_TEXT_MAX)};
}

/* ---- what a call changes ---- */

static void change_add(struct effects *f, struct wire_change change)
{
    if (f->changes == WIRE_CHANGES)
        f->is_all_changed = true;
    else if (change.address && change.size)
        f->machine->wire->change[f->changes++] = change;
}

static void range_change(struct effects *f, uint64_t address, uint64_t size)
{
    change_add(f, (struct wire_change){.address = address, .size = size});
}

static void input_add(struct effects *f, const struct pending *c, const struct trace_event *event)
{
    struct parts p;
    parts_find(f->machine->tracer, c, CALL_GETS, &p);
    int64_t offset = 0;
    for (size_t i = 0; i < p.count && offset < event->result; i++) {
        const uint64_t size = MIN(p.part[i].size, (uint64_t)(event->result - offset));
        change_add(f, (struct wire_change){p.part[i].address, size, event->sequence, offset});
        offset += (int64_t)size;
    }
}

/* New memory has zeros where the old memory may have had labelled zeros. */
static void mappings_change(struct effects *f, const struct pending *c, uint64_t result)
{
    const uint64_t *a = c->argument;
    const bool discards = c->number == SYS_munmap || (c->number == SYS_madvise && a[2] == MADV_DONTNEED);
    if (discards || (c->number == SYS_mremap && result != a[0]))
        range_change(f, a[0], a[1]);
    if (c->number == SYS_mmap)
        range_change(f, result, a[1]);
    if (c->number == SYS_brk) {
        range_change(f, result, f->heap_end > result ? f->heap_end - result : 0);
        f->heap_end = result;
    }
}

/* Whether the table of calls says all that it writes. The loader's own functions write nothing. */
static bool is_plain(const struct pending *c)
{
    const struct call_info *info = call_info((int64_t)c->number);
    const unsigned command = c->argument[1] & FUTEX_CMD_MASK;
    if (c->number == SYS_futex)
        return command <= FUTEX_WAKE || command == FUTEX_WAIT_BITSET || command == FUTEX_WAKE_BITSET;
    return info ? info->disposition == CALL_RECORD : c->number >= GRAPH_MARK;
}

static void outputs_change(struct effects *f, const struct pending *c, int64_t result)
{
    const struct call_info *info = call_info((int64_t)c->number);
    f->is_all_changed |= !is_plain(c);
    for (size_t i = 0; info && i < 6; i++) {
        const unsigned code = info->argument[i];
        if (KIND_OF(code) == KIND_OUT)
            range_change(f, c->argument[i], KIND_PARAMETER(code));
        else if (KIND_OF(code) == KIND_OUT_RET)
            range_change(f, c->argument[i], MAX(result, 0) * KIND_PARAMETER(code));
        else if (kind_has_output(code) && c->argument[i])
            f->is_all_changed = true;
    }
    if (result >= 0)
        mappings_change(f, c, result);
}

/* ---- events ---- */

static bool leaves_memory(int32_t code)
{
    static const int8_t codes[] = {TRACE_SWITCH, TRACE_TIME,  TRACE_ENTER, TRACE_CONNECTION,  TRACE_MARK,
                                   TRACE_DRAW,   TRACE_TIMER, TRACE_TSC,   TRACE_INTERRUPTED, TRACE_HOLD};
    return code < 0 && memchr(codes, code, sizeof codes);
}

static bool is_result_of(const struct trace_event *event, const struct pending *c)
{
    switch (event->code) {
    case TRACE_MARK: return c->number == GRAPH_MARK;
    case TRACE_END: return c->number == SYS_exit_group;
    case TRACE_CLOCK: return c->number == SYS_clock_gettime || c->number == SYS_gettimeofday || c->number == SYS_time;
    default: return (uint64_t)event->code == c->number;
    }
}

static void event_take(struct effects *f, const struct trace_event *event)
{
    struct pending *c = map_get(&f->pending, event->thread);
    const bool is_result = c && is_result_of(event, c);
    if (c && c->call != NOT_LISTED && (is_result || event->code == TRACE_ENTER)) {
        f->call[c->call].done = event->sequence;
        if (!c->has_entered)
            f->call[c->call].event = event->sequence;
        c->has_entered = true;
    }
    if (!is_result) {
        f->is_all_changed |= !leaves_memory(event->code);
        return;
    }
    outputs_change(f, c, event->result);
    input_add(f, c, event);
    free(map_remove(&f->pending, event->thread));
}

bool effects_reach(struct effects *f, const struct stretch *s, struct drd_error *e)
{
    struct trace_event event;
    int status = 1;
    for (; f->event < s->event && (status = stream_next(f->stream, &event, e)) > 0; f->event++)
        event_take(f, &event);
    struct pending *unrecorded = map_remove(&f->pending, s->thread);
    if (unrecorded)
        outputs_change(f, unrecorded, (int64_t)s->registers.value[0]);
    free(unrecorded);

    /* The program is about to read what the call wrote, so those pages go along. */
    struct wire *w = f->machine->wire;
    w->changes = f->changes;
    w->is_all_changed = f->is_all_changed || f->is_slow;
    w->fetches = MIN(f->changes, 1);
    w->fetch[0].address = w->change[0].address / WIRE_PAGE * WIRE_PAGE;
    machine_fetch(f->machine);
    f->changes = 0;
    f->is_all_changed = false;
    return status >= 0;
}

/* ---- calls ---- */

static bool labels_ask(struct effects *f, uint64_t address, uint64_t size, struct drd_error *e)
{
    f->machine->wire->address = address;
    f->machine->wire->size = size;
    return machine_order(f->machine, WIRE_LABELS, e);
}

static bool written_add(struct effects *f, const struct pending *c, struct graph_call *call, struct drd_error *e)
{
    const size_t most = f->written_bytes < WRITTEN_MOST ? WIRE_DATA : WRITTEN_START;
    struct parts p;
    parts_find(f->machine->tracer, c, CALL_PUTS, &p);
    call->first_byte = f->written_bytes;
    for (size_t i = 0; i < p.count; i++) {
        const size_t size = MIN(p.part[i].size, most - call->bytes);
        if (!size)
            continue;
        if (!labels_ask(f, p.part[i].address, size, e))
            return false;
        ARRAY_GROW(f->written, f->written_bytes + size, f->written_room);
        memcpy(f->written + f->written_bytes, f->machine->wire->label, size * sizeof *f->written);
        f->written_bytes += size;
        call->bytes += size;
    }
    return true;
}

/* A program that calls no C passes a mark's arguments in memory. */
static bool mark_unpack(struct effects *f, struct pending *c, struct graph_call *call, struct drd_error *e)
{
    const uint64_t address = c->argument[1];
    const bool is_mark = c->number == SYS_prctl && c->argument[0] == DRD_MARK_CALL;
    if (!is_mark || !tracer_load(f->machine->tracer, address, c->argument, sizeof c->argument))
        return true;
    c->number = GRAPH_MARK;
    const bool ok = labels_ask(f, address, sizeof c->argument, e);
    for (size_t i = 0; i < 6; i++)
        call->argument_label[i] = f->machine->wire->label[8 * i];
    return ok;
}

static bool only_waits(const struct pending *c)
{
    const struct call_info *info = call_info((int64_t)c->number);
    const bool reads_clock = is_result_of(&(struct trace_event){.code = TRACE_CLOCK}, c);
    const bool has_timeout = info && call_limit((int64_t)c->number, (const int64_t *)c->argument).form;
    return reads_clock || has_timeout || c->number == SYS_futex || c->number == SYS_sched_yield;
}

static struct pending *pending_add(struct effects *f, uint32_t thread, uint64_t number, const uint64_t *reg)
{
    struct pending *c = map_get(&f->pending, thread) ?: xmalloc(sizeof *c);
    *c = (struct pending){.number = number, .call = NOT_LISTED};
    for (size_t i = 0; i < 6; i++)
        c->argument[i] = reg[argument_register[i]];
    map_put(&f->pending, thread, c);
    return c;
}

bool effects_call(struct effects *f, const struct stretch *s, const struct wire_result *end, struct drd_error *e)
{
    struct pending *c = pending_add(f, s->thread, (uint32_t)end->registers.value[0], end->registers.value);
    f->is_all_changed |= !is_plain(c);
    if (only_waits(c))
        return true;

    c->call = f->calls;
    struct graph_call *call = ARRAY_ADD(f->call, f->calls);
    *call =
        (struct graph_call){.event = s->event, .done = s->event, .thread = s->thread, .at = {end->next, end->control}};
    for (size_t i = 0; i < 6; i++)
        call->argument_label[i] = end->label[argument_register[i]];
    if (!mark_unpack(f, c, call, e))
        return false;
    call->number = c->number;
    memcpy(call->argument, c->argument, sizeof c->argument);
    return written_add(f, c, call, e);
}

bool effects_open(struct effects *f, struct machine_link *machine, const struct graph_request *r,
                  const struct stretch *first, struct drd_error *e)
{
    *f = (struct effects){.machine = machine, .event = first->event};
    f->is_slow = slow_is_chosen(getenv(SLOW_VARIABLE), "stretches");
    const struct tracer_thread *thread;
    for (size_t i = tracer_threads(machine->tracer, &thread); i-- > 0;) {
        if (!thread[i].is_running && thread[i].call >= 0)
            pending_add(f, thread[i].number, thread[i].call, thread[i].registers.value);
    }
    f->stream = stream_open(r->run->store, r->number, e);
    return f->stream && stream_seek(f->stream, first->event, e) >= 0;
}

void effects_close(struct effects *f)
{
    if (f->stream)
        stream_close(f->stream);
    map_free(&f->pending);
    free(f->call);
    free(f->written);
}
