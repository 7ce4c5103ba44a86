#include "store/built.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "store/refs.h"
#include "store/store.h"
#include "util/buffer.h"
#include "util/file.h"
#include "util/modified.h"
#include "util/text.h"

#define BUILT "built"
#define SPARED_SECONDS (24 * 3600) /* A search may be using the program, and have no run yet. */

static bool directory_make(const char *path, struct drd_error *e)
{
    return file_directory_make(path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", path);
}

bool built_directory(char out[PATH_MAX], struct drd_error *e)
{
    char store[PATH_MAX];
    char path[PATH_MAX];
    struct refs_entry any;
    if (!refs_new(&any, e) || refs_directory(store, e) < 1) /* refs_new makes the store. */
        return false;
    snprintf(path, sizeof path, "%.4000s/" BUILT, store);
    return directory_make(path, e) &&
           (realpath(path, out) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot reach %s", path));
}

static bool program_write(const char *path, const char *data, size_t size, struct drd_error *e)
{
    char part[PATH_MAX + 32];
    snprintf(part, sizeof part, "%s.part-%d", path, (int)getpid());
    const int fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0700);
    const bool is_written = fd >= 0 && file_write_all(fd, data, size);
    if (fd >= 0 && !close(fd) && is_written && !rename(part, path))
        return true;
    error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
    unlink(part);
    return false;
}

/* The digest is not cryptographic, and a build in the sandbox can choose the bytes of its program. */
static bool has_contents(const char *path, const char *data, size_t size)
{
    char block[65536];
    size_t done = 0;
    ssize_t n = -1;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    while (fd >= 0 && (n = read(fd, block, sizeof block)) > 0 && (size_t)n <= size - done &&
           !memcmp(block, data + done, (size_t)n))
        done += (size_t)n;
    if (fd >= 0)
        close(fd);
    return !n && done == size;
}

bool built_keep(const char *directory, const char *program, char out[PATH_MAX], struct drd_error *e)
{
    struct stat st = {0};
    const int fd = open(program, O_RDONLY | O_CLOEXEC);
    const bool is_open = fd >= 0 && !fstat(fd, &st);
    const size_t size = (size_t)st.st_size;
    char *data = is_open ? mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    if (data == MAP_FAILED)
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot read %s", program);
    if (fd >= 0)
        close(fd);
    if (data == MAP_FAILED)
        return false;

    char own[PATH_MAX];
    snprintf(own, sizeof own, "%.3700s/%016" PRIx64, directory, (uint64_t)XXH3_64bits(data, size));
    snprintf(out, PATH_MAX, "%.3800s/%.255s", own, text_base_name(program));
    const bool is_kept = directory_make(own, e) && (has_contents(out, data, size) || program_write(out, data, size, e));
    utimensat(AT_FDCWD, own, NULL, 0);
    munmap(data, size);
    return is_kept;
}

int64_t built_renewed(const char *program)
{
    char own[PATH_MAX];
    struct stat st;
    snprintf(own, sizeof own, "%.*s.", (int)(text_base_name(program) - program), program);
    const char *below = strstr(own, "/" BUILT "/");
    const bool is_kept = below && strspn(below + sizeof BUILT + 1, "0123456789abcdef") == 16;
    return is_kept && !stat(own, &st) ? time_ms(st.st_mtim) : 0;
}

static bool programs_add(struct buffer *all, const char *path)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    struct store *s = store_open(path, STORE_READ, NULL);
    const bool is_read = s && store_processes(s, &process, &count, NULL);
    for (size_t i = 0; i < count; i++)
        if (process[i].exe)
            buffer_add(all, process[i].exe, strlen(process[i].exe));
    store_close(s);
    return is_read;
}

/* The paths of the programs of all runs, as one text. False: a run cannot be read, and may need any program. */
static bool programs_read(struct buffer *all)
{
    struct refs_entry *run = NULL;
    size_t runs = 0;
    bool is_read = refs_list(&run, &runs, NULL);
    for (size_t i = 0; is_read && i < runs; i++)
        is_read = programs_add(all, run[i].path);
    free(run);
    buffer_add(all, "", 1);
    return is_read;
}

static uint64_t program_delete(int parent, const char *digest)
{
    uint64_t bytes = 0;
    const int fd = openat(parent, digest, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (!d)
        return 0;
    for (const struct dirent *entry; (entry = readdir(d));) {
        struct stat st;
        if (!fstatat(fd, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) && !unlinkat(fd, entry->d_name, 0))
            bytes += (uint64_t)st.st_size;
    }
    closedir(d);
    unlinkat(parent, digest, AT_REMOVEDIR);
    return bytes;
}

/* No process has these files as its program. They are small, so any run of a JVM keeps them. */
static bool is_for_jvm(int parent, const char *digest)
{
    static const char *const names[] = {"DrdMain.class", "rerun.gradle"};
    char path[PATH_MAX];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        snprintf(path, sizeof path, "%s/%s", digest, names[i]);
        if (!faccessat(parent, path, F_OK, 0))
            return true;
    }
    return false;
}

uint64_t built_sweep(void)
{
    char store[PATH_MAX];
    char path[PATH_MAX];
    if (refs_directory(store, NULL) < 1)
        return 0;
    snprintf(path, sizeof path, "%.4000s/" BUILT, store);
    DIR *d = opendir(path);
    if (!d)
        return 0;

    uint64_t bytes = 0;
    struct buffer programs = {0};
    const bool is_known = programs_read(&programs);
    for (const struct dirent *entry; is_known && (entry = readdir(d));) {
        struct stat st;
        const bool is_old = !fstatat(dirfd(d), entry->d_name, &st, 0) && time(NULL) - st.st_mtime > SPARED_SECONDS;
        const bool is_needed =
            strstr((const char *)programs.data, entry->d_name) ||
            (strstr((const char *)programs.data, "/bin/java") && is_for_jvm(dirfd(d), entry->d_name));
        if (*entry->d_name != '.' && is_old && !is_needed)
            bytes += program_delete(dirfd(d), entry->d_name);
    }
    free(programs.data);
    closedir(d);
    return bytes;
}
