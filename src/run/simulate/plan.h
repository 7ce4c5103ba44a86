/* What is done to a simulated world beside what its seed decides: faults at moments, and decisions that are to fall otherwise.
 *
 * A plan is text, one step a line, in this order of words; it stands in the run as fact "plan", so that a run can be run again, made
 * smaller and changed:
 *
 *   at 1.250000000 cut n1 n2        a fault (docs/faults.md lists them) at a moment, seconds since the beginning
 *   event 12@4711 timer +50000000   the decision that process 12 meets at the record 4711 of its stream: its timeout is longer, ns
 *   event 12@4711 draw 7            ... the first integer of the random bytes it is given
 *   event 12@4711 drop              ... the message that it sends there is lost
 *   event 12@4711 delay 10000000    ... arrives that much later, ns
 *   event 12@4711 fail 5            ... the call fails with this errno
 *   event 12@4711 crash             ... the process's node loses its power there
 *   event 12@4711 clock 1700000000000000000  ... the time of day that it reads there, ns since 1970
 *   event 12@4711 read 736974650a   ... the bytes that it reads from a file there, in hexadecimal digits
 *   event 12@4711 after 7@300       ... it waits for what process 7 does at record 300: the message that it sends arrives after that,
 *                                   another call is not answered before; for PLAN_PATIENCE at most
 *   event 12@4711 fresh 77          ... from here on chance follows from another seed
 *   fresh 2.5 77                    from this moment on it does
 *   strike 2.5 77 n1                where a model makes faults: one, drawn from this seed, at this moment, and no other while it lasts;
 *                                   without a name: on any node
 *   rest 1.5 1.9 12                 between these moments process 12 does nothing
 *   calm 1.5 1.9                    between these moments no message is late: the tail of the delays is cut off
 *   holds short 7                   threads are delayed where this seed says (trace/schedule.h): short, long, or listed
 *   hold 12 vote.c:36 1 3 128000    with `holds listed`: process 12, at this place, in round 1, at the third visit, for so many ns
 *   hold 12 vote.c:36 1 3 128000 5  ... and meanwhile the other threads run only 4 different lines
 *   end 3.25                        the world ends here, whatever the command wants
 *
 * Settings apply to the whole run:
 *
 *   sleep vote.c:36 3 0.25 12       the thread or goroutine that runs this line for the third time first sleeps for 0.25 s. The visit may
 *                                   also be 3..5, 3.. or every. Without the last number: in each process
 *   longer vote.c:40 1.. 0.25 12    the timer or deadline that this line computes from the monotonic clock lasts 0.25 s longer
 *   delays 7                        a few long sleeps, where this seed says (trace/delay.h)
 *   lines all                       holds use every line of a large program, and their rounds begin with the test
 *   places paths                    files that share a base name get folders in their places, such as other/node.go:20
 *   schedule 7                      the order of threads and the times of network and disks follow from this seed
 *   random 7 1.5                    random bytes follow from this seed; with a time: from then on
 *   clock 0.734                     the time of day starts this much later
 *   skews 7                         each named node's time of day is off by 1 s to 2 min, as this seed says
 *   files 7                         file calls take times that follow from this seed
 *   loops timed                     a loop that polls or allocates without ever waiting takes more and more time
 *   counter timed                   ... also one that reads the processor's time stamp counter
 *   polls brief                     ... and a loop that polls a clock runs only a few rounds in each millisecond
 *   jvm timed                       a JVM takes time to send large messages, and gets more leases (jvm.h)
 *   built visible                   .drd/built can be opened, so a test program from there can start itself again
 *   turns ordered                   of the threads that can run, the one that has waited longest goes first
 *   inside 7                        faults between the nodes inside a Go process, where this seed says (trace/inside.h)
 *   inside raft.go:36 3 0.25 stall  one such fault, which begins as a sleep does. Others: pause 1, and cut, hold, drop, mute or lose
 *                                   with two sets of nodes, such as 1 2,3. A process number may follow
 *   events 200000                   the run ends when a process has so many events, if such faults have had time to work
 *   test TestElection               a Go test program runs only this test
 *   workload                        drawn faults wait for `DRD ready`, and aim at actions (workload_output.h)
 *   settings low                    a Go library's settings are lowered, as its probe file says (trace/lowering.h)
 *   memory 3G                       a process that allocates more ends the run (memory_limit.c)
 *   permissions 1000                processes run as this ordinary user (default: 65534), and the permissions of files apply
 *   limit 120                       a command that still runs after this time has hung
 *
 * An event is named by the number of records that stand in the stream when the process asks: the number of the record of its call,
 * or, if the call waits, of the TRACE_SWITCH to another thread or the TRACE_TIME that precedes that record (question.h finds it).
 * A call with a TRACE_ENTER may also be named by that record.
 * A negative delay is none. What is dropped of a stream is missing in it, and the rest goes on.
 */
#ifndef DRD_SIMULATE_PLAN_H
#define DRD_SIMULATE_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/fault.h"
#include "trace/schedule.h"
#include "util/error.h"

#define PLAN_PATIENCE 10000000000u /* ns of the world that something waits for what may never come */
#define PLAN_MEMORY_USUAL (INT64_C(3) << 30) /* for searches. A JVM with -Xmx2g stays below it. */
#define PLAN_USER_USUAL 65534                /* nobody, whom every /etc/passwd knows */

enum plan_kind { PLAN_FAULT, PLAN_TIMER, PLAN_DRAW, PLAN_DROP, PLAN_DELAY, PLAN_FAIL, PLAN_CRASH, PLAN_CLOCK, PLAN_READ, PLAN_AFTER, PLAN_FRESH,
                 PLAN_REST, PLAN_CALM, PLAN_STRIKE, PLAN_END, PLAN_HOLDS, PLAN_HOLD,
                 PLAN_SLEEP, PLAN_DELAYS, PLAN_LINES, PLAN_SCHEDULE, PLAN_RANDOM, PLAN_START, PLAN_FILES, PLAN_LOOPS,
                 PLAN_PLACES, PLAN_COUNTER, PLAN_POLLS, PLAN_INSIDE, PLAN_EVENTS, PLAN_SKEWS, PLAN_TEST,
                 PLAN_WORKLOAD, PLAN_MEMORY, PLAN_PERMISSIONS, PLAN_JVM, PLAN_TURNS, PLAN_BUILT,
                 PLAN_SETTINGS, PLAN_LIMIT };

struct plan_step {
    enum plan_kind kind;
    uint64_t at;       /* FAULT, FRESH, REST, CALM, STRIKE, END, RANDOM: ns of the world */
    uint32_t process;  /* REST, the others, and FRESH at an event (from 1): process number of the run ... */
    uint64_t event;    /* ... and number of the record in its stream */
    uint32_t other;    /* AFTER: process number, and in `value` that of the record that it waits for */
    int64_t value;     /* TIMER, DELAY, CLOCK: ns; DRAW; FAIL: errno; FRESH, STRIKE: seed; REST, CALM: ns of the world at which it ends;
                          DELAYS, SCHEDULE, RANDOM, FILES, INSIDE, SKEWS: seed; EVENTS: their number; START, LIMIT: ns;
                          MEMORY: bytes; PERMISSIONS: the user, or 0 */
    union {
        struct fault fault; /* FAULT */
        char words[200];    /* READ: digits; STRIKE: the node, "" any; TEST: its name */
    };
    enum schedule_kind holds;  /* HOLDS; the seed is in `value` */
    struct schedule_hold hold; /* HOLD; the place is in `words` */
    struct schedule_sleep sleep; /* SLEEP; the place is in `words` */
    bool drawn;        /* FAULT: by a model, and no matter if it cannot be */
    bool met;          /* set by the machine: it came to pass */
    bool is_idle;      /* ... FAULT: nothing has met it (encounter.h) */
    bool seen;         /* ... its moment or event was reached */
    bool waits, done;  /* ... AFTER: something has waited; it need not any more */
};

struct plan {
    struct plan_step *step;
    size_t count;
    bool is_of_earlier_release; /* Its text had lines that chose a simulator, which plan_read skips. */
};

/* The recorded processes carry out these steps themselves. */
static inline bool plan_is_hold(const struct plan_step *s)
{
    return s->kind == PLAN_HOLDS || s->kind == PLAN_HOLD;
}

/* A step that stops one thread at one place, or begins a fault there. */
static inline bool plan_is_delay(const struct plan_step *s)
{
    return s->kind == PLAN_HOLD || (s->kind == PLAN_SLEEP && !s->sleep.is_timer);
}

/* A delay, or a step that chooses delays. */
static inline bool plan_is_scheduling(const struct plan_step *s)
{
    return plan_is_delay(s) || s->kind == PLAN_HOLDS || s->kind == PLAN_DELAYS || s->kind == PLAN_LINES ||
           s->kind == PLAN_INSIDE;
}

static inline bool plan_is_setting(const struct plan_step *s)
{
    return s->kind >= PLAN_SLEEP && s->kind <= PLAN_LIMIT;
}

/* Does the step happen at a moment? The others are holds or settings, or happen at an event. */
static inline bool plan_at_moment(const struct plan_step *s)
{
    return s->kind == PLAN_FAULT || (s->kind > PLAN_FRESH && s->kind <= PLAN_END) || (s->kind == PLAN_FRESH && !s->process);
}

/* Event numbers are valid only within one release. */
static inline bool plan_names_event(const struct plan_step *s)
{
    return s->kind >= PLAN_TIMER && s->kind <= PLAN_FRESH && !plan_at_moment(s);
}

/* A step whose seed chooses delays, or faults inside a process. */
static inline bool plan_draws_delays(const struct plan_step *s)
{
    const bool draws_holds = s->kind == PLAN_HOLDS && s->holds != SCHEDULE_ONLY_LISTED;
    return draws_holds || s->kind == PLAN_DELAYS || s->kind == PLAN_INSIDE;
}

bool plan_read(struct plan *p, const char *text, struct drd_error *e); /* the error names line and word */
char *plan_text(const struct plan *p);                                 /* to be freed */
char *plan_line(const struct plan_step *s);                            /* without a newline; to be freed */
size_t plan_bytes(const struct plan_step *s, uint8_t out[100]);        /* of READ; how many */
bool plan_add(struct plan *p, const struct plan_step *step, struct drd_error *e); /* refuses more steps than plan_read accepts */
void plan_append(struct plan *p, const struct plan_step *step);                   /* for a plan that DRD makes from another */
struct plan plan_copy(const struct plan *p);
struct plan plan_without(const struct plan *p, bool (*is_left_out)(const struct plan_step *)); /* a copy of the other steps */
size_t plan_count(const struct plan *p, bool (*counts)(const struct plan_step *));
struct plan_step *plan_find(const struct plan *p, enum plan_kind kind); /* the last one, which counts; NULL: none. `p` may be NULL */
void plan_set(struct plan *p, const struct plan_step *step);            /* replaces the step that plan_find returns, or adds it */
struct plan_step plan_sleep(const char *place, uint32_t visit, uint64_t ns);
struct plan_step plan_sleep_in(uint32_t process, const char *place, uint32_t visit, uint64_t ns); /* process 0: in each */
struct plan_step plan_hold(const char *place, const struct schedule_hold *hold);
bool plan_has_faults(const struct plan *p); /* or other steps that change messages, calls or processes */
bool plan_has_inside(const struct plan *p); /* faults inside a process. `p` may be NULL */
bool plan_has_paths(const struct plan *p);  /* `places paths`, or a place with a folder, which implies it. `p` may be NULL */
void plan_fini(struct plan *p);

/* ---- delays: the steps for which plan_is_delay is true ---- */

uint64_t plan_delay_ns(const struct plan_step *s);
void plan_delay_set(struct plan_step *s, uint64_t ns); /* A hold lasts at most UINT32_MAX ns. */
size_t plan_delays(const struct plan *p);
struct plan_step *plan_longest(const struct plan *p); /* the first of the longest delays; NULL if there is no delay */
uint64_t plan_longest_ns(const struct plan *p);       /* 0 if there is no delay */
void plan_delays_scale(struct plan *p, uint64_t ns);  /* scales all delays so that the longest lasts `ns` */

#endif
