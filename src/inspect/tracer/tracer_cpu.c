/* What the tracer knows of the processor. x86-64: Intel's manual, volume 3, chapter "Debug, Branch Profile, TSC". */
#include <elf.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

#include "tracer/tracee.h"

#ifdef __x86_64__

#define FLAG_TRAP 0x100ull
#define FLAG_RESUME 0x10000ull
#define DEBUG_REGISTER(i) (offsetof(struct user, u_debugreg) + 8 * (size_t)(i))
#define DEBUG_STATUS DEBUG_REGISTER(6)
#define DEBUG_CONTROL DEBUG_REGISTER(7)

#define WORD(name) (offsetof(struct user_regs_struct, name) / 8)
static const uint8_t by_dwarf[REPLAY_REGISTERS] = {WORD(rax), WORD(rdx), WORD(rcx), WORD(rbx), WORD(rsi), WORD(rdi),
                                                   WORD(rbp), WORD(rsp), WORD(r8),  WORD(r9),  WORD(r10), WORD(r11),
                                                   WORD(r12), WORD(r13), WORD(r14), WORD(r15), WORD(rip)};
static const uint8_t by_encoding[16] = {WORD(rax), WORD(rcx), WORD(rdx), WORD(rbx), WORD(rsp), WORD(rbp),
                                        WORD(rsi), WORD(rdi), WORD(r8),  WORD(r9),  WORD(r10), WORD(r11),
                                        WORD(r12), WORD(r13), WORD(r14), WORD(r15)};

void cpu_export(pid_t pid, const union cpu_registers *r, struct tracer_registers *out)
{
    (void)pid;
    for (size_t i = 0; i < REPLAY_REGISTERS; i++)
        out->value[i] = r->word[by_dwarf[i]];
    out->flags = r->named.eflags & ~(FLAG_TRAP | FLAG_RESUME);
    out->thread_pointer = r->named.fs_base;
}

void cpu_import(const struct tracer_registers *from, union cpu_registers *r)
{
    for (size_t i = 0; i < REPLAY_REGISTERS; i++)
        r->word[by_dwarf[i]] = from->value[i];
    r->named.eflags = from->flags;
}

/* The kernel's own error numbers for a restart are -512 to -516. */
void cpu_restart_call(union cpu_registers *r)
{
    const int64_t result = (int64_t)r->named.rax;
    if ((int64_t)r->named.orig_rax >= 0 && result <= -512 && result >= -516) {
        r->named.rax = r->named.orig_rax;
        r->named.rip -= 2;
    }
    r->named.orig_rax = UINT64_MAX;
}

bool cpu_set_watchpoints(pid_t pid, const struct tracer_point *watch, size_t count)
{
    static const uint64_t length_bits[9] = {[2] = 1, [4] = 3, [8] = 2};
    uint64_t control = 0;
    bool ok = !ptrace(PTRACE_POKEUSER, pid, DEBUG_CONTROL, 0);
    for (size_t i = 0; i < count && ok; i++) {
        const uint64_t kind_bits = watch[i].kind == TRACER_WRITE ? 1 : 3;
        control |= 1ull << 2 * i | (kind_bits | length_bits[watch[i].length] << 2) << (16 + 4 * i);
        ok = !ptrace(PTRACE_POKEUSER, pid, DEBUG_REGISTER(i), watch[i].address);
    }
    return !count || (ok && !ptrace(PTRACE_POKEUSER, pid, DEBUG_CONTROL, control));
}

unsigned cpu_take_watchpoints(pid_t pid)
{
    const long status = ptrace(PTRACE_PEEKUSER, pid, DEBUG_STATUS, 0);
    if (status == -1 || !(status & 15))
        return 0;
    ptrace(PTRACE_POKEUSER, pid, DEBUG_STATUS, 0);
    return status & 15;
}

/* ptrace hides the flag if a single step set it. */
bool cpu_steps_itself(const union cpu_registers *r)
{
    return r->named.eflags & FLAG_TRAP;
}

void cpu_keep_stepping(struct task *task)
{
    task->registers.named.eflags |= FLAG_TRAP;
    task_set(task->pid, &task->registers);
}

unsigned cpu_repeats(struct tracer *t, const struct task *task, bool has_not_moved)
{
    uint8_t code[4] = {0};
    if (!has_not_moved && !(task->registers.named.eflags & FLAG_RESUME))
        return 0;
    tracer_read(t, task->registers.named.rip, code, sizeof code);

    unsigned length = 0;
    bool has_repeat_prefix = false;
    for (; length < 3 && ((code[length] & 0xfe) == 0xf2 || code[length] == 0x66 || (code[length] & 0xf0) == 0x40);
         length++)
        has_repeat_prefix |= (code[length] & 0xfe) == 0xf2;
    const bool is_string = code[length] >= 0xa4 && code[length] <= 0xaf && (code[length] & 0xfe) != 0xa8;
    return has_repeat_prefix && is_string ? length + 1 : 0;
}

static uint64_t mix(const union cpu_registers *r, const uint8_t *word, size_t count)
{
    uint64_t mixed = 0;
    for (size_t i = 0; i < count; i++)
        mixed = (mixed ^ r->word[word[i]]) * 0x9e3779b97f4a7c15u;
    return mixed;
}

/* The same as frame_kept and frame_registers in shim/arch/x86_64/arch.h. */
uint64_t cpu_digest(const union cpu_registers *r, bool of_all)
{
    static const uint8_t kept[] = {WORD(rbx), WORD(rbp), WORD(rsp), WORD(r12), WORD(r13), WORD(r14), WORD(r15)};
    static const uint8_t others[] = {WORD(rax), WORD(rcx), WORD(rdx), WORD(rsi), WORD(rdi),
                                     WORD(r8),  WORD(r9),  WORD(r10), WORD(r11)};
    return mix(r, kept, sizeof kept) ^ (of_all ? mix(r, others, sizeof others) : 0);
}

/* ---- A step over a breakpoint costs as much as the hit. These instructions need none. ---- */

struct operands {
    unsigned length;  /* of the ModRM byte and what follows it */
    uint64_t *reg;    /* in the reg field */
    uint64_t *other;  /* the other register, or NULL for memory */
    uint64_t address; /* of that memory */
};

/* `code` is at the ModRM byte, which is at `place` in the process. */
static struct operands operands_decode(union cpu_registers *r, unsigned rex, const uint8_t *code, uint64_t place)
{
    const unsigned mode = code[0] >> 6;
    unsigned base = code[0] & 7;
    struct operands o = {.length = 1, .reg = &r->word[by_encoding[(code[0] >> 3 & 7) | (rex & 4) << 1]]};
    if (mode == 3) {
        o.other = &r->word[by_encoding[base | (rex & 1) << 3]];
        return o;
    }

    const bool has_index_byte = base == 4;
    if (has_index_byte) {
        const unsigned index = (code[1] >> 3 & 7) | (rex & 2) << 2;
        o.address = index == 4 ? 0 : r->word[by_encoding[index]] << (code[1] >> 6);
        base = code[o.length++] & 7;
    }
    const bool has_base = mode || base != 5;
    if (has_base)
        o.address += r->word[by_encoding[base | (rex & 1) << 3]];
    if (mode == 1) {
        o.address += (uint64_t)(int8_t)code[o.length++];
    } else if (mode == 2 || !has_base) {
        int32_t displacement;
        memcpy(&displacement, code + o.length, sizeof displacement);
        o.address += (uint64_t)(int64_t)displacement;
        o.length += 4;
    }
    if (!has_base && !has_index_byte)
        o.address += place + o.length;
    return o;
}

/* Unlike /proc/PID/mem, these respect the protection of pages. An instruction that would fault is stepped. */
static bool load(const struct task *task, uint64_t address, uint64_t *value, size_t size)
{
    const struct iovec local = {value, size}, remote = {(void *)(uintptr_t)address, size};
    *value = 0;
    return process_vm_readv(task->pid, &local, 1, &remote, 1, 0) == (ssize_t)size;
}

static bool store(const struct task *task, uint64_t address, uint64_t value, size_t size)
{
    const struct iovec local = {&value, size}, remote = {(void *)(uintptr_t)address, size};
    return address % size == 0 && process_vm_writev(task->pid, &local, 1, &remote, 1, 0) == (ssize_t)size;
}

/* mov and lea of 4 or 8 bytes. Returns the length from the opcode on, or 0. */
static unsigned move_emulate(const struct task *task, union cpu_registers *r, unsigned rex, const uint8_t *code)
{
    const size_t size = rex & 8 ? 8 : 4;
    const uint64_t mask = rex & 8 ? UINT64_MAX : UINT32_MAX;
    const struct operands o = operands_decode(r, rex, code + 1, r->named.rip + (rex ? 2 : 1));
    bool ok = true;
    if (code[0] == 0x8d && !o.other)
        *o.reg = o.address & mask;
    else if (code[0] == 0x89 && o.other)
        *o.other = *o.reg & mask;
    else if (code[0] == 0x89)
        ok = store(task, o.address, *o.reg, size);
    else if (code[0] == 0x8b && o.other)
        *o.reg = *o.other & mask;
    else
        ok = code[0] == 0x8b && load(task, o.address, o.reg, size);
    return ok ? 1 + o.length : 0;
}

/* Returns a - b, and sets the flags as sub and cmp do. */
static uint64_t subtract(union cpu_registers *r, uint64_t a, uint64_t b)
{
    enum { CARRY = 0x1, PARITY = 0x4, ADJUST = 0x10, ZERO = 0x40, SIGN = 0x80, OVERFLOW = 0x800 };
    const uint64_t result = a - b;
    uint64_t flags = r->named.eflags & ~(uint64_t)(CARRY | PARITY | ADJUST | ZERO | SIGN | OVERFLOW);
    flags |= (a < b ? CARRY : 0) | (__builtin_parity(result & 0xff) ? 0 : PARITY) | ((a ^ b ^ result) & ADJUST);
    flags |= (result ? 0 : ZERO) | (result >> 63 ? SIGN : 0) | (((a ^ b) & (a ^ result)) >> 63 ? OVERFLOW : 0);
    r->named.eflags = flags;
    return result;
}

/* sub $N, %rsp begins most functions, and in Go the cmp of the stack check comes before it. The operands have 8 bytes.
 */
static unsigned prologue_emulate(const struct task *task, union cpu_registers *r, unsigned rex, const uint8_t *code)
{
    const struct operands o = operands_decode(r, rex, code + 1, r->named.rip + 2);
    uint64_t value;
    if (code[0] == 0x3b) {
        if (o.other || !load(task, o.address, &value, 8))
            return 0;
        subtract(r, *o.reg, value);
        return 1 + o.length;
    }
    if (rex != 0x48 || code[1] != 0xec)
        return 0;

    int32_t size = (int8_t)code[2];
    if (code[0] == 0x81)
        memcpy(&size, code + 2, sizeof size);
    r->named.rsp = subtract(r, r->named.rsp, (uint64_t)(int64_t)size);
    return code[0] == 0x81 ? 6 : 3;
}

bool cpu_emulate(struct tracer *t, struct task *task)
{
    uint8_t bytes[8];
    union cpu_registers r = task->registers;
    if (tracer_read(t, r.named.rip, bytes, sizeof bytes) != sizeof bytes)
        return false;
    const unsigned rex = (bytes[0] & 0xf0) == 0x40 ? bytes[0] : 0;
    const uint8_t *code = rex ? bytes + 1 : bytes;

    unsigned length = 0;
    uint64_t next = r.named.rip + (rex != 0);
    if (!memcmp(bytes, "\xf3\x0f\x1e\xfa", 4)) { /* endbr64 */
        length = 4;
    } else if (bytes[0] == 0x90) { /* nop */
        length = 1;
    } else if ((code[0] & 0xf8) == 0x50) { /* push */
        length = store(task, r.named.rsp - 8, r.word[by_encoding[(code[0] & 7) | (rex & 1) << 3]], 8);
        r.named.rsp -= 8;
    } else if (bytes[0] == 0xc3) { /* ret */
        length = load(task, r.named.rsp, &next, 8);
        next--;
        r.named.rsp += 8;
    } else if (code[0] == 0x89 || code[0] == 0x8b || code[0] == 0x8d) {
        length = move_emulate(task, &r, rex, code);
    } else if (rex & 8 && (code[0] == 0x3b || code[0] == 0x81 || code[0] == 0x83)) {
        length = prologue_emulate(task, &r, rex, code);
    }
    if (!length)
        return false;

    r.named.rip = next + length;
    task->registers = r;
    task_set(task->pid, &r);
    return true;
}

#else /* On arm64 the shim finds interruptions by itself, and the tracer has no watchpoints. */

void cpu_export(pid_t pid, const union cpu_registers *r, struct tracer_registers *out)
{
    struct iovec pointer = {&out->thread_pointer, sizeof out->thread_pointer};
    memcpy(out->value, r->word, sizeof out->value);
    out->flags = r->word[CPU_PC + 1];
    out->thread_pointer = 0;
    ptrace(PTRACE_GETREGSET, pid, NT_ARM_TLS, &pointer);
}

void cpu_import(const struct tracer_registers *from, union cpu_registers *r)
{
    memcpy(r->word, from->value, sizeof from->value);
    r->word[CPU_PC + 1] = from->flags;
}

void cpu_restart_call(union cpu_registers *r)
{
    (void)r;
}

bool cpu_set_watchpoints(pid_t pid, const struct tracer_point *watch, size_t count)
{
    (void)pid, (void)watch;
    return !count;
}

unsigned cpu_take_watchpoints(pid_t pid)
{
    (void)pid;
    return 0;
}

bool cpu_steps_itself(const union cpu_registers *r)
{
    (void)r;
    return false;
}

void cpu_keep_stepping(struct task *task)
{
    (void)task;
}

unsigned cpu_repeats(struct tracer *t, const struct task *task, bool has_not_moved)
{
    (void)t, (void)task, (void)has_not_moved;
    return 0;
}

uint64_t cpu_digest(const union cpu_registers *r, bool of_all)
{
    (void)r, (void)of_all;
    return 0;
}

bool cpu_emulate(struct tracer *t, struct task *task)
{
    (void)t, (void)task;
    return false;
}

#endif
