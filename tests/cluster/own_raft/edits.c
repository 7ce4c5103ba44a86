/* Harmless edits of the server, for twins.py. The linker puts these functions around the server's own.
 *
 * The setting `edit` says what is added, `edit_place` in which function, and `edit_from` from which call on. The server
 * also prints what it saves, commits and sends, in words that DRD cannot interpret. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "report.h"
#include "wire.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
typeof(wire_send) __real_wire_send, __wrap_wire_send;
typeof(wire_wait) __real_wire_wait, __wrap_wire_wait;
typeof(node_save) __real_node_save, __wrap_node_save;
typeof(report_state) __real_report_state, __wrap_report_state;

static void edit(const char *place)
{
    static int calls;
    if (!setting_is("edit_place", place) || ++calls < atoi(getenv("edit_from") ?: "0"))
        return;
    if (setting_is("edit", "print"))
        dprintf(STDERR_FILENO, "call %d\n", calls);
    if (setting_is("edit", "draw"))
        random_below(2);
    if (setting_is("edit", "work"))
        usleep(100);
    if (setting_is("edit", "sleep"))
        usleep(2000);
}

static void action_print(const char *action)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    dprintf(STDERR_FILENO, "^ %d %ld %s\n", getpid(), now.tv_sec * 1000000000 + now.tv_nsec, action);
}

void __wrap_wire_send(int to, const struct message *m)
{
    char action[100];
    edit("send");
    snprintf(action, sizeof action, "out/%d/%d/%d/%d/%d/%d/%d/%d", to, m->kind, m->term, m->index, m->log_term,
             m->success, m->commit, m->count);
    action_print(action);
    __real_wire_send(to, m);
}

void __wrap_wire_wait(int timeout_ms)
{
    __real_wire_wait(timeout_ms);
    edit("wait");
}

void __wrap_node_save(const struct node *n)
{
    edit("save");
    __real_node_save(n);
}

void __wrap_report_state(const struct node *n, enum occasion occasion)
{
    char action[100];
    const int last = log_last(&n->log);
    int terms = 0;
    for (int index = log_base(&n->log); index <= last; index++)
        terms += log_term(&n->log, index);
    snprintf(action, sizeof action, "is/%d/%d/%d/%d/%d/%d", n->current_term, n->role, n->voted_for, n->commit_index,
             last, terms);
    if (occasion != AT_SEND)
        action_print(action);
    __real_report_state(n, occasion);
}
/* NOLINTEND(bugprone-reserved-identifier) */
