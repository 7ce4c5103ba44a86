/* /proc/self/maps, line by line: proc_pid_maps(5). */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/mman.h>

static const char *hex(const char *p, uint64_t *value)
{
    for (*value = 0;; p++) {
        if (*p >= '0' && *p <= '9')
            *value = *value * 16 + (uint64_t)(*p - '0');
        else if (*p >= 'a' && *p <= 'f')
            *value = *value * 16 + (uint64_t)(*p - 'a' + 10);
        else
            return p;
    }
}

/* "7ffff7dd3000-7ffff7df9000 r-xp 00001000 fe:01 4711    /path" */
static struct map_line line_read(const char *line)
{
    struct map_line m = {0};
    uint64_t from, to, device;
    const char *p = hex(hex(line, &from) + 1, &to) + 1;
    m.from = (uintptr_t)from;
    m.to = (uintptr_t)to;
    if (!p[0] || !p[1] || !p[2] || !p[3])
        return m;
    m.protection = (p[0] == 'r' ? PROT_READ : 0) | (p[1] == 'w' ? PROT_WRITE : 0) | (p[2] == 'x' ? PROT_EXEC : 0);
    m.is_shared = p[3] == 's';
    p = hex(hex(hex(p + 5, &m.offset) + 1, &device) + 1, &device) + 1;
    for (; *p >= '0' && *p <= '9'; p++)
        m.inode = m.inode * 10 + (uint64_t)(*p - '0');
    while (*p == ' ')
        p++;
    m.name = p;
    return m;
}

void maps_read(long fd, char text[MAPS_TEXT], void (*take)(const struct map_line *, void *), void *context)
{
    long n;
    size_t have = 0;
    while (fd >= 0 && (n = RAW(SYS_read, fd, text + have, MAPS_TEXT - 1 - have)) > 0) {
        char *line = text;
        text[have += (size_t)n] = 0;
        for (char *p = text; *p; p++) {
            if (*p != '\n')
                continue;
            *p = 0;
            struct map_line m = line_read(line);
            take(&m, context);
            line = p + 1;
        }
        have = strlen(line);
        memmove(text, line, have);
    }
    RAW(SYS_close, fd);
}

void maps_each(void (*take)(const struct map_line *, void *), void *context)
{
    static char text[MAPS_TEXT] LARGE;
    maps_read(reach_open("/proc/thread-self/maps", O_RDONLY | O_CLOEXEC, 0), text, take, context);
}
