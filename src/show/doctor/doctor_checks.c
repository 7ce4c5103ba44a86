/* The checks of drd doctor: what this machine, and the container or runner on it, allow. */
#include "doctor/doctor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/seccomp.h>

#include "catch/overload.h"
#include "record/launch.h"
#include "record/plain.h"
#include "replay/confine.h"
#include "replay/stage.h"
#include "store/refs.h"
#include "trace/spool.h"
#include "util/installed.h"
#include "util/processors.h"
#include "util/text.h"

#define SPOOL_WANTED (64ull << 20)

void doctor_report(struct doctor_finding *f, enum doctor_level level, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    f->level = level;
    vsnprintf(f->text, sizeof f->text, format, arguments);
    va_end(arguments);
}

/* Try something in a child, so that it does not stick to us. Returns 0 or the errno it ended with. */
static int in_child(int (*attempt)(void))
{
    int status;
    fflush(NULL);
    pid_t child = fork();
    if (child < 0)
        return errno;
    if (!child)
        _exit(attempt() ? (errno ? errno : 1) : 0);
    if (waitpid(child, &status, 0) != child)
        return errno;
    return WIFEXITED(status) ? WEXITSTATUS(status) : EFAULT;
}

static int try_dispatch(void)
{
    static volatile char selector; /* 0: let system calls through */
    return prctl(PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, 0, 0, &selector);
}

static int try_seccomp(void)
{
    unsigned action = SECCOMP_RET_TRAP;
    return (int)syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &action);
}

#ifdef __aarch64__
#define COUNTER "cntvct_el0"

/* Linux 6.12 could have it trap, and the clock of the recorder as well. */
static int try_tsc(void)
{
    errno = ENOTSUP;
    return -1;
}
#else
#define COUNTER "rdtsc"

static void tsc_faults(int signo)
{
    (void)signo;
    _exit(0);
}

/* Some hypervisors accept the setting, and do not act on it. */
static int try_tsc(void)
{
    signal(SIGSEGV, tsc_faults);
    if (prctl(PR_SET_TSC, PR_TSC_SIGSEGV))
        return -1;
#ifdef __x86_64__
    __asm__ volatile("rdtsc" : : : "eax", "edx");
#endif
    errno = ENOTSUP;
    return -1;
}
#endif

static void check_kernel(struct doctor_finding *f)
{
    struct drd_error e = {0};
    if (!installed_drives(&e)) {
        doctor_report(f, DOCTOR_FAIL, "%s", e.message);
        return;
    }

    struct utsname u;
    uname(&u);
    doctor_report(f, DOCTOR_OK, "%s %s on %s", u.sysname, u.release, u.machine);
#ifdef __x86_64__
    if (strcmp(u.machine, "x86_64"))
        doctor_report(f, DOCTOR_FAIL, "%s %s on %s: DRD records x86-64 programs only", u.sysname, u.release, u.machine);
#endif
}

static void check_proc(struct doctor_finding *f)
{
    if (access("/proc/self/maps", R_OK))
        doctor_report(f, DOCTOR_FAIL,
                      "/proc is not mounted, so nothing can be recorded or replayed. Run: mount -t proc proc /proc");
    else
        doctor_report(f, DOCTOR_OK, "/proc is mounted");
}

#ifdef __aarch64__
#define SECCOMP_ALONE DOCTOR_OK, "seccomp, which arm64 uses instead of Syscall User Dispatch"
#else
#define SECCOMP_ALONE                                                                                                  \
    DOCTOR_WARN, "seccomp: slower than Syscall User Dispatch, which this kernel lacks (Linux 5.11 has it)"
#endif

/* Both ways to see the system calls that do not jump to the gate. */
static void check_trap(struct doctor_finding *f)
{
    int dispatch = in_child(try_dispatch), seccomp = in_child(try_seccomp);
    if (!dispatch)
        doctor_report(f, DOCTOR_OK,
                      seccomp ? "Syscall User Dispatch (no seccomp to fall back on)"
                              : "Syscall User Dispatch; seccomp is available as a fallback");
    else if (!seccomp)
        doctor_report(f, SECCOMP_ALONE);
    else
        doctor_report(f, DOCTOR_FAIL,
                      "neither Syscall User Dispatch nor seccomp is allowed here: most system calls would go unseen. "
                      "In a container, allow prctl(2) and seccomp(2)");
}

static void check_layout(struct doctor_finding *f)
{
    struct rlimit limit;
    char size[TEXT_MAX];
    if (getrlimit(RLIMIT_AS, &limit) || limit.rlim_cur == RLIM_INFINITY)
        doctor_report(f, DOCTOR_OK, "chosen by DRD's loader, the same in every run");
    else
        doctor_report(f, DOCTOR_WARN,
                      "ulimit -v allows %s: a program may run out of address space under DRD. Run: ulimit -v unlimited",
                      text_size(limit.rlim_cur, size, sizeof size));
}

static void check_tsc(struct doctor_finding *f)
{
    int error = in_child(try_tsc);
    if (!error)
        doctor_report(f, DOCTOR_OK, "rdtsc can be trapped");
    else if (error == ENOTSUP)
        doctor_report(f, DOCTOR_OK, COUNTER " does not trap on this machine: DRD replaces it in the code of the nodes");
    else
        doctor_report(f, DOCTOR_WARN, "rdtsc cannot be trapped: a node that reads it may replay differently");
}

static void check_spool(struct doctor_finding *f)
{
    struct statvfs v;
    if (access("/dev/shm", W_OK | X_OK) || statvfs("/dev/shm", &v)) {
        doctor_report(f, DOCTOR_WARN,
                      "/dev/shm is not writable: the recording buffer goes to $TMPDIR, which may slow the nodes' disk");
        return;
    }

    char size[TEXT_MAX];
    uint64_t room = (uint64_t)v.f_bavail * v.f_frsize;
    text_size(room, size, sizeof size);
    if (room < SPOOL_WANTED)
        doctor_report(f, DOCTOR_WARN,
                      "/dev/shm has %s free: too little for a busy cluster. Enlarge it (docker run --shm-size 1g), or "
                      "set DRD_SPOOL_BASE",
                      size);
    else
        doctor_report(f, DOCTOR_OK, "/dev/shm has %s free", size);
}

static void check_store(struct doctor_finding *f)
{
    char store[PATH_MAX], trial[PATH_MAX + 8], why[PATH_MAX + 200];
    if (refs_directory(store, NULL) <= 0 || access(store, F_OK))
        strcpy(store, ".");
    snprintf(trial, sizeof trial, "%s/new", store);
    const char *name = strcmp(store, ".") ? store : "the current directory";

    if (access(store, W_OK | X_OK))
        doctor_report(f, DOCTOR_WARN,
                      "%.400s is not writable, so runs cannot be stored there. Set DRD_STORE to another directory",
                      name);
    else if (plain_is_needed(trial, why, sizeof why))
        doctor_report(f, DOCTOR_WARN, "runs cannot be stored: %.500s", why);
    else
        doctor_report(f, DOCTOR_OK, "runs can be stored in %.400s", name);
}

/* A replay extracts the programs of a run there, and executes them. */
static void check_temporary(struct doctor_finding *f)
{
    struct stage stage;
    struct drd_error e = {0};
    if (!stage_init(&stage, &e)) {
        doctor_report(f, DOCTOR_FAIL, "%s, so nothing can be replayed. Set TMPDIR to a writable directory", e.message);
        return;
    }

    struct statvfs v;
    bool is_noexec = statvfs(stage.path, &v) == 0 && (v.f_flag & ST_NOEXEC);
    int parent_length = (int)(strrchr(stage.path, '/') - stage.path);
    if (is_noexec)
        doctor_report(f, DOCTOR_WARN,
                      "%.*s is mounted noexec, so programs that a run carries cannot be replayed. Set TMPDIR to "
                      "another directory",
                      parent_length, stage.path);
    else
        doctor_report(f, DOCTOR_OK, "replays work in %.*s", parent_length, stage.path);
    stage_fini(&stage);
}

static void check_processors(struct doctor_finding *f)
{
    unsigned usable = processors_usable();
    long online = sysconf(_SC_NPROCESSORS_ONLN);
    if (usable < online)
        doctor_report(f, DOCTOR_OK, "%u of the machine's %ld may be used, which is the default of --jobs", usable,
                      online);
    else
        doctor_report(f, DOCTOR_OK, "%u, which is the default of --jobs", usable);
}

static void check_sandbox(struct doctor_finding *f)
{
    if (confine_is_available())
        doctor_report(f, DOCTOR_OK, "Landlock and seccomp confine the programs of other people's runs");
    else
        doctor_report(f, DOCTOR_WARN,
                      "%s. Your own runs are not affected. Open other people's runs in a container or virtual machine",
                      CONFINE_LACKING);
}

/* The text that the loader holds, into `stamp`; "" if there is none: it is older than such texts, or cut short. */
static void read_stamp(const char *path, char *stamp, size_t size)
{
    static const char mark[] = "drd_loader of drd ";
    struct stat st = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    *stamp = '\0';
    if (fd < 0 || fstat(fd, &st) || !st.st_size) {
        close(fd);
        return;
    }
    const size_t length = (size_t)st.st_size;
    const char *file = mmap(NULL, length, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (file == MAP_FAILED)
        return;
    const char *at = memmem(file, length, mark, sizeof mark - 1);
    if (at)
        snprintf(stamp, size, "%.*s", (int)strnlen(at, length - (size_t)(at - file)), at);
    munmap((void *)(uintptr_t)file, length);
}

/* Every program that is recorded or replayed is started by it. */
static void check_loader(struct doctor_finding *f)
{
    static const char remedy[] = "Build all of drd (cmake --build), or reinstall its package";
    char path[PATH_MAX], stamp[128];
    f->level = DOCTOR_FAIL;
    if (!installed_find("drd_loader", path)) {
        snprintf(f->text, sizeof f->text,
                 "drd_loader is not in drd's directory or in ../lib/*/drd, so nothing can be recorded. %s", remedy);
        return;
    }
    if (access(path, X_OK)) {
        snprintf(f->text, sizeof f->text, "%.300s: %s: nothing can be recorded. Make it executable with chmod +x", path,
                 strerror(errno));
        return;
    }
    read_stamp(path, stamp, sizeof stamp);
    f->level = strcmp(stamp, SPOOL_STAMP) ? DOCTOR_FAIL : DOCTOR_OK;
    if (f->level == DOCTOR_OK)
        snprintf(f->text, sizeof f->text, "%.500s", path);
    else
        snprintf(f->text, sizeof f->text, "%.300s is from a different build than drd%s%.60s%s. %s", path,
                 *stamp ? " (" : "", stamp, *stamp ? ")" : "", remedy);
}

static void check_shim(struct doctor_finding *f)
{
    char path[PATH_MAX];
    struct drd_error e = {0};
    if (launch_find_shim(path, &e))
        doctor_report(f, DOCTOR_OK, "%.500s", path);
    else
        doctor_report(f, DOCTOR_FAIL, "%.500s", e.message);
}

/* The tracer attaches to a replayed child in the same way. */
static int try_attach(void)
{
    pid_t child = fork();
    if (child < 0)
        return -1;
    while (!child)
        pause();
    long refused = ptrace(PTRACE_SEIZE, child, NULL, NULL);
    int error = errno;
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    errno = error;
    return (int)refused;
}

static void check_ptrace(struct doctor_finding *f)
{
    if (in_child(try_attach))
        doctor_report(
            f, DOCTOR_WARN,
            "ptrace is forbidden, so probes, hang reports and debuggers do not work. Allow it (docker run --cap-add "
            "SYS_PTRACE; sysctl kernel.yama.ptrace_scope=1), or explain the run on another machine");
    else
        doctor_report(f, DOCTOR_OK, "allowed, for probes, hang reports and debuggers");
}

static void check_overload(struct doctor_finding *f)
{
    if (overload_is_forbidden())
        doctor_report(
            f, DOCTOR_WARN,
            OVERLOAD_FORBIDDEN
            ", so drd catch makes no runs under overload. It needs user "
            "namespaces and Linux 5.12. On Ubuntu, run: sysctl kernel.apparmor_restrict_unprivileged_userns=0");
    else
        doctor_report(f, DOCTOR_OK, "namespaces isolate the copies of a test for drd catch");
}

static bool is_on_path(const char *program)
{
    char path[PATH_MAX];
    return launch_find_program(program, path, &(struct drd_error){});
}

static void check_debugger(struct doctor_finding *f)
{
    if (is_on_path("gdb"))
        doctor_report(f, DOCTOR_OK, "gdb is installed");
    else
        doctor_report(f, DOCTOR_WARN, "gdb is not on the PATH, and drd replay --gdb needs it. Install the package gdb");
}

static bool has_java(void)
{
    const char *home = getenv("JAVA_HOME");
    return is_on_path("java") || (home && *home);
}

static void check_java(struct doctor_finding *f)
{
    char path[PATH_MAX];
    const char *lack = NULL;
    if (!installed_find(INSTALLED_JVM_AGENT, path))
        lack = INSTALLED_JVM_AGENT " is missing, so DRD cannot read Raft state or delay lines in Java";
    else if (!installed_find(INSTALLED_LINES_AGENT, path))
        lack = INSTALLED_LINES_AGENT " is missing, so DRD cannot delay lines in Java";

    if (!lack && strpbrk(path, "\"="))
        doctor_report(f, DOCTOR_WARN, "a JVM cannot load %.500s. Move DRD to a path without \" and =", path);
    else if (!lack)
        doctor_report(f, DOCTOR_OK, "%.500s", path);
    else if (has_java())
        doctor_report(f, DOCTOR_WARN, "%s. Install JDK 25 and ASM (libasm-java), run cmake again, and build DRD", lack);
    else
        doctor_report(f, DOCTOR_OK, "not built, and not needed: java is not on the PATH");
}

static const struct check {
    const char *name;
    void (*run)(struct doctor_finding *f);
    bool is_trial; /* It would only repeat an earlier check's failure. */
} checks[] = {
    {"kernel", check_kernel, false},
    {"proc", check_proc, false},
    {"system calls", check_trap, false},
    {"addresses", check_layout, false},
    {"time stamps", check_tsc, false},
    {"processors", check_processors, false},
    {"spool", check_spool, false},
    {"store", check_store, false},
    {"temporary", check_temporary, false},
    {"loader", check_loader, false},
    {"shim", check_shim, false},
    {"Java agent", check_java, false},
    {"sandbox", check_sandbox, false},
    {"ptrace", check_ptrace, false},
    {"overload", check_overload, false},
    {"debugger", check_debugger, false},
    {"recording", doctor_try_recording, true},
    {"simulator", doctor_try_simulator, true},
};
#define CHECKS (sizeof checks / sizeof *checks)
_Static_assert(CHECKS <= DOCTOR_CHECKS_MOST, "raise DOCTOR_CHECKS_MOST");

size_t doctor_check(struct doctor_finding findings[DOCTOR_CHECKS_MOST])
{
    /* On a processor for which DRD cannot record, the first check says everything. */
    const size_t wanted = installed_drives(NULL) ? CHECKS : 1;
    size_t count = 0;
    bool has_failure = false;
    for (size_t i = 0; i < wanted; i++) {
        if (checks[i].is_trial && has_failure)
            continue;
        struct doctor_finding *f = &findings[count++];
        f->name = checks[i].name;
        checks[i].run(f);
        has_failure |= f->level == DOCTOR_FAIL;
    }
    return count;
}
