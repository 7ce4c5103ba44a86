/* The world `live`: the kernel answers, and the answer is written down before the program sees it. */
#include "shim/holds.h"

#include <sys/prctl.h>
#include <sys/socket.h>

#include "shim/door.h"
#include "shim/java.h"

static bool is_open(const struct call *call)
{
    return call->nr == SYS_open || call->nr == SYS_openat;
}

/* May this call wait for something? Then the other threads must be able to run. */
static bool call_may_wait(const struct call *call)
{
    enum call_wait waits = call_waits(call->nr, call->arg);
    if (sandbox_makes_wait() && call->info->disposition == CALL_RECORD)
        return true;
    if (is_open(call)) /* With one thread, a blocking open of a FIFO delays no other thread. */
        return waits && baton_threads > 1;
    if (call->nr == SYS_futex && futex_is_free(call))
        return false;
    return waits == CALL_WAITS_FOR_DESCRIPTOR ? descriptor_blocks((int)call->arg[0]) : waits == CALL_WAITS;
}

/* Where a call names the signals that are blocked while it waits; pselect6 and io_pgetevents point to a pointer and a size. */
struct mask_pair {
    const uint64_t *mask;
    size_t size;
};

static int mask_argument(const struct call *call, bool *pair)
{
    *pair = call->nr == SYS_pselect6 || call->nr == SYS_io_pgetevents;
    switch (call->nr) {
    case SYS_ppoll: return 3;
    case SYS_epoll_pwait: case SYS_epoll_pwait2: return 4;
    case SYS_rt_sigsuspend: return 0;
    default: return *pair ? 5 : -1;
    }
}

void wait_ended(const struct call *call)
{
    bool in_pair;
    struct mask_pair pair;
    int i = mask_argument(call, &in_pair);
    const void *at = i < 0 ? NULL : (const void *)call->arg[i];
    if (at && in_pair)
        at = shim_copy(&pair, at, sizeof pair) ? NULL : pair.mask;
    self.waited = at && !shim_copy(&self.waited_mask, at, sizeof self.waited_mask);
}

/* A wait that may have to be entered again. */
struct wait {
    struct call asked;
    struct call_limit limit;
    uint64_t began, longest; /* ns */
    struct timespec left;
    uint64_t mask;
    struct mask_pair pair;
    int option; /* SO_RCVTIMEO or SO_SNDTIMEO, where the socket has such a limit; 0: it has none, or nobody has asked yet */
    int socket; /* that has it */
    struct timeval longest_there;
};

/* Whatever the program blocks, we must be able to interrupt it. */
static void wait_stays_open(struct wait *w)
{
    bool in_pair;
    int i = mask_argument(&w->asked, &in_pair);
    if (i < 0 || simulated || !w->asked.arg[i])
        return;
    const void *at = (const void *)w->asked.arg[i];
    if (in_pair && (shim_copy(&w->pair, at, sizeof w->pair) || !(at = w->pair.mask) || w->pair.size != sizeof w->mask))
        return;
    if (shim_copy(&w->mask, at, sizeof w->mask))
        return;
    w->mask &= ~(1ull << (SIGURG - 1));
    self.program_mask = w->mask;
    w->pair.mask = &w->mask;
    w->asked.arg[i] = in_pair ? (long)&w->pair : (long)&w->mask;
}

/* One that has to be told again what is left; for some calls the kernel does that. */
static bool has_limit(const struct wait *w)
{
    return w->limit.form == CALL_LIMIT_MS || w->limit.form == CALL_LIMIT_TIME;
}

static bool option_is_set(struct wait *w, int argument, int option)
{
    uint32_t length = sizeof w->longest_there;
    if (argument < 0 || RAW(SYS_getsockopt, w->asked.arg[argument], SOL_SOCKET, option, &w->longest_there, &length) ||
        !(w->longest_there.tv_sec | w->longest_there.tv_usec))
        return false;
    w->socket = (int)w->asked.arg[argument];
    w->option = option;
    return true;
}

/* Sockets may have a limit of their own: socket(7). Asked for only where a wait was interrupted. */
static bool socket_has_limit(struct wait *w)
{
    const struct call *call = &w->asked;
    if (w->option || simulated)
        return w->option;
    switch (call->nr) {
    case SYS_accept: case SYS_accept4: case SYS_recvfrom: case SYS_recvmsg: case SYS_recvmmsg: /* also with MSG_PEEK */
        return option_is_set(w, 0, SO_RCVTIMEO);
    case SYS_connect:
        return option_is_set(w, 0, SO_SNDTIMEO);
    default:
        return option_is_set(w, call_gets_from(call->nr, call->arg), SO_RCVTIMEO) ||
               option_is_set(w, call_puts_to(call->nr), SO_SNDTIMEO);
    }
}

static void socket_limit(const struct wait *w, uint64_t ns)
{
    const struct timeval time = {(time_t)(ns / 1000000000u), (long)(ns % 1000000000u / 1000u)};
    RAW(SYS_setsockopt, w->socket, SOL_SOCKET, w->option, &time, sizeof time);
}

static void wait_begin(struct wait *w, const struct call *call)
{
    struct timespec limit;
    w->asked = *call;
    w->option = 0;
    self.signal_met_call = false;
    if (companions)
        companion_awaits(&w->asked);
    wait_stays_open(w);
    w->limit = call_limit(call->nr, call->arg);
    const long given = call->arg[w->limit.argument];
    if (w->limit.form == CALL_LIMIT_MS && (int)given < 0)
        w->limit.form = CALL_LIMIT_NONE;
    if (w->limit.form == CALL_LIMIT_TIME && (!given || shim_copy(&limit, (void *)given, sizeof limit) ||
                                             limit.tv_sec < 0 || limit.tv_sec > INT32_MAX))
        w->limit.form = CALL_LIMIT_NONE;
    w->began = call->began ? call->began : monotonic_now();
    if (!has_limit(w))
        return;
    w->longest = w->limit.form == CALL_LIMIT_MS ? (uint64_t)(int)given * 1000000u
                                     : (uint64_t)limit.tv_sec * 1000000000u + (uint64_t)limit.tv_nsec;
}

/* After an interruption that the program must not notice: wait only for what is left. */
static void wait_again(struct wait *w)
{
    if (socket_has_limit(w))
        w->longest = (uint64_t)w->longest_there.tv_sec * 1000000000u + (uint64_t)w->longest_there.tv_usec * 1000u;
    else if (!has_limit(w))
        return;
    uint64_t passed = monotonic_now() - w->began, left = passed < w->longest ? w->longest - passed : 0;
    if (w->option) {
        socket_limit(w, left < 1000 ? 1000 : left); /* 0 would be none */
        return;
    }
    w->left = (struct timespec){(time_t)(left / 1000000000u), (long)(left % 1000000000u)};
    w->asked.arg[w->limit.argument] = w->limit.form == CALL_LIMIT_MS ? (long)((left + 999999) / 1000000) : (long)&w->left;
}

/* A call that a simulated disk stalls is recorded as a real one is: see file_wait.c. */
static HOT long simulator_ask(struct call *call)
{
    const uint64_t began = simulated->now;
    long result = simulated_call(call);
    if (USUALLY(result != MAIL_STALLED)) {
        /* A send keeps the time at which it began (live_output), and gate_call writes the stamp after its record. */
        const bool has_waited = simulated->now - began > MAILBOX_CALL_COST;
        if (has_waited && !(call->info && call_shape(call->info)->sends))
            stream_stamp_simulated(STAMP_IN_CALL);
        return result;
    }

    call->is_file_call = true;
    if (!call->is_announced) {
        stream_stamp(0);
        live_enter(call);
    }
    while (result == MAIL_STALLED) /* The disk may stall again before a sync is done. */
        result = simulated_call(call);
    stream_stamp(0);
    return result;
}

static long raw_wait(struct call *call)
{
    const long *a = call->arg;
    long answer;
    if (stream.is_linking && functions_answer(call, &answer))
        return answer;
    if (simulated)
        return simulator_ask(call);
    if ((loader_answers(call, &answer)) || signals_answer(call, &answer))
        return answer;
    if (RARELY(long_way & LONG_WAY_CUT) && datagrams_drop(call, &answer))
        return answer;
    const bool releases = baton_threads > 1 && !call->is_file_call;
    if (common_any)
        common_leave_to(call);
    if (call->nr == SYS_futex)
        self.locks = futex_locked(call);
    if (releases)
        baton_release_to_wait(call);
    long result = call->is_file_call
                      ? file_wait_call(call, true)
                      : shim_syscall_interruptible(call->nr, a[0], a[1], a[2], a[3], a[4], a[5], &self.pending);
    __atomic_store_n(&self.locks, NULL, __ATOMIC_RELEASE);
    if (releases)
        baton_acquire_after_wait(call, result);
    if (common_any)
        common_enter();
    return result;
}

/* signal(7): a wait on a socket with a time limit is never restarted. And no signal interrupts one for a disk. */
static bool signal_restarts(struct wait *w, const struct call *call)
{
    if (call_syncs(call->nr))
        return true;
    if (is_open(call) && !simulated && !self.signal_met_call)
        return true; /* The signal came before the call. Programs expect no EINTR from the open of a regular file. */
    return call->info->flags & CALL_RESTARTS && signals_restartable() && !socket_has_limit(w);
}

static long wait_for(struct wait *w, struct call *call)
{
    for (;;) {
        long result = raw_wait(&w->asked);
        if (result != -EINTR || !self.pending || shim_world != WORLD_LIVE)
            return result;
        bool kicked = self.pending & PENDING_KICK;
        if (tracee_is_wanted)
            tracee_before(call);
        if (kicked)
            faults_apply();
        if (self.pending & PENDING_SIGNAL) {
            if (!signal_restarts(w, call))
                return result;
            signals_deliver_before(call);
        } else if (!kicked) {
            return result;
        }
        wait_again(w);
    }
}

/* Only a request for the baton has interrupted this call. It was sent just before the thread began to wait. */
static bool is_only_kicked(const struct call *asked)
{
    const bool is_undisturbed = !simulated && shim_world == WORLD_LIVE && !tracee_is_wanted;
    return self.pending == PENDING_KICK && is_undisturbed && !asked->is_file_call &&
           stream.run->cut_generation == faults_seen;
}

/* The bytes that follow the first `done` of a write, up to the end of their piece. False: there are none. */
static bool write_rest(const struct call *call, size_t done, struct iovec *rest)
{
    struct msghdr message = {.msg_iov = (struct iovec *)call->arg[1], .msg_iovlen = (size_t)call->arg[2]};
    struct iovec only = {(void *)call->arg[1], (size_t)call->arg[2]};
    switch (call->nr) {
    case SYS_write:
    case SYS_sendto:
        message.msg_iov = &only;
        message.msg_iovlen = 1;
        break;
    case SYS_sendmsg:
        if (shim_copy(&message, (const void *)call->arg[1], sizeof message))
            return false;
        break;
    case SYS_writev: break;
    default: return false;
    }

    for (size_t i = 0; i < message.msg_iovlen && !shim_copy(rest, &message.msg_iov[i], sizeof *rest); i++) {
        if (done < rest->iov_len) {
            *rest = (struct iovec){(char *)rest->iov_base + done, rest->iov_len - done};
            return true;
        }
        done -= rest->iov_len;
    }
    return false;
}

/* A blocking write is complete unless a handler runs. Ancillary data has left with the first bytes. */
static long write_finish(struct wait *w, struct call *call, long done)
{
    struct iovec rest;
    const struct msghdr message = {.msg_iov = &rest, .msg_iovlen = 1};
    bool goes_on = done > 0 && is_only_kicked(&w->asked);
    while (goes_on && write_rest(call, (size_t)done, &rest)) {
        if (call->nr == SYS_sendmsg) {
            w->asked.arg[1] = (long)&message;
        } else if (call->nr == SYS_writev) {
            w->asked.arg[1] = (long)&rest;
            w->asked.arg[2] = 1;
        } else {
            w->asked.arg[1] = (long)rest.iov_base;
            w->asked.arg[2] = (long)rest.iov_len;
        }
        if (self.pending & PENDING_KICK)
            faults_apply();
        wait_again(w);
        const long result = wait_for(w, call);
        if (result <= 0)
            break;
        done += result;
        goes_on = self.pending ? is_only_kicked(&w->asked) : (size_t)result == rest.iov_len;
    }
    return done;
}

/* The call for real, as often as it takes: `drd fault` and handlers with SA_RESTART interrupt it unnoticed. */
static HOT long live_wait(struct call *call)
{
    struct wait wait;
    const uint64_t mask = self.program_mask;
    wait_begin(&wait, call);
    long result = wait_for(&wait, call);
    if (RARELY(self.pending))
        result = write_finish(&wait, call, result);
    call->entered = wait.asked.entered;
    call->is_announced = wait.asked.is_announced;
    call->is_file_call = wait.asked.is_file_call;
    self.program_mask = mask;
    if (wait.option)
        RAW(SYS_setsockopt, wait.socket, SOL_SOCKET, wait.option, &wait.longest_there, sizeof wait.longest_there);
    return result;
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

#define WITHOUT_DATA (SIZE_MAX - 1) /* as a limit: nil stands for the data */

/* Header and inputs where the next record goes; NULL if recording ended. */
static HOT uint8_t *record_inputs(const struct call *call, int code, size_t limit)
{
    const bool has_data = !call->entered && limit != WITHOUT_DATA;
    if (!stream_reserve(16 + inputs_size(call, has_data ? limit : 0)))
        return NULL;
    const bool enters = code == TRACE_ENTER;
    /* a record without a result, which is what is left of a process that is killed in the call. Then the result makes it longer */
    stream.at[0] = (uint8_t)(0x90 | (1 + enters + call_shape(call->info)->inputs));
    uint8_t *p = pack_int(stream.at + 1, code);
    if (enters)
        p = pack_int(p, call->nr);
    return inputs_write(call, p, limit, has_data);
}

static HOT void record_result(const struct call *call, uint8_t *p, long result, const struct mapped_object *object)
{
    const struct call_shape *shape = call_shape(call->info);
    size_t so_far = (size_t)(p - stream.at);
    bool outputs = result >= 0 || written_by_failure(call, result);
    if (!stream_reserve(so_far + (1 + TRACE_OBJECT_ELEMENTS) * PACK_MAX + (outputs ? outputs_size(call, result) : 0)))
        return;
    p = pack_int(p, result);
    if (outputs)
        p = outputs_write(call, result, p);
    if (object)
        p = pack_int(pack_int(pack_int(p, object->number), object->size), object->flags);
    stream.at[0] = (uint8_t)(0x90 | (2 + shape->inputs + (outputs ? shape->outputs : 0) + (object ? TRACE_OBJECT_ELEMENTS : 0)));
    stream_publish(p);
    self.place = PLACE_AFTER_CALL;
    if (RARELY(call->is_announced) && call->is_file_call && call_puts_to(call->nr) >= 0)
        stream_stamp(0); /* Readers take the end of a write from the stamp that follows it. */
}

/* Large data stays in the record of the result, which has only as much as the kernel took. */
static void record_enter(struct call *call, bool is_large)
{
    uint8_t *p = record_inputs(call, TRACE_ENTER, is_large ? WITHOUT_DATA : SIZE_MAX);
    if (!p)
        return;
    stream_publish(p);
    call->is_announced = true;
    call->entered = !is_large;
}

void live_enter(struct call *call)
{
    record_enter(call, inputs_are_large(call));
}

/* A process that is killed in the call leaves this record, without a result. Returns its end, or NULL. */
static HOT uint8_t *record_draft(const struct call *call, size_t limit)
{
    uint8_t *p = record_inputs(call, (int)call->nr, limit);
    if (p)
        stream.slot->draft = (uint64_t)(p - stream.at);
    return p;
}

/* The user that a call makes this process, for files. */
static uint32_t user_of(const struct call *call)
{
    switch (call->nr) {
    case SYS_setuid: case SYS_setfsuid: return (uint32_t)call->arg[0];
    case SYS_setreuid: case SYS_setresuid: return (uint32_t)call->arg[1];
    default: return 0;
    }
}

static long user_change(const struct call *call)
{
    const uint32_t user = stream.unkept ? 0 : stream_user_comes(user_of(call));
    long result = PROGRAM(call->nr, call->arg[0], call->arg[1], call->arg[2]);
    if (user && result >= 0)
        stream.slot->user = user;
    return result;
}

HOT long live_raw(struct call *call)
{
    const long *a = call->arg;
    long answer;
    if (call->info && call->info->disposition == CALL_REFUSE) {
        if (simulated && call->nr == SYS_io_uring_setup)
            simulated_ask(MAIL_REFUSED, call->nr, 0, 0);
        return -ENOSYS;
    }
    if (stream.is_linking && functions_answer(call, &answer))
        return answer;
    if (call->nr == SYS_prctl && (int)a[0] == PR_SET_TSC)
        return tsc_set((int)a[1]);
    if (call->nr == SYS_prctl && (int)a[0] == PR_GET_TSC)
        return tsc_get((int *)a[1]);
    if (java_is_call(call) && java_answer(call, &answer))
        return answer;
    if (schedule && holds_answer(call, &answer))
        return answer;
    if (simulated)
        return simulator_ask(call);
    if ((loader_answers(call, &answer)) || sandbox_answers(call, &answer) || signals_answer(call, &answer))
        return answer;
    if (RARELY(long_way & LONG_WAY_CUT) && datagrams_drop(call, &answer))
        return answer;
    if (user_of(call))
        return user_change(call);
    if (call->nr == SYS_tgkill)
        signals_sending(call);
    if (reach_hides(call, &answer))
        return answer;
    reach_before(call);
    if (call->nr == SYS_ptrace && tracer_begins(call))
        return 0;
    if (call->is_file_call)
        return file_wait_call(call, false);
    if (futex_wakes(call))
        return baton_wake(call);
    return PROGRAM(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
}

/* A call that is not expected to wait may still do so: open(2) of a FIFO, an ioctl(2) of a terminal, truncate(2) of a leased
 * file. The shim's handlers lack SA_RESTART, so the restart that the program asked for is done here. */
static long live_brief(struct call *call)
{
    /* The handler of a signal that comes just before the open may be what opens the other end, so it must run first. */
    if (is_open(call) && !simulated && !stream.is_linking && !common_any)
        return live_wait(call);

    const long result = live_raw(call);
    if (USUALLY(result != -EINTR) || !(self.pending & PENDING_SIGNAL) || shim_world != WORLD_LIVE)
        return result;

    const unsigned flags = call->info->flags;
    const bool never_restarts = flags & CALL_CLOSES || (flags & CALL_BLOCKS && !(flags & CALL_RESTARTS));
    if (!never_restarts && signals_restartable())
        signals_deliver_before(call);
    return result;
}

#define DRAFT_KEPT 128 /* bytes: calls that change their input have small ones */

/* Simulated runs have stream_stamp_simulated. */
static void stamp(void)
{
    if (shim_world == WORLD_LIVE && !simulated)
        stream_stamp(STAMP_INTERVAL);
}

/* A long write that waits for nothing, as live_output does it. */
static long live_block(struct call *call, long refused)
{
    const uint8_t *inputs_end = inputs_write(call, pack_int(repeated_room(), call->nr), SIZE_MAX, true);
    uint8_t *start = stream.at, *p = repeated_put(inputs_end, 1u + call_shape(call->info)->inputs);
    if (p)
        stream.slot->draft = (uint64_t)(p - start);
    long result = refused ? refused : live_brief(call);
    if (shim_world == WORLD_LIVE)
        repeated_end(call, start, p, result);
    return result;
}

/* Sends and writes: what goes out stands in the stream before it goes (`draft`), so that a kill -9 hides nothing. It is
 * taken down once: some calls change their input, as ppoll its timeout.
 * What is sent carries the time at which it was sent, however long the call waits: its peer may have it long before the call
 * returns. What waits carries the time at which it returns. */
static long live_output(struct call *call, bool waits, long refused)
{
    const size_t offered = inputs_size(call, SIZE_MAX);
    bool large = inputs_size_is_large(offered), sends = call_shape(call->info)->sends;
    if (sends)
        stamp();
    if (sends && !waits && repeated_may_be(call, offered))
        return live_block(call, refused);
    uint8_t saved[DRAFT_KEPT], *start = stream.at;
    if (waits && baton_threads > 1 && !large && !call->entered && !call->is_file_call)
        record_enter(call, false);
    if (large && call->is_file_call)
        record_draft(call, WITHOUT_DATA);
    uint8_t *p = large || call->entered ? NULL : record_draft(call, SIZE_MAX);
    size_t size = p ? (size_t)(p - start) : 0;
    /* In the simulator other threads may run during any call, also during one that does not wait. */
    const bool is_saved = (waits || simulated) && size <= sizeof saved;
    if (is_saved)
        memcpy(saved, start, size);
    long result = refused ? refused : waits ? live_wait(call) : live_brief(call);
    if (shim_world != WORLD_LIVE)
        return result;
    if (waits && !sends)
        stamp();
    if (p && stream.at != start) /* the time or other threads were recorded over the draft */
        p = is_saved && !call->entered && stream_reserve(size) ? (uint8_t *)memcpy(stream.at, saved, size) + size : NULL;
    if (!p && !(large && simulated && !call->is_file_call && zeros_record(call, result)))
        p = record_inputs(call, (int)call->nr, large ? inputs_taken(call, result) : SIZE_MAX);
    if (p)
        record_result(call, p, result, NULL);
    if (waits && sends)
        stamp();
    return result;
}

/* Calls that wait for a disk: people ask of each how long it took. The simulated clock stands still where nothing waits. */
static bool is_timed(const struct call *call)
{
    return !simulated && call_syncs(call->nr);
}

/* A child of vfork must not lose the baton at any moment: see baton_may_yield. */
static bool is_file_call(const struct call *call)
{
    const bool is_plain = !simulated && !stream.is_linking && !process_vfork_child && !sandbox_makes_wait();
    return is_plain && file_wait_covers(call);
}

/* The caller may be in that group, and then the call never returns. */
static bool kills_group(const struct call *call)
{
    return call->nr == SYS_kill && (int)call->arg[0] <= 0 && (int)call->arg[1] == SIGKILL;
}

HOT long live_call(struct call *call)
{
    live_prepare(call);
    bool waits = call_may_wait(call), timed = is_timed(call);
    call->is_file_call = is_file_call(call);
    if (timed)
        stream_stamp(0);
    if (timed && baton_threads > 1)
        record_enter(call, false); /* A sync nearly always waits, so it releases the baton at once. */
    if (call->nr == SYS_setuid || call->nr == SYS_setreuid || call->nr == SYS_setresuid)
        user_admit(call);
    long refused = faults_refuse(call); /* may leave a record of its own: before the call's is begun */
    if (waits && !simulated && (call->nr == SYS_flock || call->nr == SYS_fcntl))
        record_enter(call, false); /* A process that is killed while it waits for a lock would leave no record of the wait. */
    if (call_shape(call->info)->data)
        return live_output(call, waits, refused);
    if (waits && call->nr == SYS_futex && baton_threads > 1 && futex_is_taken(call)) {
        record_enter(call, false);
        futex_begin(call);
    }
    if (timed && common_any) /* meanwhile others can run */
        common_leave();
    const uint64_t events = stream.events;
    const bool may_not_return = call->is_file_call || (timed && !call->entered) || kills_group(call);
    uint8_t *draft = may_not_return ? record_draft(call, SIZE_MAX) : NULL;
    long result = refused ? refused : waits ? live_wait(call) : live_brief(call);
    if (timed && common_any)
        common_enter();
    ring_note(call, result);
    if ((waits || timed) && shim_world == WORLD_LIVE)
        stream_stamp(timed ? 0 : STAMP_INTERVAL);
    if (shim_world != WORLD_LIVE)
        return result;
    if (draft && stream.events == events && !stream.is_linking)
        record_result(call, draft, result, NULL);
    else
        live_note(call, result);
    return result;
}

void live_note(const struct call *call, long result)
{
    live_note_mapping(call, result, NULL);
}

void live_note_mapping(const struct call *call, long result, const struct mapped_object *object)
{
    uint8_t *p = shim_world == WORLD_LIVE ? record_inputs(call, (int)call->nr, SIZE_MAX) : NULL;
    if (p)
        record_result(call, p, result, object);
}
