#include "util/processor_claim.h"

#include <assert.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

/* Returns the descriptor that holds the lock, or -1. */
static int processor_lock(const char *directory, int processor)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/cpu%d", directory, processor);
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || !flock(fd, LOCK_EX | LOCK_NB))
        return fd;
    close(fd);
    return -1;
}

/* The present processor comes first: the kernel chose it, and knows the load of other programs too. */
bool processors_claim(const char *directory, unsigned count)
{
    cpu_set_t allowed;
    cpu_set_t claimed;
    int lock[CPU_SETSIZE];
    unsigned locks = 0;
    assert(count > 0);
    if (sched_getaffinity(0, sizeof allowed, &allowed))
        return false;

    const int present = sched_getcpu();
    CPU_ZERO(&claimed);
    for (int i = 0; i < CPU_SETSIZE && locks < count; i++) {
        const int processor = (MAX(present, 0) + i) % CPU_SETSIZE;
        const int fd = CPU_ISSET(processor, &allowed) ? processor_lock(directory, processor) : -1;
        if (fd < 0)
            continue;
        lock[locks++] = fd;
        CPU_SET(processor, &claimed);
    }
    if (locks == count && !sched_setaffinity(0, sizeof claimed, &claimed))
        return true;

    while (locks)
        close(lock[--locks]);
    return false;
}
