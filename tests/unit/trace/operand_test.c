/* The memory operands of x86-64 instructions, as the GNU assembler encodes them. */
#include "trace/operand.h"

#include "lib/check.h"

enum { RAX = 0x1000, RDX = 0x2000, RCX = 3, RBX = 0x4000, RBP = 0x5000, RSP = 0x6000, R12 = 0x7000, R13 = 0x8000 };
enum { RIP = 0x400000 };

static const uint64_t registers[17] = {RAX, RDX, RCX, RBX, 0, 0, RBP, RSP, [12] = R12, [13] = R13, [16] = RIP};

static void finds_address_size_and_direction(void **state)
{
    static const struct {
        uint8_t code[OPERAND_CODE];
        struct {
            uint64_t address;
            unsigned size;
            bool is_store;
        } wanted;
    } cases[] = {
        {{0x48, 0x8b, 0x43, 0x10}, {RBX + 0x10, 8, false}},                    /* mov 0x10(%rbx),%rax */
        {{0x89, 0x45, 0xfc}, {RBP - 4, 4, true}},                              /* mov %eax,-4(%rbp) */
        {{0x48, 0x8b, 0x04, 0xca}, {RDX + 8 * RCX, 8, false}},                 /* mov (%rdx,%rcx,8),%rax */
        {{0x48, 0x89, 0x04, 0x24}, {RSP, 8, true}},                            /* mov %rax,(%rsp) */
        {{0x4a, 0x8b, 0x04, 0x20}, {RAX + R12, 8, false}},                     /* mov (%rax,%r12),%rax */
        {{0x41, 0x0f, 0xb6, 0x45, 0x00}, {R13, 1, false}},                     /* movzbl (%r13),%eax */
        {{0x8b, 0x04, 0x8d, 0x00, 0x01, 0, 0}, {0x100 + 4 * RCX, 4, false}},   /* mov 0x100(,%rcx,4),%eax */
        {{0x8b, 0x05, 0x10, 0, 0, 0}, {RIP + 6 + 0x10, 4, false}},             /* mov 0x10(%rip),%eax */
        {{0x83, 0x3d, 0x10, 0, 0, 0, 0}, {RIP + 7 + 0x10, 4, false}},          /* cmpl $0,0x10(%rip) */
        {{0x66, 0xc7, 0x05, 0x10, 0, 0, 0, 1, 0}, {RIP + 9 + 0x10, 2, true}},  /* movw $1,0x10(%rip) */
        {{0xf0, 0x48, 0x0f, 0xc1, 0x88, 0, 1, 0, 0}, {RAX + 0x100, 8, false}}, /* lock xadd %rcx,0x100(%rax) */
        {{0x0f, 0x11, 0x03}, {RBX, 16, true}},                                 /* movups %xmm0,(%rbx) */
        {{0xf2, 0x0f, 0x10, 0x03}, {RBX, 8, false}},                           /* movsd (%rbx),%xmm0 */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct operand found;
        assert_true(operand_find(cases[i].code, registers, &found));
        assert_int_equal(found.address, cases[i].wanted.address);
        assert_int_equal(found.size, cases[i].wanted.size);
        assert_int_equal(found.is_store, cases[i].wanted.is_store);
    }
}

static void tells_updates_from_comparisons(void **state)
{
    static const struct {
        uint8_t code[OPERAND_CODE];
        bool is_written;
    } cases[] = {
        {{0x83, 0x6b, 0x10, 0x01}, true},  /* subl $1,0x10(%rbx) */
        {{0x83, 0x7b, 0x10, 0x01}, false}, /* cmpl $1,0x10(%rbx) */
        {{0x01, 0x03}, true},              /* add %eax,(%rbx) */
        {{0x03, 0x03}, false},             /* add (%rbx),%eax */
        {{0x39, 0x03}, false},             /* cmp %eax,(%rbx) */
        {{0xff, 0x03}, true},              /* incl (%rbx) */
        {{0x89, 0x03}, true},              /* mov %eax,(%rbx) */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct operand found;
        assert_true(operand_find(cases[i].code, registers, &found));
        assert_int_equal(found.is_written, cases[i].is_written);
    }
}

static void ignores_what_is_no_variable(void **state)
{
    static const uint8_t code[][OPERAND_CODE] = {
        {0x48, 0x89, 0xd8},                            /* mov %rbx,%rax */
        {0x48, 0x8d, 0x43, 0x10},                      /* lea 0x10(%rbx),%rax */
        {0x0f, 0x1f, 0x40, 0x00},                      /* nopl 0(%rax) */
        {0xff, 0x10},                                  /* call *(%rax) */
        {0x84, 0x00},                                  /* test %al,(%rax) */
        {0x64, 0x48, 0x8b, 0x04, 0x25, 0x28, 0, 0, 0}, /* mov %fs:0x28,%rax */
    };
    struct operand found;
    (void)state;
    for (size_t i = 0; i < sizeof code / sizeof *code; i++)
        assert_false(operand_find(code[i], registers, &found));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_address_size_and_direction),
        cmocka_unit_test(tells_updates_from_comparisons),
        cmocka_unit_test(ignores_what_is_no_variable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
