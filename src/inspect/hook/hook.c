/* The code that drd puts into a replayed process. It hands each hit to drd or to the resident engine, and passes the
 * shim's signals on. It links no library, and touches only the general registers. */
#include <fcntl.h>
#include <linux/futex.h>
#include <signal.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <ucontext.h>

#include "hook/hook.h"

#define STATE ((struct hook_state *)HOOK_STATE)
#define MAILBOX ((struct hook_mailbox *)HOOK_MAILBOX)
#define OWN_CALL 0x4452444300000000 /* as in the shim: the program's own seccomp filter lets such a call pass */
#define EXIT_FAILED 125

typedef void (*signal_handler)(int signo, siginfo_t *info, void *context);

struct kernel_sigaction {
    void *handler;
    unsigned long flags;
    void *restorer;
    uint64_t mask;
};

/* The gate would take a call from any other address for the program's. */
long hook_kernel_call(long number, long a, long b, long c, long d, long e)
{
    register long fourth __asm__("r10") = d;
    register long fifth __asm__("r8") = e;
    register long sixth __asm__("r9") = number == SYS_mmap ? 0 : OWN_CALL;
    __asm__ volatile("call *%[gate]"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(fourth), "r"(fifth), "r"(sixth), [gate] "b"(STATE->syscall)
                     : "rcx", "r11", "memory");
    return number;
}

void hook_give_up(void)
{
    for (;;)
        hook_kernel_call(SYS_exit_group, EXIT_FAILED, 0, 0, 0, 0);
}

/* ---- signals ---- */

static bool is_in_stub(uint64_t pc)
{
    return pc - HOOK_LIBRARY_STUBS < HOOK_STUBS_BYTES || pc - STATE->program_stubs < HOOK_STUBS_BYTES;
}

static uint64_t site_of(uint64_t pc_in_stub)
{
    return *(const uint64_t *)(pc_in_stub - pc_in_stub % HOOK_STUB_BYTES + HOOK_STUB_SITE);
}

/* An instruction that is too short for a jump has HOOK_TRAP in its place. If a stub's copy of an instruction faults,
 * the program's handler must see the original. */
static void on_fault(int signo, siginfo_t *info, void *context)
{
    greg_t *pc = &((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
    if (*pc == (greg_t)hook_copy_move) {
        *pc = (greg_t)hook_copy_end;
        return;
    }
    if (MAILBOX->is_evaluating) /* It read unmapped memory, or called a function that the image lacks. */
        hook_give_up();

    const struct hook_slot *slot = hook_slot_find(MAILBOX, (uint64_t)*pc);
    if (slot->site && info->si_code == SI_KERNEL) {
        *pc = (greg_t)slot->stub;
        return;
    }

    if (is_in_stub((uint64_t)*pc))
        *pc = (greg_t)site_of((uint64_t)*pc);
    ((signal_handler)STATE->fault_handler)(signo, info, context);
}

/* When the shim steps over a site, only the instructions that were moved into the stub count. */
static void on_trap(int signo, siginfo_t *info, void *context)
{
    const uint64_t pc = (uint64_t)((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
    const uint64_t offset = pc % HOOK_STUB_BYTES;
    bool is_ours = pc - HOOK_CODE < HOOK_STATE - HOOK_CODE;
    if (is_in_stub(pc))
        is_ours = !offset || offset != *(const uint8_t *)(pc - offset + HOOK_STUB_SECOND);
    if (!is_ours)
        ((signal_handler)STATE->trap_handler)(signo, info, context);
}

static bool handler_prepend(int signo, signal_handler handler, void **former)
{
    struct kernel_sigaction action = {0};
    if (hook_kernel_call(SYS_rt_sigaction, signo, 0, (long)&action, sizeof action.mask, 0) ||
        !(action.flags & SA_SIGINFO))
        return false;
    *former = action.handler;
    action.handler = (void *)handler;
    return !hook_kernel_call(SYS_rt_sigaction, signo, (long)&action, 0, sizeof action.mask, 0);
}

/* ---- hits ---- */

static bool start(void)
{
    const long fd = hook_kernel_call(SYS_open, (long)STATE->path, O_RDWR | O_CLOEXEC, 0, 0, 0);
    if (fd < 0)
        return false;
    const long mapped =
        hook_kernel_call(SYS_mmap, HOOK_MAILBOX, sizeof *MAILBOX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd);
    hook_kernel_call(SYS_close, fd, 0, 0, 0, 0);
    return mapped == HOOK_MAILBOX && handler_prepend(SIGSEGV, on_fault, &STATE->fault_handler) &&
           handler_prepend(SIGTRAP, on_trap, &STATE->trap_handler);
}

static void prefetch_make(struct hook_prefetch *p)
{
    for (uint64_t i = 0; i < p->count; i++)
        p->is_readable[i] = hook_copy(p->line[i], (const void *)p->address[i], HOOK_LINE);
}

static void turn_give(void)
{
    if (hook_turn_give(MAILBOX, HOOK_DRD_READS))
        hook_kernel_call(SYS_futex, (long)&MAILBOX->turn, FUTEX_WAKE, 1, 0, 0);
    while (!hook_turn_await(MAILBOX, HOOK_PROCESS_RUNS, true))
        hook_kernel_call(SYS_futex, (long)&MAILBOX->turn, FUTEX_WAIT, HOOK_DRD_READS, 0, 0);
    hook_turn_await(MAILBOX, HOOK_PROCESS_RUNS, false);
}

void hook_drd_call(enum hook_call call, uint64_t a, uint64_t b)
{
    MAILBOX->call = call;
    MAILBOX->argument[0] = a;
    MAILBOX->argument[1] = b;
    turn_give();
}

/* The engine uses the floating-point registers too. Without a frame, it begins. */
static void engine_run(const struct hook_frame *frame)
{
    _Alignas(16) uint8_t floats[512];
    __asm__ volatile("fxsave64 %0" : "=m"(floats) : : "memory");
    MAILBOX->is_evaluating = true;
    if (frame)
        resident_hit(frame, site_of(frame->stub));
    else
        resident_begin();
    MAILBOX->is_evaluating = false;
    __asm__ volatile("fxrstor64 %0" : : "m"(floats) : "memory");
}

/* A pointer precedes the words that it leads to, so freed memory is seldom read. If it faults, ptrace takes over. */
static bool words_are_unchanged(void)
{
    const struct hook_word *w = MAILBOX->word, *end = w + MAILBOX->words;
    *(volatile bool *)&MAILBOX->is_evaluating = true;
    while (w < end && (*(const volatile uint64_t *)w->address & w->mask) == w->value)
        w++;
    *(volatile bool *)&MAILBOX->is_evaluating = false;
    return w == end;
}

static bool is_known_call(const struct hook_slot *slot, const struct hook_frame *frame)
{
    uint64_t registers[17];
    if (!slot->object.number)
        return true;
    hook_registers_export(frame, slot->site, registers);
    uint64_t object = registers[slot->object.number - 1];
    if (slot->object.is_indirect) /* The function is about to read it too. */
        object = *(const uint64_t *)object;
    const uint64_t key = hook_call_key(slot->site, frame->rsp, object);
    return MAILBOX->known_call[hook_call_find(MAILBOX->known_call, key)] == key;
}

static bool hit_queue(const struct hook_slot *slot, const struct hook_frame *frame)
{
    const bool has_room = MAILBOX->has_words && MAILBOX->queued < HOOK_QUEUE;
    if (!slot->may_queue || !has_room || !is_known_call(slot, frame) || !words_are_unchanged())
        return false;
    MAILBOX->queue[MAILBOX->queued++] =
        (struct hook_queued_hit){slot->site, *(const uint64_t *)MAILBOX->events, frame->rdi};
    return true;
}

/* The first call is no hit: drd sends the process through a stub when it detaches. */
void hook_hit(const struct hook_frame *frame)
{
    const bool is_first = !STATE->has_started;
    STATE->has_started = true;
    if (is_first && !start())
        hook_give_up();
    if (!is_first && hook_slot_find(MAILBOX, site_of(frame->stub))->is_spare)
        return;
    if (STATE->is_resident)
        engine_run(is_first ? NULL : frame);
    if (is_first || STATE->is_resident)
        return;

    MAILBOX->site = site_of(frame->stub);
    const struct hook_slot *slot = hook_slot_find(MAILBOX, MAILBOX->site);
    const bool is_early = slot->muted_until && *(const uint64_t *)MAILBOX->events < slot->muted_until;
    if (slot->is_muted || is_early || hit_queue(slot, frame)) {
        MAILBOX->muted_hits++;
        return;
    }
    hook_copy(&MAILBOX->frame, frame, sizeof *frame);
    prefetch_make(&MAILBOX->prefetch);
    turn_give();
}
