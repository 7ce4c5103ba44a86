/* The SSE2 search for opcodes, compared with the search byte by byte, at all alignments and lengths. */
#include "lib/check.h"

#ifdef __x86_64__
#include "trace/splitmix.h"

/* The loader is no library. */
#define DRD_SHIM_SHIM_H
#include "trace/slow.h"
static unsigned shim_slow;
static uint8_t *opcode_search(uint8_t *from, const uint8_t *to, uint8_t second, uint8_t mask);
#include "shim/arch/x86_64/opcode.c" /* NOLINT(bugprone-suspicious-include) */
__asm__(".pushsection .text\n.include \"" DRD_SOURCE_DIR "/src/injected/shim/arch/x86_64/opcode_sse2.S\"\n.popsection");

#define TRIES 100000
#define TEXT 96
#define BEYOND 17

static void both_searches_find_the_same(void **state)
{
    static const uint8_t common[] = {0x0f, 0x0f, 0x01, 0x31, 0xa2, 0x11, 0x00, 0xff};
    uint8_t text[TEXT + BEYOND];
    uint64_t luck = 1;
    unsigned found = 0;
    (void)state;

    for (int i = 0; i < TRIES; i++) {
        for (size_t k = 0; k < sizeof text && i % 16 == 0; k++)
            text[k] = common[splitmix_next(&luck) % sizeof common];
        uint8_t *from = text + splitmix_next(&luck) % TEXT;
        const uint8_t *to = text + splitmix_next(&luck) % TEXT;
        const uint8_t second = i % 2 ? 0xa2 : 0x01;
        const uint8_t mask = i % 2 ? 0xff : 0xcf;

        shim_slow = SLOW_SEARCH;
        const uint8_t *wanted = opcode_search(from, to, second, mask);
        shim_slow = 0;
        assert_ptr_equal(opcode_search(from, to, second, mask), wanted);
        found += wanted != NULL;
    }
    assert_true(found > TRIES / 10 && found < TRIES / 2);
}
#else
static void both_searches_find_the_same(void **state)
{
    (void)state;
    skip();
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(both_searches_find_the_same)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
