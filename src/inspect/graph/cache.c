/* Graphs that were slow to make are kept as files, for the user's next questions. */
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "graph/image.h"
#include "store/mask.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/installed.h"
#include "util/version.h"
#include "values/resolve.h"

#define CACHE_MOST (1l << 30) /* bytes of all graphs in one directory */

static void file_describe(const char *path, FILE *out)
{
    struct stat st;
    if (!stat(path, &st))
        fprintf(out, "%ld %ld.%ld\n", (long)st.st_size, (long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

/* The run's file changes when DRD stores a result, so its process identifies it. */
static uint64_t request_key(const struct graph_request *r, const struct store_process *p)
{
    char *text, path[PATH_MAX];
    size_t length;
    FILE *out = xopen_memstream(&text, &length);
    const uint64_t number[] = {p->number, p->start, p->end, p->events, p->bytes, r->from, r->until, r->most_ops};
    fwrite(number, sizeof number, 1, out);
    program_read_dwarf(code_program(r->code)); /* Debug information decides which functions the graph follows. */
    fprintf(out, "%zu\n", code_program(r->code)->objects);
    fprintf(out, "%s\n%s\n%s\n", version_full(), realpath(store_path(r->run->store), path) ?: "", r->also ?: "");
    fputs(store_fact(r->run->store, "started", path, sizeof path) ? path : "", out);
    file_describe("/proc/self/exe", out);
    file_describe(installed_find("drd_machine", path) ? path : "", out);
    file_describe(p->exe, out);
    for (size_t i = 0; i < r->taps; i++)
        fwrite(&r->tap[i], offsetof(struct graph_tap, at), 1, out);
    fclose(out);
    const uint64_t key = map_key(text, length);
    free(text);
    return key;
}

/* A graph has the program's values, and a secret in it could not be masked. */
static bool path_make(const struct graph_request *r, char path[PATH_MAX])
{
    const struct store_process *p = store_process_find(r->run->process, r->run->processes, r->number);
    if (!r->cache || !p || mask_has_values(r->run->store) || slow_is_chosen(getenv(SLOW_VARIABLE), "answer"))
        return false;
    return snprintf(path, PATH_MAX, "%s/graph-%016" PRIx64, r->cache, request_key(r, p)) < PATH_MAX;
}

struct graph *graph_cache_get(const struct graph_request *r)
{
    char path[PATH_MAX];
    struct stat st = {0};
    const int fd = path_make(r, path) ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
    if (fd < 0)
        return NULL;
    futimens(fd, NULL);
    fstat(fd, &st);
    void *mapping = mmap(NULL, st.st_size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
    close(fd);
    struct graph *g = mapping == MAP_FAILED ? NULL : graph_image_adopt(mapping, st.st_size);
    if (g && g->taps == r->taps && g->process == r->number) {
        g->code = r->code;
        g->is_cached = true;
        return g;
    }
    graph_free(g);
    return NULL;
}

/* Removes the graph that was used least recently, if they leave too little room. */
static bool oldest_remove(const glob_t *all, off_t wanted)
{
    const char *oldest = NULL;
    time_t oldest_time = 0;
    for (size_t i = 0; i < all->gl_pathc; i++) {
        struct stat st;
        if (stat(all->gl_pathv[i], &st))
            continue;
        wanted += st.st_size;
        if (!oldest || st.st_mtime < oldest_time) {
            oldest = all->gl_pathv[i];
            oldest_time = st.st_mtime;
        }
    }
    return wanted > CACHE_MOST && oldest && !unlink(oldest);
}

/* The first page has the graph's pointers, so it differs from the file. */
static size_t first_page_size(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

/* The file has the same bytes, so this changes nothing that a reader sees. */
static void file_map(struct graph *g, int fd)
{
    const size_t skipped = first_page_size(), size = graph_image_size(g);
    void *file = size > skipped ? mmap(NULL, size - skipped, PROT_READ, MAP_PRIVATE, fd, (off_t)skipped) : MAP_FAILED;
    if (file == MAP_FAILED)
        return;
    if (mremap(file, size - skipped, size - skipped, MREMAP_MAYMOVE | MREMAP_FIXED, (char *)g + skipped) == MAP_FAILED)
        out_of_memory(size); /* The old mapping may be gone. */
    g->is_cached = true;
}

void graph_rest(const struct graph *g)
{
    const size_t skipped = first_page_size(), size = graph_image_size(g);
    if (g->is_cached && size > skipped)
        madvise((char *)g + skipped, size - skipped, MADV_DONTNEED);
}

void graph_cache_put(const struct graph_request *r, struct graph *g)
{
    char path[PATH_MAX], other[PATH_MAX + 16];
    const size_t size = graph_image_size(g);
    glob_t all = {0};
    if (!path_make(r, path))
        return;
    snprintf(other, sizeof other, "%s/graph-*", r->cache);
    for (bool goes_on = !glob(other, 0, NULL, &all); goes_on;)
        goes_on = oldest_remove(&all, (off_t)size);
    globfree(&all);

    snprintf(other, sizeof other, "%s.XXXXXX", path);
    const int fd = mkostemp(other, O_CLOEXEC);
    if (fd < 0)
        return;
    /* Some file systems report a failed write only when a descriptor is closed. */
    const int mapped = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    const bool is_whole = write(fd, g, size) == (ssize_t)size;
    if (close(fd) || !is_whole || rename(other, path))
        unlink(other);
    else if (mapped >= 0)
        file_map(g, mapped);
    if (mapped >= 0)
        close(mapped);
}
