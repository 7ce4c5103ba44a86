#include "record/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "store/missing.h"
#include "trace/mailbox.h"
#include "trace/spool.h"
#include "util/installed.h"
#include "util/text.h"

/* OpenSSL without rdtsc, rdrand and rdseed: their values reach the program without a call that could be recorded.
 * Source: OPENSSL_ia32cap(3). */
#define IA32CAP "~0x4000000000000010:~0x40000"

/* ---- finding files ---- */

/* ld.so(8): blanks and colons part the names in LD_PRELOAD, and nothing quotes them. */
static bool is_preloadable(const char *path)
{
    return !path[strcspn(path, " :")];
}

bool launch_find_shim(char path[PATH_MAX], struct drd_error *e)
{
    if (!installed_drives(e))
        return false;
    const char *given = getenv("DRD_SHIM");
    if (given && *given)
        return (realpath(given, path) && !access(path, R_OK)) || error_set_errno(e, DRD_EXIT_CANNOT, "DRD_SHIM=%s", given);
    return installed_find("libdrd_shim.so", path) ||
           error_set(e, DRD_EXIT_CANNOT, "libdrd_shim.so is not in drd's directory or in ../lib; set DRD_SHIM to its path");
}

static void loader_beside(const char *shim, char path[PATH_MAX + 16])
{
    snprintf(path, PATH_MAX + 16, "%s", shim);
    strcpy(strrchr(path, '/') + 1, "drd_loader");
}

bool launch_check_loader(const char *shim, struct drd_error *e)
{
    char path[PATH_MAX + 16];
    loader_beside(shim, path);
    return !access(path, X_OK) || error_set_errno(e, DRD_EXIT_CANNOT, "%s, which recording needs", path);
}

/* 0: can be run, else why not. */
static int program_problem(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return errno;
    if (S_ISDIR(st.st_mode))
        return EACCES;
    return access(path, X_OK) < 0 ? errno : 0;
}

static bool program_error(const char *program, int problem, struct drd_error *e)
{
    bool missing = problem == ENOENT || problem == ENOTDIR;
    return error_set(e, (enum drd_exit)(missing ? 127 : 126), "%s: %s", program,
                     missing ? "command not found" : strerror(problem));
}

bool launch_find_program(const char *program, char path[PATH_MAX], struct drd_error *e)
{
    int problem = ENOENT;
    if (strchr(program, '/')) {
        snprintf(path, PATH_MAX, "%s", program);
        problem = program_problem(path);
        return !problem || program_error(program, problem, e);
    }
    const char *list = getenv("PATH");
    if (!list)
        list = "/usr/local/bin:/usr/bin:/bin";
    for (const char *at = list; *program; at++) {
        size_t length = strcspn(at, ":");
        snprintf(path, PATH_MAX, "%.*s%s%s", (int)length, at, length ? "/" : "", program);
        int p = program_problem(path);
        if (!p)
            return true;
        if (p == EACCES)
            problem = p;
        at += length;
        if (!*at)
            break;
    }
    return program_error(program, problem, e);
}

static long ask(long nr, long a, long b, long c, long d)
{
    long result = syscall(nr, a, b, c, d);
    return result < 0 ? -errno : result;
}

enum spool_reason launch_refuses(const char *path)
{
    return program_refuses(ask, AT_FDCWD, path);
}

/* ---- the environment ---- */

#define OWN_IA32CAP "OPENSSL_ia32cap=" IA32CAP
static const char *const replaced[] = {"LD_PRELOAD=", "GLIBC_TUNABLES=", "OPENSSL_ia32cap=", "GOMAXPROCS=",
                                       SPOOL_ENV_DIR "=", SPOOL_ENV_CONTROL "=", NULL};

static char *entry(const char *name, const char *value, const char *between, const char *more)
{
    char *text;
    return asprintf(&text, "%s=%s%s%s", name, value, more && *more ? between : "", more && *more ? more : "") < 0 ? NULL : text;
}

static const char *value_of(char *const *from, const char *name)
{
    size_t length = strlen(name);
    for (; *from; from++)
        if (!strncmp(*from, name, length) && (*from)[length] == '=')
            return *from + length + 1;
    return NULL;
}

/* Without what the first release put before ("SHIM:...") or behind ("...:TUNABLE") it. False: nothing else is there. */
static bool word_before(char *word)
{
    char *value = strchr(word, '=');
    if (!value++ || (strncmp(word, replaced[0], strlen(replaced[0])) && strncmp(word, replaced[1], strlen(replaced[1]))))
        return false;
    bool preload = !strncmp(word, replaced[0], strlen(replaced[0]));
    char *colon = preload ? strchr(value, ':') : strrchr(value, ':');
    if (colon && preload)
        memmove(value, colon + 1, strlen(colon));
    else if (colon)
        *colon = '\0';
    return colon != NULL;
}

size_t launch_environment_before(char **word, size_t count)
{
    size_t left = 0;
    bool has_spool = false; /* else DRD's loader started it, and all but one word is the user's */
    for (size_t i = 0; i < count; i++)
        has_spool |= text_starts(word[i], SPOOL_ENV_DIR "=");
    for (size_t i = 0; i < count; i++) {
        bool is_ours = has_spool ? text_starts_any(word[i], replaced) : !strcmp(word[i], OWN_IA32CAP);
        if (!is_ours || (has_spool && word_before(word[i])))
            word[left++] = word[i];
        else
            free(word[i]);
    }
    return left;
}

static char **checked(char **words, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (!words[i]) {
            while (count)
                free(words[--count]);
            free(words);
            return NULL;
        }
    return words;
}

char **launch_environment(char *const *from, const char *node, long port)
{
    extern char **environ;
    char *const *own = from ? from : environ;
    size_t count = 0, n = 0;
    while (own[count])
        count++;
    char **out = calloc(count + 4, sizeof *out);
    if (!out)
        return NULL;
    for (size_t i = 0; i < count; i++) {
        const bool is_old_node = node && text_starts(own[i], SPOOL_ENV_NODE "=");
        const bool is_old_port = port && text_starts(own[i], "PORT=");
        if (!text_starts(own[i], "OPENSSL_ia32cap=") && !is_old_node && !is_old_port)
            out[n++] = strdup(own[i]);
    }
    if (port) {
        char variable[32];
        snprintf(variable, sizeof variable, "PORT=%ld", port);
        out[n++] = strdup(variable);
    }
    if (node)
        out[n++] = entry(SPOOL_ENV_NODE, node, "", NULL);
    out[n++] = strdup(OWN_IA32CAP);
    return checked(out, n);
}

char **launch_environment_back(char *const *from, const char *shim, const char *spool, const char *control,
                               const char *node, long port)
{
    char **own = launch_environment(from, node, port), **out;
    size_t count = 0, n = 0;
    while (own && own[count])
        count++;
    if (!own || !(out = calloc(count + 4, sizeof *out))) {
        words_free(own);
        return NULL;
    }
    const char *preload = value_of(own, "LD_PRELOAD");
    if (is_preloadable(shim))
        out[n++] = entry("LD_PRELOAD", shim, ":", preload);
    out[n++] = entry(SPOOL_ENV_DIR, spool, "", NULL);
    out[n++] = entry(SPOOL_ENV_CONTROL, control, "", NULL);
    for (size_t i = 0; i < count; i++)
        if (text_starts(own[i], SPOOL_ENV_DIR "=") || text_starts(own[i], SPOOL_ENV_CONTROL "=") ||
            (is_preloadable(shim) && text_starts(own[i], "LD_PRELOAD=")))
            free(own[i]);
        else
            out[n++] = own[i];
    free(own);
    return checked(out, n);
}

/* ---- starting ---- */

static void redirect(int from, int to)
{
    if (from >= 0 && from != to)
        dup2(from, to);
}

/* DRD's own loader gets the program as an open file: loader/start.c. `words` has room for its arguments. Returns on
 * failure only. */
static void execute_by_loader(const struct launch *l, char **words)
{
    char loader[PATH_MAX + 16], file[PATH_MAX + 16];
    int fd = open(l->path, O_RDONLY);
    if (fd < 0)
        return;
    loader_beside(l->loader_beside, loader);
    snprintf(file, sizeof file, "%d:%s", fd, l->spool);
    words[0] = (char *)"drd_loader";
    words[1] = file;
    words[2] = (char *)(uintptr_t)l->path;
    for (size_t i = 0; l->argv[i]; i++)
        words[3 + i] = l->argv[i];
    execve(loader, words, l->environment);
}

/* Our handlers must not run in the child. */
static void handlers_reset(void)
{
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (!sigaction(number, NULL, &action) && action.sa_handler != SIG_IGN && action.sa_handler != SIG_DFL)
            signal(number, SIG_DFL);
    }
}

/* libc's sigaction refuses the two signals that posix_spawn leaves ignored. */
static void ignored_set(uint64_t ignored)
{
    for (int number = 1; number < NSIG; number++) {
        const uintptr_t action[4] = {(uintptr_t)(ignored >> (number - 1) & 1 ? SIG_IGN : SIG_DFL)};
        syscall(SYS_rt_sigaction, number, action, NULL, sizeof ignored);
    }
}

/* Runs in our memory and on our stack, so it must neither allocate nor return. */
__attribute__((noinline, noreturn)) static void child_run(const struct launch *l, char **words, int report)
{
    if (l->ignored)
        ignored_set(*l->ignored);
    else
        handlers_reset();
    if (l->own_group) {
        int null = open("/dev/null", O_RDONLY);
        setpgid(0, 0);
        redirect(null, 0);
        if (null > 2)
            close(null);
    }
    if (l->directory >= 0) { /* in a simulated world, which a signal to the terminal's group must not reach */
        setpgid(0, 0);
        dup2(l->directory, MAILBOX_SPOOL_FD);
    }

    /* The signal stays set across execve, and the program's children do not inherit it. */
    if (l->ends_with_caller)
        prctl(PR_SET_PDEATHSIG, SIGTERM);

    redirect(l->output, 1);
    redirect(l->error, 2);
    sigprocmask(SIG_SETMASK, &l->mask, NULL);
    if (l->loader_beside)
        execute_by_loader(l, words);
    execve(l->path, l->argv, l->environment);
    int problem = errno;
    if (problem == ENOEXEC) { /* a script without #!, as execvp(3) does */
        char *argv[256] = {"sh", (char *)(uintptr_t)l->path};
        for (int i = 1; i < 253 && l->argv[i]; i++)
            argv[i + 1] = l->argv[i];
        execve("/bin/sh", argv, l->environment);
    }
    if (write(report, &problem, sizeof problem) < 0)
        _exit(126);
    _exit(problem == ENOENT ? 127 : 126);
}

/* What execve failed with, 0 if it worked: then the pipe closed without a word. */
static int await_exec(int report)
{
    int problem = 0;
    ssize_t n;
    while ((n = read(report, &problem, sizeof problem)) < 0 && errno == EINTR)
        ;
    return n == sizeof problem ? problem : 0;
}

/* fork would copy our page tables, and make each page that we write afterwards fault again. posix_spawn leaves two of
 * libc's signals ignored, which the program can see. */
static pid_t child_create(const struct launch *l, int report)
{
    size_t count = 0;
    while (l->argv[count])
        count++;
    char **words = calloc(count + 4, sizeof *words);
    if (!words)
        return -1;

    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t pid = vfork();
    if (pid == 0)
        child_run(l, words, report);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    free(words);
    return pid;
}

pid_t launch_start(const struct launch *l, struct drd_error *e)
{
    int report[2];
    if (pipe2(report, O_CLOEXEC) < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "pipe"), -1;
    pid_t pid = child_create(l, report[1]);
    close(report[1]);
    int problem = pid < 0 ? errno : await_exec(report[0]);
    close(report[0]);
    if (!problem)
        return pid;
    program_error(l->path, problem, e);
    return -1;
}

char **launch_words(const char *command)
{
    if (strpbrk(command, "|&;<>()$`\\\"'*?[]#~={}!\n"))
        return NULL;
    char *copy = strdup(command), *rest = copy, *word;
    char **out = calloc(strlen(command) / 2 + 2, sizeof *out);
    size_t n = 0;
    while (copy && out && (word = strsep(&rest, " \t")))
        if (*word)
            out[n++] = word;
    if (n && out[0] != copy) { /* leading blanks: [0] must be what free(3) takes */
        memmove(copy, out[0], strlen(out[0]) + 1);
        out[0] = copy;
    }
    if (n)
        return out;
    free(copy);
    free(out);
    return NULL;
}

const char *launch_unrecordable(const char *path)
{
    enum spool_reason reason = launch_refuses(path);
    return reason ? missing_why(reason) : NULL;
}
