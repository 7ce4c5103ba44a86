/* drd doctor: will it work on this machine, and what does DRD do about each system call? */
#include "cli/cmd.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/seccomp.h>

#include "record/launch.h"
#include "trace/calls.h"
#include "trace/names.h"
#include "trace/record.h"
#include "trace/spool.h"
#include "util/installed.h"
#include "util/json.h"
#include "util/term.h"
#include "util/text.h"

#ifndef PR_SET_SYSCALL_USER_DISPATCH /* Linux 5.11 */
#define PR_SET_SYSCALL_USER_DISPATCH 59
#define PR_SYS_DISPATCH_ON 1
#endif

#define SPOOL_WANTED (64ull << 20)

static struct {
    bool calls;
} options;

static const struct args_option rows[] = {
    { ARGS_FLAG, 0, "calls", NULL, "list how DRD handles each system call, as Markdown", &options.calls },
    { 0 },
};

enum level { FINE, POORER, BROKEN };

struct finding {
    enum level level;
    char text[600]; /* what was found; if not fine, what follows from it and what to do */
};

static void found(struct finding *f, enum level level, const char *text)
{
    f->level = level;
    snprintf(f->text, sizeof f->text, "%s", text);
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

static void check_kernel(struct finding *f)
{
    struct utsname u;
    char text[300];
    struct drd_error e = {0};
    if (!installed_drives(&e)) {
        found(f, BROKEN, e.message);
        return;
    }
    uname(&u);
    snprintf(text, sizeof text, "%s %s on %s", u.sysname, u.release, u.machine);
    found(f, FINE, text);
#ifdef __x86_64__
    if (strcmp(u.machine, "x86_64"))
        snprintf(f->text, sizeof f->text, "%s: DRD records x86-64 programs only", text), f->level = BROKEN;
#endif
}

#ifdef __aarch64__
#define SECCOMP_ALONE FINE, "seccomp, which arm64 uses instead of Syscall User Dispatch"
#else
#define SECCOMP_ALONE POORER, "seccomp: slower than Syscall User Dispatch, which this kernel lacks (Linux 5.11 has it)"
#endif

/* Both ways to see the system calls that do not jump to the gate. */
static void check_trap(struct finding *f)
{
    int dispatch = in_child(try_dispatch), seccomp = in_child(try_seccomp);
    if (!dispatch)
        found(f, FINE, seccomp ? "Syscall User Dispatch (no seccomp to fall back on)" : "Syscall User Dispatch; seccomp is available as a fallback");
    else if (!seccomp)
        found(f, SECCOMP_ALONE);
    else
        found(f, BROKEN, "neither Syscall User Dispatch nor seccomp is allowed here: most system calls would go unseen. "
                         "In a container, allow prctl(2) and seccomp(2)");
}

static void check_layout(struct finding *f)
{
    found(f, FINE, "chosen by DRD's loader, the same in every run");
}

static void check_tsc(struct finding *f)
{
    int error = in_child(try_tsc);
    if (!error)
        found(f, FINE, "rdtsc can be trapped");
    else if (error == ENOTSUP)
        found(f, FINE, COUNTER " does not trap on this machine: DRD replaces it in the code of the nodes");
    else
        found(f, POORER, "rdtsc cannot be trapped: a node that reads it may replay differently");
}

static void check_spool(struct finding *f)
{
    struct statvfs v;
    char text[TEXT_MAX];
    if (access("/dev/shm", W_OK | X_OK) || statvfs("/dev/shm", &v)) {
        found(f, POORER, "/dev/shm is not writable: the recording buffer goes to $TMPDIR, which may slow the nodes' disk");
        return;
    }
    unsigned long long room = (unsigned long long)v.f_bavail * v.f_frsize;
    f->level = room < SPOOL_WANTED ? POORER : FINE;
    snprintf(f->text, sizeof f->text, "/dev/shm has %s free%s", text_size(room, text, sizeof text),
             room < SPOOL_WANTED ? ": too little for a busy cluster; the size of /dev/shm is a mount option (docker: --shm-size)" : "");
}

/* The text that the loader holds, into `stamp`; "" if there is none: it is older than such texts, or cut short. */
static void read_stamp(const char *path, char *stamp, size_t size)
{
    static const char mark[] = "drd_loader of drd ";
    struct stat st = { 0 };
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
static void check_loader(struct finding *f)
{
    static const char remedy[] = "Build all of drd (cmake --build), or reinstall its package";
    char path[PATH_MAX], stamp[128];
    f->level = BROKEN;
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
    f->level = strcmp(stamp, SPOOL_STAMP) ? BROKEN : FINE;
    if (f->level == FINE)
        snprintf(f->text, sizeof f->text, "%.500s", path);
    else
        snprintf(f->text, sizeof f->text, "%.300s is from a different build than drd%s%.60s%s. %s", path, *stamp ? " (" : "", stamp,
                 *stamp ? ")" : "", remedy);
}

static void check_shim(struct finding *f)
{
    char path[PATH_MAX];
    struct drd_error e = { 0 };
    f->level = launch_find_shim(path, &e) ? FINE : BROKEN;
    snprintf(f->text, sizeof f->text, "%.500s", f->level == FINE ? path : e.message);
}

/* As gdb attaches to a process that is replayed. */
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

static void check_debugger(struct finding *f)
{
    bool gdb = !access("/usr/bin/gdb", X_OK) || !access("/usr/local/bin/gdb", X_OK);
    if (in_child(try_attach))
        found(f, POORER, "ptrace is forbidden here (kernel.yama.ptrace_scope, ptrace(2)): drd replay --gdb cannot work");
    else if (!gdb)
        found(f, POORER, "gdb is not installed: drd replay --gdb needs it (apt-get install gdb)");
    else
        found(f, FINE, "gdb is installed and may attach");
}

static const struct check {
    const char *name;
    void (*run)(struct finding *f);
} checks[] = {
    { "kernel", check_kernel },   { "system calls", check_trap }, { "addresses", check_layout }, { "time stamps", check_tsc },
    { "spool", check_spool },     { "loader", check_loader },   { "shim", check_shim },         { "debugger", check_debugger },
};
#define CHECKS (sizeof checks / sizeof *checks)

/* On a processor on which nothing is recorded, the first says all. */
static size_t check_count(void)
{
    return installed_drives(NULL) ? CHECKS : 1;
}

/* All checks; false if DRD cannot work here. */
static bool run_checks(struct finding results[CHECKS])
{
    bool usable = true;
    for (size_t i = 0; i < check_count(); i++) {
        checks[i].run(&results[i]);
        usable = usable && results[i].level != BROKEN;
    }
    return usable;
}

static const struct {
    enum call_disposition disposition;
    const char *word, *meaning;
} dispositions[] = {
    { CALL_RECORD, "recorded", "executed when recording; a replay returns the recorded result" },
    { CALL_AGAIN, "executed again", "executed in a replay too, because it changes the process" },
    { CALL_EMULATE, "emulated", "handled by DRD when recording and replaying: threads, processes, signal masks" },
    { CALL_REFUSE, "refused", "fails with ENOSYS, because its effects cannot be recorded; programs fall back" },
};
#define DISPOSITIONS (sizeof dispositions / sizeof *dispositions)

static size_t count_calls(enum call_disposition disposition)
{
    size_t n = 0;
    for (int i = 0; i < CALL_MAX; i++)
        n += call_info(i) && call_info(i)->disposition == disposition;
    return n;
}

static const char *disposition_word(const struct call_info *call)
{
    for (size_t i = 0; i < DISPOSITIONS; i++)
        if (dispositions[i].disposition == call->disposition)
            return dispositions[i].word;
    return "?";
}

static void print_findings(const struct finding *f, bool color)
{
    static const char *const mark[] = { [FINE] = "ok", [POORER] = "warn", [BROKEN] = "fail" };
    static const enum term_role role[] = { [FINE] = TERM_GOOD, [POORER] = TERM_WARN, [BROKEN] = TERM_BAD };
    for (size_t i = 0; i < check_count(); i++)
        printf("%s%-4s%s  %-13s %s\n", term_code(color, role[f[i].level]), mark[f[i].level], term_code(color, TERM_PLAIN),
               checks[i].name, f[i].text);
}

static void print_summary(void)
{
    printf("\nSystem calls (drd doctor --calls lists them):\n");
    for (size_t i = 0; i < DISPOSITIONS; i++)
        printf("%5zu %-15s %s\n", count_calls(dispositions[i].disposition), dispositions[i].word, dispositions[i].meaning);
    printf("%5s %-15s executed, recorded as unhandled, counted by drd show\n", "other", "not in the table");
    printf("Trace format %d, drd %s\n", TRACE_FORMAT_VERSION, DRD_VERSION);
}

/* The arguments as names, those whose content stands in the recording in italics. */
static void print_call_row(int number)
{
    const struct call_info *call = call_info(number);
    printf("| %d | `%s` | %s | ", number, call->name, disposition_word(call));
    for (unsigned i = 0; i < 6 && call->argument[i] != KIND_NONE; i++) {
        bool kept = call->disposition != CALL_REFUSE && (kind_has_input(call->argument[i]) || kind_has_output(call->argument[i]));
        printf("%s%s%s%s", i ? ", " : "", kept ? "*" : "", trace_argument_name(number, i), kept ? "*" : "");
    }
    printf(" | %s |\n", call->flags & CALL_BLOCKS ? "yes" : "");
}

static void print_table(void)
{
    puts("| number | call | what DRD does | arguments (*in the recording*) | may block |\n| --- | --- | --- | --- | --- |");
    for (int i = 0; i < CALL_MAX; i++)
        if (call_info(i))
            print_call_row(i);
}

static void print_json(const struct finding *f)
{
    static const char *const word[] = { [FINE] = "ok", [POORER] = "warn", [BROKEN] = "fail" };
    struct json_writer j;
    jw_document(&j, stdout, "drd.doctor/1");
    jw_put_array(&j, "checks");
    for (size_t i = 0; i < check_count(); i++) {
        jw_object(&j);
        jw_put_string(&j, "name", checks[i].name);
        jw_put_string(&j, "result", word[f[i].level]);
        jw_put_string(&j, "text", f[i].text);
        jw_end(&j);
    }
    jw_end(&j);
    jw_put_object(&j, "calls");
    for (int i = 0; i < CALL_MAX; i++)
        if (call_info(i))
            jw_put_string(&j, call_info(i)->name, disposition_word(call_info(i)));
    jw_end(&j);
    jw_end(&j);
}

static int run_doctor(struct cmd_context *c)
{
    if (options.calls && !c->json) {
        print_table();
        return DRD_EXIT_OK;
    }
    struct finding results[CHECKS] = { 0 };
    bool usable = run_checks(results);
    if (c->json) {
        print_json(results);
    } else {
        print_findings(results, c->color);
        print_summary();
    }
    return usable ? DRD_EXIT_OK : DRD_EXIT_CANNOT;
}

const struct drd_command cmd_doctor = {
    .name = "doctor",
    .summary = "check whether DRD works on this machine",
    .positional = "",
    .flags = CMD_PAGER | CMD_JSON,
    .options = rows,
    .help = "Tests the kernel features that recording and replay need, and says how to\n"
            "enable any that are missing.\n"
            "\n"
            "Exit status: 0 DRD works here, 125 it does not.\n",
    .run = run_doctor,
};
