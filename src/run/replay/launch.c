#include "replay/compat.h"
#include "replay/linker_cache.h"
#include "replay/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "replay/confine.h"
#include "replay/recorded_file.h"
#include "replay/root.h"
#include "trace/mailbox.h"
#include "trace/spool.h"
#include "util/alloc.h"
#include "util/file.h"

#define SCRIPT_DEPTH 5          /* as the kernel's limit of interpreters that are scripts themselves */
#define SHIM_FD (REPLAY_FD + 3)
#define FD_SPARE (REPLAY_FD + 4) /* first descriptor that no part of the contract names */

/* What went wrong between fork and exec, for the parent. */
struct launch_failure {
    int number;      /* errno */
    char what[256];
};

/* How many words the "#!" line of a file puts before the file's own name; 0 if it is no script. *interpreter gets the
 * first of them. */
static int script_words(const char *path, char *interpreter, size_t size)
{
    char line[256];
    if (file_head_read(path, line, sizeof line) < 3 || memcmp(line, "#!", 2))
        return 0;
    line[strcspn(line, "\n")] = 0;
    char *word = line + 2 + strspn(line + 2, " \t");
    size_t length = strcspn(word, " \t");
    snprintf(interpreter, size, "%.*s", (int)length, word);
    const char *rest = word + length;
    return rest[strspn(rest, " \t")] ? 2 : 1;
}

char **launch_argv(const struct manifest *m)
{
    char path[4096], next[4096];
    int count = 0, words = 0;
    while (m->argv[count])
        count++;
    snprintf(path, sizeof path, "%s", m->exe);
    for (int depth = 0; depth < SCRIPT_DEPTH; depth++) {
        int n = script_words(path, next, sizeof next);
        if (!n)
            break;
        words += n;
        memcpy(path, next, sizeof path);
    }
    /* the word after them is the script's name, which the kernel puts in place of argv[0] */
    if (!words || words >= count || strcmp(m->argv[words], m->exe))
        return m->argv;
    return m->argv + words;
}

static bool set_limits(const struct manifest *m, struct launch_failure *failure)
{
    struct rlimit files, stack;
    if (!getrlimit(RLIMIT_NOFILE, &files)) { /* The shim keeps a descriptor for each mapped file. */
        files.rlim_cur = files.rlim_max = files.rlim_max < REPLAY_FD_END ? REPLAY_FD_END : files.rlim_max;
        if (setrlimit(RLIMIT_NOFILE, &files)) {
            failure->number = errno;
            snprintf(failure->what, sizeof failure->what, "descriptors up to %d are needed (ulimit -n)", REPLAY_FD_END);
            return false;
        }
    }
    getrlimit(RLIMIT_STACK, &stack);
    stack.rlim_cur = m->stack_limit < 0 ? RLIM_INFINITY : (rlim_t)m->stack_limit;
    if (!setrlimit(RLIMIT_STACK, &stack))
        return true;
    failure->number = errno;
    snprintf(failure->what, sizeof failure->what, "the stack limit of the recording, %lld bytes, is not allowed here "
             "(ulimit -Hs)", (long long)m->stack_limit);
    return false;
}

/* Open `path` as exactly `fd`. */
static bool place(const char *path, int flags, int fd, struct launch_failure *failure)
{
    int opened = open(path, flags, 0600);
    bool ok = opened == fd || (opened >= 0 && dup2(opened, fd) >= 0);
    if (opened >= 0 && opened != fd)
        close(opened);
    if (ok)
        return true;
    failure->number = errno;
    snprintf(failure->what, sizeof failure->what, "cannot open %.100s", path);
    return false;
}

static bool set_descriptors(const struct launch *l, struct launch_failure *failure)
{
    if (l->echo && (dup2(1, REPLAY_FD + 1) < 0 || dup2(2, REPLAY_FD + 2) < 0)) {
        failure->number = errno;
        snprintf(failure->what, sizeof failure->what, "cannot redirect stdout and stderr");
        return false;
    }
    /* tidiness: what we inherited ourselves is no harm to a node that opens nothing; kernels before 5.11 refuse */
    close_range(3, REPLAY_FD - 1, CLOSE_RANGE_CLOEXEC);
    close_range(l->echo ? FD_SPARE : REPLAY_FD + 1, ~0u, CLOSE_RANGE_CLOEXEC);
    if (l->spool && dup2(l->spool, MAILBOX_SPOOL_FD) < 0)
        return failure->number = errno, false;
    return place(l->stream, O_RDWR, REPLAY_FD, failure) && place("/dev/null", O_RDWR, 0, failure) &&
           place("/dev/null", O_RDWR, 1, failure) && place(l->errors, O_WRONLY | O_CREAT | O_APPEND, 2, failure);
}

/* A replay begins with nothing inherited: what the program inherited is in its stream. */
static void reset_signals(void)
{
    sigset_t none;
    for (int signo = 1; signo < _NSIG; signo++)
        signal(signo, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static void readable_add(struct confinement *c, const char *path)
{
    if (path)
        *ARRAY_ADD(c->readable, c->readables) = path;
}

/* The run names these paths, so a path counts only if it really holds a program or a library. */
static void recorded_add(struct confinement *c, const char *path)
{
    if (recorded_file_is_program(path))
        readable_add(c, path);
}

static void readables_list(const struct launch *l, struct confinement *c)
{
    static const char *const system_libraries[] = {"/usr/lib", "/usr/lib64", "/usr/local/lib", "/lib", "/lib64"};
    const struct manifest *m = l->manifest;
    readable_add(c, m->loader);
    if (m->shim) { /* by its descriptor, since its path may be outside the new root */
        static char shim[32];
        snprintf(shim, sizeof shim, "/proc/self/fd/%d", SHIM_FD);
        readable_add(c, shim);
    }
    if (l->root && !manifest_by_loader(m)) { /* It has entered the pack's directory, which holds nothing else. */
        readable_add(c, "/");
        return;
    }
    if (l->root) /* The pack's files are below the stage. */
        return;

    recorded_add(c, m->program);
    recorded_add(c, m->exe);
    for (size_t i = 0; i < m->objects; i++)
        recorded_add(c, m->object[i].path);
    for (size_t i = 0; i < l->libraries; i++)
        recorded_add(c, l->library[i]);
    for (size_t i = 0; i < l->data_files; i++)
        readable_add(c, l->data_file[i]);
    readable_add(c, "/etc/ld.so.cache");
    readable_add(c, l->other_build);
    const bool searches_libraries = l->other_build || !manifest_by_loader(m);
    for (size_t i = 0; searches_libraries && i < sizeof system_libraries / sizeof *system_libraries; i++)
        readable_add(c, system_libraries[i]);
}

static bool is_confined(const struct launch *l, bool has_worked, struct launch_failure *failure)
{
    if (has_worked || !l->must_confine)
        return true;
    failure->number = EPERM;
    snprintf(failure->what, sizeof failure->what, "this machine cannot sandbox a run that was recorded elsewhere");
    return false;
}

/* The last step before exec. A process that goes on in the simulator needs the machine's files. */
static bool confine(const struct launch *l, struct launch_failure *failure)
{
    struct confinement c = {.directory = l->stage};
    if (l->spool)
        return true;
    readables_list(l, &c);
    bool has_worked = confine_self(&c);
    free(c.readable);
    return is_confined(l, has_worked, failure);
}

/* "/proc/self/exe" is a program's word for itself: that program is started, and the shim in it starts it again with the
 * path as recorded, which stands on the stack. */
static const char *first_program(const struct manifest *m)
{
    struct replay_file head = { .again = 1 };
    if (strncmp(m->exe, "/proc/", 6) || strlen(m->exe) >= sizeof head.again_path || !m->program)
        return m->exe;
    strcpy(head.again_path, m->exe);
    bool ok = pwrite(REPLAY_FD, head.again_path, sizeof head.again_path, offsetof(struct replay_file, again_path)) > 0 &&
              pwrite(REPLAY_FD, &head.again, sizeof head.again, offsetof(struct replay_file, again)) > 0;
    return ok ? m->program : m->exe;
}

/* A script may be gone, as a file of a temporary directory is, and no replay reads it: its interpreter is started at once,
 * with the words the kernel gave it. The path that was executed stands on the stack and its length moves what lies below,
 * so a link takes its place whose name is as long. Returns only on failure. */
static void become_interpreter(const struct launch *l, struct launch_failure *failure)
{
    const struct manifest *m = l->manifest;
    size_t length = strlen(m->exe), at = 0;
    char directory[4096], path[4096] = "", name[16];
    snprintf(directory, sizeof directory, "%s", l->stream);
    *strrchr(directory, '/') = 0;
    size_t wanted = (size_t)snprintf(name, sizeof name, "p%.14s", strrchr(l->stream, '/') + 1);
    if (length < wanted) { /* a short path: the last digits are enough, behind what sets it apart from the stream's file */
        memmove(name, name + wanted - length, length + 1);
        name[0] = 'p';
    } else if ((length - wanted) % 2)
        memmove(name + 1, name, wanted + 1);
    for (wanted = strlen(name); at + wanted < length && at + 3 < sizeof path; at += 2)
        memcpy(path + at, "./", 3);
    snprintf(path + at, sizeof path - at, "%s", name);
    if (!chdir(directory) && (!symlink(m->program, name) || errno == EEXIST)) {
        if (!confine(l, failure))
            return;
        execve(path, m->argv, m->env);
    }
    failure->number = errno;
    snprintf(failure->what, sizeof failure->what, "cannot start %.100s", m->program);
}

/* Can what execve was given be executed? A pack has the file itself, and no links to it. */
static bool is_there(const struct manifest *m)
{
    return (m->exe[0] == '/' || !chdir(m->cwd)) && !access(m->exe, X_OK);
}

/* Would the recorded path start another build than the one the run has kept? first_program deals with "/proc/self/exe". */
static bool is_replaced(const struct manifest *m)
{
    return m->is_kept && strncmp(m->exe, "/proc/", 6);
}

/* What takes the place of the shim that recorded the run is opened as SHIM_FD. ld.so gets a name for it that is as long as the recorded
 * one, since it stands on the stack; the library puts that back (compat/start.c). */
static bool shim_set(const struct manifest *m, struct launch_failure *failure)
{
    static const char variable[] = "LD_PRELOAD=", directory[] = "/proc/self/fd/";
    char **entry = m->env, number[16];
    while (*entry && strncmp(*entry, variable, sizeof variable - 1))
        entry++;
    if (!m->shim || !*entry)
        return true;
    char *path = *entry + sizeof variable - 1;
    size_t length = strcspn(path, ": "), digits = (size_t)snprintf(number, sizeof number, "%d", SHIM_FD);
    if (length < sizeof directory - 1 + digits) {
        failure->number = ENAMETOOLONG;
        snprintf(failure->what, sizeof failure->what, "cannot load the compatibility library in place of %.100s", path);
        return false;
    }
    memset(path, '/', length);
    memcpy(path, directory, sizeof directory - 1);
    memcpy(path + length - digits, number, digits);
    return place(m->shim, O_RDONLY, SHIM_FD, failure);
}

/* The file behind the recorded name, with the words that the program saw: no "#!", no link and no working directory counts again. The
 * loader chooses the addresses. Its words: loader/start.c. Returns only on failure. */
static void become_loaded(const struct launch *l, int loader, struct launch_failure *failure)
{
    const struct manifest *m = l->manifest;
    char file[16], path[2 * PATH_MAX];
    size_t count = 0;
    snprintf(path, sizeof path, "%s%s", m->root ? m->root : "", m->program);
    int program = open(path, O_RDONLY);
    while (m->argv[count])
        count++;
    char **words = calloc(count + 4, sizeof *words);
    snprintf(file, sizeof file, "%d", program);
    if (program >= 0 && words) {
        words[0] = (char *)"drd_loader";
        words[1] = file;
        words[2] = m->exe;
        memcpy(words + 3, m->argv, count * sizeof *words);
        if (!confine(l, failure))
            return;
        fexecve(loader, words, m->env);
    }
    failure->number = errno;
    snprintf(failure->what, sizeof failure->what, program < 0 ? "cannot open %.100s" : "cannot start DRD's loader for %.100s", m->program);
}

/* In the child. Returns only on failure. */
static void become(const struct launch *l, struct launch_failure *failure)
{
    const struct manifest *m = l->manifest;
    setpgid(0, 0);
    reset_signals();
    if (!manifest_by_loader(m) && personality(ADDR_NO_RANDOMIZE) < 0) {
        failure->number = errno;
        snprintf(failure->what, sizeof failure->what, "cannot disable address randomization");
        return;
    }
    int loader = m->loader ? open(m->loader, O_RDONLY | O_CLOEXEC) : -1;
    if (!set_limits(m, failure) || !set_descriptors(l, failure) || !shim_set(m, failure))
        return;
    if (!l->spool && !is_confined(l, confine_proc(), failure))
        return;
    if (l->root && !manifest_by_loader(m) && !root_enter(l->root, l->stage)) {
        failure->number = errno;
        snprintf(failure->what, sizeof failure->what, "cannot put the files of the pack into place");
        return;
    }
    if (!l->root && l->stage && *l->stage)
        linker_cache_fit(m->linker_cache, l->stage);
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* here: a user namespace of one's own clears it */
    if (manifest_by_loader(m)) {
        become_loaded(l, loader, failure);
        return;
    }
    if (strcmp(m->exe, m->program) && (is_replaced(m) || ((m->argv[1] || l->root || m->is_kept) && !is_there(m)))) {
        become_interpreter(l, failure);
        return;
    }
    if (m->exe[0] != '/' && chdir(m->cwd)) { /* the path given to execve stands on the stack, so it stays relative */
        failure->number = errno;
        snprintf(failure->what, sizeof failure->what, "cannot change directory to %.90s to start %.20s", m->cwd, m->exe);
        return;
    }
    char **argv = launch_argv(m);
    if (!confine(l, failure))
        return;
    execve(first_program(m), argv, m->env);
    failure->number = errno;
    snprintf(failure->what, sizeof failure->what, "cannot start %.100s", m->exe);
}

static bool start(const struct launch *l, pid_t *pid, struct drd_error *e)
{
    int channel[2];
    if (pipe2(channel, O_CLOEXEC))
        return error_set_errno(e, DRD_EXIT_CANNOT, "pipe");
    *pid = fork();
    if (*pid == 0) {
        struct launch_failure failure = { 0 };
        become(l, &failure);
        if (write(channel[1], &failure, sizeof failure) < 0)
            _exit(126);
        _exit(127);
    }
    int number = errno;
    close(channel[1]);
    struct launch_failure failure;
    ssize_t n = *pid < 0 ? 0 : read(channel[0], &failure, sizeof failure);
    close(channel[0]);
    if (*pid > 0 && n == 0)
        return true; /* the channel was closed by exec */
    if (*pid > 0)
        waitpid(*pid, NULL, 0);
    errno = n == (ssize_t)sizeof failure ? failure.number : number;
    return error_set_errno(e, DRD_EXIT_CANNOT, "%s", n == (ssize_t)sizeof failure ? failure.what : "fork");
}

/* Start the program for nothing but to see where it has the library. */
static bool measure(const struct launch *l, uint64_t *at, struct drd_error *e)
{
    const off_t place = offsetof(struct replay_file, library_at);
    const uint64_t asks = REPLAY_MEASURE, none = 0;
    pid_t pid;
    int fd = open(l->stream, O_RDWR | O_CLOEXEC);
    bool ok = fd >= 0 && pwrite(fd, &asks, sizeof asks, place) == sizeof asks;
    if (!ok)
        error_set_errno(e, DRD_EXIT_CANNOT, "%s", l->stream);
    ok = ok && start(l, &pid, e);
    if (ok && (waitpid(pid, NULL, 0) != pid || pread(fd, at, sizeof *at, place) != sizeof *at || *at == REPLAY_MEASURE))
        ok = error_set(e, DRD_EXIT_CANNOT, "%.200s: its libraries load differently than in the recording", l->manifest->exe);
    if (fd >= 0 && pwrite(fd, &none, sizeof none, place) != sizeof none)
        ok = false;
    if (fd >= 0)
        close(fd);
    return ok;
}

bool launch_program(const struct launch *l, pid_t *pid, struct drd_error *e)
{
    char shim[PATH_MAX];
    uint64_t at;
    struct manifest m = *l->manifest;
    struct launch fitting = *l;
    if (!manifest_is_compat(&m) || !m.shim || !l->stage)
        return start(l, pid, e);
    if (!measure(l, &at, e) || !compat_fit(&m, at, l->stage, shim, e))
        return false;
    m.shim = shim;
    fitting.manifest = &m;
    return start(&fitting, pid, e);
}
