/* What is particular to arm64: the gate, the trap frame, the thread pointer, and the numbers of system calls. */
#ifndef DRD_SHIM_ARCH_H
#define DRD_SHIM_ARCH_H

#include <linux/audit.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <ucontext.h>

/* In here and in the run a call has the number that it has on x86-64. The kernel's own are met where a call comes in
 * (frame_call) and where it is made (shim_syscall). */
#include "trace/numbers.h"
#define NATIVE_NUMBER(name, number) NATIVE_SYS_##name = number,
enum native_number {
#include "shim/arch/aarch64/numbers.def"
};
#undef NATIVE_NUMBER
#define NATIVE(call) NATIVE_##call /* of a call that is named SYS_... */
long native_number(long nr);
long run_number(long native);

#define MACHINE_ELF 183 /* EM_AARCH64 */
#define MACHINE_AUDIT AUDIT_ARCH_AARCH64
#define MACHINE_NAME "aarch64"       /* AT_PLATFORM */
#define IMAGES_HAVE_LARGE_PAGES true /* of 64 KiB: linkers have this as their standard */
#define MAP_32BIT 0                  /* mmap(2) and ptrace(2): x86-64 alone has these */
#define PTRACE_GETREGS 12
#define PTRACE_GETFPREGS 14
#define user_fpregs_struct user_fpsimd_struct
#define CAN_STEP false /* PSTATE.SS belongs to the kernel */

#define OWN_CALL 0x4452444300000000l /* see RAW; gate.S knows it too */

extern char shim_gate_begin[], shim_gate_end[];
extern char shim_interruptible_begin[], shim_interruptible_end[], shim_interrupted[];
extern char shim_copy_begin[], shim_copy_end[], shim_copy_fault[], shim_string_at[], shim_string_fault[];

/* See calls.c. */
long shim_syscall(long nr, long a, long b, long c, long d, long e, long f);
long shim_syscall_interruptible(long nr, long a, long b, long c, long d, long e, long f, volatile uint64_t *pending);

static inline long program_call_here(long nr, const long a[6])
{
    return shim_syscall(nr, a[0], a[1], a[2], a[3], a[4], a[5]);
}

/* See gate.S. */
long native_call(long native, long a, long b, long c, long d, long e, long f);
long native_call_interruptible(long native, long a, long b, long c, long d, long e, long f, volatile uint64_t *pending);
void shim_restorer(void);
void shim_sigreturn(uintptr_t frame) __attribute__((noreturn)); /* a struct ucontext, behind its siginfo_t */
void shim_thread_leave(uint32_t *word, uint32_t value) __attribute__((noreturn));
void shim_thread_exit(volatile uint32_t *word, uint32_t value, uint32_t *tid_word, int status)
    __attribute__((noreturn));
long shim_trap(long nr);
size_t shim_copy(void *to, const void *from, size_t bytes);
long shim_string(const char *string, size_t max);

/* A thread or process about to run on a stack of its own. gate.S knows the order of the first ones. born() runs on
 * `gate_stack`. */
struct birth {
    void (*born)(struct birth *);
    uint64_t gate_stack;
    uint64_t x[31], pc;
    /* for born() */
    void *slot; /* of the loader's, see door.h */
    uint32_t number, tid, mail, home;
    uint32_t *clear_tid;
    bool companion;
    uint64_t blocked, program_mask, stack_end;
    uint64_t mask; /* see thread_begin */
};
long shim_clone(unsigned long flags, uintptr_t stack, void *ptid, void *ctid, unsigned long tls, struct birth *birth);

static inline void cpu_relax(void)
{
    __asm__ volatile("yield");
}

/* What `self` means. The register for that is the program's own, but the gate runs on stacks of its own alone
 * (loader/slots.c), and each begins with this word. */
#define GATE_STACK 65536ul
static inline struct thread *thread_self(void)
{
    uintptr_t sp;
    __asm__("mov %0, sp" : "=r"(sp));
    return *(struct thread *const *)(sp & ~(GATE_STACK - 1));
}

static inline void *thread_pointer(void)
{
    void *p;
    __asm__("mrs %0, tpidr_el0" : "=r"(p));
    return p;
}

/* Of many bytes: memcpy and memset of raw.c. */
static inline void copy_many(uint8_t *to, const uint8_t *from, size_t n)
{
    __asm__ volatile("1: subs %2, %2, #16\n b.lo 2f\n ldp x9, x10, [%1], #16\n stp x9, x10, [%0], #16\n b 1b\n"
                     "2: adds %2, %2, #16\n b.eq 4f\n"
                     "3: ldrb w9, [%1], #1\n strb w9, [%0], #1\n subs %2, %2, #1\n b.ne 3b\n 4:"
                     : "+r"(to), "+r"(from), "+r"(n)
                     :
                     : "x9", "x10", "cc", "memory");
}

static inline void fill_many(uint8_t *to, int byte, size_t n)
{
    const uint64_t pattern = 0x0101010101010101u * (uint8_t)byte;
    __asm__ volatile("1: subs %1, %1, #16\n b.lo 2f\n stp %2, %2, [%0], #16\n b 1b\n"
                     "2: adds %1, %1, #16\n b.eq 4f\n"
                     "3: strb %w2, [%0], #1\n subs %1, %1, #1\n b.ne 3b\n 4:"
                     : "+r"(to), "+r"(n)
                     : "r"(pattern)
                     : "cc", "memory");
}

/* Names in the vDSO, and the calls that do the same: vdso(7). */
#define VDSO_FUNCTIONS                                                                                                 \
    {"__kernel_clock_gettime", SYS_clock_gettime}, {"__kernel_gettimeofday", SYS_gettimeofday},                        \
        {"__kernel_clock_getres", SYS_clock_getres}, {"__kernel_getrandom", SYS_getrandom},

/* brk #0. The trap stands before it. */
typedef uint32_t breakpoint_code;
#define BREAKPOINT ((breakpoint_code)0xd4200000)
#define BREAKPOINT_BEHIND 0

#define COUNTER_SIGNAL SIGTRAP /* of tsc_handle */

/* The processor is to fetch code anew that was written as data: "Synchronization and coherency issues between data and
 * instruction accesses" in the Arm Architecture Reference Manual. Cache lines have 16 bytes at least. */
static inline void code_written(const void *from, const void *to)
{
    const uintptr_t first = (uintptr_t)from & ~15ul;
    for (uintptr_t at = first; at < (uintptr_t)to; at += 16)
        __asm__ volatile("dc cvau, %0" : : "r"(at) : "memory");
    __asm__ volatile("dsb ish" : : : "memory");
    for (uintptr_t at = first; at < (uintptr_t)to; at += 16)
        __asm__ volatile("ic ivau, %0" : : "r"(at) : "memory");
    __asm__ volatile("dsb ish\n isb" : : : "memory");
}

/* Replaces an instruction of the program's text; false: it is none. loader/arch/aarch64/sites.c */
bool code_replace(uint32_t *at, uint32_t code);

/* ---- the frame of a signal ---- */

/* The trapped call. clone(2) has its last two arguments the other way round. */
static inline long frame_call(const ucontext_t *uc, long a[6])
{
    const uint64_t *x = (const uint64_t *)uc->uc_mcontext.regs;
    const long nr = run_number((int)x[8]);
    for (int i = 0; i < 6; i++)
        a[i] = (long)x[i];
    if (nr == SYS_clone)
        a[3] = (long)x[4], a[4] = (long)x[3];
    return nr;
}

static inline long frame_result(const ucontext_t *uc)
{
    return (long)uc->uc_mcontext.regs[0];
}

static inline void frame_set_result(ucontext_t *uc, long result)
{
    uc->uc_mcontext.regs[0] = (uint64_t)result;
}

static inline uintptr_t frame_stack(const ucontext_t *uc)
{
    return uc->uc_mcontext.sp;
}

static inline void frame_set_stack(ucontext_t *uc, uintptr_t stack)
{
    uc->uc_mcontext.sp = stack;
}

static inline uintptr_t frame_pc(const ucontext_t *uc)
{
    return uc->uc_mcontext.pc;
}

static inline void frame_set_pc(ucontext_t *uc, uintptr_t pc)
{
    uc->uc_mcontext.pc = pc;
}

/* A call changes no register but that of its result. */
static inline void frame_set_call_ended(ucontext_t *uc)
{
    (void)uc;
}

/* The program goes on where `from` stands. */
static inline void frame_copy_registers(ucontext_t *to, const ucontext_t *from)
{
    __builtin_memcpy(to->uc_mcontext.regs, from->uc_mcontext.regs, sizeof to->uc_mcontext.regs);
    to->uc_mcontext.sp = from->uc_mcontext.sp;
    to->uc_mcontext.pc = from->uc_mcontext.pc;
    to->uc_mcontext.pstate = from->uc_mcontext.pstate;
}

static inline void birth_registers(struct birth *b, const ucontext_t *uc)
{
    __builtin_memcpy(b->x, uc->uc_mcontext.regs, sizeof b->x);
    b->pc = uc->uc_mcontext.pc;
}

void frame_step(ucontext_t *uc, bool on);                  /* one instruction, by a breakpoint behind it: next.c */
bool frame_step_left(const ucontext_t *uc);                /* another thread had given way before it came there */
uintptr_t frame_next(const ucontext_t *uc, uint32_t code); /* where it comes behind this instruction: next.c */

/* What the registers hold: `frame_kept` of those that functions keep, `frame_registers` of all but the program counter.
 */
static inline uint64_t frame_mixed(const ucontext_t *uc, int from, int to)
{
    uint64_t mixed = 0;
    for (int i = from; i < to; i++)
        mixed = (mixed ^ uc->uc_mcontext.regs[i]) * 0x9e3779b97f4a7c15u;
    return mixed;
}

static inline uint64_t frame_kept(const ucontext_t *uc)
{
    return frame_mixed(uc, 19, 30) ^ uc->uc_mcontext.sp;
}

static inline uint64_t frame_registers(const ucontext_t *uc)
{
    return frame_mixed(uc, 0, 31) ^ uc->uc_mcontext.sp;
}

/* The registers that a function must keep, its stack and its place, as DWARF for the Arm 64-bit architecture numbers
 * them; behind them the program counter. */
static inline void registers_here(volatile uint64_t at[33])
{
    __asm__ volatile("stp x19, x20, [%0, #152]\n stp x21, x22, [%0, #168]\n stp x23, x24, [%0, #184]\n"
                     "stp x25, x26, [%0, #200]\n stp x27, x28, [%0, #216]\n stp x29, x30, [%0, #232]\n"
                     "mov x9, sp\n adr x10, 0f\n stp x9, x10, [%0, #248]\n 0:"
                     :
                     : "r"(at)
                     : "x9", "x10", "memory");
}

/* The same of where a signal came, all of them. */
static inline void registers_there(const ucontext_t *uc, uint64_t at[33])
{
    __builtin_memcpy(at, uc->uc_mcontext.regs, 31 * sizeof *at);
    at[31] = uc->uc_mcontext.sp;
    at[32] = uc->uc_mcontext.pc;
}
#endif
