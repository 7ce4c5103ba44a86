/* What the operator does to one node. */
#include "workload/service/operate.h"

#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define STOP_PATIENCE (10 * SECOND) /* as Docker's */
#define STOP_LOOK (100 * MILLISECOND)
#define LOOK (400 * MILLISECOND)
#define RESTART_PAUSE SECOND /* It doubles, because a start may cost more than all requests. */
#define PIECE 400            /* bytes of a value that fit a question */

const char *operator_ask(const char *format, ...)
{
    static char answer[CONTROL_LINE];
    char question[CONTROL_LINE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(question, sizeof question, format, arguments);
    va_end(arguments);

    memset(answer, 0, sizeof answer);
    if (!cluster_ask(question, answer, sizeof answer, NULL))
        return NULL;
    answer[strcspn(answer, "\n")] = '\0';
    const char *rest = answer + strlen("ok");
    return rest + (*rest == ' ');
}

bool node_is_server(const struct node *n)
{
    return n->pid && n->has_listened;
}

bool node_is_member(const struct node *n)
{
    return node_is_server(n) && (!n->service->put || node_may_serve(n));
}

size_t members_count(const struct service *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->nodes; i++)
        count += node_is_member(&s->node[i]);
    return count;
}

struct node *node_after(const struct node *n)
{
    struct service *s = n->service;
    return &s->node[(size_t)(n + 1 - s->node) % s->nodes];
}

void member_set(const struct node *n, const char *name, const char *value)
{
    operator_ask("set %s %s=", n->line->name, name);
    for (size_t at = 0; at < strlen(value); at += PIECE)
        operator_ask("extend %s %.*s", n->line->name, PIECE, value + at);
}

int member_status(const struct node *n)
{
    const char *status = operator_ask("status %s", n->line->name);
    return status ? (int)strtol(status, NULL, 10) : -1;
}

/* All its processes get the signal, as under systemd, because a shell does not pass it on. */
bool member_stop(struct node *n, struct drd_error *e)
{
    char *pids = (char *)operator_ask("hold %s", n->line->name);
    if (!pids)
        return error_set(e, DRD_EXIT_CANNOT, "DRD could not start %s again", n->line->name);
    n->is_held = true;
    for (pid_t pid; (pid = (pid_t)strtol(pids, &pids, 10)) > 0;)
        kill(pid, SIGTERM);

    const uint64_t deadline = workload_now() + STOP_PATIENCE;
    while (member_status(n) < 0 && workload_now() < deadline)
        workload_sleep(STOP_LOOK);
    if (member_status(n) < 0)
        cluster_fault(NULL, "kill %s", n->line->name);
    return true;
}

void member_start(struct node *n)
{
    operator_ask("release %s", n->line->name);
    cluster_fault(NULL, "restart %s", n->line->name);
    n->is_held = false;
    n->exits.count = 0;
}

/* A node may exit because it found no leader. A node that a fault has killed is restarted by the plan. */
void members_supervise(struct service *s)
{
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        const int status = node_is_server(n) && !n->is_held ? member_status(n) : -1;
        if (status < 0 || status == SIGKILL) {
            n->exits.restart_at = 0;
        } else if (!n->exits.restart_at) {
            n->exits.restart_at = workload_now() + (RESTART_PAUSE << n->exits.count++);
        } else if (workload_now() >= n->exits.restart_at) {
            cluster_fault(NULL, "restart %s", n->line->name);
            n->exits.restart_at = 0;
        }
    }
}

/* The clients keep writing, so the operator only reads. A follower needs time to learn of a commit. */
static bool shows_write_since(struct node *n, uint64_t moment)
{
    struct service *s = n->service;
    size_t end = s->writes;
    workload_sleep(LOOK);
    const bool must_show = !n->is_held && n->is_reader && s->readers > 1;
    for (size_t tried = 0; end && tried < s->nodes; end--) {
        struct write *w = s->write[end - 1];
        if (w->put->call && w->put->call <= moment)
            return false;
        if (!w->answered || w->put->answer.kind != ANSWER_GIVEN)
            continue;
        tried++;
        if (must_show ? service_shows(n, w) : write_is_readable(w)) {
            s->writer = w->put->node;
            return true;
        }
    }
    return false;
}

static bool listens(const struct node *n)
{
    const char *listeners = operator_ask("listeners %s", n->line->name);
    return listeners && strchr(listeners, ',');
}

bool member_await(struct node *n, struct drd_error *e)
{
    struct service *s = n->service;
    const uint64_t deadline = action_deadline(s);
    uint64_t since = s->moment;
    while (workload_now() < deadline) {
        members_supervise(s);
        if (!n->is_held && !listens(n)) {
            workload_sleep(LOOK);
            since = s->moment;
        } else if (!s->put) {
            workload_sleep(FIRST_ELECTION);
            return true;
        } else if (shows_write_since(n, since)) {
            return true;
        }
    }
    return error_set(e, DRD_EXIT_CANNOT, "no new write could be read %s %s", n->is_held ? "without" : "with",
                     n->line->name);
}

bool member_restart(struct node *n, struct drd_error *e)
{
    if (!member_stop(n, e))
        return false;
    member_start(n);
    return member_await(n, e);
}
