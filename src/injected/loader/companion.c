/* LeakSanitizer looks for pointers in the registers and stacks of its threads from a process that shares their memory,
 * and traces them. In the stream that process is one more thread. What it asks for are the registers of the program,
 * not those of the gate in which its threads wait: so they are answered here, and are the same in a replay, where
 * nobody traces anybody. ptrace(2), clone(2). */
#include "loader/loader.h"

#include <linux/elf.h>
#include <linux/futex.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/user.h>

volatile uint32_t companions OFTEN;

static bool is_over(const struct slot *s)
{
    return !__atomic_load_n(&s->is_alive, __ATOMIC_SEQ_CST);
}

uint32_t *companion_begins(void *slot, uint32_t *clear_tid)
{
    struct slot *s = slot;
    s->state.companion = true; /* others may ask before it has run */
    s->state.clear_tid = clear_tid;
    __atomic_fetch_add(&companions, 1, __ATOMIC_SEQ_CST);
    long_way_set(LONG_WAY_COMPANION);
    return &s->is_alive;
}

bool companion_had(uint32_t ticket)
{
    const struct slot *s;
    for (uint32_t i = 0; (s = slot_number(i)); i++)
        if (s->is_used && s->state.companion && s->state.ticket == ticket && is_over(s))
            return true;
    return false;
}

/* Whoever waits for the end of one waits for the word that the kernel clears. What the program knows as that word
 * changes while the baton is held, so that a replay knows when. set_tid_address(2). */
void companion_awaits(struct call *call)
{
    const int operation = (int)call->arg[1] & FUTEX_CMD_MASK;
    struct slot *s;
    uint32_t value;
    if (call->nr != SYS_futex || (operation != FUTEX_WAIT && operation != FUTEX_WAIT_BITSET) ||
        shim_copy(&value, (void *)call->arg[0], sizeof value) || value != (uint32_t)call->arg[2])
        return;
    for (uint32_t i = 0; (s = slot_number(i)); i++) {
        if (!s->is_used || !s->state.companion || (long)s->state.clear_tid != call->arg[0])
            continue;
        call->arg[0] = (long)&s->is_alive;
        call->arg[1] &= ~(long)FUTEX_PRIVATE_FLAG;
        call->arg[2] = 1;
        return;
    }
}

void companions_bury(void)
{
    struct slot *s;
    const uint32_t none = 0;
    for (uint32_t i = 0; companions && (s = slot_number(i)); i++) {
        if (!s->is_used || !s->state.companion || s == slot_here() || !is_over(s))
            continue;
        uint32_t *word = s->state.clear_tid;
        uint8_t *p = word && !shim_copy(word, &none, sizeof none) ? stream_event(TRACE_MAPPED, 2, sizeof none) : NULL;
        if (p)
            stream_publish(put_bytes(pack_int(p, (int64_t)(uintptr_t)word), &none, sizeof none));
        if (word)
            RAW(SYS_futex, word, FUTEX_WAKE, INT32_MAX, 0, 0, 0);
        s->is_used = false;
        __atomic_fetch_sub(&companions, 1, __ATOMIC_SEQ_CST);
        __atomic_fetch_sub(&baton_threads, 1, __ATOMIC_SEQ_CST);
    }
}

/* The general registers alone: whoever wants others does without them where the processor has none. */
static long registers_give(const long a[6])
{
    struct user_regs_struct regs;
    struct iovec room = {(void *)a[3], sizeof regs};
    if (a[0] == PTRACE_GETREGSET && (a[2] != NT_PRSTATUS || shim_copy(&room, (void *)a[3], sizeof room)))
        return -EINVAL;
    if (!registers_read(slot_of((uint32_t)a[1]), &regs))
        return -EIO;
    if (room.iov_len > sizeof regs)
        room.iov_len = sizeof regs;
    if (shim_copy(room.iov_base, &regs, room.iov_len))
        return -EFAULT;
    return a[0] == PTRACE_GETREGSET && shim_copy((void *)a[3], &room, sizeof room) ? -EFAULT : 0;
}

long loader_trace_threads(const struct call *call)
{
    const long *a = call->arg;
    if (a[0] == PTRACE_GETREGS || a[0] == PTRACE_GETREGSET)
        return registers_give(a);
    if (a[0] == PTRACE_ATTACH || a[0] == PTRACE_SEIZE)
        self.keeps_turn = true; /* the others will be stopped, and could not give theirs back */
    return shim_world == WORLD_TRACE ? 0 : RAW(SYS_ptrace, a[0], a[1], a[2], a[3]);
}
