/* execve(2) in the world: which file of the host is started, and the first words of the new program. */
#include "simulate/chance.h"
#include "simulate/machine.h"
#include "simulate/model_recovery.h"
#include "simulate/pipe.h"
#include "simulate/process.h"
#include "simulate/settings.h"
#include "simulate/signals.h"
#include "simulate/socket.h"
#include "simulate/start.h"
#include "simulate/start_script.h"
#include "simulate/sysv.h"
#include "simulate/tree.h"
#include "simulate/user.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "record/launch.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"
#include "util/word.h"

#define NESTED_MOST 4 /* interpreters of interpreters: execve(2) */
#define LINE_MOST 256 /* of "#!", what is read */

/* It is this program from now on. */
void process_program(struct process *p, const char *path)
{
    char *whole = realpath(path, NULL), *copy = whole ? whole : xstrdup(path); /* what /proc/PID/exe says */
    snprintf(p->name, sizeof p->name, "%s", text_base_name(path));
    free(p->program);
    p->program = copy;
}

/* The words behind "#!": the interpreter and what may follow it. False: no script. */
static bool script_line(char *line, struct script *s)
{
    char *end = line + strcspn(line, "\n"), *at = line + 2 + strspn(line + 2, " \t");
    if (line[0] != '#' || line[1] != '!')
        return false;
    while (end > at && (end[-1] == ' ' || end[-1] == '\t'))
        end--;
    *end = 0;
    size_t length = strcspn(at, " \t");
    snprintf(s->argument, sizeof s->argument, "%s", at + length + strspn(at + length, " \t"));
    at[length] = 0;
    snprintf(s->interpreter, sizeof s->interpreter, "%s", at);
    return *at;
}

/* Why the shim would not be loaded into it, or into what interprets it; NULL: it would. */
static const char *cannot_run(const char *host)
{
    char path[PATH_MAX], line[LINE_MOST + 1];
    struct script s;
    snprintf(path, sizeof path, "%s", host);
    for (int nested = 0; nested < NESTED_MOST; nested++) {
        const char *why = launch_unrecordable(path);
        if (why || !file_head_read(path, line, sizeof line) || !script_line(line, &s))
            return why;
        snprintf(path, sizeof path, "%s", s.interpreter);
    }
    return NULL;
}

/* A node that runs for real would act on this machine: that ends the world. */
static long exec_impossible(struct machine *m, const char *host, const char *why)
{
    if (!m->failure.exit_code)
        error_set(&m->failure, DRD_EXIT_CANNOT, "%.80s cannot be simulated: %s", text_base_name(host), why);
    return -ENOEXEC;
}

/* ldd tries each installed dynamic loader, also the 32-bit one, and continues if that does not start. RocksDB runs ldd. */
static bool is_loader_query(struct machine *m, struct task *t, const char *host, const char *path)
{
    const char *slash = strrchr(path, '/');
    int64_t argv[2];
    if (!slash || !text_starts(slash, "/ld-linux") || launch_refuses(host) != SPOOL_REASON_FORMAT ||
        !user_get(m, t, argv, t->arg[3], sizeof argv) || !argv[0] || !argv[1])
        return false;
    const char *option = user_text(m, t, argv[1], 1);
    return option && (text_is(option, "--version") || text_is(option, "--verify"));
}

/* A file that was made in this world: a script's interpreter can be started, a program has no file for the kernel to start. */
static long made_here(struct machine *m, const struct process *p, struct inode *file, struct script *s, const char **host)
{
    char line[LINE_MOST + 1];
    struct inode *interpreter;
    size_t n = tree_peek(file, line, LINE_MOST);
    line[n] = 0;
    if (n > 4 && !memcmp(line, "\177ELF", 4))
        return exec_impossible(m, tree_path(m, file), "it was created during the simulation; build it before, or use drd record");
    if (!script_line(line, s))
        return -ENOEXEC;
    long error = tree_find(m, p, AT_FDCWD, s->interpreter, true, &interpreter);
    if (error)
        return error;
    return (*host = tree_host(interpreter)) ? 0 : -ENOEXEC;
}

/* The kernel would give the interpreter the path in the overlay, and not the script's own. */
static bool is_replaced_script(const struct machine *m, struct inode *file, const char *host)
{
    char head[2];
    if (!m->options.overlay || !text_is_below(host, m->options.overlay))
        return false;
    return tree_peek(file, head, sizeof head) == sizeof head && !memcmp(head, "#!", sizeof head);
}

/* The file that execve or execveat names. */
static long exec_find(struct machine *m, const struct task *t, const char *path, struct inode **file)
{
    const struct file *f = file_of(t, t->arg[0]);
    if (!path)
        return -EFAULT;
    if (!*path && t->arg[2] & AT_EMPTY_PATH)
        return f && f->inode ? (*file = f->inode, 0) : -EBADF;
    return tree_find(m, t->process, t->arg[0], path, true, file);
}

/* For the shim: what to start, and of a script how: its interpreter's argument and its own name. */
static void exec_tell(struct machine *m, struct task *t, const char *host, const struct script *s)
{
    struct mail *mail = task_mail(m, t);
    size_t at = (size_t)snprintf(mail->text, sizeof mail->text, "%.2000s", host) + 1;
    mail->number = *s->interpreter != 0;
    if (!mail->number)
        return;
    at += (size_t)snprintf(mail->text + at, sizeof mail->text - at, "%s", s->interpreter) + 1;
    at += (size_t)snprintf(mail->text + at, sizeof mail->text - at, "%s", s->argument) + 1;
    snprintf(mail->text + at, sizeof mail->text - at, "%s", s->path);
}

static long exec_begin(struct machine *m, struct task *t)
{
    struct process *p = t->process;
    struct inode *file;
    struct script s = {0};
    struct mail *mail = task_mail(m, t);
    const char *path = user_text(m, t, t->arg[1], 0), *host, *why;
    long error = exec_find(m, t, path, &file);
    if (error)
        return error;
    snprintf(s.path, sizeof s.path, "%s", *path == '/' || (int32_t)t->arg[0] == AT_FDCWD ? path : tree_path(m, file));
    if (!tree_executable(m, file))
        return -EACCES;
    host = tree_host(file);
    if ((!host || is_replaced_script(m, file, host)) && (error = made_here(m, p, file, &s, &host)))
        return error;
    if (access(host, X_OK))
        return -EACCES;
    if ((why = cannot_run(host)))
        return is_loader_query(m, t, host, s.path) ? -ENOEXEC : exec_impossible(m, host, why);
    if (!start_script_may_exec(m, t))
        return -ENOEXEC;
    if (!machine_find_mail(m))
        return -EAGAIN;
    struct task *next = machine_task(m, p, TASK_STARTING);
    next->was = t;
    next->executed_by = mail->stream;
    t->becomes = next;
    next->tid = p->pid;
    next->blocked = t->blocked;
    next->result = 0;
    p->real = (pid_t)mail->number;
    start_note(m, t, host, &s);
    process_program(p, host);
    task_mail(m, next)->pid = mail->number;
    exec_tell(m, t, host, &s);
    /* answered here: whoever asks next is the new program, or the old one if the kernel would not */
    mail->result = 0;
    mail->signal = 0;
    __atomic_store_n(&mail->state, MAIL_RUNS, __ATOMIC_RELEASE);
    word_wake(&mail->state);
    t->state = TASK_STARTING;
    return ANSWER_WAIT;
}

static long exec_failed(struct machine *m, struct task *t)
{
    struct task *next = t->becomes;
    if (next) {
        task_mail(m, next)->state = MAIL_FREE;
        task_destroy(m, next);
    }
    return 0;
}

/* The new program is there: the threads of the old one are not. */
static long program_attach(struct machine *m, struct task *t)
{
    struct process *p = t->process;
    struct chance c;
    uint64_t random[2];
    signals_exec(m, p, t);
    process_threads_end(m, p, t);
    const uint32_t node_before = p->node;
    p->node = servers_node_enter(m, p, task_mail(m, t)->text);
    sockets_power_on(m, p->node);
    chance_named(m, &p->numbers, CHANCE_NUMBERS, process_who(m, p), p->name);
    chance_named(m, &p->disk, CHANCE_DISK, process_who(m, p), p->name);
    chance_named(m, &c, CHANCE_START, process_who(m, p), p->name);
    for (size_t i = 0; i < sizeof random / sizeof *random; i++)
        random[i] = chance_next(&c);
    start_take(m, p, p->node != node_before);
    recovery_note_program(m, p);
    memcpy(task_mail(m, t)->text, random, sizeof random);
    task_mail(m, t)->stream = t->executed_by;
    if (p->home != t->mail)
        descriptors_exec(m, p);
    sysv_exec(m, p);
    task_mail(m, t)->number = outputs_of(p);
    p->home = t->mail;
    p->is_jvm = false;
    signals_exec(m, p, t);
    settings_skew(m, p->node);
    m->box->process[p->home].realtime = m->node[p->node].off;
    return p->pid;
}

long exec_answer(struct machine *m, struct task *t)
{
    return t->nr == MAIL_ATTACH ? program_attach(m, t) : t->nr == MAIL_EXEC ? exec_begin(m, t) : exec_failed(m, t);
}
