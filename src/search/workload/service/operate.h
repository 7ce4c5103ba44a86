/* The operator of a service. The simulator tells it what to do (simulate/operator.h). It does one action at a time, and
 * none after an action has failed. The final checks then judge the service. */
#ifndef DRD_WORKLOAD_SERVICE_OPERATE_H
#define DRD_WORKLOAD_SERVICE_OPERATE_H

#include "workload/service/service.h"

#define MEMBERS_TO_SPARE_ONE 3 /* Fewer cannot commit without one of them. */

/* ---- operate.c ---- */

void service_operate(struct service *s, uint64_t period); /* returns after the faults, which last at least `period` */
void faults_extend(struct service *s, uint64_t ns);
uint64_t action_deadline(const struct service *s); /* for a wait that begins now */

/* ---- member.c ---- */

/* Returns what follows "ok", until the next question; otherwise NULL. */
const char *operator_ask(const char *format, ...) __attribute__((format(printf, 1, 2)));
bool node_is_server(const struct node *n); /* It may also be a gateway or a database. */
bool node_is_member(const struct node *n);
size_t members_count(const struct service *s);
struct node *node_after(const struct node *n); /* The first follows the last. */
void member_set(const struct node *n, const char *name, const char *value);
bool member_stop(struct node *n, struct drd_error *e); /* and keeps it down */
void member_start(struct node *n);
int member_status(const struct node *n); /* as waitpid gives it; -1: it runs */
void members_supervise(struct service *s);
/* Waits until the node runs, and shows a new write. Another node may show it if this one is down or serves no reads. */
bool member_await(struct node *n, struct drd_error *e);
bool member_restart(struct node *n, struct drd_error *e);

/* ---- lag.c, replace.c ---- */

bool member_lag(struct node *n, size_t writes, struct drd_error *e);
bool member_replace(struct node *n, struct drd_error *e);

#endif
