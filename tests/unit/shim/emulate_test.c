/* The instructions that the shim emulates under a breakpoint, compared with real single steps: random instructions, on
 * random registers and memory. */
#include "lib/check.h"

#ifdef __x86_64__
#include <signal.h>
#include <string.h>
#include <sys/mman.h>

#include "shim/arch/x86_64/emulate.c" /* NOLINT(bugprone-suspicious-include): the loader is no library */
#include "trace/splitmix.h"

#define TRIES 60000
#define TRAP_FLAG 0x100
#define DATA_SIZE 4096
#define LONGEST 16

/* The code lies before the data, in the first 2 GB, so that all kinds of addresses can reach the data. */
static uint8_t *code;
static uint8_t *data;
static gregset_t caller, before, after;
static struct _libc_fpstate floats, floats_after;
static enum { CALLED, STEPPING } phase;
static bool has_faulted;

/* Only the data can be reached. */
size_t shim_copy(void *to, const void *from, size_t bytes)
{
    const uintptr_t last = DATA_SIZE - bytes;
    if ((uintptr_t)to - (uintptr_t)data > last && (uintptr_t)from - (uintptr_t)data > last)
        return bytes;
    memcpy(to, from, bytes);
    return 0;
}

/* The first signal starts the step, and the second returns to the test. */
static void on_signal(int number, siginfo_t *info, void *context)
{
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    const size_t size = (REG_EFL + 1) * sizeof *registers;
    (void)info;
    memcpy(phase == CALLED ? caller : after, registers, size);
    memcpy(registers, phase == CALLED ? before : caller, size);
    if (phase == CALLED)
        memcpy(((ucontext_t *)context)->uc_mcontext.fpregs->_xmm, floats._xmm, sizeof floats._xmm);
    else
        floats_after = *((ucontext_t *)context)->uc_mcontext.fpregs;
    registers[REG_EFL] |= phase == CALLED ? TRAP_FLAG : 0;
    has_faulted = number != SIGTRAP;
    phase = phase == CALLED ? STEPPING : CALLED;
}

static void instruction_draw(uint64_t *luck)
{
    static const uint8_t second_bytes[] = {0x10, 0x11, 0x1f, 0x82, 0x85, 0x8c, 0x8f, 0xb6, 0xb7, 0xbe, 0xbf};
    for (int i = 0; i < LONGEST; i++)
        code[i] = (uint8_t)splitmix_next(luck);

    uint8_t *at = code;
    if (splitmix_next(luck) % 8 == 0)
        *at++ = OPERAND_SIZE_PREFIX;
    if (splitmix_next(luck) % 3)
        *at++ = 0x40 | splitmix_next(luck) % 16;
    if (splitmix_next(luck) % 8 == 0) {
        *at++ = 0x0f;
        if (splitmix_next(luck) % 4)
            *at = second_bytes[splitmix_next(luck) % sizeof second_bytes];
    }
    at++; /* any opcode */

    /* Most displacements are small, or reach the data from the code. */
    const uint32_t displacement = (uint32_t)splitmix_next(luck) % 512 + ((*at & 0xc7) == 5 ? DATA_SIZE : 0);
    if (splitmix_next(luck) % 4)
        memcpy(at + 1 + ((*at & 7) == 4), &displacement, sizeof displacement);
}

static void registers_draw(uint64_t *luck)
{
    for (int i = 0; i < REG_RIP; i++) {
        const uint64_t word = splitmix_next(luck);
        const uint64_t values[] = {word, word % 16, (uintptr_t)data + 1024 + word % 128 * 8, (uintptr_t)data + 1024};
        before[i] = (greg_t)values[splitmix_next(luck) % 4];
    }
    before[REG_RIP] = (greg_t)code;
    before[REG_EFL] = (greg_t)(0x202 | (splitmix_next(luck) & ARITHMETIC_FLAGS));
}

static void signals_catch(struct sigaction old[2])
{
    static uint8_t stack[1 << 16];
    const struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    assert_int_equal(sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL), 0);
    assert_int_equal(sigaction(SIGTRAP, &action, &old[0]), 0);
    assert_int_equal(sigaction(SIGSEGV, &action, &old[1]), 0);
}

static void emulation_equals_a_step(void **state)
{
    static uint8_t original[DATA_SIZE];
    static uint8_t emulated[DATA_SIZE];
    struct sigaction old[2];
    uint64_t luck = 1;
    unsigned compared = 0;
    unsigned stores = 0;
    (void)state;
    code =
        mmap(NULL, 2UL * DATA_SIZE, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS | MAP_32BIT, -1, 0);
    assert_true(code != MAP_FAILED);
    data = code + DATA_SIZE;
    for (size_t i = 0; i < DATA_SIZE; i++) /* Every other word can be returned to. */
        original[i] = i % 16 < 13 ? (uint8_t)splitmix_next(&luck) : 0;
    memcpy(floats._xmm, original + 1, sizeof floats._xmm);
    signals_catch(old);

    for (int i = 0; i < TRIES; i++) {
        struct _libc_fpstate vectors = floats;
        ucontext_t frame = {.uc_mcontext.fpregs = &vectors};
        instruction_draw(&luck);
        registers_draw(&luck);
        memcpy(frame.uc_mcontext.gregs, before, sizeof before);
        memcpy(data, original, DATA_SIZE);
        if (!emulate_instruction(&frame, code[0])) {
            assert_memory_equal(frame.uc_mcontext.gregs, before, sizeof before);
            assert_int_equal(memcmp(data, original, DATA_SIZE), 0);
            assert_memory_equal(vectors._xmm, floats._xmm, sizeof vectors._xmm);
            continue;
        }

        memcpy(emulated, data, DATA_SIZE);
        memcpy(data, original, DATA_SIZE);
        __asm__ volatile("int3"
                         :
                         :
                         : "memory", "xmm0", "xmm1", "xmm2", "xmm3", "xmm4", "xmm5", "xmm6", "xmm7", "xmm8", "xmm9",
                           "xmm10", "xmm11", "xmm12", "xmm13", "xmm14", "xmm15");
        assert_false(has_faulted);
        after[REG_EFL] = (after[REG_EFL] & ARITHMETIC_FLAGS) | 0x202;
        if (memcmp(frame.uc_mcontext.gregs, after, (REG_EFL + 1) * sizeof *after) != 0 ||
            memcmp(vectors._xmm, floats_after._xmm, sizeof vectors._xmm) != 0 || memcmp(data, emulated, DATA_SIZE) != 0)
            fail_msg("%02x %02x %02x %02x differs from its step", code[0], code[1], code[2], code[3]);
        compared++;
        stores += memcmp(data, original, DATA_SIZE) != 0;
    }
    sigaction(SIGTRAP, &old[0], NULL);
    sigaction(SIGSEGV, &old[1], NULL);
    munmap(code, 2UL * DATA_SIZE);
    assert_true(compared > TRIES / 5 && stores > TRIES / 100);
}
#else
static void emulation_equals_a_step(void **state)
{
    (void)state;
    skip();
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(emulation_equals_a_step)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
