/* Open files and descriptors, and their locks. */
#ifndef DRD_SIMULATE_FILES_H
#define DRD_SIMULATE_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct file;
struct inode;
struct machine;
struct process;
struct task;

#define DESCRIPTORS 4096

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
    uint64_t failed_syncs; /* of the inode, when this file was opened or last synced */
};

struct descriptors {
    struct {
        struct file *file;
        bool close_on_exec;
    } at[DESCRIPTORS];
};

struct file *file_create(const struct file_kind *kind, uint32_t flags, void *state);
void file_release(struct machine *m, struct file *f);
struct file *file_of(const struct task *t, int64_t fd); /* NULL: EBADF */
/* The lowest free descriptor from `from` on; the file's reference goes to it. -EMFILE */
long file_install(struct machine *m, struct process *p, struct file *f, bool close_on_exec, int from);
/* The same for two files, whose descriptors go to `address`. If one gets no descriptor, both are released. */
long file_install_pair(struct machine *m, struct task *t, struct file *first, struct file *second, bool close_on_exec,
                       int64_t address);
/* Linux takes the descriptor first, so a call that gets none creates no file and takes no connection. */
bool descriptors_are_full(const struct machine *m, const struct process *p);
void descriptor_close(struct machine *m, struct process *p, int fd);
void descriptors_close(struct machine *m, struct process *p);
void descriptors_exec(struct machine *m, struct process *p);
struct descriptors *descriptors_copy(const struct descriptors *d);
bool file_blocks(const struct file *f);

/* ---- locks.c ---- */
long lock_control(struct machine *m, struct task *t, struct file *f); /* fcntl(2) */
long lock_whole(struct task *t);                                      /* flock(2) */
void lock_closed(const struct process *p, const struct file *f);
void lock_released(const struct file *f);

#endif
