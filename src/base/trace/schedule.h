/* Holds: a thread is delayed for a moment, as on a busy machine, while the other threads run. This file is the policy,
 * for the recorder and the simulator alike, and the memory in which they share it with the recorded processes.
 *
 * A place is a source line, a system call, or a caller of a lock function. Time is divided into rounds. In each round
 * the seed selects some places, and says at which visits a thread is held there. Selecting by place gives rare code the
 * same chance as a hot loop. A replay needs none of this: each hold is in the stream. */
#ifndef DRD_TRACE_SCHEDULE_H
#define DRD_TRACE_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#include "trace/inside.h"
#include "trace/lowering.h"
#include "trace/splitmix.h"

#define SCHEDULE_FILE "/schedule" /* in the spool: struct schedule */
#define SCHEDULE_LINES "/lines."  /* in the spool, with an index into schedule.object: struct schedule_lines */
#define SCHEDULE_LINES_FACT "project_lines" /* of a run whose seed chose delays: "some" or "none" */
#define SCHEDULE_FACT "holds"               /* of a run: the name of the kind */
#define SCHEDULE_ROUND 200000000u           /* ns */
#define SCHEDULE_SHORTEST 4000u             /* ns */
#define SCHEDULE_SHORT_MOST (SCHEDULE_SHORTEST << 10)
#define SCHEDULE_BUCKETS 1024 /* Places are selected by the bucket of their key. */
#define SCHEDULE_LISTED 4096
#define SCHEDULE_SLEEPS 1024
#define SCHEDULE_OBJECTS 256
#define SCHEDULE_EFFECTS 16
#define SCHEDULE_PLACE 96     /* bytes of a place's name */
#define SCHEDULE_PROCESSORS 4 /* that Go sees in some runs */

enum schedule_kind {
    SCHEDULE_NONE,
    SCHEDULE_SHORT,
    SCHEDULE_LONG,
    SCHEDULE_ONLY_LISTED,
    SCHEDULE_ONLY_SLEEPS, /* no holds, and no other effect on the run until a thread sleeps */
    SCHEDULE_KINDS
};

static inline const char *schedule_kind_name(enum schedule_kind kind)
{
    static const char *const name[SCHEDULE_KINDS] = {"none", "short", "long", "listed", "sleeps"};
    return name[kind];
}

/* ---- shared memory ---- */

/* One hold of a plan. */
struct schedule_hold {
    uint32_t process, key, round, visit;
    uint32_t ns;
    uint32_t fence; /* > 0: meanwhile other threads may run only fence - 1 different lines */
};

/* One sleep of a plan. A visit is one execution of the line, counted from the start of the process. */
struct schedule_sleep {
    uint32_t process; /* 0: each process */
    uint32_t key;
    uint32_t visit; /* 0: every visit */
    uint32_t last;  /* > visit: all visits up to this one; UINT32_MAX: without end */
    uint64_t ns;
    uint32_t is_timer; /* The thread does not sleep. Its next reading of the monotonic clock is later by `ns`. */
    struct inside_fault fault; /* If it has a kind, this fault begins instead, and lasts `ns`. */
};

static inline uint32_t schedule_last_visit(const struct schedule_sleep *s)
{
    if (!s->visit)
        return UINT32_MAX;
    return s->last > s->visit ? s->last : s->visit;
}

/* What the processes report about a listed hold or sleep. Each state implies the ones before it. */
enum schedule_state { SCHEDULE_UNSEEN, SCHEDULE_UNPLACED, SCHEDULE_PLACED, SCHEDULE_HAPPENED };

static inline void schedule_report(uint8_t *state, enum schedule_state reached)
{
    if (*state < reached)
        *state = (uint8_t)reached;
}

struct schedule_budget {
    uint64_t spent, counted_at; /* ns; what was spent is forgiven as time passes */
    uint64_t held_until;
};

struct schedule {
    uint32_t kind;     /* enum schedule_kind */
    uint32_t requests; /* a futex, raised with each new object */
    uint64_t seed;
    struct schedule_budget budget; /* of all processes together */
    uint32_t objects, listed;
    struct schedule_object { /* a program or library whose lines a process has asked for */
        uint32_t is_named, is_answered;
        uint64_t identity;
        char path[1024];
    } object[SCHEDULE_OBJECTS];
    struct schedule_hold hold[SCHEDULE_LISTED];
    uint32_t has_all_lines; /* no line is left out, and rounds begin with the test */
    uint32_t has_delays, has_timed_loops;
    uint64_t delay_seed;
    struct schedule_budget delay_budget;
    uint32_t sleeps;
    struct schedule_sleep sleep[SCHEDULE_SLEEPS];
    uint8_t hold_state[SCHEDULE_LISTED], sleep_state[SCHEDULE_SLEEPS]; /* enum schedule_state */
    struct inside_shared inside;
    uint32_t has_project_lines; /* One of the objects has some. */
    char visit_log[4096];       /* the path of a struct visit_log; "": none is written */
    uint32_t lowers, lowerings;
    struct lowering lowering[LOWERING_PROGRAMS];
};

enum schedule_point_flag {
    POINT_SAMPLED = 1,    /* A seed's holds may use it without `lines all`. */
    POINT_BEGINS = 2,     /* An execution of the line may begin here, */
    POINT_FIRST = 4,      /* and always does. */
    POINT_SAFE = 8,       /* A goroutine may give up its processor here. */
    POINT_IN_TEST = 16,   /* It is in a Go test function or one of its function literals, */
    POINT_TEST_LINE = 32, /* and not in a call that is inlined there. */
    POINT_RELEASES = 64,  /* Go: an atomic store or addition follows, as in Unlock. */
};

/* An instruction at which a stretch of a line's code begins. */
struct schedule_point {
    uint32_t address;              /* in the file */
    uint32_t key;                  /* schedule_key of "FILE:LINE" */
    uint32_t file : 24, flags : 8; /* `file` is the offset of the base name in the text */
    uint32_t line : 24, code : 8;  /* `code` is the instruction's first byte */
};

/* A Go test function, or one of its function literals. */
struct schedule_test {
    uint32_t entry;
    uint32_t key; /* the same for all functions of a test */
    uint32_t is_literal;
    uint32_t first, end; /* its points */
};

/* A function of Go's library, and what a call of it means for the log of visits. */
struct schedule_effect {
    uint32_t address;
    uint32_t flag; /* enum visit_flag */
};

/* Offsets in Go's structs, and addresses in its runtime. 0: not found. */
struct schedule_go {
    uint32_t preempt, locks;                /* runtime.g.preempt, runtime.m.locks */
    uint32_t enter, exit, stop, frame_size; /* see shim/goroutine.h */
    uint32_t collector;                     /* in runtime.gcStart */
    uint32_t runner;                        /* in testing.tRunner, with its arguments in place */
    uint32_t id;                            /* runtime.g.goid */
    struct schedule_effect effect[SCHEDULE_EFFECTS];
};

/* The points are sorted by address. Their indexes follow, sorted by bucket, then the tests, and then the text. */
struct schedule_lines {
    uint32_t points, tests;
    uint32_t sampled;        /* points with POINT_SAMPLED */
    uint32_t lines;          /* points with POINT_FIRST, outside tests */
    uint32_t project_points; /* The others are in dependencies. */
    uint32_t is_go;
    struct schedule_go go;
    uint32_t bucket[SCHEDULE_BUCKETS + 1]; /* where each begins among the indexes */
    struct schedule_point point[];
};

/* ---- the policy ---- */

/* FNV-1a. A key follows from the name of its place, so a seed or a plan means the same in another build. */
static inline uint32_t schedule_key(const char *place)
{
    uint32_t hash = 0x811c9dc5u;
    for (; *place; place++)
        hash = (hash ^ (uint8_t)*place) * 0x01000193u;
    return hash;
}

static inline uint32_t schedule_bucket(uint32_t key)
{
    return (key ^ key >> 16) % SCHEDULE_BUCKETS;
}

static inline uint64_t schedule_draw(uint64_t seed, uint64_t a, uint64_t b)
{
    uint64_t state = splitmix_next(&seed) ^ a;
    state = splitmix_next(&state) ^ b;
    return splitmix_next(&state);
}

/* Go runs either on one processor, where a held goroutine is preempted, or on several, where its thread is held. */
static inline bool schedule_has_processors(uint64_t seed)
{
    return schedule_draw(seed, 0, 1) % 3 == 0;
}

/* Lines cover nearly all that calls do, and tell the user more. */
static inline bool schedule_has_calls(uint64_t seed, bool has_lines)
{
    return !has_lines || schedule_draw(seed, 0, 2) % 5 == 0;
}

/* One place in 2 to one in 64 is selected. A small program would often have none at the lower shares. */
static inline bool schedule_selects(uint64_t seed, uint32_t round, uint32_t bucket, uint32_t places)
{
    unsigned shares = 2;
    while (shares < 6 && places >> (2 * shares + 3))
        shares++;
    const unsigned share = 1 + schedule_draw(seed, 0, 3) % shares;
    return schedule_draw(seed, 1 + round, bucket) >> (64 - share) == 0;
}

/* The seed chooses a limit: at most 4 ms if short, 66 ms if long. Half of the holds are near it. For the others, every
 * power of two is equally likely. */
static inline uint64_t schedule_length(enum schedule_kind kind, uint64_t seed, uint64_t luck)
{
    const uint64_t choice = schedule_draw(seed, 0, 4);
    static const uint8_t doublings[2][4] = {{6, 8, 10, 10}, {12, 12, 13, 14}};
    const unsigned most = doublings[kind == SCHEDULE_LONG][choice % 4];
    const unsigned least = luck & 1 ? most - 2 : 0;
    const uint64_t length = (uint64_t)SCHEDULE_SHORTEST << (least + (luck >> 1 & 0xffff) % (most - least + 1));
    return length - (luck >> 17 & 0xffffff) % (length / 2);
}

struct schedule_choice {
    uint64_t ns;  /* 0: no hold */
    bool is_last; /* no later visit in this round is held */
};

/* Visits count from 1. A selected place holds all early visitors, one visitor, or some of them. "All" is at least as
 * many as there are threads: some races need every thread to be late. */
static inline struct schedule_choice schedule_choose(enum schedule_kind kind, uint64_t seed, uint32_t round,
                                                     uint32_t key, uint32_t visit, uint32_t threads)
{
    const uint64_t place = schedule_draw(seed, 1 + round, (uint64_t)1 << 32 | key);
    const uint64_t luck = schedule_draw(place, visit, 0);
    const uint32_t span = 1u << (place >> 8) % 8;
    switch (place % 4) {
    case 0:
        return (struct schedule_choice){schedule_length(kind, seed, place >> 16),
                                        visit >= 2 * span && visit >= threads};
    case 1: {
        const uint32_t chosen = 1 + (place >> 16) % span;
        return (struct schedule_choice){visit == chosen ? schedule_length(kind, seed, luck) : 0, visit >= chosen};
    }
    default: {
        const bool holds = (luck >> 44) % (visit + 3) < 2;
        return (struct schedule_choice){holds ? schedule_length(kind, seed, luck) : 0, visit >= 24};
    }
    }
}

/* The time during which some thread is held is limited to an allowance plus a share of the elapsed time. Holds that
 * overlap count once. */
struct schedule_limit {
    uint64_t allowance; /* ns */
    unsigned one_in;
};

static inline struct schedule_limit schedule_limit(enum schedule_kind kind, bool is_whole_run)
{
    const struct schedule_limit process =
        kind == SCHEDULE_LONG ? (struct schedule_limit){120000000, 8} : (struct schedule_limit){20000000, 20};
    return is_whole_run ? (struct schedule_limit){3 * process.allowance, process.one_in / 2} : process;
}

static inline uint64_t schedule_left(struct schedule_budget *b, struct schedule_limit limit, uint64_t now)
{
    if (now > b->counted_at) {
        const uint64_t forgiven = (now - b->counted_at) / limit.one_in;
        b->spent -= forgiven < b->spent ? forgiven : b->spent;
        b->counted_at = now;
    }
    return b->spent < limit.allowance ? limit.allowance - b->spent : 0;
}

static inline uint64_t schedule_overlap(const struct schedule_budget *b, uint64_t now)
{
    return b->held_until > now ? b->held_until - now : 0;
}

/* How much of `ns` the budget allows. A hold gets at most a third of what is left, so that later places get some. */
static inline uint64_t schedule_allow(struct schedule_budget *b, struct schedule_limit limit, uint64_t now, uint64_t ns)
{
    const uint64_t most = schedule_left(b, limit, now) / 3 + schedule_overlap(b, now);
    return ns < most ? ns : most;
}

static inline void schedule_spend(struct schedule_budget *b, uint64_t now, uint64_t ns)
{
    const uint64_t from = b->held_until > now ? b->held_until : now;
    if (now + ns <= from)
        return;
    b->spent += now + ns - from;
    b->held_until = now + ns;
}

#endif
