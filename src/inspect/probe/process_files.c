#include "probe/process_files.h"

#include <stdlib.h>
#include <unistd.h>

#include "replay/mapped.h"
#include "replay/recorded_file.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

static void file_add(struct process_files *f, const char *path, uint64_t base, const struct build_id *id)
{
    const int fd = recorded_file_find(f->store, path, id);
    f->lacks_file |= fd < 0 && *path == '/';
    if (fd < 0)
        return;
    *ARRAY_ADD(f->fd, f->fds) = fd;
    *ARRAY_ADD(f->file, f->files) = (struct tracer_object){xstrdup(path), xasprintf("/proc/self/fd/%d", fd), base, *id};
}

static void library_add(void *files, const char *path, uint64_t base, const struct build_id *id)
{
    struct process_files *f = files;
    for (size_t i = 0; i < f->files; i++) {
        if (text_is(f->file[i].path, path))
            return;
    }
    if (base && !program_file_is_system(&(struct tracer_object){.path = path}))
        file_add(f, path, base, id);
}

struct program *process_files_open(struct process_files *f, struct store *s, const struct store_process *p,
                                   uint64_t until)
{
    struct stream *stream = p->forked ? NULL : stream_open(s, p->number, NULL);
    struct trace_event event;
    struct manifest m;
    *f = (struct process_files){.store = s};
    if (stream && stream_next(stream, &event, NULL) > 0 && manifest_parse(&m, event.raw.data, event.raw.length, NULL)) {
        if (m.objects)
            file_add(f, m.program, (uint64_t)m.object[0].base, &m.object[0].id);
        manifest_fini(&m);
    }

    struct program *program = f->files ? program_open(f->file, 1) : NULL;
    if (program && !program->go) {
        program_close(program);
        mapped_at_start(&event, library_add, f);
        while (stream_next_wanted(stream, &event, NULL, NULL, NULL) > 0 && event.sequence < until)
            mapped_later(&event, library_add, f);
        program = program_open(f->file, f->files);
    }
    stream_close(stream);
    return program;
}

void process_files_close(struct process_files *f)
{
    for (size_t i = 0; i < f->files; i++) {
        close(f->fd[i]);
        free((char *)f->file[i].path);
        free((char *)f->file[i].file);
    }
    free(f->file);
    free(f->fd);
}

static bool is_serving(const void *context, int32_t call)
{
    (void)context;
    switch (call) {
    case SYS_bind:
    case SYS_accept:
    case SYS_accept4:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
    case SYS_poll:
    case SYS_ppoll:
    case SYS_select:
    case SYS_pselect6: return true;
    default: return false;
    }
}

bool process_is_forked_server(struct store *s, const struct store_process *p, uint64_t until)
{
    struct stream *stream = p->forked ? stream_open(s, p->number, NULL) : NULL;
    struct trace_event event;
    bool serves = false;
    while (stream && !serves && stream_next_wanted(stream, &event, is_serving, NULL, NULL) > 0 &&
           event.sequence < until)
        serves = is_serving(NULL, event.call);
    stream_close(stream);
    return serves;
}
