/* The simulated world, behind the end of the recording: the simulator answers, and the answer is written down before
 * the program sees it. */
#include "compat/shim.h"

#include <sys/socket.h>

/* As often as it takes: handlers with SA_RESTART interrupt a call unnoticed. */
long live_answer(struct call *call)
{
    if (call->info && call->info->disposition == CALL_REFUSE) {
        if (call->nr == SYS_io_uring_setup)
            simulated_ask(MAIL_REFUSED, call->nr, 0, 0);
        return -ENOSYS;
    }
    for (;;) {
        long result = simulated_call(call);
        if (result != -EINTR || !(self.pending & PENDING_SIGNAL) || !call->info ||
            !(call->info->flags & CALL_RESTARTS) || !signals_restartable())
            return result;
        signals_deliver_to(call, 1);
    }
}

/* What the kernel will overwrite, and the record needs. */
static void live_prepare(struct call *call)
{
    for (int i = 0; i < 5; i++)
        if (KIND_OF(call->info->argument[i]) == KIND_ADDR_OUT && call->arg[i] && call->arg[i + 1])
            shim_copy(&call->capacity, (void *)call->arg[i + 1], 4);
    if (call->nr == SYS_recvmsg && call->arg[1]) {
        struct msghdr m;
        if (!shim_copy(&m, (void *)call->arg[1], sizeof m))
            call->capacity = m.msg_namelen;
    }
}

/* Header and inputs where the next record goes. */
static uint8_t *record_inputs(const struct call *call, int code, size_t limit)
{
    stream_reserve(16 + inputs_size(call));
    uint8_t *p = stream.at + 1; /* the array header is patched when the number of elements is known */
    p = pack_int(p, code);
    if (code == TRACE_ENTER)
        p = pack_int(p, call->nr);
    return inputs_write(call, p, limit, !call->entered);
}

static void record_result(const struct call *call, uint8_t *p, long result)
{
    const struct call_shape *shape = call_shape(call->info);
    size_t so_far = (size_t)(p - stream.at);
    bool outputs = result >= 0 || outputs_after_interruption(call, result);
    stream_reserve(so_far + PACK_MAX + (outputs ? outputs_size(call, result) : 0));
    p = pack_int(p, result);
    if (outputs)
        p = outputs_write(call, result, p);
    stream.at[0] = (uint8_t)(0x90 | (2 + shape->inputs + (outputs ? shape->outputs : 0)));
    stream_publish(p);
}

static void record_enter(struct call *call)
{
    uint8_t *p = record_inputs(call, TRACE_ENTER, SIZE_MAX);
    stream.at[0] = (uint8_t)(0x90 | (2 + call_shape(call->info)->inputs));
    stream_publish(p);
    call->entered = true;
}

#define DRAFT_KEPT 128 /* bytes: calls that change their input have small ones */

/* Sends and writes: what goes out stands in the stream before it goes (`draft`), so that the end of the process hides
 * nothing. It is taken down once: some calls change their input, as ppoll its timeout. */
static long live_output(struct call *call)
{
    bool is_large = inputs_size(call) > INPUT_LARGE;
    uint8_t saved[DRAFT_KEPT];
    if (thread_count > 1 && !is_large && !call->entered)
        record_enter(call);
    uint8_t *start = stream.at, *p = is_large || call->entered ? NULL : record_inputs(call, (int)call->nr, SIZE_MAX);
    size_t size = p ? (size_t)(p - start) : 0;
    stream.slot->draft = size;
    if (size <= sizeof saved)
        memcpy(saved, start, size);
    long result = live_answer(call);
    if (p && stream.at != start) { /* signals and other threads were recorded where the draft stood */
        stream_reserve(size);
        p = size <= sizeof saved ? (uint8_t *)memcpy(stream.at, saved, size) + size : NULL;
    }
    if (!p)
        p = record_inputs(call, (int)call->nr, !is_large ? SIZE_MAX : result > 0 ? (size_t)result : 0);
    record_result(call, p, result);
    return result;
}

long live_call(struct call *call)
{
    live_prepare(call);
    if (call_shape(call->info)->data)
        return live_output(call);
    long result = live_answer(call);
    stream_stamp();
    live_note(call, result);
    return result;
}

void live_note(const struct call *call, long result)
{
    record_result(call, record_inputs(call, (int)call->nr, SIZE_MAX), result);
}
