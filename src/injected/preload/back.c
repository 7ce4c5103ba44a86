/* libdrd_shim.so: the way back into a recording. A program that the loader cannot start, as one of 32 bits, is started
 * by the kernel, and has this library in LD_PRELOAD. Its children inherit that. Each of them comes here before anything
 * else of it has run, and starts once more, by drd_loader. What is not in a recording goes on.
 *
 * The program's libc has not begun: it is asked for system calls, and for nothing else. */
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "trace/program.h"
#include "trace/spool.h"

#define NAME "/libdrd_shim.so"
#define LOADER "drd_loader"
#define WORDS_MOST 8192

extern void *__libc_stack_end __attribute__((weak)); /* of glibc's ld.so; that of musl hands constructors nothing */

static const char *value_of(char *const *environment, const char *name)
{
    const size_t length = strlen(name);
    for (; *environment; environment++)
        if (!strncmp(*environment, name, length) && (*environment)[length] == '=')
            return *environment + length + 1;
    return NULL;
}

/* Where this library stands in LD_PRELOAD, and how long its path is. NULL: it came in another way. */
static const char *own_path(const char *list, size_t *length)
{
    while (list && *list) {
        *length = strcspn(list, ": ");
        if (*length >= strlen(NAME) && !memcmp(list + *length - strlen(NAME), NAME, strlen(NAME)))
            return list;
        list += *length;
        list += strspn(list, ": ");
    }
    return NULL;
}

/* A recording that is over leaves nothing, or says so. */
static bool goes_on(const char *spool)
{
    struct {
        uint64_t magic;
        uint32_t abi, stopped;
    } head; /* of struct spool_run */
    char path[PATH_MAX];
    if (strlen(spool) > sizeof path - 8)
        return false;
    strcpy(stpcpy(path, spool), "/run");
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read(fd, &head, sizeof head) == sizeof head;
    if (fd >= 0)
        close(fd);
    return is_read && head.magic == SPOOL_MAGIC && head.abi == SPOOL_ABI && !head.stopped;
}

/* What only this library and the recording have brought is not the program's affair. */
static void environment_clean(char *const *from, const char *own, size_t length, char **to)
{
    static char others[PATH_MAX];
    static const char *const names[] = {"LD_PRELOAD=", SPOOL_ENV_DIR "=", SPOOL_ENV_CONTROL "="};
    size_t count = 0;
    const char *before = value_of(from, "LD_PRELOAD"), *behind = own + length + strspn(own + length, ": ");
    if (!*behind && own > before) /* the one that parts them goes as well */
        own--;
    for (; *from && count < WORDS_MOST - 2; from++) {
        bool is_ours = false;
        for (size_t i = 0; i < sizeof names / sizeof *names; i++)
            is_ours |= !strncmp(*from, names[i], strlen(names[i]));
        if (!is_ours)
            to[count++] = *from;
    }
    if ((own > before || *behind) && (size_t)(own - before) + strlen(behind) + sizeof "LD_PRELOAD=" < sizeof others) {
        char *at = stpcpy(others, "LD_PRELOAD=");
        strcpy((char *)memcpy(at, before, (size_t)(own - before)) + (own - before), behind);
        to[count++] = others;
    }
    to[count] = NULL;
}

/* "DESCRIPTOR:SPOOL" */
static void program_word(char *to, int descriptor, const char *spool)
{
    char digits[12], *at = digits + sizeof digits;
    *--at = 0;
    do
        *--at = (char)('0' + descriptor % 10);
    while (descriptor /= 10);
    strcpy(stpcpy(stpcpy(to, at), ":"), spool);
}

static void start_over(int argc, char **argv, char **environment, const char *spool, const char *own, size_t length)
{
    static char loader[PATH_MAX], program[PATH_MAX + 16];
    static char *words[WORDS_MOST], *clean[WORDS_MOST];
    char *const *end = environment;
    const char *name = argv[0];
    const size_t directory = length - strlen(NAME) + 1;
    while (*end)
        end++;
    for (const Elf64_auxv_t *v = (const Elf64_auxv_t *)(end + 1); v->a_type != AT_NULL; v++)
        if (v->a_type == AT_EXECFN)
            name = (const char *)v->a_un.a_val;
    int fd = argc + 4 > WORDS_MOST || directory + sizeof LOADER > sizeof loader ? -1 : open("/proc/self/exe", O_RDONLY);
    if (fd < 0)
        return;
    strcpy((char *)memcpy(loader, own, directory) + directory, LOADER);
    program_word(program, fd, spool);
    words[0] = (char *)(uintptr_t)LOADER;
    words[1] = program;
    words[2] = (char *)(uintptr_t)name;
    memcpy(words + 3, argv, (size_t)argc * sizeof *argv);
    environment_clean(environment, own, length, clean);
    execve(loader, words, clean);
    close(fd);
}

static long ask(long nr, long a, long b, long c, long d)
{
    long result = syscall(nr, a, b, c, d);
    return result < 0 ? -errno : result;
}

__attribute__((constructor)) static void back(int argc, char **argv, char **environment)
{
    size_t length;
    if (!&__libc_stack_end)
        return;
    const char *spool = value_of(environment, SPOOL_ENV_DIR);
    const char *own = own_path(value_of(environment, "LD_PRELOAD"), &length);
    if (spool && own && goes_on(spool) && !program_refuses(ask, AT_FDCWD, "/proc/self/exe"))
        start_over(argc, argv, environment, spool, own, length);
}
