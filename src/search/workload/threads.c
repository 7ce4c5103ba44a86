#include "workload/workload.h"

#include <assert.h>
#include <pthread.h>
#include <string.h>
#include <time.h>

#include "util/monotonic.h"

#define LOOPS_MOST 32
#define ATTEMPTS 60 /* in the time of workload_within, if each fails at once */

struct loop {
    pthread_t thread;
    struct chance chance;
    uint64_t end, pause;
    void (*step)(void *context, struct chance *c);
    void *context;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct loop loop[LOOPS_MOST];
static size_t loops;
static uint64_t beginning;

uint64_t workload_now(void)
{
    return monotonic_ns() - beginning;
}

void workload_begin(void)
{
    beginning = workload_now();
    pthread_mutex_lock(&lock);
}

bool workload_poll(struct pollfd *fd, size_t count, uint64_t deadline)
{
    const uint64_t now = workload_now();
    const uint64_t left = deadline > now ? deadline - now : 0;
    const struct timespec timeout = {.tv_sec = (time_t)(left / SECOND), .tv_nsec = (long)(left % SECOND)};
    pthread_mutex_unlock(&lock);
    const int ready = ppoll(fd, count, &timeout, NULL);
    pthread_mutex_lock(&lock);
    return ready > 0;
}

void workload_sleep(uint64_t ns)
{
    workload_poll(NULL, 0, workload_now() + ns);
}

static void thread_start(pthread_t *thread, void *(*run)(void *), void *argument)
{
    const int problem = pthread_create(thread, NULL, run, argument);
    if (problem)
        workload_unchecked("cannot start a thread: %s", strerror(problem));
}

static void thread_join(pthread_t thread)
{
    pthread_mutex_unlock(&lock);
    pthread_join(thread, NULL);
    pthread_mutex_lock(&lock);
}

static void *loop_run(void *argument)
{
    struct loop *l = argument;
    pthread_mutex_lock(&lock);
    while (workload_now() < l->end) {
        workload_sleep(chance_below(&l->chance, 2 * l->pause + 1));
        struct chance of_step; /* How many numbers a step draws depends on the answers that it gets. */
        chance_init(&of_step, chance_next(&l->chance), 0);
        l->step(l->context, &of_step);
    }
    pthread_mutex_unlock(&lock);
    return NULL;
}

void workload_loop(struct chance *c, uint64_t end, uint64_t pause, void (*step)(void *context, struct chance *c),
                   void *context)
{
    if (loops == LOOPS_MOST)
        workload_unchecked("the workload has more than %d threads", LOOPS_MOST);
    struct loop *l = &loop[loops++];
    *l = (struct loop){.end = end, .pause = pause, .step = step, .context = context};
    chance_init(&l->chance, chance_next(c), 0);
    thread_start(&l->thread, loop_run, l);
}

void workload_loops_end(void)
{
    for (size_t i = 0; i < loops; i++)
        loop[i].end = 0;
}

void workload_join(void)
{
    for (size_t i = 0; i < loops; i++)
        thread_join(loop[i].thread);
    loops = 0;
}

struct parallel {
    void (*run)(void *context);
    void *context;
};

static void *parallel_run(void *argument)
{
    const struct parallel *p = argument;
    pthread_mutex_lock(&lock);
    p->run(p->context);
    pthread_mutex_unlock(&lock);
    return NULL;
}

void workload_parallel(size_t threads, void (*run)(void *context), void *context)
{
    pthread_t thread[LOOPS_MOST];
    struct parallel p = {run, context};
    assert(threads <= LOOPS_MOST);
    for (size_t i = 0; i < threads; i++)
        thread_start(&thread[i], parallel_run, &p);
    for (size_t i = 0; i < threads; i++)
        thread_join(thread[i]);
}

bool workload_within(uint64_t ns, bool (*attempt)(void *context, struct drd_error *e), void *context,
                     struct drd_error *e)
{
    const uint64_t deadline = workload_now() + ns;
    while (!attempt(context, e)) {
        if (workload_now() >= deadline)
            return false;
        workload_sleep(ns / ATTEMPTS);
    }
    return true;
}
