/* The spool: shared memory between the recorder and the nodes it records.
 *
 * One directory per run (environment variable DRD_SPOOL; on /dev/shm where allowed). It holds
 *   run              struct spool_run, mapped shared by the recorder and by every node
 *   PPPPPP.SSSSSS    segment S of the stream of process P (decimal, six digits), SPOOL_SEGMENT bytes each
 *   programs         a socket: each program hands over a descriptor of its own file, with a byte that says how long its
 *                    build-id is, the build-id, its stamp (trace/handed.h), and the path
 *   uUSER/           segments of processes that became this user
 * The stream of a process is the concatenation of its segments; records cross segment borders freely.
 * A long record that is much like an earlier one may be told by what differs, see SPOOL_REPEATED: in the spool alone.
 * `head` counts the bytes that are whole records. Bytes from `head` to `head + draft` are a record being written: its
 * inputs are there, its result is not: what the process was doing when it was killed.
 * What is drained makes room for what comes: the process renames its oldest segment, whose memory is there already, and
 * the recorder deletes what is more than SPOOL_POOL of them. Everything survives SIGKILL of anybody. */
#ifndef DRD_TRACE_SPOOL_H
#define DRD_TRACE_SPOOL_H

#include <stdint.h>

#include "trace/cpuid.h"

#define SPOOL_ABI 2u
/* The loader holds this text, by which drd doctor knows whether it was made with drd. Behind the colon stands what has to fit. */
#define SPOOL_STAMP "drd_loader of drd " DRD_VERSION ": spool " SPOOL_WORDS(SPOOL_ABI) ", format " SPOOL_WORDS(TRACE_FORMAT_VERSION)
#define SPOOL_WORDS(number) SPOOL_WORD(number)
#define SPOOL_WORD(number) #number
#define SPOOL_MAGIC 0x4c4f4f5053445244ull /* "DRDSPOOL" little endian */
#define SPOOL_SEGMENT (1ul << 17)
#define SPOOL_POOL 64       /* segments of a process that may wait to be used again */
#define SPOOL_PROCESSES 16384
#define SPOOL_NODES 1024
#define SPOOL_NAME 64
#define SPOOL_COMMON 1024
#define SPOOL_BLOCKS 8      /* of a page */
#define SPOOL_PAGES 65536   /* of memory that processes share, as far as somebody has written it */
#define SPOOL_GROUP 64      /* pages */
#define SPOOL_INBOXES 4096
#define SPOOL_HANDED 1024

/* [SPOOL_REPEATED, back, inputs, head, tail_at, tail, data: bin, result...]: another record began `back` bytes before this one, in
 * the same segment. Without the first byte of it, this one is `head` bytes of it, the data, the `tail` bytes of it from
 * `tail_at` on, and the results; before these it has `inputs` elements. */
#define SPOOL_REPEATED (-32)
#define SPOOL_REPEATED_ELEMENTS 7
#define SPOOL_REPEATED_MOST 16384u /* bytes of such a record, before its result */

/* [SPOOL_ZEROS, count, record]: the record's first bin is empty, and means `count` zeros. Only the spool has it. */
#define SPOOL_ZEROS (-31)

#define SPOOL_PROGRAMS "/programs"
#define SPOOL_CONTROL "/control" /* the recorder's unix socket, for drd fault */
#define SPOOL_WORLD "/run/drd"   /* where a program of a simulated world finds it */
#define SPOOL_BUILD_ID 64 /* bytes at most */

#define SPOOL_ENV_DIR "DRD_SPOOL"     /* absolute path of the spool directory */
#define SPOOL_ENV_CONTROL "DRD_CONTROL" /* absolute path of the recorder's unix socket, for drd fault */
#define SPOOL_ENV_NODE "DRD_NODE"

/* How drd, started by a recorded program, learns where the spool is: readlink(2). Nothing is there otherwise. */
#define SPOOL_LINK "/proc/self/drd_spool"

enum spool_state {
    SPOOL_FREE = 0,
    SPOOL_STARTING = 1,   /* claimed; not yet readable */
    SPOOL_RUNNING = 2,
    SPOOL_ENDED = 3,      /* exit_group recorded: `status` is valid */
    SPOOL_EXECED = 4,     /* became another program, with a process number of its own */
    SPOOL_INCOMPLETE = 5, /* goes on unrecorded since `incomplete_event` */
    SPOOL_UNRECORDED = 6, /* never recorded: `name` and `reason` say what and why */
    SPOOL_EXPECTED = 7,   /* a recorded process executes `name` and awaits no report of its own: the program takes this number, or is missed */
    SPOOL_DISMISSED = 8,  /* nobody is to be missed: --only left it out, or it is drd itself */
};

enum spool_reason {
    SPOOL_REASON_NONE = 0,
    SPOOL_REASON_NO_SPACE = 1,    /* the spool's file system is full */
    SPOOL_REASON_MAX_SIZE = 2,    /* --max-size reached */
    SPOOL_REASON_STOPPED = 3,     /* the recorder closed the run */
    SPOOL_REASON_SYSTEM = 4,      /* a call the recording needs failed; `status` holds errno */
    SPOOL_REASON_STATIC = 5,      /* statically linked program */
    SPOOL_REASON_SETUID = 6,      /* set-user-id or set-group-id program */
    SPOOL_REASON_LATE_SIGNAL = 8, /* a signal (`status`) was delivered in the middle of a long computation */
    SPOOL_REASON_STUCK = 9,       /* a thread kept the others from running for seconds */
    SPOOL_REASON_FORMAT = 7,      /* not an ELF program for this machine */
    SPOOL_REASON_NO_LIBRARY = 10, /* it needs no library, not even libc */
    SPOOL_REASON_MUSL = 11,       /* another libc */
    SPOOL_REASON_SANITIZER = 12,  /* built with a sanitizer that stands no other library before it */
    SPOOL_REASON_USER = 13,       /* its user may not open the spool */
    SPOOL_REASON_NAMESPACE = 14,  /* no spool where it looks: another mount namespace or root directory */
    SPOOL_REASON_PRELOAD = 15,    /* an unrecorded program started it without the shim in LD_PRELOAD */
    SPOOL_REASON_UNREPORTED = 16, /* it should have reported, and did not */
    SPOOL_REASON_CONTAINER = 17,  /* a daemon started it, in a container */
    SPOOL_REASON_UNHANDLED = 18,  /* a system call that DRD does not know */
    SPOOL_REASON_NUMBERS = 19,    /* more processes than a run has numbers for */
    SPOOL_REASON_PARENT = 21,     /* DRD's loader could record it, but an unrecorded program started it */
    SPOOL_REASON_TRACED = 22,     /* a debugger has it: it would stop at each of the recording's signals */
    SPOOL_REASON_NODES = 20,      /* recorded, but its node's name is one too many */
};

/* A process whose own seccomp filter judges its calls; one that may trap them. */
enum spool_sandbox { SPOOL_SANDBOX_NONE = 0, SPOOL_SANDBOX_FILTER = 1, SPOOL_SANDBOX_TRAPS = 2 };

/* What a process and another one that wants to trace it say to each other. */
enum spool_traced {
    SPOOL_TRACED_NOT = 0,
    SPOOL_TRACED_NEVER = 1, /* it has to stay behind the gate */
    SPOOL_TRACED_STOPS = 2, /* it makes anew the call by which it had stopped itself */
    SPOOL_TRACED_SOON = 3,  /* its tracer says so, before it has reported */
};

/* The recorder marks processes before it kills them. A new process shows itself, and then reads its parent's marks. So the
 * recorder finds it, or it finds the mark and kills itself. */
enum spool_kill {
    SPOOL_KILL_NODE = 1, /* its new children die too, if they belong to its node */
    SPOOL_KILL_ALL = 2,  /* all its new children die */
    SPOOL_KILL_SENT = 4, /* it got SIGKILL. Its parent may have died first, and so never reports that */
};

/* One process. 256 bytes, so that two nodes never write to one cache line. */
struct spool_process {
    uint32_t state;      /* enum spool_state, release-stored */
    uint32_t pid;
    uint32_t parent;     /* process number, 0 = none recorded */
    uint32_t node;       /* index into spool_run.node, 0 = unnamed */
    uint64_t start;      /* CLOCK_MONOTONIC, ns */
    uint64_t pid_namespace; /* in which `pid` is its number: inode of /proc/self/ns/pid; 0: unknown */
    int32_t status;      /* exit status as given to exit_group; errno for SPOOL_REASON_SYSTEM */
    uint32_t reason;     /* enum spool_reason */
    uint64_t incomplete_event;
    char name[SPOOL_NAME]; /* base name of the program */
    uint32_t user;       /* + 1: it gave up the rights of the recorder's user, and its segments are in uUSER/; 0: it did not */
    uint32_t traced;     /* enum spool_traced */
    uint64_t reported;   /* CLOCK_MONOTONIC of this machine, in a simulated world too */
    /* the hot line: written by the node at every event */
    uint64_t head __attribute__((aligned(64))); /* bytes of whole records, release-stored */
    uint64_t events;     /* records in those bytes */
    uint64_t draft;      /* bytes after head that belong to a record being written */
    uint32_t cut_seen;   /* value of spool_run.cut_generation whose cuts this process has applied, release-stored */
    uint32_t sandbox;    /* enum spool_sandbox: what the programs that it starts or becomes have, too */
    uint64_t output[2];  /* shim/outputs.c: the files that are the command's standard output and standard error */
    uint64_t taken;      /* segments before this one are gone: see `stored` */
    uint64_t program_inode; /* loader/text_busy.c */
    /* written by the recorder */
    uint64_t drained;    /* bytes copied into the run file */
    uint64_t stored;     /* segments whose content is safe there, release-stored. Whoever raises `taken` to the next of them may
                            have it: the process uses it again, the recorder deletes it */
    struct {
        uint64_t events, offset;
    } written[2]; /* records in the run file, and where in the stream the next one begins: of the last two commits, of which
                     the latest may have failed */
    uint32_t killed; /* enum spool_kill */
};

struct spool_run {
    uint64_t magic;
    uint32_t abi;              /* SPOOL_ABI */
    uint32_t stopped;          /* set by the recorder: nodes go on unrecorded */
    uint32_t next_process;     /* fetch_add(1) claims a process number; starts at 1. 0 is the recorder itself */
    uint32_t strict;           /* --strict: a node that cannot be recorded is ended with status 125 */
    uint32_t recorder_pid;
    uint32_t simulated;        /* the simulator answers, see trace/mailbox.h */
    uint64_t max_bytes;        /* --max-size: 0 = none; compared with written_bytes */
    uint64_t written_bytes;    /* by the recorder: bytes in the run file so far */
    uint64_t tool_device, tool_inode; /* the drd program itself: never recorded */
    char only[128];            /* --only: globs on the program's base name or node name, a line each; "" = all */
    char run_file[512];        /* absolute path of the run file, for drd fsck --repair of what a dead recorder left */
    char shim[512];            /* absolute path of libdrd_shim.so, put back into LD_PRELOAD where a program dropped it */
    /* faults */
    uint32_t cut_generation;   /* raised after every change of `cut`; then each node is sent SIGURG with sigqueue(SPOOL_KICK) */
    uint32_t node_count;       /* starts at 1; raised by whoever names a node first, under node_lock */
    uint32_t node_lock;        /* spin lock (0/1), held for a few instructions */
    uint32_t connecting;       /* calls of connect under way: whose port it was is known at their end. One killed in it stays */
    char node[SPOOL_NODES][SPOOL_NAME];         /* node[0] = "": unnamed */
    uint64_t cut[SPOOL_NODES][SPOOL_NODES / 64]; /* bit b of row a: nothing passes from a to b */
    uint16_t port_owner[65536]; /* TCP port on loopback -> node that bound it or connected from it */
    struct spool_process process[SPOOL_PROCESSES];
    uint32_t loader_was_used;  /* set by what it started; the run then carries it */
    uint32_t modes;            /* raised when O_NONBLOCK changed of an open file that several descriptors may have */
    uint32_t starved;          /* raised by a process that waits for room: the recorder makes some as fast as it can */
    char overflow[512];        /* absolute path of a directory for segments that have no room even then: of a record longer than
                                  the shared memory. It may not be there yet */
    /* memory that several processes have mapped: shim/common.c */
    uint32_t common_turn;  /* the process among them that runs; 0: none */
    uint32_t common_waits; /* processes that wait for it */
    uint32_t common_changes; /* raised with each of `changes` */
    struct spool_common {
        uint64_t key;      /* of the object; 0: free */
        uint32_t users;    /* processes that have it mapped */
        uint32_t writers;  /* those that may write to it */
        uint32_t changes;  /* of that number */
        uint32_t latest[2];
        uint32_t joined;   /* users that came since there were none: as many as there are if nobody left */
        uint32_t generation; /* of the objects that had this place */
        uint32_t is_lost;    /* it has more pages than there is room for */
    } common[SPOOL_COMMON];
    uint32_t tracing; /* set once a recorded program traces another */
    uint32_t lacks_slots; /* enum spool_reason: why a process got no number, see shim/room.c */
    uint64_t began; /* CLOCK_REALTIME, ns: files that are younger were made while the run went on, and may be gone before it ends */
    uint32_t common_clock; /* raised when something was found to have changed */
    uint32_t common_group[SPOOL_PAGES / SPOOL_GROUP]; /* the latest change in each group */
    struct spool_page {    /* shim/common_pages.c */
        uint64_t key;      /* of object and page; 0: free */
        uint64_t sum[SPOOL_BLOCKS];
        uint32_t changed[SPOOL_BLOCKS]; /* when, by common_clock */
        uint32_t latest;
    } common_page[SPOOL_PAGES];
    struct spool_file { /* what one of the processes has written down of a file that ld.so maps */
        uint32_t is_claimed; /* compare and swap, by who is to fill it in */
        uint32_t process;    /* release-stored behind the rest; 0: nothing yet */
        uint64_t device, inode, changed, size;
    } linker_cache;
    uint64_t handed[SPOOL_HANDED]; /* path and build, hashed, of files that the recorder has, or need not have: shim/handover.c */
    uint32_t has_schedule; /* threads are held: trace/schedule.h */
    struct cpuid_table cpuid;
    uint32_t slow; /* enum slow_path of trace/slow.h */
    uint32_t has_inboxes; /* `inboxes` has memory: shim/room.c */
    struct spool_inboxes { /* the node that receives the datagrams for an address: shim/datagrams.c */
        uint16_t by_port[65536];
        uint64_t key[SPOOL_INBOXES]; /* 0: free */
        uint16_t by_key[SPOOL_INBOXES];
    } inboxes;
};

#define SPOOL_SPIN 0x44524436 /* sigval of the SIGURG by which the simulator asks whether a thread waits in a loop */
#define SPOOL_KICK 0x44524431 /* sigval of the SIGURG that tells a node to look at cut_generation */

/* Replay. `drd replay` expands the stream of every wanted process into DIR/PPPPPP and starts the program with the file
 * open as descriptor REPLAY_FD. A forked child opens its own file in DIR; if there is none, fork only pretends.
 * The first page of the file is struct replay_file, shared with the driver; the stream follows. */
#define REPLAY_FD 1000
#define REPLAY_FD_END (REPLAY_FD + 20) /* the first that a replay never needs for itself */
#define REPLAY_MAGIC 0x59414c5045524452ull
#define REPLAY_HEADER 8192
#ifdef __aarch64__
#define REPLAY_REGISTERS 33 /* the last one is the program counter */
#else
#define REPLAY_REGISTERS 17
#endif
#define REPLAY_SHOWN "/shown." /* in DIR, with the number of a process: see TRACE_SHOWN_BEFORE */
#define REPLAY_WAITS_FOR_READER 2 /* of wait_for_debugger: somebody reads the stack, and kills the process then */

enum replay_state {
    REPLAY_WAITING = 0,
    REPLAY_RUNNING = 1,
    REPLAY_FINISHED = 2,  /* the end of the stream was reached, everything was equal */
    REPLAY_DIVERGED = 3,  /* `what`, `expected`, `got` say how */
    REPLAY_STOPPED = 4,   /* `until` was reached */
    REPLAY_FAILED = 5,    /* could not replay: `what` says why (address layout, memory) */
    REPLAY_FAULT = 6,     /* under a debugger: about to be killed by `signal`, by a fault of its own */
    REPLAY_GOES_ON = 7,   /* came to the end of its stream and lives on in the simulated world: `follow` */
};

/* The process is one of a recorded run that a simulated world goes on from (simulate/follow.h). */
enum replay_follow {
    FOLLOW_NOT = 0,
    FOLLOW_TO_END = 1, /* it ends with its stream */
    FOLLOW_ON = 2,     /* then it lives on: its spool is MAILBOX_SPOOL_DIR, and holds its stream so far */
};

/* What a replayed process prints, for whoever replays it. */
enum replay_echo {
    REPLAY_ECHO_NONE = 0,
    REPLAY_ECHO_ALL = 1,   /* all that it writes to descriptors 1 and 2 */
    REPLAY_ECHO_SEEN = 2,  /* what came to the standard output and standard error of the recorded command */
    REPLAY_ECHO_FILES = 3, /* the same, and what it writes to its own where they are files: a node's log */
};

struct replay_file {
    uint64_t magic;
    uint32_t abi;        /* SPOOL_ABI */
    uint32_t process;    /* number of this process */
    uint64_t bytes;      /* of stream after the header */
    uint64_t until;      /* stop before the record with this sequence number; UINT64_MAX = never */
    uint32_t wait_for_debugger; /* at `until`: wait until traced. Then it passes drd_stop_here, there and wherever it ends.
                                   REPLAY_WAITS_FOR_READER: wait to be killed, at a fault of the program's own, too */
    uint32_t echo;       /* enum replay_echo: what the process prints goes to descriptors REPLAY_FD+1 and +2, too */
    char dir[512];       /* the directory of this file */
    uint32_t again;      /* the started program must execve `again_path` itself, once, with the same argv and environment */
    char again_path[64]; /* "/proc/self/exe": a path that only the program itself can be started by */
    /* answers of the shim */
    uint32_t state;      /* enum replay_state */
    uint32_t thread;     /* that was running */
    uint64_t events;     /* records consumed */
    int32_t call;        /* enum trace_code or system call number the node made */
    int32_t expected_call;
    uint32_t pid;
    uint32_t argument;   /* which argument differs, 0..5; 6 = thread order; 7 = which call; 8 = event */
    char what[256];      /* one line */
    char expected[1024]; /* text or hex, cut to fit */
    char got[1024];
    uint64_t offset;      /* of the first differing byte in data */
    /* of the thread that stopped at `until`, for whoever reads its stack */
    uint64_t registers[REPLAY_REGISTERS]; /* numbered as DWARF does; 0 where a function need not keep them */
    uint64_t thread_pointer;
    /* for the shim again; last, so that an older one finds what it knows */
    uint32_t other_build; /* another build of the program: its memory is its own affair, and what it states, draws and sets
                             timers to is compared too. Where it departs it writes what it did, a record, to "<process>.made",
                             and waits */
    /* for debuggers */
    uint64_t stop_here;   /* address of drd_stop_here: a breakpoint there stops at `until`, at the end and at faults */
    int32_t signal;       /* of REPLAY_FAULT */
    char echo_name[64];   /* not "": lines that are echoed begin with NAME@NUMBER|, NUMBER counted from echo_base */
    uint64_t echo_base;
    uint32_t follow;      /* enum replay_follow */
    uint64_t follow_stamp; /* value of the last TRACE_TIME in the stream */
    uint32_t common_process; /* of the first TRACE_COMMON: who had memory in common with this process; 0: nobody */
    uint32_t common_is_told; /* what others wrote there is recorded */
    uint64_t common_event;
    uint64_t library_at; /* REPLAY_MEASURE: the library that src/injected/compat makes says here where it lies, and the process ends */
    uint64_t echoed;     /* CLOCK_MONOTONIC, ns, when it echoed last; the lowest bit: that did not end with a line */
    char root[512];      /* DRD's loader finds files below it, by their recorded paths. "": where these say */
    uint32_t slow;       /* enum slow_path of trace/slow.h */
    uint32_t inexact_preemptions; /* answer of the shim: at so many, the thread may have stopped in another round */
    char other_library[512]; /* with `other_build`: REPLAY_OTHER_LIBRARY replaces the library with this recorded path; "": none */
};
#define REPLAY_OTHER_LIBRARY "/other-library" /* a link in `dir` */
#define REPLAY_MEASURE 1

#endif
