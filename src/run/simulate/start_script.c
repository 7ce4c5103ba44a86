#include "simulate/start_script.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "record/procfile.h"
#include "simulate/machine.h"
#include "simulate/pipe.h"
#include "simulate/socket_internal.h"
#include "simulate/user.h"
#include "util/alloc.h"
#include "trace/numbers.h"
#include "util/text.h"

#define LONG_SLEEP (45 * SECOND) /* Scripts wait up to half a minute for a server, and a minute or more to stay. */

void start_script_begin(struct machine *m)
{
    m->servers.are_named = m->servers.is_script_starting = true;
}

/* The script's text would not tell: it may build only if the program is missing. */
bool start_script_may_exec(struct machine *m, const struct task *t)
{
    if (!m->servers.is_script_starting)
        return true;
    char command[TEXT_MAX] = "";
    char **argv = user_words(m, t, t->arg[3], 2);
    if (*argv)
        snprintf(command, sizeof command, "%s %s", text_base_name(*argv), argv[1] ? argv[1] : "");
    words_free(argv);
    if (!command_builds(command, true))
        return true;
    return error_set(&m->failure, DRD_EXIT_CANNOT,
                     "the start script runs `%s`; build first, and let the script only start the programs", command);
}

static bool is_idle(const struct machine *m, const struct task *t)
{
    if (t->state != TASK_WAITING)
        return false;
    const struct file *f = t->nr == SYS_read ? file_of(t, t->arg[0]) : NULL;
    switch (t->nr) {
    case SYS_wait4:
    case SYS_waitid:
    case SYS_rt_sigsuspend:
    case SYS_pause: return true;
    case SYS_nanosleep:
    case SYS_clock_nanosleep: return t->deadline > machine_now(m) + LONG_SLEEP;
    default: return f && f->kind == &file_pipe;
    }
}

/* After `export DRD_NODE`, the script's own commands belong to a node too. */
static bool is_of_server(struct machine *m, const struct process *p)
{
    if (!p || !p->node)
        return false;
    for (const struct socket *s = m->sockets; s; s = s->next) {
        if (s->owner_pid == p->pid && (s->state == SOCKET_LISTENING || s->requested.ss_family))
            return true;
    }
    return is_of_server(m, machine_process(m, p->parent));
}

bool start_script_is_idle(struct machine *m)
{
    for (const struct task *t = m->tasks; t; t = t->next) {
        if (t->process != m->root && !is_of_server(m, t->process) && !is_idle(m, t))
            return false;
    }
    return true;
}

static bool reads_pipe(const struct process *p, const struct file *written)
{
    for (int fd = 0; written && written->kind == &file_pipe && fd < p->descriptors->count; fd++) {
        const struct file *f = p->descriptors->at[fd].file;
        if (f && f->state == written->state && (f->flags & O_ACCMODE) == O_RDONLY)
            return true;
    }
    return false;
}

/* The server would block if the reader of its output were held. */
static void ancestors_hold(struct machine *m, const struct process *server)
{
    for (struct process *p = machine_process(m, server->parent); p && p != m->root; p = machine_process(m, p->parent)) {
        const bool reads_output = reads_pipe(p, server->descriptors->at[STDOUT_FILENO].file) ||
                                  reads_pipe(p, server->descriptors->at[STDERR_FILENO].file);
        p->rests += !p->node && !reads_output;
    }
}

void start_script_hold(struct machine *m)
{
    m->servers.is_script_starting = false;
    m->servers.is_script_held = true;
    for (const struct process *p = m->processes; p; p = p->next) {
        if (p->node && p->state == PROCESS_ALIVE)
            ancestors_hold(m, p);
    }
}

bool start_script_may_signal(const struct machine *m, const struct process *from, const struct process *to)
{
    const bool is_own_helper = !to->node && (to == from || to->parent == from->pid);
    return !m->servers.is_script_held || from == m->root || from->node || is_own_helper;
}
