/* The event at which a call was made, from the event that has its result. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/check.h"
#include "lib/maker.h"

#include "simulate/question.h"
#include "trace/numbers.h"

#define I(value) ((int64_t)(value))
#define LONG_TURN 1000 /* records: more than the first window of the search */

static struct maker stream;
static uint64_t records;

static uint64_t put_call(void)
{
    maker_record(&stream, "ii", I(SYS_sched_yield), I(0));
    return records++;
}

static uint64_t put_named(enum trace_code code, int64_t field)
{
    maker_record(&stream, "ii", I(code), field);
    return records++;
}

static void a_call_is_made_after_the_previous_record_of_its_thread(void **unused)
{
    (void)unused;
    const uint64_t first = put_call();
    const uint64_t immediate = put_call();

    const uint64_t stamp = put_named(TRACE_TIME, 5);
    const uint64_t after_stamp = put_call();

    maker_record(&stream, "iii", I(TRACE_TIME), I(5), I(1));
    records++;
    const uint64_t after_late_stamp = put_call();

    const uint64_t away = put_named(TRACE_SWITCH, 1);
    for (int i = 0; i < LONG_TURN; i++)
        put_call();
    put_named(TRACE_SWITCH, 0);
    put_named(TRACE_TIME, 5);
    const uint64_t after_turn = put_call();

    /* Thread 0 stops at the end of its call, and makes the next one when it runs again. */
    maker_record(&stream, "iii", I(TRACE_SWITCH), I(1), I(0));
    records++;
    put_call();
    put_named(TRACE_SWITCH, 0);
    const uint64_t after_stop = put_call();

    char directory[256];
    struct drd_error e = {0};
    struct store_process process = {.node = (char *)"n", .exe = (char *)"x", .incarnation = 1};
    scratch_enter(directory, sizeof directory);
    maker_run("run.drd", &process, &stream, 1);
    struct store *s = store_open("run.drd", STORE_READ, &e);
    assert_int_equal(question_event(s, 1, first), first);
    assert_int_equal(question_event(s, 1, after_late_stamp), after_late_stamp);
    assert_int_equal(question_event(s, 1, immediate), immediate);
    assert_int_equal(question_event(s, 1, after_stamp), stamp);
    assert_int_equal(question_event(s, 1, after_turn), away);
    assert_int_equal(question_event(s, 1, after_stop), after_stop);
    assert_int_equal(question_event(s, 1, away), away);
    assert_int_equal(question_event(s, 1, records), records);
    store_close(s);
    scratch_leave(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_call_is_made_after_the_previous_record_of_its_thread)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
