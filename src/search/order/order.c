#include "order/order.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "order/state.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"

#define POLL_MICROSECONDS 5000

/* The search has a process of its own, because it enters namespaces. */
struct shared {
    volatile int stop;
    struct order order;
};

bool order_is_found(const struct order *o)
{
    return o->kind == ORDER_AFTER || o->kind == ORDER_BESIDE || o->kind == ORDER_REPEATED || o->kind == ORDER_IMPORT;
}

/* False: other tests cannot be blamed. */
static bool alone_check(struct inquiry *q)
{
    const struct attempt alone = {.seconds = inquiry_seconds_left(q) / 2};
    enum answer answer = inquiry_attempt(q, &alone);
    const bool is_quick = q->last_seconds < inquiry_seconds_left(q) / 4;
    if (answer != ANSWER_PASSED && answer != ANSWER_FAILED && sandbox_is_closed(&q->sandbox) && is_quick) {
        /* The test may need what an overlay or a copy lacks, such as the socket of a server. */
        const struct sandbox closed = q->sandbox;
        sandbox_open(&q->sandbox);
        answer = inquiry_attempt(q, &alone);
        if (answer != ANSWER_PASSED)
            q->sandbox = closed;
    }
    q->alone_seconds = q->last_seconds;
    q->passes_alone = answer == ANSWER_PASSED;
    q->is_parallel = q->last.is_parallel;
    q->out->alone = (struct order_count){answer != ANSWER_BLOCKED, answer == ANSWER_FAILED};
    if (answer == ANSWER_FAILED)
        q->out->kind = ORDER_ALONE;
    if (answer == ANSWER_BLOCKED)
        text_copy(q->is_last_stopped ? "the time was too short" : "it did not run to its end alone", q->out->reason,
                  sizeof q->out->reason);
    return answer == ANSWER_PASSED || answer == ANSWER_OTHER;
}

static void tests_name(struct inquiry *q)
{
    struct order *o = q->out;
    o->tests = o->kind == ORDER_ALONE ? 0 : q->failing.count;
    for (size_t i = 0; i < o->tests && i < ORDER_NAMES; i++) {
        const struct group_test *t = &q->group->test[q->failing.test[i]];
        const size_t length = q->plan.only_imports ? strcspn(t->selector, ":") : strlen(t->name);
        snprintf(o->name[i], sizeof *o->name, "%.*s", (int)length, q->plan.only_imports ? t->selector : t->name);
    }

    struct group_plan plan = q->plan;
    plan.other = q->failing.test;
    plan.others = o->tests;
    char *command = group_shell(q->test, &plan);
    if (strlen(command) < sizeof o->command)
        text_copy(command, o->command, sizeof o->command);
    free(command);
}

/* The process ends after this, so nothing is freed. */
static void inquire(const struct runner_test *t, const struct order_options *o, const char *scratch, struct order *out)
{
    struct inquiry q = {.test = t,
                        .group = t->group,
                        .options = o,
                        .out = out,
                        .scratch = scratch,
                        .deadline = monotonic_seconds() + (double)o->seconds,
                        .plan = {.subject = group_find(t->group, t->name), .subtests = &t->subtests}};
    sandbox_init(&q.sandbox, scratch, t->directory);
    if (!alone_check(&q) || !reach_failure(&q))
        return;
    reduce_and_confirm(&q);
    out->shares_files = !q.sandbox.covered.count;
    tests_name(&q);
    state_find(&q);
}

static bool scratch_create(const char *parent, char out[PATH_MAX])
{
    char made[PATH_MAX];
    snprintf(made, sizeof made, "%.4000s/order-XXXXXX", parent ? parent : temporary_directory());
    return mkdtemp(made) && realpath(made, out);
}

static bool child_await(pid_t child, const volatile int *stop, struct shared *shared)
{
    int status = 0;
    for (pid_t ended; (ended = waitpid(child, &status, WNOHANG)) != child; usleep(POLL_MICROSECONDS)) {
        if (ended < 0 && errno != EINTR)
            return false;
        shared->stop = stop && *stop;
    }
    return !status;
}

void order_search(const struct runner_test *t, const struct order_options *o, struct order *out)
{
    *out = (struct order){0};
    if (!t->group || group_find(t->group, t->name) == GROUP_NONE) {
        if (t->runner && !t->is_go && !t->group)
            text_copy("DRD can do that only for go test, pytest and cargo test", out->reason, sizeof out->reason);
        return;
    }

    char scratch[PATH_MAX];
    struct shared *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const bool is_ready = shared != MAP_FAILED && scratch_create(o->scratch, scratch);
    const pid_t child = is_ready ? fork() : -1;
    if (!child) {
        struct order_options own = *o;
        own.stop = &shared->stop;
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        inquire(t, &own, scratch, &shared->order);
        _exit(0);
    }

    if (child < 0)
        snprintf(out->reason, sizeof out->reason, "cannot start the search: %s", strerror(errno));
    else if (child_await(child, o->stop, shared) || order_is_found(&shared->order))
        *out = shared->order;
    else
        text_copy("the search ended early", out->reason, sizeof out->reason);
    if (is_ready)
        temporary_tree_remove(scratch);
    if (shared != MAP_FAILED)
        munmap(shared, sizeof *shared);
}
