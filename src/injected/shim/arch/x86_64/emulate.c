/* The most frequent instructions: moves, comparisons, simple arithmetic, jumps, calls, returns and nops.
 * See Intel's Software Developer's Manual, volume 2, chapter 2. tests/unit/shim/emulate_test.c compares with real
 * steps. */
#include "shim/emulate.h"

#include <stddef.h>

/* Returns 0, or the number of bytes that it could not copy. */
size_t shim_copy(void *to, const void *from, size_t bytes);

#define ARITHMETIC_FLAGS 0x8d5 /* CF, PF, AF, ZF, SF, OF */
#define ADDRESS_BITS 47
#define OPERAND_SIZE_PREFIX 0x66
#define TWO_BYTES 0x0f00 /* plus the second byte of the opcode */
enum { FLAG_CARRY = 1, FLAG_PARITY = 4, FLAG_ZERO = 0x40, FLAG_SIGN = 0x80, FLAG_OVERFLOW = 0x800 };
enum { REX_BASE = 1, REX_INDEX = 2, REX_REGISTER = 4, REX_WIDE = 8 };

/* The first eight are numbered as in the instruction set. */
enum operation { ADD, OR, ADC, SBB, AND, SUB, XOR, CMP, TEST, INC, DEC, MOVE, MOVE_SIGNED, ADDRESS, NOTHING, UNKNOWN };
enum source { FROM_REGISTER, FROM_OPERAND, FROM_CONSTANT }; /* FROM_OPERAND: the result goes to the register */

struct instruction {
    ucontext_t *frame;
    const uint8_t *next; /* the first byte that is not decoded yet */
    uint8_t rex;
    enum operation operation;
    enum source source;
    unsigned size;         /* of the result, in bytes */
    unsigned operand_size; /* smaller if the operand is extended */
    unsigned constant;     /* its size */
    greg_t *reg;           /* that the ModRM byte names */
    greg_t *operand;       /* NULL: it is in memory */
    uint64_t address;
    bool is_relative; /* to the next instruction */
    uint64_t *result; /* of arithmetic */
};

static greg_t *register_of(const struct instruction *in, unsigned number, unsigned extension)
{
    static const uint8_t index[16] = {REG_RAX, REG_RCX, REG_RDX, REG_RBX, REG_RSP, REG_RBP, REG_RSI, REG_RDI,
                                      REG_R8,  REG_R9,  REG_R10, REG_R11, REG_R12, REG_R13, REG_R14, REG_R15};
    return &in->frame->uc_mcontext.gregs[index[(number & 7) | (in->rex & extension ? 8 : 0)]];
}

static uint64_t zero_extended(uint64_t value, unsigned size)
{
    return value << (64 - 8 * size) >> (64 - 8 * size);
}

static uint64_t sign_extended(uint64_t value, unsigned size)
{
    return (uint64_t)((int64_t)(value << (64 - 8 * size)) >> (64 - 8 * size));
}

/* A signed number of 0 to 8 bytes. */
static uint64_t number_take(struct instruction *in, unsigned size)
{
    uint64_t number = 0;
    for (unsigned i = 0; i < size; i++)
        number |= (uint64_t)*in->next++ << 8 * i;
    return size ? sign_extended(number, size) : 0;
}

static void operands_decode(struct instruction *in)
{
    const uint8_t modrm = *in->next++;
    const unsigned mode = modrm >> 6;
    in->reg = register_of(in, modrm >> 3, REX_REGISTER);
    if (mode == 3) {
        in->operand = register_of(in, modrm, REX_BASE);
        return;
    }

    const bool has_sib = (modrm & 7) == 4;
    const uint8_t base = has_sib ? *in->next++ : modrm;
    const greg_t *index = register_of(in, base >> 3, REX_INDEX);
    if (has_sib && index != &in->frame->uc_mcontext.gregs[REG_RSP])
        in->address = (uint64_t)*index << (base >> 6);

    const bool has_base = mode || (base & 7) != 5;
    if (has_base)
        in->address += (uint64_t)*register_of(in, base, REX_BASE);
    in->address += number_take(in, has_base && mode < 2 ? mode : 4);
    in->is_relative = !has_base && !has_sib;
}

uint64_t emulate_operand_address(ucontext_t *frame, const uint8_t *modrm, uint8_t rex)
{
    struct instruction in = {.frame = frame, .next = modrm, .rex = rex};
    operands_decode(&in);
    return in.address;
}

static void opcode_set(struct instruction *in, enum operation operation, enum source source, unsigned constant)
{
    in->operation = operation;
    in->source = source;
    in->constant = constant;
}

/* For the pairs of opcodes whose even member works on bytes. A constant has four bytes at most. */
static void pair_set(struct instruction *in, unsigned opcode, enum operation operation, enum source source)
{
    if (opcode % 2 == 0)
        in->size = in->operand_size = 1;
    const unsigned constant = in->size < 4 ? in->size : 4;
    opcode_set(in, operation, source, source == FROM_CONSTANT ? constant : 0);
}

/* Instructions with a ModRM byte. */
static void opcode_decode(struct instruction *in, unsigned opcode)
{
    const unsigned extension = *in->next >> 3 & 7;
    const enum source direction = opcode & 2 ? FROM_OPERAND : FROM_REGISTER;
    switch (opcode) {
    case 0x63:
        in->operand_size = 4;
        opcode_set(in, in->size == 8 ? MOVE_SIGNED : UNKNOWN, FROM_OPERAND, 0);
        break;
    case 0x80 ... 0x81: pair_set(in, opcode, extension, FROM_CONSTANT); break;
    case 0x83: opcode_set(in, extension, FROM_CONSTANT, 1); break;
    case 0x84 ... 0x85: pair_set(in, opcode, TEST, FROM_REGISTER); break;
    case 0x88 ... 0x8b: pair_set(in, opcode, MOVE, direction); break;
    case 0x8d: opcode_set(in, *in->next >> 6 == 3 ? UNKNOWN : ADDRESS, FROM_OPERAND, 0); break;
    case 0xc6 ... 0xc7: pair_set(in, opcode, extension ? UNKNOWN : MOVE, FROM_CONSTANT); break;
    case 0xf6 ... 0xf7: pair_set(in, opcode, extension ? UNKNOWN : TEST, FROM_CONSTANT); break;
    case 0xff: opcode_set(in, extension < 2 ? INC + extension : UNKNOWN, FROM_CONSTANT, 0); break;
    case TWO_BYTES + 0x1f: opcode_set(in, NOTHING, FROM_REGISTER, 0); break;
    case TWO_BYTES + 0xb6 ... TWO_BYTES + 0xb7:
    case TWO_BYTES + 0xbe ... TWO_BYTES + 0xbf:
        in->operand_size = 1 + opcode % 2;
        opcode_set(in, opcode & 8 ? MOVE_SIGNED : MOVE, FROM_OPERAND, 0);
        break;
    default: pair_set(in, opcode, opcode < 0x40 && !(opcode & 4) ? opcode >> 3 : UNKNOWN, direction);
    }
}

/* Without a REX prefix, the byte registers 4 to 7 are ah, ch, dh and bh. */
static bool has_high_byte(const struct instruction *in)
{
    const uint8_t modrm = *in->next;
    const bool is_register_high = in->size == 1 && in->source != FROM_CONSTANT && modrm & 0x20;
    const bool is_operand_high = in->operand_size == 1 && modrm >> 6 == 3 && modrm & 4;
    return !in->rex && (is_register_high || is_operand_high);
}

/* The processor computes the flags, which is the only way to get the undefined ones right. The stack pointer first
 * steps over the red zone. */
#define COMPUTE(name, width)                                                                                           \
    __asm__("lea -128(%%rsp), %%rsp\n" name " %" width "2, %" width "0\npushfq\npop %1\nlea 128(%%rsp), %%rsp"         \
            : "+q"(*left), "=&r"(flags)                                                                                \
            : "q"(right)                                                                                               \
            : "cc")
#define DEFINE_COMPUTE(name)                                                                                           \
    static uint64_t compute_##name(unsigned size, uint64_t *left, uint64_t right)                                      \
    {                                                                                                                  \
        uint64_t flags;                                                                                                \
        if (size == 8)                                                                                                 \
            COMPUTE(#name, "q");                                                                                       \
        else if (size == 4)                                                                                            \
            COMPUTE(#name, "k");                                                                                       \
        else if (size == 2)                                                                                            \
            COMPUTE(#name, "w");                                                                                       \
        else                                                                                                           \
            COMPUTE(#name, "b");                                                                                       \
        return flags;                                                                                                  \
    }
DEFINE_COMPUTE(add)
DEFINE_COMPUTE(or)
DEFINE_COMPUTE(and)
DEFINE_COMPUTE(sub)
DEFINE_COMPUTE(xor)

/* Returns the new flags. */
static uint64_t compute(const struct instruction *in, uint64_t *left, uint64_t right)
{
    const uint64_t flags = (uint64_t)in->frame->uc_mcontext.gregs[REG_EFL];
    switch (in->operation) {
    case ADD: return compute_add(in->size, left, right);
    case OR: return compute_or(in->size, left, right);
    case XOR: return compute_xor(in->size, left, right);
    case AND:
    case TEST: return compute_and(in->size, left, right);
    case SUB:
    case CMP: return compute_sub(in->size, left, right);
    case INC: return (compute_add(in->size, left, 1) & ~(uint64_t)FLAG_CARRY) | (flags & FLAG_CARRY);
    case DEC: return (compute_sub(in->size, left, 1) & ~(uint64_t)FLAG_CARRY) | (flags & FLAG_CARRY);
    case MOVE_SIGNED: *left = sign_extended(right, in->operand_size); return flags;
    default: *left = zero_extended(right, in->operand_size); return flags;
    }
}

/* A store that spans two pages could fail halfway. */
static bool memory_store(uint64_t address, const void *from, size_t size)
{
    return address % 4096 <= 4096 - size && !shim_copy((void *)address, from, size);
}

/* A result of four bytes clears the rest of its register, and a smaller one keeps it. */
static bool result_store(const struct instruction *in, uint64_t result)
{
    greg_t *to = in->source == FROM_OPERAND ? in->reg : in->operand;
    if (!to)
        return memory_store(in->address, &result, in->size);
    const uint64_t kept = in->size < 4 ? (uint64_t)*to - zero_extended((uint64_t)*to, in->size) : 0;
    *to = (greg_t)(kept | zero_extended(result, in->size));
    return true;
}

static bool execute(struct instruction *in)
{
    const uint64_t constant = number_take(in, in->constant);
    if (in->is_relative)
        in->address += (uintptr_t)in->next;
    if (in->operation == NOTHING)
        return true;

    const bool only_stores = in->operation == MOVE && in->source != FROM_OPERAND;
    uint64_t operand = in->operand ? (uint64_t)*in->operand : 0;
    if (in->operation == ADDRESS)
        operand = in->address;
    else if (!in->operand && !only_stores && shim_copy(&operand, (void *)in->address, in->operand_size))
        return false;

    const uint64_t sources[] = {
        [FROM_REGISTER] = (uint64_t)*in->reg, [FROM_OPERAND] = operand, [FROM_CONSTANT] = constant};
    uint64_t result = in->source == FROM_OPERAND ? (uint64_t)*in->reg : operand;
    const uint64_t flags = compute(in, &result, sources[in->source]);
    if (in->operation != CMP && in->operation != TEST && !result_store(in, result))
        return false;

    if (in->operation <= DEC)
        *in->result = zero_extended(result, in->size);
    greg_t *old = &in->frame->uc_mcontext.gregs[REG_EFL];
    *old = (*old & ~(greg_t)ARITHMETIC_FLAGS) | (greg_t)(flags & ARITHMETIC_FLAGS);
    return true;
}

static bool push(const struct instruction *in, uint64_t word)
{
    greg_t *stack = &in->frame->uc_mcontext.gregs[REG_RSP];
    if (!memory_store((uint64_t)*stack - sizeof word, &word, sizeof word))
        return false;
    *stack -= sizeof word;
    return true;
}

static bool pop(const struct instruction *in, greg_t *to)
{
    greg_t *stack = &in->frame->uc_mcontext.gregs[REG_RSP];
    greg_t word;
    if (shim_copy(&word, (void *)*stack, sizeof word))
        return false;
    *stack += sizeof word;
    *to = word;
    return true;
}

/* A return to an address that is not canonical faults at the instruction itself. */
static bool function_leave(struct instruction *in)
{
    greg_t *stack = &in->frame->uc_mcontext.gregs[REG_RSP];
    uint64_t back;
    if (shim_copy(&back, (void *)*stack, sizeof back) || back >> ADDRESS_BITS)
        return false;
    *stack += sizeof back;
    in->next = (const uint8_t *)back;
    return true;
}

/* `condition` is the lower half of the opcode. An odd one negates the one before it. */
static bool condition_holds(const struct instruction *in, unsigned condition)
{
    const greg_t flags = in->frame->uc_mcontext.gregs[REG_EFL];
    const bool is_less = !(flags & FLAG_SIGN) != !(flags & FLAG_OVERFLOW);
    const bool holds[] = {
        flags & FLAG_OVERFLOW, flags & FLAG_CARRY,  flags & FLAG_ZERO, flags & (FLAG_CARRY | FLAG_ZERO),
        flags & FLAG_SIGN,     flags & FLAG_PARITY, is_less,           is_less || flags & FLAG_ZERO};
    return holds[condition / 2] != condition % 2;
}

static bool jump(struct instruction *in, unsigned size, bool is_taken)
{
    const uint64_t distance = number_take(in, size);
    in->next = (const uint8_t *)((uintptr_t)in->next + (is_taken ? distance : 0));
    return true;
}

/* movups from or to memory, by which Go copies and clears variables. */
static bool vector_move(struct instruction *in, bool stores)
{
    struct _libc_fpstate *floats = in->frame->uc_mcontext.fpregs;
    const unsigned number = (*in->next >> 3 & 7) | (in->rex & REX_REGISTER ? 8 : 0);
    operands_decode(in);
    if (in->is_relative)
        in->address += (uintptr_t)in->next;
    if (!floats || in->operand)
        return false;

    struct _libc_xmmreg loaded;
    if (stores)
        return memory_store(in->address, &floats->_xmm[number], sizeof loaded);
    if (shim_copy(&loaded, (void *)in->address, sizeof loaded))
        return false;
    floats->_xmm[number] = loaded;
    return true;
}

/* Arithmetic on al, ax, eax or rax and a constant has no ModRM byte. */
static bool is_on_accumulator(unsigned opcode)
{
    return opcode < 0x40 && (opcode & 6) == 4;
}

static bool execute_on_operands(struct instruction *in, unsigned opcode)
{
    if (is_on_accumulator(opcode))
        pair_set(in, opcode, opcode >> 3, FROM_CONSTANT);
    else
        opcode_decode(in, opcode);
    if (in->operation == UNKNOWN || in->operation == ADC || in->operation == SBB)
        return false;

    if (is_on_accumulator(opcode))
        in->operand = in->reg = &in->frame->uc_mcontext.gregs[REG_RAX];
    else if (has_high_byte(in))
        return false;
    else
        operands_decode(in);
    return execute(in);
}

/* For instructions without an operand size prefix. */
static bool execute_any(struct instruction *in, unsigned opcode)
{
    greg_t *named = register_of(in, opcode, REX_BASE);
    switch (opcode) {
    case 0x50 ... 0x57: return push(in, (uint64_t)*named);
    case 0x58 ... 0x5f: return pop(in, named);
    case 0x70 ... 0x7f: return jump(in, 1, condition_holds(in, opcode % 16));
    case 0xb8 ... 0xbf: *named = (greg_t)zero_extended(number_take(in, in->size), in->size); return true;
    case 0xc3: return function_leave(in);
    case 0xe8: return push(in, (uintptr_t)in->next + 4) && jump(in, 4, true);
    case 0xe9: return jump(in, 4, true);
    case 0xeb: return jump(in, 1, true);
    case TWO_BYTES + 0x10 ... TWO_BYTES + 0x11: return vector_move(in, opcode % 2);
    case TWO_BYTES + 0x80 ... TWO_BYTES + 0x8f: return jump(in, 4, condition_holds(in, opcode % 16));
    default: return execute_on_operands(in, opcode);
    }
}

bool emulate_with_result(ucontext_t *frame, uint8_t first, uint64_t *result)
{
    greg_t *pc = &frame->uc_mcontext.gregs[REG_RIP];
    struct instruction in = {.frame = frame, .next = (const uint8_t *)*pc + 1};
    in.result = result;
    const bool has_prefix = first == OPERAND_SIZE_PREFIX;
    unsigned opcode = has_prefix ? *in.next++ : first;
    if ((opcode & 0xf0) == 0x40) {
        in.rex = (uint8_t)opcode;
        opcode = *in.next++;
    }
    if (opcode == TWO_BYTES >> 8)
        opcode = TWO_BYTES + *in.next++;

    const unsigned narrow = has_prefix ? 2 : 4;
    in.size = in.operand_size = in.rex & REX_WIDE ? 8 : narrow;
    const bool is_nop = opcode == 0x90 && !in.rex;
    if (!is_nop && !(has_prefix ? execute_on_operands(&in, opcode) : execute_any(&in, opcode)))
        return false;
    *pc = (greg_t)in.next;
    return true;
}
