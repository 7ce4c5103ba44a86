/* Which process of this machine is it that reported in the spool? Numbers of processes are used again, and those of a
 * PID namespace are others outside of it (pid_namespaces(7)): a signal to a number alone may meet a stranger. */
#ifndef DRD_RECORD_IDENTITY_H
#define DRD_RECORD_IDENTITY_H

#include <stdbool.h>
#include <sys/types.h>

#include "trace/spool.h"

/* The PID namespace of /proc/PROCESS, as a slot has it; 0 if it is not known. */
uint64_t identity_namespace(const char *process);
/* Its number here; 0: it is gone, or it cannot be told from others. */
pid_t identity_find(const struct spool_process *slot);
/* A descriptor of it, -1 where there is none (also where the kernel has no pidfd_open(2), or no descriptor is left). */
int identity_open(const struct spool_process *slot, pid_t *pid);
/* Send a signal to it alone; `value` 0: as kill(2) does, else as sigqueue(3). Signal 0 asks whether it is there. */
bool identity_signal(const struct spool_process *slot, int signo, int value);

/* When a process began, ns CLOCK_BOOTTIME, up to 10 ms too early. Every call gives the same value; 0: no such process.
 */
uint64_t identity_began(pid_t pid);
bool identity_is_traced(pid_t pid);
/* As waitpid(2) will give it; 0 if the kernel hides it from this user. -1: the process is no zombie. */
int identity_zombie_status(pid_t pid);

#endif
