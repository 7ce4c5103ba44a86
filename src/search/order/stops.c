#include "order/stops.h"

#ifdef __x86_64__

#include <elf.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/temporary.h"

#define INT3 0xcc
#define OUTPUT_MOST (16 << 20)
#define POLL_MICROSECONDS 200

struct tracing {
    struct stops *stops;
    struct stopped at;
    uint8_t replaced; /* by the one breakpoint */
};

static void child_become(const struct native_command *c, int output)
{
    setpgid(0, 0);
    signal(SIGPIPE, SIG_DFL);
    const bool is_connected = dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO) >= 0 &&
                              dup2(output, STDOUT_FILENO) >= 0 && dup2(output, STDERR_FILENO) >= 0;
    if (is_connected && native_enter(c->directory, c->environment) && !ptrace(PTRACE_TRACEME, 0, 0, 0))
        execv(c->word[0], c->word);
    _exit(127);
}

static int process_open(pid_t pid, const char *name, int flags)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    return open(path, flags | O_CLOEXEC);
}

static uint64_t bias_read(pid_t pid)
{
    Elf64_Ehdr header;
    Elf64_auxv_t entry = {0};
    const int program = process_open(pid, "exe", O_RDONLY);
    const int vector = process_open(pid, "auxv", O_RDONLY);
    while (read(vector, &entry, sizeof entry) == sizeof entry && entry.a_type != AT_ENTRY)
        ;
    const bool is_read = read(program, &header, sizeof header) == sizeof header && entry.a_type == AT_ENTRY;
    close(program);
    close(vector);
    return is_read ? entry.a_un.a_val - header.e_entry : 0;
}

static off_t breakpoint_address(const struct tracing *t)
{
    return (off_t)(t->stops->address[t->at.number] + t->at.bias);
}

static bool breakpoint_set(struct tracing *t)
{
    return pread(t->at.memory, &t->replaced, 1, breakpoint_address(t)) == 1 &&
           pwrite(t->at.memory, &(uint8_t){INT3}, 1, breakpoint_address(t)) == 1;
}

/* The next stop may be at the same address. A signal that arrives meanwhile is lost; Go repeats its SIGURG. */
static void instruction_step(pid_t thread)
{
    int status = 0;
    while (!ptrace(PTRACE_SINGLESTEP, thread, 0, 0) && waitpid(thread, &status, __WALL) == thread &&
           WIFSTOPPED(status) && WSTOPSIG(status) != SIGTRAP)
        ;
}

/* False: the trap is the program's own. */
static bool trap_handle(struct tracing *t, pid_t thread)
{
    struct user_regs_struct registers;
    if (t->at.number == t->stops->count || ptrace(PTRACE_GETREGS, thread, 0, &registers) ||
        --registers.rip != (uint64_t)breakpoint_address(t))
        return false;
    if (pwrite(t->at.memory, &t->replaced, 1, breakpoint_address(t)) != 1)
        return false;
    ptrace(PTRACE_SETREGS, thread, 0, &registers);
    t->stops->visit(t->stops->context, &t->at);
    t->stops->visits = ++t->at.number;
    instruction_step(thread);
    if (t->at.number < t->stops->count)
        breakpoint_set(t);
    return true;
}

/* A new thread starts with SIGSTOP. */
static void thread_resume(struct tracing *t, pid_t thread, int status)
{
    const int signal = WSTOPSIG(status);
    const bool is_event = status >> 16 != 0;
    const bool is_ours = is_event || signal == SIGSTOP || (signal == SIGTRAP && trap_handle(t, thread));
    ptrace(PTRACE_CONT, thread, 0, (long)(is_ours ? 0 : signal));
}

static void process_follow(struct tracing *t, const struct native_command *c, struct native_result *r)
{
    const double began = monotonic_seconds();
    for (;;) {
        int status;
        const pid_t thread = waitpid(-1, &status, __WALL | WNOHANG);
        r->seconds = monotonic_seconds() - began;
        if (thread < 0)
            return;
        if (thread && WIFSTOPPED(status))
            thread_resume(t, thread, status);
        else if (thread == t->at.pid)
            r->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        if (!thread)
            usleep(POLL_MICROSECONDS);

        const bool is_over = *c->stop || r->seconds > c->seconds;
        if (is_over && (!r->is_stopped || r->seconds > c->seconds + c->grace || *c->stop))
            kill(t->at.pid, r->is_stopped ? SIGKILL : c->signal);
        r->is_stopped = r->is_stopped || is_over;
    }
}

static char *output_read(int file)
{
    char *text = xmalloc(OUTPUT_MOST + 1);
    const ssize_t length = pread(file, text, OUTPUT_MOST, 0);
    text[length > 0 ? length : 0] = '\0';
    return text;
}

bool stops_run(void *stops, const struct native_command *c, struct native_result *r)
{
    struct tracing t = {.stops = stops};
    int status = 0;
    *r = (struct native_result){0};
    t.stops->visits = 0;
    const int output = temporary_descriptor();
    t.at.pid = output < 0 ? -1 : fork();
    if (!t.at.pid)
        child_become(c, output);
    const bool has_started = t.at.pid > 0 && waitpid(t.at.pid, &status, 0) > 0 && WIFSTOPPED(status);
    if (has_started) {
        t.at.memory = process_open(t.at.pid, "mem", O_RDWR);
        t.at.bias = bias_read(t.at.pid);
        ptrace(PTRACE_SETOPTIONS, t.at.pid, 0, (long)(PTRACE_O_TRACECLONE | PTRACE_O_TRACEEXEC | PTRACE_O_EXITKILL));
        breakpoint_set(&t);
        ptrace(PTRACE_CONT, t.at.pid, 0, 0);
        process_follow(&t, c, r);
        kill(-t.at.pid, SIGKILL); /* the processes that it has left */
        close(t.at.memory);
        r->output = output_read(output);
    }
    if (output >= 0)
        close(output);
    return has_started;
}

#else

bool stops_run(void *stops, const struct native_command *c, struct native_result *r)
{
    (void)stops;
    (void)c;
    *r = (struct native_result){0};
    return false;
}

#endif
