/* The resident engine's C library answers as glibc does, for seeded random strings at every alignment. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/check.h"

#ifdef __x86_64__
#include <emmintrin.h>

#define TEXT_MOST 100
#define ROUNDS 20000

struct answers {
    const void *found[8];
    long counted[10];
    long pieces, length, parsed_length;
    unsigned long long parsed;
    char moved[2 * TEXT_MOST], sorted[TEXT_MOST], split[TEXT_MOST], printed[4 * TEXT_MOST];
};

static long sign(int order)
{
    return (order > 0) - (order < 0);
}

static int by_byte(const void *a, const void *b)
{
    return *(const char *)a - *(const char *)b;
}

#define CALLS glibc_calls
#include "calls.h"
#undef CALLS

#include "renames.h"

#include "resident/libc.c"

#include "resident/format.c"

#define CALLS own_calls
#include "calls.h"

long hook_kernel_call(long number, long a, long b, long c, long d, long e)
{
    return syscall(number, a, b, c, d, e, 0);
}

void hook_give_up(void)
{
    fail_msg("the engine gave up");
    abort();
}

static void text_make(char *text, size_t length)
{
    static const char letters[] = "aAbB1. \xe4";
    for (size_t i = 0; i < length; i++)
        text[i] = letters[random() % (sizeof letters - 1)];
    text[length] = 0;
}

static void answers_as_glibc(void **state)
{
    (void)state;
    srandom(1);
    for (int round = 0; round < ROUNDS; round++) {
        _Alignas(16) char room[2 * TEXT_MOST] = "";
        _Alignas(16) char other[16] = "";
        char *text = room + round % 16;
        text_make(text, (size_t)random() % (round % 3 ? 6 : TEXT_MOST));
        text_make(other, (size_t)random() % 4);
        const size_t size = (size_t)random() % (round % 2 ? 8 : 4 * TEXT_MOST);
        const long number = (long)((unsigned long)random() << random() % 64);

        struct answers expected = {0}, got = {0};
        glibc_calls(&expected, text, other, size, number);
        own_calls(&got, text, other, size, number);
        assert_memory_equal(&expected, &got, sizeof got);
    }
}
#else
static void answers_as_glibc(void **state)
{
    (void)state;
    skip();
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(answers_as_glibc)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
