/* What is particular to x86-64: the gate, the trap frame, the thread pointer. Another machine is another folder. */
#ifndef DRD_SHIM_ARCH_H
#define DRD_SHIM_ARCH_H

#include <linux/audit.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <ucontext.h>

#define MACHINE_ELF 62 /* EM_X86_64 */
#define MACHINE_AUDIT AUDIT_ARCH_X86_64
#define MACHINE_NAME "x86_64" /* AT_PLATFORM */
#define NATIVE(call) (call)   /* the kernel's number of a call that is named SYS_... */
#define native_number(nr) (nr)
#define native_call shim_syscall
#define CAN_STEP true
#define IMAGES_HAVE_LARGE_PAGES false

#define OWN_CALL 0x4452444300000000l /* see RAW; gate.S knows it too */

extern char shim_gate_begin[], shim_gate_end[];
extern char shim_interruptible_begin[], shim_interruptible_end[], shim_interrupted[];
extern char shim_copy_begin[], shim_copy_end[], shim_copy_fault[], shim_string_at[], shim_string_fault[];

/* See gate.S. */
long shim_syscall(long nr, long a, long b, long c, long d, long e, long f);
long shim_syscall_interruptible(long nr, long a, long b, long c, long d, long e, long f, volatile uint64_t *pending);
void shim_restorer(void);
void shim_sigreturn(uintptr_t stack) __attribute__((noreturn));
void shim_thread_leave(uint32_t *word, uint32_t value) __attribute__((noreturn));
void shim_thread_exit(volatile uint32_t *word, uint32_t value, uint32_t *tid_word, int status) __attribute__((noreturn));
long shim_trap(long nr);
size_t shim_copy(void *to, const void *from, size_t bytes);
long shim_string(const char *string, size_t max);

/* As shim_syscall, by two jumps to an instruction of its own in the gate and back: a return would be mispredicted there. */
static inline __attribute__((always_inline)) long program_call_here(long nr, const long a[6])
{
    register long d __asm__("r10") = a[3], e __asm__("r8") = a[4], f __asm__("r9") = a[5];
    __asm__ volatile("jmp 1f\n"
                     ".pushsection .drdsys.here, \"ax\", @progbits\n"
                     "1: syscall\n"
                     "jmp 2f\n"
                     ".popsection\n"
                     "2:"
                     : "+a"(nr)
                     : "D"(a[0]), "S"(a[1]), "d"(a[2]), "r"(d), "r"(e), "r"(f)
                     : "rcx", "r11", "cc", "memory");
    return nr;
}

/* A thread or process about to run on a stack of its own. The order is known to gate.S. `gate_stack`: born() runs there; 0: on its own. */
struct birth {
    void (*born)(struct birth *);
    uint64_t r8, r9, r10, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rip, gate_stack;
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
    __asm__ volatile("pause");
}

/* What `self` means: loader/slots.c. */
static inline struct thread *thread_self(void)
{
    struct thread *t;
    __asm__("mov %%gs:0, %0" : "=r"(t));
    return t;
}

/* Of many bytes: memcpy and memset of raw.c. */
static inline void copy_many(uint8_t *to, const uint8_t *from, size_t n)
{
    __asm__ volatile("rep movsb" : "+D"(to), "+S"(from), "+c"(n) : : "memory");
}

static inline void fill_many(uint8_t *to, int byte, size_t n)
{
    __asm__ volatile("rep stosb" : "+D"(to), "+c"(n) : "a"(byte) : "memory");
}

/* Names in the vDSO, and the calls that do the same: vdso(7). */
#define VDSO_FUNCTIONS                                                                                                 \
    {"__vdso_clock_gettime", SYS_clock_gettime}, {"__vdso_gettimeofday", SYS_gettimeofday}, {"__vdso_time", SYS_time}, \
        {"__vdso_clock_getres", SYS_clock_getres}, {"__vdso_getcpu", SYS_getcpu}, {"__vdso_getrandom", SYS_getrandom},

/* opcode.c. The first 0f before `to` whose next byte, masked, equals `second`; NULL if there is none. It may read up to 16
 * bytes beyond `to`. */
__attribute__((visibility("hidden"))) uint8_t *opcode_search(uint8_t *from, const uint8_t *to, uint8_t second, uint8_t mask);

/* int3. The trap stands behind it. */
typedef uint8_t breakpoint_code;
#define BREAKPOINT ((breakpoint_code)0xcc)
#define BREAKPOINT_BEHIND 1
#define COUNTER_SIGNAL SIGSEGV /* of tsc_handle */

/* The trapped call. */
static inline long frame_call(const ucontext_t *uc, long a[6])
{
    const greg_t *g = uc->uc_mcontext.gregs;
    a[0] = g[REG_RDI], a[1] = g[REG_RSI], a[2] = g[REG_RDX], a[3] = g[REG_R10], a[4] = g[REG_R8], a[5] = g[REG_R9];
    return g[REG_RAX];
}

static inline long frame_result(const ucontext_t *uc)
{
    return uc->uc_mcontext.gregs[REG_RAX];
}

static inline void frame_set_result(ucontext_t *uc, long result)
{
    uc->uc_mcontext.gregs[REG_RAX] = result;
}

static inline uintptr_t frame_stack(const ucontext_t *uc)
{
    return (uintptr_t)uc->uc_mcontext.gregs[REG_RSP];
}

static inline void frame_set_stack(ucontext_t *uc, uintptr_t stack)
{
    uc->uc_mcontext.gregs[REG_RSP] = (greg_t)stack;
}

static inline uintptr_t frame_pc(const ucontext_t *uc)
{
    return (uintptr_t)uc->uc_mcontext.gregs[REG_RIP];
}

static inline void frame_set_pc(ucontext_t *uc, uintptr_t pc)
{
    uc->uc_mcontext.gregs[REG_RIP] = (greg_t)pc;
}

/* What the kernel leaves in two registers when a call returns: where it goes on, and the flags, which are the same here each time. */
static inline void frame_set_call_ended(ucontext_t *uc)
{
    uc->uc_mcontext.gregs[REG_RCX] = uc->uc_mcontext.gregs[REG_RIP];
    uc->uc_mcontext.gregs[REG_R11] = 0x246;
}

/* The program goes on where `from` stands. */
static inline void frame_copy_registers(ucontext_t *to, const ucontext_t *from)
{
    __builtin_memcpy(to->uc_mcontext.gregs, from->uc_mcontext.gregs, sizeof(gregset_t));
}

static inline void birth_registers(struct birth *b, const ucontext_t *uc)
{
    const greg_t *g = uc->uc_mcontext.gregs;
    b->r8 = (uint64_t)g[REG_R8], b->r9 = (uint64_t)g[REG_R9], b->r10 = (uint64_t)g[REG_R10];
    b->r12 = (uint64_t)g[REG_R12], b->r13 = (uint64_t)g[REG_R13], b->r14 = (uint64_t)g[REG_R14];
    b->r15 = (uint64_t)g[REG_R15], b->rdi = (uint64_t)g[REG_RDI], b->rsi = (uint64_t)g[REG_RSI];
    b->rbp = (uint64_t)g[REG_RBP], b->rbx = (uint64_t)g[REG_RBX], b->rdx = (uint64_t)g[REG_RDX];
    b->rip = (uint64_t)g[REG_RIP];
}

/* rdtsc (0f 31) or rdtscp (0f 01 f9) at `pc`: its length, else 0. */
static inline int tsc_instruction(const uint8_t *pc)
{
    if (pc[0] == 0x0f && pc[1] == 0x31)
        return 2;
    return pc[0] == 0x0f && pc[1] == 0x01 && pc[2] == 0xf9 ? 3 : 0;
}

/* Their last bytes with one bit less make wrmsr (0f 30) and swapgs (0f 01 f8): of the same length, and a general protection
 * fault for everybody but the kernel, so that no program has them. */
static inline void tsc_flip(uint8_t *pc)
{
    pc[pc[1] == 0x01 ? 2 : 1] ^= 1;
}

static inline int tsc_replaced(const uint8_t *pc)
{
    if (pc[0] == 0x0f && pc[1] == 0x30)
        return 2;
    return pc[0] == 0x0f && pc[1] == 0x01 && pc[2] == 0xf8 ? 3 : 0;
}

/* What chance does not make around two bytes: lfence before them (Go's cputicks on processors without rdtscp), or `shl $32` of a
 * register within the next instructions, which joins the halves of the counter. */
static inline bool tsc_is_certain(const uint8_t *pc)
{
    if (pc[-3] == 0x0f && pc[-2] == 0xae && pc[-1] == 0xe8)
        return true;
    for (int i = 2; i < 20; i++)
        if (pc[i] == 0x48 && pc[i + 1] == 0xc1 && pc[i + 3] == 0x20 && pc[i + 2] >= 0xe0 && pc[i + 2] <= 0xe7)
            return true;
    return false;
}

static inline void tsc_execute(void)
{
    __asm__ volatile("rdtsc" : : : "eax", "edx");
}

static inline void frame_set_tsc(ucontext_t *uc, uint64_t value, int length, uint64_t aux)
{
    greg_t *g = uc->uc_mcontext.gregs;
    g[REG_RAX] = (greg_t)(value & 0xffffffff);
    g[REG_RDX] = (greg_t)(value >> 32);
    if (length == 3)
        g[REG_RCX] = (greg_t)aux;
    g[REG_RIP] += length;
}

/* What %fs leads to. Go programs without libc have nothing there that says so itself: arch_prctl(ARCH_GET_FS). */
static inline void *thread_pointer(void)
{
    void *p = NULL;
    shim_syscall(158, 0x1003, (long)(uintptr_t)&p, 0, 0, 0, 0);
    return p;
}

/* The registers that a function must keep, its stack and its place, as DWARF numbers them (System V ABI for x86-64, figure 3.36):
 * with the unwind tables of the shim they lead to the caller's. */
static inline void registers_here(volatile uint64_t at[17])
{
    __asm__ volatile("mov %%rbx, 24(%0)\n mov %%rbp, 48(%0)\n mov %%rsp, 56(%0)\n mov %%r12, 96(%0)\n mov %%r13, 104(%0)\n"
                     "mov %%r14, 112(%0)\n mov %%r15, 120(%0)\n lea 0f(%%rip), %%rax\n mov %%rax, 128(%0)\n 0:"
                     : : "D"(at) : "rax", "memory");
}

/* The same of where a signal came, all of them. */
static inline void registers_there(const ucontext_t *uc, uint64_t at[17])
{
    static const int order[17] = {REG_RAX, REG_RDX, REG_RCX, REG_RBX, REG_RSI, REG_RDI, REG_RBP, REG_RSP, REG_R8,
                                  REG_R9, REG_R10, REG_R11, REG_R12, REG_R13, REG_R14, REG_R15, REG_RIP};
    for (int i = 0; i < 17; i++)
        at[i] = (uint64_t)uc->uc_mcontext.gregs[order[i]];
}

/* The register of the protection keys: rdpkru and wrpkru. */
static inline uint32_t registers_keys(void)
{
    uint32_t keys;
    __asm__ volatile(".byte 0x0f, 0x01, 0xee" : "=a"(keys) : "c"(0) : "edx");
    return keys;
}

static inline void registers_keys_set(uint32_t keys)
{
    __asm__ volatile(".byte 0x0f, 0x01, 0xef" : : "a"(keys), "c"(0), "d"(0) : "memory");
}

/* Where it stands in a frame: component 9 of what xsave leaves there, whose place the processor tells (Intel's manual, volume 1,
 * chapter 13). Byte 512 begins the bitmap of the components that are there; one that is not has the value 0. */
#define FRAME_COMPONENTS 512
#define FRAME_HAS_KEYS (1ull << 9)
static inline uint32_t frame_keys_place(void)
{
    static uint32_t place;
    uint32_t a = 0xd, c = 9, d;
    if (!place)
        __asm__ volatile("cpuid" : "+a"(a), "=b"(place), "+c"(c), "=d"(d));
    return place;
}

static inline uint32_t frame_keys(const ucontext_t *uc)
{
    const uint8_t *area = (const uint8_t *)uc->uc_mcontext.fpregs;
    uint64_t components = *(const uint64_t *)(const void *)(area + FRAME_COMPONENTS);
    return components & FRAME_HAS_KEYS ? *(const uint32_t *)(const void *)(area + frame_keys_place()) : 0;
}

static inline void frame_keys_set(ucontext_t *uc, uint32_t keys)
{
    uint8_t *area = (uint8_t *)uc->uc_mcontext.fpregs;
    *(uint32_t *)(void *)(area + frame_keys_place()) = keys;
    *(uint64_t *)(void *)(area + FRAME_COMPONENTS) |= FRAME_HAS_KEYS;
}

/* Trap behind each instruction: SIGTRAP with TRAP_TRACE. */
static inline void frame_step(ucontext_t *uc, bool on)
{
    const greg_t trap_flag = 0x100;
    uc->uc_mcontext.gregs[REG_EFL] = on ? uc->uc_mcontext.gregs[REG_EFL] | trap_flag : uc->uc_mcontext.gregs[REG_EFL] & ~trap_flag;
}

#define frame_next(uc, code) 0ul /* the processor steps */
#define frame_step_left(uc) false

/* What the registers hold: `frame_kept` of those that functions keep, `frame_registers` of all but the program counter. */
static inline uint64_t frame_mixed(const greg_t *g, const uint8_t *which, int count)
{
    uint64_t mixed = 0;
    for (int i = 0; i < count; i++)
        mixed = (mixed ^ (uint64_t)g[which[i]]) * 0x9e3779b97f4a7c15u;
    return mixed;
}

static inline uint64_t frame_kept(const ucontext_t *uc)
{
    static const uint8_t kept[] = {REG_RBX, REG_RBP, REG_RSP, REG_R12, REG_R13, REG_R14, REG_R15};
    return frame_mixed(uc->uc_mcontext.gregs, kept, sizeof kept);
}

static inline uint64_t frame_registers(const ucontext_t *uc)
{
    static const uint8_t others[] = {REG_RAX, REG_RCX, REG_RDX, REG_RSI, REG_RDI, REG_R8, REG_R9, REG_R10, REG_R11};
    return frame_mixed(uc->uc_mcontext.gregs, others, sizeof others) ^ frame_kept(uc);
}

#endif
