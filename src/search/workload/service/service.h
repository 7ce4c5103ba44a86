/* The workload for any service: the nodes of a Procfile, and two requests (docs/service.md). It knows nothing else
 * about the service. Before the faults, it learns how the service answers. */
#ifndef DRD_WORKLOAD_SERVICE_SERVICE_H
#define DRD_WORKLOAD_SERVICE_SERVICE_H

#include <netinet/in.h>
#include <sys/types.h>

#include "history/operations.h"
#include "record/procfile.h"
#include "workload/service/request.h"
#include "workload/workload.h"

#define PORTS_MOST 12
#define WORDS_SIZE 400

struct port {
    char host[INET6_ADDRSTRLEN];
    unsigned number;
    unsigned peers; /* grows with the connections of other nodes */
};

struct node {
    struct service *service;
    const struct recorder_node *line;
    pid_t pid; /* of the last start by the workload; 0: that has ended */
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
    struct port port[PORTS_MOST];
    size_t ports;
    struct port target; /* of requests; without a number, it gets none */
    bool answers;       /* there, in the protocol of the requests */
    bool is_reader;     /* It showed all writes before the faults. */
    struct write *last; /* of its client */
};

/* A request with its answer. */
struct exchange {
    size_t number;
    enum operation_kind kind;
    enum operation_outcome outcome; /* by what is known about acknowledgements now */
    struct node *node;
    struct write *write; /* that it sends, or whose key it reads */
    struct write *shown; /* the latest of that key in a read's answer; NULL: none */
    struct answer answer;
    uint64_t call, answered; /* moments of the history; 0: not yet */
};

/* Each write has its own value. A key is written again only after an acknowledgement, so its values have one order. */
struct write {
    char key[16], value[16];
    struct exchange put;
    uint64_t answered;
    uint64_t known; /* when it was first acknowledged or read; 0: never */
    struct write *replaces, *replaced_by;
};

struct service {
    const char *put, *get;
    enum request_kind put_kind, get_kind;
    bool is_linearizable, is_simulated;
    bool is_sparing; /* of processors, requests and restarts. An older command must make the calls that it made. */
    struct procfile procfile;
    struct node node[PROCFILE_NODES];
    size_t nodes;
    char tag[5]; /* tells the values of this run from those in old data */
    uint64_t patience;
    struct acknowledgements acknowledgements;
    size_t readers;
    bool can_replace;
    struct write **write;
    size_t writes;
    struct exchange **exchange; /* the history, in the order of the calls */
    size_t exchanges;
    uint64_t moment;      /* counts the calls and the answers */
    size_t first_checked; /* Earlier writes may have gone to a wrong port. */
};

/* ---- nodes.c ---- */

void nodes_start(struct service *s);
void nodes_stop(const struct service *s); /* A signal handler may call it. */
bool nodes_tend(struct service *s); /* before the faults: starts nodes that have failed again. False: none runs. */
void nodes_repair(struct service *s, bool is_first); /* after the faults, in the simulator */
bool node_is_given_up(const struct node *n);         /* It keeps crashing, and is not restarted any more. */
pid_t shell_start(const char *command, const char *directory, char *const *variables, int output);

/* ---- ports.c ---- */

void ports_read(struct node *n);
void ports_rank(struct service *s); /* reads those of all nodes; the likeliest port for clients comes first */

/* ---- ask.c ---- */

struct answer command_ask(const char *command, const char *directory, uint64_t patience);
struct write *service_put(struct node *n, struct write *replaces);
const struct exchange *service_get(struct node *n, struct write *w);
struct write *write_shown(const struct answer *a, struct write *w); /* the latest of its key; NULL: none */
bool service_shows(struct node *n, struct write *w);
bool write_is_acknowledged(const struct write *w);
char *words_flatten(const char *text);                             /* This result and the next are to be freed. */
char *answer_line(enum request_kind kind, const struct answer *a); /* without a verb */
const char *answer_words(enum request_kind kind, const struct answer *a, char out[WORDS_SIZE]);
const char *put_words(const struct write *w, char out[WORDS_SIZE]);
const char *get_words(struct node *n, struct write *w, char out[WORDS_SIZE]); /* asks again */

/* ---- history.c ---- */

void exchange_begin(struct exchange *x, const char *request); /* which has its kind, node and write */
void exchange_end(struct exchange *x, struct answer a);
void acknowledgement_add(const struct write *sample); /* learns from its answer, and judges all writes again */

/* ---- learn.c, ending.c: these end the workload if they fail ---- */

void service_learn(struct service *s);
void service_check(struct service *s);

#endif
