/* Open files and descriptors, and their locks. */
#ifndef DRD_SIMULATE_FILES_H
#define DRD_SIMULATE_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>

struct file;
struct inode;
struct machine;
struct process;
struct task;

#define DESCRIPTORS_MOST (1 << 20) /* Linux's fs.nr_open, above which no limit can be raised */

/* What an open file does. `at` is a place in it, -1: where the file is. Results are those of the system call. */
struct file_kind {
    const char *name;
    long (*read)(struct machine *m, struct task *t, struct file *f, uint8_t *to, size_t size, int64_t at);
    long (*write)(struct machine *m, struct task *t, struct file *f, const uint8_t *from, size_t size, int64_t at);
    uint32_t (*poll)(struct machine *m, struct file *f); /* EPOLLIN ... */
    void (*close)(struct machine *m, struct file *f);
};

struct file {
    const struct file_kind *kind;
    uint32_t references, flags; /* O_RDWR ..., O_NONBLOCK, O_APPEND */
    uint64_t place;
    uint64_t changes; /* raised when it becomes ready anew: edge-triggered epoll */
    struct inode *inode;
    void *state;
    uint32_t owner;
    uint64_t number;       /* the inode number of a socket */
    uint64_t failed_syncs; /* of the inode, when this file was opened or last synced */
};

struct descriptors {
    struct descriptor {
        struct file *file;
        bool close_on_exec;
    } *at;
    int count;           /* of `at`: a power of two, and at least 64 */
    int lowest_free;     /* No lower one is free. */
    struct rlimit limit; /* RLIMIT_NOFILE */
};

struct file *file_create(const struct file_kind *kind, uint32_t flags, void *state);
void file_release(struct machine *m, struct file *f);
bool file_blocks(const struct file *f);

/* ---- file_table.c ---- */
struct file *file_of(const struct task *t, int64_t fd);                /* NULL: EBADF */
struct file *descriptor_file(const struct descriptors *d, int64_t fd); /* likewise */
/* The lowest free descriptor from `from` on; the file's reference goes to it. -EMFILE */
long file_install(struct machine *m, struct process *p, struct file *f, bool close_on_exec, int from);
/* The same for two files, whose descriptors go to `address`. If one gets no descriptor, both are released. */
long file_install_pair(struct machine *m, struct task *t, struct file *first, struct file *second, bool close_on_exec,
                       int64_t address);
/* Linux takes the descriptor first, so a call that gets none creates no file and takes no connection. */
bool descriptors_are_full(const struct machine *m, const struct process *p);
bool descriptor_is_allowed(const struct machine *m, const struct process *p, int fd); /* by the limit */
void descriptor_replace(struct machine *m, struct process *p, int fd, struct descriptor with);
void descriptor_close(struct machine *m, struct process *p, int fd);
void descriptors_close(struct machine *m, struct process *p);
void descriptors_exec(struct machine *m, struct process *p);
struct descriptors *descriptors_create_empty(void);
struct descriptors *descriptors_copy(const struct descriptors *d);
long descriptors_limit_set(struct descriptors *d, struct rlimit limit);

/* ---- locks.c ---- */
long lock_control(struct machine *m, struct task *t, struct file *f); /* fcntl(2) */
long lock_whole(struct task *t);                                      /* flock(2) */
void lock_closed(const struct process *p, const struct file *f);
void lock_released(const struct file *f);

#endif
