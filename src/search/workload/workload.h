/* drd_workload: clients and an operator for a real server. It is an ordinary program that runs in the simulator, and
 * uses only what docs/service.md offers to every workload.
 *
 * Its threads share one lock, which a thread releases only in workload_sleep and workload_poll. So the records of a
 * workload need no locks of their own. */
#ifndef DRD_WORKLOAD_WORKLOAD_H
#define DRD_WORKLOAD_WORKLOAD_H

#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "simulate/chance.h"
#include "util/error.h"
#include "util/units.h"

#define WORKLOAD_NODES 7 /* at most. They have the numbers 1 to 7, and the names n1 to n7. */

enum workload_profile { PROFILE_PROCESS, PROFILE_POWER, PROFILE_DAMAGE };

struct workload_options {
    const char *server;
    int nodes;
    enum workload_profile profile;
    char *const *flags;  /* the user's, for each server; ends with NULL */
    const char *actions; /* names with commas between; NULL: a random half */
};

/* Each returns if all promises were kept. */
void etcd_workload(const struct workload_options *o, struct chance *c);
void nats_workload(const struct workload_options *o, struct chance *c);
void service_workload(int argc, char **argv, struct chance *c);

/* ---- threads.c. Times are ns since the workload began. ---- */

void workload_begin(void);
uint64_t workload_now(void);
void workload_sleep(uint64_t ns);
bool workload_poll(struct pollfd *fd, size_t count, uint64_t deadline); /* false: the deadline came first */

/* A new thread repeats `step` until `end`, and sleeps about `pause` before each. It has random numbers of its own, so a
 * fault that is removed from a plan does not change them. */
void workload_loop(struct chance *c, uint64_t end, uint64_t pause, void (*step)(void *context, struct chance *c),
                   void *context);
void workload_loops_end(void);                                                     /* moves their end to now */
void workload_join(void);                                                          /* waits for all loops */
void workload_parallel(size_t threads, void (*run)(void *context), void *context); /* waits for them too */

/* Repeats `attempt` until it succeeds or `ns` have passed. `e` gets the last error. */
bool workload_within(uint64_t ns, bool (*attempt)(void *context, struct drd_error *e), void *context,
                     struct drd_error *e);

/* ---- report.c ---- */

struct promise {
    const char *name;      /* one word, which is the same in all runs */
    int node;              /* that broke it; 0: not known */
    const char *node_name; /* the same, for a node without a number */
    const char *data;      /* of a value that is lost, without blanks; may be NULL */
    uint64_t acknowledged; /* when that value was; 0: not known */
    const char *setting;   /* NAME=VALUE, which documents the loss; may be NULL */
};

extern void (*workload_at_end)(void); /* may be NULL */
void workload_end(int status) __attribute__((noreturn));
void workload_log(const char *format, ...) __attribute__((format(printf, 1, 2)));
void workload_ready(void);
void workload_broken(const struct promise *p, const char *format, ...) __attribute__((noreturn, format(printf, 2, 3)));
void workload_unchecked(const char *format, ...) __attribute__((noreturn, format(printf, 1, 2)));

/* ---- operator.c ---- */

struct action {
    const char *name;
    int least_nodes; /* that it needs */
    /* Calls action_begin just before its first request. If it returns before that, it does not count. */
    bool (*act)(void *context, struct chance *c, struct drd_error *e);
};

void action_begin(int node); /* 0: it has no particular target */
/* These two print the lines about an action. `node` may be "". The second returns `is_done`. */
void action_begin_at(const char *name, const char *node);
bool action_end(const char *name, bool is_done, const struct drd_error *e);
/* Starts a loop with some actions of the table, which ends with an empty row. */
void workload_operate(const struct workload_options *o, const struct action *table, struct chance *c, uint64_t end,
                      uint64_t pause, void *context);

/* ---- cluster.c ---- */

#define CONTROL_LINE 800

const char *cluster_directory(void); /* new and empty, for data and configurations */
/* Sets the words with which a node starts from now on, also after a fault. NULL: a start ends at once. */
void cluster_configure(int node, const char *const *argv);
void cluster_start(int node);                        /* for the first time */
bool cluster_stop(int node, struct drd_error *e);    /* sends SIGTERM */
bool cluster_restart(int node, struct drd_error *e); /* waits until the node has ended, and starts it */
void cluster_repair(void);                           /* undoes all faults, and starts the nodes that are down */
void cluster_node_repair(const char *name);
bool cluster_ask(const char *line, char *answer, size_t size, struct drd_error *e); /* asks the simulator */
bool cluster_signal(int node, int number, struct drd_error *e);
bool cluster_fault(struct drd_error *e, const char *format, ...) __attribute__((format(printf, 2, 3))); /* drd fault */
int cluster_node_main(const char *path); /* the first program of a node */

/* ---- tcp.c ---- */

int tcp_connect(uint16_t port, uint64_t deadline, struct drd_error *e); /* a nonblocking socket on 127.0.0.1, or -1 */
int tcp_connect_to(const char *host, uint16_t port, uint64_t deadline, struct drd_error *e); /* a numeric host */
bool tcp_send(int fd, const void *data, size_t size, uint64_t deadline, struct drd_error *e);
/* Returns the number of bytes; 0 at the deadline; -1 if the connection has ended. `e` says which. */
long tcp_receive(int fd, void *data, size_t size, uint64_t deadline, struct drd_error *e);
extern bool tcp_keeps_alive; /* An option, because its calls would change the runs of older commands. */

#endif
