/* Files that the world makes up, so that nothing of this machine is to be seen: /dev, /proc, /sys. proc(5) */
#include "simulate/tree_internal.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "simulate/jvm.h"
#include "simulate/proc.h"
#include "simulate/process.h"
#include "util/alloc.h"

static struct inode *made_file(struct machine *m, struct inode *d, const char *name, const char *text, uint32_t device)
{
    struct inode *i = inode_create(m, device ? S_IFCHR | 0666 : S_IFREG | 0444);
    i->virtual = text;
    i->device = device;
    i->size = text ? strlen(text) : 0;
    entry_set(d, name, i);
    return i;
}

static struct inode *made_directory(struct machine *m, struct inode *d, const char *name)
{
    struct inode *i = inode_create(m, S_IFDIR | 0755);
    entry_set(d, name, i);
    return i;
}

static struct inode *made_link(struct machine *m, struct inode *d, const char *name, const char *target)
{
    struct inode *i = inode_create(m, S_IFLNK | 0777);
    i->target = xstrdup(target);
    entry_set(d, name, i);
    return i;
}

static const char memory_text[] = "MemTotal:        4194304 kB\nMemFree:         2097152 kB\nMemAvailable:    3145728 kB\n"
                                  "Buffers:               0 kB\nCached:           524288 kB\nSwapTotal:             0 kB\nSwapFree:              0 kB\n";

#define PROCESSOR_TEXT "processor\t: 0\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\n"

static const char statistics_text[] = "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nbtime 1700000000\n";

static const char status_text[] = "Name:\tnode\nState:\tR (running)\nThreads:\t1\nVmRSS:\t   10240 kB\nCpus_allowed_list:\t0\nMems_allowed_list:\t0\n";

/* What is the machine's own: nothing of it is to be seen. */
struct inode *tree_create(struct machine *m)
{
    struct inode *root = m->tree = inode_create(m, S_IFDIR | 0755), *d;
    root->host = xstrdup("/");
    root->parent = root;
    root->modified = root->change = root->access = (struct timespec){0};
    d = made_directory(m, root, "dev");
    made_file(m, d, "null", NULL, 1);
    made_file(m, d, "zero", NULL, 2);
    made_file(m, d, "urandom", NULL, 3);
    made_file(m, d, "random", NULL, 3);
    made_file(m, d, "full", NULL, 4);
    made_link(m, d, "fd", "/proc/self/fd");
    made_directory(m, d, "shm");
    d = made_directory(m, root, "proc");
    made_file(m, d, "meminfo", memory_text, 0);
    /* ps fails unless an empty line ends the processor. */
    made_file(m, d, "cpuinfo", m->version < SIMULATOR_RUNTIMES ? PROCESSOR_TEXT : PROCESSOR_TEXT "\n", 0);
    made_file(m, d, "stat", statistics_text, 0);
    if (m->version < SIMULATOR_RUNTIMES)
        made_file(m, d, "uptime", "1.00 1.00\n", 0);
    made_file(m, d, "loadavg", "0.00 0.00 0.00 1/1 1\n", 0);
    made_file(m, d, "filesystems", "nodev\tproc\n\text4\n", 0);
    made_file(m, d, "mounts", "/dev/root / ext4 rw 0 0\n", 0);
    made_file(m, made_directory(m, d, "net"), "tcp", "  sl  local_address rem_address   st\n", 0);
    if (m->version < SIMULATOR_RUNTIMES)
        made_file(m, made_directory(m, d, "self"), "status", status_text, 0);
    else
        proc_mount(d);
    d = made_directory(m, d, "sys");
    made_file(m, made_directory(m, d, "kernel"), "cap_last_cap", "40\n", 0);
    if (m->version >= SIMULATOR_LINUX) /* Go takes its backlog from this file. */
        made_file(m, made_directory(m, made_directory(m, d, "net"), "core"), "somaxconn", "4096\n", 0);
    struct inode *cpu = made_directory(m, made_directory(m, made_directory(m, made_directory(m, root, "sys"), "devices"), "system"), "cpu");
    made_file(m, cpu, "possible", "0\n", 0);
    made_file(m, cpu, "online", "0\n", 0);
    made_directory(m, made_directory(m, root, "run"), "drd");
    return root;
}

/* /proc/self/environ: what the program was started with. Sanitizers look for their options there. */
static struct inode *environment_file(struct machine *m, const struct process *p)
{
    char path[40], piece[4096];
    long n, at = 0;
    snprintf(path, sizeof path, "/proc/%d/environ", (int)p->real);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return NULL;
    struct inode *i = inode_create(m, S_IFREG | 0400);
    i->links = 0;
    for (; (n = read(fd, piece, sizeof piece)) > 0; at += n)
        content_write(m, i, (const uint8_t *)piece, (size_t)n, at);
    close(fd);
    return i;
}

/* A current JDK attaches to a JVM only if its status says that it catches SIGQUIT. Mockito attaches to its own. */
static void status_write(const struct machine *m, const struct process *p, char *text, size_t size)
{
    const struct mail_process *signals = &m->box->process[p->home];
    snprintf(text, size, "%sSigBlk:\t%016d\nSigIgn:\t%016" PRIx64 "\nSigCgt:\t%016" PRIx64 "\n", status_text, 0, signals->ignored,
             signals->caught);
}

static struct inode *nameless_file(struct machine *m, const char *text)
{
    struct inode *i = inode_create(m, S_IFREG | 0444);
    i->links = 0;
    content_write(m, i, (const uint8_t *)text, strlen(text), 0);
    return i;
}

/* /proc/PID/stat, /proc/PID/task/TID/stat, /proc/PID/comm: how a process is, in proc(5)'s words. NULL: no such process or file. */
struct inode *process_file(struct machine *m, const struct process *asks, const char *path)
{
    unsigned pid = asks->pid, tid = 0;
    int n = 0;
    char what[16] = "", text[300];
    const bool is_host_name = !strcmp(path, "/etc/hostname") || !strcmp(path, "/proc/sys/kernel/hostname");
    if (is_host_name && hosts_have(m, asks->node)) {
        snprintf(text, sizeof text, "%s\n", hosts_name(m, asks->node));
        return nameless_file(m, text);
    }
    if (m->version >= SIMULATOR_RUNTIMES) /* proc.c has these files. */
        return NULL;
    if (sscanf(path, "/proc/%u/%n", &pid, &n) != 1 && strncmp(path, "/proc/self/", n = 11))
        return NULL;
    const struct process *p = machine_process(m, pid);
    if (sscanf(path + n, "task/%u/%15s", &tid, what) != 2)
        snprintf(what, sizeof what, "%s", path + n);
    if (!p || !n)
        return NULL;
    if (p == asks && !strcmp(what, "environ"))
        return environment_file(m, p);
    if (!strcmp(what, "comm"))
        snprintf(text, sizeof text, "%s\n", p->name);
    else if (!strcmp(what, "status") && jvm_asks(m))
        status_write(m, p, text, sizeof text);
    else if (!strcmp(what, "stat"))
        snprintf(text, sizeof text, "%u (%s) %c %u %u %u 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 100 10485760 2560\n", tid ? tid : pid, p->name,
                 process_state_letter(m, p, tid ? tid : pid), p->parent, p->group, p->session);
    else
        return NULL;
    return nameless_file(m, text);
}
