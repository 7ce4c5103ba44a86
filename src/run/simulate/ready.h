/* poll(2), select(2), epoll(7). */
#ifndef DRD_SIMULATE_READY_H
#define DRD_SIMULATE_READY_H

#include <stdbool.h>

struct file;
struct machine;

void ready_forget(struct machine *m, struct file *f);               /* closed: out of all epoll sets */
bool set_has(const struct file *set, const struct file *f, int fd); /* does it watch that one? */
bool ready_is_quiet(struct machine *m, struct file *set);           /* it is an epoll set, and has no events */

#endif
