/* The claims are in a directory of the test, because other tests claim the machine's processors meanwhile. */
#include "util/processor_claim.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/check.h"

/* A process that has asked for processors, and lives until `release` is closed. */
struct claimant {
    pid_t pid;
    int release;
    bool has_claim;
    cpu_set_t mask;
};

static struct claimant claimant_start(const char *directory, unsigned count)
{
    struct claimant c = {0};
    int answer[2];
    int life[2];
    assert_int_equal(pipe(answer), 0);
    assert_int_equal(pipe(life), 0);
    const pid_t pid = fork();
    if (!pid) {
        close(life[1]);
        c.has_claim = processors_claim(directory, count);
        const bool has_answered = !sched_getaffinity(0, sizeof c.mask, &c.mask) && write(answer[1], &c, sizeof c) > 0;
        _exit(!has_answered || read(life[0], &c, 1));
    }
    close(answer[1]);
    close(life[0]);
    assert_int_equal(read(answer[0], &c, sizeof c), sizeof c);
    close(answer[0]);
    c.pid = pid;
    c.release = life[1];
    return c;
}

/* A claimant inherits the pipes of earlier ones, so the latest must end first. */
static void claimant_end(const struct claimant *c)
{
    int status;
    close(c->release);
    assert_int_equal(waitpid(c->pid, &status, 0), c->pid);
    assert_int_equal(status, 0);
}

static void refusal_check(const char *directory, unsigned count, const cpu_set_t *allowed)
{
    const struct claimant c = claimant_start(directory, count);
    assert_false(c.has_claim);
    assert_true(CPU_EQUAL(&c.mask, allowed));
    claimant_end(&c);
}

static void processes_get_different_processors_until_none_is_left(void **state)
{
    char root[PATH_MAX];
    cpu_set_t allowed;
    cpu_set_t shared;
    (void)state;
    assert_int_equal(sched_getaffinity(0, sizeof allowed, &allowed), 0);
    const unsigned count = (unsigned)CPU_COUNT(&allowed);
    if (count < 2)
        skip();

    scratch_enter(root, sizeof root);
    refusal_check(root, 1, &allowed);
    for (int processor = 0; processor < CPU_SETSIZE; processor++) {
        char name[16];
        snprintf(name, sizeof name, "cpu%d", processor);
        assert_true(!CPU_ISSET(processor, &allowed) || !mkdir(name, 0700));
    }

    const struct claimant first = claimant_start(root, 1);
    const struct claimant greedy = claimant_start(root, count);
    const struct claimant rest = claimant_start(root, count - 1);
    assert_true(first.has_claim && !greedy.has_claim && rest.has_claim);
    assert_int_equal(CPU_COUNT(&first.mask), 1);
    assert_int_equal(CPU_COUNT(&rest.mask), count - 1);
    CPU_AND(&shared, &first.mask, &rest.mask);
    assert_int_equal(CPU_COUNT(&shared), 0);
    refusal_check(root, 1, &allowed);

    claimant_end(&rest);
    const struct claimant later = claimant_start(root, count - 1);
    assert_true(later.has_claim && CPU_EQUAL(&later.mask, &rest.mask));
    claimant_end(&later);
    claimant_end(&greedy);
    claimant_end(&first);
    scratch_leave(root);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(processes_get_different_processors_until_none_is_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
