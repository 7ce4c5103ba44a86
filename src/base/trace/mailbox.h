/* The simulated world as its processes see it: shared memory in which each thread asks the simulator for the answer to a
 * system call, and waits for its turn. One thread of the whole world runs at a time, so nothing here needs a lock: a word
 * of `state` says whose move it is, the thread's or the simulator's.
 *
 * What is small of the arguments' memory goes with question and answer; the rest the simulator reads and writes in the asking
 * process itself (process_vm_readv(2)). What the call did is then recorded by the shim exactly as in the live world. */
#ifndef DRD_TRACE_MAILBOX_H
#define DRD_TRACE_MAILBOX_H

#include <stddef.h>
#include <stdint.h>

#include "trace/lease.h"
#include "trace/sizes.h"
#include "trace/spin.h"

#define MAILBOX_MAGIC 0x444c524f57445244ull /* "DRDWORLD" little endian */
#define MAILBOX_ABI 5u
#define MAILBOX_CALL_COST 1500 /* ns of the world that a call takes */
#define MAILBOX_CLOCKS 16
#define MAILBOX_THREADS 4096
#define MAILBOX_PATH 4096
#define MAILBOX_PIECES 24
/* Of a thread, numbered as DWARF does (System V ABI for x86-64, figure 3.36), the program counter behind them. */
#ifdef __aarch64__
#define MAILBOX_REGISTERS 33
#else
#define MAILBOX_REGISTERS 17
#endif

/* The descriptor under which every process of the world has the spool's directory: a name that is the same in each run. */
#define MAILBOX_SPOOL_FD 1001
#define MAILBOX_SPOOL_DIR "/proc/self/fd/1001"

enum mail_state {
    MAIL_FREE = 0,
    MAIL_EXPECTED = 1, /* a program is about to start in process `pid` and will ask here first */
    MAIL_RUNS = 2,     /* the thread has its answer and runs */
    MAIL_ASKS = 3,     /* the simulator is to answer */
};

/* An answer that no call gives: the call is about to wait for a stalled disk. The thread records that, and asks again.
 * One call may meet several stalls. */
#define MAIL_STALLED (-4095)

/* Beside system calls (numbers from 0 up) a thread asks: */
enum mail_ask {
    MAIL_ATTACH = -1,      /* a program has started, its first thread is here; `text`: the name of its node. Answer: its process id,
                              and in `text` the 16 bytes of AT_RANDOM; `number`: "outputs" of TRACE_START; `stream`: of who executed it */
    MAIL_BORN = -2,        /* a thread or a forked process has begun to run */
    MAIL_FORK = -3,        /* arg: flags of clone(2). Answer: process id; `number`: where the child asks, from its first moment on */
    MAIL_VFORK = -4,       /* as MAIL_FORK, the child asks here until MAIL_VFORKED */
    MAIL_VFORKED = -5,     /* the parent goes on. Answer: the child's process id; arg 0: -errno if there was none; 1: its real id */
    MAIL_CLONE = -6,       /* a new thread. Answer: its thread id; `number`: where it asks */
    MAIL_EXEC = -7,        /* arg: descriptor of a directory, path, flags, arguments, environment; `number`: the real process id. Answer: 0 and in `text` the
                              file to execute, or -errno */
    MAIL_EXEC_FAILED = -8, /* arg 0: -errno */
    MAIL_EXIT = -9,        /* arg 0: status. The process is gone when the answer comes */
    MAIL_THREAD_EXIT = -10, /* arg 0: address of the word that is cleared, 0 none. No answer: nobody waits for one */
    MAIL_MAP = -11,        /* arg 0: descriptor, 1: whether writes go to the file. Answer: 0 and in `text` the file of the host to map, or 1: its content must be read, and `text` names the copy; `number`: whether
                              the descriptor is open for writing */
    MAIL_DEAD = -12,       /* answer only: the world has ended */
    MAIL_SIGNALS = -14,    /* signals that waited may be let through now: they come with the answer */
    MAIL_SEGMENT = -15,    /* arg 0: a System V segment to map. Answer: its length, and in `text` the file of the host to map */
    MAIL_LINK = -16,       /* the arguments of an openat by ld.so. Answer: as that call's. `number` 1: it is a file of the host that nobody
                              changed, struct mail_link stands in `text`, and the descriptor was not opened */
    MAIL_HOLD = -17,       /* arg 0: ns to stand still; arg 1: it waits in a loop, and a signal ends the wait. Answer 1: nothing
                              can end that loop. arg 2: a probe has found the loop; arg 3: the program is not Go */
    MAIL_UNBORN = -18,     /* The kernel refused what MAIL_FORK or MAIL_CLONE announced. arg 0: their answer; 1: -errno */
    MAIL_ALLOCATED = -19,  /* The process has allocated `report_every` more bytes. This takes no time and ends no turn. */
    MAIL_REFUSED = -13,    /* arg 0: system call that DRD does not let programs make, io_uring_setup(2) for one. No word about it */
};

/* Memory of the process that goes with a question or an answer in `text`: a look into another process costs a system call each. */
struct mail_piece {
    uint64_t at;     /* address in the process */
    uint32_t size, where; /* in `text` */
};

struct mail {
    uint32_t state;   /* enum mail_state; a futex that both sides wait on */
    uint32_t pid;     /* real process id */
    int64_t nr;       /* system call, or enum mail_ask */
    int64_t arg[6];
    int64_t result;
    uint64_t blocked; /* the thread's signal mask as the call found it */
    uint32_t number;
    int32_t signal;   /* with the answer: this signal is to be delivered, `info` tells of it; 0 none */
    uint64_t event;   /* number that the record of this call gets in its stream, and */
    uint32_t stream;  /* the process number of that stream; 0: it has none yet */
    uint32_t filled;  /* bytes of `text`, in a system call: */
    uint32_t given;   /* pieces that the thread gave: what is there now, and behind them, */
    uint32_t pieces;  /* up to this number, those of the simulator: what the thread is to put there */
    struct mail_piece piece[MAILBOX_PIECES];
    uint32_t child;   /* real process id of the child of a vfork, which asks here meanwhile; 0 none */
    uint8_t info[128];
    char text[MAILBOX_PATH];
};

/* sendfile(2) has two more arguments here: the address of this struct, and a ticket. The simulator fills the struct if the
 * bytes go to a socket. */
struct mail_sent {
    uint64_t ticket;
    uint8_t data[65536]; /* One call moves at most this much. */
};

struct mail_link {
    uint8_t is[STAT_BYTES]; /* struct stat */
    char host[MAILBOX_PATH - STAT_BYTES];
};

/* What the simulator must know of a process to decide what a signal does, set by the process in rt_sigaction; and what its time of day
 * is off by, set by the simulator. */
struct mail_process {
    uint64_t caught, ignored; /* signal sets, bit n-1 is signal n */
    uint64_t pending;         /* set by the simulator: signals that wait for one of its threads */
    int64_t realtime; /* ns */
};

/* A look at the time of day that is to give another answer. Looks ask nobody. */
struct mail_clock {
    uint64_t event;   /* number that its record gets, and */
    uint32_t stream;  /* the process number of that stream */
    uint32_t met;     /* set by the process */
    int64_t value;    /* ns since 1970 */
};

struct mailbox {
    uint64_t magic;
    int32_t simulator; /* its pid: whose world it is does not outlive it */
    uint32_t abi;
    uint32_t latest;   /* number of the `mail` that was given last */
    uint64_t now;      /* CLOCK_MONOTONIC of the world, ns; a clock read moves it on */
    uint64_t epoch;    /* CLOCK_REALTIME at now = 0, ns */
    uint64_t tick;     /* ns that a clock read takes */
    /* Of a thread that computes and never asks: the simulator sends it SIGSYS, the shim writes down where it is and lets it wait. */
    uint64_t registers[MAILBOX_REGISTERS];
    uint32_t registers_are_there;
    uint32_t mails;    /* those behind were never given: to look at them would take memory for each */
    uint64_t clocks;
    struct mail_clock clock[MAILBOX_CLOCKS];
    struct mail_process process[MAILBOX_THREADS]; /* by the mail of its first thread */
    struct mail mail[MAILBOX_THREADS];
    struct lease lease[MAILBOX_THREADS]; /* by the mail; a loader that knows none leaves it unused */
    uint64_t fresh;       /* the latest seed of a step `fresh`: holds follow from it too */
    uint32_t running_tid; /* the kernel's number of the thread that was answered last; 0: the loader does not say */
    /* With SPOOL_SPIN (shim/spin.c): */
    uint32_t spin_steps;      /* how many instructions to look at */
    uint32_t spin_is_long;    /* it has computed so long that a loop which counts may be taken for a wait */
    uint32_t spin_is_overdue; /* it is to yield, whatever it does */
    struct lease_waits waits; /* of the thread that runs */
    uint64_t charged;         /* ns that the plan's `loops timed` has added for work, as opposed to sleeps */
    uint32_t times_counter;   /* the plan's `counter timed` */
    uint32_t polls_briefly;   /* the plan's `polls brief` */
    uint64_t report_every;    /* bytes: MAIL_ALLOCATED; 0: never */
    struct lease_threads threads; /* of the thread that runs */
    uint32_t decodes_counter;     /* retired: see below */
    uint32_t polls_gap;           /* ns that a polling loop may pause and still be remembered */
    uint32_t notes_java_locks, paces_work, keeps_faults, spares_workload, stamps_waits; /* retired */
    uint32_t slow_read;        /* ns that some clock reads in a row take longer */
    uint64_t clock_reads;      /* of all threads, so far */
    uint64_t computed;         /* ns that the running thread waits at its next clock read: simulate/calibration.h */
    uint32_t counts_calls;     /* retired */
    uint32_t spin_rule;        /* with SPOOL_SPIN: enum spin_rule */
    uint64_t spin_computes;    /* likewise: ns since the thread's turn began */
    uint64_t thread_pointer;   /* with `registers` */
    struct spin_path spin_path;
    uint32_t reads_java_applies; /* retired */
};
_Static_assert(LEASE_WORDS >= MAILBOX_THREADS, "every thread may wait");

/* `drd whatif` goes on from a recording with the loader that the run carries, which may be of an earlier DRD. So nothing here
 * moves or grows: what is new goes to the end of struct mailbox, and the simulator does without it. Only such a
 * loader reads the retired fields, which are always 1. */
_Static_assert(offsetof(struct mailbox, mail) == 131520 + 8 * MAILBOX_REGISTERS, "carried loaders look for their mail there");
_Static_assert(sizeof(struct mail) == 4728, "carried loaders know mails of this size");
_Static_assert(sizeof(struct lease) == 11440, "carried loaders know leases of this size");

#endif
