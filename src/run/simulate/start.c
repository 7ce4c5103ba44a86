/* How programs are started, so that `drd fault restart` can start a node's again: the same file, arguments, environment, directory and
 * standard descriptors. */
#include "simulate/machine.h"
#include "simulate/pipe.h"
#include "simulate/process.h"
#include "simulate/start.h"
#include "simulate/tree.h"
#include "simulate/user.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "record/launch.h"
#include "trace/mailbox.h"
#include "util/alloc.h"
#include "util/text.h"

#define WORDS_MOST 4096

struct start {
    char *program;
    char **argv, **environment;
    struct inode *directory;
    struct file *file[3]; /* standard descriptors; NULL: closed, or nothing that can be had twice */
    uint32_t pid; /* had before: a script that keeps it finds the node there again */
    unsigned references;
    size_t last_set; /* in `environment` */
};

static bool can_be_had_twice(const struct file *f)
{
    return f && (f->kind == &file_regular || f->kind == &file_console);
}

/* As the kernel does it with scripts, execve(2): the interpreter, its argument, the script, and what followed the first word. */
static char **words_of_script(char **word, const struct script *s)
{
    size_t n = 0, at = 0;
    while (word[n])
        n++;
    char **all = xcalloc(n + 4, sizeof *all);
    all[at++] = xstrdup(s->interpreter);
    if (*s->argument)
        all[at++] = xstrdup(s->argument);
    all[at++] = xstrdup(s->path);
    for (size_t i = 1; i < n; i++)
        all[at++] = word[i];
    if (n)
        free(word[0]);
    free(word);
    return all;
}

void start_note(struct machine *m, const struct task *t, const char *program, const struct script *script)
{
    struct process *p = t->process;
    struct start *s = xcalloc(1, sizeof *s);
    s->references = 1;
    s->program = xstrdup(program);
    s->argv = user_words(m, t, t->arg[3], WORDS_MOST);
    if (*script->interpreter)
        s->argv = words_of_script(s->argv, script);
    s->environment = user_words(m, t, t->arg[4], WORDS_MOST);
    s->directory = p->directory;
    for (int fd = 0; fd < 3; fd++)
        if (can_be_had_twice(p->descriptors->at[fd].file)) {
            s->file[fd] = p->descriptors->at[fd].file;
            s->file[fd]->references++;
        }
    start_destroy(m, p->start);
    p->start = s;
}

char *const *start_words(const struct start *s)
{
    return s ? s->argv : NULL;
}

void start_destroy(struct machine *m, struct start *s)
{
    if (!s || --s->references)
        return;
    for (int fd = 0; fd < 3; fd++)
        file_release(m, s->file[fd]);
    words_free(s->argv);
    words_free(s->environment);
    free(s->program);
    free(s);
}

static bool node_runs_another(const struct machine *m, const struct process *p)
{
    for (const struct process *o = m->processes; o; o = o->next)
        if (o != p && o->node == p->node && o->state == PROCESS_ALIVE)
            return true;
    return false;
}

/* The first program of a node is the one that a restart starts. */
void start_take(struct machine *m, struct process *p, bool enters_node)
{
    struct start *s = p->start;
    const bool may_become_node = !p->node && m->servers.are_named;
    if (!s || may_become_node)
        return;
    p->start = NULL;
    if (!p->node || (m->node[p->node].start && node_runs_another(m, p))) {
        start_destroy(m, s);
        return;
    }
    start_destroy(m, m->node[p->node].start);
    s->pid = p->pid;
    m->node[p->node].start = s;
    m->node[p->node].wants_restart = false;
    if (enters_node || !m->node[p->node].first) {
        start_destroy(m, m->node[p->node].first);
        m->node[p->node].first = s;
        s->references++;
    }
}

bool start_has_output(const struct machine *m, uint32_t node, const struct inode *i)
{
    const struct start *both[] = {m->node[node].start, m->node[node].first};
    for (size_t k = 0; k < 2; k++) {
        for (int fd = 1; both[k] && fd < 3; fd++) {
            if (both[k]->file[fd] && both[k]->file[fd]->inode == i)
                return true;
        }
    }
    return false;
}

bool start_variable_set(struct start *s, const char *assignment)
{
    if (!s)
        return false;
    size_t at = 0;
    while (s->environment[at] && strncmp(s->environment[at], assignment, strcspn(assignment, "=") + 1) != 0)
        at++;
    if (!s->environment[at]) {
        s->environment = xrealloc(s->environment, (at + 2) * sizeof *s->environment);
        s->environment[at + 1] = NULL;
    }
    free(s->environment[at]);
    s->environment[at] = xstrdup(assignment);
    s->last_set = at;
    return true;
}

bool start_variable_extend(struct start *s, const char *text)
{
    char *old = s ? s->environment[s->last_set] : NULL;
    if (!old)
        return false;
    s->environment[s->last_set] = xasprintf("%s%s", old, text);
    free(old);
    return true;
}

void process_restart(struct machine *m, uint32_t node)
{
    m->node[node].operated.restarts++;
    m->node[node].wants_restart = true;
}

static void standard_open(struct process *p, const struct start *s)
{
    for (int fd = 0; fd < 3; fd++) {
        struct file *f = s->file[fd];
        if (f)
            f->references++;
        else
            f = console_create(-1, fd ? O_WRONLY : O_RDONLY);
        p->descriptors->at[fd].file = f;
        p->descriptors->at[fd].close_on_exec = false;
    }
}

static void start_again(struct machine *m, uint32_t node, struct start *s)
{
    struct drd_error e = {0};
    char shim[PATH_MAX];
    const bool is_there = launch_find_shim(shim, &e);
    struct launch launch = {.path = s->program, .argv = s->argv, .environment = s->environment, .output = -1, .error = -1,
                            .loader_beside = is_there ? shim : NULL, .directory = m->directory,
                            .spool = MAILBOX_SPOOL_DIR, .ignored = m->options.ignored};
    struct process *p = process_create(m, NULL);
    if (!machine_process(m, s->pid))
        p->pid = p->group = p->session = s->pid;
    struct task *t = machine_task(m, p, TASK_STARTING);
    sigemptyset(&launch.mask);
    p->home = t->mail;
    p->node = node;
    p->directory = s->directory;
    process_program(p, s->program);
    t->tid = p->pid;
    standard_open(p, s);
    p->real = launch_start(&launch, &e);
    if (p->real < 0) {
        p->real = 0;
        p->died = true;
        if (m->options.warn)
            m->options.warn(e.message);
        process_end(m, p, 127 << 8);
        return;
    }
    __atomic_store_n(&task_mail(m, t)->pid, (uint32_t)p->real, __ATOMIC_RELEASE);
}

bool restart_next(struct machine *m)
{
    for (uint32_t i = 1; i < m->nodes; i++) {
        if (!m->node[i].wants_restart)
            continue;
        m->node[i].wants_restart = false;
        if (!machine_find_mail(m))
            return false;
        start_again(m, i, workload_output_applies(&m->workload) ? m->node[i].first : m->node[i].start);
        return true;
    }
    return false;
}
