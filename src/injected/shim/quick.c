/* Reads and writes that wait for nothing are most of what servers do. Behind a system call the processor has forgotten
 * most of what it had learned about branches, so each function and each switch on the way costs more than its work.
 * Here those calls go a short way: the same checks as in gate.c and live.c, the same record. Whatever is not plain
 * about a call, its process or the moment is left to the long way: then nothing has happened yet. */
#include "shim/quick.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "shim/door.h"

#define PLACED_MOST 512 /* bytes of a pwrite: of larger ones see repeated.c */

volatile uint32_t long_way OFTEN;

HOT OUT_OF_LINE uint8_t *quick_wide(uint8_t *p, int64_t value)
{
    return pack_int(p, value);
}

/* Of recvfrom without an address. */
static uint8_t *put_no_address(uint8_t *p)
{
    p[0] = p[1] = 0xc0;
    return p + 2;
}

IN_LINE long quick_read(struct call *call, long nr, bool waits)
{
    const long *a = call->arg;
    const bool receives = nr == SYS_recvfrom, is_placed = nr == SYS_pread64;
    bool is_over = false;
    if (call->is_file_call && quick_has_room(0)) { /* see record_draft in live.c */
        uint8_t *p = quick_begin(nr, a);
        stream.at[0] = (uint8_t)(0x90 | (2 + is_placed));
        stream.slot->draft = (uint64_t)((is_placed ? quick_int(p, a[3]) : p) - stream.at);
    }
    long result = waits ? quick_wait(call, &is_over) : quick_brief(call, nr);
    if (RARELY(is_over))
        return result;
    if (!quick_has_room(result > 0 ? (size_t)result : 0)) {
        live_note(call, result);
        return result;
    }
    uint8_t *p = quick_begin(nr, call->arg);
    if (receives || is_placed)
        p = quick_int(p, is_placed ? a[3] : (int32_t)a[3]);
    p = quick_int(p, result);
    if (result >= 0) {
        p = pack_bin_header(p, (uint32_t)result);
        if (RARELY(shim_copy(p, (void *)a[1], (size_t)result))) {
            live_note(call, result);
            return result;
        }
        p = receives ? put_no_address(p + result) : p + result;
    }
    const unsigned elements = result < 0 ? 3 : receives ? 6 : 4;
    stream.at[0] = (uint8_t)(0x90 | (elements + (receives || is_placed)));
    quick_publish(p);
    return result;
}

IN_LINE bool quick_write(struct call *call, long nr, bool waits, long *result)
{
    const struct iovec v = {(void *)call->arg[1], (size_t)call->arg[2]};
    stream_stamp(STAMP_INTERVAL);
    uint8_t *p = quick_has_room(0) ? quick_gather(quick_begin(nr, call->arg), &v, 1) : NULL;
    if (RARELY(!p))
        return false;
    if (nr == SYS_write) {
        *result = quick_send(call, waits, p, 3);
        return true;
    }
    if (nr == SYS_pwrite64) {
        *result = quick_send(call, false, quick_int(p, call->arg[3]), 4);
        return true;
    }
    p = quick_int(p, (int32_t)call->arg[3]);
    *p = 0xc0; /* sendto without an address */
    *result = quick_send(call, waits, p + 1, 5);
    return true;
}

IN_LINE bool quick_writev(struct call *call, bool waits, long *result)
{
    struct iovec v[VECTORS_MOST];
    size_t count = (size_t)call->arg[2];
    if (RARELY(count > VECTORS_MOST || shim_copy(v, (void *)call->arg[1], count * sizeof *v)))
        return false;
    stream_stamp(STAMP_INTERVAL);
    uint8_t *p = quick_has_room(0) ? quick_gather(quick_begin(SYS_writev, call->arg), v, count) : NULL;
    if (p)
        *result = quick_send(call, waits, quick_int(p, (int32_t)call->arg[2]), 4);
    return p;
}

/* Servers spend their time in these. */
IN_LINE long quick_poll(struct call *call, long nr, bool only_looks)
{
    const long *a = call->arg;
    bool is_over = false;
    long result = RARELY(only_looks) ? program_call_here(nr, a) : quick_wait(call, &is_over);
    if (RARELY(is_over))
        return result;
    const bool polls = nr == SYS_poll;
    const size_t each = polls ? sizeof(struct pollfd) : EPOLL_EVENT_BYTES;
    const size_t bytes = result > 0 ? (polls ? (uint32_t)a[1] : (size_t)result) * each : 0;
    if (RARELY(result < 0 || bytes > DATA_MOST || !quick_has_room(bytes))) {
        live_note(call, result);
        return result;
    }
    uint8_t *p = polls ? quick_int(stream.at + 1, SYS_poll) : quick_begin(nr, call->arg);
    p = quick_int(quick_int(quick_int(p, (int32_t)a[polls ? 1 : 2]), (int32_t)a[polls ? 2 : 3]), result);
    p = pack_bin_header(p, (uint32_t)bytes);
    if (RARELY(shim_copy(p, (void *)a[!polls], bytes))) {
        live_note(call, result);
        return result;
    }
    stream.at[0] = polls ? 0x90 | 5 : 0x90 | 6;
    quick_publish(p + bytes);
    return result;
}

/* Of processes of which nothing is kept. What a call does to descriptors must be known all the same: such calls are not
 * here. */
static bool is_quick_unkept(long nr)
{
    switch (nr) {
    case SYS_read:
    case SYS_write:
    case SYS_readv:
    case SYS_writev:
    case SYS_recvfrom:
    case SYS_sendto:
    case SYS_poll:
    case SYS_epoll_wait: return true;
    default: return false;
    }
}

IN_LINE bool try_unkept(struct call *call, long *result)
{
    const long *a = call->arg;
    if (baton_threads > 1 || !is_quick_unkept(call->nr))
        return false;
    call->info = &call_table[call->nr];
    *result = shim_syscall_interruptible(call->nr, a[0], a[1], a[2], a[3], a[4], a[5], &self.pending);
    if (USUALLY(*result != -EINTR) || !self.pending)
        return true;
    *result = live_call(call); /* knows whether the signal's handler lets it go on */
    if (*result == -EINTR)
        wait_ended(call);
    return true;
}

static bool has_no_address(const struct call *call)
{
    return !call->arg[4] && !call->arg[5] &&
           !(call->arg[3] & MSG_TRUNC); /* which makes results longer than what is there */
}

IN_LINE bool try_poll(struct call *call, long nr, long *result)
{
    const bool only_looks = !call->arg[nr == SYS_poll ? 2 : 3];
    if (RARELY(!call->arg[1] || (nr == SYS_epoll_pwait && call->arg[4])))
        return false;
    if (RARELY(only_looks) && baton_threads > 1) { /* others should run first: they may have what it looks for */
        baton_turn_point();
        if (!short_way_is_open())
            return false;
    }
    quick_enter(call, nr);
    *result = quick_poll(call, nr, only_looks);
    return true;
}

IN_LINE bool try_transfer(struct call *call, long nr, enum waits how, long *result)
{
    const bool reads = nr == SYS_read || nr == SYS_pread64 || nr == SYS_recvfrom;
    const bool waits = how != WAITS_NEVER;
    const bool needs_enter = waits && !reads && baton_threads > 1; /* see record_enter in live.c */
    if (RARELY(!call->arg[1]) || how == WAITS_UNKNOWN || needs_enter)
        return false;
    const bool is_no_file = nr == SYS_recvfrom || nr == SYS_sendto || waits;
    quick_enter(call, nr);
    call->is_file_call = nr == SYS_pread64 || nr == SYS_pwrite64 || (!is_no_file && descriptor_is_file(call->arg[0]));
    if (reads) {
        *result = quick_read(call, nr, waits);
        return true;
    }
    const bool is_done = nr == SYS_writev ? quick_writev(call, waits, result) : quick_write(call, nr, waits, result);
    if (USUALLY(is_done) && RARELY(mapped_may_be((int)call->arg[0])))
        mapped_changed(call, *result);
    return USUALLY(is_done);
}

static HOT OUT_OF_LINE bool try_any_transfer(struct call *call, enum waits how, long *result)
{
    return try_transfer(call, call->nr, how, result);
}

static HOT OUT_OF_LINE bool try_any_poll(struct call *call, long *result)
{
    return try_poll(call, call->nr, result);
}

HOT OUT_OF_LINE bool quick_call(struct call *call, long *result)
{
    const long *a = call->arg;
    if (!short_way_is_open())
        return false;
    if (stream.unkept)
        return try_unkept(call, result);
    switch (call->nr) {
    case SYS_clock_gettime: return vdso_call(call, result);
    case SYS_poll:
    case SYS_epoll_wait:
    case SYS_epoll_pwait: return try_any_poll(call, result);
    case SYS_read:
    case SYS_write:
    case SYS_writev: return try_any_transfer(call, descriptor_waits(a[0]), result);
    case SYS_recvfrom:
    case SYS_sendto: return has_no_address(call) && try_any_transfer(call, descriptor_waits(a[0]), result);
    case SYS_pread64: return try_any_transfer(call, WAITS_NEVER, result);
    case SYS_pwrite64: return (size_t)a[2] <= PLACED_MOST && try_any_transfer(call, WAITS_NEVER, result);
    case SYS_io_submit: return quick_submit(call, result);
    case SYS_io_getevents: return quick_getevents(call, result);
    default: return false;
    }
}

/* ---- calls that come by a jump: loader/arch/ ---- */

/* The calls of an event loop. None of them needs a frame, which saves a look into the table. */
IN_LINE bool is_frequent(long nr)
{
    return nr == SYS_read || nr == SYS_write || nr == SYS_writev || nr == SYS_epoll_wait || nr == SYS_epoll_pwait ||
           nr == SYS_clock_gettime;
}

/* As quick_call, with a copy of the way for each of those, of which the compiler leaves what that call needs. They are
 * part of site_call, since behind a system call the return from each function is mispredicted. */
IN_LINE bool quick_frequent(struct call *call, long nr, long *result)
{
    if (!short_way_is_open())
        return false;
    if (RARELY(stream.unkept))
        return try_unkept(call, result);
    if (USUALLY(nr == SYS_read) && USUALLY(descriptor_waits(call->arg[0]) == WAITS_NEVER))
        return try_transfer(call, SYS_read, WAITS_NEVER, result);
    if (nr == SYS_write && USUALLY(descriptor_waits(call->arg[0]) == WAITS_NEVER))
        return try_transfer(call, SYS_write, WAITS_NEVER, result);
    if (nr == SYS_writev && USUALLY(descriptor_waits(call->arg[0]) == WAITS_NEVER))
        return try_transfer(call, SYS_writev, WAITS_NEVER, result);
    if (nr == SYS_epoll_wait || nr == SYS_epoll_pwait)
        return try_poll(call, nr, result);
    return nr == SYS_clock_gettime ? vdso_call(call, result) : quick_call(call, result);
}

/* What site_enter does next; it knows the numbers. */
enum site_end { SITE_GOES_ON, SITE_DELIVERS, SITE_TRAPS };

struct site_answer {
    long result, end;
};
struct site_answer site_call(long nr, const long a[6]);

static bool needs_frame(long nr)
{
    const struct call_info *info = call_info(nr);
    return info && info->disposition == CALL_EMULATE;
}

HOT struct site_answer site_call(long nr, const long a[6])
{
    struct call call = {.nr = nr, .arg = {a[0], a[1], a[2], a[3], a[4], a[5]}};
    if (RARELY(sandbox_traps | !self.armed) || (RARELY(!is_frequent(nr)) && needs_frame(nr)))
        return (struct site_answer){0, SITE_TRAPS};
    self.is_jumped = true;
    self.call = &call;
    self.depth++;
    __atomic_signal_fence(__ATOMIC_SEQ_CST); /* handlers go by the depth */
    long result;
    if (RARELY(!quick_frequent(&call, nr, &result)))
        result = gate_call(&call);
    bool delivers = USUALLY(shim_world == WORLD_LIVE) ? (self.pending & PENDING_SIGNAL) | interrupt_steps_due()
                                                      : gate_signal_waits();
    interrupt_leave();
    self.is_jumped = false;
    return (struct site_answer){result, delivers ? SITE_DELIVERS : SITE_GOES_ON};
}
