/* The state of one pass over a run, shared by the files of src/read/incident/. */
#ifndef DRD_INCIDENT_COLLECTOR_H
#define DRD_INCIDENT_COLLECTOR_H

#include "flow/flow_lookup.h"
#include "incident/incident.h"
#include "requests/exchange.h"
#include "util/map.h"

#define MILLISECONDS(n) ((uint64_t)(n) * 1000000u)
#define CLOCK_SLACK MILLISECONDS(20) /* the time stamps of two processes can be this far apart */
#define COLLECTOR_SOCKETS 1024
#define COLLECTOR_SHAPES 65536

struct record {
    struct incident incident;
    uint64_t key; /* in collector.open */

    /* The state before the possible teardown number `attempt` began. */
    unsigned attempt;
    uint64_t saved_count;
    struct flow_at saved_last;
};

/* The latest records of one kind. */
struct record_ring {
    struct record *record[INCIDENTS_KEPT];
    uint64_t added;
};

struct sent_signal {
    int number; /* 0: none */
    const struct store_process *sender;
    struct flow_at at;
};

/* One incarnation of a node, with all its processes. An unnamed process is a life by itself. */
struct life {
    const struct store_process *first;
    const struct store_process *main; /* the process whose end is the end of the life */
    bool has_started, is_replaced;    /* replaced: the next incarnation has started */
    bool listens, accepts;
    bool is_server;      /* lives_finish sets it */
    bool accepts_others; /* not only its own connections, with which some programs emulate socketpair(2) */
    bool is_faulted;     /* by drd fault kill or crash */
    struct sent_signal signal;
    uint64_t syncs;
    bool has_old_files, reads_old_files, syncs_new_files; /* old: an earlier incarnation synced them */
};

/* The times of a thread's latest events, from which the duration of a sync follows. */
struct thread_clock {
    uint64_t latest, before;
    bool is_stamp;            /* `latest` is of a time stamp */
    bool is_stale, was_stale; /* of `latest` and `before`: the thread has slept since then */
};

struct process_state {
    struct life *life;
    int status; /* also from a parent's wait */
    bool has_exited, is_reaped, listens;
    uint64_t stopped;                  /* ns: when a recorded process last sent it SIGSTOP */
    struct process_settings *settings; /* NULL: it was forked, or has ended as no server */
    struct process_calls *calls;       /* NULL: it has had no event */
    struct thread_clock *thread;
    size_t threads;
    struct output *output; /* NULL: no unfinished lines */

    struct sent_signal stop;        /* the first SIGTERM, SIGINT or SIGQUIT that it received; the sender is not set */
    bool ends_late;                 /* after the reading stopped, at its own error message */
    bool has_ended;                 /* its last event was read */
    struct exit_reasons *reasons;   /* NULL: it has reported no problem, or it has ended */
    struct node_exit *exit;         /* NULL: it has not ended, or it left neither a message nor a file */
    struct tracked_file *last_read; /* of data files */
    char *missing;                  /* the last data file that it did not find */
    struct flow_at missed;
    uint64_t stated_key, stated_size; /* the path and the size of its last stat(2) */
};

/* A bound or listening socket. */
struct bound_socket {
    const struct store_process *process; /* NULL: unused */
    uint64_t id;                         /* of the socket in the flow */
    char address[FLOW_ADDRESS_MAX];
    bool is_closed;
    uint64_t key; /* of its INCIDENT_LISTEN; 0: it does not listen */
};

/* A series of signals that may turn out to be the test's teardown. */
struct teardown {
    unsigned attempt;
    uint64_t begin, last; /* begin 0: there is no such series, or the test went on after it */
};

struct collector {
    const struct store_process *process;
    size_t processes;
    struct process_state *state; /* in the order of `process` */
    struct life *life;
    size_t lives;
    struct map by_pid; /* the last process that had the pid */
    struct flow *flow;
    struct exchanges exchanges;
    const struct trace_event *event; /* the current one */

    struct record_ring ring[INCIDENT_KINDS];
    size_t left_out;        /* uses of files for which there was no room */
    struct map *last_lines; /* of the result */
    struct map open;        /* records that repeats are folded into, by key */
    uint64_t disturbed;     /* ns: the latest fault or signal */
    struct teardown teardown;

    struct sent_signal *unaddressed; /* signals to a process group, or to an unknown pidfd */
    size_t unaddressed_count;
    struct bound_socket socket[COLLECTOR_SOCKETS];
    uint64_t sockets;
    struct map files;  /* struct tracked_file, by path */
    struct map unread; /* the bytes in each pipe, as an int64_t, by its channel */
    struct complaints *complaints, *warnings;
    bool has_disk_fault;
    bool stops_early;  /* The reading ends at an event, so later signals are not seen. */
    bool is_replacing; /* DRD's operator has begun to replace a member, and has not renewed it yet. */
    bool is_past_end;  /* Only the last words of one process are still being read. */
    struct incident longest_sync;
    uint64_t server_shapes[COLLECTOR_SHAPES / 64]; /* a bit for each log line that a server wrote */
};

/* records.c */
/* A hash of the words that have no digits and are no paths. */
uint64_t shape_of_words(const char *text);
struct incident *records_add(struct collector *c, enum incident_kind kind, const struct store_process *p,
                             const struct flow_at *at);
/* The key under which repeats fold. Clients that run the same program count as one subject. */
uint64_t records_key(const struct collector *c, enum incident_kind kind, const struct store_process *p, uint64_t what);
/* Counts a repeat, or adds a record: then its `count` is 1, and the caller fills it in. */
struct incident *records_fold(struct collector *c, enum incident_kind kind, const struct store_process *p, uint64_t key,
                              const struct flow_at *at);
struct incident *records_find(const struct collector *c, uint64_t key); /* NULL: none is open */
/* Ends the open record with this key, if there is one. */
void records_close(struct collector *c, uint64_t key, uint64_t time);
/* The records of a kind, oldest first. NULL: there are no more. */
struct incident *records_at(const struct collector *c, enum incident_kind kind, size_t index);
/* Moves the records before all->end into `all`, and frees the rest. */
void records_finish(struct collector *c, struct incidents *all);

/* lives.c */
void lives_init(struct collector *c);
const struct store_process *collector_process(const struct collector *c, uint32_t number); /* NULL: the recorder */
struct process_state *collector_state(const struct collector *c, const struct store_process *p);
bool collector_is_server(const struct collector *c, const struct store_process *p);  /* accepts NULL */
bool collector_is_command(const struct collector *c, const struct store_process *p); /* also after an execve */
/* Whether a signal that the test did not send has ended it. All events must have been seen. */
bool collector_has_died(const struct collector *c, const struct store_process *p);
bool collector_is_gone(const struct collector *c, const struct store_process *p, uint64_t time);
/* Another process that holds the lock or the other end of the descriptor. NULL: there is none. */
const struct store_process *collector_holder(const struct collector *c, const struct store_process *p,
                                             int64_t descriptor, enum flow_holding what);
void lives_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
void lives_finish(struct collector *c, uint64_t end);

/* faults.c */
void faults_see(struct collector *c, const struct trace_event *event);
/* The disk fault of this kind that is in force for the process. NULL: there is none. */
const struct incident *faults_of_disk(const struct collector *c, const struct store_process *p, enum fault_disk disk);
void faults_see_restart(struct collector *c, uint64_t time);

/* teardown.c */
void teardown_see_stop(struct collector *c, uint64_t time);
void teardown_cancel(struct collector *c); /* the test goes on */
/* Whether the last series of signals stopped all servers, shortly before `end`. */
bool teardown_is_confirmed(const struct collector *c, uint64_t end);

/* network.c */
void network_address_text(struct trace_bytes bytes, char out[FLOW_ADDRESS_MAX]);
void network_attach(struct flow_handler *handler);
void network_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
void network_finish(struct collector *c, const struct host_table *hosts);

/* files.c */
void files_attach(struct flow_handler *handler);
void files_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
const char *files_path(const struct flow_file *file); /* also after its directory was renamed */
bool files_is_fifo(const struct collector *c, const struct flow_file *file);
bool files_is_data(const struct collector *c, uint64_t path_key); /* a server wrote it */
bool files_is_system(const char *path);
bool files_is_log(const struct flow_file *file);
void files_mark_log(struct collector *c, struct flow_file *file);
/* Whether other processes have removed every file that the earlier incarnations of the node wrote. */
bool files_see_restart(struct collector *c, struct life *life);
void files_lose_power(struct collector *c, const char *node, const struct flow_at *at);
/* Sets x->file, at the end of the process. The message must be set. */
void files_describe_exit(struct collector *c, struct node_exit *x);
/* The data file that the process read just before an error about stored data. Its path is "" if there is none. */
struct exit_file;
void files_describe_error(struct collector *c, const struct store_process *p, const struct incident *error,
                          struct exit_file *out);
void files_finish(struct collector *c);

/* data_file.c. A data file passes both tests. */
bool data_file_has_name(const char *path, const char *program);
bool data_file_has_content(const struct flow_read *first, bool is_written_by_server);

/* exits.c. `said` is the problem that the line reports; NULL: it reports none. */
void exits_see_line(struct collector *c, const struct store_process *p, const char *line, const struct incident *said);
void exits_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
void exits_see_end(struct collector *c, const struct store_process *p);
void exits_finish(struct collector *c, struct incidents *all); /* after lives_finish */

/* disk.c */
void disk_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
void disk_see_failure(void *collector, const struct flow_failure *failure);
void disk_see_sync(struct collector *c, const struct store_process *p, const char *path, uint64_t duration,
                   const struct flow_at *at);

/* blocked.c */
void blocked_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
bool blocked_see_parcel(void *context, const struct flow_parcel *parcel); /* as flow_handler.parcel */
void blocked_finish(struct collector *c, struct store *s, uint64_t end);  /* while the flow exists */

/* settings.c */
void settings_see_start(struct collector *c, const struct store_process *p, const struct trace_event *event);
void settings_see_read(struct collector *c, const struct store_process *p, const struct flow_read *r);
void settings_forget(struct collector *c, const struct store_process *p);
void settings_finish(struct collector *c, struct incidents *all); /* before files_finish */
void incident_settings_free(struct incident_setting *item, size_t count);

/* output.c */
void output_see(struct collector *c, const struct store_process *p, const struct trace_event *event);
void output_end(struct collector *c, const struct store_process *p);
void output_free(struct incidents *all);
void output_finish(struct collector *c, const struct incidents *all); /* after settings_finish */

#endif
