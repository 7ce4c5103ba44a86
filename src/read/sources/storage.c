#include "sources/storage.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "flow/flow.h"
#include "flow/flow_lookup.h"
#include "trace/numbers.h"
#include "util/map.h"
#include "store/redact.h"
#include "util/alloc.h"

#define STORED_LINKS "storage_links" /* run fact: "WRITER>READER" pairs, separated by blanks */
#define WRITERS_KEPT 4               /* A tool may edit a file between two lives of its node. */

struct stored_file {
    char *path;
    uint32_t writer[WRITERS_KEPT]; /* the latest first; 0 if unused */
    uint32_t syncer;               /* the latest; 0: none */
    uint32_t editor;               /* has changed it last, and did not create it; 0: none */
};

struct storage_pass {
    struct storage_links *links;
    const struct store_process *process;
    size_t processes;
    struct map files; /* by path */
};

static void file_free(struct stored_file *file)
{
    if (file)
        free(file->path);
    free(file);
}

static void file_own(struct storage_pass *pass, const char *path, uint32_t process)
{
    struct stored_file *file = map_get(&pass->files, map_text_key(path));
    if (!file) {
        file = xcalloc(1, sizeof *file);
        file->path = xstrdup(path);
        map_put(&pass->files, map_text_key(path), file);
    }
    if (file->writer[0] == process)
        return;
    memmove(&file->writer[1], &file->writer[0], (WRITERS_KEPT - 1) * sizeof *file->writer);
    file->writer[0] = process;
}

static bool may_be_one_node(const struct store_process *writer, const struct store_process *reader)
{
    if (!store_process_is_helper(writer) || !store_process_is_helper(reader))
        return !strcmp(writer->node, reader->node);
    return writer->end && writer->end <= reader->start;
}

static bool is_new_link(const struct storage_pass *pass, const struct storage_link *known, size_t count,
                        struct storage_link link)
{
    const struct store_process *from = store_process_find(pass->process, pass->processes, link.writer);
    const struct store_process *to = store_process_find(pass->process, pass->processes, link.reader);
    bool are_named = from && to && from->node && to->node;
    if (link.writer == link.reader || !are_named || !may_be_one_node(from, to))
        return false;

    for (size_t i = count; i-- > 0;) {
        if (known[i].writer == link.writer && known[i].reader == link.reader)
            return false;
    }
    return true;
}

static void heir_see(struct storage_pass *pass, const char *path, uint32_t process)
{
    struct storage_links *links = pass->links;
    const struct stored_file *file = map_get(&pass->files, map_text_key(path));
    const struct storage_link link = {file ? file->syncer : 0, process};
    if (link.writer && is_new_link(pass, links->heir, links->heirs, link))
        *ARRAY_ADD(links->heir, links->heirs) = link;
}

/* An open file keeps its old path if its directory is renamed, as etcd's wal.tmp is. So only the first write counts.
 * Otherwise the next file with that path would inherit the writer. */
static void open_file_own(struct storage_pass *pass, struct flow_file *file, uint32_t process)
{
    if ((uintptr_t)file->user == process)
        return;
    file->user = (void *)(uintptr_t)process;
    heir_see(pass, file->path, process);
    file_own(pass, file->path, process);
}

static void edit_see(struct storage_pass *pass, const char *path, uint32_t process)
{
    struct stored_file *file = map_get(&pass->files, map_text_key(path));
    if (file && (file->writer[0] != process || file->writer[1]))
        file->editor = process;
}

static void edit_link(struct storage_links *links, struct storage_link link)
{
    const struct storage_link *last = links->edits ? &links->edit[links->edits - 1] : NULL;
    const bool is_repeated = last && last->writer == link.writer && last->reader == link.reader;
    if (link.writer && link.writer != link.reader && !is_repeated)
        *ARRAY_ADD(links->edit, links->edits) = link;
}

static void on_written(void *context, const struct flow_write *write)
{
    if (!write->file->named)
        return;
    open_file_own(context, write->file, write->done.process);
    edit_see(context, write->file->path, write->done.process);
}

static void on_read(void *context, const struct flow_read *read)
{
    struct storage_pass *pass = context;
    if (!read->file->named)
        return;

    const struct stored_file *file = map_get(&pass->files, map_text_key(read->file->path));
    for (size_t i = 0; file && i < WRITERS_KEPT && file->writer[i]; i++) {
        const struct storage_link link = {file->writer[i], read->at.process};
        if (is_new_link(pass, pass->links->link, pass->links->count, link))
            *ARRAY_ADD(pass->links->link, pass->links->count) = link;
    }
    heir_see(pass, read->file->path, read->at.process);
    edit_link(pass->links, (struct storage_link){file ? file->editor : 0, read->at.process});
    if (!read->read_only) /* Writes through a shared mapping show in no system call. */
        open_file_own(pass, read->file, read->at.process);
}

static void on_synced(void *context, struct flow_file *synced, uint64_t number, const struct flow_at *at)
{
    struct storage_pass *pass = context;
    struct stored_file *file = synced->named ? map_get(&pass->files, map_text_key(synced->path)) : NULL;
    (void)number;
    if (file && file->writer[0] == at->process)
        file->syncer = at->process;
}

static void on_removed(void *context, const char *path, const struct flow_at *at)
{
    struct storage_pass *pass = context;
    (void)at;
    file_free(map_remove(&pass->files, map_text_key(path)));
}

static void on_resized(void *context, struct flow_file *file, uint64_t size, const struct flow_at *at)
{
    if (!file->named)
        return;
    if (size) {
        edit_see(context, file->path, at->process);
        return;
    }
    file->user = NULL;
    on_removed(context, file->path, at);
}

static void file_move(struct storage_pass *pass, struct stored_file *file, size_t old_prefix, const char *new_prefix)
{
    size_t size = strlen(new_prefix) + strlen(file->path + old_prefix) + 1;
    char *path = xmalloc(size);
    snprintf(path, size, "%s%s", new_prefix, file->path + old_prefix);

    map_remove(&pass->files, map_text_key(file->path));
    file_free(map_remove(&pass->files, map_text_key(path)));
    free(file->path);
    file->path = path;
    map_put(&pass->files, map_text_key(path), file);
}

static void on_renamed(void *context, const char *from, const char *to, const struct flow_at *at)
{
    struct storage_pass *pass = context;
    size_t length = strlen(from);
    on_removed(pass, to, at);
    struct stored_file *file = map_get(&pass->files, map_text_key(from));
    if (file) {
        file_move(pass, file, length, to);
        return;
    }

    /* `from` may be a directory. Moving a file changes the map, so collect the paths first. */
    uint64_t *inside = NULL;
    size_t count = 0;
    for (size_t i = 0; i < pass->files.capacity; i++) {
        file = pass->files.slot[i].value;
        if (file && !strncmp(file->path, from, length) && file->path[length] == '/')
            *ARRAY_ADD(inside, count) = pass->files.slot[i].key;
    }
    for (size_t i = 0; i < count; i++) {
        file = map_get(&pass->files, inside[i]);
        if (file)
            file_move(pass, file, length, to);
    }
    free(inside);
}

/* The flow reports only the truncation of an open file. */
static void truncation_see(struct storage_pass *pass, struct flow *flow, const struct trace_event *event)
{
    char *path = event->result ? NULL : flow_lookup_path(flow, event->process, AT_FDCWD, event->input[0]);
    if (path)
        edit_see(pass, path, event->process);
    free(path);
}

static bool streams_read(struct storage_pass *pass, struct store *run, struct drd_error *e)
{
    const struct flow_handler handler = {.context = pass,
                                         .written = on_written,
                                         .read = on_read,
                                         .synced = on_synced,
                                         .resized = on_resized,
                                         .renamed = on_renamed,
                                         .removed = on_removed};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(run, e);
    struct trace_event event;
    int more = timeline ? 1 : -1;
    while (more > 0 && (more = timeline_next(timeline, &event, e)) > 0) {
        if (flow_wants(event.code))
            flow_event(flow, &event);
        if (event.code == SYS_truncate)
            truncation_see(pass, flow, &event);
    }
    timeline_close(timeline);
    flow_destroy(flow);
    return more == 0;
}

static void stored_read(struct storage_links *links, struct store *run)
{
    char *text = store_fact_text(run, STORED_LINKS);
    links->is_known = store_fact(run, STORED_LINKS, NULL, 0);
    for (char *at = text; *at;) {
        struct storage_link link = {.writer = (uint32_t)strtoul(at, &at, 10)};
        if (*at != '>')
            break;
        link.reader = (uint32_t)strtoul(at + 1, &at, 10);
        *ARRAY_ADD(links->link, links->count) = link;
    }
    free(text);
}

bool storage_links_read(struct storage_links *links, struct store *run, struct drd_error *e)
{
    *links = (struct storage_links){0};
    if (!store_has(run, STORE_STREAMS)) {
        stored_read(links, run);
        return true;
    }

    struct storage_pass pass = {.links = links};
    if (!store_processes(run, &pass.process, &pass.processes, e))
        return false;
    links->is_known = streams_read(&pass, run, e);

    for (size_t i = 0; i < pass.files.capacity; i++)
        file_free(pass.files.slot[i].value);
    map_fini(&pass.files);
    if (!links->is_known)
        storage_links_fini(links);
    return links->is_known;
}

bool storage_links_copy(struct store *run, struct store *redacted, struct drd_error *e)
{
    struct storage_links links;
    if (!storage_links_read(&links, run, e))
        return false;

    const size_t size = links.count * sizeof "4294967295>4294967295" + 1;
    char *text = xcalloc(1, size);
    for (size_t i = 0, used = 0; i < links.count; i++)
        used += (size_t)snprintf(text + used, size - used, "%" PRIu32 ">%" PRIu32 " ", links.link[i].writer,
                                 links.link[i].reader);
    bool is_stored = store_fact_set(redacted, STORED_LINKS, text, e);
    free(text);
    storage_links_fini(&links);
    return is_stored;
}

void storage_links_fini(struct storage_links *links)
{
    free(links->link);
    free(links->heir);
    free(links->edit);
    *links = (struct storage_links){0};
}
