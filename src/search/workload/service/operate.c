/* Takes the operator's steps from the simulator, and does the rolling restarts and upgrades. */
#include "workload/service/operate.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "store/fault.h"
#include "util/alloc.h"
#include "util/text.h"

#define LOOK (250 * MILLISECOND)
#define PATIENCE (20 * SECOND) /* after the faults */
#define SHELL_CANNOT_EXECUTE 126
#define SHELL_NOT_FOUND 127

void faults_extend(struct service *s, uint64_t ns)
{
    operator_ask("faults %" PRIu64, ns);
    s->faults_until = MAX(s->faults_until, workload_now() + ns);
}

uint64_t action_deadline(const struct service *s)
{
    return MAX(workload_now(), s->faults_until) + PATIENCE;
}

/* A shell expands the values, as it would before a command. */
static void upgrade_set(const struct node *n)
{
    const struct service *s = n->service;
    for (const char *at = s->operations.upgrade; *at; at = procfile_assignment_skip(at)) {
        char *name = xstrndup(at, strcspn(at, "="));
        char *command = xasprintf("NODE=%s PORT=%ld\n%s\nprintf %%s \"$%s\"", n->line->name,
                                  procfile_port(&s->procfile, n->line), s->operations.upgrade, name);
        const struct answer a = command_ask(command, s->procfile.directory, NULL, FIRST_PATIENCE);
        if (a.kind != ANSWER_GIVEN || strchr(a.text, '\n'))
            workload_unchecked("the upgrade line gives %s no value of one line: %s", name, a.text);
        member_set(n, name, a.text);
        free(a.text);
        free(command);
        free(name);
    }
}

static bool member_upgrade(struct node *n, struct drd_error *e)
{
    if (!member_stop(n, e))
        return false;
    upgrade_set(n);
    member_start(n);
    if (member_await(n, e))
        return true;
    const int status = member_status(n);
    if (status == W_EXITCODE(SHELL_NOT_FOUND, 0) || status == W_EXITCODE(SHELL_CANNOT_EXECUTE, 0))
        workload_unchecked("the program of %s cannot be started after the upgrade; check \"upgrade: %s\"",
                           n->line->name, n->service->operations.upgrade);
    return false;
}

static bool servers_roll(struct node *first, bool (*act)(struct node *, struct drd_error *), struct drd_error *e)
{
    struct node *n = first;
    do {
        if (node_is_server(n) && !act(n, e))
            return false;
        n = node_after(n);
    } while (n != first);
    return true;
}

/* NULL: the action is possible. */
static const char *action_need(const struct node *n, enum fault_action action)
{
    const struct service *s = n->service;
    if (!node_is_member(n))
        return "a node that serves clients";
    switch (action) {
    case ACTION_LAG: return s->put ? NULL : "--put and --get";
    case ACTION_REPLACE:
        return s->operations.leave && members_count(s) > 1 ? NULL : "a cluster with leave and join lines";
    case ACTION_UPGRADE: return s->operations.upgrade ? NULL : "an upgrade line";
    default: return NULL;
    }
}

static void actions_offer(const struct node *n)
{
    unsigned offered = 0;
    for (enum fault_action action = 0; action < FAULT_ACTIONS; action++)
        offered |= action_need(n, action) ? 0 : 1U << action;
    operator_ask("offer %s %u", n->line->name, offered);
}

static bool action_do(struct node *n, const struct fault *step, struct drd_error *e)
{
    if (step->value == ACTION_LAG)
        return member_lag(n, (size_t)step->most, e);
    faults_extend(n->service, n->service->period / 2);
    if (step->value == ACTION_REPLACE)
        return member_replace(n, e);
    return servers_roll(n, step->value == ACTION_UPGRADE ? member_upgrade : member_restart, e);
}

static bool step_do(struct service *s, const struct fault *step)
{
    struct node *n = s->node;
    while (n < s->node + s->nodes && !text_is(n->line->name, step->names))
        n++;
    const char *name = fault_action_word[step->value];
    const char *need =
        n < s->node + s->nodes ? action_need(n, (enum fault_action)step->value) : "a node of the service";
    if (need)
        workload_unchecked("the step \"operate %s %s\" needs %s", step->names, name, need);

    struct drd_error e = {0};
    action_begin_at(name, step->names);
    return action_end(name, action_do(n, step, &e), &e);
}

void service_operate(struct service *s, uint64_t period)
{
    s->period = period;
    s->faults_until = workload_now() + period;
    for (size_t i = 0; i < s->nodes; i++)
        actions_offer(&s->node[i]);

    bool is_well = true;
    while (true) {
        struct fault step;
        const char *words = is_well ? operator_ask("action") : NULL;
        if (words && fault_read(&step, words, NULL)) {
            is_well = step_do(s, &step);
            s->faults_until = MAX(s->faults_until, workload_now());
        } else if (workload_now() < s->faults_until + AFTER_FAULTS) {
            workload_sleep(LOOK);
        } else if (operator_ask("planned")) {
            s->faults_until = workload_now();
        } else {
            return;
        }
    }
}
