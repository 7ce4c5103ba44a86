/* The lines about the delays that a failure needs. */
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/diagnosis.h"
#include "lib/check.h"
#include "sections/account.h"
#include "sections/explanation.h"

static struct diagnosis_delay delay_of(uint64_t task, unsigned line, uint64_t ns)
{
    const struct diagnosis_frame frame = {.function = "kv.(*node).apply", .file = "node.go", .line = line};
    return (struct diagnosis_delay){
        .ns = ns, .stack = {.frame = {frame}, .frames = 1, .task = task}, .rates = {{7, 7}, {7, 0}}};
}

static void second_line_is(struct diagnosis_delay second, const char *wanted)
{
    const struct diagnosis d = {
        .is_complete = true, .is_go = true, .delay = {delay_of(7, 35, 760000), second}, .delays = 2};
    struct account *a = calloc(1, sizeof *a);
    assert_non_null(a);
    struct excerpts excerpts = {0};
    a->excerpts = &excerpts;
    struct explanation x = {.account = a};
    diagnosis_tell_delays(&x, &d);
    assert_int_equal(x.failure.rows, 4);
    assert_string_equal(x.failure.row[0].text,
                        "The reruns delayed a goroutine for 760 us, in (*node).apply (node.go:35). (proved)");
    assert_string_equal(x.failure.row[1].text, "7 of 7 new runs failed with this delay, and 0 of 7 without it.");
    assert_string_equal(x.failure.row[2].text, wanted);
    excerpts_fini(&excerpts);
    doc_fini(&x.failure);
    free(a);
}

static void a_repeated_delay_gets_one_line(void **state)
{
    (void)state;
    second_line_is(delay_of(7, 35, 260000), "They delayed it once more at that line, for 260 us.");
}

static void another_goroutine_or_line_is_described(void **state)
{
    (void)state;
    second_line_is(delay_of(8, 35, 260000),
                   "The reruns delayed a goroutine for 260 us, in (*node).apply (node.go:35). (proved)");
    second_line_is(delay_of(7, 36, 260000),
                   "The reruns delayed a goroutine for 260 us, in (*node).apply (node.go:36). (proved)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_repeated_delay_gets_one_line),
        cmocka_unit_test(another_goroutine_or_line_is_described),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
