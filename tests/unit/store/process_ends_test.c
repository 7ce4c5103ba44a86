/* The statuses that the records of an older recording show. */
#include "lib/check.h"

#include <limits.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "lib/maker.h"
#include "store/process_ends.h"
#include "trace/numbers.h"

#define I(n) ((int64_t)(n))

enum { ABORTED, RAISED, FAULTED, MAPPED, PROCESSES };

/* glibc's abort() ends in this way, and so does a handler that raises its signal again. */
static void raise_record(struct maker *m, int last_output)
{
    for (int i = 0; i < 20; i++)
        maker_record(m, "iibi", I(SYS_write), I(last_output), "text\n", (size_t)5, I(5));
    maker_record(m, "iiii", I(SYS_rt_sigprocmask), I(SIG_UNBLOCK), I(8), I(0));
    maker_record(m, "ii", I(SYS_gettid), I(7));
    maker_record(m, "ii", I(SYS_getpid), I(7));
}

static struct store_process *processes_read(bool has_survivors)
{
    static struct maker stream[PROCESSES];
    struct store_process row[PROCESSES], *all;
    char name[PROCESSES][4] = {"n1", "n2", "n3", "n4"}, exe[] = "/server";
    memset(stream, 0, sizeof stream);
    for (int i = 0; i < PROCESSES; i++) {
        row[i] = (struct store_process){.node = name[i], .exe = exe, .incarnation = 1, .status = -1, .complete = true};
        raise_record(&stream[i], i == ABORTED ? STDERR_FILENO : STDOUT_FILENO);
    }
    char scratch[PATH_MAX];
    scratch_enter(scratch, sizeof scratch);
    maker_run("ends.drd", row, stream, PROCESSES);

    size_t count;
    struct store *s = store_open("ends.drd", STORE_WRITE, NULL);
    assert_true(store_fact_set(s, "bad_access_3", "0", NULL));
    assert_true(store_fact_set(s, "bad_access_4", "4096 0 0 0 /data/wal", NULL));
    assert_true(!has_survivors || store_fact_set(s, SURVIVORS_FACT, "2 4 ", NULL));
    assert_true(store_processes_load(s, &all, &count, NULL));
    assert_int_equal(count, PROCESSES);
    store_close(s);
    scratch_leave(scratch);
    return all;
}

static void only_certain_signals_are_inferred(void **state)
{
    (void)state;
    struct store_process *p = processes_read(false);
    assert_int_equal(p[ABORTED].status, SIGABRT);
    assert_int_equal(p[RAISED].status, -1);
    assert_int_equal(p[FAULTED].status, SIGSEGV);
    assert_int_equal(p[MAPPED].status, -1);
    assert_true(p[ABORTED].is_unwaited && !p[RAISED].is_unwaited);
    assert_false(p[ABORTED].has_ended_early || p[ABORTED].has_ended_late);
    store_processes_free(p, PROCESSES);
}

static void a_new_recording_has_the_order_of_its_ends(void **state)
{
    (void)state;
    struct store_process *p = processes_read(true);
    assert_true(p[ABORTED].has_ended_early && !p[ABORTED].has_ended_late);
    assert_true(p[RAISED].has_ended_late && !p[RAISED].has_ended_early);
    store_processes_free(p, PROCESSES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_certain_signals_are_inferred),
                                       cmocka_unit_test(a_new_recording_has_the_order_of_its_ends)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
