#include "autopsy/mapping.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/map.h"
#include "util/alloc.h"

#define COPY_MAX (32u << 20)
#define COPY_TRIES 8
#define HEAD_SIZE 8192
#define WINDOW ((size_t)2 << 20) /* One fault may map a huge page. */
#define RESIDENT_MAX (32u << 20)

static struct {
    const uint8_t *data;
    size_t size, page_size;
    volatile sig_atomic_t has_fault;
    volatile size_t fault;
    struct sigaction before;
} guarded;

static void on_bus_error(int signal, siginfo_t *info, void *context)
{
    const size_t offset = (size_t)((uintptr_t)info->si_addr - (uintptr_t)guarded.data) & ~(guarded.page_size - 1);
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
    (void)context;
    if (offset >= guarded.size ||
        mmap((void *)(guarded.data + offset), guarded.page_size, PROT_READ, flags, -1, 0) == MAP_FAILED) {
        sigaction(signal, &guarded.before, NULL);
        return;
    }
    if (!guarded.has_fault)
        guarded.fault = offset;
    guarded.has_fault = true;
}

static int open_quietly(const char *path)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY;
    const int fd = open(path, flags | O_NOATIME);
    return fd < 0 && errno == EPERM ? open(path, flags) : fd;
}

static uint64_t head_read(int fd)
{
    uint8_t head[HEAD_SIZE];
    const ssize_t length = pread(fd, head, sizeof head, 0);
    return length < 0 ? 0 : map_key(head, (size_t)length);
}

static size_t data_end(int fd, size_t size)
{
    off_t end = 0;
    for (off_t data; (data = lseek(fd, end, SEEK_DATA)) >= 0;) {
        end = lseek(fd, data, SEEK_HOLE);
        if (end <= data)
            return size;
    }
    return errno == ENXIO && (size_t)end < size ? (size_t)end : size;
}

/* False: the file is large, has an unreadable page, or changes all the time. */
static bool copy(struct mapping *m)
{
    for (int try = 0; try < COPY_TRIES; try++) {
        struct stat st;
        m->head = head_read(m->fd);
        if (fstat(m->fd, &st) || st.st_size > COPY_MAX)
            return false;

        const size_t size = (size_t)st.st_size;
        const size_t used = data_end(m->fd, size);
        uint8_t *data = xcalloc(size + !size, 1);
        if (pread(m->fd, data, used, 0) == (ssize_t)used && head_read(m->fd) == m->head) {
            *m = (struct mapping){data, size, used, m->fd, .is_copy = true, .head = m->head};
            return true;
        }
        free(data);
    }
    return false;
}

static bool map(struct mapping *m)
{
    struct stat st;
    m->head = head_read(m->fd);
    if (fstat(m->fd, &st))
        return false;

    m->size = (size_t)st.st_size;
    m->used = data_end(m->fd, m->size);
    m->data = mmap(NULL, m->size + !m->size, PROT_READ, MAP_SHARED, m->fd, 0);
    if (m->data == MAP_FAILED)
        return false;

    guarded.data = m->data;
    guarded.size = m->size;
    guarded.page_size = (size_t)sysconf(_SC_PAGESIZE);
    sigaction(SIGBUS, &(struct sigaction){.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO}, &guarded.before);
    return true;
}

bool mapping_open(struct mapping *m, const char *path, bool wants_copy)
{
    *m = (struct mapping){.fd = open_quietly(path)};
    guarded.has_fault = false;
    if (m->fd < 0)
        return false;
    if ((wants_copy && copy(m)) || map(m))
        return true;

    const int error = errno;
    close(m->fd);
    errno = error;
    return false;
}

void mapping_close(struct mapping *m)
{
    if (m->is_copy) {
        free((void *)m->data);
    } else {
        sigaction(SIGBUS, &guarded.before, NULL);
        munmap((void *)m->data, m->size + !m->size);
    }
    close(m->fd);
}

static void window_drop(const struct mapping *m, struct mapping_window *w)
{
    if (w->to > w->from)
        madvise((void *)(m->data + w->from), w->to - w->from, MADV_DONTNEED);
    *w = (struct mapping_window){0};
}

void mapping_touch(struct mapping *m, size_t offset, size_t length)
{
    if (m->is_copy || offset >= m->size)
        return;
    for (size_t i = 0; i < MAPPING_WINDOWS; i++) {
        if (offset >= m->window[i].from && offset < m->window[i].to && length <= m->window[i].to - offset)
            return;
    }

    window_drop(m, &m->window[MAPPING_WINDOWS - 1]);
    memmove(m->window + 1, m->window, (MAPPING_WINDOWS - 1) * sizeof *m->window);
    const size_t end = ((offset + length) / WINDOW + 1) * WINDOW;
    m->window[0] = (struct mapping_window){offset / WINDOW * WINDOW, end < m->size ? end : m->size};

    size_t resident = 0;
    for (size_t i = 1; i < MAPPING_WINDOWS; i++) {
        resident += m->window[i].to - m->window[i].from;
        if (resident > RESIDENT_MAX)
            window_drop(m, &m->window[i]);
    }
}

bool mapping_has_changed(const struct mapping *m)
{
    return !m->is_copy && head_read(m->fd) != m->head;
}

bool mapping_has_fault(size_t *offset)
{
    *offset = guarded.fault;
    return guarded.has_fault;
}

uint64_t mapping_head(const char *path)
{
    const int fd = open_quietly(path);
    if (fd < 0)
        return 0;
    const uint64_t head = head_read(fd);
    close(fd);
    return head;
}
