/* What the files of this library share: start.c says what it is. Everything here runs inside somebody else's process:
 * no allocation, no libc call on the way to the kernel, no assumption about the program's memory.
 *
 * Nothing here follows what src/injected/shim learns. The table of calls, the numbers and sizes below and the order in
 * which threads take turns are those of the recordings, and stay. */
#ifndef DRD_COMPAT_SHIM_H
#define DRD_COMPAT_SHIM_H

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>

#include "compat/arch/arch.h"
#include "compat/calls.h"
#include "trace/mailbox.h"
#include "trace/msgpack.h"
#include "trace/record.h"
#include "trace/spool.h"

/* Fixed addresses, far from where the kernel puts anything: as they were recorded, since programs may have seen them.
 */
#define STREAM_BASE ((uint8_t *)0x100000000000)
#define RUN_BASE ((void *)0x0f0000000000)
#define VDSO_BASE ((uint8_t *)0x0e0000000000)
#define MAILBOX_BASE ((void *)0x0d0000000000)
#define REPLAY_BASE ((void *)(STREAM_BASE - REPLAY_HEADER))

/* What is large lies here, and not in the library: it must need no more room than the shim did (replay/compat.c). */
#define BIRTHS 1024 /* threads that have been created and have not run yet */
#define WORDS_MOST 8192
struct tables {
    struct birth births[BIRTHS];
    uint8_t frames[64 << 10], block[64 << 10];
    char *word[WORDS_MOST + 8], *loader_word[WORDS_MOST + 8], *environment[WORDS_MOST + 8];
};
#define tables ((struct tables *)0x0c0000000000)

/* Where the answer to an intercepted call comes from. */
enum world {
    WORLD_OFF,   /* no replay has begun: every call goes straight to the kernel */
    WORLD_TRACE, /* the stream answers; what the program sends and writes is compared with it */
    WORLD_LIVE,  /* behind its end (follow.c): the simulator answers, and the answer is recorded */
};
extern enum world shim_world;

/* What a thread needs to know about itself. Zeroed with its thread-local storage, whose size moves that of the program:
 * it must be what it was. */
struct thread {
    uint32_t number;
    bool armed; /* its calls are intercepted */
    uint32_t unused[2];
    volatile uint64_t pending; /* PENDING_SIGNAL: `signal` waits for delivery */
    siginfo_t signal;
    uint64_t mask;       /* the thread's signal mask while everything is held back for `signal` */
    uint32_t *clear_tid; /* zeroed and woken at the end of this thread, as the kernel would */
    uint32_t tid;        /* as the program knows it */
    uint64_t blocked;    /* signals the program believes blocked that the shim keeps open */
    bool unused_too;
    uint64_t mask_now; /* simulated: the kernel's signal mask of this thread, where mask_known */
    bool mask_known;
    uint32_t mail, home; /* simulated: where it asks, and where the first thread of its process does */
    int unused_at_last;
    bool followed; /* has gone on from a recorded stream into the simulated world */
};
_Static_assert(sizeof(struct thread) == 0xe0, "the thread-local storage of the recorded shim");
extern __thread struct thread self;
#define PENDING_SIGNAL 1ull

/* One intercepted call. */
struct call {
    long nr;
    long arg[6];
    ucontext_t *frame;            /* of the trap; NULL when it came through a preloaded function */
    const struct call_info *info; /* NULL: unknown */
    uint32_t capacity;            /* of the sockaddr buffer, before the kernel overwrote it */
    bool entered;                 /* its inputs are already in the stream (TRACE_ENTER) */
    bool restored;                /* the frame now belongs to another place of the program: leave its registers */
};

/* gate.c */
long gate_call(struct call *call);
long gate_enter(long nr, long a, long b, long c, long d, long e, long f); /* from preloaded functions */
void gate_trap(int signo, siginfo_t *info, void *context);                /* the SIGSYS handler */
void gate_end_clock(void);                                                /* a clock read is over: signals */

/* raw.c: system calls that nobody sees, and memory functions for the compiler */
#define RAW(...) RAW_(__VA_ARGS__, 0, 0, 0, 0, 0, 0)
#define RAW_(nr, a, b, c, d, e, f, ...)                                                                                \
    shim_syscall((long)(nr), (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
void *memcpy(void *to, const void *from, size_t n);
void *memset(void *to, int byte, size_t n);
void *memmove(void *to, const void *from, size_t n);
int memcmp(const void *a, const void *b, size_t n);
size_t strlen(const char *s);
bool text_equal(const char *a, const char *b);
bool text_starts(const char *text, const char *prefix);
const char *text_base_name(const char *path);
void text_copy(char *to, size_t size, const char *from);
char *text_append(char *at, char *end, const char *from);
char *text_append_int(char *at, char *end, int64_t value);
char *text_append_hex(char *at, char *end, uint64_t value, int digits);
void thread_kill(int signo); /* a signal to this very thread */

/* stream.c: the records of this process, in a line of memory */
struct stream {
    uint8_t *at;     /* live: end of the last whole record; trace: next record */
    uint8_t *limit;  /* live: mapped up to here; trace: end of the stream */
    uint8_t *mapped; /* live: start of what is mapped */
    uint64_t events; /* records so far */
    uint64_t clock;  /* last CLOCK_MONOTONIC value handed to the program */
    uint64_t time;   /* last TRACE_TIME stamp */
    uint32_t thread; /* the thread the last record belongs to */
    struct spool_run *run;
    struct spool_process *slot;
    struct replay_file *file;
    uint32_t process;
};
extern struct stream stream;
void stream_follow_on(uint64_t stamp); /* behind what was replayed, which is in the spool already */
void stream_live_open(uint32_t process);
bool stream_trace_open(int fd); /* the replay file behind this descriptor */
void stream_grow(size_t bytes);
static inline void stream_reserve(size_t bytes)
{
    if (stream.at + bytes > stream.limit)
        stream_grow(bytes);
}
void stream_publish(uint8_t *end);                           /* one more whole record, up to `end` */
void stream_stamp(void);                                     /* TRACE_TIME, if a while has passed */
void stream_put(enum trace_code code, unsigned fields, ...); /* a record [code, fields...] of integers */
uint8_t *stream_event(enum trace_code code, unsigned fields, size_t data_bytes);
uint8_t *put_text(uint8_t *p, const char *text);
uint8_t *put_bytes(uint8_t *p, const void *data, size_t length);

/* trace.c: the stream as the answer */
long trace_call(struct call *call);
int trace_peek(void);                 /* code of the next record of this thread; gives the turn to others first */
uint8_t *trace_take(int code);        /* that record must be [code, ...]: its first field */
void trace_done(uint8_t *end);        /* the record ends here */
uint32_t trace_next_thread(void);     /* whose turn it is when this thread has ended */
bool trace_signal_follows(int where); /* was a signal delivered right here? See TRACE_SIGNAL */
#define TRACE_PEEK_CLOCK 0x7fff0001
#define TRACE_PEEK_LIVE 0x7fff0002 /* the stream has ended, the process goes on: see follow.c */
bool trace_goes_on(void);          /* is there a next record? Else the world is the simulated one now */
void drd_stop_here(void);          /* where a debugger has its breakpoint */
void trace_debugger(int state);    /* say how it stands (enum replay_state), and let a debugger look */
/* The program does something else, and the replay ends here; another build may be told to go on. */
void trace_differs(int code, unsigned argument, const char *what, const char *expected, const char *got);
void trace_diverged(int code, unsigned argument, const char *what, const char *expected, const char *got)
    __attribute__((noreturn));
void trace_finish(int status) __attribute__((noreturn));
void trace_failed(const char *what, uint64_t expected, uint64_t got) __attribute__((noreturn));
void trace_path(char *out, size_t size, uint32_t process, const char *suffix); /* of a file of the replay's directory */
int64_t trace_int(uint8_t **p);
const uint8_t *trace_blob(uint8_t **p, size_t *length); /* str or bin; NULL for nil */

/* echo.c: what the node prints, for the eyes of whoever replays it */
void echo_call(const struct call *call, long result);
void echo_break(void); /* what follows is no part of a line that was begun */

/* departure.c: another build of the program */
bool departure_watches(void);
void departure_call(const struct call *call);        /* that is compared from here on; NULL: done */
uint8_t *departure_event(int code, unsigned fields); /* the beginning of an event's record: its first field */
void departure_compare(int code, uint8_t *end, const char *what);
void departure_write(void);
void departure_wait(void); /* returns where that is found to be no departure */

/* addresses.c: those that another build hands to itself */
bool addresses_same(const struct call *call, const uint8_t *recorded, const uint8_t *here, size_t length);
struct io_event;
void addresses_completed(struct io_event *event, long count);  /* of io_getevents */
void addresses_answered(const struct call *call, long result); /* what it got back may hold recorded ones */

/* follow.c: from the end of a recorded stream into the simulated world */
bool follow_wanted(void);
void follow_begin(void);  /* the first thread that came to the end */
void follow_thread(void); /* each thread, before it does anything there */

/* live.c */
long live_call(struct call *call);
long live_answer(struct call *call);
void live_note(const struct call *call, long result); /* the record of a call made elsewhere */

/* arguments.c */
size_t inputs_size(const struct call *call); /* upper bound of what inputs_write writes */
uint8_t *inputs_write(const struct call *call, uint8_t *p, size_t limit, bool data);
void inputs_each(const struct call *call, void (*take)(void *, const void *, size_t),
                 void *context);              /* of data, without paths */
size_t inputs_bytes(const struct call *call); /* of data, without paths */
struct call_shape {
    bool known;
    bool data, path;         /* among the inputs */
    uint8_t inputs, outputs; /* elements in the record */
};
const struct call_shape *call_shape(const struct call_info *info);
size_t outputs_size(const struct call *call, long result);
uint8_t *outputs_write(const struct call *call, long result, uint8_t *p);
bool outputs_after_interruption(const struct call *call, long result);
void outputs_apply(const struct call *call, long result, uint8_t **p);
void inputs_compare(const struct call *call,
                    uint8_t **p); /* diverges if the program gives other ones than the record */
/* More data than this is written down after the call, and only as much as the kernel took. */
#define INPUT_LARGE 65536

/* turns.c */
extern volatile uint32_t turn_now;
void turns_init(void);
void turn_wait(void); /* until the stream says that this thread runs */
void turn_give(uint32_t thread);
void turns_end(void); /* nobody waits any more */

/* threads.c */
extern uint32_t thread_count;
long thread_clone(struct call *call);
long thread_exit(struct call *call);
void thread_arm(void);

/* process.c */
extern bool process_vfork_child;
long process_fork(struct call *call); /* fork, vfork and every form of clone */
long process_exec(struct call *call);
long process_exit(struct call *call); /* returns only where a vfork child of a replay ends */

/* signals.c */
struct kernel_sigaction {
    void *handler;
    unsigned long flags;
    void *restorer;
    uint64_t mask;
};
extern struct kernel_sigaction signal_actions[65];
void signals_init(uint64_t ignored);
void signals_install(bool go); /* the library's own handlers */
long signals_action(struct call *call);
long signals_mask(struct call *call);
long signals_stack(struct call *call);
bool signals_restartable(void); /* does the waiting signal's handler ask for SA_RESTART? */
void signals_deliver(ucontext_t *frame, int where);
void signals_deliver_to(const struct call *call, int where); /* without a frame: makes one first */
#define SHIM_TRAP_DELIVER 0x44524401
#define SHIM_TRAP_DELIVER_BEFORE 0x44524402

/* memory.c */
long memory_call(struct call *call);
bool memory_maps_file(const struct call *call);
size_t memory_mapping_length(const struct call *call, long result);
void memory_file_written(const struct call *call, long result); /* TRACE_MAPPED where it shows */
void memory_mapped_apply(uint8_t *fields);
void memory_image_note(const char *path, const void *base, size_t size);
size_t elf_build_id(const uint8_t *base, size_t size, const uint8_t **id);
bool elf_is_go(const uint8_t *base, size_t size);

/* connections.c */
void connections_note(const struct call *call, long result);

/* vdso.c */
void vdso_take(void);
int vdso_clock(int clock, struct timespec *ts); /* the real one */
extern bool tsc_trapped;

/* tsc.c */
void tsc_arm(void);
bool tsc_handle(ucontext_t *frame);

/* seccomp.c */
extern bool seccomp_chosen; /* instead of Syscall User Dispatch */
long seccomp_arm(void);     /* 0 or -errno */
void seccomp_probe_answer(void);
#define SHIM_TRAP_PROBE 0x44524403

/* simulated.c: the live world with the simulator in the place of the kernel */
extern struct mailbox *simulated; /* NULL: the kernel answers */
bool simulated_open(void);
void simulated_follow(void); /* a thread of a process that was replayed so far finds its place */
void simulated_begin(uint32_t mail, bool process);
void simulated_leave(uint32_t *word) __attribute__((noreturn));
long simulated_call(const struct call *call);
long simulated_ask(int64_t nr, long a, long b, long c); /* enum mail_ask */
long simulated_exec(long directory, const char *path, long flags, char *const *argv, char *const *env);
uint32_t simulated_number(void);
void simulated_number_set(uint32_t number);
const char *simulated_text(void);
bool simulated_signals(ucontext_t *frame);
void simulated_where(const ucontext_t *frame); /* does not return */
void simulated_dispositions(void);
int simulated_clock(int clock, struct timespec *ts);
long program_call(long nr, long a, long b, long c, long d);

/* start.c */
uint64_t auxiliary_get(uint64_t type);
bool start_follow(void);            /* the world that the process goes on in */
uint32_t start_claim_process(void); /* a process number of the run; 0: no more */
void start_forked_live(uint32_t number, uint32_t parent);
void start_forked_trace(void);

#endif
