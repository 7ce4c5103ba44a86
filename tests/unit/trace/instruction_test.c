/* x86-64 instructions, as the GNU assembler encodes them. */
#include "trace/instruction.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/check.h"

enum { RAX, RDX, RCX, RBX, R12 = 12, R13, R14, NONE = X86_NO_REGISTER };

#define READ(...) instruction_read((const uint8_t[INSTRUCTION_MOST]){__VA_ARGS__})
#define OPERANDS(...) operands_read((const uint8_t[INSTRUCTION_MOST]){__VA_ARGS__})

static struct operands operands_read(const uint8_t *code)
{
    const struct instruction i = instruction_read(code);
    return instruction_operands(code, &i);
}

static void finds_the_operand(void **state)
{
    static const struct {
        uint8_t code[INSTRUCTION_MOST];
        uint8_t length;
        struct {
            enum rm_kind kind;
            uint8_t base, index, shift;
            int64_t displacement;
        } rm;
    } cases[] = {
        {{0x48, 0x89, 0xd8}, 3, {RM_REGISTER, RAX, NONE, 0, 0}},                 /* mov %rbx,%rax */
        {{0x49, 0x89, 0xc4}, 3, {RM_REGISTER, R12, NONE, 0, 0}},                 /* mov %rax,%r12 */
        {{0x89, 0x45, 0xfc}, 3, {RM_MEMORY, X86_RBP, NONE, 0, -4}},              /* mov %eax,-4(%rbp) */
        {{0x48, 0x89, 0x04, 0x24}, 4, {RM_MEMORY, X86_RSP, NONE, 0, 0}},         /* mov %rax,(%rsp) */
        {{0x49, 0x8b, 0x04, 0x24}, 4, {RM_MEMORY, R12, NONE, 0, 0}},             /* mov (%r12),%rax */
        {{0x49, 0x8b, 0x45, 0x00}, 4, {RM_MEMORY, R13, NONE, 0, 0}},             /* mov (%r13),%rax */
        {{0x48, 0x8b, 0x04, 0xca}, 4, {RM_MEMORY, RDX, RCX, 3, 0}},              /* mov (%rdx,%rcx,8),%rax */
        {{0x4a, 0x8b, 0x04, 0x20}, 4, {RM_MEMORY, RAX, R12, 0, 0}},              /* mov (%rax,%r12),%rax */
        {{0x8b, 0x04, 0x8d, 0, 1, 0, 0}, 7, {RM_MEMORY, NONE, RCX, 2, 256}},     /* mov 256(,%rcx,4),%eax */
        {{0x8b, 0x83, 0, 0xff, 0xff, 0xff}, 6, {RM_MEMORY, RBX, NONE, 0, -256}}, /* mov -256(%rbx),%eax */
        {{0x41, 0x8b, 0x05, 16, 0, 0, 0}, 7, {RM_MEMORY, X86_RIP, NONE, 0, 23}}, /* REX.B does not change %rip */
        {{0xf0, 0x48, 0x0f, 0xc1, 0x08}, 5, {RM_MEMORY, RAX, NONE, 0, 0}},       /* lock xadd %rcx,(%rax) */
        {{0x66, 0x0f, 0x3a, 0x0f, 0x03, 8}, 6, {RM_MEMORY, RBX, NONE, 0, 0}},    /* palignr $8,(%rbx),%xmm0 */
        {{0x41, 0x66, 0x8b, 0x03}, 4, {RM_MEMORY, RBX, NONE, 0, 0}},             /* a REX that is not last */
        {{0x00, 0x03}, 2, {RM_MEMORY, RBX, NONE, 0, 0}},                         /* add %al,(%rbx) */
    };
    (void)state;
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const struct operands o = operands_read(cases[k].code);
        assert_int_equal(instruction_read(cases[k].code).length, cases[k].length);
        assert_int_equal(o.kind, cases[k].rm.kind);
        assert_int_equal(o.base, cases[k].rm.base);
        assert_int_equal(o.index, cases[k].rm.index);
        assert_int_equal(o.shift, cases[k].rm.shift);
        assert_int_equal(o.displacement, cases[k].rm.displacement);
    }
}

static void admits_what_it_does_not_know(void **state)
{
    (void)state;
    assert_int_equal(OPERANDS(0x64, 0x48, 0x8b, 0x04, 0x25, 0x28).kind, RM_UNKNOWN); /* mov %fs:0x28,%rax */
    assert_int_equal(OPERANDS(0x67, 0x8b, 0x03).kind, RM_UNKNOWN);                   /* mov (%ebx),%eax */
    assert_int_equal(OPERANDS(0x53).kind, RM_NONE);                                  /* push %rbx */

    const struct instruction vector = READ(0xc5, 0xfe, 0x6f, 0x05, 16); /* vmovdqu 16(%rip),%ymm0 */
    assert_int_equal(OPERANDS(0xc5, 0xfe, 0x6f, 0x03).kind, RM_UNKNOWN);
    assert_true(vector.is_movable);
    assert_int_equal(vector.distance_at, 4);
    assert_int_equal(vector.distance, 16);
}

static void computes_the_address(void **state)
{
    const uint64_t registers[X86_REGISTERS] = {[RDX] = 0x2000, [RCX] = 3, [X86_RIP] = 0x400000};
    const struct operands indexed = OPERANDS(0x48, 0x8b, 0x44, 0xca, 0xf8);         /* mov -8(%rdx,%rcx,8),%rax */
    const struct operands absolute = OPERANDS(0x8b, 0x04, 0x25, 0x28);              /* mov 0x28,%eax */
    const struct operands relative = OPERANDS(0x66, 0xc7, 0x05, 16, 0, 0, 0, 1, 0); /* movw $1,16(%rip) */
    (void)state;
    assert_int_equal(operands_address(&indexed, registers), 0x2000 + 8 * 3 - 8);
    assert_int_equal(operands_address(&absolute, registers), 0x28);
    assert_int_equal(operands_address(&relative, registers), 0x400000 + 9 + 16);
}

static void finds_registers_prefixes_and_constants(void **state)
{
    const struct operands frame = OPERANDS(0x48, 0x83, 0xec, 0x80); /* sub $-128,%rsp */
    const struct instruction fill = READ(0xf3, 0x48, 0xab);         /* rep stosq */
    (void)state;
    assert_true(frame.operation == 5 && frame.word == 8 && !frame.has_prefix);
    assert_int_equal(frame.immediate, -128);
    assert_true(instruction_is_string(&fill) && fill.opcode_at == 2 && !fill.is_movable);
    assert_true(OPERANDS(0xf3, 0x48, 0xab).repeat == 0xf3 && OPERANDS(0xf3, 0x48, 0xab).has_prefix);
    assert_int_equal(OPERANDS(0x48, 0x81, 0xec, 0, 1).immediate, 256);     /* sub $256,%rsp */
    assert_int_equal(OPERANDS(0x66, 0x81, 0x03, 0, 0xff).immediate, -256); /* addw $-256,(%rbx) */
    assert_int_equal(OPERANDS(0x41, 0x56).reg, R14);                       /* push %r14 */
    assert_int_equal(OPERANDS(0x4c, 0x8b, 0x2b).reg, R13);                 /* mov (%rbx),%r13 */
    assert_int_equal(READ(0x0f, 0xb6, 0x03).opcode, SECOND_MAP + 0xb6);    /* movzbl (%rbx),%eax */
}

static void follows_the_flow(void **state)
{
    const struct instruction branch = READ(0x75, 0xf0);       /* jne .-14 */
    const struct instruction call = READ(0xe8, 0, 1);         /* call .+261 */
    const struct instruction indirect = READ(0xff, 0x15, 16); /* call *16(%rip) */
    (void)state;
    assert_true(branch.flow == FLOW_BRANCH && branch.condition == 5 && branch.distance == -16 && branch.is_movable);
    assert_true(call.flow == FLOW_CALL && call.distance == 256 && !call.is_movable);
    assert_true(indirect.flow == FLOW_UNKNOWN && indirect.distance_at == 2 && indirect.distance == 16);
}

/* Zeros decode as `add %al,(%rax)`. */
static void takes_zeros_for_data(void **state)
{
    uint8_t text[200] = {0};
    (void)state;
    assert_true(READ(0).flow == FLOW_UNKNOWN && !READ(0).is_movable);
    assert_false(instruction_starts_at(text, text + 150));

    memset(text, 0x90, sizeof text);
    assert_true(instruction_starts_at(text, text + 150));
    text[148] = 0xb8; /* mov $N,%eax */
    assert_false(instruction_starts_at(text, text + 150));
}

static void reads_no_more_than_the_longest_instruction(void **state)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    uint8_t *memory = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    (void)state;
    assert_true(memory != MAP_FAILED);
    assert_int_equal(mprotect(memory + page, page, PROT_NONE), 0);

    uint8_t *code = memory + page - INSTRUCTION_MOST;
    for (size_t prefixes = 0; prefixes < INSTRUCTION_MOST - 1; prefixes++) {
        for (unsigned opcode = 0; opcode < 0x10000; opcode++) {
            memset(code, 0x84, INSTRUCTION_MOST); /* As a ModRM byte, it has an index and a long displacement. */
            memset(code, 0xf3, prefixes);
            code[prefixes] = (uint8_t)(opcode >> 8);
            code[prefixes + 1] = (uint8_t)opcode;
            operands_read(code);
            assert_true(instruction_read(code).length <= INSTRUCTION_MOST);
        }
    }
    munmap(memory, 2 * page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_the_operand),
        cmocka_unit_test(admits_what_it_does_not_know),
        cmocka_unit_test(computes_the_address),
        cmocka_unit_test(finds_registers_prefixes_and_constants),
        cmocka_unit_test(follows_the_flow),
        cmocka_unit_test(takes_zeros_for_data),
        cmocka_unit_test(reads_no_more_than_the_longest_instruction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
