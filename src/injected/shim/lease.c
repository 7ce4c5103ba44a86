/* Calls of the simulated world that the thread answers itself, and notes: trace/lease.h. */
#include "shim/holds.h"

#include <errno.h>
#include <linux/futex.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "trace/splitmix.h"

#define DRAWN_MOST 64    /* bytes of a getrandom */
#define PARTS_MOST 8     /* of a writev */
#define SLEEPS_MOST 1000 /* between two questions, so that a simulation can be stopped */

static struct lease_file *file_leased(struct lease *l, long fd, long set, uint32_t use)
{
    for (uint32_t i = 0; i < l->files; i++)
        if (l->file[i].fd == (int32_t)fd && l->file[i].set == (int32_t)set && (l->file[i].use & use) == use)
            return &l->file[i];
    return NULL;
}

/* The call as the simulator is to go through it, and its time. What it gave stands at the end of `text`: `size` bytes.
 */
static bool note(struct lease *l, const struct call *call, long result, const void *given, size_t size)
{
    struct lease_call *c = &l->call[l->calls++];
    c->nr = call->nr;
    memcpy(c->arg, call->arg, sizeof c->arg);
    c->result = result;
    c->now = simulated->now;
    c->address = (uintptr_t)given;
    c->where = l->filled;
    c->size = (uint32_t)size;
    l->filled += (uint32_t)size;
    l->left--;
    simulated->now += MAILBOX_CALL_COST;
    return true;
}

/* What the program gives is kept: it may change it before the simulator looks. */
static bool keep(const struct lease *l, size_t behind, const void *given, size_t size)
{
    return size <= LEASE_TEXT - l->filled - behind && !shim_copy((uint8_t *)l->text + l->filled + behind, given, size);
}

static HOT bool reads(struct lease *l, const struct call *call, uint32_t use, long *result)
{
    struct lease_file *f = file_leased(l, call->arg[0], -1, use);
    const bool waits_not = use & LEASE_SOCKET && call->arg[3] & MSG_DONTWAIT;
    const size_t wanted = (size_t)call->arg[2];
    if (!f || !wanted || (f->use & LEASE_WHOLE && wanted < sizeof(uint64_t)))
        return false;
    if (wanted > f->size && !(f->use & LEASE_ALL))
        return false;
    if (!f->size) {
        *result = -EAGAIN;
        return (waits_not || f->use & LEASE_AGAIN) && note(l, call, *result, NULL, 0);
    }
    const size_t taken = wanted < f->size ? wanted : f->size;
    if (shim_copy((void *)call->arg[1], l->text + f->where, taken))
        return false;
    f->where += (uint32_t)taken;
    f->size -= (uint32_t)taken;
    *result = (long)taken;
    return note(l, call, *result, NULL, 0);
}

/* What is sent may be answered as soon as it can have come. The bytes stand in `text`. */
static bool written(struct lease *l, struct lease_file *f, const struct call *call, size_t size, long *result)
{
    const uint64_t comes = simulated->now + MAILBOX_CALL_COST + l->soonest;
    if (!size || size > f->room)
        return false;
    if (f->use & LEASE_SEND && comes < l->until)
        l->until = comes;
    f->room -= (uint32_t)size;
    *result = (long)size;
    return note(l, call, *result, (void *)call->arg[1], size);
}

static HOT bool writes(struct lease *l, const struct call *call, uint32_t use, long *result)
{
    struct lease_file *f = file_leased(l, call->arg[0], -1, use);
    const size_t size = (size_t)call->arg[2];
    return f && keep(l, 0, (void *)call->arg[1], size) && written(l, f, call, size, result);
}

/* As one write of all parts. */
static bool writes_parts(struct lease *l, const struct call *call, long *result)
{
    struct lease_file *f = file_leased(l, call->arg[0], -1, LEASE_WRITE);
    struct iovec part[PARTS_MOST];
    struct call one = *call;
    size_t size = 0;
    if (!f || call->arg[2] <= 0 || call->arg[2] > PARTS_MOST ||
        shim_copy(part, (void *)call->arg[1], (size_t)call->arg[2] * sizeof *part))
        return false;
    for (long i = 0; i < call->arg[2]; size += part[i++].iov_len)
        if (!keep(l, size, part[i].iov_base, part[i].iov_len))
            return false;
    one.nr = SYS_write;
    one.arg[2] = (long)size;
    return written(l, f, &one, size, result);
}

static bool draws(struct lease *l, const struct call *call, long *result)
{
    uint64_t state = l->numbers, word[DRAWN_MOST / 8];
    const size_t size = (size_t)call->arg[1];
    if (!size || size > sizeof word || call->arg[2] & ~7l)
        return false;
    for (size_t i = 0; i * 8 < size; i++)
        word[i] = splitmix_next(&state);
    if (shim_copy((void *)call->arg[0], word, size))
        return false;
    l->numbers = state;
    *result = (long)size;
    return note(l, call, *result, NULL, 0);
}

static bool watches(struct lease *l, const struct call *call, long *result)
{
    *result = 0;
    return call->arg[1] == EPOLL_CTL_MOD && file_leased(l, call->arg[2], call->arg[0], LEASE_WATCH) &&
           keep(l, 0, (void *)call->arg[3], sizeof(struct epoll_event)) &&
           note(l, call, 0, (void *)call->arg[3], sizeof(struct epoll_event));
}

static HOT long waiters_wake(struct lease_threads *threads, uint64_t word, long most)
{
    long woken = 0;
    for (uint32_t i = 0; i < threads->waiters && woken < most; i++)
        if (threads->word[i] == word) {
            threads->word[i] = 0;
            woken++;
        }
    return woken;
}

static bool zero_put(long address)
{
    return !address || !shim_copy((void *)address, &(uint32_t){0}, sizeof(uint32_t));
}

static HOT bool threads_answer(struct lease *l, const struct call *call, long *result)
{
    struct lease_threads *threads = &simulated->threads;
    const long *a = call->arg;
    if (!threads->tid)
        return false;
    if (call->nr == SYS_gettid)
        *result = threads->tid;
    else if (call->nr == SYS_getcpu && zero_put(a[0]) && zero_put(a[1]))
        *result = 0;
    else if (call->nr == SYS_futex && (int)a[1] == FUTEX_WAKE_PRIVATE && a[0])
        *result = waiters_wake(threads, (uint64_t)a[0], a[2]);
    else
        return false;
    spin_asked();
    return note(l, call, *result, NULL, 0);
}

/* A recvfrom(2) or sendto(2) without an address, and without a flag that changes which bytes it moves. */
static bool is_plain(const struct call *call)
{
    return !call->arg[4] && !(call->arg[3] & ~(MSG_DONTWAIT | MSG_NOSIGNAL));
}

/* The lease is left as the simulator's answer would leave it: a sleep begins a new turn. */
HOT bool lease_waits(uint64_t ns)
{
    struct lease *l = simulated_lease();
    struct lease_waits *w = &simulated->waits;
    const uint64_t end = simulated->now + MAILBOX_CALL_COST + ns;
    if (!l || w->instants + l->calls >= w->left || stream.events >= l->event)
        return false;
    if (end < ns || end >= w->until)
        return false;
    const bool may_sleep = w->is_alone && !l->calls && w->sleeps < SLEEPS_MOST;
    if (ns && !may_sleep)
        return false;

    simulated->now = end;
    if (ns) {
        w->sleeps++;
        w->instants = 0;
        w->left = l->left = LEASE_BURST;
    } else {
        w->instants++;
        l->left = 0;
    }
    return true;
}

/* The two calls in which Go's runtime waits. */
static HOT bool sleeps(const struct lease *l, const struct call *call)
{
    const long *a = call->arg;
    if (call->nr == SYS_epoll_pwait) {
        const bool is_quiet = a[0] >= 0 && a[0] == simulated->waits.quiet_set && !l->calls;
        const bool is_plain_wait = (int)a[2] > 0 && (int)a[3] >= 0 && !a[4];
        return is_quiet && is_plain_wait && lease_waits((uint64_t)(int)a[3] * 1000000u);
    }

    struct timespec time;
    if (call->nr != SYS_nanosleep || shim_copy(&time, (void *)a[0], sizeof time))
        return false;
    return !time.tv_sec && time.tv_nsec > 0 && time.tv_nsec < 1000000000 && lease_waits((uint64_t)time.tv_nsec);
}

HOT bool lease_answers(const struct call *call, long *result)
{
    const long *a = call->arg;
    struct lease *l = simulated_lease();
    if (l && sleeps(l, call)) {
        spin_asked();
        *result = 0;
        return true;
    }
    if (!l || !l->left || l->calls == LEASE_CALLS || stream.events >= l->event ||
        simulated->now + MAILBOX_CALL_COST >= l->until)
        return false;
    switch (call->nr) {
    case SYS_read: return reads(l, call, LEASE_READ, result);
    case SYS_recvfrom: return is_plain(call) && reads(l, call, LEASE_READ | LEASE_SOCKET, result);
    case SYS_accept:
    case SYS_accept4:
        *result = -EAGAIN;
        return file_leased(l, a[0], -1, LEASE_ACCEPT) && note(l, call, -EAGAIN, NULL, 0);
    case SYS_write: return writes(l, call, LEASE_WRITE, result);
    case SYS_sendto: return is_plain(call) && writes(l, call, LEASE_WRITE | LEASE_SOCKET, result);
    case SYS_writev: return writes_parts(l, call, result);
    case SYS_getrandom: return draws(l, call, result);
    case SYS_epoll_ctl: return watches(l, call, result);
    case SYS_gettid:
    case SYS_getcpu: /* RocksDB asks for each counter that it raises. */
    case SYS_futex: return threads_answer(l, call, result);
    default: return false;
    }
}
