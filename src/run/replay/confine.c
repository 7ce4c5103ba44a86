#include "replay/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Debian 12's headers know Landlock up to version 2. These values are from landlock(7). */
#define ABI_REFER 2
#define ABI_TRUNCATE 3
#define ABI_SCOPES 6
#define ACCESS_REFER (UINT64_C(1) << 13)
#define ACCESS_TRUNCATE (UINT64_C(1) << 14)
#define SCOPE_SOCKETS_AND_SIGNALS 3

#define ACCESS_READ (LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE)

struct ruleset {
    uint64_t files, network, scopes;
};

static int landlock_version(void)
{
    return (int)syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
}

bool confine_is_available(void)
{
    return landlock_version() >= ABI_SCOPES && prctl(PR_GET_SECCOMP) >= 0;
}

static void (*pending_warning)(const char *text);

void confine_warn_by(void (*warn)(const char *text))
{
    pending_warning = warn;
}

void confine_warn_if_lacking(void)
{
    if (!pending_warning || confine_is_available())
        return;
    pending_warning(CONFINE_LACKING);
    pending_warning = NULL;
}

bool confine_proc(void)
{
    if (faccessat(AT_FDCWD, "/proc/sys/kernel/core_pattern", W_OK, AT_EACCESS))
        return true;
    if (unshare(CLONE_NEWNS) || mount(NULL, "/proc", NULL, MS_REC | MS_PRIVATE, NULL))
        return false;
    return !mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, "subset=pid");
}

/* ---- Landlock ---- */

static void allow(int rules, const char *path, uint64_t rights)
{
    struct stat st;
    struct landlock_path_beneath_attr rule = {.allowed_access = rights, .parent_fd = open(path, O_PATH | O_CLOEXEC)};
    if (rule.parent_fd < 0)
        return;
    if (!fstat(rule.parent_fd, &st) && S_ISDIR(st.st_mode))
        rule.allowed_access |= LANDLOCK_ACCESS_FS_READ_DIR;
    syscall(SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    close(rule.parent_fd);
}

static bool files_restrict(const struct confinement *c)
{
    const int version = landlock_version();
    const uint64_t truncate = version >= ABI_TRUNCATE ? ACCESS_TRUNCATE : 0;
    const uint64_t writes = LANDLOCK_ACCESS_FS_WRITE_FILE | truncate;
    const struct ruleset handled = {
        .files = (ACCESS_REFER - 1) | (version >= ABI_REFER ? ACCESS_REFER : 0) | truncate,
        .scopes = version >= ABI_SCOPES ? SCOPE_SOCKETS_AND_SIGNALS : 0,
    };
    int rules = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (rules < 0)
        return false;

    for (size_t i = 0; i < c->readables; i++)
        allow(rules, c->readable[i], ACCESS_READ);
    /* No links: drd writes in this directory too, and must not be led out of it. */
    allow(rules, c->directory, ACCESS_READ | writes | LANDLOCK_ACCESS_FS_MAKE_REG);
    if (c->spool) {
        allow(rules, c->spool, handled.files);
        allow(rules, c->directory, LANDLOCK_ACCESS_FS_REMOVE_FILE);
        allow(rules, "/dev/null", writes);
    }
    /* The loader writes to its own memory there. Landlock keeps it from the memory and environment of others. */
    allow(rules, "/proc", LANDLOCK_ACCESS_FS_READ_FILE | writes);

    bool is_restricted = !syscall(SYS_landlock_restrict_self, rules, 0);
    close(rules);
    return is_restricted && version >= ABI_SCOPES;
}

/* ---- seccomp ---- */

#if defined(__aarch64__)
#define OWN_ARCH AUDIT_ARCH_AARCH64
#else
#define OWN_ARCH AUDIT_ARCH_X86_64
#endif

/* Later calls are refused because nobody has reviewed them. The two exceptions only change the caller's memory. */
#define LAST_REVIEWED SYS_futex_waitv
#define SYS_MAP_SHADOW_STACK 453
#define SYS_MSEAL 462

/* A replay answers these from the recording, so the kernel never has to see them. */
static const uint32_t refused[] = {
    /* the network, and other ways to reach processes */
    SYS_socket, SYS_connect, SYS_bind, SYS_sendto, SYS_sendmsg, SYS_sendmmsg, SYS_io_uring_setup, SYS_msgget,
    SYS_msgsnd, SYS_msgrcv, SYS_msgctl, SYS_semget, SYS_semop, SYS_semtimedop, SYS_semctl, SYS_shmget, SYS_shmat,
    SYS_shmctl, SYS_mq_open, SYS_mq_unlink, SYS_add_key, SYS_request_key, SYS_keyctl, SYS_setpriority, SYS_ioprio_set,
    SYS_sched_setscheduler, SYS_sched_setparam, SYS_sched_setattr,
    /* changes to files that Landlock does not restrict */
    SYS_fchmod, SYS_fchmodat, SYS_fchown, SYS_fchownat, SYS_utimensat, SYS_setxattr, SYS_lsetxattr, SYS_fsetxattr,
    SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr, SYS_truncate, SYS_open_by_handle_at, SYS_inotify_add_watch,
    SYS_fanotify_init,
#ifdef SYS_chmod
    SYS_chmod, SYS_chown, SYS_lchown, SYS_utime, SYS_utimes, SYS_futimesat,
#endif
    /* typing into the terminal, and leaving the process group by which drd ends the replay */
    SYS_ioctl, SYS_setsid, SYS_setpgid,
    /* parts of the kernel that a replay has no use for */
    SYS_bpf, SYS_perf_event_open, SYS_syslog, SYS_unshare, SYS_setns};

/* These take a process id first, and may name only the caller. */
static const uint32_t own_only[] = {SYS_prlimit64, SYS_sched_setaffinity};

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define LOAD(field) (struct sock_filter) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define RETURN(action) (struct sock_filter) BPF_STMT(BPF_RET | BPF_K, action)
#define SKIP_UNLESS(test, value, count) (struct sock_filter) BPF_JUMP(BPF_JMP | test | BPF_K, value, 0, count)
#define SKIP_IF(test, value, count) (struct sock_filter) BPF_JUMP(BPF_JMP | test | BPF_K, value, count, 0)

/* The simulator listens on a local socket, and puts its processes into groups. Python cannot start without FIOCLEX. */
static struct sock_filter *simulator_calls_allow(struct sock_filter *at)
{
    *at++ = SKIP_IF(BPF_JEQ, SYS_bind, 1);
    *at++ = SKIP_UNLESS(BPF_JEQ, SYS_setpgid, 1);
    *at++ = RETURN(SECCOMP_RET_ALLOW);

    /* With cgo, Go's linker gives up if it cannot set the times of its files. The call succeeds, and does nothing. */
    *at++ = SKIP_UNLESS(BPF_JEQ, SYS_utimensat, 1);
    *at++ = RETURN(SECCOMP_RET_ERRNO | 0);

    *at++ = SKIP_UNLESS(BPF_JEQ, SYS_socket, 4);
    *at++ = LOAD(args[0]);
    *at++ = SKIP_IF(BPF_JEQ, AF_UNIX, 1);
    *at++ = RETURN(SECCOMP_RET_ERRNO | EPERM);
    *at++ = RETURN(SECCOMP_RET_ALLOW);

    *at++ = SKIP_UNLESS(BPF_JEQ, SYS_ioctl, 6);
    *at++ = LOAD(args[1]);
    *at++ = SKIP_IF(BPF_JEQ, FIOCLEX, 3);
    *at++ = SKIP_IF(BPF_JEQ, FIONCLEX, 2);
    *at++ = SKIP_IF(BPF_JEQ, FIONBIO, 1);
    *at++ = RETURN(SECCOMP_RET_ERRNO | EPERM);
    *at++ = RETURN(SECCOMP_RET_ALLOW);
    return at;
}

static bool calls_restrict(bool is_simulator)
{
    struct sock_filter code[32 + 2 * COUNT(refused) + 5 * COUNT(own_only)];
    struct sock_filter *at = code;
    *at++ = LOAD(arch);
    *at++ = SKIP_IF(BPF_JEQ, OWN_ARCH, 1);
    *at++ = RETURN(SECCOMP_RET_ERRNO | ENOSYS);

    *at++ = LOAD(nr);
    *at++ = SKIP_IF(BPF_JEQ, SYS_MAP_SHADOW_STACK, 3);
    *at++ = SKIP_IF(BPF_JEQ, SYS_MSEAL, 2);
    *at++ = SKIP_UNLESS(BPF_JGT, LAST_REVIEWED, 1);
    *at++ = RETURN(SECCOMP_RET_ERRNO | ENOSYS);
    if (is_simulator)
        at = simulator_calls_allow(at);
    for (size_t i = 0; i < COUNT(refused); i++) {
        *at++ = SKIP_UNLESS(BPF_JEQ, refused[i], 1);
        *at++ = RETURN(SECCOMP_RET_ERRNO | EPERM);
    }
    for (size_t i = 0; i < COUNT(own_only); i++) {
        *at++ = SKIP_UNLESS(BPF_JEQ, own_only[i], 4);
        *at++ = LOAD(args[0]);
        *at++ = SKIP_IF(BPF_JEQ, 0, 1);
        *at++ = RETURN(SECCOMP_RET_ERRNO | EPERM);
        *at++ = RETURN(SECCOMP_RET_ALLOW);
    }
    *at++ = RETURN(SECCOMP_RET_ALLOW);

    const struct sock_fprog program = {(unsigned short)(at - code), code};
    return !syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program);
}

/* Root keeps only the right to read other users' programs. With no_new_privs, exec does not restore the rest. */
static bool capabilities_drop(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct set[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, set))
        return false;

    /* Otherwise root's exec would count as gaining rights, and the kernel would turn address randomization on again. */
    for (int capability = 0; capability < 64; capability++) {
        if (capability != CAP_DAC_OVERRIDE && prctl(PR_CAPBSET_DROP, capability))
            break;
    }

    const uint32_t kept = set[0].permitted & CAP_TO_MASK(CAP_DAC_OVERRIDE);
    set[0] = (struct __user_cap_data_struct){.effective = kept, .permitted = kept};
    set[1] = (struct __user_cap_data_struct){0};
    return !syscall(SYS_capset, &header, set);
}

bool confine_self(const struct confinement *confinement)
{
    bool is_complete = !prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    is_complete &= files_restrict(confinement);
    is_complete &= capabilities_drop();
    is_complete &= calls_restrict(confinement->spool != NULL);
    return is_complete;
}

bool confine_command(const char *directory, const char *spool)
{
    const char *everything = "/";
    const struct confinement confinement = {
        .directory = directory, .spool = spool, .readable = &everything, .readables = 1};
    if (setenv("DRD_SPOOL_BASE", spool, 1) || setenv("TMPDIR", spool, 1))
        return false;

    const bool is_available = confine_is_available();
    const bool hides_settings = confine_proc();
    return (confine_self(&confinement) && hides_settings) || !is_available;
}
