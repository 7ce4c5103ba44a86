/* The spool has a link, and not the pages. /dev/shm has 64 MiB in many containers, less than the databases of a
 * cluster; and who touches a new page of a full file system gets SIGBUS. memfd_create(2), proc_pid_fd(5). */
#include "simulate/shared_file.h"

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

int shared_file_create(int spool, const char *name)
{
    char self[16] = "", path[48];
    if (readlink("/proc/self", self, sizeof self - 1) < 0) /* not getpid: /proc may be that of an outer namespace */
        return -1;
    const int fd = memfd_create(name, MFD_CLOEXEC);
    if (fd < 0)
        return -1;
    snprintf(path, sizeof path, "/proc/%s/fd/%d", self, fd);
    unlinkat(spool, name, 0);
    if (!symlinkat(path, spool, name))
        return fd;
    close(fd);
    return -1;
}
