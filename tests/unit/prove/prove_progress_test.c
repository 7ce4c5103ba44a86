/* What a terminal and a log show while a proof runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "views/proof_progress.h"

#define MS UINT64_C(1000000)

static void assert_shows(bool is_terminal, const char *expected)
{
    static const struct {
        uint64_t ms;
        struct prove_status status;
    } calls[] = {
        {100, {.stage = PROVE_REPRODUCING}},       {11000, {.stage = PROVE_REPRODUCING}},
        {12000, {PROVE_CHANGING, 1, 9, 1, false}}, {12100, {PROVE_CHANGING, 2, 9, 2, false}},
        {15000, {PROVE_CHANGING, 3, 9, 3, false}}, {22000, {PROVE_DECIDING, 1, 7, 12, true}},
    };
    char *text;
    size_t size;
    struct proof_progress progress;
    FILE *out = xopen_memstream(&text, &size);
    proof_progress_init(&progress, out, is_terminal, 0);
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++)
        proof_progress_show(&progress, &calls[i].status, calls[i].ms * MS);
    proof_progress_fini(&progress);
    fclose(out);
    assert_string_equal(text, expected);
    free(text);
}

static void a_terminal_has_one_line_that_is_cleared(void **unused)
{
    (void)unused;
    assert_shows(true, "\rproof: reproducing the failure (0 runs in 11 s)\033[K"
                       "\rproof: trying change 1 of 9 (1 run in 12 s)\033[K"
                       "\rproof: trying change 3 of 9 (3 runs in 15 s)\033[K"
                       "\rcause proved; continuing from step 1 of 7 (12 runs in 22 s)\033[K"
                       "\r\033[K");
}

static void a_log_gets_a_line_every_ten_seconds(void **unused)
{
    (void)unused;
    assert_shows(false, "drd: proof: trying change 1 of 9 (1 run in 12 s)\n"
                        "drd: cause proved; continuing from step 1 of 7 (12 runs in 22 s)\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_terminal_has_one_line_that_is_cleared),
        cmocka_unit_test(a_log_gets_a_line_every_ten_seconds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
