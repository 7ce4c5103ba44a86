/* The simulated world: one machine that all processes of a run live on, with a clock, a network and disks of its own, in which one
 * thread runs at a time. Everything that happens follows from the seed.
 *
 * A thread runs until it asks (trace/mailbox.h). The question is answered by a function of the machine, at once or, where it
 * returns ANSWER_WAIT, later: the same function is tried again whenever something has happened, or its deadline has come. When no
 * thread can go on, the clock moves on to the next moment at which something is due. */
#ifndef DRD_SIMULATE_MACHINE_H
#define DRD_SIMULATE_MACHINE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "simulate/calibration.h"
#include "simulate/chance.h"
#include "simulate/durable.h"
#include "simulate/hosts.h"
#include "simulate/memory_limit.h"
#include "simulate/model_draw.h"
#include "simulate/operator.h"
#include "simulate/plan.h"
#include "simulate/servers.h"
#include "simulate/ticks.h"
#include "simulate/workload_output.h"
#include "store/disk_effects.h"
#include "trace/mailbox.h"
#include "util/error.h"
#include "util/units.h"

#define ANSWER_WAIT LONG_MIN
#define NEVER UINT64_MAX

#define BEGINNING SECOND /* of a world that begins anew */
#define MACHINE_NODES 64
#define SPIN_LOOP_TEXT 256

#define BURST_MOST LEASE_BURST

struct machine;
struct sysv;
struct descriptors;
struct inode;
struct start;
struct sent;
struct process_lines;

enum task_state {
    TASK_STARTING, /* its thread has not asked yet */
    TASK_READY,    /* has an answer and waits for its turn */
    TASK_WAITING,  /* its question cannot be answered yet */
    TASK_RUNNING,
    TASK_PARENT,   /* waits for the child of its vfork */
};

/* What a thread is likely to ask about again: trace/lease.h. */
struct lease_want {
    int32_t fd, set; /* -1: none */
    uint32_t use;
};

/* A thread. */
struct task {
    struct task *next;
    struct process *process;
    enum task_state state;
    uint32_t mail, tid;
    int64_t nr, arg[6];
    uint64_t blocked;      /* its signal mask */
    uint64_t waits_with;   /* mask during the call, where the call brings one */
    bool has_mask;
    uint64_t pending;      /* signals sent to this thread alone */
    uint64_t deadline;     /* of the question, NEVER: none */
    bool begun;            /* the question was tried before */
    uint64_t word;         /* futex it waits on, 0 none */
    int64_t semaphore;     /* + 1: that it waits for, of the set that its call names */
    bool waits_for_zero, may_wait;
    uint64_t word_shared;  /* the same where other processes have it too, 0: it is this process's alone */
    uint32_t word_bits;
    bool woken;
    bool is_compiler;      /* of a JVM */
    bool goes_first;       /* It gets the next turn: jvm_note_wake. */
    uint64_t file_done;    /* when the file call under way has taken its time; 0: not drawn yet; NEVER: it has */
    uint64_t sync_done;    /* the same for a write or msync that waits for the disk; 0: it is none */
    struct sync sync;      /* of the fsync under way */
    bool is_stalled;       /* its call has met a stalled disk: disk_wait.c */
    size_t done;           /* of the question under way: what has been sent of it, and is not sent again */
    struct plan_step **step; /* what the plan wants of the question under way, `steps` of them */
    size_t steps;
    long result;           /* TASK_READY */
    uint64_t queued;       /* with ordered turns: its place in the queue; 0: it is not in it */
    uint32_t number;       /* of a process that is followed: of the thread in its stream */
    uint64_t began;        /* ... and when its last record was: it has waited since then, 0: no more */
    uint8_t *entered;      /* ... record of what the call under way was given, where that is one of its own */
    size_t entered_size;
    uint64_t spins_since;  /* it has waited in a loop since then, without a system call; 0: it has not */
    uint32_t overdue;      /* times that it was made to yield since its last system call */
    bool was_forced;       /* it was made to yield at some time: spin.c */
    bool polls;            /* since it last waited, it has used up a turn or waited in a loop */
    bool hands_over;       /* its turn ends with this call: futex.c */
    uint64_t yields;       /* calls of sched_yield since it last waited */
    uint64_t yield_round;  /* in which it last yielded: waits.c */
    struct calibration calibration;
    uint64_t asked;        /* when the question under way began */
    struct lease_want want[LEASE_FILES]; /* what it asked for last, the next one at [wants % LEASE_FILES] */
    uint32_t wants;
    struct ticks ticks;
    uint64_t resumed; /* when it got its last answer */
    char name[16];    /* see thread_name */
    struct task *vfork_parent;
    struct task *becomes;  /* has asked to be another program: the thread that starts it */
    struct task *was;      /* the other way round */
    uint32_t executed_by;  /* ... in this stream; 0: it is the first program */
};

enum process_state { PROCESS_ALIVE, PROCESS_ZOMBIE, PROCESS_GONE };

/* A process. */
struct process {
    struct process *next;
    enum process_state state;
    uint32_t pid, parent, group, session;
    pid_t real;
    uint32_t home;               /* mail whose dispositions count */
    struct descriptors *descriptors;
    struct inode *directory;
    char *program;               /* path, absolute */
    uint32_t umask;
    uint64_t started;
    uint64_t refused;            /* when it was refused io_uring; 0: it was not, or has used epoll since */
    uint64_t pending;
    struct sent *sent;           /* the pending signals, to its threads too: signals.c */
    int stopped, stop_untold;    /* by this signal, 0 not; and nobody has waited for it yet */
    bool continue_untold;
    int status;                  /* as waitpid(2) gives it */
    uint32_t node;               /* network and disk it is on; 0: unnamed, on the first process's */
    uint32_t named_stream;       /* the last that servers.c has listed */
    uint64_t alarm, alarm_every; /* setitimer(2), NEVER none */
    char name[16];
    struct timer *timers;
    struct chance numbers, disk;
    struct start *start; /* of the program that is about to begin, or may become a node; NULL none */
    int32_t polled;      /* 1 + the descriptor of its last epoll_pwait; 0: none */
    unsigned rests;      /* the plan has it do nothing: so many of its steps at this moment */
    struct process_lines *lines; /* workload_output.c; NULL until it is needed */
    struct memory_suspicion suspicion;
    bool is_jvm;
    uint64_t early_probe; /* of a JVM: real ns that a thread computes before spin.c probes it; 0: the usual time */
    uint64_t polls_since, polled_until; /* its latest series of waits in a loop that reads the clock */
    uint64_t computed;   /* ns of processor time that calibration.h has added */
    bool died;           /* the real one */
};

/* Something due at a moment. */
struct due {
    uint64_t time, order;
    void (*happen)(struct machine *m, void *what); /* NULL: only a moment to look again */
    void *what;
};

struct machine_options {
    uint64_t seed;
    uint64_t time_limit; /* virtual ns, 0: none */
    bool ends_if_crawling;
    bool names_servers;  /* even without a model: servers.h */
    bool shares_host;    /* HOSTS_SHARED */
    struct host_trial *host_trial; /* as in struct simulate_options */
    uint64_t patience;   /* processor time, ns, that a thread may take without a system call; 0: SPIN_PATIENCE */
    const struct model *model; /* that faults are drawn from, NULL: none are */
    struct follow *follow; /* a recording to go on from, NULL: the world begins anew */
    struct plan *plan;   /* NULL: none; its steps are marked as they come to pass */
    const char *overlay; /* as simulate_options.overlay */
    uint64_t newest_file; /* likewise */
    const uint64_t *ignored; /* by restarted nodes, as in struct launch */
    void (*warn)(const char *text);
    /* a fault was asked for; `now`: of the world, ns */
    void (*note)(void *context, int count, char **word, uint64_t now);
    void (*note_crash)(void *context, uint32_t stream, int status);
    void *note_context;
};

struct machine {
    struct machine_options options;
    struct sysv *sysv;
    struct mailbox *box;
    int box_file;
    uint64_t seed;        /* that chance follows from now */
    uint64_t beginning;   /* moments of plans, models and messages count from here */
    struct follow *follow; /* a recording is gone through: nothing runs, what is done is done at once */
    int wanted[2];        /* meanwhile: descriptors that the next files get, -1: any */
    const struct process *deaf; /* meanwhile: what the call at hand sends to it stands in the recording, NULL: nobody */
    struct task *first;   /* has the first turn after that, NULL: anybody */
    struct chance turns;
    const struct plan_step *schedule, *random, *files; /* settings of the plan that are in force, NULL: none */
    struct chance file_times;
    uint64_t limit;       /* of the plan, ns after the beginning; 0: none */
    struct ordinal *ordinal; /* of each name, how many there were: a hash table */
    size_t ordinals, ordinal_capacity;
    struct plan_step **step; /* of the plan: those at events, in their order */
    size_t steps, afters;    /* so many of them are PLAN_AFTER */
    struct chance faults;
    struct model model;       /* what of options.model holds in this run */
    uint64_t model_round;     /* faults drawn so far */
    uint64_t model_messages;  /* until the next one, 0: it comes by time */
    uint64_t model_origin;    /* ns after the beginning from which the model's times count */
    struct model_aim aim;
    struct recovery *recovery; /* model_recovery.h; may be NULL */
    struct workload_output workload;
    struct operator_state operating;
    struct plan_step **drawn; /* from the model so far */
    size_t drawns;
    struct task *tasks;
    struct process *processes;
    struct process *gone; /* taken off `processes`; others may still point to them */
    struct process *root;
    struct task *running;
    uint32_t next_pid;
    uint32_t next_mail;
    uint64_t answered;    /* questions so far */
    uint64_t burst;       /* questions of the running thread since its turn began */
    uint64_t busy_turns;  /* that ended with a full burst, since the clock last skipped idle time */
    uint64_t yield_round; /* waits.c */
    bool has_timed_loops; /* by the plan: such turns take extra time */
    bool shows_built;      /* by the plan: tree_inode.c */
    bool orders_turns;     /* by the plan */
    uint64_t queued;       /* counts the threads that have queued for such a turn */
    bool times_jvm;        /* by the plan: jvm.h */
    bool is_alone;        /* no thread but the running one can go on */
    bool asks_for_waits, touches_pages; /* trace/slow.h */
    uint64_t granted_at;  /* time of the last lease */
    struct due *due;      /* a heap */
    size_t dues, due_capacity;
    uint64_t due_order;
    /* files */
    struct inode *tree;
    uint32_t user;           /* and group of all processes; 0 unless the plan has `permissions` */
    bool has_warned_of_root;
    struct memory_limit memory;
    struct disk_effects effects; /* of power failures and damage */
    struct inode *removed;   /* directories that have no name any more */
    int directory;        /* of the spool, on the host */
    uint64_t next_inode;
    uint32_t next_port;
    struct socket *sockets;
    uint64_t sockets_made;
    struct {
        char name[64];
        bool paused;
        bool is_off;             /* from a power failure until its next program starts */
        int64_t off;             /* its time of day from the world's, ns */
        struct start *start;     /* how its first program was started, NULL: not known */
        struct start *first;     /* the same, but an exec inside the node does not replace it */
        bool wants_restart;
        struct operated_node operated;
        int status;              /* of its process that ended last */
        bool was_refused;        /* It has connected to a TCP port on which nobody listened. */
        struct {
            uint64_t slow;       /* ns more for each sync */
            int error;           /* of each write and sync, 0 none */
            bool full, lies, stalls;
            struct plan_step *step[FAULT_DISKS]; /* the latest fault of each kind: encounter.h */
            bool is_damaged;     /* The model has chosen it for its minority. */
        } disk;
        struct journal *journal; /* durable_journal.c */
    } node[MACHINE_NODES];
    uint32_t nodes; /* [0] is for processes without a name */
    struct servers servers;
    struct hosts hosts;
    bool has_struck; /* A fault has hit a node. */
    bool cut[MACHINE_NODES][MACHINE_NODES], alone[MACHINE_NODES];
    struct plan_step *cut_step[MACHINE_NODES][MACHINE_NODES]; /* the latest cut of each pair: encounter.h */
    bool together[MACHINE_NODES][MACHINE_NODES]; /* healed between these two, though one of them is alone */
    bool held[MACHINE_NODES][MACHINE_NODES]; /* cut one way: what is sent waits */
    uint32_t lose, duplicate;                /* datagrams, percent */
    bool datagrams;                          /* some were sent from node to node */
    struct model_network network;
    struct task *asking;                     /* whose question is being answered */
    const struct lease_call *settled;        /* ... a second time, NULL: the thread waits for the answer */
    struct drd_error failure; /* something that cannot be simulated: the end of the world */
    bool waits, spins;        /* every process waits for ever; a thread goes on without a system call: its end, too */
    bool is_overdue;          /* the command ran past the plan's limit */
    uint64_t crawl_began;     /* `crawl_waits` counts the waits in loops since then */
    unsigned crawl_waits;
    bool crawls, polls;
    bool has_spun;            /* a probe has found a thread that waited in a loop */
    unsigned probe_misses;    /* probes since the latest such wait */
    struct {
        uint64_t waits, waited_at; /* those of a millisecond or more, and the time of the latest */
        char text[SPIN_LOOP_TEXT]; /* see spin_loop */
    } loop;
    struct {
        unsigned namings;          /* so far */
        char text[SPIN_LOOP_TEXT]; /* where the running thread has long been computing; "": nowhere */
    } computing;
    unsigned calm;                           /* no message is late: so many steps of the plan say so at this moment */
    bool cut_short;                          /* by the plan */
    bool stopped;                            /* from outside, by another thread */
    bool has_inside;                         /* the plan has faults inside a process: inside.c */
    struct schedule *inside;                 /* ... what the process shares; NULL: not mapped yet */
    const char *project_lines;               /* SCHEDULE_LINES_FACT; NULL: no seed chose delays */
    char *lowered;                           /* LOWERED_FACT, freed when it is stored; may be NULL */
    uint32_t inside_faults;                  /* ... that were applied */
    uint64_t inside_ends_at, inside_events;
    uint64_t ending_at;
    uint8_t told[512];
    uint8_t *scratch;     /* for data on its way */
    size_t scratch_size;
};

struct machine *machine_create(const struct machine_options *options, int spool_directory, struct drd_error *e);
void machine_destroy(struct machine *m); /* accepts NULL */
/* The first process, about to be started by the caller: `pid` is known then. */
bool machine_start(struct machine *m, pid_t pid, const char *program, const char *directory, struct drd_error *e);
/* From another thread: machine_run() ends, and everything that runs. */
void machine_stop(struct machine *m);
/* Until the last process has ended. False: the world came to an end by itself (deadlock, a thread that never asks). */
bool machine_run(struct machine *m, struct drd_error *e);

static inline uint64_t machine_now(const struct machine *m)
{
    return m->box->now;
}
/* Its time of day. */
static inline uint64_t machine_day(const struct machine *m, const struct process *p)
{
    return m->box->now + m->box->epoch + (uint64_t)m->box->process[p->home].realtime;
}
void machine_due(struct machine *m, uint64_t time, void (*happen)(struct machine *, void *), void *what);
void machine_due_now(struct machine *m); /* all that is due by now happens */
void machine_forget(struct machine *m, void *what); /* nothing of what was due with this happens any more */
bool machine_find_mail(struct machine *m); /* for the next thread. False: all are used, and the simulation fails. */
struct task *machine_task(struct machine *m, struct process *p, enum task_state state);
void task_destroy(struct machine *m, struct task *t);
struct process *machine_process(struct machine *m, uint32_t pid);
uint8_t *machine_scratch(struct machine *m, size_t size); /* valid until the next call */
struct mail *task_mail(struct machine *m, const struct task *t);
/* The deadline of the question under way, `after` ns from when it was first asked. True once it is over. */
bool task_times_out(struct machine *m, struct task *t, uint64_t after);

#endif
