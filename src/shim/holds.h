/* Holds (trace/schedule.h), and threads that wait without a system call. */
#ifndef DRD_SHIM_HOLDS_H
#define DRD_SHIM_HOLDS_H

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
    ucontext_t *frame;   /* NULL: before a call */
    uint32_t arrivals;   /* at the frame's instruction, since the last record */
    uint64_t registers;  /* HOLD_SPIN: frame_kept; 0 if they change */
    uint32_t go_preempt; /* not 0: the goroutine is preempted afterwards */
};
bool hold_make(const struct hold *h); /* true: the frame now enters a signal handler, or a loop waits in vain */
void hold_replay(ucontext_t *frame);  /* the next record is a TRACE_HOLD */
uintptr_t hold_goroutine(const ucontext_t *frame); /* 0: the frame's registers name none */

/* hold_choice.c: when to hold */
extern struct schedule *schedule; /* NULL: this process has no holds */
void holds_begin(void);
void holds_before_call(const struct call *call);
bool holds_answer(const struct call *call, long *result);
bool holds_trapped(ucontext_t *frame); /* false: the breakpoint is not ours */

/* hold_points.c: breakpoints on lines and lock functions */
struct point {
    uintptr_t at;
    uint8_t code;
    uint32_t key;
    bool is_line;
    char place[SCHEDULE_PLACE];
};
struct points_program {
    uint32_t points, go_preempt;
    bool is_go;
};
const struct points_program *points_load(void);
void points_set_bucket(uint32_t bucket, bool is_set);
void points_set_locks(void);
void points_clear(void); /* all of them */
bool point_find(const ucontext_t *frame, uintptr_t at, struct point *p);
void point_clear(const struct point *p);
void point_pass(const struct point *p, ucontext_t *frame); /* the instruction runs, and the breakpoint stays */
bool point_is_passed(ucontext_t *frame);                   /* ends point_pass; false: none was under way */

/* spin.c: in the simulator */
void spin_clock_read(void);
void spin_asked(void);                  /* the thread has made a system call */
void spin_suspected(ucontext_t *frame); /* SPOOL_SPIN */
bool spin_stepped(ucontext_t *frame);
void spin_give_up(ucontext_t *frame);

long simulated_hold(uint64_t ns, bool is_spin, ucontext_t *frame);
void signals_run_now(const siginfo_t *info, ucontext_t *frame); /* without a record: a replay does the same */
void *loader_function(const char *name);                        /* in libc; NULL: none */

#pragma GCC visibility pop

#endif
