#include "simulate/proc.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/proc_text.h"
#include "simulate/process.h"
#include "simulate/tree_internal.h"
#include "util/alloc.h"
#include "util/text.h"

enum proc_kind {
    PROC_ROOT,
    PROC_NET,
    PROC_PROCESS,
    PROC_THREADS,
    PROC_THREAD,
    PROC_DESCRIPTORS,
    PROC_FILE,
    PROC_SETTING, /* A write succeeds, and has no effect. */
    PROC_COMM,
    PROC_LINK,
    PROC_SELF,
    PROC_THREAD_SELF,
    PROC_EXE,
    PROC_CWD,
    PROC_DESCRIPTOR,
};

struct proc_row {
    const char *name; /* NULL ends a list */
    enum proc_kind kind;
    uint32_t mode;
    void (*print)(const struct proc_subject *s, FILE *out);
    const char *text; /* a constant content, or the target of a PROC_LINK */
};

struct proc_place {
    const struct proc_row *row;
    uint32_t pid, tid; /* 0: it is not below a process, or below a thread */
    int fd;            /* of a PROC_DESCRIPTOR */
};

#define DIRECTORY_MODE (S_IFDIR | 0555)
#define FILE_MODE (S_IFREG | 0444)
#define WRITABLE_MODE (S_IFREG | 0644)
#define LINK_MODE (S_IFLNK | 0777)

static const struct proc_row root_rows[] = {
    {"net", PROC_NET, DIRECTORY_MODE, NULL, NULL},
    {"self", PROC_SELF, LINK_MODE, NULL, NULL},
    {"thread-self", PROC_THREAD_SELF, LINK_MODE, NULL, NULL},
    {"uptime", PROC_FILE, FILE_MODE, proc_uptime, NULL},
    {0},
};

static const struct proc_row net_rows[] = {
    {"tcp", PROC_FILE, FILE_MODE, proc_net_tcp, NULL},   {"tcp6", PROC_FILE, FILE_MODE, proc_net_tcp6, NULL},
    {"udp", PROC_FILE, FILE_MODE, proc_net_udp, NULL},   {"udp6", PROC_FILE, FILE_MODE, proc_net_udp6, NULL},
    {"unix", PROC_FILE, FILE_MODE, proc_net_unix, NULL}, {0},
};

/* No control group is mounted, so runtimes take their limits from the machine. A thread has all rows but the first. */
static const struct proc_row process_rows[] = {
    {"task", PROC_THREADS, DIRECTORY_MODE, NULL, NULL},
    {"auxv", PROC_FILE, FILE_MODE, proc_auxv, NULL},
    {"cgroup", PROC_FILE, FILE_MODE, NULL, "0::/\n"},
    {"cmdline", PROC_FILE, FILE_MODE, proc_cmdline, NULL},
    {"comm", PROC_COMM, WRITABLE_MODE, proc_comm, NULL},
    {"coredump_filter", PROC_SETTING, WRITABLE_MODE, NULL, "00000033\n"},
    {"cwd", PROC_CWD, LINK_MODE, NULL, NULL},
    {"environ", PROC_FILE, FILE_MODE, proc_environ, NULL},
    {"exe", PROC_EXE, LINK_MODE, NULL, NULL},
    {"fd", PROC_DESCRIPTORS, DIRECTORY_MODE, NULL, NULL},
    {"limits", PROC_FILE, FILE_MODE, proc_limits, NULL},
    {"maps", PROC_FILE, FILE_MODE, proc_maps, NULL},
    {"mountinfo", PROC_FILE, FILE_MODE, NULL, "1 1 8:1 / / rw - ext4 /dev/root rw\n"},
    {"mounts", PROC_LINK, LINK_MODE, NULL, "/proc/mounts"},
    {"net", PROC_LINK, LINK_MODE, NULL, "/proc/net"},
    {"oom_score_adj", PROC_SETTING, WRITABLE_MODE, NULL, "0\n"},
    {"root", PROC_LINK, LINK_MODE, NULL, "/"},
    {"stat", PROC_FILE, FILE_MODE, proc_stat, NULL},
    {"statm", PROC_FILE, FILE_MODE, proc_statm, NULL},
    {"status", PROC_FILE, FILE_MODE, proc_status, NULL},
    {0},
};

static const struct proc_row root_row = {"proc", PROC_ROOT, DIRECTORY_MODE, NULL, NULL};
/* The names of these are numbers. */
static const struct proc_row process_row = {"", PROC_PROCESS, DIRECTORY_MODE, NULL, NULL};
static const struct proc_row thread_row = {"", PROC_THREAD, DIRECTORY_MODE, NULL, NULL};
static const struct proc_row descriptor_row = {"", PROC_DESCRIPTOR, LINK_MODE, NULL, NULL};

void proc_mount(struct inode *directory)
{
    directory->proc = xmemdup(&(struct proc_place){.row = &root_row}, sizeof *directory->proc);
}

/* ---- what exists ---- */

static struct file *file_at(const struct process *p, int fd)
{
    return p->state == PROCESS_ALIVE ? descriptor_file(p->descriptors, fd) : NULL;
}

static bool place_exists(struct machine *m, const struct proc_place *place)
{
    if (!place->pid)
        return place->row != &process_row;
    const struct process *p = machine_process(m, place->pid);
    if (!p)
        return false;
    const bool names_thread = place->tid || place->row == &thread_row;
    if (names_thread && place->tid != p->pid && !process_thread(m, p, place->tid))
        return false;
    return place->row != &descriptor_row || file_at(p, place->fd);
}

bool proc_is_gone(struct machine *m, const struct inode *i)
{
    return i->proc && !place_exists(m, i->proc);
}

/* ---- directories ---- */

static const struct proc_row *rows_in(const struct inode *directory)
{
    switch (directory->proc->row->kind) {
    case PROC_ROOT: return root_rows;
    case PROC_NET: return net_rows;
    case PROC_PROCESS: return process_rows;
    case PROC_THREAD: return process_rows + 1;
    default: return NULL;
    }
}

/* Returns -1 unless the name is a number without a sign or a leading zero. */
static int number_of(const char *name)
{
    char canonical[24];
    const long number = strtol(name, NULL, 10);
    snprintf(canonical, sizeof canonical, "%ld", number);
    return number >= 0 && number <= INT_MAX && text_is(name, canonical) ? (int)number : -1;
}

/* The result has no row if the directory can never have this name. */
static struct proc_place place_below(const struct inode *directory, const char *name)
{
    const struct proc_place *above = directory->proc;
    for (const struct proc_row *row = rows_in(directory); row && row->name; row++) {
        if (text_is(row->name, name))
            return (struct proc_place){row, above->pid, above->tid, 0};
    }

    const int number = number_of(name);
    if (number < 0)
        return (struct proc_place){0};
    switch (above->row->kind) {
    case PROC_ROOT: return (struct proc_place){&process_row, (uint32_t)number, 0, 0};
    case PROC_THREADS: return (struct proc_place){&thread_row, above->pid, (uint32_t)number, 0};
    case PROC_DESCRIPTORS: return (struct proc_place){&descriptor_row, above->pid, above->tid, number};
    default: return (struct proc_place){0};
    }
}

static struct inode *place_inode(struct machine *m, const struct proc_place *place)
{
    struct inode *i = inode_create(m, place->row->mode);
    i->proc = xmemdup(place, sizeof *place);
    i->virtual = "";
    return i;
}

static struct inode *entry_provide(struct machine *m, struct inode *directory, const char *name)
{
    struct inode *i = entry_get(m, directory, name);
    if (i)
        return proc_is_gone(m, i) ? NULL : i;

    const struct proc_place place = place_below(directory, name);
    if (!place.row || !place_exists(m, &place))
        return NULL;
    i = place_inode(m, &place);
    entry_set(directory, name, i);
    return i;
}

static struct inode *number_provide(struct machine *m, struct inode *directory, uint32_t number)
{
    char name[16];
    snprintf(name, sizeof name, "%u", number);
    return entry_provide(m, directory, name);
}

/* /proc does not list threads, but leads to them. A JVM looks there to see whether /proc is mounted. */
static struct inode *thread_provide(struct machine *m, struct inode *root, int tid)
{
    const struct task *t = m->tasks;
    while (t && (int)t->tid != tid)
        t = t->next;
    struct inode *process = t ? number_provide(m, root, t->process->pid) : NULL;
    return process ? number_provide(m, entry_provide(m, process, "task"), t->tid) : NULL;
}

void proc_list(struct machine *m, struct inode *directory)
{
    const struct proc_place *place = directory->proc;
    for (const struct proc_row *row = rows_in(directory); row && row->name; row++)
        entry_provide(m, directory, row->name);

    if (place->row->kind == PROC_ROOT) {
        for (const struct process *p = m->processes; p; p = p->next)
            number_provide(m, directory, p->pid);
    } else if (place->row->kind == PROC_THREADS) {
        number_provide(m, directory, place->pid); /* A zombie has no task. */
        for (const struct task *t = m->tasks; t; t = t->next)
            number_provide(m, directory, t->tid);
    } else if (place->row->kind == PROC_DESCRIPTORS) {
        const struct process *p = machine_process(m, place->pid);
        for (int fd = 0; p && p->descriptors && fd < p->descriptors->count; fd++)
            number_provide(m, directory, (uint32_t)fd);
    }
}

/* ---- links ---- */

static char *descriptor_target(struct machine *m, const struct file *f)
{
    struct stat st;
    if (f->inode)
        return xstrdup(tree_path(m, f->inode));
    stat_file(f, &st);
    if (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode))
        return xasprintf("%s:[%" PRIu64 "]", S_ISFIFO(st.st_mode) ? "pipe" : "socket", (uint64_t)st.st_ino);
    return xasprintf("anon_inode:[%s]", text_is(f->kind->name, "epoll") ? "eventpoll" : f->kind->name);
}

/* NULL: it leads nowhere, like the links of a zombie. */
static char *link_target(struct machine *m, const struct process *asks, const struct proc_place *place)
{
    const struct process *p = machine_process(m, place->pid);
    const bool runs = p && p->state == PROCESS_ALIVE;
    switch (place->row->kind) {
    case PROC_SELF: return xasprintf("%u", asks->pid);
    case PROC_THREAD_SELF: return xasprintf("%u/task/%u", asks->pid, m->asking ? m->asking->tid : asks->pid);
    case PROC_EXE: return runs && p->program ? xstrdup(program_path(m, p)) : NULL;
    case PROC_CWD: return runs ? xstrdup(tree_path(m, p->directory)) : NULL;
    case PROC_DESCRIPTOR: return descriptor_target(m, file_at(p, place->fd));
    default: assert(place->row->kind == PROC_LINK); return xstrdup(place->row->text);
    }
}

struct inode *proc_find(struct machine *m, const struct process *asks, struct inode *directory, const char *name)
{
    struct inode *i = entry_provide(m, directory, name);
    if (!i && directory->proc->row->kind == PROC_ROOT)
        return thread_provide(m, directory, number_of(name));
    if (!i || !i->proc || !S_ISLNK(i->mode))
        return i;
    free(i->target);
    i->target = link_target(m, asks, i->proc);
    return i->target ? i : NULL;
}

bool proc_link_is_direct(const struct inode *link)
{
    return link->proc && (link->proc->row->kind == PROC_CWD || link->proc->row->kind == PROC_DESCRIPTOR);
}

struct inode *proc_link_inode(struct machine *m, const struct inode *link)
{
    const struct process *p = machine_process(m, link->proc->pid);
    assert(p && proc_link_is_direct(link));
    return link->proc->row->kind == PROC_CWD ? p->directory : file_at(p, link->proc->fd)->inode;
}

/* ---- open files ---- */

static struct proc_subject subject_of(struct machine *m, const struct proc_place *place)
{
    return (struct proc_subject){m, machine_process(m, place->pid), place->tid ? place->tid : place->pid};
}

/* The size of the inode stays 0, as in Linux. */
static void text_renew(struct machine *m, struct process *reader, struct inode *i)
{
    const struct proc_subject subject = i->proc->pid ? subject_of(m, i->proc) : (struct proc_subject){m, reader, 0};
    char *text = NULL;
    FILE *out = xopen_memstream(&text, &i->capacity);
    if (i->proc->row->print)
        i->proc->row->print(&subject, out);
    else
        fputs(i->proc->row->text, out);
    fclose(out);
    free(i->data);
    i->data = (uint8_t *)text;
}

/* Monitors keep a file open, and read it from the start again to get current values. */
static long proc_read(struct machine *m, struct task *t, struct file *f, uint8_t *to, size_t size, int64_t at)
{
    struct inode *i = f->inode;
    const uint64_t from = at < 0 ? f->place : (uint64_t)at;
    if (!from || !i->data) {
        if (proc_is_gone(m, i))
            return -ESRCH;
        text_renew(m, t->process, i);
    }
    if (from >= i->capacity)
        return 0;

    size = MIN(size, i->capacity - from);
    memcpy(to, i->data + from, size);
    if (at < 0)
        f->place += size;
    return (long)size;
}

/* pthread_setname_np names another thread through its file comm. */
static long proc_write(struct machine *m, struct task *t, struct file *f, const uint8_t *from, size_t size, int64_t at)
{
    const struct proc_subject subject = subject_of(m, f->inode->proc);
    (void)at;
    if (f->inode->proc->row->kind == PROC_SETTING)
        return (long)size;
    if (subject.process != t->process)
        return -EINVAL;

    struct task *named = process_thread(m, subject.process, subject.tid);
    if (!named)
        return -ESRCH;
    snprintf(thread_name(named), sizeof named->name, "%.*s", (int)size, (const char *)from);
    return (long)size;
}

static uint32_t proc_poll(struct machine *m, struct file *f)
{
    return file_regular.poll(m, f);
}

static void proc_close(struct machine *m, struct file *f)
{
    tree_let_go(m, f->inode);
}

static const struct file_kind file_proc = {"proc", proc_read, proc_write, proc_poll, proc_close};

/* Each open file has a nameless copy of the inode, which holds the text that it is reading. */
long proc_open(struct machine *m, struct task *t, const struct inode *i, int64_t flags)
{
    assert(i->proc && S_ISREG(i->mode));
    if ((flags & O_ACCMODE) != O_RDONLY && i->proc->row->kind == PROC_FILE)
        return -EACCES;

    struct file *f = file_create(&file_proc, (uint32_t)flags, NULL);
    f->inode = place_inode(m, i->proc);
    f->inode->number = i->number;
    f->inode->links = 0;
    tree_hold(f->inode);
    return file_install(m, t->process, f, flags & O_CLOEXEC, 0);
}
