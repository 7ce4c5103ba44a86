/* Drives the tracer for cli/probe/tracer.sh and tests/bench/debugger.sh. POINT is a hexadecimal address, with "w" in
 * front for a watchpoint of 8 bytes.
 *   trace hits RUN EVENT POINT...    runs the event's process to its end, and prints the hits and the waiting threads
 *   trace hooks RUN EVENT POINT...   prints the state at each hit of a hook; half of the points are set at a later hit
 *   trace events RUN EVENT           stops at every event from this one on, forwards and then backwards
 *   trace late RUN EVENT             goes back to an event as on a busy machine, and checks that the stop is the same
 *   trace back RUN EVENT POINT...    moves on from the event by hits and steps, and checks the way back
 *   trace number RUN EVENT A B       numbers some visits of A by their distance from a visit of B, and checks that
 *   trace objects RUN EVENT          prints the process's program and libraries
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tracer/visit.h"
#include "util/monotonic.h"

#define POINTS_MOST 1024
#define EVENTS_MOST 150
#define LATER_HIT 5
#define ROUNDS 3
#define FIRST_ARGUMENT 5 /* rdi, as DWARF numbers it */
#define HITS_PER_ROUND 5
#define STEPS_PER_ROUND 40
#define LATE_EVENTS 3     /* before its goal, from which on the tracer is late */
#define LATENESS 70000000 /* ns: more than the tracer's tick, and than its interval between checkpoints */

static struct drd_error error;
static struct tracer_point point[POINTS_MOST];
static size_t points;
static unsigned inexact;
static bool is_late;

static const struct tracer_stop *must(const struct tracer_stop *stop)
{
    if (stop && stop->reason != TRACER_DIVERGED) {
        inexact += stop->inexact_event != 0;
        return stop;
    }
    printf("failed: %s\n", stop ? stop->what : error.message);
    exit(1);
}

static int count_hits(struct tracer *t)
{
    const struct tracer_stop *stop;
    const struct tracer_thread *thread;
    const uint64_t began = monotonic_ns();
    size_t hits = 0;
    while ((stop = must(tracer_continue(t, TRACER_NO_EVENT, &error)))->reason == TRACER_HIT)
        hits += stop->hits;
    printf("%zu hits\nended at %" PRIu64 " after %.3f s\n", hits, stop->event, (double)(monotonic_ns() - began) / 1e9);

    const size_t threads = tracer_threads(t, &thread);
    for (size_t i = 0; i < threads; i++)
        printf("thread %u in call %d, %" PRIx64 "\n", thread[i].number, thread[i].call, thread[i].argument[0]);
    return 0;
}

static bool is_under_ptrace(const struct tracer *t)
{
    char line[256];
    bool is_traced = false;
    snprintf(line, sizeof line, "/proc/%d/status", (int)tracer_pid(t));
    FILE *status = fopen(line, "re");
    while (status && fgets(line, sizeof line, status))
        is_traced |= !strncmp(line, "TracerPid:\t", 11) && line[11] != '0';
    if (status)
        fclose(status);
    return is_traced;
}

static void hit_print(struct tracer *t, const struct tracer_stop *stop)
{
    uint8_t floats[TRACER_FLOAT_BYTES];
    uint64_t xmm0 = 0, code = 0, stack = 0, pointee = 0;
    tracer_float_registers(t, stop->tid, floats);
    memcpy(&xmm0, floats + 160, sizeof xmm0);
    tracer_read(t, stop->registers.value[TRACER_PC], &code, sizeof code);
    tracer_read(t, stop->registers.value[TRACER_SP], &stack, sizeof stack);
    if (!stop->hit[0])
        tracer_read(t, stop->registers.value[FIRST_ARGUMENT], &pointee, sizeof pointee);

    printf("point %zu event %" PRIu64 " thread %u %u", stop->hit[0], stop->event, stop->thread, stop->tid);
    for (size_t i = 0; i < REPLAY_REGISTERS; i++)
        printf(" %" PRIx64, stop->registers.value[i]);
    printf(" %" PRIx64 " %" PRIx64 " %" PRIx64 " %" PRIx64, stop->registers.flags, xmm0, code, stack);
    printf(" pointee %" PRIx64 "\n", pointee);
}

/* The method of the last hit goes to stderr, so that the output of both methods can be compared. */
static int list_hooks(struct tracer *t)
{
    const struct tracer_stop *stop;
    const char *method = "no hit";
    if (!tracer_set_points(t, point, (points + 1) / 2, &error))
        must(NULL);
    for (size_t hits = 1; (stop = must(tracer_continue(t, TRACER_NO_EVENT, &error)))->reason == TRACER_HIT; hits++) {
        hit_print(t, stop);
        method = is_under_ptrace(t) ? "by ptrace" : "by hooks";
        if (hits == LATER_HIT && !tracer_set_points(t, point, points, &error))
            must(NULL);
    }
    fprintf(stderr, "%s\n", method);
    return 0;
}

/* A thread that was interrupted by time stands in the loader, whose registers hold clock readings of the replay. */
static bool is_in_loader(const struct tracer_stop *stop)
{
    const uint64_t loader_begin = 0x7e8000000000;
    const uint64_t loader_size = 0x380000;
    return stop->registers.value[TRACER_PC] - loader_begin < loader_size;
}

static bool is_same(const struct tracer_stop *a, const struct tracer_stop *b)
{
    const bool has_same_registers = !memcmp(a->registers.value, b->registers.value, sizeof a->registers.value);
    return a->event == b->event && a->tid == b->tid && (has_same_registers || (is_in_loader(a) && is_in_loader(b)));
}

static int differs(const char *move, const struct tracer_stop *wanted, const struct tracer_stop *got)
{
    printf("%s: wanted event %" PRIu64 " in thread %u at %" PRIx64 "\n", move, wanted->event, wanted->thread,
           wanted->registers.value[TRACER_PC]);
    printf("got event %" PRIu64 " in thread %u at %" PRIx64 " (reason %d)\n", got->event, got->thread,
           got->registers.value[TRACER_PC], got->reason);
    return 1;
}

static int visit_events(struct tracer *t, uint64_t first)
{
    static struct tracer_stop seen[EVENTS_MOST];
    size_t count = 0;
    for (; count < EVENTS_MOST; count++) {
        seen[count] = *must(tracer_continue(t, first + count, &error));
        if (seen[count].reason == TRACER_END)
            break;
        if (seen[count].event != first + count)
            return printf("asked for event %" PRIu64 ", got %" PRIu64 "\n", first + count, seen[count].event), 1;
    }
    for (size_t i = count; i > 0; i -= i > 7 ? 7 : i) {
        const struct tracer_stop *stop = must(tracer_goto(t, first + i - 1, &error));
        if (!is_same(stop, &seen[i - 1]))
            return differs("goto", &seen[i - 1], stop);
    }
    printf("%zu events\n", count);
    return 0;
}

/* This waits for nothing. It makes a tick and a checkpoint due after every stop of the process. */
static void fall_behind(void *context, uint64_t events)
{
    (void)context;
    (void)events;
    if (is_late)
        nanosleep(&(struct timespec){.tv_nsec = LATENESS}, NULL);
}

static int visit_late(struct tracer *t, uint64_t event)
{
    const struct tracer_stop seen = *must(tracer_goto(t, event, &error));
    must(tracer_goto(t, event - LATE_EVENTS, &error));
    is_late = true;
    fall_behind(NULL, 0);
    const struct tracer_stop *stop = must(tracer_goto(t, event, &error));
    if (!is_same(stop, &seen))
        return differs("late goto", &seen, stop);
    printf("the same stop\n");
    return 0;
}

/* Backwards, a watchpoint stops one instruction earlier than forwards. */
static int check_hits(struct tracer *t, size_t *moves)
{
    struct tracer_stop seen[HITS_PER_ROUND];
    size_t count = 0;
    while (count < HITS_PER_ROUND && must(tracer_continue(t, TRACER_NO_EVENT, &error))->reason == TRACER_HIT)
        seen[count++] = *tracer_stopped(t);
    const size_t end = tracer_bookmark(t);
    const bool is_watched = point[0].kind != TRACER_BREAK;

    for (size_t i = count - (count == HITS_PER_ROUND && !is_watched); i-- > 0; ++*moves) {
        const struct tracer_stop *stop = must(tracer_reverse(t, &error));
        const size_t before = tracer_bookmark(t);
        if (is_watched)
            stop = must(tracer_step(t, stop->tid, &error));
        if (!is_same(stop, &seen[i]) && !inexact)
            return differs("reverse", &seen[i], stop);
        must(tracer_return(t, before, &error));
    }
    must(tracer_return(t, end, &error));
    return 0;
}

static int check_steps(struct tracer *t, size_t *moves)
{
    struct tracer_stop seen[STEPS_PER_ROUND];
    const uint32_t tid = tracer_stopped(t)->tid;
    size_t count = 0;
    tracer_set_points(t, NULL, 0, &error);
    while (count < STEPS_PER_ROUND && must(tracer_step(t, tid, &error))->reason == TRACER_STEPPED &&
           tracer_stopped(t)->tid == tid)
        seen[count++] = *tracer_stopped(t);
    const size_t end = tracer_bookmark(t);

    for (size_t i = count == STEPS_PER_ROUND ? count - 1 : 0; i-- > 0; ++*moves) {
        const struct tracer_stop *stop = must(tracer_step_back(t, tid, &error));
        if (!is_same(stop, &seen[i]) && !inexact)
            return differs("step back", &seen[i], stop);
    }
    must(tracer_return(t, end, &error));
    tracer_set_points(t, point, points, &error);
    return 0;
}

static int check_way_back(struct tracer *t, uint64_t event)
{
    size_t moves = 0;
    must(tracer_goto(t, event, &error));
    for (int round = 0; round < ROUNDS; round++) {
        if (check_hits(t, &moves) || check_steps(t, &moves))
            return 1;
    }
    const uint64_t end = must(tracer_goto(t, TRACER_NO_EVENT, &error))->event;
    printf("%zu moves back, %u inexact\nended at %" PRIu64 "\n", moves, inexact, end);
    return 0;
}

/* The program must reach B and then A several times between two events. */
static int visits_number(struct tracer *t)
{
    struct visit_counter counter = {0};
    struct tracer_visit seen[2 * HITS_PER_ROUND];
    for (size_t i = 0; i < sizeof seen / sizeof *seen; i++) {
        const struct tracer_stop *stop = must(tracer_continue(t, TRACER_NO_EVENT, &error));
        seen[i] = visit_count(&counter, point[stop->hit[0]], stop);
    }
    map_fini(&counter.hits);

    const struct tracer_visit *last = &seen[2 * HITS_PER_ROUND - 1];
    for (size_t hits = 1; hits <= HITS_PER_ROUND; hits++) {
        const struct tracer_visit *other = last + 1 - 2 * hits;
        struct tracer_visit found = {last->point, last->pc, .event = last->event};
        if (!tracer_visit_number(t, &found, &(struct relative_visit){other->pc, other->number, hits}, &error))
            must(NULL);
        printf("%zu ", found.number);
    }
    printf("of %zu\n", last->number);
    return 0;
}

static int objects_list(struct tracer *t)
{
    const struct tracer_object *object;
    for (size_t i = 0, count = tracer_objects(t, &object); i < count; i++)
        puts(object[i].path);
    return 0;
}

static int trace(struct tracer *t, const char *mode, uint64_t event)
{
    if (!strcmp(mode, "hooks"))
        return list_hooks(t);
    if (!tracer_set_points(t, point, points, &error))
        must(NULL);
    if (!strcmp(mode, "hits"))
        return count_hits(t);
    if (!strcmp(mode, "number"))
        return visits_number(t);
    if (!strcmp(mode, "objects"))
        return objects_list(t);
    if (!strcmp(mode, "late"))
        return visit_late(t, event);
    return strcmp(mode, "events") ? check_way_back(t, event) : visit_events(t, event);
}

int main(int argc, char **argv)
{
    const struct store_process *process = NULL;
    struct tracer_options options = {.progress = fall_behind};
    size_t count = 0;
    uint64_t event = 0;
    if (argc < 4 || argc > 4 + POINTS_MOST)
        return 2;
    for (int i = 4; i < argc; i++) {
        const bool is_watched = argv[i][0] == 'w';
        const uint64_t address = strtoull(argv[i] + is_watched, NULL, 16);
        point[points++] = (struct tracer_point){is_watched ? TRACER_WRITE : TRACER_BREAK, 8, address};
    }

    options.uses_hooks = !strcmp(argv[1], "hooks");
    options.goes_back = !options.uses_hooks && strcmp(argv[1], "hits") != 0 && !getenv("NO_CHECKPOINTS");
    struct store *s = store_open(argv[2], STORE_READ, &error);
    if (!s || !store_processes(s, &process, &count, &error) ||
        !event_find(s, argv[3], &options.process, &event, &error))
        must(NULL);
    struct tracer *t = tracer_open(&(struct run){s, process, count}, &options, &error);
    must(t ? tracer_stopped(t) : NULL);
    const int status = trace(t, argv[1], event);
    tracer_close(t);
    store_close(s);
    return status;
}
