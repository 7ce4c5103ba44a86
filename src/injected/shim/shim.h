/* What the files of the shim share. Everything here runs inside somebody else's process: no allocation, no libc call on
 * the way to the kernel, no assumption about the program's memory. docs/dev/architecture.md tells the story. */
#ifndef DRD_SHIM_SHIM_H
#define DRD_SHIM_SHIM_H

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#ifdef __aarch64__
#include "shim/arch/aarch64/arch.h"
#else
#include "shim/arch/x86_64/arch.h"
#endif
#include "trace/address_plan.h"
#include "trace/calls.h"
#include "trace/mailbox.h"
#include "trace/msgpack.h"
#include "trace/preemption.h"
#include "trace/program.h"
#include "trace/record.h"
#include "trace/slow.h"
#include "trace/spool.h"

/* All of it is called from here alone, and reached without a table of addresses. */
#pragma GCC visibility push(hidden)

/* Places of the loader's address plan: loader/loader.h. */
/* Of tables that most programs use little of: they lie behind all that is small, which then takes few pages of memory. A
 * process that lives for a moment spends much of it on getting those. */
#define LARGE __attribute__((section(".bss.large")))
/* Of what the gate looks at in each call: it lies together, since behind a system call each page has to be found anew. */
#define OFTEN __attribute__((section(".bss.a")))
/* The functions that most calls go through share a few pages, for the same reason. perf(1) shows which they are. */
#define HOT __attribute__((section(".text.often")))

/* A server that wakes up finds little of the gate in the processor's caches: its usual way goes straight on, through few lines. */
#define USUALLY(condition) __builtin_expect(!!(condition), 1)
#define RARELY(condition) __builtin_expect(!!(condition), 0)
#define IN_LINE static inline __attribute__((always_inline))
#define OUT_OF_LINE __attribute__((noinline))

#define STREAM_BASE ((uint8_t *)0x7ec000000000)
#define RUN_BASE ((void *)RUN_PLACE)
#define MAILBOX_BASE ((void *)0x7eb900000000)
#define EXEC_BASE ((void *)0x7eb700000000)
#define COMMON_BASE ((void *)0x7eb600000000)
#define MAPPINGS_BASE 0x7eb800000000ul /* for table_enlarge */
#define OBJECTS_BASE 0x7eb880000000ul
#define LINKING_BASE ((uint8_t *)0x7eb000180000)
#define REPLAY_BASE ((void *)(STREAM_BASE - REPLAY_HEADER))
/* Where the answer to an intercepted call comes from. */
enum world {
    WORLD_NONE,  /* the program has not begun */
    WORLD_LIVE,  /* the kernel answers, or the simulator (simulated.c); the answer is recorded */
    WORLD_TRACE, /* the stream answers; what the program sends and writes is compared with it */
};
extern enum world shim_world;

/* Where in the gate a thread is. All but the first are one more than the `where` of TRACE_SIGNAL at that place. */
enum gate_place {
    PLACE_BEFORE_CALL = 0,
    PLACE_AFTER_CALL = 1,      /* the record of its call is written */
    PLACE_AFTER_HANDLER = 3,   /* in rt_sigreturn */
    PLACE_BETWEEN_SIGNALS = 4, /* a handler is about to begin, and more signals may wait */
};

/* What preempt.c knows of a thread. Times are those of the processor. */
struct thread_preemption {
    volatile bool has_detour;
    uint32_t credit;             /* for counting its visits to `site` from each record on */
    uint32_t misses;             /* useless sites since its last record */
    uint32_t turns_at_site;
    bool waits_at_site;          /* as far as its last search has shown */
    uintptr_t site;              /* where it was last preempted */
    struct detour_code code;
    uint64_t site_gap;           /* the longest time after which it came back to the site */
    uint64_t entered_at;         /* stream.events when it entered the gate */
    uint64_t quiet_events;       /* stream.events at the last look */
    uint64_t quiet_since;        /* Its last record is not older. */
    uint64_t first_looked_at;    /* after that record */
    uint64_t looked_at;
    uint64_t wanted_at;          /* A thread or a signal has waited since then; 0: none waits. */
    uint64_t wait_loop_tried_at; /* stream.events */
    uint64_t asked_at;           /* stream.events when the simulator asked it to stop */
    volatile uint64_t paused;    /* How long the machine has paused during its searches for an anchor. */
    uint64_t search_time;        /* The latest time that a search has read. */
};

/* What a thread needs to know about itself. Zeroed with its slot: loader/slots.c. */
struct thread {
    uint32_t number;
    bool armed;                   /* its calls are intercepted */
    bool is_jumped;               /* in the gate by way of site_enter: struct site_saved lies at the top of its stack */
    uint8_t place;                /* enum gate_place, for simulated_turn */
    bool is_strict;               /* seccomp(2) in strict mode: the gate sees to it */
    uint32_t depth;               /* > 0: in the gate */
    uint32_t long_way;            /* enum long_way_reason: those of this thread */
    uint32_t turn_points;
    const struct call *call;      /* that it is in; NULL: none */
    uint32_t step_calls, step_goal, step_count; /* goal > 0: gives way after so many more calls and then so many instructions */
    volatile uint64_t pending;    /* PENDING_SIGNAL: `signal` waits for delivery; PENDING_KICK: look at the cuts */
    uint32_t ticket;              /* of its latest turn: baton.c */
    bool keeps_turn;              /* the others are stopped */
    uint32_t kernel_tid;          /* as the kernel knows it today */
    uint32_t looks;               /* it was found computing since its last call: 1, and 1 more for each turn it had to give */
    bool spins;                   /* last interrupted while it waited for memory to change */
    uint8_t loop_futexes; /* that may still belong to the loop in which it has waited: spin.c */
    siginfo_t signal;             /* what each call looks at stands before this */
    uint64_t mask;                /* the thread's signal mask while everything is held back for `signal` */
    uint32_t *clear_tid;          /* zeroed and woken at the end of this thread, as the kernel would */
    uint32_t tid;                 /* as the program knows it */
    uint64_t blocked;             /* signals the program believes blocked that the shim keeps open */
    uint64_t mask_now;            /* simulated: the kernel's signal mask of this thread, where mask_known */
    bool mask_known;
    uint32_t mail, home;          /* simulated: where it asks, and where the first thread of its process does */
    bool companion;               /* a process of its own that shares the memory of the others, see loader/companion.c */
    int late_timer;               /* kernel timer + 1 that rings when this thread has made no call for too long */
    uint32_t late_signals;        /* so many in a row had to interrupt it */
    uint64_t computes_since;      /* its time of the processor then */
    uint64_t seen_at;             /* and when it was last looked at */
    uint64_t seen_pc, seen_registers;
    int tick_timer;               /* kernel timer + 1 that rings while it uses the processor */
    struct thread_preemption preemption;
    uintptr_t stack_end;          /* the stack pointer that it began with */
    uintptr_t handler_frame;      /* of the innermost signal handler, on the program's stack; 0: none runs */
    volatile uint64_t program_mask; /* what the program blocks, also while the shim blocks everything */
    volatile bool is_owed_urgent; /* Another thread has sent it SIGURG, which has not arrived yet. */
    bool passes;                  /* the instruction below a breakpoint runs: the next trap is behind it */
    struct robust_list_head *robust; /* of set_robust_list(2) */
    volatile long starves_at;     /* It waits for that futex now, and should run at the next wake-up. */
    const uint32_t *locks;        /* the mutex that it waits for, without the baton: futexes.c */
    struct {
        long nr, argument;        /* its last wait, if that returned 0 */
        uint64_t at, clock;       /* stream.events and stream.clock then */
        uint32_t in_vain;
        long contended;           /* the futex at which it last starved */
    } woken;
    bool is_refused;              /* the program's own filter has trapped the call under way, and said `refused_data` */
    uint16_t refused_data;
    bool waited;                  /* the last call was a wait with a signal mask of its own, and a signal has ended it */
    uint64_t waited_mask;
    bool signal_met_call;         /* `signal` came while a wait was in the kernel, not on the way there */
    bool followed;                /* has gone on from a recorded stream into the simulated world */
};
#define self (*thread_self())
#define PENDING_SIGNAL 1ull
#define PENDING_KICK 2ull

/* One intercepted call. */
struct call {
    long nr;
    long arg[6];
    ucontext_t *frame;             /* of the trap; NULL when it came by a jump: loader/site.S */
    const struct call_info *info;  /* NULL: unknown */
    uint32_t capacity;             /* of the sockaddr buffer, before the kernel overwrote it */
    uint64_t began;                /* of a wait, CLOCK_MONOTONIC, ns; 0: it is still to begin */
    bool entered;                  /* its inputs are already in the stream (TRACE_ENTER) */
    bool is_announced;             /* it has a TRACE_ENTER, perhaps without its data */
    bool is_file_call;             /* file_wait_call makes it */
    bool connecting;               /* it is counted among the calls of connect under way */
    bool restored;                 /* the frame now belongs to another place of the program: leave its registers */
};

/* gate.c */
long gate_call(struct call *call);                                        /* the long way, where quick_call declines */
void gate_trap(int signo, siginfo_t *info, void *context);                /* the SIGSYS handler */
bool gate_signal_waits(void);                                             /* or steps, for where the program goes on */

/* Calls that the program asked for. Its own sandbox judges them, see sandbox.c. */
#define PROGRAM(...) PROGRAM_(__VA_ARGS__, 0, 0, 0, 0, 0, 0)
#define PROGRAM_(nr, a, b, c, d, e, f, ...) \
    shim_syscall((long)(nr), (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))

/* Calls of the shim's own, which nobody sees. They carry OWN_CALL in a place that the kernel does not look at: the sixth argument, or the
 * upper half of mmap's flags. */
#define RAW(...) RAW_(__VA_ARGS__, 0, 0, 0, 0, 0, 0)
#define RAW_(nr, a, b, c, d, e, f, ...) raw_call((long)(nr), (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
static inline long raw_call(long nr, long a, long b, long c, long d, long e, long f)
{
    if (nr == SYS_mmap)
        d |= OWN_CALL;
    else if (!f)
        f = OWN_CALL;
    return shim_syscall(nr, a, b, c, d, e, f);
}

/* raw.c: memory functions for the compiler, and text */
void *memcpy(void *to, const void *from, size_t n);
void *memset(void *to, int byte, size_t n);
void *memmove(void *to, const void *from, size_t n);
int memcmp(const void *a, const void *b, size_t n);
size_t strlen(const char *s);
#define memcpy(to, from, n) __builtin_memcpy(to, from, n) /* a few instructions where the size is known, though without -fbuiltin */
#define memset(to, byte, n) __builtin_memset(to, byte, n)
#define memcmp(a, b, n) __builtin_memcmp(a, b, n)
bool text_equal(const char *a, const char *b);
bool text_starts(const char *text, const char *prefix);
const char *text_base_name(const char *path);
void text_copy(char *to, size_t size, const char *from);
char *text_append(char *at, char *end, const char *from);
char *text_append_int(char *at, char *end, int64_t value);
char *text_append_hex(char *at, char *end, uint64_t value, int digits);
uint64_t monotonic_now(void);
void thread_kill(int signo); /* a signal to this very thread */

/* stream.c: the records of this process, in a line of memory */
struct stream {
    uint8_t *at;       /* live: end of the last whole record; trace: next record */
    uint8_t *limit;    /* live: mapped up to here; trace: end of the stream */
    uint32_t starved;  /* spool_run.starved, when it was last looked at */
    uint8_t *mapped;   /* live: start of what is mapped */
    uint64_t events;   /* records so far */
    uint64_t clock;    /* last CLOCK_MONOTONIC value handed to the program */
    uint64_t time;     /* last TRACE_TIME stamp */
    uint32_t thread;   /* the thread the last record belongs to */
    struct spool_run *run;
    struct spool_process *slot;
    struct replay_file *file;
    uint32_t process;
    bool unkept;       /* all is as if it were recorded, but nothing is kept */
    bool is_linking;   /* ld.so is at work, see loader/linking.c */
    uint32_t linked;   /* records of that */
    struct {
        const uint8_t *at; /* NULL: none */
        uint8_t *fields;
        int code;
        bool is_plain;     /* it is none that is passed over */
        bool is_next;      /* ... and it is this thread's */
    } peeked;          /* trace: the beginning of the record that was looked at last */
};
extern struct stream stream;
void stream_unkept(void);
bool stream_follow_on(uint64_t stamp);      /* behind what was replayed, which is in the spool already */
bool stream_live_open(uint32_t process);    /* first segment mapped; false: spool unusable */
bool stream_trace_open(int fd);             /* the replay file behind this descriptor */
bool stream_grow(size_t bytes);
static inline bool stream_reserve(size_t bytes)
{
    return stream.at + bytes <= stream.limit || stream_grow(bytes);
}
uint32_t stream_user_comes(uint32_t user);  /* for spool_process.user, once the process is that user; 0: nothing changes */
void stream_publish(uint8_t *end);          /* one more whole record, up to `end` */
IN_LINE void stream_publish_kept(uint8_t *end) /* the same, where it is known to be kept, and not of ld.so */
{
    struct spool_process *slot = stream.slot;
    stream.at = end;
    slot->draft = 0;
    slot->events = ++stream.events;
    __atomic_store_n(&slot->head, (uint64_t)(end - STREAM_BASE), __ATOMIC_RELEASE);
}
void stream_stop(enum spool_reason reason, int error); /* recording cannot go on: the process goes on without */
#define STAMP_INTERVAL 2000000u             /* ns: fine enough to lay the streams of a run side by side */
void stream_stamp(uint64_t interval);       /* TRACE_TIME, if more ns have passed */
/* TRACE_TIME, if the stream lags behind simulated time. simulate/question.c needs to know where the thread was. */
enum stamp_place { STAMP_IN_CALL, STAMP_BETWEEN_CALLS };
void stream_stamp_simulated(enum stamp_place place);
/* A record [code, fields...] of integers; false if not recording any more. */
bool stream_put(enum trace_code code, unsigned fields, ...);
uint8_t *stream_event(enum trace_code code, unsigned fields, size_t data_bytes); /* NULL: not recording */
uint8_t *put_text(uint8_t *p, const char *text);
uint8_t *put_bytes(uint8_t *p, const void *data, size_t length);

/* trace.c: the stream as the answer */
long trace_call(struct call *call);
int trace_look(uint8_t **fields);            /* code of the next record, whosever it is; 0: there is none. Gives nobody the turn */
void trace_stop(void);                       /* the next record is that of --until */
void trace_pass(void);                       /* over that record */
void trace_switch(void);                     /* that record is a TRACE_SWITCH: the turn goes, and comes back */
int trace_peek(void);                        /* code of the next record of this thread; gives the turn to others first */
uint8_t *trace_take(int code);               /* that record must be [code, ...]: its first field */
uint32_t trace_elements(void);               /* of the record that was taken and is not done, its code included */
void trace_done(uint8_t *end);               /* the record ends here */
uint32_t trace_next_thread(void);            /* whose turn it is when this thread has ended */
void trace_end_traced(void);                 /* does not return where another program began to trace this one */
bool trace_maps_before_close(const char *path); /* The next records map this image before they close a file. */
bool trace_fails(const struct call *call);   /* is the next record this call, with an error? */
bool trace_signal_follows(int where);        /* was a signal delivered right here? See TRACE_SIGNAL */
#define TRACE_PEEK_CLOCK 0x7fff0001
#define TRACE_PEEK_LIVE 0x7fff0002           /* the stream has ended, the process goes on: see follow.c */
bool trace_goes_on(void);                    /* is there a next record? Else the world is the simulated one now */
bool debugger_is_there(void);
void drd_stop_here(void);                    /* where a debugger has its breakpoint */
void trace_debugger(int state);              /* say how it stands (enum replay_state), and let a debugger look */
/* The program does something else, and the replay ends here; another build may be told to go on. */
void trace_differs(int code, unsigned argument, const char *what, const char *expected, const char *got);
void trace_diverged(int code, unsigned argument, const char *what, const char *expected, const char *got) __attribute__((noreturn));
void trace_finish(int status) __attribute__((noreturn));
void trace_failed(const char *what, uint64_t expected, uint64_t got) __attribute__((noreturn));
void trace_path(char *out, size_t size, uint32_t process, const char *suffix); /* of a file of the replay's directory */
int64_t trace_int(uint8_t **p);
const uint8_t *trace_blob(uint8_t **p, size_t *length); /* str or bin; NULL for nil */

/* sendfile.c */
long sendfile_simulate(const struct call *call);
size_t sendfile_output_size(const struct call *call, long result);
uint8_t *sendfile_output_write(const struct call *call, long result, uint8_t *p);

/* outputs.c: which descriptors lead to where people read */
void outputs_inherit(struct spool_process *slot, uint32_t parent); /* what the command's standard output is */
int64_t outputs_told(const struct spool_process *slot); /* of TRACE_START */
#define OUTPUTS_USUAL (OUTPUT_STANDARD << 2 | OUTPUT_ERROR << 4) /* is not told */
void outputs_filled(int to, int from, const long *place, long length); /* as copy_file_range(2) does it */
void outputs_begin(int64_t told);
void outputs_follow(const struct call *call, long result);
enum trace_output output_of(long fd);
void outputs_vfork_begin(void);
void outputs_vfork_end(void);

/* echo.c: what the node prints, for the eyes of whoever replays it */
void echo_call(const struct call *call, long result);
void echo_copied(uint8_t *fields);           /* of a TRACE_CONTENT */
void echo_break(void);                       /* what follows is no part of a line that was begun */

/* departure.c: another build of the program */
bool departure_watches(void);
bool other_library_call(const struct call *call, long *result); /* other_library.c; false: the recording answers */
void departure_call(const struct call *call);          /* that is compared from here on; NULL: done */
uint8_t *departure_event(int code, unsigned fields);   /* the beginning of an event's record: its first field */
void departure_compare(int code, uint8_t *end, const char *what);
void departure_write(void);
void departure_wait(void);                             /* returns where that is found to be no departure */

/* addresses.c: those that another build hands to itself */
bool addresses_same(const struct call *call, const uint8_t *recorded, const uint8_t *here, size_t length);
struct io_event;
void addresses_completed(struct io_event *event, long count); /* of io_getevents */
void addresses_answered(const struct call *call, long result); /* what it got back may hold recorded ones */

/* follow.c: from the end of a recorded stream into the simulated world */
bool follow_wanted(void);
extern bool follow_has_begun;
void follow_begin(void);   /* the first thread that came to the end */
void follow_thread(void);  /* each thread, before it does anything there */

/* live.c */
struct mapped_object;
long live_call(struct call *call);
long live_raw(struct call *call);            /* the kernel's answer to a call that does not wait */
void live_note(const struct call *call, long result); /* the record of a call made elsewhere */
void live_enter(struct call *call);                   /* its TRACE_ENTER */
void wait_ended(const struct call *call);             /* by a signal, whose handler has the mask of that wait */
void live_note_mapping(const struct call *call, long result, const struct mapped_object *object);
bool zeros_record(const struct call *call, long result); /* False: it is no long write of zeros, and has no record yet. */

/* quick.c: the short way, for frequent calls that need nothing but their record. A feature that must see every call sets
 * its bit, in `long_way` or in `self.long_way`. */
enum long_way_reason {
    /* of the process */
    LONG_WAY_CHOSEN = 1 << 0,     /* DRD_GATE=long */
    LONG_WAY_NO_KERNEL = 1 << 1,  /* a recording or the simulator answers */
    LONG_WAY_LINKING = 1 << 2,    /* stream.is_linking */
    LONG_WAY_SANDBOX = 1 << 3,    /* sandbox.c */
    LONG_WAY_COMMON = 1 << 4,     /* common.c */
    LONG_WAY_COMPANION = 1 << 5,  /* loader/companion.c */
    LONG_WAY_TRACEE = 1 << 6,     /* tracee_asks or tracee_is_wanted was set */
    LONG_WAY_TURN_ENDS = 1 << 7,  /* another thread has asked for the baton */
    LONG_WAY_CUT = 1 << 8,        /* datagrams.c */
    LONG_WAY_HOLDS = 1 << 15,     /* hold_choice.c */
    /* of a thread */
    LONG_WAY_VFORK = 1 << 16,     /* it is a process that runs in its parent's memory until it executes a program */
    LONG_WAY_STEPS = 1 << 17,     /* it gives way after counted instructions: self.step_goal */
    LONG_WAY_DETOUR = 1 << 18,    /* it has a detour, or gets one after its next record: preempt.c */
};
extern volatile uint32_t long_way;
extern uint32_t faults_seen; /* descriptors.c */
static inline void long_way_set(enum long_way_reason reason)
{
    __atomic_fetch_or(&long_way, reason, __ATOMIC_SEQ_CST);
}
static inline void long_way_clear(enum long_way_reason reason)
{
    if (long_way & reason)
        __atomic_fetch_and(&long_way, ~(uint32_t)reason, __ATOMIC_SEQ_CST);
}
/* Signal handlers and the recorder cannot set these bits safely: their reasons are words of their own. */
IN_LINE bool short_way_is_open(void)
{
    const struct thread *me = &self;
    return USUALLY(!(long_way | me->long_way | me->pending)) && USUALLY(stream.run->cut_generation == faults_seen);
}
bool quick_call(struct call *call, long *result); /* false: the call is still to be made */

/* arguments.c */
size_t inputs_size(const struct call *call, size_t limit); /* upper bound of what inputs_write writes */
struct iocb;
#define AIO_HEAD 20 /* bytes before the data of a request of io_submit */
uint8_t *put_aio_head(uint8_t *p, const struct iocb *cb, uint32_t length);
uint8_t *inputs_write(const struct call *call, uint8_t *p, size_t limit, bool data);
void inputs_each(const struct call *call, void (*take)(void *, const void *, size_t), void *context); /* of data, without paths */
size_t inputs_bytes(const struct call *call);            /* of data, without paths */
struct call_shape {
    bool known;
    bool data, path;         /* among the inputs */
    bool sends;              /* bytes leave the process: the data is not just what the call is to wait for */
    uint8_t inputs, outputs; /* elements in the record */
};
const struct call_shape *call_shape(const struct call_info *info);
bool outputs_may_cover(const struct call *call, uintptr_t from, size_t bytes); /* whatever its result will be */
size_t outputs_size(const struct call *call, long result);
uint8_t *outputs_write(const struct call *call, long result, uint8_t *p);
void outputs_apply(const struct call *call, long result, uint8_t **p, uint32_t count);
void inputs_compare(const struct call *call, uint8_t **p); /* diverges if the program gives other ones than the record */
/* Much data is written down after the call, and only as much as the kernel took. */
bool inputs_are_large(const struct call *call);
bool inputs_size_is_large(size_t size);
size_t inputs_taken(const struct call *call, long result);

/* repeated.c: long records that are much like the one before */
bool repeated_may_be(const struct call *call, size_t size); /* `size` as inputs_size says */
#define REPEATED_LEAST 1024u /* bytes: for less it is no gain */
uint8_t *repeated_room(void); /* for number and inputs of a call: SPOOL_REPEATED_MOST bytes */
uint8_t *repeated_put(const uint8_t *end, unsigned count); /* those, as a record without result; NULL: not recording */
void repeated_end(const struct call *call, uint8_t *record, uint8_t *end, long result); /* `end`: what repeated_put gave */
void repeated_forget(void); /* a new stream begins */

/* written.c: outputs whose length the request decides */
size_t written_size(const struct call *call, int index, long result);
size_t written_behind(const struct call *call, long result, void **at);
void written_note(const struct call *call, long result); /* behind the record of a setsockopt(2) */
bool written_by_failure(const struct call *call, long result); /* a call that fails has outputs all the same */

/* baton.c: one thread at a time */
extern volatile uint32_t baton_threads;  /* threads of this process that are alive */
extern volatile uint32_t baton_serving;
extern uint32_t baton_next;              /* ticket */
static inline bool baton_is_asked(void)  /* the turn has lasted: the holder gives way where a replay finds it */
{
    return long_way & LONG_WAY_TURN_ENDS;
}
void baton_init(void);
void baton_acquire(void);
void baton_release(void);
void baton_call_up(void);                /* Call it before a turn ends without baton_release. */
void baton_yield(void);                  /* let one waiting thread go first */
bool baton_may_yield(void);              /* that would not return at once */
bool baton_is_free(void);                /* so it is */
bool baton_wanted(void);                 /* does somebody wait for the baton that this thread holds? */
void baton_open(void);                   /* nobody waits any more: recording is over */

/* starving.c */
void starving_forked(void);
void baton_release_to_wait(const struct call *call); /* around a wait of the program: these two notice starvation */
void baton_acquire_after_wait(const struct call *call, long result);
long baton_wake(const struct call *call); /* makes a call for which futex_wakes is true */
void baton_note_starving(void);          /* This thread seems to wait for what another one does not let go. */
bool baton_has_seen_starving(void);      /* since this was last asked */
void baton_turn_point(void);             /* as baton_yield, but now and then a little later */

/* baton_trace.c */
void baton_wait_turn(void); /* until the stream says that this thread runs */
void baton_give_turn(uint32_t thread);
void baton_bequeath_turn(uint32_t thread); /* before shim_thread_exit gives it the turn */
void baton_turns_end(void);                /* No thread waits for its turn any more. */
extern volatile uint32_t baton_turn;

/* bells.c. `longest` is in ns, and 0 means no limit. */
bool word_wait(volatile uint32_t *word, uint32_t value, uint32_t bits, uint64_t longest); /* False: the time is over. */
void word_wake(volatile uint32_t *word, uint32_t bits);
uint32_t bell_listen(uint32_t number); /* Call this before the test of what bell_wait is to wait for. */
void bell_wait(uint32_t number, uint32_t heard, uint64_t longest);
void bell_ring(uint32_t number);
void bells_ring(void);

/* file_wait.c: file calls keep the baton unless they last */
bool file_wait_covers(const struct call *call);
long file_wait_call(struct call *call, bool is_interruptible); /* the kernel's answer; other records may have been written */
bool file_wait_take(void); /* for a thread that waits; true: it must release the baton in the holder's place */
void file_wait_forked(void);

/* overlay.c: mapped pages stay as they are while a write to them is stalled */
void overlay_begin(const struct call *write, uint64_t from, uint64_t to); /* offsets in its file */
void overlay_end(const struct call *write);
void overlays_end_at(uintptr_t at, size_t length);                 /* before that memory is mapped differently */
void overlays_end_in(uint32_t object, uint64_t from, uint64_t to); /* another call has changed those bytes */

/* preempt.c: for a thread with LONG_WAY_DETOUR */
void preempt_enter(bool keeps_detour);   /* the gate, where it may write a record */
void preempt_release(void);              /* Other threads are about to run. */
void preempt_leave(void);
void preempt_cancel(void);
void preempt_avoid(uintptr_t at);        /* That byte of code is about to change. */

/* interrupt.c: threads that make no call for a while */
void interrupt_ticks_begin(void);        /* live: this thread may have got siblings, or a signal handler */
void interrupt_tick(ucontext_t *frame);
void interrupt_end(void);                /* the thread ends, or leaves the gate for good */
void interrupt_forked(void);
void interrupt_send(uint32_t tid, int value); /* SIGURG to a thread of this process */
void interrupt_turn(ucontext_t *frame);  /* live: others wait for the baton */
void interrupt_late(void);               /* live: a signal came in the middle of a computation */
extern struct mailbox *simulated;        /* NULL: the kernel answers. simulated.c */
/* The thread leaves the gate. A signal that came after the gate had looked has started no clock: it does so here. */
IN_LINE void interrupt_leave(void)
{
    if (RARELY(self.long_way & LONG_WAY_DETOUR))
        preempt_leave();
    self.call = NULL;
    __atomic_signal_fence(__ATOMIC_SEQ_CST);
    self.depth--;
    __atomic_signal_fence(__ATOMIC_SEQ_CST);
    if (RARELY(self.pending & PENDING_SIGNAL) && !self.depth && !simulated)
        interrupt_late();
}
void interrupt_expect(void);             /* trace: this thread goes on with its program */
void interrupt_rings(ucontext_t *frame); /* of the two above: it is time to look */
static inline bool interrupt_steps_due(void) /* the program goes on instruction by instruction */
{
    return RARELY(self.step_goal) && !self.step_calls;
}
bool interrupt_stepped(ucontext_t *frame); /* one instruction of self.step_goal; false: not ours */
void interrupt_steps_end(ucontext_t *frame); /* a call came first */

/* breakpoint.c: trace */
bool breakpoint_set(uintptr_t at);
void breakpoint_set_for_hold(uintptr_t at);
void breakpoint_clear(void);
bool breakpoint_is_passed(ucontext_t *frame); /* the instruction below it has run: the trap was for that */
bool breakpoint_is_met(ucontext_t *frame);    /* the frame stands at the instruction then */
void breakpoint_pass(ucontext_t *frame);      /* go on, and stay */

/* threads.c */
long thread_clone(struct call *call);
long thread_exit(struct call *call);
/* shim_clone, for a child that shares this memory; born() calls thread_begun first. */
long thread_begin(unsigned long flags, uintptr_t stack, const struct call *call, struct birth *birth);
void thread_begun(const struct birth *birth);
void thread_arm(void);

/* futexes.c */
void futex_begin(const struct call *call);
bool futex_is_taken(const struct call *call); /* another thread has it */
bool futex_is_free(const struct call *call); /* the call takes a mutex that inherits priority, and has it at once */
bool futex_wakes(const struct call *call);
void futex_note(const struct call *call); /* after its record */
const uint32_t *futex_locked(const struct call *call); /* the mutex that inherits priority which it locks; NULL: none */
void robust_end(void);                    /* this thread ends */

/* process.c */
#define process_vfork_child ((self.long_way & LONG_WAY_VFORK) != 0)
long process_fork(struct call *call);            /* fork, vfork and every form of clone */
long process_clone3(struct call *call);
long process_exec(struct call *call);
long process_exit(struct call *call);            /* returns only where a vfork child of a replay ends */
enum spool_reason process_refuses(long directory, const char *path); /* see trace/program.h */

/* tracees.c: a recorded program traces another one */
extern bool tracee_asks;                         /* this process has called PTRACE_TRACEME, which is made when it matters */
extern volatile bool tracee_is_wanted;           /* a tracer waits for it to leave the gate */
bool tracer_begins(const struct call *call);     /* before a live ptrace(2); true: it is made later */
void tracer_forked(uint32_t pid, uint32_t number); /* a child that may not have reported yet */
void tracer_waited(const struct call *call, long result);

/* expected.c: what is missed if it does not report. 0: it could not be, or is not wanted */
uint32_t expected_announce(const char *path, char *const *argv, char *const *env, enum spool_reason reason);
void expected_await(uint32_t pid); /* until that process, if it is about to, has started its program; 0: nobody */
void expected_failed(uint32_t number);               /* execve(2) returned */
void expected_forget(void);                          /* in a forked child: the numbers are its parent's */
uint32_t expected_take(enum spool_state state);      /* that this process was announced by, now in this state; 0: none */
void expected_report(const char *program, uint32_t node, enum spool_reason reason); /* this process is unrecorded */

/* reach.c: files of the spool and of /proc, wherever the root directory and the mounts of the process are */
struct stat;
void reach_before(const struct call *call);
bool reach_hides(const struct call *call, long *result); /* a call that names one of the descriptors kept for that */
void reach_inherited(long descriptor);
long reach_kept(void);                                   /* the first of them; 0: none */
long reach_loader(void);                                 /* of the loader's file; -1: none */
const char *reach(const char *path, long *at);           /* for calls that take a directory and a path */
long reach_open(const char *path, long flags, long mode);
long reach_stat(const char *path, struct stat *st);
long reach_readlink(const char *path, char *to, size_t size);
long reach_enter(const char **path);                     /* for others; reach_leave gets the answer */
void reach_leave(long before);

/* installed.c */
bool installed_is_data(int fd, const struct stat *st); /* a large read-only file of an installed program */

/* handover.c */
void program_hand_over(const char *path, const uint8_t *build_id, size_t length, uint64_t stamp);
uint64_t library_stamp(const char *path); /* see trace/handed.h; 0: there is no such file */
void fault_hand_over(uintptr_t address); /* of an access that is about to end the process */
void library_hand_over(const char *path, const uint8_t *build_id, size_t length); /* if it is younger than the run */

/* environment.c: of a program that is about to be executed, with what the shim needs put back where it was dropped; without the shim
 * where that would break the program */
char *const *environment_next(char *const *env, bool by_loader);
const char *environment_find(char *const *env, const char *name);

long ask_kernel(long nr, long a, long b, long c, long d); /* how trace/program.c asks it */

/* program.c: what a process is about to become */
const char *program_loader(void);                 /* path of the loader */
long program_execute(bool by_loader, long directory, const char *path, long flags, char *const *argv, char *const *env);

/* signals.c */
struct kernel_sigaction { void *handler; unsigned long flags; void *restorer; uint64_t mask; };
extern struct kernel_sigaction signal_actions[65];
void signals_init(uint64_t ignored, uint64_t blocked);
bool signals_answer(const struct call *call, long *result); /* of those that are held back here */
void signals_before_exec(void);
uint64_t signals_ignored(void);
void signals_give(ucontext_t *frame);    /* the recording is over for this process */
void signals_exec_failed(void);
void signals_install(void);              /* the shim's own handlers */
void signals_follow(void);               /* those that a replay did not tell the kernel of */
long signals_action(struct call *call);
long signals_mask(struct call *call);
long signals_stack(struct call *call);
long signals_return(struct call *call);
bool signals_restartable(void);          /* does the waiting signal's handler ask for SA_RESTART? */
void signals_deliver(ucontext_t *frame, int where);
void signals_deliver_now(const siginfo_t *info, ucontext_t *frame); /* one that the shim makes */
bool signals_have_handler(void);         /* for any signal that is no fault */
bool signals_are_heard(int signo);       /* there is a handler, and it is not blocked */
void signals_fault(int signo, siginfo_t *info, void *context); /* the handler of faults, for SIGSYS that is no call */
void signals_deliver_before(struct call *call);
void signals_sending(const struct call *call); /* live: tgkill(2) */
bool signals_are_held_back(uint64_t mask);     /* Is this a mask that the shim sets? Only signals up to 31 count. */

/* recipient.c */
bool recipient_pass_on(const siginfo_t *info); /* false: it is for this thread, not for the main one */
void recipient_forks(void);                    /* this thread does */
void recipient_restore(siginfo_t *info);       /* as it was sent, where another thread has passed it on */
#define SPOOL_LATE 0x44524433   /* of the one that a thread sends itself, see interrupt.c */
#define SPOOL_TICK 0x44524439   /* of the timer that finds a thread computing while nobody waits */
#define SPOOL_TRACED 0x44524435 /* of the one that a process gets before another one begins to trace it */
#define SPOOL_TURN 0x44524434   /* of the one that who waits for the baton sends who has it */

/* memory.c */
long memory_call(struct call *call);
bool memory_maps_file(const struct call *call);
size_t memory_mapping_length(const struct call *call, long result);
static inline size_t memory_pages(size_t length) /* what is mapped, are whole pages */
{
    return (length + 4095) & ~4095ul;
}
void memory_mapped_apply(uint8_t *fields);
long memory_place(const struct call *call);                    /* for real; the places are chosen here or by the kernel */
size_t elf_build_id(const uint8_t *base, size_t size, const uint8_t **id);
bool elf_is_go(const uint8_t *base, size_t size);

/* users.c: before a live call that changes the user */
void user_admit(const struct call *call);

/* rings.c: io_setup and io_destroy have worked, wherever the answer came from */
void ring_made(const struct call *call);
void ring_gone(const struct call *call);
static inline void ring_note(const struct call *call, long result)
{
    if (!result && call->nr == SYS_io_setup)
        ring_made(call);
    else if (!result && call->nr == SYS_io_destroy)
        ring_gone(call);
}
/* maps.c */
struct map_line {
    uintptr_t from, to;
    int protection;
    bool is_shared;
    uint64_t offset, inode;
    const char *name; /* "" where nothing is named */
};
#define MAPS_TEXT 8192 /* a line can have a path of 4096 bytes */
void maps_each(void (*take)(const struct map_line *, void *), void *context);
void maps_read(long fd, char text[MAPS_TEXT], void (*take)(const struct map_line *, void *), void *context); /* of any process; closes `fd` */

/* mapped.c: what the program has mapped of files and of shared memory, as it is recorded */
struct mapping {
    uint64_t device, inode;
    uint32_t object; /* numbered from 1 */
    uint32_t common; /* common.c; 0: private, or no room */
    uintptr_t at;
    size_t length;
    uint64_t offset;
    uint32_t known;   /* common.c: what a replay has of it, by common_clock */
    uint32_t changes; /* of its users, when it was last looked at */
    bool is_told;     /* there is a TRACE_COMMON */
    bool is_lost;     /* and one that says that not all is told */
    bool is_looked_at;
    bool is_writable;
};
#define MAPPED_FIRST 1024 /* mappings or objects that need no further memory */
#define MAPPED_MOST 65536 /* Linux allows a process fewer mappings, unless vm.max_map_count was raised. */
/* Copies a full table of MAPPED_FIRST rows to this place, which then has room for MAPPED_MOST. NULL: no memory. */
void *table_enlarge(const void *table, size_t row_size, uintptr_t place);
extern struct mapping *mapping_table;
extern unsigned mapping_count;
void mapped_writer_add(uint64_t device, uint64_t inode);       /* of this file, without mapping it */
void mapped_content_note(uint32_t object, uint64_t offset, const void *data, size_t length);
uint32_t mapped_object_of(int fd);                             /* 0: its file is not mapped */
bool mapped_is_zero(const uint8_t *data, size_t length);
struct mapped_object {                                         /* what stands behind the outputs of a mapping, see trace/record.h */
    bool is_there;
    bool is_apart;                                             /* what it shows is not in the record of the call */
    bool is_sparse;
    uint32_t number;
    int64_t size;
    int flags;
};
struct mapped_object mapped_note(const struct call *call, long result, int fd); /* a mapping that worked; `fd` is the kernel's */
void mapped_contents(const struct call *call, long result, const struct mapped_object *object); /* after its record */
const struct mapping *mapped_segment(uintptr_t at);            /* the System V segment that is mapped there, or NULL */
void mapped_moved(const struct call *call, long result);       /* munmap, mremap, shmdt; and mmap over something */
bool mapped_may_be(int fd); /* false: a write to it is known to be nothing for mapped_changed. Not in a child of vfork */
void mapped_changed(const struct call *call, long result);     /* after the record of any other call */

/* common.c: memory that several recorded processes have mapped at the same time */
extern bool common_any;                                        /* else there is nothing to do */
void common_mapped(struct mapping *m);
void common_unmapped(const struct mapping *m);
void common_users(int change, uint32_t process);               /* one more, or less, that has all that this one has */
void common_forks(uint32_t child);
bool common_may_be(int fd);
void common_written(int fd, uint64_t from, uint64_t length);   /* by a call, to a file that others may have mapped */
void common_leave(void);                                       /* around a wait */
void common_leave_to(const struct call *call);                 /* which is this call */
void common_enter(void);
void common_turn(bool gives_way);                              /* before a call; of one that only looks, others go first */
void common_look(void);                                        /* after the record of a call: what others have written */
static inline void common_go_on(void)                          /* where a thread goes on without a call */
{
    if (!common_any)
        return;
    common_enter();
    common_look();
}

/* common_pages.c: what has changed there */
uint32_t pages_clock(void);
void pages_publish(const struct mapping *m, bool all);         /* what this process has written, or anybody */
void pages_publish_file(uint32_t common, int fd, uint64_t from, uint64_t length);
void pages_tell(uint32_t since);                               /* what is newer than this goes into the record */

/* objects.c: the same in a replay: one copy of each */
struct object_next {
    int fd; /* -1: memory without a file that nobody else has */
    int64_t size;
    bool is_anonymous, is_writable;
};
struct object_next object_take(uint8_t *fields, uint64_t from, uint64_t length); /* up to `length` bytes are told anew */
void object_change(uint8_t *fields, const struct call *write); /* of TRACE_CONTENT; the call just before it, or NULL */
bool object_write(int fd, const uint8_t *data, size_t length, uint64_t offset);
long object_map(const struct object_next *object, uintptr_t at, size_t length, int protection, int flags, uint64_t offset);
void object_detach(uintptr_t at);                              /* shmdt(2) */
/* A child has copies of its own: whoever forks waits for them. */
struct object_fork {
    int pipe[2];
};
void objects_fork(struct object_fork *fork);
void objects_forked(struct object_fork *fork, bool is_child);

/* descriptors.c */
bool descriptor_blocks(int fd);
void descriptors_made(long fd);              /* one that is new */
void descriptors_shared(void);               /* another process has those that this one has */
void descriptors_note(const struct call *call, long result);
void descriptors_connecting(const struct call *call, int change); /* around a connect */
long faults_refuse(const struct call *call); /* 0, or -errno of a call that a cut forbids */
void faults_apply(void);                     /* break what has been cut since the last look */
bool faults_separate(uint32_t peer);         /* nothing passes from this node to that one */

/* datagrams.c */
bool socket_is_datagram(int fd);
void datagrams_own(int fd); /* The socket has got its address. Unix streams have an owner too. */
uint32_t unix_address_owner(const void *address, uint32_t length); /* 0: no node has it */
bool datagrams_drop(const struct call *call, long *result); /* false: the call is still to be made */

/* vdso.c */
uintptr_t vdso_copy(uintptr_t real, void *to); /* 0: none */
bool vdso_call(const struct call *call, long *result); /* a clock read that came as a call */
int vdso_clock(int clock, struct timespec *ts); /* the real one */
uint64_t vdso_coarse_now(void);                 /* CLOCK_MONOTONIC_COARSE in ns: a few instructions */
extern bool tsc_trapped;

/* arch/: what only one kind of processor has */
void thread_self_set(const void *slot);        /* of the calling thread; NULL: it is nobody's */
long processor_call(const struct call *call);  /* arch_prctl(2) */

/* arch/: the counter that programs read by an instruction */
const char *chance_unseen(void); /* who may ask the processor for random numbers: a replay finds others. NULL: nobody */
void tsc_arm(void);
bool tsc_handle(ucontext_t *frame);
long tsc_set(int mode); /* what the program asks for with PR_SET_TSC, in both worlds */
long tsc_get(int *mode);

/* arch/: what programs learn from cpuid. The table is set before cpuid_arm. */
extern struct cpuid_table cpuid_answers;
#ifdef __x86_64__
void cpuid_arm(void); /* for the program and its interpreter */
void cpuid_library_mapped(const char *path, const struct call *call, long at);
bool cpuid_handle(ucontext_t *frame); /* false: the fault has another cause */
void cpuid_disarm(void);
void tsc_library_mapped(const char *path, uint8_t *code, const uint8_t *end);
void tsc_disarm(void); /* restores the libraries, and ends the trap */
#else
#define cpuid_arm() ((void)0)
#define cpuid_library_mapped(path, call, at) ((void)0)
#define cpuid_handle(frame) false
#endif

/* seccomp.c */
extern bool seccomp_chosen;                    /* instead of Syscall User Dispatch */
long seccomp_arm(void);                        /* 0 or -errno */
void seccomp_probe_answer(void);
#define SHIM_TRAP_PROBE 0x44524403
#define SHIM_TRAP_STEP 0x44524404

#ifndef SYS_SECCOMP
#define SYS_SECCOMP 1 /* si_code of a SIGSYS: sigaction(2) */
#endif

/* again.c */
void call_again(const struct call *call, long result); /* trace: what it did to this process */
long memory_written_by_number(struct call *call);      /* process_vm_writev(2) */

/* arch/: protection keys of memory */
extern bool keys_are_used;
void keys_enter(const ucontext_t *frame);      /* a call has trapped: its rights are those of the program */
long keys_call(struct call *call);             /* pkey_alloc, pkey_free */

/* sandbox.c: those that the program builds for itself */
extern bool sandbox_is_there;
bool sandbox_answers(const struct call *call, long *result); /* a call that sets one up */
void sandbox_entered(const struct call *call, long result);  /* in both worlds */
uint32_t sandbox_kind(void);                   /* enum spool_sandbox */
void sandbox_inherited(uint32_t kind);
bool sandbox_makes_wait(void);                 /* any call may wait for an answer */
extern bool sandbox_traps;                     /* its filter may: a handler of SIGSYS finds the call in the frame of its trap, and
                                                  puts its result there. So each call must come as a trap */
void sandbox_enforces(const struct call *call); /* strict mode; does not return where it forbids the call */
bool sandbox_is_asked(long nr); /* of sandbox_refuses */
long sandbox_refuses(const struct call *call);
bool sandbox_trapped(const siginfo_t *info, ucontext_t *frame);
void sandbox_ends(void);
void sandbox_tells(const struct call *call, ucontext_t *frame);

/* events.c: named events that a program or its libraries tell of */
bool event_call(const struct call *call, long *result);
void event_mark(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length);
/* The same, where nothing but its record is to be made, and the stream has room for EVENT_MARK_MOST bytes. */
#define EVENT_MARK_MOST 2048
void event_mark_write(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length);
void event_draw(const char *source, int64_t value);
void event_timer(const void *callback, uint64_t timeout, uint64_t repeat); /* ms */

/* simulated.c: the live world with the simulator in the place of the kernel */
extern uint32_t simulated_parent;            /* the process that executed the program; 0: none */
extern uint32_t simulated_outputs;           /* where descriptors led when the program began */
bool simulated_open(void);
void simulated_attach(void);
void simulated_follow(void);                 /* a thread of a process that was replayed so far finds its place */
void simulated_begin(uint32_t mail, bool process);
void simulated_leave(uint32_t *word) __attribute__((noreturn));
long simulated_call(const struct call *call);
long simulated_call_with(const struct call *call, const long arg[6]); /* with other arguments than the program's */
long simulated_open_for_linker(const struct call *call); /* MAIL_LINK */
long simulated_ask(int64_t nr, long a, long b, long c); /* enum mail_ask */
void simulated_turn(void); /* records the switch to this thread, if another one ran last */
long simulated_exec(long directory, const char *path, long flags, char *const *argv, char *const *env);
uint32_t simulated_number(void);
void simulated_number_set(uint32_t number);
const char *simulated_text(void);
bool simulated_signals(ucontext_t *frame);
void simulated_where(const ucontext_t *frame); /* does not return */
void simulated_dispositions(void);
void simulated_allocation(const struct call *call, long result); /* after a call that changes the address space */
extern uint64_t simulated_clock_lead; /* ns that are added to the next monotonic reading: schedule_sleep.is_timer */
int simulated_clock(int clock, struct timespec *ts);
struct lease *simulated_lease(void);         /* NULL: this thread has none */

/* lease.c */
bool lease_answers(const struct call *call, long *result); /* the simulator need not be asked */

long program_call(long nr, long a, long b, long c, long d);
long program_socket_option(int fd, int name, void *value, uint32_t *length);
long program_read(int fd, void *buffer, size_t size, uint64_t offset); /* pread(2) into a buffer that all threads use */

/* linker_file.c */
bool linker_file_answer(const struct call *call, long *result);
int linker_file_host(int number); /* the kernel's descriptor of the file that ld.so has open as this one; -1: it is another */
extern unsigned linker_files;     /* that were open so far: it is the same one as long as this is */
void linker_file_leave(void);     /* the simulator has it open from now on */

/* room.c */
bool room_take(const void *at, size_t bytes); /* of stream.run; false: the spool is full, and nobody may look there */
bool recorder_lives(void);                    /* also if it is stopped or slow: stream.c */
uint32_t room_claim_process(void);            /* a process number of the run; 0: no more */

/* start.c */
void start_program(char **argv, char **envp);   /* before its first instruction, or as the first constructor */
uint64_t auxiliary_get(uint64_t type);
extern char *const *shim_environment;
extern unsigned shim_slow; /* enum slow_path */
const char *environment_get(const char *name);  /* at the start only: the program may change its environment */
const char *environment_kept(const char *name); /* of what the shim needs: as it was at the start */
uint32_t start_claim_node(const char *name);    /* 0: unnamed, or no more */
uint64_t start_pid_namespace(void);
uint32_t start_node_of(uint32_t pid); /* 0: that process belongs to no node */
void start_pid_namespace_inherited(uint64_t inode); /* from the program that this process was; 0: not known */
void start_child(void);                             /* first of all, in each new process */
bool start_is_wanted(const char *program, const char *node); /* --only */
uint64_t start_real_now(void); /* CLOCK_MONOTONIC of this machine, in a simulated world too */
void start_slot_init(struct spool_process *slot, uint32_t parent);
void start_obey_kill(struct spool_process *slot, uint32_t parent); /* once the slot shows this process: enum spool_kill */
bool start_follow(void);                        /* the spool of the world that the process goes on in */
bool start_linked(const uint8_t *records, size_t bytes); /* what ld.so has done is complete: START. False: no room */
bool start_forked_live(uint32_t number, uint32_t parent);
bool start_forked_trace(uint32_t number);

#pragma GCC visibility pop

#endif
