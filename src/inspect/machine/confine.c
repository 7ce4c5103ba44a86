#include "machine/confine.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "graph/wire.h"
#include "trace/numbers.h"

#define ADDRESS_SPACE (2ul << 30)

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define SKIP_UNLESS(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define ACCEPT BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)
#define ALLOW(call) SKIP_UNLESS(call, 1), ACCEPT
#define ALLOW_IF(call, argument, value) SKIP_UNLESS(call, 4), LOAD(args[argument]), ALLOW(value), REFUSE

static struct sock_filter filter[] = {
    LOAD(arch),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AUDIT_ARCH_X86_64, 1, 0),
    REFUSE,
    LOAD(nr),
    ALLOW_IF(SYS_read, 0, WIRE_SOCKET),
    ALLOW_IF(SYS_write, 0, WIRE_SOCKET),
    ALLOW_IF(SYS_mmap, 3, MAP_PRIVATE | MAP_ANONYMOUS),
    ALLOW(SYS_munmap),
    ALLOW(SYS_brk),
    ALLOW(SYS_exit_group),
    REFUSE,
};

bool confine(void)
{
    const struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
    setrlimit(RLIMIT_AS, &(struct rlimit){ADDRESS_SPACE, ADDRESS_SPACE}); /* It fails only under a lower limit. */
    /* A core file could hold the run's secrets. */
    return !prctl(PR_SET_DUMPABLE, 0) && !prctl(PR_SET_PDEATHSIG, SIGKILL) && !prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) &&
           !prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}
