#include "source/compiled.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "program/source_files.h"
#include "replay/manifest.h"
#include "replay/recorded_file.h"
#include "store/commit.h"
#include "trace/record.h"

void compiled_object_visit(struct store *s, const char *path, const struct build_id *id, compiled_visit *visit,
                           void *context)
{
    char copy[32];
    char symbols[PATH_MAX];
    const int fd = commit_may_build(path) ? recorded_file_find(s, path, id) : -1;
    if (fd < 0)
        return;
    snprintf(copy, sizeof copy, "/proc/self/fd/%d", fd);
    source_files_visit(build_id_debug_file_of(path, copy, id, symbols, sizeof symbols) ? symbols : copy, visit,
                       context);
    close(fd);
}

void compiled_process_visit(struct store *s, uint32_t process, compiled_visit *visit, void *context)
{
    struct trace_event event;
    struct manifest m = {0};
    struct stream *st = stream_open(s, process, NULL);
    const bool has_start = st && stream_next(st, &event, NULL) > 0 && event.code == TRACE_START;
    const bool is_read = has_start && manifest_parse(&m, event.raw.data, event.raw.length, NULL);
    for (size_t i = 0; is_read && i < m.objects; i++)
        compiled_object_visit(s, *m.object[i].path ? m.object[i].path : m.program, &m.object[i].id, visit, context);
    manifest_fini(&m);
    stream_close(st);
}
