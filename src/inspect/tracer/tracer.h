/* Replays one recorded process under ptrace(2), and stops it at breakpoints, watchpoints and events.
 *
 *     struct tracer *t = tracer_open(store, processes, count, &(struct tracer_options){.process = number}, e);
 *     tracer_set_points(t, points, point_count, e);
 *     while ((stop = tracer_continue(t, TRACER_NO_EVENT, e)) && stop->reason == TRACER_HIT)
 *         ... stop->hit, stop->event, stop->registers, tracer_read() ...
 *
 * The process is confined like any replay. It runs the loader that recorded it, which needs no symbols.
 * docs/dev/tracer.md explains how it works.
 *
 * An open tracer blocks SIGCHLD, SIGINT, SIGTERM, SIGHUP and SIGQUIT, and waits for them. So a process can have only
 * one at a time, and its other threads must block SIGCHLD. To trace in parallel, fork. */
#ifndef DRD_TRACER_TRACER_H
#define DRD_TRACER_TRACER_H

#include <sys/types.h>

#include "replay/allowance.h"
#include "replay/manifest.h"
#include "store/store.h"
#include "trace/spool.h"

#define TRACER_NO_EVENT UINT64_MAX
#define TRACER_WATCHPOINTS 4 /* the processor's debug registers */

struct tracer;

struct tracer_options {
    uint32_t process; /* its number */
    bool is_implicit; /* as in replay_options: the user asked to read the run, not to execute it */
    bool force;       /* as in replay_options */
    bool goes_back;   /* Keeps checkpoints. Without them, going back replays from the start. */
    bool may_echo;    /* The process gets drd's stdout and stderr, for tracer_set_echo. */
    /* Breakpoints may be hooks, which are much faster. The caller only goes forwards by tracer_continue, and only looks
     * at the thread that hits. It gets no thread pointer, and cannot read the process after its last hit. */
    bool uses_hooks;
    bool stops_often;           /* drd, the process and new children of drd share one processor until tracer_close. */
    unsigned patience;          /* seconds without an event or a hit until the replay counts as hung; 0: 30 */
    struct allowance allowance; /* When it is spent, every move fails. */
    void (*progress)(void *context, uint64_t events); /* ten times a second; may be NULL */
    void (*notice)(void *context, const char *line);  /* a warning; may be NULL */
    /* For debuggers: asked 20 times a second whether to pause. If set, SIGINT pauses too. Otherwise SIGINT is an error.
     */
    bool (*wants_pause)(void *context);
    void *context;
};

enum tracer_point_kind {
    TRACER_BREAK,  /* stops before the instruction at the address */
    TRACER_WRITE,  /* stops after an instruction that wrote there, or after a system call that did */
    TRACER_ACCESS, /* the same for reads and writes */
};

struct tracer_point {
    enum tracer_point_kind kind;
    unsigned length; /* of a watchpoint: 1, 2, 4 or 8, and a divisor of the address */
    uint64_t address;
};

struct tracer_registers {
    /* By DWARF number. x86-64: rax, rdx, rcx, rbx, rsi, rdi, rbp, rsp, r8 to r15, rip. */
    uint64_t value[REPLAY_REGISTERS];
    uint64_t flags;
    uint64_t thread_pointer;
};
#define TRACER_PC (REPLAY_REGISTERS - 1)
#ifdef __aarch64__
#define TRACER_SP 31
#else
#define TRACER_SP 7
#endif

enum tracer_reason {
    TRACER_BEGIN,    /* at the program's entry point with its libraries loaded, or where a forked process begins */
    TRACER_HIT,      /* of one or more points */
    TRACER_STEPPED,  /* one instruction further, or back */
    TRACER_AT_EVENT, /* just before the event: in its system call, if it is one */
    TRACER_PAUSED,   /* wants_pause said so */
    TRACER_END,      /* The recording ends: in exit_group, at a fatal fault, or where the process was killed. */
    TRACER_DIVERGED, /* `what` says how. The process can be read, but cannot go on. */
};

struct tracer_stop {
    enum tracer_reason reason;
    uint64_t event;   /* sequence of the next event: this many have happened */
    bool is_at_event; /* in that event's call; otherwise somewhere between it and the one before */
    uint32_t thread;  /* the running thread, numbered as in struct trace_event */
    uint32_t tid;     /* its recorded thread id */
    struct tracer_registers registers;
    const size_t *hit; /* TRACER_HIT: indices into the points, ascending */
    size_t hits;
    int signal;       /* TRACER_END: the fault that kills the process, or 0 */
    const char *what; /* TRACER_DIVERGED */
    /* Not 0: the move may be inexact, because the thread was interrupted by time at this event. A replay finds that
     * place only approximately. Set only by moves that repeat a part of the run. */
    uint64_t inexact_event;
};

struct tracer_thread {
    uint32_t number; /* as in struct trace_event */
    uint32_t tid;    /* as the program knows it */
    bool is_running; /* the thread of the stop */
    struct tracer_registers registers;
    /* The system call that it is in, or -1: it is at a hit or a fault, or was interrupted while it computed. A thread
     * gives way on entering any call, so the call need not be one that blocks. */
    int32_t call;
    uint64_t argument[6];
};

/* A program or library that the process maps at some time. */
struct tracer_object {
    const char *path; /* as recorded */
    const char *file; /* where that build is on this machine, until tracer_close */
    uint64_t base;    /* added to the addresses in the file */
    struct build_id id;
};

/* Returns the process stopped at TRACER_BEGIN. The store and the processes are borrowed. A process that cannot be
 * replayed here gives DRD_EXIT_CANNOT. */
struct tracer *tracer_open(const struct run *run, const struct tracer_options *options, struct drd_error *e);
void tracer_close(struct tracer *t); /* accepts NULL */

/* The signal, such as SIGINT, that would have ended this process if a tracer had not taken it; or 0. No tracer opens
 * after it. */
int tracer_interruption(void);
void tracer_interrupt(int signo); /* For a signal that another kind of replay has taken. Accepts 0. */

/* False on arm64 and for runs of format 2. There a thread in a call shows registers inside DRD's code, which has
 * unwind tables, and `call` is -1. tracer_reverse and tracer_step_back fail, and arm64 has no watchpoints. */
bool tracer_hides_shim(const struct tracer *t);

/* Replaces all points; they are copied. Any number of breakpoints may share an address, or lie in a library that is
 * loaded later. Fails for more than TRACER_WATCHPOINTS different watchpoints, or if the machine has none. */
bool tracer_set_points(struct tracer *t, const struct tracer_point *points, size_t count, struct drd_error *e);

/* A hint that the caller would ignore the hits of the one breakpoint at this address. Hooks then skip them. */
void tracer_mute(struct tracer *t, uint64_t address, bool is_muted);

/* ---- Moves. The stop is valid until the next move. NULL: the replay hung, died or was interrupted. ---- */

/* Runs to the next hit, to the event `until`, or to the end. */
const struct tracer_stop *tracer_continue(struct tracer *t, uint64_t until, struct drd_error *e);
/* Goes forwards or backwards to an event, and ignores the points. TRACER_NO_EVENT is the end, 0 the beginning. */
const struct tracer_stop *tracer_goto(struct tracer *t, uint64_t event, struct drd_error *e);
/* Goes back to the previous hit, or to TRACER_BEGIN if there is none. For a watchpoint it stops before the instruction
 * that wrote. */
const struct tracer_stop *tracer_reverse(struct tracer *t, struct drd_error *e);
/* Executes or undoes one instruction of a thread. A system call is one instruction. A hit on the way ends the move. */
const struct tracer_stop *tracer_step(struct tracer *t, uint32_t tid, struct drd_error *e);
const struct tracer_stop *tracer_step_back(struct tracer *t, uint32_t tid, struct drd_error *e);

/* ---- The stopped process ---- */

const struct tracer_stop *tracer_stopped(const struct tracer *t);
/* Returns how many bytes could be read. Breakpoints do not show. One call costs about 1 us. */
size_t tracer_read(struct tracer *t, uint64_t address, void *to, size_t size);
/* The threads that have started and not ended, by number. Valid until the next move. */
size_t tracer_threads(struct tracer *t, const struct tracer_thread **threads);
/* The floating-point registers of a thread. x86-64: as fxsave writes them, with xmm0 at byte 160. */
#define TRACER_FLOAT_BYTES 528
bool tracer_float_registers(struct tracer *t, uint32_t tid, uint8_t out[TRACER_FLOAT_BYTES]);
/* The program comes first. The first call may read the whole stream. */
size_t tracer_objects(struct tracer *t, const struct tracer_object **objects);

/* ---- The resident engine (src/inspect/resident), which handles all hits inside the process ---- */

/* Whether it can start: the process has hooks, and has not moved. */
bool tracer_resident_suits(const struct tracer *t);
/* Gives the request to the engine, and runs until it is done. If that fails, the tracer can only be closed. `e` is set
 * only if another attempt would fail too. */
bool tracer_resident_run(struct tracer *t, const void *request, size_t size, struct drd_error *e);
/* A copy of an array in the engine's heap, to be freed. NULL if it is not there. The process may have written anything.
 */
void *tracer_resident_copy(struct tracer *t, const void *address, size_t count, size_t size);

/* ---- For debuggers ---- */

/* Going back undoes these changes. Only the running thread's registers can be set, and not while it is in a call. */
bool tracer_write(struct tracer *t, uint64_t address, const void *from, size_t size);
bool tracer_set_registers(struct tracer *t, uint32_t tid, const struct tracer_registers *registers,
                          const uint8_t floats[TRACER_FLOAT_BYTES]);
/* Whether tracer_continue and tracer_step print what the process writes to its stdout and stderr. */
void tracer_set_echo(struct tracer *t, bool echoes);
/* Remembers the current moment, and returns a number for tracer_return. */
size_t tracer_bookmark(struct tracer *t);
const struct tracer_stop *tracer_return(struct tracer *t, size_t bookmark, struct drd_error *e);

/* For struct stack (replay/stack.h). The pid and the descriptor of /proc/PID/mem change when the tracer goes back. */
struct replay *tracer_replay(const struct tracer *t);
const struct manifest *tracer_manifest(const struct tracer *t);
const struct replay_file *tracer_file(const struct tracer *t);
pid_t tracer_pid(const struct tracer *t);
int tracer_memory(const struct tracer *t);

/* tracer_read as a callback */
static inline size_t tracer_reader(void *tracer, uint64_t address, void *to, size_t size)
{
    return tracer_read(tracer, address, to, size);
}

#endif
