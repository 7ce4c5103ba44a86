/* What happened to the processes of a run, read from their system calls alone: no protocol needs to be known.
 *
 * One pass collects typed records, with repeats folded. Memory is bounded: each kind keeps its latest INCIDENTS_KEPT
 * records. The records are data; reasons/incident_words.h makes sentences of them.
 *
 * A *server* is a process with a node name (DRD_NODE), or an unnamed process that listens on a socket. */
#ifndef DRD_INCIDENT_INCIDENT_H
#define DRD_INCIDENT_INCIDENT_H

#include "flow/flow.h"
#include "store/fault.h"
#include "store/host_table.h"
#include "store/store.h"
#include "util/map.h"

#define INCIDENTS_KEPT 1024
#define INCIDENT_TEXT 400
#define INCIDENT_NEVER UINT64_MAX
#define INCIDENT_LAST_WORDS UINT64_C(5000000000) /* ns before its end in which a process may have given the reason */

/* Each kind lists the fields that it sets, beside `process`, `at`, `last` and `count`. */
enum incident_kind {
    /* A server started. It is a restart if process->incarnation is above 1. `data` */
    INCIDENT_START,
    /* A server ended. `status`; `signal` and `other` if another process sent the signal (then `at` is the sender's
     * event); `until` is the node's next start. `drd fault kill` and `crash` give an INCIDENT_FAULT instead. */
    INCIDENT_END,
    /* `other` sent SIGSTOP. `until` is the SIGCONT. */
    INCIDENT_PAUSE,
    /* An injected fault: `fault`, `disk`, `text` (node names, for fault_next_name), `detail` (the command's words).
     * `until` is its repair. A slow disk has `duration`, a failing disk `error`. `process` is NULL. */
    INCIDENT_FAULT,
    /* `text` is the address. `until` is when the socket was closed or the process ended. */
    INCIDENT_LISTEN,
    /* `call` failed with `error`. `text` is the address or path.
     * bind: `other` holds the address. connect: `other` listened there last (or else next), and `until` is the next
     * success. */
    INCIDENT_CALL_FAILED,
    /* Syncs of the file `text` took 100 ms or more. The longest took `duration` and ended at `longest`. */
    INCIDENT_SLOW_SYNC,
    /* `process` made connections that `other` accepted at the address `text`. They carried `bytes`. */
    INCIDENT_CONNECTED,
    /* `process` lost a connection to the server `other`. `error` is 0 if the peer died or a fault cut it. */
    INCIDENT_CONNECTION_LOST,
    /* `process` answered an HTTP request of `other` with `status` 400 or above. `text` is the body or the reason,
     * `detail` the request: "GET /raft/stream". */
    INCIDENT_HTTP_ERROR,
    /* A line of output or of a log file reports a problem: `severity`, `text` (the first such message). Lines that
     * differ only in numbers and ids are folded. */
    INCIDENT_LOG_LINE,
    /* `other` changed `count` files of the server `process`. `text` is the file, or the files' common directory. */
    INCIDENT_FILE_REMOVED,
    INCIDENT_FILE_REPLACED,
    INCIDENT_FILE_TRUNCATED, /* `bytes` is the new size */
    INCIDENT_FILE_OVERWRITTEN,
    /* At a power failure, `count` files had `bytes` that were written and not synced. `text` is the file or the common
     * directory, `detail` the file with the latest such write, `last` that write. `syncs` counts the process's syncs.
     */
    INCIDENT_FILE_UNSYNCED,
    /* A thread was in `call` from `at` to `until`; `call` -1: it computed. `target` says what `text` is,
     * `detail` names a standard stream, and `other` holds the lock or the other end. It had synced the file `syncs`
     * times. Without a call, `duration` is the processor time that it used at least. */
    INCIDENT_BLOCKED,
    /* The recorder interrupted one thread of a server, because it made no call. */
    INCIDENT_INTERRUPTED,
    /* No thread of the process had an event from `at` to `until`, and a wait with a time limit ended that late. */
    INCIDENT_STILL,
    /* A program was started, by anything but a server. `text` is a command line of its first second. */
    INCIDENT_PROGRAM,
    INCIDENT_KINDS,
};

enum incident_severity {
    INCIDENT_SUSPECT, /* no level says so, but the words sound like a problem */
    INCIDENT_WARNING,
    INCIDENT_ERROR,
    INCIDENT_FATAL,
};

/* What a restarted server found of the files that it had written before. */
enum incident_data {
    INCIDENT_DATA_KEPT,    /* or it had written none */
    INCIDENT_DATA_REMOVED, /* another process had removed all of them */
    INCIDENT_DATA_UNREAD,  /* it read none of them, and synced new files instead */
};

enum incident_target { INCIDENT_ON_FILE, INCIDENT_ON_LOCK, INCIDENT_ON_PIPE, INCIDENT_ON_CONNECTION };

struct incident {
    enum incident_kind kind;
    const struct store_process *process; /* the subject; of repeats by short-lived clients, the first */
    const struct store_process *other;   /* NULL: none, or not recorded */
    struct flow_at at, last;             /* the first and the last occurrence */
    uint64_t count;                      /* a repeat after a long silence begins a new record */
    uint64_t until;                      /* ns; INCIDENT_NEVER: it was not over when the reading stopped */
    uint64_t shape;                      /* equal for the same thing on another node or in another run */

    bool is_server, other_is_server;

    enum incident_data data;
    enum incident_target target;
    int status; /* INCIDENT_END: as waitpid(2) gives it, -1 if unknown */
    int signal;
    bool is_supervised;    /* INCIDENT_END: only the server has ended, and the script that started it goes on */
    bool was_told_to_stop; /* INCIDENT_END: it received SIGTERM, SIGINT or SIGQUIT, perhaps from an unrecorded sender */
    int call, error;
    enum fault_kind fault;
    enum fault_disk disk;
    enum incident_severity severity;
    uint64_t duration, bytes, syncs;
    struct flow_at longest;
    char text[INCIDENT_TEXT]; /* from the recorded program: escape it before printing */
    char detail[INCIDENT_TEXT / 2];
};

/* An option, a variable of the environment, or a key of a configuration file. */
struct incident_setting {
    char *name, *value;    /* a long value is cut */
    const char *separator; /* between them, as the user writes it */
};

/* One life of a server. */
struct incident_server {
    const struct store_process *process;
    const char *program; /* of the process that listens */
    uint64_t start;
    bool listens;
    struct incident_setting *setting;
    size_t settings;
};

struct complaints;
struct last_line;

struct incidents {
    struct incident *item; /* by at.time */
    size_t count;
    size_t left_out;        /* records and uses of files for which there was no room */
    struct node_exit *exit; /* incident/exits.h; by their time */
    size_t exits;
    struct incident_server *server; /* by their start */
    size_t servers;
    struct complaints *complaints; /* may be NULL; the source is the number of a server's first process */
    struct complaints *warnings;   /* the same for the warnings that unnamed processes log; it lists no sources */
    struct map last_lines;         /* struct last_lines, by life */
    uint64_t end;                  /* ns: the limit that was given, or the start of the teardown, or the last event */
    bool has_teardown;             /* the test stopped all servers at `end`; what followed is left out */
    struct incident sync;          /* the longest sync of a server, however short; `count` 0: there was none */
    struct host_table hosts;
};

struct exchange_listener;

/* Reads the run up to the event `until`, of which process and sequence are set (NULL: all of it). `process` is the list
 * of store_processes, and must outlive the result. A run without streams has no incidents. NULL: the run is damaged. */
struct incidents *incidents_read(const struct run *run, const struct flow_at *until, bool may_have_teardown,
                                 struct exchange_listener *listener);
void incidents_free(struct incidents *all); /* accepts NULL */

/* Whether the node is the subject of the incident, or one of the nodes that a fault names. */
bool incident_is_of(const struct incident *i, const char *node);
/* Whether the test or an injected fault did this to a server. */
bool incident_is_external(const struct incident *i);
/* Whether another process removed, replaced, truncated or overwrote a server's files. */
bool incident_is_file_change(const struct incident *i);
/* Whether an errno means that the disk is full or fails. */
bool incident_is_disk_error(int error);
/* Whether the incident takes its nodes down: an end, `drd fault kill` or `drd fault crash`. */
bool incident_is_down(const struct incident *i);
/* The next record of this kind and node (NULL: any node) after `previous` (NULL: the first). NULL: there is none. */
const struct incident *incidents_next(const struct incidents *all, const struct incident *previous,
                                      enum incident_kind kind, const char *node);
/* The end of the incarnation that the process belongs to. NULL: it did not end. */
const struct incident *incidents_end_of(const struct incidents *all, const struct store_process *p);
/* The line in which the process, or another process of its incarnation, gave the reason for its end. That is seldom its
 * last line. NULL: it gave none. */
const struct incident *incidents_last_error(const struct incidents *all, const struct store_process *p);
/* The last lines that a server and its children wrote to their outputs and log files; those of the children up to the
 * time `until`. Returns their number, and sets *first to the oldest. Only the last lines before `end` are kept
 * (log/last_lines.h). */
size_t incidents_last_lines(const struct incidents *all, const struct store_process *p, uint64_t until, size_t most,
                            const struct last_line **first);
/* Whether a line may give the reason for the end of the process, and does so better than `best`, which may be NULL. */
bool incident_is_better_reason(const struct incident *i, const struct incident *best, const struct store_process *p);
/* Why the node was down at that time, else the latest pause or fault that was in force for it. NULL: there is none. */
const struct incident *incidents_trouble(const struct incidents *all, const char *node, uint64_t time);

/* ":2380" of an address. NULL: it has no port. */
const char *incident_port(const char *address);
/* Whether a process that listens on `listening` accepts connections to `address`. */
bool incident_address_fits(const char *address, const char *listening);
/* The same for a listen or bind. The name or address of a simulated host fits only that host. */
bool incidents_bind_fits(const struct incidents *all, const char *address, const struct incident *bind);
/* The socket on which the node (NULL: any node) listened for that address at that time. NULL: there was none. */
const struct incident *incidents_listener(const struct incidents *all, const char *node, const char *address,
                                          uint64_t time);

/* The partition that separated the two nodes at that time, in either direction. NULL: there was none. Sets *until, if
 * it is given, to the heal that reconnected these two. */
const struct incident *incidents_cut(const struct incidents *all, const char *a, const char *b, uint64_t time,
                                     uint64_t *until);

extern const char *const incident_kind_names[INCIDENT_KINDS]; /* for JSON: "call failed" */

#endif
