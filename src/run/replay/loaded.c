#include "replay/loaded.h"

#include <stdlib.h>

#include "replay/mapped.h"
#include "replay/recorded_file.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define NAME_KEPT 15 /* bytes of a process's name, as in the kernel */
#define ZIP_DIRECTORY "PK\1\2"

struct reader {
    struct loaded *loaded;
    struct store *store;
    const struct store_process *process;
    const struct manifest *start; /* NULL after the first event */
    struct map listed;            /* digests with their roles */
    struct map open;              /* the paths of the process's files of code, by descriptor */
};

static bool is_installed(const char *path)
{
    static const char *const folders[] = {"/usr/", "/bin/", "/sbin/", "/lib/", NULL};
    return text_starts_any(path, folders) || strstr(path, "/site-packages/");
}

static void code_add(struct reader *r, const char *path, uint64_t digest, uint64_t role)
{
    if (map_get(&r->listed, digest + role))
        return;
    map_put(&r->listed, digest + role, r);
    map_put(&r->loaded->digests, digest, r->loaded);
    *ARRAY_ADD(r->loaded->code, r->loaded->count) = (struct loaded_code){xstrdup(path), digest, role};
}

static void mapped_see(void *context, const char *path, uint64_t base, const struct build_id *id)
{
    struct reader *r = context;
    const char *name = text_base_name(path);
    const char *extension = strstr(name, ".so");
    const bool is_program = r->start && text_is(path, r->start->program);
    const bool is_library =
        base && extension && name != path && !text_starts(name, "libdrd_") && !text_is(name, "ld.so.cache");
    char key[FILE_CACHE_KEY];
    if (!is_program && !is_library)
        return;
    if (!recorded_file_key(r->store, path, id, key)) {
        r->loaded->is_partial = true;
        return;
    }

    const uint64_t digest = map_text_key(key);
    code_add(r, path, digest, map_key(name, is_program ? strlen(name) : (size_t)(extension - name)));

    /* Two builds may have different names. Each is then the first program of its node, or of the command. */
    const uint64_t node = 1 + (store_process_is_helper(r->process) ? 0 : map_text_key(r->process->node));
    if (is_program && !is_installed(path) && !map_get(&r->loaded->names, node)) {
        map_put(&r->loaded->names, node, xstrndup(text_base_name(r->start->argv[0]), NAME_KEPT));
        code_add(r, path, digest, node);
    }
}

static void start_see(struct reader *r, const struct trace_event *event)
{
    struct manifest start;
    if (!manifest_parse(&start, event->raw.data, event->raw.length, NULL)) /* a fork */
        return;
    r->start = &start;
    r->loaded->is_partial |= !start.objects;
    mapped_at_start(event, mapped_see, r);
    r->start = NULL;
    manifest_fini(&start);
}

static void open_see(struct reader *r, struct trace_bytes name, uint64_t descriptor)
{
    char *path = xstrndup(name.data ? (const char *)name.data : "", name.length);
    const bool is_agent = text_ends(path, "/drd_lines.jar") || text_ends(path, "/drd_watch.jar");
    const bool is_java = text_ends(path, ".class") || (text_ends(path, ".jar") && !is_agent);
    free(map_remove(&r->open, descriptor));
    if (is_java || text_ends(path, ".py") || text_ends(path, ".pyc"))
        map_put(&r->open, descriptor, path);
    else
        free(path);
}

static void read_see(struct reader *r, const char *path, struct trace_bytes data)
{
    uint64_t role = map_text_key(is_installed(path) ? path : text_base_name(path));
    if (text_ends(path, ".pyc")) /* It also holds the path and the time of its source. */
        role = 0;
    if (text_ends(path, ".jar")) {
        /* Runs read different classes of a jar, but its directory has the checksums of all. Its name may hold a
         * version. */
        if (data.length < strlen(ZIP_DIRECTORY) || memcmp(data.data, ZIP_DIRECTORY, strlen(ZIP_DIRECTORY)) != 0)
            return;
        role = text_starts(text_base_name(path), "surefirebooter") ? 0 : map_text_key(".jar"); /* new in each run */
    }
    code_add(r, path, map_key(data.data, data.length), role);
}

static bool is_wanted(const void *context, int32_t call)
{
    const struct reader *r = context;
    const bool uses_file = call == SYS_read || call == SYS_pread64 || call == SYS_close;
    return call == SYS_open || call == SYS_openat || (uses_file && r->open.count);
}

static void event_see(struct reader *r, const struct trace_event *event)
{
    const uint64_t descriptor = (uint64_t)event->argument[0];
    if (event->code == TRACE_START)
        start_see(r, event);
    mapped_later(event, mapped_see, r);
    if (event->code < 0 || !event->complete || event->result < 0)
        return;

    if (event->code == SYS_open || event->code == SYS_openat)
        open_see(r, event->input[event->code == SYS_openat], (uint64_t)event->result);
    else if (event->code == SYS_close)
        free(map_remove(&r->open, descriptor));
    else if (is_wanted(r, event->code) && event->output[1].length && map_get(&r->open, descriptor))
        read_see(r, map_get(&r->open, descriptor), event->output[1]);
}

void loaded_read(struct loaded *l, const struct run *run)
{
    *l = (struct loaded){.is_partial = !store_has(run->store, STORE_STREAMS)};
    struct reader r = {.loaded = l, .store = run->store};
    for (r.process = run->process; r.process < run->process + run->processes; r.process++) {
        struct trace_event event;
        struct stream *stream = stream_open(run->store, r.process->number, NULL);
        int more = -1;
        while (stream && (more = stream_next_wanted(stream, &event, is_wanted, &r, NULL)) == 1)
            event_see(&r, &event);
        l->is_partial |= more < 0;
        stream_close(stream);
        map_free(&r.open);
    }
    l->is_partial |= !l->count;
    map_fini(&r.listed);
}

void loaded_fini(struct loaded *l)
{
    for (size_t i = 0; i < l->count; i++)
        free(l->code[i].path);
    free(l->code);
    map_fini(&l->digests);
    map_free(&l->names);
}
