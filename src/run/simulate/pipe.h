/* Pipes, and what the first process has for stdin, stdout and stderr. */
#ifndef DRD_SIMULATE_PIPE_H
#define DRD_SIMULATE_PIPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "simulate/files.h"

struct lease_file;

struct file *console_create(int fd, uint32_t flags); /* -1: nobody sees what is written */
uint32_t outputs_of(const struct process *p);        /* where its first descriptors lead: "outputs" of trace/record.h */
extern const struct file_kind file_console, file_pipe;
size_t pipe_readable(const struct file *f); /* bytes */
/* What can be read of a pipe or an eventfd without a question: trace/lease.h. */
void pipe_lease(const struct file *f, uint32_t wanted, struct lease_file *to, uint8_t *text, size_t space);
bool pipe_has(const struct file *f, size_t *bytes); /* false: no pipe */
void pipe_owe(struct file *f, size_t bytes);        /* read before they were written */

#endif
