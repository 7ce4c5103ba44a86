#include "catch/overload.h"

#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

#include "native/isolation.h"

/* Ubuntu lets a process create a user namespace, and then denies its use. So the child does all that a copy does. */
bool overload_is_forbidden(void)
{
    int status = 0;
    const pid_t child = fork();
    if (!child)
        _exit(!isolation_network() || chdir("/") || !isolation_files((const char *[]){NULL}, "/tmp"));
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return status != 0;
}
