/* Changes a file in one way, and waits for a power failure: tests/cli/simulate/simulate_power.sh and failed_sync.sh.
 *
 *   unsynced SCENE FILE
 *   unsynced show FILE...    prints each file's content, with one character for each run of equal bytes */
#undef NDEBUG
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define PAGE 4096L

static const char *path;
static char other[100];

static long must(long result)
{
    assert(result >= 0);
    return result;
}

static int file_open(const char *name, int flags)
{
    return (int)must(open(name, O_CREAT | O_RDWR | flags, 0600));
}

static void put(int fd, off_t at, const char *text, int flags)
{
    must(pwritev2(fd, &(struct iovec){(void *)text, strlen(text)}, 1, at, flags));
}

static int synced(const char *name, const char *text)
{
    const int fd = file_open(name, 0);
    put(fd, 0, text, 0);
    must(fsync(fd));
    return fd;
}

static char *map(int fd, int protection)
{
    char *at = mmap(NULL, 2 * PAGE, protection, MAP_SHARED, fd, 0);
    assert(at != MAP_FAILED);
    return at;
}

static void o_dsync(void)
{
    put(file_open(path, O_DSYNC), 0, "new", 0);
}

static void rwf_sync(void)
{
    const int fd = synced(path, "old");
    put(fd, 0, "new", 0);
    put(fd, PAGE, "end", RWF_SYNC);
}

static void msync_part(void)
{
    const int fd = file_open(path, 0);
    must(ftruncate(fd, 2 * PAGE));
    char *at = map(fd, PROT_READ | PROT_WRITE);
    at[0] = 'a';
    at[PAGE] = 'b';
    must(msync(at + PAGE, 1, MS_SYNC));
}

static void store(void)
{
    const int fd = synced(path, "old");
    char *at = map(fd, PROT_READ);
    must(mprotect(at, PAGE, PROT_READ | PROT_WRITE));
    at[0] = 'O';
    must(fdatasync(fd));
    at[1] = 'L';
    must(msync(at, PAGE, MS_ASYNC));
    must(munmap(at, 2 * PAGE));
}

static void mapped_write(void)
{
    const int fd = synced(path, "old");
    map((int)must(open(path, O_RDONLY)), PROT_READ);
    put(fd, 0, "new", 0);
    must(sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER));
}

static void rewrite(void)
{
    synced(path, "longer");
    put(file_open(path, O_TRUNC), 0, "new", 0);
}

/* The sync of another file commits the truncation, but not the append. */
static void truncated(void)
{
    const int fd = synced(path, "longer");
    must(ftruncate(fd, 4));
    put(fd, 4, "ish", 0);
    synced(other, "x");
}

static void exchange(void)
{
    synced(path, "old");
    synced(other, "new");
    must(renameat2(AT_FDCWD, other, AT_FDCWD, path, RENAME_EXCHANGE));
}

static void during_fsync(void)
{
    const int fd = synced(path, "old");
    put(fd, 0, "new", 0);
    if (must(fork())) {
        must(fsync(fd));
    } else {
        usleep(200);
        put(fd, 0, "NEW", 0);
    }
}

/* The disk has become very slow by the time of the second write. */
static void during_write(void)
{
    synced(path, "old");
    sleep(1);
    put(file_open(path, O_SYNC), 0, "new", 0);
    assert(!"the write has returned");
}

static void sparse(void)
{
    const int fd = synced(path, "old");
    must(ftruncate(fd, 32L << 30));
    put(fd, 31L << 30, "far", 0);
    must(fsync(fd));
    must(ftruncate(fd, 2));
    must(syncfs(fd));
}

static void refused(long result)
{
    assert(result < 0 && errno == ENOSPC);
}

/* The disk is full after the sleep. */
static void full(void)
{
    struct statvfs disk;
    const int fd = file_open(path, O_SYNC);
    must(fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, PAGE));
    sleep(1);
    refused(fallocate(fd, 0, 0, 2 * PAGE));
    refused(mkdir(other, 0700));
    must(ftruncate(fd, 3 * PAGE));
    refused(pwrite(fd, "hole", 4, PAGE));
    must(fstatvfs(fd, &disk));
    assert(!disk.f_bavail);
    put(fd, 0, "fits", 0);
}

/* ---- The disk fails between 0.5 s and 1.5 s. ---- */

/* The call fails, and returns when the disk is well again. */
static void fails(int (*call)(int), int fd)
{
    sleep(1);
    assert(call(fd) < 0 && errno == EIO);
    sleep(1);
}

static int overwritten(void)
{
    const int fd = synced(path, "old");
    put(fd, 0, "new", 0);
    return fd;
}

static void retry(void)
{
    char text[4] = "";
    const int fd = overwritten();
    fails(fsync, fd);
    must(fsync(fd));
    must(pread(fd, text, 3, 0));
    assert(!strcmp(text, "new"));
}

static void retry_append(void)
{
    const int fd = synced(path, "old");
    put(fd, 3, "new", 0);
    put(fd, PAGE, "far", 0);
    fails(fdatasync, fd);
    put(fd, 2 * PAGE, "end", 0);
    must(fdatasync(fd));
}

static void retry_reopened(void)
{
    const int fd = overwritten();
    fails(fsync, fd);
    must(close(fd));
    must(fsync(file_open(path, 0)));
    sync();
}

static void retry_syncfs(void)
{
    const int fd = overwritten();
    fails(syncfs, fd);
    must(syncfs(fd));
}

static int aio_sync(int fd)
{
    aio_context_t context = 0;
    struct io_event event;
    struct iocb request = {.aio_lio_opcode = IOCB_CMD_FSYNC, .aio_fildes = (unsigned)fd}, *list = &request;
    must(syscall(SYS_io_setup, 1, &context));
    must(syscall(SYS_io_submit, context, 1, &list));
    must(syscall(SYS_io_getevents, context, 1, 1, &event, NULL));
    errno = (int)-event.res;
    return event.res < 0 ? -1 : 0;
}

static void retry_aio(void)
{
    const int fd = overwritten();
    fails(aio_sync, fd);
    must(aio_sync(fd));
}

static void retry_mapped(void)
{
    const int fd = synced(path, "old");
    map(fd, PROT_READ);
    put(fd, 0, "new", 0);
    fails(fsync, fd);
    must(fsync(fd));
}

static void two_files(void)
{
    const int fd = overwritten(), second = file_open(path, 0), copy = (int)must(dup(fd));
    fails(fsync, fd);
    must(fsync(copy));
    assert(fsync(second) < 0 && errno == EIO);
    must(fsync(second));
}

static void written_again(void)
{
    const int fd = overwritten();
    fails(fsync, fd);
    put(fd, 0, "new", 0);
    must(fsync(fd));
}

static void same_page(void)
{
    const int fd = overwritten();
    fails(fsync, fd);
    put(fd, 3, "er", RWF_DSYNC);
}

static void mapped_again(void)
{
    const int fd = synced(path, "old");
    map(fd, PROT_READ);
    put(fd, 0, "new", 0);
    fails(fsync, fd);
    put(fd, 0, "new", 0);
    must(fsync(fd));
}

static void stored_again(void)
{
    const int fd = synced(path, "old");
    volatile char *at = map(fd, PROT_READ | PROT_WRITE);
    at[0] = 'O';
    fails(fsync, fd);
    at[0] = 'O';
    must(fsync(fd));
}

static void gives_up(void)
{
    const int fd = synced(path, "old");
    put(fd, 3, "new", 0);
    put(fd, PAGE, "far", 0);
    fails(fsync, fd);
}

/* The first life stops at the error, and the second goes on from what it finds. */
static void restarts(void)
{
    if (!access(path, F_OK)) {
        must(read(file_open(path, 0), &(char){0}, 1));
        return;
    }
    fails(fsync, overwritten());
    exit(1);
}

static void show(const char *name)
{
    FILE *in = fopen(name, "r");
    printf("%s [%s", strrchr(name, '/') + 1, in ? "" : "missing");
    for (int byte, last = EOF; in && (byte = getc(in)) != EOF; last = byte)
        if (byte != last)
            putchar(byte ? byte : '_');
    puts("]");
    if (in)
        fclose(in);
}

#define SCENE(name) {#name, name}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*play)(void);
    } scenes[] = {
        SCENE(o_dsync),      SCENE(rwf_sync),     SCENE(msync_part),   SCENE(store),        SCENE(mapped_write),
        SCENE(rewrite),      SCENE(truncated),    SCENE(exchange),     SCENE(during_fsync), SCENE(during_write),
        SCENE(sparse),       SCENE(full),         SCENE(retry),        SCENE(retry_append), SCENE(retry_reopened),
        SCENE(retry_syncfs), SCENE(retry_aio),    SCENE(retry_mapped), SCENE(two_files),    SCENE(written_again),
        SCENE(same_page),    SCENE(mapped_again), SCENE(stored_again), SCENE(gives_up),     SCENE(restarts)};
    assert(argc >= 3);
    path = argv[2];
    snprintf(other, sizeof other, "%s.other", path);
    for (size_t i = 0; i < sizeof scenes / sizeof *scenes; i++) {
        if (!strcmp(scenes[i].name, argv[1])) {
            scenes[i].play();
            pause();
        }
    }
    for (int i = 2; i < argc; i++)
        show(argv[i]);
    return 0;
}
