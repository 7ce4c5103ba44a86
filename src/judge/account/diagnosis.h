/* What the experiments of `drd shrink` found out about a failure. src/search/diagnose fills it and stores it in the
 * reduced run, and `drd explain` prints it. Times are ns of simulated time. */
#ifndef DRD_ACCOUNT_DIAGNOSIS_H
#define DRD_ACCOUNT_DIAGNOSIS_H

#include "replay/frames.h"
#include "store/store.h"
#include "trace/schedule.h"
#include "util/json.h"
#include "util/rates.h"
#include "verdict/claim.h"

#define DIAGNOSIS_FACT "diagnosis"
#define DIAGNOSIS_FRAMES 6
#define DIAGNOSIS_DELAYS 3
#define DIAGNOSIS_SITES 3
#define DIAGNOSIS_VARIABLE 48

struct diagnosis_frame {
    char function[128];
    char file[SCHEDULE_PLACE];       /* its base name */
    unsigned line;                   /* 0: the frame is not known */
    bool is_dependency;              /* its file is in a module or crate that the project depends on */
    bool is_helper;                  /* it is a logger, a mock or the like, so the line of its caller says more */
    char path[256];                  /* of the file, as the compiler was told */
    char short_path[SCHEDULE_PLACE]; /* "other/node.go" if another file has the same base name; otherwise "" */
};

/* Frames of the program's own code, innermost first. A deep stack lacks those before the last one. */
struct diagnosis_stack {
    struct diagnosis_frame frame[DIAGNOSIS_FRAMES];
    size_t frames;
    uint64_t task;               /* a goroutine's id, or a thread's number plus 1; 0: not known */
    struct diagnosis_frame test; /* the line of the test function, if the test itself runs here */
};

struct diagnosis_count {
    unsigned runs, passed;
};

enum diagnosis_factor { FACTOR_SCHEDULE, FACTOR_RANDOM, FACTOR_CLOCK, FACTORS };

/* A delay that remained when the run was reduced. */
struct diagnosis_delay {
    char place[SCHEDULE_PLACE]; /* FILE:LINE, or the name of a call */
    uint32_t process;
    uint32_t visit; /* as in a `sleep` step; 0 if only a `hold` step repeats the failure */
    uint64_t ns;
    struct diagnosis_stack stack;
    struct diagnosis_frame test_from, test_to; /* where the test was when the delay began and ended */
    struct diagnosis_count without;            /* reruns of this run without the delay */
    struct rates rates;
    unsigned sleeps; /* at a Java line: how many the step made; otherwise 0 */
    char thread[96]; /* the name of the Java thread that made all of them; may be "" */
};

/* The last line of the test before which a wait makes it pass. */
struct diagnosis_wait {
    unsigned lines_tried;
    bool is_exhaustive;           /* The test failed with a wait at each line that it ran from the first delay on. */
    struct diagnosis_stack stack; /* no frames: no wait helped */
    bool is_during_delay;         /* The test reached the line after delay[0] had begun. */
    bool is_outlasted; /* It did so before the delays ended, and failed later than the wait would have ended. */
    uint64_t ns;
    struct diagnosis_count with, without;
    struct rates rates; /* The suspect is that the wait is missing. */
};

/* The test went on waiting after the delay, and a further wait of `ns` did not help. */
struct diagnosis_never {
    struct diagnosis_frame frame;
    uint64_t ns;
    bool is_awaited; /* The wait ends earlier in a run that passes. Otherwise the test may only let time go by. */
};

enum diagnosis_race_kind {
    RACE_NONE,
    RACE_READ_TOO_EARLY, /* the test read a value, and `late` changed it */
    RACE_LATE_WRITE,     /* `early` used memory that the delayed thread changed afterwards */
    RACE_LATE_READ,      /* `early` changed memory that the delayed thread read afterwards */
    RACE_STALE_READ,     /* the delayed thread had read a value in `early`, and `late` changed it during the delay */
    RACE_KINDS
};

/* Two accesses to the same memory. */
struct diagnosis_race {
    enum diagnosis_race_kind kind;
    enum claim_evidence evidence; /* seen: the change that makes the test pass reverses the two accesses */
    struct diagnosis_stack early, late;
    char variable[DIAGNOSIS_VARIABLE]; /* as the line that changes it has it; "": not known */
    uint64_t gap_ns;
    bool is_update;         /* RACE_READ_TOO_EARLY: the test also changes the value */
    uint32_t before, after; /* the value, if it is a small number; otherwise they are equal */
};

/* The test passed when this timer or sleep was longer. If `longer_ns` is 0 it did not, but the timer expires when the
 * shortest delay that fails ends. */
struct diagnosis_timer {
    struct diagnosis_stack stack; /* no frames: none was found */
    bool is_sleep;
    uint64_t ns, longer_ns;
    struct rates rates;
    char runs[128]; /* the function that the timer called; may be "" */
};

enum diagnosis_input_kind {
    INPUT_NONE,
    INPUT_RANDOM_BYTES, /* the test passed when this call got other bytes */
    INPUT_RANDOM_SEED,  /* the bytes that a process gets at its start matter; no site is known */
    INPUT_MATH_RAND,    /* the same, and these are the last places at which Go used them */
    INPUT_MAP_ORDER,
    INPUT_SELECT,
    INPUT_CLOCK,       /* the test passed when one of these calls read another time of day */
    INPUT_FULL_SECOND, /* the same, and a second began between the first two */
    INPUT_KINDS
};

struct diagnosis_input {
    enum diagnosis_input_kind kind;
    struct diagnosis_stack site[DIAGNOSIS_SITES];
    size_t sites;
    struct rates rates; /* under new schedules, with this input and with one that had passed */
};

/* Another check of the same test, which failed in a rerun with short pauses or none. */
struct diagnosis_second {
    char place[SCHEDULE_PLACE]; /* "": none was found */
    char message[256];
    unsigned pauses;
    char pause_place[SCHEDULE_PLACE]; /* of the longest */
    uint64_t pause_ns;
    struct diagnosis_frame read; /* where the test used a value that changed later */
    enum claim_evidence read_evidence;
    struct diagnosis_frame wait; /* The check passes with a wait before this line. */
    struct rates wait_rates;
};

struct diagnosis {
    bool is_complete;       /* false: shrink was stopped before all experiments had run */
    bool is_go;             /* its threads are goroutines */
    bool is_from_recording; /* the simulator repeated the failure of a recorded run */
    unsigned runs;
    struct diagnosis_count factor[FACTORS];         /* reruns in which only this factor was different */
    struct diagnosis_delay delay[DIAGNOSIS_DELAYS]; /* the longest first */
    size_t delays;
    size_t more_delays; /* that the plan has besides */
    /* Another task ran this line during delay[0]. It is the delayed line, or the line of HOLDS_OTHER_FACT. */
    struct diagnosis_stack overtaker;
    uint64_t survives_ns, fails_ns; /* of delay[0]: the longest that passed and the shortest that failed; or both 0 */
    struct diagnosis_wait wait;
    struct diagnosis_never never;
    struct diagnosis_race race, stale;
    struct diagnosis_timer timer;
    struct diagnosis_input input;
    struct diagnosis_second second;
};

bool diagnosis_is_same_line(const struct diagnosis_frame *a, const struct diagnosis_frame *b);

/* Whether the reruns have found more than the delays. */
bool diagnosis_has_cause(const struct diagnosis *d);
static inline bool diagnosis_is_users(const struct diagnosis_frame *f)
{
    return !f->is_dependency && !f->is_helper;
}

/* The first frame that is neither in a dependency nor in a helper; or else the first that is not in a dependency; or 0.
 */
size_t diagnosis_users_frame(const struct diagnosis_stack *s);
/* RACE_READ_TOO_EARLY: the line of the read in the function in which a wait helped. */
const struct diagnosis_frame *diagnosis_reading_line(const struct diagnosis *d);
const char *diagnosis_file(const struct diagnosis_frame *f); /* the name to show */
struct replay_frame diagnosis_place(const struct diagnosis_frame *f);

enum claim_evidence diagnosis_evidence(struct rates rates);
bool diagnosis_run_needs_delay(const struct diagnosis *d, size_t index); /* This run passed without it. */
bool diagnosis_proves_delays(const struct diagnosis *d);                 /* all of them; `d` may be NULL */
enum claim_evidence diagnosis_delay_evidence(const struct diagnosis *d, size_t index);
enum claim_evidence diagnosis_wait_evidence(const struct diagnosis_wait *w);
enum claim_evidence diagnosis_timer_evidence(const struct diagnosis_timer *t);
/* This is about the lines. That the input itself matters in this run is always proved. */
enum claim_evidence diagnosis_input_evidence(const struct diagnosis_input *input);

/* False if the run has none. */
bool diagnosis_load(struct store *s, struct diagnosis *d);
bool diagnosis_parse(const char *json, struct diagnosis *d);
bool diagnosis_store(struct store *s, const struct diagnosis *d, struct drd_error *e);
/* Writes an object: "diagnosis" in docs/schemas/explain.schema.json. */
void diagnosis_json(const struct diagnosis *d, struct json_writer *j);

#endif
