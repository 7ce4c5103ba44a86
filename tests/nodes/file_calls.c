/* Makes random file calls in a new directory for each seed, and prints their results. cli/simulate/simulate_files.sh
 * compares the simulator's answers with the kernel's.
 *
 *   file_calls FIRST LAST [CALL...]    these seeds, without these calls
 *   file_calls                         lists the calls that this file system lacks
 *
 * Nothing is printed that depends on the user or the file system, such as holes or the size of a directory. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define CALLS 400
#define SLOTS 5
#define FIRST_SLOT 100
#define COUNT(array) (sizeof(array) / sizeof *(array))
#define ONE_OF(...) ((const int[]){__VA_ARGS__}[below(COUNT(((const int[]){__VA_ARGS__})))])

struct arguments {
    int fd, other_fd, at, other_at;
    const char *path, *other_path;
    off_t offset, other_offset;
    size_t size;
};

static uint64_t state;
static unsigned char buffer[9000];

static unsigned below(size_t limit)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((state >> 33) % limit);
}

/* No path leads out of the seed's directory, because links only point downwards. */
static const char *path_draw(void)
{
    static const char *const usual[] = {"a", "b", "c", "d", "d/a", "d/b"};
    static const char *const rare[] = {"a/a", "a/b", "b/a", "d/a/b", "a/", "b/", "d/", "d/.", "d/..", "d/../c", ""};
    return below(5) ? usual[below(COUNT(usual))] : rare[below(COUNT(rare))];
}

static int slot_draw(void)
{
    return FIRST_SLOT + (int)below(SLOTS);
}

static struct arguments arguments_draw(void)
{
    struct arguments a;
    a.fd = slot_draw();
    a.other_fd = slot_draw();
    a.at = below(8) ? AT_FDCWD : slot_draw();
    a.other_at = below(8) ? AT_FDCWD : slot_draw();
    a.path = path_draw();
    a.other_path = path_draw();
    a.offset = ONE_OF(-1, 0, 0, 1, 100, 4095, 4096, 5000, 20000);
    a.other_offset = ONE_OF(0, 7, 4096, 10000);
    a.size = (size_t)ONE_OF(0, 1, 10, 512, 4096, sizeof buffer);
    memset(buffer, 1 + (int)below(255), sizeof buffer);
    return a;
}

static int shown(int flags)
{
    printf(" flags=%#o", (unsigned)flags);
    return flags;
}

static uint32_t digest(const unsigned char *bytes, size_t size)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < size; i++)
        sum = sum * 31 + bytes[i];
    return sum;
}

static long with_bytes(long result)
{
    if (result > 0)
        printf(" bytes=%x", digest(buffer, (size_t)result));
    return result;
}

static long with_status(int result, const struct stat *st)
{
    if (!result)
        printf(" mode=%o", st->st_mode & (S_IFMT | 0700));
    if (!result && !S_ISDIR(st->st_mode))
        printf(" size=%ld links=%ld", (long)st->st_size, (long)st->st_nlink);
    return result;
}

static long into_slot(int fd, int slot)
{
    return fd < 0 || dup2(fd, slot) < 0 ? -1 : close(fd);
}

static bool is_directory(int fd)
{
    struct stat st;
    return !fstat(fd, &st) && S_ISDIR(st.st_mode);
}

/* ---- names ---- */

static bool is_plain(const char *path)
{
    return !strchr(path, '.') && (!*path || path[strlen(path) - 1] != '/');
}

static long call_open(struct arguments a)
{
    int flags = ONE_OF(O_RDONLY, O_WRONLY, O_RDWR, O_RDWR);
    flags |= ONE_OF(0, O_CREAT, O_CREAT, O_CREAT | O_EXCL, O_DIRECTORY);
    flags |= ONE_OF(0, 0, 0, 0, O_TRUNC, O_APPEND, O_NOFOLLOW, O_DSYNC, O_PATH);
    return into_slot(openat(a.at, a.path, shown(flags), 0600), a.fd);
}

static long call_opendir(struct arguments a)
{
    return into_slot(openat(a.at, a.path, O_RDONLY | O_DIRECTORY), a.fd);
}

static long call_tmpfile(struct arguments a)
{
    return into_slot(open(a.path, O_TMPFILE | shown(ONE_OF(O_RDONLY, O_RDWR)), 0600), a.fd);
}

static long call_mkdir(struct arguments a)
{
    return mkdirat(a.at, a.path, 0700);
}

static long call_unlink(struct arguments a)
{
    return unlinkat(a.at, a.path, shown(ONE_OF(0, AT_REMOVEDIR)));
}

static bool ends_in_slash(const char *path)
{
    return *path && path[strlen(path) - 1] == '/';
}

/* A rename may have two faults: a slash after a file's name, and one name within the other. Versions of Linux differ in
 * which of them they report. */
static long with_rename_error(struct arguments a, int result)
{
    const bool has_slash = ends_in_slash(a.path) || ends_in_slash(a.other_path);
    if (result && has_slash && (errno == ENOTEMPTY || errno == EINVAL))
        errno = ENOTDIR;
    return result;
}

static long call_rename(struct arguments a)
{
    const int result = renameat(a.at, a.path, a.other_at, a.other_path);
    if (result && errno == EEXIST) /* rename(2) allows both. */
        errno = ENOTEMPTY;
    return with_rename_error(a, result);
}

static long call_rename2(struct arguments a)
{
    const int flags = ONE_OF(RENAME_NOREPLACE, RENAME_EXCHANGE, RENAME_EXCHANGE, RENAME_NOREPLACE | RENAME_EXCHANGE);
    return with_rename_error(a, renameat2(a.at, a.path, a.other_at, a.other_path, (unsigned)shown(flags)));
}

static long call_link(struct arguments a)
{
    return linkat(a.at, a.path, a.other_at, a.other_path, shown(ONE_OF(0, AT_SYMLINK_FOLLOW)));
}

static long call_symlink(struct arguments a)
{
    return symlinkat(is_plain(a.other_path) ? a.other_path : "c", a.at, a.path);
}

static long call_readlink(struct arguments a)
{
    return with_bytes(readlink(a.path, (char *)buffer, a.size));
}

static long call_stat(struct arguments a)
{
    struct stat st;
    return with_status(fstatat(a.at, a.path, &st, shown(ONE_OF(0, AT_SYMLINK_NOFOLLOW))), &st);
}

static long call_access(struct arguments a)
{
    const int mode = shown(ONE_OF(F_OK, W_OK, X_OK));
    return faccessat(a.at, a.path, mode, shown(ONE_OF(0, AT_SYMLINK_NOFOLLOW)));
}

static long call_chmod(struct arguments a)
{
    return shown(ONE_OF(0, 1)) ? fchmod(a.fd, 0700) : fchmodat(a.at, a.path, 0700, 0);
}

static long call_chown(struct arguments a)
{
    return shown(ONE_OF(0, 1)) ? fchown(a.fd, (uid_t)-1, (gid_t)-1) : fchownat(a.at, a.path, (uid_t)-1, (gid_t)-1, 0);
}

static long call_list(struct arguments a)
{
    DIR *directory = opendir(a.path);
    if (!directory)
        return -1;
    long sum = 0;
    for (const struct dirent *entry; (entry = readdir(directory));) {
        if (!sum) /* A new name may be listed or not, but it must not disturb the others. */
            mkdirat(dirfd(directory), "0", 0700);
        if (*entry->d_name != '0')
            sum += digest((const unsigned char *)entry->d_name, strlen(entry->d_name));
    }
    unlinkat(dirfd(directory), "0", AT_REMOVEDIR);
    closedir(directory);
    return sum;
}

/* ---- descriptors and content ---- */

static long call_dup(struct arguments a)
{
    return shown(ONE_OF(0, 1, 1)) ? dup2(a.fd, a.other_fd) : close(a.fd);
}

static long call_fcntl(struct arguments a)
{
    if (fcntl(a.fd, F_SETFL, shown(ONE_OF(0, O_APPEND))))
        return -1;
    return fcntl(a.fd, F_GETFL) & (O_ACCMODE | O_APPEND | O_DSYNC);
}

static long call_fstat(struct arguments a)
{
    struct stat st;
    return with_status(fstat(a.fd, &st), &st);
}

static long call_read(struct arguments a)
{
    return with_bytes(shown(ONE_OF(0, 1)) ? pread(a.fd, buffer, a.size, a.offset) : read(a.fd, buffer, a.size));
}

static long call_write(struct arguments a)
{
    return shown(ONE_OF(0, 1)) ? pwrite(a.fd, buffer, a.size, a.offset) : write(a.fd, buffer, a.size);
}

static long call_writev(struct arguments a)
{
    const struct iovec part[] = {{"head", 4}, {buffer, a.size}};
    return pwritev2(a.fd, part, COUNT(part), a.offset, shown(ONE_OF(0, RWF_APPEND, RWF_DSYNC)));
}

static long call_seek(struct arguments a)
{
    return is_directory(a.fd) ? 0 : lseek(a.fd, a.offset, shown(ONE_OF(SEEK_SET, SEEK_CUR, SEEK_END, -1)));
}

static long call_unread(struct arguments a)
{
    int count = 0;
    return is_directory(a.fd) ? 0 : ioctl(a.fd, FIONREAD, &count) ? -1 : labs(count);
}

static long call_truncate(struct arguments a)
{
    return shown(ONE_OF(0, 1)) ? ftruncate(a.fd, a.offset) : truncate(a.path, a.offset);
}

static long call_fallocate(struct arguments a)
{
    const int mode = ONE_OF(0, FALLOC_FL_KEEP_SIZE, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, FALLOC_FL_ZERO_RANGE);
    return fallocate(a.fd, shown(mode), a.offset, (off_t)a.size);
}

static long call_sync(struct arguments a)
{
    return shown(ONE_OF(0, 1)) ? fdatasync(a.fd) : sync_file_range(a.fd, a.offset, 0, SYNC_FILE_RANGE_WRITE);
}

static long call_copy(struct arguments a)
{
    return copy_file_range(a.fd, a.offset < 0 ? NULL : &a.offset, a.other_fd, &a.other_offset, a.size, 0);
}

/* Within one file, the result would depend on the size of the kernel's steps. */
static long call_sendfile(struct arguments a)
{
    struct stat from, to;
    const bool is_same = !fstat(a.fd, &from) && !fstat(a.other_fd, &to) && from.st_ino == to.st_ino;
    return is_same || is_directory(a.fd) ? 0 : sendfile(a.other_fd, a.fd, a.offset < 0 ? NULL : &a.offset, a.size + 1);
}

static long call_map(struct arguments a)
{
    struct stat st;
    if (fstat(a.fd, &st) || !S_ISREG(st.st_mode) || !st.st_size)
        return 0;
    const size_t size = (size_t)st.st_size;
    const int protection = shown(ONE_OF(PROT_READ, PROT_READ | PROT_WRITE));
    unsigned char *map = mmap(NULL, size, protection, shown(ONE_OF(MAP_SHARED, MAP_PRIVATE)), a.fd, 0);
    if (map == MAP_FAILED)
        return -1;

    printf(" bytes=%x", digest(map, size));
    if (protection & PROT_WRITE)
        map[below(size)] = buffer[0];
    const int result = msync(map, size, shown(ONE_OF(MS_ASYNC, MS_SYNC, MS_ASYNC | MS_SYNC)));
    munmap(map, size);
    return result;
}

#define CALL(name) {#name, call_##name}

/* A call that is listed several times is drawn more often. */
static const struct call {
    const char *name;
    long (*make)(struct arguments a);
} calls[] = {
    CALL(open),     CALL(open),     CALL(open),   CALL(open),     CALL(opendir),   CALL(tmpfile), CALL(mkdir),
    CALL(mkdir),    CALL(unlink),   CALL(unlink), CALL(unlink),   CALL(rename),    CALL(rename2), CALL(link),
    CALL(symlink),  CALL(readlink), CALL(stat),   CALL(access),   CALL(chmod),     CALL(chown),   CALL(list),
    CALL(dup),      CALL(fcntl),    CALL(fstat),  CALL(read),     CALL(read),      CALL(write),   CALL(write),
    CALL(writev),   CALL(seek),     CALL(unread), CALL(truncate), CALL(fallocate), CALL(sync),    CALL(copy),
    CALL(sendfile), CALL(map),
};

static bool is_listed(const char *name, char **list)
{
    while (*list && strcmp(*list, name) != 0)
        list++;
    return *list;
}

static bool seed_run(long seed, char **omitted)
{
    char directory[32];
    snprintf(directory, sizeof directory, "%ld", seed);
    if (mkdir(directory, 0700) || chdir(directory) || mkdir("d", 0700))
        return false;

    state = (uint64_t)seed;
    for (int i = 0; i < CALLS; i++) {
        const struct arguments a = arguments_draw();
        const struct call *call = &calls[below(COUNT(calls))];
        if (is_listed(call->name, omitted))
            continue;
        printf("%ld %s fd=%d,%d path=%d:%s,%d:%s offset=%ld,%ld size=%zu", seed, call->name, a.fd, a.other_fd, a.at,
               a.path, a.other_at, a.other_path, (long)a.offset, (long)a.other_offset, a.size);
        const long result = call->make(a);
        printf(" = %ld %s\n", result, result < 0 ? strerror(errno) : "");
    }
    for (int slot = 0; slot < SLOTS; slot++)
        close(FIRST_SLOT + slot);
    return !chdir("..");
}

static void lacking_list(void)
{
    const int one = creat("one", 0600), two = creat("two", 0600);
    if (fallocate(one, FALLOC_FL_ZERO_RANGE, 0, 1) || fallocate(two, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, 0, 1))
        puts("fallocate");
    if (renameat2(AT_FDCWD, "one", AT_FDCWD, "two", RENAME_EXCHANGE))
        puts("rename2");
    if (open(".", O_TMPFILE | O_RDWR, 0600) < 0)
        puts("tmpfile");
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        lacking_list();
        return 0;
    }
    for (long seed = strtol(argv[1], NULL, 10); seed <= strtol(argv[2], NULL, 10); seed++) {
        if (!seed_run(seed, argv + 3)) {
            perror("file_calls");
            return 1;
        }
    }
    return 0;
}
