/* The workload for any service: the nodes of a Procfile, and two requests (docs/service.md). It knows nothing else
 * about the service. Before the faults, it learns how the service answers. */
#ifndef DRD_WORKLOAD_SERVICE_SERVICE_H
#define DRD_WORKLOAD_SERVICE_SERVICE_H

#include <netinet/in.h>
#include <sys/types.h>

#include "history/operations.h"
#include "record/procfile_address.h"
#include "record/procfile_operations.h"
#include "simulate/plan.h"
#include "workload/service/likeness.h"
#include "workload/service/request.h"
#include "workload/workload.h"

#define PORTS_MOST 12
#define WORDS_SIZE 400
#define RECOVERY_SECONDS 60
#define AFTER_FAULTS (2 * SECOND)
#define FIRST_ELECTION (3 * SECOND) /* hashicorp/raft and etcd's library need up to 2 s. */
#define FIRST_PATIENCE (8 * SECOND) /* for an answer, while nothing is known about its usual time */
#define LATE_PORT (8 * SECOND)      /* A node may open its port for clients this long after its port for peers. */

struct port {
    char host[INET6_ADDRSTRLEN];
    unsigned number;
    unsigned peers;   /* grows with the connections of other nodes */
    bool is_favoured; /* It is the node's $PORT, which by convention is for clients. Set by ports_rank. */
};

/* The ports of a node when one of them served a client. */
struct layout {
    struct port served; /* number 0: none has */
    unsigned number[PORTS_MOST];
    size_t ports;
    bool is_shared;     /* Peers use that port, and no other more. */
    bool has_peer_port; /* They use another more. */
};

/* The process of --client for one node. */
struct program {
    char *command; /* as it was started; NULL: it does not run */
    pid_t pid;
    int fd;              /* for its answers */
    int requests[2];     /* a pipe. The workload keeps both ends, so that it gets no SIGPIPE. */
    bool is_taken;       /* by a thread */
    uint64_t owed_since; /* 0: it has answered each request */
    struct buffer output;
};

struct node {
    struct service *service;
    const struct recorder_node *line;
    char host[INET_ADDRSTRLEN]; /* its own address; "": it is no host */
    pid_t pid;                  /* of the last start by the workload; 0: that has ended */
    pid_t group;
    int status;
    bool is_struck; /* A fault has killed it, so the simulator starts it from then on. */
    unsigned starts;
    bool seeks_peer; /* A connection of it was refused. */
    struct {
        unsigned count; /* in a row after the faults, with one status */
        int status;
        uint64_t restart_at; /* 0: its latest end is not counted yet */
    } crashes;
    struct {
        unsigned count;
        uint64_t restart_at;
    } exits;      /* likewise, while the operator waits */
    bool is_held; /* The operator keeps it down. */
    char *doubt;  /* why it may be no member any more; may be NULL */
    struct port port[PORTS_MOST];
    size_t ports;
    bool has_listened;
    struct port target; /* of requests; without a number, it gets none */
    bool is_named;      /* The user has chosen the target. */
    bool has_had_target;
    struct layout layout;
    struct {
        bool is_needed, is_running;
        uint64_t ports, since; /* a digest of its ports, and when they changed or were last all tried */
    } search;
    bool was_reached; /* at its target, which may have closed the connection to refuse */
    bool answers;     /* at its target, in the protocol of the requests */
    bool is_late;     /* It had not served when the faults began. */
    bool is_reader;   /* It showed all writes before the faults, or is late and has shown one. */
    struct program program;
    struct {
        uint64_t at, pause;
        uint64_t moment;        /* of the look before */
    } renewal;                  /* the next look whether that program needs a restart */
    struct write *last;         /* of its client */
    struct exchange *last_read; /* that has ended */
};

/* A request with its answer. The history is the list of all. */
struct exchange {
    size_t number;
    enum operation_kind kind;
    enum operation_outcome outcome; /* by what is known about acknowledgements now */
    struct node *node;
    struct port port;
    struct write *write;     /* that it sends, or whose key it reads */
    struct write *shown;     /* the latest of that key in a read's answer; NULL: none */
    struct answer answer;    /* A read keeps its text until the next read of its node ends. */
    uint64_t call, answered; /* moments of the history; 0: not yet */
    struct exchange *next;
};

/* Each write has its own value. A key is written again only after an acknowledgement, so its values have one order. */
struct write {
    char key[16], value[16];
    struct exchange *put;
    uint64_t answered;
    uint64_t known; /* when it was first acknowledged or read; 0: never */
    struct write *replaces, *replaced_by;
    bool was_shown;
    bool is_filler;  /* The operator sent it to get a snapshot. */
    bool is_skipped; /* It is a filler that is not read back. */
};

struct service {
    const char *put, *get, *client;
    enum request_kind put_kind, get_kind;
    bool is_linearizable, is_simulated;
    bool has_script; /* It has started the nodes, and `procfile` lists them. */
    struct procfile procfile;
    struct node node[PROCFILE_NODES];
    size_t nodes;
    char tag[5]; /* tells the values of this run from those in old data */
    uint64_t patience;
    struct likeness likeness;
    struct write *opening; /* the first that could be read back */
    struct layout layout;  /* of the node that took it */
    size_t readers;
    bool can_replace;
    struct write **write;
    size_t writes;
    size_t first_checked; /* Earlier writes may have gone to a wrong port. */
    struct exchange *first, *latest;
    uint64_t moment;                     /* counts the calls and the answers */
    uint64_t faults_began, faults_ended; /* moments; 0: not yet */
    struct procfile_operations operations;
    uint64_t period, faults_until; /* how long faults last without an action, and when they end */
    struct node *writer;           /* of the last write that the operator could read */
};

/* ---- nodes.c ---- */

void nodes_start(struct service *s);
void nodes_stop(const struct service *s); /* A signal handler may call it. */
bool nodes_tend(struct service *s); /* before the faults: starts nodes that have failed again. False: none runs. */
void nodes_repair(struct service *s, bool is_first); /* after the faults, in the simulator */
bool node_is_given_up(const struct node *n);         /* It keeps crashing, and is not restarted any more. */
/* `output` gets the errors too, unless there is an `input`. Each may be -1. */
pid_t shell_start(const char *command, const char *directory, char *const *variables, int input, int output);

/* ---- script.c ---- */

void script_run(struct service *s, const char *typed); /* a shell command */

/* ---- ports.c ---- */

void ports_read(struct node *n);
struct port port_unmap(struct port p); /* ::ffff:127.0.0.1 becomes 127.0.0.1 */
void ports_rank(struct service *s);    /* reads those of all nodes; the likeliest port for clients comes first */

/* ---- targets.c ---- */

void targets_name(struct service *s, const struct args_list *addresses);
void peers_await(struct service *s);              /* Their connections tell the ports apart. */
bool target_may_open_later(const struct node *n); /* after ports_rank: a request now may reach a port for peers */
void target_note(const struct exchange *x);
void targets_find(struct service *s); /* once the opening write is known */
void target_renew(struct node *n);    /* asks for its listeners again if a request has failed */
bool node_may_serve(const struct node *n);

/* ---- ask.c ---- */

struct answer command_ask(const char *command, const char *directory, char *const *variables, uint64_t patience);
bool service_names(const struct service *s, const char *request, const char *placeholder); /* there or in --client */
bool request_reaches_each_node(const struct service *s, const char *request, enum request_kind kind);
enum request_kind exchange_kind(const struct exchange *x);
char *exchange_fill(const struct exchange *x, const char *request); /* The result is to be freed. */
struct write *service_put(struct node *n, struct write *replaces);
const struct exchange *service_get(struct node *n, struct write *w);
bool service_shows(struct node *n, struct write *w);
size_t round_put(struct service *s);     /* writes a new key at each node, and returns the place of the first write */
bool write_is_readable(struct write *w); /* at any node */

/* ---- program.c ---- */

struct answer program_ask(struct node *n, const char *command, const char *line);
void programs_renew(struct service *s); /* after the faults: restarts those that show no new write */

/* ---- absence.c ---- */

bool read_is_unanswered(const struct exchange *read);
/* Whether more time cannot change what the nodes with a mark say about the key. `marks` has an element for each node.
 */
bool key_is_decided(const struct write *last, struct write *const *marks, uint64_t waited);
void reads_report(const struct service *s); /* counts what was read back before a difference ended the run */
void unanswered_report(struct node *n, struct write *w) __attribute__((noreturn));
void unanswered_note(struct node *n, struct write *w); /* for a run that ends with another broken promise */

/* ---- quote.c ---- */

char *error_quote(const char *output); /* one line, to be freed */

/* ---- history.c ---- */

struct exchange *exchange_create(struct node *n, enum operation_kind kind, struct write *w);
void exchange_begin(struct exchange *x, const char *request);
void exchange_end(struct exchange *x, struct answer a);
bool write_is_acknowledged(const struct write *w);
void acknowledgement_add(const struct write *sample); /* learns from its answer, and calls writes_judge */
void writes_judge(struct service *s);                 /* again, by all that is known now */

struct write_counts {
    size_t acknowledged;
    size_t unjudged; /* They took effect, and had a status of success, but an answer unlike the samples. */
    const struct write *last_acknowledged, *last_unjudged, *furthest; /* `furthest` has the best kind of answer. */
};

struct write_counts writes_count(const struct service *s, uint64_t from, uint64_t until); /* called in these moments */
/* The latest write from after the moment that the node has shown; NULL: none. */
const struct write *node_latest_shown(const struct node *n, uint64_t from);

/* ---- words.c: for people ---- */

char *words_flatten(const char *text);                             /* This result and the next are to be freed. */
char *answer_line(enum request_kind kind, const struct answer *a); /* without a verb */
const char *answer_words(enum request_kind kind, const struct answer *a, char out[WORDS_SIZE]);
const char *exchange_words(const struct exchange *x, char out[WORDS_SIZE]);

/* ---- These end the workload if they fail. Each has its own file. ---- */

void service_learn(struct service *s);
void stale_reads_check(struct service *s, const struct write *of_key);
void service_check(struct service *s);
/* `behind` does not show the latest writes, which others show; it may be NULL. */
void outage_report(struct service *s, struct node *behind, uint64_t began, int seconds) __attribute__((noreturn));
const struct node *node_unread(const struct service *s); /* NULL: there is none */
void membership_check(const struct service *s);
void coverage_check(const struct service *s);

#endif
