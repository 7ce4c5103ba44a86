/* Makes the calls of the Java agent (trace/java.h), so that they can be tested without a JDK.
 *   java_calls [TRIAL_SEED]    visits Foo.java:12+2 three times, while another thread ticks */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "trace/java.h"
#include "trace/schedule.h"

#define PLACE "Foo.java:12+2"
#define STACK "main\nFooTest.java:40\ncom.example.Foo.bar(Foo.java:12)"
#define STEPS 8

static atomic_int ticks, is_done;

static bool ask(struct java_request request, void *answer, size_t size)
{
    return prctl(JAVA_CALL, answer, size, &request, 0) == 0;
}

static void *tick(void *unused)
{
    for (; !is_done; ticks++)
        usleep(1000);
    return unused;
}

static void visit(const struct java_step *step, size_t steps, uint64_t number)
{
    for (const struct java_step *s = step; s < step + steps; s++) {
        if (s->key != schedule_key(PLACE))
            continue;
        ask((struct java_request){.operation = JAVA_PLACED, .value = (int64_t)s->index}, NULL, 0);
        if (number < s->first || number > s->last)
            continue;
        const int before = ticks;
        ask((struct java_request){JAVA_SLEEP, (int64_t)s->index, s->ns, number, PLACE, STACK}, NULL, 0);
        printf("slept at visit %" PRIu64 ", and %s\n", number, ticks > before ? "others ran" : "nobody ran");
    }
}

int main(int argc, char **argv)
{
    struct java_settings settings;
    struct java_step step[STEPS];
    uint64_t seed = 0;
    uint64_t clock = 0;
    pthread_t ticker;
    if (!ask((struct java_request){.operation = JAVA_SETTINGS}, &settings, sizeof settings))
        return puts("no DRD") < 0;

    const size_t steps = settings.steps < STEPS ? settings.steps : STEPS;
    if (!ask((struct java_request){.operation = JAVA_STEPS}, step, steps * sizeof *step) ||
        !ask((struct java_request){.operation = JAVA_SEED}, &seed, sizeof seed) ||
        !ask((struct java_request){.operation = JAVA_CLOCK}, &clock, sizeof clock) ||
        !ask((struct java_request){.operation = JAVA_TRIAL, .value = argc > 1 ? atoi(argv[1]) : 0}, NULL, 0))
        return 1;
    printf("flags %" PRIu64 " delays %" PRIu64 " seed %" PRIu64 " steps %zu\nclock %" PRIu64 "\n", settings.flags,
           settings.delay_seed, seed, steps, clock);

    pthread_create(&ticker, NULL, tick, NULL);
    for (uint64_t number = 1; number <= 3; number++)
        visit(step, steps, number);
    is_done = 1;
    return pthread_join(ticker, NULL);
}
