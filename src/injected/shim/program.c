/* The start of the program that this process is about to become: by the loader again (loader/start.c), or by the kernel
 * alone. execve(2). */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "shim/door.h"

/* The running program is the loader. /proc/self is empty once the first thread has ended: pthread_exit in main. */
const char *program_loader(void)
{
    return RAW(SYS_access, "/proc/self/exe", 0) ? "/proc/thread-self/exe" : "/proc/self/exe";
}

/* What the kernel would refuse is refused by the kernel: once the loader is there, the caller is gone. */
static bool may_run(long directory, const char *path, long flags)
{
    struct stat st;
    long refused = RAW(SYS_faccessat2, directory, path, 1, AT_EACCESS | flags);
    if (refused == -ENOSYS || refused == -EPERM)
        refused = RAW(SYS_faccessat, directory, path, 1);
    return !refused && !RAW(SYS_newfstatat, directory, path, &st, flags) && S_ISREG(st.st_mode);
}

/* One that was opened with O_PATH cannot be read, but what it stands for can be opened: open(2). */
static long descriptor_again(long fd)
{
    char link[32], *end = link + sizeof link;
    if (!(RAW(SYS_fcntl, fd, F_GETFL) & O_PATH))
        return RAW(SYS_fcntl, fd, F_DUPFD, 0);
    text_append_int(text_append(link, end, "/proc/thread-self/fd/"), end, fd);
    return RAW(SYS_openat, AT_FDCWD, link, O_RDONLY, 0);
}

static long file_open(long directory, const char *path, long flags)
{
    if (!may_run(directory, path, flags))
        return -EACCES;
    if (!*path && flags & AT_EMPTY_PATH)
        return descriptor_again(directory);
    if (!program_starts(ask_kernel, directory, path))
        return -ENOEXEC;
    return RAW(SYS_openat, directory, path, O_RDONLY, 0);
}

/* What the program will find as AT_EXECFN, and a script's interpreter as its argument: execveat(2). */
static const char *name_of(long directory, const char *path)
{
    static char name[4096 + 32] LARGE;
    char *end = name + sizeof name;
    if (*path == '/' || directory == AT_FDCWD)
        return path;
    char *at = text_append_int(text_append(name, end, "/dev/fd/"), end, directory);
    if (*path)
        text_append(text_append(at, end, "/"), end, path);
    return name;
}

#define WORDS_FEW 64

/* Many words for the loader lie where nothing else is, as the child of a vfork leaves them to its parent. */
static char **words_map(size_t bytes)
{
    long at = RAW(SYS_mmap, EXEC_BASE, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    return at == (long)EXEC_BASE ? EXEC_BASE : NULL;
}

static char **loader_words(long program, const char *name, char *const *argv, char *few[WORDS_FEW], size_t *bytes)
{
    static char file[680];
    const char *spool = environment_kept(SPOOL_ENV_DIR);
    char *end = file + sizeof file;
    size_t count = 0;
    char *next;
    while (argv && !shim_copy(&next, argv + count, sizeof next) && next)
        count++;
    *bytes = (count + 4) * sizeof *argv;
    char **word = count + 4 <= WORDS_FEW ? few : words_map(*bytes);
    if (!word)
        return NULL;
    char *at = text_append_int(file, end, program);
    if (spool)
        at = text_append(text_append(at, end, ":"), end, spool);
    if (spool && reach_kept())
        at = text_append_int(text_append(at, end, "#"), end, reach_kept());
    if (spool) {
        at = text_append_hex(text_append(at, end, "%"), end, signals_ignored(), 16);
        text_append_int(text_append(at, end, ","), end, (int64_t)start_pid_namespace());
    }
    word[0] = (char *)(uintptr_t)"drd_loader";
    word[1] = file;
    word[2] = (char *)(uintptr_t)name;
    memcpy(word + 3, argv, count * sizeof *argv);
    word[3 + count] = NULL;
    return word;
}

static long loader_execute(char *const *word, char *const *env)
{
    if (reach_loader() > 0)
        return PROGRAM(SYS_execveat, reach_loader(), "", word, env, AT_EMPTY_PATH);
    const long error = PROGRAM(SYS_execve, "/proc/self/exe", word, env);
    return error == -ENOENT || error == -EACCES ? PROGRAM(SYS_execve, program_loader(), word, env) : error;
}

long program_execute(bool by_loader, long directory, const char *path, long flags, char *const *argv, char *const *env)
{
    static char file[EXE_PATH] LARGE;
    size_t bytes;
    const char *meant = loader_meant(directory, path, file);
    long program = by_loader ? file_open(directory, meant, flags) : -1;
    if (program < 0 && !flags && directory == AT_FDCWD)
        return PROGRAM(SYS_execve, meant, argv, env);
    if (program < 0)
        return PROGRAM(SYS_execveat, directory, meant, argv, env, flags);
    char *few[WORDS_FEW], **word = loader_words(program, name_of(directory, path), argv, few, &bytes);
    const long error = word ? loader_execute(word, env) : -ENOMEM;
    if (word == EXEC_BASE)
        RAW(SYS_munmap, word, bytes);
    RAW(SYS_close, program);
    return error;
}
