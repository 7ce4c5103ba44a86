#include "explore/builds.h"

#include <elf.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#include "replay/mapped.h"
#include "store/store.h"
#include "util/file.h"
#include "util/text.h"

static int open_regular(const char *path)
{
    return file_is_regular(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
}

bool builds_digest(const char *path, char digest[BUILDS_DIGEST])
{
    int fd = open_regular(path);
    FILE *in = fd < 0 ? NULL : fdopen(fd, "r");
    if (!in)
        return false;

    char block[1 << 16];
    uint64_t hash = 0;
    for (size_t length; (length = fread(block, 1, sizeof block, in)) > 0;)
        hash = XXH3_64bits_withSeed(block, length, hash);
    bool is_read = !ferror(in);
    fclose(in);
    snprintf(digest, BUILDS_DIGEST, "%016" PRIx64, hash);
    return is_read;
}

const char *builds_path_shorten(const char *path)
{
    char here[PATH_MAX];
    const char *below = getcwd(here, sizeof here) && here[1] ? text_below(path, here) : NULL;
    return below ? below : path;
}

static void add_file(json_t *builds, const char *path)
{
    char digest[BUILDS_DIGEST];
    path = builds_path_shorten(path);
    if (!json_object_get(builds, path) && builds_digest(path, digest))
        json_object_set_new(builds, path, json_string(digest));
}

void builds_add_command(json_t *builds, char *const *command)
{
    for (char *const *word = command; *word; word++)
        add_file(builds, *word);
}

/* Programs also map data, such as ld.so.cache, that differs between machines with the same software. */
static void add_if_library(void *context, const char *path, uint64_t base, const struct build_id *id)
{
    (void)base;
    (void)id;
    int fd = open_regular(path);
    if (fd < 0)
        return;

    char magic[SELFMAG];
    bool is_elf = read(fd, magic, SELFMAG) == SELFMAG && !memcmp(magic, ELFMAG, SELFMAG);
    close(fd);
    if (is_elf)
        add_file(context, path);
}

static void add_libraries(json_t *builds, struct store *run, uint32_t process)
{
    struct trace_event event;
    struct stream *stream = stream_open(run, process, NULL);
    if (stream && stream_next(stream, &event, NULL) > 0) {
        mapped_at_start(&event, add_if_library, builds);
        while (stream_next(stream, &event, NULL) > 0)
            mapped_later(&event, add_if_library, builds);
    }
    stream_close(stream);
}

void builds_add_run(json_t *builds, const char *path, bool with_libraries)
{
    RUN_SCOPED *run = run_open(path, NULL);
    if (run) {
        for (size_t i = 0; i < run->processes; i++) {
            if (run->process[i].exe)
                add_file(builds, run->process[i].exe);
            if (with_libraries && run->process[i].number)
                add_libraries(builds, run->store, run->process[i].number);
        }
    }
}

void builds_add_same_files(json_t *builds, json_t *other)
{
    for (void *at = json_object_iter(other); at; at = json_object_iter_next(other, at))
        add_file(builds, json_object_iter_key(at));
}

const char *builds_conflict(json_t *builds, const json_t *other)
{
    for (void *at = json_object_iter(builds); at; at = json_object_iter_next(builds, at)) {
        const char *path = json_object_iter_key(at);
        const json_t *digest = json_object_get(other, path);
        if (digest && !json_equal(digest, json_object_iter_value(at)))
            return path;
    }
    return NULL;
}
