/* The record grammar: what stands in the stream of one process.
 *
 * A stream is a sequence of msgpack objects, one per event, in the order in which the process lived through them:
 *
 *   integer            the running thread read CLOCK_MONOTONIC; the value is the previous one read plus
 *                      this many units of TRACE_CLOCK_UNIT ns (the first: since 0)
 *   [nr, ...]          nr >= 0: a system call. First its recorded inputs in argument order (trace/calls.def says which:
 *                      integers as integers, paths as str, data as bin), then the result as the kernel returns it
 *                      (-errno on failure), then its outputs in argument order, each a bin (only if the result is >= 0, or
 *                      -EINTR of a wait that says how much of it was left).
 *                      nil stands for data that could not be read (a bad pointer), that is NULL, or that the TRACE_ENTER
 *                      of the same call already holds
 *   [code, ...]        code < 0: a named event, below
 *
 * Threads run one at a time, so a record need not say who made it: enum trace_code TRACE_SWITCH does, when it changes.
 * The ordinal of a record in its stream, from 0, is its sequence number.
 * In a chunk of the run file a bin of TRACE_PAYLOAD_MIN bytes or more is replaced by ext type TRACE_EXT_PAYLOAD
 * (16 bytes XXH3-128 big endian, 8 bytes length big endian); the bytes stand once in table `payload`. */
#ifndef DRD_TRACE_RECORD_H
#define DRD_TRACE_RECORD_H

/* Raised whenever a stream written by an older shim could no longer be read or replayed. */
#define TRACE_FORMAT_VERSION 1

/* Nodes get CLOCK_MONOTONIC in steps of 64 ns: less than a recorded read takes, so that two reads still differ, and a
 * byte less for each of the most frequent events. */
#define TRACE_CLOCK_UNIT 64

#define TRACE_EXT_PAYLOAD 1
#define TRACE_PAYLOAD_MIN 32768

/* Named events. Fields follow the code in the array. [*] = present in replay matching, others are information only. */
enum trace_code {
    TRACE_SWITCH = -1,       /* thread: from here on this thread runs. Then perhaps where (as of TRACE_SIGNAL) the thread before it
                                stopped; if not, it went on to its next call */
    TRACE_TIME = -2,         /* delta: ns of CLOCK_MONOTONIC since the previous stamp of this stream (first: since its start). Then
                                perhaps 1: the simulated thread was between two calls, and not in the call whose record follows */
    TRACE_SIGNAL = -3,       /* signo, where (0 after a call, 1 before one, 2 after another handler, 3 before the last one's handler
                                begins), siginfo: bin 128 */
    TRACE_THREAD_START = -4, /* thread, tid: a new thread, numbered from 1 up; written by itself as it first runs */
    TRACE_THREAD_EXIT = -5,  /* status; TRACE_THREAD_ENDED: the program's own seccomp filter ended the thread, in the call before */
    TRACE_ENTER = -6,        /* nr, inputs...: a call that may block was begun; its outputs to the world are here */
    TRACE_CONNECTION = -7,   /* fd, role (0 connected, 1 accepted, 2 listening), local sockaddr: bin, peer sockaddr: bin */
    TRACE_FAULT = -8,        /* what: str ("cut", "heal"), fd or -1, peer node: str */
    TRACE_MARK = -9,         /* kind, a, b, c: int, text: bin  (include/drd/drd.h) */
    TRACE_DRAW = -10,        /* source: str ("rand", "random", ...), value: int */
    TRACE_TIMER = -11,       /* what: str, deadline: ns from now, repeat: ns, callback: str (symbol or "0x...") */
    TRACE_UNHANDLED = -12,   /* nr, a0..a5, result: a call that the table does not know; executed, not replayable for sure */
    TRACE_TSC = -13,         /* value: rdtsc or rdtscp, trapped; aux: int for rdtscp */
    TRACE_START = -14,       /* map of facts, first record of every stream; keys below */
    TRACE_END = -15,         /* status: exit_group was called */
    TRACE_CLOCK = -16,       /* clock id, seconds, nanoseconds: any clock but CLOCK_MONOTONIC */
    TRACE_IMAGE = -17,       /* path: str, base, size, build-id: bin, perhaps a stamp: a program or library mapped after the start */
    TRACE_FORK = -18,        /* child process number (0: not recorded), pid: fork returned in the parent. Where clone(2) was to write a
                                word for the parent, that word */
    TRACE_EXEC = -19,        /* path: str, argv: array of str: about to become another program (last record if it works) */
    TRACE_EXEC_FAILED = -20, /* result: -errno of the execve announced before */
    TRACE_VFORK_BEGIN = -21, /* the child of vfork runs on in this stream, in the parent's memory, until it execs or exits */
    TRACE_VFORK_END = -22,   /* pid: what vfork or the clone behind posix_spawn returned in the parent; then as TRACE_FORK */
    TRACE_INCOMPLETE = -23,  /* reason: str: recording ended here; the process went on unrecorded */
    TRACE_MAPPED = -24,      /* address, data: bin: memory of the process was written through /proc/self/mem; in runs whose mappings have
                                no object, through a file that it has mapped shared */
    TRACE_INTERRUPTED = -25, /* time, waits, pc, registers, steps: the running thread was interrupted before its next call, after so many ns
                                of the processor: others waited, or a signal. `waits` (0 or 1): it stood in a loop and waited for
                                memory to change; `registers`: a digest of them; steps > 0: it had gone on for exactly so many
                                instructions. A sixth field, arrivals: it had come to `pc` so many times since the last record
                                (if `waits`: in a row with these registers, or with any if they are 0) */
    TRACE_CONTENT = -26,     /* object, size, offset, zeros, data: bin: a mapped object is so long now (-1: as before, or as the data makes
                                it), and there are so many zeros from `offset` on, but for the data at their beginning. Data nil: instead
                                of zeros, the bytes that the call just before wrote. Object 0: the kernel copied
                                the data from a file to the standard output (offset 1) or standard error (2) */
    TRACE_COMMON = -27,      /* object, process, 0 or 1: that process has the object mapped as well, and runs at the same time; 1: what others
                                write there is recorded */
    TRACE_HOLD = -28,        /* enum trace_hold, ns, place: str, round, visit: the thread is delayed (trace/schedule.h). After a
                                TRACE_INTERRUPTED it stands at that instruction, otherwise before its next call */
    TRACE_RESUME = -29,      /* offset, 0 or 1: the hold is over. offset > 0: the flag there in runtime.g is set; 1: Go's handler of
                                SIGURG runs. The fields of a struct goroutine_move may follow */
    TRACE_CODE_MIN = -29,
};

enum trace_hold {
    HOLD_CHOSEN,    /* by the seed or the plan */
    HOLD_CONTINUED, /* a goroutine's hold goes on */
    HOLD_FENCED,    /* by schedule_hold.fence */
    HOLD_SPIN,      /* the thread waits without a system call, and the simulator lets others run */
    HOLD_SLEEP,     /* a sleep of the plan, or a long delay. Its round is 0, and its visit counts from the process's start */
    HOLD_ASLEEP,    /* a slice of a goroutine's sleep, or a move that ends the sleep (shim/goroutine.h) */
    HOLD_BEGIN,     /* no delay: the test begins here, and so do the rounds */
    /* trace/inside.h: */
    HOLD_NODE,      /* no delay: a node starts. The place is its id, and the visit its number */
    HOLD_FAULT,     /* a fault begins, and lasts `ns`. The round is the goroutine's node; a struct inside_fault follows the visit */
    HOLD_PAUSED,    /* a goroutine of the paused node `visit` sleeps */
    HOLD_DROPPED,   /* a send of the node `round` to the node `visit` fails */
    HOLD_LOWERED,   /* no delay: the setting that the place names is lowered (trace/lowering.h) */
};

/* [TRACE_SHOWN_BEFORE, process], in front of an mmap in the second part of START: the file shows what the first one showed
 * that ld.so mapped in that process, and the call's record holds nothing of it. It is /etc/ld.so.cache, some 60 KB. */
#define TRACE_SHOWN_BEFORE (-40)

#define TRACE_THREAD_ENDED (-((int64_t)1 << 40))

/* What mmap and shmat map is an object: a file, a memfd, a System V segment, or shared memory without a name. A replay has one copy of each,
 * mapped wherever the program had it. Behind the outputs of such a call stand the object's number in its program (from 1 up; 0: nobody else
 * can have it), its size, and flags. Images and private memory have none of these. */
enum trace_object_flag {
    TRACE_OBJECT_WRITABLE = 1,  /* through the descriptor by which it is mapped: mprotect(2) */
    TRACE_OBJECT_ANONYMOUS = 2, /* memory without a file */
};
#define TRACE_OBJECT_ELEMENTS 3

/* In a recording, the head of a file without a build-id has one more field: its handed_stamp (trace/handed.h). */
#define TRACE_IMAGE_FIELDS 4

/* Where a descriptor leads: "outputs" in TRACE_START has two bits for each of the first. */
enum trace_output {
    OUTPUT_NONE = 0,     /* it is closed, or leads to another process: a pipe, a socket */
    OUTPUT_STANDARD = 1, /* where the command's standard output led */
    OUTPUT_ERROR = 2,    /* where its standard error led */
    OUTPUT_FILE = 3,     /* another file, or a device */
};
#define TRACE_OUTPUTS 10 /* descriptors: those that a shell can name */

/* TRACE_START is a map, and behind DRD's own loader the records of what ld.so did: they have no numbers of their own (loader/linking.c).
 * Keys of the map:
 *   "how"      str   "exec" or "fork"
 *   "parent"   int   process number of the parent or of the program before exec, 0 if none was recorded
 *   "same_pid" bool  this process is its parent after execve
 *   "pid" "ppid" "tid" int      "monotonic" "realtime" int (ns)
 *  for "exec" only:
 *   "exe" "program" "cwd" "node" str  ("exe": AT_EXECFN as found, "program": /proc/self/exe, "node": DRD_NODE or "")
 *   "gate"      str             "loader": DRD's own loader started the program. In runs of the first release "dispatch" or "seccomp"
 *   "outputs" int               where descriptors lead, see enum trace_output. Not there: 1 and 2 alone, to where the command's did
 *   "sandbox" int               enum spool_sandbox: the program's own seccomp filter, inherited
 *   "ignored" "blocked" int     signal sets inherited, bit n-1 = signal n
 *   "argv" "env" array of str   (in the order found; "env" holds DRD's own variables too: replay needs them)
 *   "stack_limit" int           soft RLIMIT_STACK in bytes, -1 unlimited: it moves the addresses
 *   "linker_cache" int          bytes of /etc/ld.so.cache: its length moves the libraries
 *   "stack" int                 address of argc: the same in every replay
 *   "random" bin 16             the bytes of AT_RANDOM
 *   "auxv" bin                  the auxiliary vector
 *   "cpuid" bin                 the program's answers to cpuid, as struct cpuid_leaf (trace/cpuid.h). Not in older runs
 *   "stamps" array of int       for each object without a build-id, its handed_stamp (trace/handed.h); else 0. Not in simulations
 *   "objects" array of [path str, base int, build_id bin]   what the loader had mapped, in its order */
#endif
