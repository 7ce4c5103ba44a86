/* Sources: proc_pid_stat(5), proc_pid_statm(5), proc_pid_status(5), proc_pid_limits(5), proc_uptime(5). */
#include "simulate/proc_text.h"

#include <inttypes.h>
#include <signal.h>

#include "simulate/files.h"
#include "simulate/machine.h"
#include "simulate/process.h"
#include "trace/address_plan.h"

#define TICK (SECOND / 100) /* AT_CLKTCK */
#define BUSY_SHARE 10       /* As for times(2), a process has computed for a tenth of the machine's time. */
#define KB 1024

static void real_copy(FILE *real, FILE *out)
{
    char piece[4096];
    if (!real)
        return;
    for (size_t n = sizeof piece; n == sizeof piece;) {
        n = fread(piece, 1, sizeof piece, real);
        fwrite(piece, 1, n, out);
    }
    fclose(real);
}

void proc_auxv(const struct proc_subject *s, FILE *out)
{
    real_copy(proc_real_open(s, "auxv"), out);
}

void proc_cmdline(const struct proc_subject *s, FILE *out)
{
    real_copy(proc_real_open(s, "cmdline"), out);
}

/* Sanitizers look for their options here. The loader has the program's environment, so any kernel knows it. */
void proc_environ(const struct proc_subject *s, FILE *out)
{
    if (s->process->state == PROCESS_ALIVE && !s->m->follow)
        real_copy(process_real_open(s->process->real, "environ"), out);
}

static const char *name_of(const struct proc_subject *s)
{
    struct task *t = process_thread(s->m, s->process, s->tid);
    return t ? thread_name(t) : s->process->name;
}

void proc_comm(const struct proc_subject *s, FILE *out)
{
    fprintf(out, "%s\n", name_of(s));
}

static void limit_print(rlim_t limit, FILE *out)
{
    if (limit == RLIM_INFINITY)
        fprintf(out, "%-20s ", "unlimited");
    else
        fprintf(out, "%-20" PRIu64 " ", (uint64_t)limit);
}

void proc_limits(const struct proc_subject *s, FILE *out)
{
    static const struct {
        const char *name, *unit;
    } limits[] = {
        [RLIMIT_CPU] = {"cpu time", "seconds"},         [RLIMIT_FSIZE] = {"file size", "bytes"},
        [RLIMIT_DATA] = {"data size", "bytes"},         [RLIMIT_STACK] = {"stack size", "bytes"},
        [RLIMIT_CORE] = {"core file size", "bytes"},    [RLIMIT_RSS] = {"resident set", "bytes"},
        [RLIMIT_NPROC] = {"processes", "processes"},    [RLIMIT_NOFILE] = {"open files", "files"},
        [RLIMIT_MEMLOCK] = {"locked memory", "bytes"},  [RLIMIT_AS] = {"address space", "bytes"},
        [RLIMIT_LOCKS] = {"file locks", "locks"},       [RLIMIT_SIGPENDING] = {"pending signals", "signals"},
        [RLIMIT_MSGQUEUE] = {"msgqueue size", "bytes"}, [RLIMIT_NICE] = {"nice priority", ""},
        [RLIMIT_RTPRIO] = {"realtime priority", ""},    [RLIMIT_RTTIME] = {"realtime timeout", "us"},
    };
    fprintf(out, "%-25s %-20s %-20s %-10s\n", "Limit", "Soft Limit", "Hard Limit", "Units");
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        const struct rlimit limit = process_limit(s->process, (int)i);
        fprintf(out, "Max %-21s ", limits[i].name);
        limit_print(limit.rlim_cur, out);
        limit_print(limit.rlim_max, out);
        fprintf(out, "%-*s\n", *limits[i].unit ? 10 : 0, limits[i].unit);
    }
}

/* A zombie counts as one thread. */
static unsigned threads_count(const struct proc_subject *s)
{
    unsigned count = 0;
    for (const struct task *t = s->m->tasks; t; t = t->next)
        count += t->process == s->process;
    return count ? count : 1;
}

struct signal_sets {
    uint64_t pending, blocked, ignored, caught;
};

/* The mail of a zombie may belong to another process by now. */
static struct signal_sets signals_of(const struct proc_subject *s)
{
    const struct task *t = process_thread(s->m, s->process, s->tid);
    const struct mail_process *handlers = &s->m->box->process[s->process->home];
    if (!t)
        return (struct signal_sets){0};
    return (struct signal_sets){t->pending, t->blocked, handlers->ignored, handlers->caught};
}

/* Parsers demand all 52 fields. The comments give their numbers. */
void proc_stat(const struct proc_subject *s, FILE *out)
{
    const struct process *p = s->process;
    const struct proc_memory memory = proc_memory_of(s);
    const struct signal_sets signals = signals_of(s);
    const uint64_t stack_start = memory.stack ? STACK_END - sizeof(long) : 0;
    fprintf(out, "%u (%s) %c %u %u %u 0 -1 0 0 0 0 0 ", s->tid, name_of(s), process_state_letter(s->m, p, s->tid),
            p->parent, p->group, p->session); /* 1 to 13 */
    fprintf(out, "%" PRIu64 " 0 0 0 20 0 %u 0 %" PRIu64 " ", (uint64_t)(machine_now(s->m) / BUSY_SHARE / TICK),
            threads_count(s), (uint64_t)(p->started / TICK)); /* 14 to 22 */
    fprintf(out, "%" PRIu64 " %" PRIu64 " %" PRIu64 " 0 0 %" PRIu64 " 0 0 ", memory.size, memory.resident / FILE_PAGE,
            (uint64_t)process_limit(s->process, RLIMIT_RSS).rlim_cur, stack_start); /* 23 to 30 */
    fprintf(out, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " ", signals.pending & INT32_MAX,
            signals.blocked & INT32_MAX, signals.ignored & INT32_MAX, signals.caught & INT32_MAX); /* 31 to 34 */
    fprintf(out, "0 0 0 %d 0 0 0 0 0 0 0 0 0 0 0 0 0 %d\n", SIGCHLD, p->status);
}

void proc_statm(const struct proc_subject *s, FILE *out)
{
    const struct proc_memory memory = proc_memory_of(s);
    fprintf(out, "%" PRIu64 " %" PRIu64 " 0 %" PRIu64 " 0 %" PRIu64 " 0\n", memory.size / FILE_PAGE,
            memory.resident / FILE_PAGE, memory.code / FILE_PAGE, (memory.data + memory.stack) / FILE_PAGE);
}

static const char *state_word(char letter)
{
    switch (letter) {
    case 'Z': return "zombie";
    case 'T': return "stopped";
    case 'S': return "sleeping";
    default: return "running";
    }
}

static void memory_print(const struct proc_memory *memory, FILE *out)
{
    const struct {
        const char *name;
        uint64_t bytes;
    } sizes[] = {
        {"VmPeak", memory->size},
        {"VmSize", memory->size},
        {"VmLck", 0},
        {"VmHWM", memory->resident},
        {"VmRSS", memory->resident},
        {"RssAnon", memory->resident},
        {"RssFile", 0},
        {"RssShmem", 0},
        {"VmData", memory->data},
        {"VmStk", memory->stack},
        {"VmExe", memory->code},
        {"VmLib", memory->libraries},
        {"VmSwap", 0},
    };
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        fprintf(out, "%s:\t%8" PRIu64 " kB\n", sizes[i].name, sizes[i].bytes / KB);
}

/* A current JDK attaches to a JVM only if SigCgt has SIGQUIT. Mockito attaches to its own. */
void proc_status(const struct proc_subject *s, FILE *out)
{
    const struct process *p = s->process;
    const struct proc_memory memory = proc_memory_of(s);
    const struct signal_sets signals = signals_of(s);
    const char state = process_state_letter(s->m, p, s->tid);
    const uint32_t user = s->m->user;
    const int table_size = p->descriptors ? p->descriptors->count : 0;
    fprintf(out, "Name:\t%s\nUmask:\t%04o\nState:\t%c (%s)\n", name_of(s), p->umask, state, state_word(state));
    fprintf(out, "Tgid:\t%u\nNgid:\t0\nPid:\t%u\nPPid:\t%u\nTracerPid:\t0\n", p->pid, s->tid, p->parent);
    fprintf(out, "Uid:\t%u\t%u\t%u\t%u\nGid:\t%u\t%u\t%u\t%u\n", user, user, user, user, user, user, user, user);
    fprintf(out, "FDSize:\t%d\nGroups:\t \nNStgid:\t%u\nNSpid:\t%u\n", table_size, p->pid, s->tid);
    if (memory.size)
        memory_print(&memory, out);

    fprintf(out, "Threads:\t%u\nSigPnd:\t%016" PRIx64 "\nShdPnd:\t%016" PRIx64 "\n", threads_count(s), signals.pending,
            p->pending);
    fprintf(out, "SigBlk:\t%016" PRIx64 "\nSigIgn:\t%016" PRIx64 "\nSigCgt:\t%016" PRIx64 "\n", signals.blocked,
            signals.ignored, signals.caught);
    fputs("Cpus_allowed:\t1\nCpus_allowed_list:\t0\nMems_allowed:\t00000001\nMems_allowed_list:\t0\n"
          "voluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n",
          out);
}

void proc_uptime(const struct proc_subject *s, FILE *out)
{
    const uint64_t up = machine_now(s->m) / TICK, idle = up - up / BUSY_SHARE;
    fprintf(out, "%" PRIu64 ".%02" PRIu64 " %" PRIu64 ".%02" PRIu64 "\n", up / 100, up % 100, idle / 100, idle % 100);
}
