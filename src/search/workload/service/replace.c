/* The action `replace`: a member leaves, loses its files, and joins as a new member. */
#include "workload/service/operate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define COMMAND_PATIENCE (8 * SECOND)
#define FIRST_TRIES (3 * SECOND) /* before the member is stopped or started, which the command may need */
#define PAUSE SECOND

struct change {
    const char *name, *command; /* of the line */
    struct node *node;
    char answer[WORDS_SIZE]; /* to the last try */
};

/* A line that does not use its $PORT gets the port at which it serves clients. */
static long port_of(const struct node *n)
{
    const long given = procfile_port(&n->service->procfile, n->line);
    bool is_used = strstr(n->line->command, "$PORT") || strstr(n->line->command, "(PORT");
    for (size_t i = 0; i < n->layout.ports; i++)
        is_used |= n->layout.number[i] == given;
    return is_used || !n->target.number ? given : n->target.number;
}

static const char *host_of(const struct node *n)
{
    return *n->target.host ? n->target.host : n->port->host;
}

static bool change_try(struct change *c, const struct node *via)
{
    char *variable[] = {xasprintf("NODE=%s", c->node->line->name),
                        xasprintf("HOST=%s", host_of(c->node)),
                        xasprintf("PORT=%ld", port_of(c->node)),
                        xasprintf("VIA=%s", via->line->name),
                        xasprintf("VIA_HOST=%s", host_of(via)),
                        xasprintf("VIA_PORT=%ld", port_of(via)),
                        NULL};
    const struct answer a = command_ask(c->command, via->service->procfile.directory, variable, COMMAND_PATIENCE);
    answer_words(REQUEST_COMMAND, &a, c->answer);
    workload_log("%s %s via %s %s", c->name, c->node->line->name, via->line->name, c->answer);
    free(a.text);
    for (size_t i = 0; variable[i]; i++)
        free(variable[i]);
    return a.kind == ANSWER_GIVEN;
}

static bool change_make(struct change *c, uint64_t deadline)
{
    do {
        for (const struct node *via = node_after(c->node); via != c->node; via = node_after(via)) {
            if (node_is_member(via) && member_status(via) < 0 && change_try(c, via))
                return true;
        }
        workload_sleep(PAUSE);
        members_supervise(c->node->service);
    } while (workload_now() < deadline);
    return false;
}

/* A command that failed may have taken effect, so nothing is expected of the node any more. */
static bool change_give_up(const struct change *c, struct drd_error *e)
{
    error_set(e, DRD_EXIT_CANNOT, "the %s line kept failing for %s (it must be repeatable); the last try %s", c->name,
              c->node->line->name, *c->answer ? c->answer : "found no running member");
    c->node->doubt = xstrdup(e->message);
    c->node->is_reader = c->node->is_late = false;
    return false;
}

/* Some commands need the member itself. Others work only at a leader, which must then be another member. */
static bool member_leave(struct node *n, struct drd_error *e)
{
    struct change c = {"leave", n->service->operations.leave, .node = n};
    const bool has_left = change_make(&c, workload_now() + FIRST_TRIES);
    if (!member_stop(n, e))
        return false;
    if (has_left || change_make(&c, action_deadline(n->service)))
        return true;

    member_start(n);
    return change_make(&c, action_deadline(n->service)) ? member_stop(n, e) : change_give_up(&c, e);
}

static void member_empty(const struct node *n)
{
    for (const char *path; (path = operator_ask("made %s", n->line->name));) {
        if (remove(path))
            workload_unchecked("cannot empty %s: %s: %s", n->line->name, path, strerror(errno));
    }
    cluster_fault(NULL, "renew %s", n->line->name);
}

/* Some services add a member before it starts, and others only when it answers. */
static bool member_join(struct node *n, struct drd_error *e)
{
    struct service *s = n->service;
    struct change c = {"join", s->operations.join, .node = n};
    const bool has_joined = change_make(&c, workload_now() + FIRST_TRIES);
    member_set(n, "JOINED", "1");
    faults_extend(s, s->period / 2);
    member_start(n);
    if (!has_joined && !change_make(&c, action_deadline(s)))
        return change_give_up(&c, e);
    n->exits.count = 0;
    n->exits.restart_at = 0;
    return true;
}

bool member_replace(struct node *n, struct drd_error *e)
{
    const char *inherited = operator_ask("inherited %s", n->line->name);
    if (inherited)
        workload_unchecked("cannot empty %s, because it uses data from before the run; delete %s and its other data",
                           n->line->name, inherited);
    if (!member_await(n, e) || !member_leave(n, e))
        return false;
    if (!member_await(n, e)) { /* The others may still need its data. */
        n->doubt = xasprintf("the leave line succeeded for %s, but then %s", n->line->name, e->message);
        n->is_reader = n->is_late = false;
        member_start(n);
        return false;
    }
    member_empty(n);
    return member_join(n, e) && member_await(n, e);
}
