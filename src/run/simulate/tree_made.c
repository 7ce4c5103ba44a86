/* Files that the world makes up, so that nothing of this machine is to be seen: /dev, /proc, /sys. proc(5) */
#include "simulate/tree_internal.h"

#include <stdio.h>
#include <string.h>

#include "simulate/proc.h"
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
    made_file(m, d, "cpuinfo", PROCESSOR_TEXT "\n", 0);
    made_file(m, d, "stat", statistics_text, 0);
    made_file(m, d, "loadavg", "0.00 0.00 0.00 1/1 1\n", 0);
    made_file(m, d, "filesystems", "nodev\tproc\n\text4\n", 0);
    made_file(m, d, "mounts", "/dev/root / ext4 rw 0 0\n", 0);
    proc_mount(d);
    d = made_directory(m, d, "sys");
    made_file(m, made_directory(m, d, "kernel"), "cap_last_cap", "40\n", 0);
    /* Go takes its backlog from this file. */
    made_file(m, made_directory(m, made_directory(m, d, "net"), "core"), "somaxconn", "4096\n", 0);
    struct inode *cpu = made_directory(m, made_directory(m, made_directory(m, made_directory(m, root, "sys"), "devices"), "system"), "cpu");
    made_file(m, cpu, "possible", "0\n", 0);
    made_file(m, cpu, "online", "0\n", 0);
    made_directory(m, made_directory(m, root, "run"), "drd");
    return root;
}

struct inode *host_name_file(struct machine *m, const struct process *asks, const char *path)
{
    const bool is_host_name = !strcmp(path, "/etc/hostname") || !strcmp(path, "/proc/sys/kernel/hostname");
    if (!is_host_name || !hosts_have(m, asks->node))
        return NULL;

    char text[300];
    struct inode *i = inode_create(m, S_IFREG | 0444);
    i->links = 0;
    snprintf(text, sizeof text, "%s\n", hosts_name(m, asks->node));
    content_write(m, i, (const uint8_t *)text, strlen(text), 0);
    return i;
}
