#include "replay/compat.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replay/linker_cache.h"
#include "util/alloc.h"
#include "util/installed.h"

#define LIBRARY "libdrd_compat.so"
#define PAGE 4096ul
#define HEADERS_MOST 32
#define LINKER_CACHE_MOST (1 << 20)
#define LINKER_CACHE "/etc/ld.so.cache"

struct headers {
    Elf64_Ehdr file;
    Elf64_Phdr program[HEADERS_MOST];
    int last; /* of those that are mapped */
};

static bool headers_read(int fd, struct headers *h)
{
    h->last = -1;
    if (pread(fd, &h->file, sizeof h->file, 0) != sizeof h->file || memcmp(h->file.e_ident, ELFMAG, SELFMAG) ||
        h->file.e_phnum > HEADERS_MOST)
        return false;
    ssize_t size = h->file.e_phnum * (ssize_t)sizeof *h->program;
    if (pread(fd, h->program, (size_t)size, (off_t)h->file.e_phoff) != size)
        return false;
    for (int i = 0; i < h->file.e_phnum; i++)
        if (h->program[i].p_type == PT_LOAD)
            h->last = i;
    return h->last >= 0;
}

/* Bytes that ld.so reserves for a library whose first address is 0, as those of all libraries are. 0: unknown. */
static uint64_t room_of(const char *root, const char *path)
{
    char file[2 * PATH_MAX];
    struct headers h;
    snprintf(file, sizeof file, "%s%s", root ? root : "", path);
    int fd = open(file, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && headers_read(fd, &h);
    if (fd >= 0)
        close(fd);
    return is_read ? (h.program[h.last].p_vaddr + h.program[h.last].p_memsz + PAGE - 1) & ~(PAGE - 1) : 0;
}

/* There is one: manifest_is_compat. */
static size_t shim_index(const struct manifest *m)
{
    size_t i = 0;
    while (!strstr(m->object[i].path, "/libdrd_shim.so"))
        i++;
    return i;
}

/* Right below the shim ld.so maps its cache, below that a library, and then it takes the cache away: a gap as long as
 * that file was. A longer one has another reason, as the alignment of a large library. */
static int64_t linker_cache_bytes(const struct manifest *m)
{
    int64_t top = m->object[shim_index(m)].base, gap = LINKER_CACHE_MOST + 1;
    for (size_t i = 1; i < m->objects; i++) {
        int64_t base = m->object[i].base;
        if (base < top && top - base - (int64_t)room_of(m->root, m->object[i].path) < gap)
            gap = top - base - (int64_t)room_of(m->root, m->object[i].path);
    }
    return gap > 0 && gap <= LINKER_CACHE_MOST ? gap : 0;
}

bool compat_find(struct manifest *m, struct drd_error *e)
{
    char path[PATH_MAX];
    size_t shim = shim_index(m);
    if (!installed_find(LIBRARY, path))
        return error_set(e, DRD_EXIT_CANNOT,
                         LIBRARY " is missing from drd's installation: runs of the first release need it");
    free(m->shim);
    m->shim = xstrdup(path);
    m->object[shim].id.length = 0; /* its file is not needed */
    m->linker_cache = linker_cache_bytes(m);
    if (m->root && m->linker_cache) {
        snprintf(path, sizeof path, "%.4000s" LINKER_CACHE, m->root);
        linker_cache_make(path, m->linker_cache);
    }
    return true;
}

void compat_place(const struct manifest *m, uint64_t *from, uint64_t *to)
{
    *from = (uint64_t)m->object[shim_index(m)].base;
    *to = *from + room_of(NULL, m->shim);
}

static bool copy_longer(const char *from, const char *to, uint64_t more)
{
    struct headers h;
    struct stat st;
    int source = open(from, O_RDONLY | O_CLOEXEC), fd = open(to, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    bool ok = source >= 0 && fd >= 0 && !fstat(source, &st);
    for (off_t at = 0; ok && at < st.st_size;)
        ok = sendfile(fd, source, &at, (size_t)(st.st_size - at)) > 0;
    ok = ok && headers_read(fd, &h);
    if (ok) {
        off_t place = (off_t)(h.file.e_phoff + (uint64_t)h.last * sizeof *h.program);
        h.program[h.last].p_memsz += more;
        ok = pwrite(fd, &h.program[h.last], sizeof *h.program, place) == sizeof *h.program;
    }
    if (source >= 0)
        close(source);
    if (fd >= 0)
        close(fd);
    return ok;
}

bool compat_fit(const struct manifest *m, uint64_t at, const char *directory, char path[PATH_MAX], struct drd_error *e)
{
    uint64_t recorded = (uint64_t)m->object[shim_index(m)].base, more = at - recorded;
    if (at < recorded || more % PAGE || more > 64 << 20)
        return error_set(e, DRD_EXIT_CANNOT,
                         "libraries load at other addresses here: %#llx was recorded, the highest here is %#llx",
                         (unsigned long long)recorded, (unsigned long long)at);
    snprintf(path, PATH_MAX, "%.4000s/" LIBRARY ".%llx", directory, (unsigned long long)more);
    if (!access(path, R_OK))
        return true;
    char made[PATH_MAX + 16];
    snprintf(made, sizeof made, "%s.%d", path, (int)getpid()); /* others may look for it meanwhile */
    if (copy_longer(m->shim, made, more) && !rename(made, path))
        return true;
    error_set_errno(e, DRD_EXIT_CANNOT, "%s", made);
    unlink(made);
    return false;
}
