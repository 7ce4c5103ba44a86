/* What the files of the tracer share. tracer.h is its interface, and docs/dev/tracer.md explains it. */
#ifndef DRD_TRACER_TRACEE_H
#define DRD_TRACER_TRACEE_H

#include <sched.h>
#include <signal.h>
#include <sys/user.h>

#include "replay/session.h"
#include "tracer/tracer.h"
#include "trace/preemption.h"

#define TRACER_TICK 50000000ull /* ns between two looks at the clock, at signals and at the user */
#define TRACER_PATIENCE 30      /* seconds */

/* ---- tracer_index.c: the records that the tracer has to know in advance ---- */

struct indexed_thread {
    uint32_t number, tid;
    uint64_t created, started, exited; /* sequences of its records; TRACER_NO_EVENT: there is none */
};

struct indexed_switch {
    uint64_t event;
    uint32_t thread; /* that runs from here on */
};

enum interruption_outcome { INTERRUPTION_UNSEEN, INTERRUPTION_GAVE_WAY, INTERRUPTION_REACHED_CALL };

/* A record of TRACE_INTERRUPTED. */
struct interruption {
    uint64_t event, time, pc, digest;
    uint32_t steps;
    uint64_t arrivals; /* not 0: the thread came to pc this often */
    bool spins;
    bool is_exact;   /* The shim's detour finds it. */
    uint64_t visits; /* to pc in the whole stretch, if it is exact or has steps; 0: no pass has got there yet */
    /* What the first pass did, if the place is found by time. Later passes must do the same. */
    enum interruption_outcome outcome;
    uint64_t fingerprint;
};

struct stream_index {
    struct indexed_thread *thread; /* in order of creation; the first one began the process */
    size_t threads;
    struct indexed_switch *switched;
    size_t switches;
    struct interruption *interruption;
    size_t interruptions, exact_interruptions;
    uint64_t records;
    bool has_images; /* The process maps a library after its start. */
    uint64_t end;    /* The replay goes no further than to this event. */
};

bool stream_index_read(struct stream_index *x, const char *staged_file, uint64_t bytes, struct drd_error *e);
void stream_index_fini(struct stream_index *x);
struct interruption *stream_index_interruption(const struct stream_index *x, uint64_t event); /* NULL: it is none */
/* The shim passes some thread switches without looking at `until`. This is the last event up to `event` that is no
 * switch. */
uint64_t stream_index_sure_stop(const struct stream_index *x, uint64_t event);
/* The thread that has the turn before `event`. */
uint32_t stream_index_turn(const struct stream_index *x, uint64_t event);
/* The next switch to a thread from `event` on; TRACER_NO_EVENT: there is none. */
uint64_t stream_index_next_turn(const struct stream_index *x, uint32_t thread, uint64_t event);
/* The switch that last took the turn from a thread before `event`; `event` if the thread has the turn then. */
uint64_t stream_index_last_turn(const struct stream_index *x, uint32_t thread, uint64_t event);

/* ---- tracer_position.c ---- */

/* "The count-th next hit of this point", or so many instructions. */
struct leg {
    bool is_steps;
    struct tracer_point point;
    uint64_t count;
};

/* A moment of the replay that another pass can find. Between two events one thread runs the program: that is a
 * stretch, named by the number of events before it. Stretch N comes before event N. */
struct position {
    uint64_t event;
    bool is_event;     /* at the event itself. Otherwise the legs lead on from the first instruction of the stretch */
    bool counts_start; /* A hit at that first instruction counts for the first leg. */
    struct leg *leg;
    size_t legs, room;
};

void position_set(struct position *p, uint64_t event, bool is_event);
void position_add(struct position *p, const struct tracer_point *point, uint64_t count); /* NULL: steps */
void position_copy(struct position *to, const struct position *from);
void position_fini(struct position *p);
/* Is `a` known to be on the way to `b`, or the same? */
bool position_leads_to(const struct position *a, const struct position *b);
bool point_equals(const struct tracer_point *a, const struct tracer_point *b);

/* ---- tracer_tasks.c: the kernel's threads ---- */

/* NT_PRSTATUS of ptrace(2). */
union cpu_registers {
    uint64_t word[34];
#ifdef __x86_64__
    struct user_regs_struct named;
#endif
};
#ifdef __x86_64__
#define CPU_PC 16
#define CPU_BREAKPOINT "\xcc"
#define CPU_BREAKPOINT_CODE SI_KERNEL
#define CPU_BREAKPOINT_BEHIND 1 /* The trap's pc is this far behind the breakpoint. */
#else
#define CPU_PC 32
#define CPU_BREAKPOINT "\x00\x00\x20\xd4"
#define CPU_BREAKPOINT_CODE TRAP_BRKPT
#define CPU_BREAKPOINT_BEHIND 0
#endif
#define CPU_BREAKPOINT_BYTES (sizeof CPU_BREAKPOINT - 1)

enum task_place {
    TASK_IN_GATE,    /* or anywhere else where nothing is to be done but to let it run */
    TASK_AT_BORDER,  /* in DRD's code on the program's stack: a trampoline, the vDSO's copy */
    TASK_IN_PROGRAM, /* about to execute an instruction of the program */
};

#define TASK_UNKNOWN SIZE_MAX

struct task {
    pid_t pid;
    size_t thread;                 /* in the index; TASK_UNKNOWN until its parent has reported it */
    union cpu_registers registers; /* at its last trap */
    enum task_place place;
    bool is_running;
    bool is_stepping;    /* It was resumed for one instruction. */
    bool has_arrived;    /* A breakpoint at its pc has been handled, and is stepped over. */
    bool is_leaving;     /* It passed an exit of the gate, and has not reached the program yet. */
    bool steps_itself;   /* The trap flag is the shim's or the program's. */
    bool reports_result; /* Its system call is to stop when it returns. */
    bool has_status;     /* It stopped while the others were halted, and `status` is not handled yet. */
    int status;
    int signal; /* to deliver when it is resumed */
    unsigned watch_generation;
};

struct task *task_find(struct tracer *t, pid_t pid);
struct task *task_add(struct tracer *t, pid_t pid, size_t thread); /* moves the other tasks */
bool task_has_exited(const struct tracer *t, const struct task *task);
void task_get(pid_t pid, union cpu_registers *r);
void task_set(pid_t pid, const union cpu_registers *r);
void task_resume(struct tracer *t, struct task *task, int request);
bool task_await(pid_t pid, int *status); /* False: it has ended. */
/* The next task that stops. NULL at the deadline, at a signal (t->signal_taken), or if the process died (t->is_dead).
 */
struct task *tasks_await(struct tracer *t, uint64_t deadline, int *status);
void tasks_take_signal(struct tracer *t, uint64_t timeout);
void tasks_halt(struct tracer *t);
void tasks_kill(struct tracer *t); /* and waits for them. The checkpoints stay. */
bool tracee_open_memory(struct tracer *t);
bool tracee_peek(const struct tracer *t, uint64_t address, void *to, size_t size);
bool tracee_poke(const struct tracer *t, uint64_t address, const void *from, size_t size);
uint64_t tracee_processor_time(const struct tracer *t);

/* ---- tracer_points.c ---- */

enum site_use {
    SITE_POINT = 1,   /* a breakpoint among the armed points */
    SITE_STOP = 2,    /* drd_stop_here */
    SITE_EXIT = 4,    /* of the gate */
    SITE_SEARCH = 8,  /* where a thread was interrupted */
    SITE_TARGET = 16, /* The running thread is on its way here, and needs no stepping until then. */
    SITE_ENTRY = 32,  /* of the gate */
};

/* An address that has a breakpoint instruction, or gets one once it is mapped. */
struct site {
    uint64_t address;
    unsigned uses;
    bool is_planted;
    uint8_t original[CPU_BREAKPOINT_BYTES];
};

struct armed {
    struct tracer_point point;
    bool is_hit;         /* at the latest arrival */
    bool is_due;         /* A watchpoint has triggered, and is reported at the next arrival. */
    bool is_by_shim;     /* DRD's code triggered it, for a system call. */
    uint64_t shim_event; /* how many events had happened then */
};

struct site *site_find(const struct tracer *t, uint64_t address); /* NULL unless it is planted */
void site_use(struct tracer *t, uint64_t address, enum site_use use, bool is_used);
void site_lift_once(struct tracer *t, const struct site *site); /* until sites_replant */
void sites_replant(struct tracer *t);
void sites_refresh(struct tracer *t);                 /* The memory has changed: another process, or a new mapping. */
void sites_erase(const struct tracer *t, int memory); /* from a copy of the process */
void sites_hide(const struct tracer *t, uint64_t address, uint8_t *bytes, size_t size);
/* The armed points are `points`, then `extra`. */
bool points_arm(struct tracer *t, const struct tracer_point *points, size_t count, const struct tracer_point *extra,
                size_t extras, struct drd_error *e);
bool points_collect(struct tracer *t, const struct task *task, bool is_in_shim); /* Did a watchpoint trigger? */
bool points_arrive(struct tracer *t, uint64_t pc, bool sees_breakpoints);        /* Is any point hit? */
void points_forget_due(struct tracer *t);

/* ---- tracer_gate.c: the shim, found without symbols ---- */

#define GATE_EXITS 4
struct gate {
    bool is_known;        /* tracer_hides_shim; otherwise the rest is 0 */
    uint64_t range[2][2]; /* DRD's code: from, to */
    uint64_t exit[GATE_EXITS];
    uint64_t entry;                   /* for calls that do not trap */
    uint64_t begin_entry, begin_exit; /* ld.so passes the loader on its way to the program. */
    uint64_t restorer;                /* of the shim's signal handlers */
    uint64_t syscall;                 /* an instruction whose calls reach the kernel */
};

bool gate_attach(struct tracer *t, struct drd_error *e);
bool gate_has_code(const struct gate *g, uint64_t pc);
bool gate_has_stack(const union cpu_registers *r);
bool gate_pass_exit(const struct gate *g, struct task *task);    /* True if it is done, false if it takes a step. */
void gate_pass_entry(const struct tracer *t, struct task *task); /* task->registers stay at the entry */
bool gate_returns_stepping(const struct tracer *t, const struct task *task);
enum gate_call { GATE_SLEEPS, GATE_SETS_TIMER, GATE_MAPS_CODE };
/* At a stop of the seccomp filter. `detour` gets the address of a struct detour, or 0. */
enum gate_call gate_answer_call(struct task *task, uint64_t *detour);
void gate_give_way(struct tracer *t, struct task *task);
/* A stopped task makes a system call. It loses its registers. */
long gate_inject(const struct tracer *t, pid_t pid, long number, const uint64_t argument[4]);
bool gate_rearm(const struct tracer *t, pid_t pid, const union cpu_registers *r); /* a cloned thread */
/* Replaces the registers of a thread inside the gate by the program's. */
void gate_describe(struct tracer *t, const union cpu_registers *r, struct tracer_thread *thread);
void gate_float_registers(struct tracer *t, const union cpu_registers *r, uint8_t out[TRACER_FLOAT_BYTES]);

/* ---- tracer_cpu.c ---- */

void cpu_export(pid_t pid, const union cpu_registers *r, struct tracer_registers *out);
void cpu_import(const struct tracer_registers *from, union cpu_registers *r);
void cpu_restart_call(union cpu_registers *r); /* Rewinds a system call that PTRACE_INTERRUPT broke off. */
bool cpu_set_watchpoints(pid_t pid, const struct tracer_point *watch, size_t count);
unsigned cpu_take_watchpoints(pid_t pid); /* a bit for each that triggered */
bool cpu_steps_itself(const union cpu_registers *r);
void cpu_keep_stepping(struct task *task);
/* If the task is between two rounds of a string instruction: the length of that instruction. Otherwise 0. */
unsigned cpu_repeats(struct tracer *t, const struct task *task, bool has_not_moved);
uint64_t cpu_digest(const union cpu_registers *r, bool of_all); /* as TRACE_INTERRUPTED has it */
bool cpu_emulate(struct tracer *t, struct task *task);          /* False: the instruction has to be stepped. */

/* ---- tracer_interrupt.c: finds where the recorded thread was interrupted ---- */

enum search_phase {
    SEARCH_NONE,
    SEARCH_EXPECTED, /* The thread has not left the gate yet. */
    SEARCH_COUNTS,   /* its instructions */
    SEARCH_TALLIES,  /* A breakpoint counts its arrivals at the recorded place. */
    SEARCH_DETOURS,  /* The shim's stub examines them: tracer_detour.c. */
    SEARCH_SLEEPS,   /* It runs freely until `wake`. */
    SEARCH_WAKES,    /* It is stepped once, and then the time decides. */
    SEARCH_SAMPLES,  /* It is stepped through the loop in which it may spin. */
    SEARCH_WATCHES,  /* A breakpoint is at the recorded place, until `wake`. */
    SEARCH_FOUND,    /* It gives way before anything else happens. */
};

struct search {
    enum search_phase phase;
    struct interruption *record;
    uint64_t count;    /* steps or rounds so far */
    uint64_t arrivals; /* at the recorded place, while steps are counted */
    uint64_t wake;     /* CLOCK_MONOTONIC */
    uint64_t began;    /* the process's processor time */
    uint64_t stops;    /* t->stops at that time */
    bool is_by_time;   /* Another pass may find another place. */

    uint64_t detour_at; /* 0: the shim has built no stub */
    struct detour detour;
    size_t thread;
    uint64_t pause;   /* a visit at which the stub is to trap */
    bool has_visited; /* The stub has examined the coming arrival already. */
};

void search_expect(struct tracer *t, const struct task *task, uint64_t detour);
void search_begin(struct tracer *t);
void search_end(struct tracer *t);
bool search_has_breakpoint(enum search_phase phase);
bool search_needs_steps(const struct tracer *t);
uint64_t search_deadline(const struct tracer *t); /* UINT64_MAX: none */
void search_note_call(struct tracer *t);          /* The thread is on its way into the gate. */
/* The thread has executed something, and is in the program. True if this is the place. */
bool search_arrive(struct tracer *t, struct task *task, bool has_stepped);
/* The stretch is over. Goes on from the first pass's checkpoint if the place depends on time. */
void search_settle(struct tracer *t, enum interruption_outcome outcome);

/* ---- tracer_detour.c ---- */

enum detour_stop {
    DETOUR_UNRELATED,
    DETOUR_GOES_ON, /* The signal is not for the program. */
    DETOUR_TRAPPED, /* The same, and the thread arrives at the site. */
};

bool detour_attach(struct tracer *t, const struct task *task, uint64_t address);
bool detour_has_code(const struct tracer *t, uint64_t pc);
uint64_t detour_visits(const struct tracer *t);
void detour_pause_at(const struct tracer *t, uint64_t visit);         /* while the thread is stopped in the program */
void detour_prepare(struct tracer *t, struct task *task, bool steps); /* before the task is resumed */
void detour_lift(struct tracer *t);
enum detour_stop detour_stopped(struct tracer *t, struct task *task, int signo);
bool detour_catch(struct tracer *t, struct task *task); /* False: the halted task cannot be stepped from its place. */
bool detour_visit(struct tracer *t, struct task *task); /* It arrives at the site. True: this is the recorded point. */

/* ---- tracer_run.c ---- */

enum gate_way { GATE_IGNORED, GATE_OUT, GATE_IN };

struct goal {
    uint64_t until;
    bool steps;         /* Stop at the next instruction of the program, in any thread. */
    bool enters;        /* Stop at the first instruction of the next stretch. */
    bool holds_time;    /* An interruption by time must not end this stretch. */
    uint64_t visit;     /* Stop at this visit to the detour's site; 0: at none. */
    enum gate_way gate; /* Stop where a thread leaves or enters the gate, even if that is in DRD's code. */
};

/* Runs until the goal, a hit or the end, sets t->reason and keeps t->here. */
bool tracee_run(struct tracer *t, const struct goal *goal, struct drd_error *e);

/* ---- tracer_checkpoint.c, tracer_shared.c ---- */

struct checkpoint;
struct shared_memory;

void checkpoint_take(struct tracer *t, bool is_pinned); /* at t->here, if that is possible */
bool checkpoint_is_due(const struct tracer *t);
struct checkpoint *checkpoint_nearest(const struct tracer *t, const struct position *to); /* NULL: none leads there */
struct checkpoint *checkpoint_pinned(const struct tracer *t, uint64_t event);
const struct position *checkpoint_position(const struct checkpoint *c);
bool checkpoint_restore(struct tracer *t, struct checkpoint *c);
void checkpoints_forget(struct tracer *t); /* Their processes have been killed. */

/* What a fork does not copy. Unchanged blocks are shared with `like`, which may be NULL. NULL: it is too much. */
struct shared_memory *shared_memory_save(const struct tracer *t, const struct shared_memory *like);
bool shared_memory_restore(const struct tracer *t, const struct shared_memory *m);
void shared_memory_destroy(struct shared_memory *m);

/* ---- tracer_start.c ---- */

bool tracee_start(struct tracer *t, struct drd_error *e); /* again, if it ran before; ends at TRACER_BEGIN */

/* ---- tracer_keep.c: see tracer/keep.h ---- */

bool tracer_keep_is_possible(
    const struct tracer *t); /* Asked when it opens, since only then it needs a first checkpoint. */
/* Keeps a tracer in place of closing it. False: it is not worth keeping, and nothing was changed. */
bool tracer_keep_put(struct tracer *t);
/* The kept tracer, if it can serve these options. It has no process until it moves. */
struct tracer *tracer_keep_take(const struct store *s, const struct tracer_options *options);
void tracer_keep_drop(void);

/* ---- tracer.c ---- */

void tracer_destroy(struct tracer *t);

/* ---- tracer_travel.c ---- */

/* Each sets t->reason, and leaves any points armed. */
bool travel_to(struct tracer *t, const struct position *to, struct drd_error *e);
bool travel_to_last_hit(struct tracer *t, struct drd_error *e);
bool travel_step_back(struct tracer *t, const struct tracer_thread *thread, struct drd_error *e);

struct tracer {
    struct tracer_options options;
    struct replay *replay;
    bool *wanted;
    const struct store_process *process;
    struct manifest manifest;
    struct replay_file *file;
    struct replay_file *fresh; /* the headers of the group before anything ran */
    struct stream_index index;

    pid_t pid;
    int memory;
    struct gate gate;
    struct task *task;
    size_t tasks, task_room;
    pid_t current; /* the task that has the turn */
    bool is_dead;
    bool is_pausing;    /* as soon as possible */
    uint64_t next_tick; /* CLOCK_MONOTONIC */
    bool was_stopped;   /* by a signal, by its limit, or because it hung */
    int signal_taken;   /* one that was sent to drd */
    int last_signal;    /* The same, but it is never cleared. */
    uint64_t stops;
    uint64_t stop_cost; /* ns of the process's processor time for one stop */

    struct tracer_point *point; /* of tracer_set_points */
    size_t points;
    bool are_points_armed;
    struct armed *armed;
    size_t armeds, armed_room;
    bool is_any_due;
    struct site *site; /* by address */
    size_t sites, site_room;
    uint64_t lifted; /* of site_lift_once; 0: none */
    uint64_t target; /* of SITE_TARGET; 0: none */
    struct tracer_point watch[TRACER_WATCHPOINTS];
    size_t watches;
    unsigned watch_generation;

    bool awaits_hooks;    /* The process is being started, and ptrace will leave it at TRACER_BEGIN. */
    struct hooks *hooks;  /* NULL: it runs under ptrace */
    cpu_set_t processors; /* of drd, before tracer_open pinned it */
    bool is_pinned;
    bool may_be_kept; /* after tracer_close, so it leaves checkpoints for its next user */

    struct search search;
    bool has_jump; /* to search.detour */
    enum tracer_reason reason;
    bool is_over; /* It cannot go on: the end, or a divergence. */
    struct position here, begin;
    bool is_adrift;  /* It is somewhere after `here` in the same stretch, and no other pass can find that place. */
    bool is_changed; /* by tracer_write or tracer_set_registers */
    bool echoes;
    uint64_t inexact_event;

    struct checkpoint **checkpoint;
    size_t checkpoints, checkpoint_room;
    uint64_t checkpoint_due; /* CLOCK_MONOTONIC */
    uint64_t checkpoint_uses;

    struct tracer_stop stop;
    size_t *hit;
    size_t hit_room;
    char what[256];
    struct tracer_thread *thread;
    size_t thread_room;
    struct stack *stack; /* owns the strings of `object` */
    struct tracer_object *object;
    struct position *bookmark;
    size_t bookmarks;
};

static inline uint64_t tracee_events(const struct tracer *t)
{
    return __atomic_load_n(&t->file->events, __ATOMIC_ACQUIRE);
}

#endif
