/* Which programs the loader can start is told by their files. Sources: elf(5), execve(2), capabilities(7). */
#include "trace/program.h"

#include <elf.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#define SCRIPTS_MOST 5 /* a script whose interpreter is a script: as deep as execve(2) goes */
#define FIRST_LINE 256 /* of a script: BINPRM_BUF_SIZE */

#ifdef __aarch64__
#define OWN_MACHINE EM_AARCH64
#else
#define OWN_MACHINE EM_X86_64
#endif

struct image {
    kernel_call *call;
    long fd;
    Elf64_Ehdr head;
};

static bool read_at(const struct image *i, void *to, size_t size, uint64_t at)
{
    return i->call(SYS_pread64, i->fd, (long)to, (long)size, (long)at) == (long)size;
}

static bool is_of_this_machine(const struct image *i)
{
    return i->head.e_ident[EI_CLASS] == ELFCLASS64 && i->head.e_machine == OWN_MACHINE;
}

/* A program that becomes root for whom is root is one like any other: su(1) in a container. */
static bool has_id(const struct image *i, long asks, uint32_t id)
{
    uint32_t real, effective, saved;
    return !i->call(asks, (long)&real, (long)&effective, (long)&saved, 0) && real == id && effective == id &&
           saved == id;
}

/* Such a program runs with the rights of another. Started by the loader it would have those of the loader's file, which
 * are none. */
static bool has_other_rights(const struct image *i)
{
    struct stat st;
    char rights[32];
    if (i->call(SYS_fstat, i->fd, (long)&st, 0, 0))
        return false;
    const bool is_set_group = (st.st_mode & (S_ISGID | S_IXGRP)) == (S_ISGID | S_IXGRP);
    if (st.st_mode & S_ISUID && !has_id(i, SYS_getresuid, st.st_uid))
        return true;
    if (is_set_group && !has_id(i, SYS_getresgid, st.st_gid))
        return true;
    return i->call(SYS_geteuid, 0, 0, 0, 0) != 0 &&
           i->call(SYS_fgetxattr, i->fd, (long)"security.capability", (long)rights, sizeof rights) > 0;
}

/* "#!/bin/sh -e": takes out "/bin/sh". */
static bool is_script(const struct image *i, char interpreter[FIRST_LINE + 1])
{
    char line[FIRST_LINE + 1];
    long n = i->call(SYS_pread64, i->fd, (long)line, FIRST_LINE, 0);
    if (n < 3 || line[0] != '#' || line[1] != '!')
        return false;
    long from = 2, to;
    while (from < n && (line[from] == ' ' || line[from] == '\t'))
        from++;
    for (to = from; to < n && line[to] != ' ' && line[to] != '\t' && line[to] != '\n' && line[to]; to++)
        interpreter[to - from] = line[to];
    interpreter[to - from] = 0;
    return to > from;
}

enum spool_reason program_refuses(kernel_call *call, long directory, const char *path)
{
    char interpreter[FIRST_LINE + 1];
    for (int depth = 0; depth <= SCRIPTS_MOST; depth++) {
        struct image i = {.call = call};
        enum spool_reason reason = SPOOL_REASON_NONE;
        i.fd = call(SYS_openat, directory, (long)path, O_RDONLY | O_CLOEXEC | O_NONBLOCK, 0);
        if (i.fd < 0)
            return SPOOL_REASON_NONE;
        bool is_program = read_at(&i, &i.head, sizeof i.head, 0) && !memcmp(i.head.e_ident, ELFMAG, SELFMAG);
        if (is_program)
            reason = has_other_rights(&i)     ? SPOOL_REASON_SETUID
                     : is_of_this_machine(&i) ? SPOOL_REASON_NONE
                                              : SPOOL_REASON_FORMAT;
        bool goes_on = !is_program && is_script(&i, interpreter);
        call(SYS_close, i.fd, 0, 0, 0);
        if (!goes_on)
            return reason;
        path = interpreter;
    }
    return SPOOL_REASON_NONE;
}

static bool has_interpreter(const struct image *i, const Elf64_Phdr *ph)
{
    char path[PROGRAM_INTERPRETER] = "";
    return ph->p_filesz < sizeof path && read_at(i, path, ph->p_filesz, ph->p_offset) &&
           !i->call(SYS_faccessat, AT_FDCWD, (long)path, 1 /* X_OK */, 0);
}

/* Not so an object file, one that is cut short, and a program for a libc that is not installed. */
static bool can_be_mapped(const struct image *i)
{
    Elf64_Phdr ph[PROGRAM_HEADERS];
    const size_t count = i->head.e_phnum;
    const bool is_linked = i->head.e_type == ET_EXEC || i->head.e_type == ET_DYN;
    if (!is_linked || !count || count > PROGRAM_HEADERS || !read_at(i, ph, count * sizeof *ph, i->head.e_phoff))
        return false;
    for (size_t k = 0; k < count; k++)
        if (ph[k].p_type == PT_INTERP)
            return has_interpreter(i, &ph[k]);
    return true;
}

bool program_starts(kernel_call *call, long directory, const char *path)
{
    char interpreter[FIRST_LINE + 1];
    for (int depth = 0; depth <= SCRIPTS_MOST; depth++) {
        struct image i = {.call = call};
        bool is_forbidden = depth && call(SYS_faccessat, AT_FDCWD, (long)path, 1 /* X_OK */, 0);
        i.fd = is_forbidden ? -1 : call(SYS_openat, directory, (long)path, O_RDONLY | O_CLOEXEC | O_NONBLOCK, 0);
        if (i.fd < 0)
            return false;
        bool is_program = read_at(&i, &i.head, sizeof i.head, 0) && !memcmp(i.head.e_ident, ELFMAG, SELFMAG);
        bool goes_on = !is_program && is_script(&i, interpreter);
        bool starts = is_program && can_be_mapped(&i);
        call(SYS_close, i.fd, 0, 0, 0);
        if (!goes_on)
            return starts;
        path = interpreter;
    }
    return false;
}
