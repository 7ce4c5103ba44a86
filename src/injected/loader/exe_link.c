/* /proc/PID/exe. The kernel takes the loader for the program of each recorded process. Programs find their own file by
 * that link, and pidof(8), killall(1) and start-stop-daemon(8) find the processes of a file. proc_pid_exe(5). */
#include "loader/loader.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "shim/door.h"

#define LINK_MOST 128 /* bytes of a path that is taken for such a link */
#define VECTOR_MOST 64
#define HELD_GAP 64 /* free descriptors in a row behind which the recorder has no more */
#define HELD_TRIES 500

const char *loader_program_path(void)
{
    return loader_program;
}

static bool is_own(const char *link)
{
    char own[40], *end = own + sizeof own;
    text_append(text_append_int(text_append(own, end, "/proc/"), end, (int64_t)self.tid), end, "/exe");
    return text_equal(link, "/proc/self/exe") || text_equal(link, "/proc/thread-self/exe") || text_equal(link, own);
}

static long open_beside(long directory, const char *link, const char *name)
{
    char path[LINK_MOST + 8];
    text_copy(path, sizeof path, link);
    text_append(path + (text_base_name(link) - link), path + sizeof path, name);
    return RAW(SYS_openat, directory, path, O_RDONLY | O_CLOEXEC, 0);
}

/* Where the program of that process begins, as its loader has told the kernel. 0: not known. */
static uintptr_t entry_of(long directory, const char *link)
{
    Elf64_auxv_t vector[VECTOR_MOST] = {0};
    const long fd = open_beside(directory, link, "auxv");
    if (fd < 0)
        return 0;
    RAW(SYS_read, fd, vector, sizeof vector);
    RAW(SYS_close, fd);
    for (size_t i = 0; i < VECTOR_MOST; i++)
        if (vector[i].a_type == AT_ENTRY)
            return vector[i].a_un.a_val;
    return 0;
}

struct entry_search {
    uintptr_t entry;
    char *file;
};

static void entry_take(const struct map_line *m, void *context)
{
    const struct entry_search *s = context;
    if (m->from <= s->entry && s->entry < m->to && m->name)
        text_copy(s->file, EXE_PATH, m->name);
}

/* The file that is mapped there. Who may read the link may read both of these. */
__attribute__((noinline)) static bool program_of(long directory, const char *link, char file[EXE_PATH])
{
    char text[MAPS_TEXT];
    const long length = RAW(SYS_readlinkat, directory, link, file, EXE_PATH - 1);
    file[length > 0 ? length : 0] = 0;
    if (!text_starts(text_base_name(file), "drd_loader"))
        return false;

    struct entry_search search = {entry_of(directory, link), file};
    *file = 0;
    maps_read(open_beside(directory, link, "maps"), text, entry_take, &search);
    return *file == '/';
}

static bool leads_to_program(const char *path)
{
    struct stat st;
    return !RAW(SYS_newfstatat, AT_FDCWD, path, &st, 0) && st.st_ino == loader_program_inode;
}

/* What the link would say. `path` itself: it is no link of a process that a loader has started. */
static const char *link_text(long directory, const char *path, char file[EXE_PATH])
{
    const bool is_link = path && shim_string(path, LINK_MOST) >= 0 && text_equal(text_base_name(path), "exe");
    if (!is_link)
        return path;
    if (is_own(path) && leads_to_program(loader_program))
        return loader_program;
    if (program_of(directory, path, file))
        return file;
    return is_own(path) ? loader_program : path;
}

/* The recorder holds each program open (shim/handover.c): `link` becomes its descriptor of the one called `name`. */
static bool held_find(const char *name, char link[LINK_MOST])
{
    char *end = link + LINK_MOST, text[EXE_PATH];
    char *at =
        text_append(text_append_int(text_append(link, end, "/proc/"), end, stream.run->recorder_pid), end, "/fd/");
    for (int fd = 0, last = 0; fd < last + HELD_GAP; fd++) {
        text_append_int(at, end, fd);
        const long length = RAW(SYS_readlinkat, AT_FDCWD, link, text, sizeof text - 1);
        if (length <= 0)
            continue;
        last = fd;
        text[length] = 0;
        if (text_equal(text, name) && leads_to_program(link))
            return true;
    }
    return false;
}

/* A program that was deleted, or never had a name, still reads and executes itself by its link. `file` is that name,
 * and becomes a path that leads there. What was handed over a moment ago may still be on its way. */
__attribute__((noinline)) static void deleted_reach(char file[EXE_PATH])
{
    static bool has_waited;
    const struct timespec pause = {0, 2000000};
    char link[LINK_MOST];
    bool is_found = held_find(file, link);
    for (int i = 0; !is_found && !has_waited && i < HELD_TRIES; i++) {
        RAW(SYS_nanosleep, &pause, 0);
        is_found = held_find(file, link);
    }
    has_waited = true;
    if (is_found)
        text_copy(file, EXE_PATH, link);
}

const char *loader_meant(long directory, const char *path, char file[EXE_PATH])
{
    const char *text = link_text(directory, path, file);
    if (text == file && is_own(path) && !leads_to_program(file) && stream.run->recorder_pid)
        deleted_reach(file);
    return text;
}

/* The number in "/proc/4711/comm". 0: another path. */
static uint32_t process_named(const char *path)
{
    uint32_t pid = 0;
    if (!path || shim_string(path, LINK_MOST) < 0 || !text_starts(path, "/proc/"))
        return 0;
    for (path += strlen("/proc/"); *path >= '0' && *path <= '9'; path++)
        pid = pid * 10 + (uint32_t)(*path - '0');
    return pid;
}

static long link_read(const char *text, char *to, long size)
{
    long length = (long)strlen(text);
    if (size <= 0)
        return -EINVAL;
    if (length > size)
        length = size;
    return shim_copy(to, text, (size_t)length) ? -EFAULT : length;
}

/* drd asks, to find its recorder: record/inside.c. */
static bool means_spool(const char *path)
{
    char head[sizeof SPOOL_LINK];
    return path && environment_kept(SPOOL_ENV_DIR) && !shim_copy(head, path, sizeof head) &&
           !memcmp(head, SPOOL_LINK, sizeof head);
}

/* It asks about the link itself, which is as it would be. */
static bool follows_no_link(const struct call *call)
{
    switch (call->nr) {
    case SYS_open: return call->arg[1] & O_NOFOLLOW;
    case SYS_openat: return call->arg[2] & O_NOFOLLOW;
    case SYS_statx: return call->arg[2] & AT_SYMLINK_NOFOLLOW;
    case SYS_newfstatat:
    case SYS_faccessat2: return call->arg[3] & AT_SYMLINK_NOFOLLOW;
    default: return false;
    }
}

bool exe_link_answers(const struct call *call, int path, long *result)
{
    char file[EXE_PATH];
    long a[6];
    if (follows_no_link(call))
        return false;
    memcpy(a, call->arg, sizeof a);
    const char *asked = (const char *)a[path];
    expected_await(process_named(asked));

    const long directory = path ? a[0] : AT_FDCWD;
    const bool reads = call->nr == SYS_readlink || call->nr == SYS_readlinkat;
    const char *meant = reads ? link_text(directory, asked, file) : loader_meant(directory, asked, file);
    if (reads && means_spool(asked))
        meant = environment_kept(SPOOL_ENV_DIR);
    if (meant == asked)
        return false;

    a[path] = (long)(uintptr_t)meant;
    if (reads)
        *result = link_read(meant, (char *)a[path + 1], a[path + 2]);
    else
        *result = PROGRAM(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
    return true;
}
