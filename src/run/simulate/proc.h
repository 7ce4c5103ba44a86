/* The directories of processes and threads in /proc: proc(5).
 *
 * An inode is made when its name is first looked up or listed, and then stays in the tree. It is hidden while its
 * process, thread or descriptor does not exist. */
#ifndef DRD_SIMULATE_PROC_H
#define DRD_SIMULATE_PROC_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct machine;
struct process;
struct task;

void proc_mount(struct inode *directory);
struct inode *proc_find(struct machine *m, const struct process *asks, struct inode *directory, const char *name);
void proc_list(struct machine *m, struct inode *directory);  /* gives it an entry for each current name */
bool proc_is_gone(struct machine *m, const struct inode *i); /* false for inodes outside /proc */
long proc_open(struct machine *m, struct task *t, const struct inode *i, int64_t flags); /* a regular file */

/* The links cwd and fd/N lead to their file even if it has no name. The inode is NULL for a pipe or a socket. */
bool proc_link_is_direct(const struct inode *link);
struct inode *proc_link_inode(struct machine *m, const struct inode *link);

#endif
