#include "failure/internal.h"

#include "failure/go_source.h"
#include "replay/java_dump.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define DESCRIPTORS 256 /* copies of the outputs are known below that */

const char *const failure_kind_names[FAILURE_KINDS] = {
    [FAILURE_NONE] = "none",           [FAILURE_ASSERTION] = "assertion",
    [FAILURE_PANIC] = "panic",         [FAILURE_EXCEPTION] = "exception",
    [FAILURE_SANITIZER] = "sanitizer", [FAILURE_ABORT] = "abort",
    [FAILURE_RUNNER] = "runner",       [FAILURE_LOG] = "log",
    [FAILURE_LAST_LINE] = "last line",
};

/* What stands behind a process's descriptors: its standard output or error (1, 2, and what was copied from them), or
 * nothing at all. Nobody saw what went to /dev/null or into a network socket. */
enum { NOWHERE = 3 };
struct outputs {
    unsigned char of[DESCRIPTORS];
};

static int output_of(const struct outputs *o, int64_t descriptor)
{
    return descriptor >= 0 && descriptor < DESCRIPTORS ? o->of[descriptor] : 0;
}

static bool is_path(struct trace_bytes path, const char *name)
{
    const size_t length = strlen(name);
    return path.data && path.length >= length && !memcmp(path.data, name, length) &&
           (path.length == length || !path.data[length]);
}

/* What an opened file is: runners are told to write a report to /dev/stdout. */
static int output_opened(const struct outputs *o, struct trace_bytes path, int64_t to)
{
    static const struct {
        const char *path;
        int descriptor;
    } known[] = {{"/dev/stdout", 1}, {"/dev/stderr", 2},     {"/dev/fd/1", 1},
                 {"/dev/fd/2", 2},   {"/proc/self/fd/1", 1}, {"/proc/self/fd/2", 2}};
    if (is_path(path, "/dev/null"))
        return NOWHERE;
    if (to == 1 || to == 2)
        return (int)to;
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (is_path(path, known[i].path))
            return output_of(o, known[i].descriptor);
    }
    return 0;
}

static bool opens_socket(int32_t call)
{
    return call == SYS_socket || call == SYS_accept || call == SYS_accept4;
}

static void see_descriptors(struct outputs *o, const struct trace_event *event)
{
    const int64_t to = event->result, from = event->argument[0];
    bool is_copy = event->call == SYS_dup || event->call == SYS_dup2 || event->call == SYS_dup3;
    is_copy |= event->call == SYS_fcntl && (event->argument[1] == F_DUPFD || event->argument[1] == F_DUPFD_CLOEXEC);
    if (is_copy && to >= 0 && to < DESCRIPTORS) {
        int output = output_of(o, from);
        bool is_file = !output && (to == 1 || to == 2); /* redirected: it is still what it says */
        o->of[to] = (unsigned char)(is_file ? to : output);
    }
    if ((event->call == SYS_open || event->call == SYS_openat) && to >= 0 && to < DESCRIPTORS)
        o->of[to] = (unsigned char)output_opened(o, event->input[event->call == SYS_openat], to);
    if (opens_socket(event->call) && to >= 0 && to < DESCRIPTORS) {
        /* Its number may have been a copy of an output before an exec. A Unix socket may lead to a log daemon. */
        const bool is_local = event->call == SYS_socket && event->argument[0] == AF_UNIX;
        o->of[to] = is_local ? 0 : NOWHERE;
    }
    if (event->call == SYS_close && from > 2 && from < DESCRIPTORS)
        o->of[from] = 0;
}

static size_t index_of(const struct endings *n, uint32_t number)
{
    size_t i = 0;
    while (i < n->count && n->process[i].number != number)
        i++;
    return i;
}

static size_t child_by_pid(const struct endings *n, size_t parent, int64_t pid)
{
    size_t i = parent + 1;
    while (i < n->count && (n->process[i].pid != pid || n->process[i].parent != n->process[parent].number))
        i++;
    return i;
}

static void give(const struct endings *n, struct outputs *all, size_t child, const struct outputs *outputs)
{
    if (child < n->count)
        all[child] = *outputs;
}

static bool writes(const struct trace_event *event)
{
    return event->call == SYS_write || event->call == SYS_writev;
}

/* What endings_see looks at. */
static bool is_of_endings(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_wait4 || call == SYS_waitid || call == SYS_kill || call == SYS_rt_sigqueueinfo ||
           call == SYS_tgkill || call == SYS_pidfd_send_signal;
}

/* That, what see_descriptors and go_source_see look at, and output. Most of a server's calls are none of these. */
static bool is_of_interest(const void *go, int32_t call)
{
    switch (call) {
    case SYS_write:
    case SYS_writev:
    case SYS_dup:
    case SYS_dup2:
    case SYS_dup3:
    case SYS_fcntl:
    case SYS_open:
    case SYS_openat:
    case SYS_close:
    case SYS_lseek: return true;
    case SYS_read: return go_source_is_open(go);
    default: return opens_socket(call) || is_of_endings(NULL, call);
    }
}

/* `all`: of each process, as it begins with them. */
static bool read_process(struct store *s, struct endings *n, size_t which, struct outputs *all, struct said *w,
                         struct go_source *go, struct drd_error *e)
{
    struct trace_event event;
    struct outputs outputs = all[which], before = outputs;
    struct java_dumpers dumpers = {0};
    int more = 0;
    struct stream *st = stream_open(s, n->process[which].number, e);
    while (st && (more = stream_next_wanted(st, &event, is_of_interest, go, e)) == 1) {
        endings_see(n, which, &event);
        see_descriptors(&outputs, &event);
        go_source_see(go, &event);
        if (event.code == TRACE_VFORK_BEGIN) { /* up to its exec the child does what stands in this stream */
            before = outputs;
        } else if (event.code == TRACE_VFORK_END) {
            give(n, all, child_by_pid(n, which, event.field[0]), &outputs);
            outputs = before;
        } else if (event.code == TRACE_FORK) {
            give(n, all, index_of(n, (uint32_t)event.field[0]), &outputs);
        }
        int output = writes(&event) ? output_of(&outputs, event.argument[0]) : 0;
        if (!output || output == NOWHERE || !event.input[1].data || java_dump_has(&dumpers, &event))
            continue;
        const struct said_source from = {
            go, n->process[which].number, output, event.sequence, event.time, n->process, n->count};
        bool is_part = event.complete && event.result >= 0 && (uint64_t)event.result < event.input[1].length;
        if (!event.complete || event.result >= 0)
            said_feed(w, &from, event.input[1].data, is_part ? (size_t)event.result : event.input[1].length);
    }
    stream_close(st);
    go_source_end(go);
    said_end(w);
    for (size_t i = which + 1; i < n->count; i++) { /* the program that it became */
        if (n->process[i].same_pid && n->process[i].parent == n->process[which].number)
            all[i] = outputs;
    }
    return st && more == 0;
}

static bool read_endings(struct store *s, struct endings *n, size_t which, struct drd_error *e)
{
    struct trace_event event;
    int more = 0;
    struct stream *st = stream_open(s, n->process[which].number, e);
    while (st && (more = stream_next_wanted(st, &event, is_of_endings, NULL, e)) == 1)
        endings_see(n, which, &event);
    stream_close(st);
    return st && more == 0;
}

#define GO_CALLS_FACT "go_calls"

static void go_calls_load(struct go_source *go, struct store *s)
{
    go_source_set_time(go, store_fact_time(s, "started"));
    if (!store_fact(s, GO_CALLS_FACT, NULL, 0))
        return;
    char *saved = store_fact_text(s, GO_CALLS_FACT);
    go_source_load(go, saved);
    free(saved);
}

static bool read_all(struct failure *f, struct store *s, struct endings *n, struct said *w, struct drd_error *e)
{
    struct outputs *all = calloc(n->count + 1, sizeof *all);
    struct go_source *go = go_source_create();
    bool good = (all && go) || error_set(e, DRD_EXIT_FATAL, "out of memory");
    if (good)
        go_calls_load(go, s);
    for (size_t i = 0; good && i < n->count; i++)
        all[i] = (struct outputs){.of = {0, 1, 2}};
    for (size_t i = 0; good && i < n->count; i++)
        good = n->process[i].number ? read_process(s, n, i, all, w, go, e) : read_endings(s, n, i, e);
    f->go_calls = good ? go_source_save(go) : NULL;
    go_source_destroy(go);
    free(all);
    if (!good)
        return false;
    endings_tell(n, s, f);
    details_choose(f, w, n);
    return true;
}

static bool read_items(struct failure *f, struct store *s, struct endings *n, int harmless_signal, struct drd_error *e)
{
    struct said *w = said_create();
    if (w)
        w->harmless_signal = harmless_signal;
    f->item = malloc(FAILURE_ITEMS * sizeof *f->item); /* each is written when it is added */
    bool good = w && f->item ? read_all(f, s, n, w, e) : error_set(e, DRD_EXIT_FATAL, "out of memory");
    said_destroy(w);
    return good;
}

/* Finds the words that name the failure, too. Who sent a signal is known only after all processes have been read. */
static bool read_said(struct failure *f, struct store *s, struct endings *n, struct drd_error *e)
{
    if (!read_items(f, s, n, 0, e))
        return false;
    const int signal = f->items && !*f->item[0].test ? kill_notice_signal(f->item[0].message) : 0;
    if (!signal || !kill_notice_is_harmless(f, n, signal))
        return true;

    struct failure_item *notice = xmemdup(&f->item[0], sizeof *notice);
    failure_fini(f);
    f->kill_notice = notice;
    return read_items(f, s, n, signal, e);
}

/* Nobody asks for the words of a run that passed and where no process crashed. */
static bool read_run(struct failure *f, struct store *s, struct endings *n, struct drd_error *e)
{
    const bool is_calm = endings_are_calm(n, s);
    endings_tell(n, s, f);
    if (is_calm)
        return true;
    if (!f->failed) {
        for (size_t i = 0; i < n->count; i++)
            if (!read_endings(s, n, i, e))
                return false;
        endings_tell(n, s, f);
        if (!f->crash.process)
            return true;
    }
    return read_said(f, s, n, e);
}

bool failure_read(struct failure *f, struct store *s, const struct store_process *process, size_t count,
                  struct drd_error *e)
{
    struct endings n;
    *f = (struct failure){0};
    bool good = endings_init(&n, process, count) || error_set(e, DRD_EXIT_FATAL, "out of memory");
    good = good && read_run(f, s, &n, e);
    f->endings = (struct failure_endings){n.status, n.sent};
    if (!good)
        failure_fini(f);
    return good;
}

bool failure_pin(struct store *s, const struct store_process *process, size_t count, struct drd_error *e)
{
    struct failure f;
    if (!failure_read(&f, s, process, count, e))
        return false;
    bool is_stored = !f.go_calls || store_fact_set(s, GO_CALLS_FACT, f.go_calls, e);
    failure_fini(&f);
    return is_stored;
}

bool failure_is_go_test(const struct store_process *p)
{
    const char *extension = p->exe ? strrchr(p->exe, '.') : NULL;
    return extension && !strcmp(extension, ".test");
}

void failure_fini(struct failure *f)
{
    free(f->go_calls);
    free(f->item);
    free(f->kill_notice);
    free(f->race);
    free(f->leak);
    free(f->panic);
    free(f->endings.status);
    free(f->endings.sent);
    *f = (struct failure){0};
}
