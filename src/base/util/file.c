#include "util/file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

bool file_write_all(int fd, const void *data, size_t length)
{
    for (const uint8_t *p = data; length;) {
        ssize_t n = write(fd, p, length);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        p += n;
        length -= (size_t)n;
    }
    return true;
}

bool file_write_at(int fd, const void *data, size_t length, uint64_t offset)
{
    for (size_t done = 0; done < length;) {
        const ssize_t written = pwrite(fd, (const char *)data + done, length - done, (off_t)(offset + done));
        if (written <= 0)
            return false;
        done += (size_t)written;
    }
    return true;
}

bool file_read_at(int fd, void *out, size_t length, uint64_t offset)
{
    for (size_t done = 0; done < length;) {
        const ssize_t n = pread(fd, (char *)out + done, length - done, (off_t)(offset + done));
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        done += (size_t)n;
    }
    return true;
}

bool file_copy(int from, int to)
{
    ssize_t copied;
    do
        copied = sendfile(to, from, NULL, 1U << 30);
    while (copied > 0);
    return !copied;
}

size_t file_head_read(const char *path, char *out, size_t size)
{
    size_t length = 0;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    for (ssize_t n; fd >= 0 && length + 1 < size && (n = read(fd, out + length, size - 1 - length)) > 0;)
        length += (size_t)n;
    if (fd >= 0)
        close(fd);
    out[length] = '\0';
    return length;
}

bool file_link_read(const char *path, char *out, size_t size)
{
    const ssize_t length = readlink(path, out, size - 1);
    out[length > 0 ? length : 0] = '\0';
    return length > 0;
}

bool file_directory_make(const char *path)
{
    return !mkdir(path, 0700) || errno == EEXIST;
}

bool file_is_regular(const char *path)
{
    struct stat st;
    return !stat(path, &st) && S_ISREG(st.st_mode);
}

bool file_is_directory(const char *path)
{
    struct stat st;
    return !stat(path, &st) && S_ISDIR(st.st_mode);
}

void file_parents_make(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(path, 0700);
        *slash = '/';
    }
}

bool file_has_any(const char *path, char *const text[], size_t texts)
{
    struct stat st;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const bool has_bytes = fd >= 0 && !fstat(fd, &st) && st.st_size > 0;
    char *bytes = has_bytes ? mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    if (fd >= 0)
        close(fd);
    if (bytes == MAP_FAILED)
        return false;

    bool has = false;
    for (size_t i = 0; i < texts && !has; i++)
        has = memmem(bytes, (size_t)st.st_size, text[i], strlen(text[i])) != NULL;
    munmap(bytes, (size_t)st.st_size);
    return has;
}
