/* Files and directories of the world, as the rest of it sees them. */
#ifndef DRD_SIMULATE_TREE_H
#define DRD_SIMULATE_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "simulate/files.h"

struct inode *tree_create(struct machine *m);
void permissions_begin(struct machine *m);
void tree_destroy(struct machine *m);
/* Path to an inode; follows links unless told not to. Result 0 or -errno. */
long tree_find(struct machine *m, const struct process *p, int64_t at, const char *path, bool follow,
               struct inode **found);
long tree_bind(struct machine *m, const struct process *p, const char *path, void *socket);
void *tree_bound(struct machine *m, const struct process *p, const char *path, long *error);
void tree_socket_gone(struct machine *m, const void *socket);
const char *tree_path(struct machine *m, struct inode *i); /* static storage */
const char *tree_host(struct inode *i);                    /* the file of the host that it shows unchanged, NULL none */
uint64_t tree_size(const struct inode *i);
bool tree_executable(struct machine *m, const struct inode *i);
size_t tree_peek(struct inode *i, char *to, size_t size); /* its first bytes */
extern const struct file_kind file_regular, file_directory;
/* May this thread write there without a question? trace/lease.h. */
void tree_lease(const struct machine *m, const struct task *t, const struct file *f, uint32_t wanted,
                struct lease_file *to);
void tree_crash(struct machine *m,
                uint32_t node);              /* what its processes wrote and did not make durable is lost or torn */
bool tree_is_on_disk(const struct inode *i); /* It is no device, and not in /proc. */
void tree_hold(struct inode *i);             /* it stays though it has no name any more, until it is let go */
void tree_let_go(struct machine *m, struct inode *i);
/* This name is not there, whatever the machine has: a recording that is gone through is about to make it. */
void tree_forget(struct machine *m, const struct process *p, int64_t at, const char *path, size_t length);
long tree_fallocate(struct machine *m, struct file *f, int64_t mode, int64_t offset, int64_t length);

#endif
