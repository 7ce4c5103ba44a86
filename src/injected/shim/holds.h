/* Holds (trace/schedule.h), and threads that wait without a system call. */
#ifndef DRD_SHIM_HOLDS_H
#define DRD_SHIM_HOLDS_H

#include "shim/goroutine.h"
#include "shim/shim.h"
#include "trace/schedule.h"

#pragma GCC visibility push(hidden)

#define SCHEDULE_BASE 0x7eb500000000ul /* struct schedule; tables of lines follow, SCHEDULE_STEP apart */
#define SCHEDULE_STEP 0x10000000ul

/* hold.c: one hold, live and replayed */
struct hold {
    enum trace_hold kind;
    uint64_t ns;
    const char *place;
    uint32_t round, visit;
    ucontext_t *frame;          /* NULL: before a call */
    uint32_t arrivals;          /* at the frame's instruction, since the last record */
    bool is_rough;              /* The arrivals were not counted. A replay takes so many with these `registers`. */
    uint64_t registers;         /* frame_kept; 0 if they change */
    bool is_preempted;          /* preempt.c has recorded the place. */
    uint32_t go_preempt;        /* not 0: the goroutine is preempted afterwards */
    struct goroutine_move move; /* instead of a wait */
    struct inside_fault fault;  /* HOLD_FAULT */
    const char *stack;          /* of a Java thread, in the program's memory */
    size_t stack_length;
};
bool hold_make(const struct hold *h); /* true: the frame now enters a signal handler, or a loop waits in vain */
void hold_replay(ucontext_t *frame);  /* the next record is a TRACE_HOLD */
uintptr_t hold_goroutine(const ucontext_t *frame); /* 0: the frame's registers name none */
uint64_t hold_now(void);
void hold_arrive(ucontext_t *frame, uintptr_t at); /* the thread has met a breakpoint of ours */

/* hold_choice.c: when to hold */
extern struct schedule *schedule; /* NULL: this process has no holds */
void holds_begin(void);
bool holds_are_made(void); /* false: there are at most sleeps, which must not change the run before them */
void holds_before_call(const struct call *call);
void holds_follow_seed(void); /* Call it only next to a record. */
bool holds_answer(const struct call *call, long *result);
bool holds_trapped(ucontext_t *frame); /* false: the breakpoint is not ours */

/* hold_sleep.c: when to sleep */
struct point;
void sleeps_begin(void); /* at the first call of a process */
bool sleep_is_mine(const struct schedule_sleep *s);
void sleeps_test_begins(const ucontext_t *frame, uintptr_t function);
bool sleeps_visit(const struct point *p, const struct hold *arrival); /* true: it sleeps, and then comes back */
bool sleeps_now(const struct point *p, struct hold *h);               /* false: the goroutine cannot sleep here */
bool sleeps_trapped(ucontext_t *frame);                               /* false: no sleeping goroutine has trapped */
void sleeps_follow(void);                                             /* a replay goes on in the simulator */

/* hold_points.c: breakpoints on lines and lock functions. A breakpoint stays while it has a user. */
enum point_user {
    POINT_FOR_HOLDS = 1,
    POINT_FOR_SLEEPS = 2,
    POINT_FOR_TESTS = 4,
    POINT_FOR_LOOPS = 8,
    POINT_FOR_INSIDE = 16,
    POINT_FOR_LOG = 32,
    POINT_FOR_ALL = 63
};
struct point {
    uintptr_t at;
    uint8_t code, flags; /* enum schedule_point_flag */
    uint8_t *users;
    uint32_t key, line;
    bool is_line;
    char place[SCHEDULE_PLACE];
};
struct points_program {
    uint32_t points; /* that a seed's holds may use */
    uint32_t lines;
    uint32_t object; /* in schedule.object */
    uintptr_t base;
    bool is_go, has_tests;
    uint32_t go_preempt, go_locks, go_id;
    const struct schedule_effect *effect; /* SCHEDULE_EFFECTS of them; may be NULL */
    struct goroutine_move leaving;        /* `stop` is 0 if goroutines cannot sleep */
};
struct points_test {
    uint32_t line; /* chosen at random */
    bool is_subtest;
};
typedef bool point_filter(const struct schedule_point *p);
void *hold_memory(uintptr_t file, size_t size); /* zeros, after the schedule or table that is mapped at `file` */
const struct points_program *points_load(void);
bool points_have(uint32_t key);
/* These four are for holds. The first also clears the points of all other buckets. */
void points_set_buckets(const bool is_selected[SCHEDULE_BUCKETS]);
void points_set_key(uint32_t key);
void points_set_locks(void);
void points_clear(void);
void points_watch(uint32_t bucket, point_filter *is_wanted); /* these two are for sleeps */
struct points_test points_watch_test(uintptr_t function, point_filter *is_wanted, uint64_t luck);
void points_watch_site(uintptr_t at, enum point_user user); /* any instruction of the program */
/* Returns the program's points from an address in its file. */
const struct schedule_point *points_from(uint32_t address, const struct schedule_point **end);
/* At POINT_FOR_TESTS. Returns the function of the test or subtest, or 0. `is_new`: a test runs for the first time. */
uintptr_t points_test_begins(const ucontext_t *frame, bool *is_new);
bool point_find(const ucontext_t *frame, uintptr_t at, struct point *p);
void point_set(uintptr_t at); /* for good */
void point_release(const struct point *p, enum point_user users);
void point_pass(const struct point *p, ucontext_t *frame); /* the instruction runs, and the breakpoint stays */
/* Emulates a few more instructions. True: the frame has come to another breakpoint, which is now `p`. */
bool point_approach(ucontext_t *frame, struct point *p);
bool point_is_passed(ucontext_t *frame); /* ends point_pass; false: none was under way */

/* hold_log.c: the log of visits */
bool visit_log_begin(const struct points_program *program); /* false: this run has none */
bool visit_log_wants(uint32_t visits);                      /* whether a line with so many visits is still counted */
/* `line` belongs to the point's line, and is 0 at first. */
void visit_log_add(const struct point *p, const struct hold *h, bool can_leave, uint32_t *line);
void visit_log_pass(const struct point *p, const ucontext_t *frame); /* a further point of the same visit */
void visit_log_call(const struct point *p, const ucontext_t *frame); /* at POINT_FOR_LOG */

/* spin.c and spin_probe.c: in the simulator */
void spin_clock_read(void);
void spin_counter_read(void);
bool spin_collects(struct hold *h);  /* Go begins to collect garbage. True: it was held, and comes back. */
void spin_heap_grows(uint64_t size); /* in the way that Go's heap does */
void spin_gate_entered(void);
void spin_called(void);                 /* the thread makes a system call */
void spin_asked(void);                  /* the simulator knows of such a call */
void spin_futex_asked(void);            /* in place of spin_asked */
void spin_suspected(ucontext_t *frame); /* SPOOL_SPIN */
bool spin_stepped(ucontext_t *frame);
void spin_give_up(ucontext_t *frame);

bool lease_waits(uint64_t ns); /* true: the time has passed, and the simulator need not be asked */
void simulated_registers_note(const ucontext_t *frame); /* for the simulator, which reads the stack */
long simulated_hold(uint64_t ns, bool is_spin, ucontext_t *frame);
void signals_run_now(const siginfo_t *info, ucontext_t *frame); /* without a record: a replay does the same */
void *loader_function(const char *name);                        /* in libc; NULL: none */

/* lower.c */
void lower_begin(const struct points_program *program);
bool lower_trapped(const struct point *p, const struct hold *arrival); /* true: the frame comes back */

#pragma GCC visibility pop

#endif
