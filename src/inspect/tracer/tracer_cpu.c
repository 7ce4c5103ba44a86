/* What the tracer knows of the processor. x86-64: Intel's manual, volume 3, chapter "Debug, Branch Profile, TSC". */
#include <elf.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

#include "trace/instruction.h"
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
    uint8_t code[INSTRUCTION_MOST] = {0};
    if (!has_not_moved && !(task->registers.named.eflags & FLAG_RESUME))
        return 0;
    tracer_read(t, task->registers.named.rip, code, sizeof code);

    const struct instruction i = instruction_read(code);
    return instruction_is_string(&i) && instruction_operands(code, &i).repeat ? i.opcode_at + 1u : 0;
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

static uint64_t *register_at(union cpu_registers *r, unsigned number)
{
    return &r->word[by_dwarf[number]];
}

static uint64_t address_of(const struct operands *o, const union cpu_registers *r)
{
    uint64_t value[X86_REGISTERS];
    for (size_t k = 0; k < X86_REGISTERS; k++)
        value[k] = r->word[by_dwarf[k]];
    return operands_address(o, value);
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

/* mov and lea of 4 or 8 bytes. */
static bool move_emulate(const struct task *task, union cpu_registers *r, unsigned opcode, const struct operands *o)
{
    const uint64_t mask = o->word == 8 ? UINT64_MAX : UINT32_MAX;
    uint64_t *reg = register_at(r, o->reg);
    if (o->kind == RM_REGISTER) {
        uint64_t *other = register_at(r, o->base);
        if (opcode == 0x89)
            *other = *reg & mask;
        else
            *reg = *other & mask;
        return opcode != 0x8d;
    }

    const uint64_t address = address_of(o, r);
    switch (opcode) {
    case 0x89: return store(task, address, *reg, o->word);
    case 0x8b: return load(task, address, reg, o->word);
    default: *reg = address & mask; return true;
    }
}

/* In Go the cmp of the stack check begins most functions. */
static bool compare_emulate(const struct task *task, union cpu_registers *r, const struct operands *o)
{
    uint64_t value;
    if (o->word != 8 || o->kind != RM_MEMORY || !load(task, address_of(o, r), &value, 8))
        return false;
    subtract(r, *register_at(r, o->reg), value);
    return true;
}

/* sub $N, %rsp */
static bool frame_emulate(union cpu_registers *r, const struct operands *o)
{
    const bool is_on_stack_pointer = o->word == 8 && o->kind == RM_REGISTER && o->base == X86_RSP;
    if (!is_on_stack_pointer || o->operation != 5)
        return false;
    r->named.rsp = subtract(r, r->named.rsp, (uint64_t)(int64_t)o->immediate);
    return true;
}

/* `next` is the address after the instruction, and a return changes it. */
static bool instruction_emulate(const struct task *task, union cpu_registers *r, const struct instruction *i,
                                const struct operands *o, uint64_t *next)
{
    const uint64_t top = r->named.rsp;
    uint64_t pushed;
    switch (i->opcode) {
    case 0x50 ... 0x57:
        pushed = *register_at(r, o->reg);
        r->named.rsp -= 8;
        return store(task, top - 8, pushed, 8);
    case 0xc3: r->named.rsp += 8; return load(task, top, next, 8);
    case 0x90: return i->length == 1; /* With a REX it may be an xchg. */
    case 0x89:
    case 0x8b:
    case 0x8d: return move_emulate(task, r, i->opcode, o);
    case 0x3b: return compare_emulate(task, r, o);
    case 0x81:
    case 0x83: return frame_emulate(r, o);
    default: return false;
    }
}

bool cpu_emulate(struct tracer *t, struct task *task)
{
    uint8_t code[INSTRUCTION_MOST] = {0};
    union cpu_registers r = task->registers;
    const size_t readable = tracer_read(t, r.named.rip, code, sizeof code);
    const struct instruction i = instruction_read(code);
    if (!i.length || i.length > readable)
        return false;

    uint64_t next = r.named.rip + i.length;
    const struct operands o = instruction_operands(code, &i);
    const bool is_endbr64 = !memcmp(code, "\xf3\x0f\x1e\xfa", 4);
    const bool is_done = o.has_prefix ? is_endbr64 : instruction_emulate(task, &r, &i, &o, &next);
    if (!is_done)
        return false;

    r.named.rip = next;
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
