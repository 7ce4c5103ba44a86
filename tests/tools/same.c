/* Whether runs hold the same records, as trace_repeats compares them, whatever chunks they were cut into.
 *
 *   same [--nodes] A B...    --nodes: but for what drd itself wrote down
 *   same --short A B...      only the records that the gate's short way can write; there must be some
 *
 * Says of each of B where it differs first, at which byte and event. Exit 0: all the same, 1: not, 2: a run cannot be read. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "store/store.h"
#include "trace/reader.h"

struct bytes {
    uint8_t *at;
    uint64_t size;
};

struct recording {
    struct bytes *stream; /* by place in the list of processes */
    struct store_process *process;
    size_t count;
};

static bool stream_load(struct store *s, uint32_t process, struct bytes *b, struct drd_error *e)
{
    int fd = memfd_create("stream", MFD_CLOEXEC);
    bool ok = fd >= 0 && stream_copy(s, process, fd, &b->size, e);
    b->at = ok && b->size ? mmap(NULL, b->size, PROT_READ, MAP_PRIVATE, fd, 0) : NULL;
    if (fd >= 0)
        close(fd);
    return ok;
}

static bool run_load(const char *path, struct recording *r)
{
    struct drd_error e = {0};
    struct store *s = store_open(path, STORE_READ, &e);
    bool ok = s && store_processes_load(s, &r->process, &r->count, &e);
    r->stream = calloc(r->count + 1, sizeof *r->stream);
    for (size_t i = 0; ok && i < r->count; i++)
        ok = stream_load(s, r->process[i].number, &r->stream[i], &e);
    if (!ok)
        fprintf(stderr, "%s: %s\n", path, e.message);
    store_close(s);
    return ok;
}

static void run_free(struct recording *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->stream[i].at)
            munmap(r->stream[i].at, r->stream[i].size);
        store_process_fini(&r->process[i]);
    }
    free(r->stream);
    free(r->process);
}

static bool nodes_only, short_only;

struct cursor {
    const uint8_t *at, *end;
    struct trace_state state;
    bool was_entered; /* The call stalled on a busy machine, and its data is in a TRACE_ENTER. */
};

/* Leaves the cursor and the event as they are if no whole record follows. */
static bool record_next(struct cursor *c, struct trace_event *event)
{
    struct trace_event next;
    const uint8_t *behind = c->at && c->at < c->end ? trace_decode(c->at, c->end, &c->state, &next) : NULL;
    if (behind) {
        c->at = behind;
        *event = next;
    }
    return behind;
}

/* Where two streams of a process part. */
struct parting {
    size_t process;
    uint64_t byte;
    struct trace_event a, b;
};

static bool streams_part(const struct bytes *x, const struct bytes *y, struct parting *p)
{
    struct cursor a = {.at = x->at, .end = x->at + x->size};
    struct cursor b = {.at = y->at, .end = y->at + y->size};
    for (;;) {
        p->byte = (uint64_t)(a.at - x->at);
        const bool has_a = record_next(&a, &p->a);
        const bool has_b = record_next(&b, &p->b);
        if (has_a != has_b || (has_a && !trace_repeats(&p->a, &p->b)))
            return true;
        if (!has_a) /* A killed process may leave a part of a record. */
            return a.end - a.at != b.end - b.at || (a.at < a.end && memcmp(a.at, b.at, (size_t)(a.end - a.at)) != 0);
    }
}

static bool has_short_way(int32_t code)
{
    static const char *const names[] = {"read",   "pread64", "recvfrom",   "write",       "pwrite64",  "writev", "sendto",
                                        "poll",   "mark",    "epoll_wait", "epoll_pwait", "io_submit", "io_getevents"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (!strcmp(trace_code_name(code), names[i]))
            return true;
    return false;
}

static bool short_next(struct cursor *c, struct trace_event *event)
{
    c->was_entered = false;
    while (record_next(c, event)) {
        if (has_short_way(event->code))
            return true;
        if (event->call >= 0)
            c->was_entered = event->code == TRACE_ENTER;
    }
    return false;
}

static size_t short_compared;

static bool short_records_part(const struct bytes *x, const struct bytes *y, struct parting *p)
{
    struct cursor a = {.at = x->at, .end = x->at + x->size};
    struct cursor b = {.at = y->at, .end = y->at + y->size};
    for (;; short_compared++) {
        p->byte = (uint64_t)(a.at - x->at);
        const bool has_a = short_next(&a, &p->a);
        const bool has_b = short_next(&b, &p->b);
        if (!has_a || !has_b)
            return has_a != has_b;
        if (a.was_entered != b.was_entered && p->a.code == p->b.code && p->a.result == p->b.result)
            continue;
        if (p->a.raw.length != p->b.raw.length || memcmp(p->a.raw.data, p->b.raw.data, p->a.raw.length) != 0)
            return true;
    }
}

static uint64_t parting_time(const struct parting *p)
{
    return p->a.time < p->b.time ? p->a.time : p->b.time;
}

static void parting_tell(const char *path, const struct recording *a, const struct recording *b, const struct parting *p)
{
    char mine[256], theirs[256];
    event_name(&a->process[p->process], p->a.sequence, mine, sizeof mine);
    event_name(&b->process[p->process], p->b.sequence, theirs, sizeof theirs);
    printf("%s: differs at byte %llu of %llu and %llu: %s %s\n", path, (unsigned long long)p->byte,
           (unsigned long long)a->stream[p->process].size, (unsigned long long)b->stream[p->process].size, mine, theirs);
}

/* Of the streams that differ the one that does so first; the others follow from it. */
static bool compare(const char *path, const struct recording *a, const struct recording *b)
{
    struct parting first = {0}, p = {0};
    bool same = a->count == b->count, found = false;
    for (size_t i = 0; i < a->count && i < b->count; i++) {
        if (nodes_only && !a->process[i].number && !b->process[i].number)
            continue;
        p.process = i;
        if (!(short_only ? short_records_part : streams_part)(&a->stream[i], &b->stream[i], &p))
            continue;
        if (!found || parting_time(&p) < parting_time(&first))
            first = p;
        found = true;
    }
    if (found)
        parting_tell(path, a, b, &first);
    if (!same)
        printf("%s: %zu processes, not %zu\n", path, b->count, a->count);
    return same && !found;
}

int main(int argc, char **argv)
{
    short_only = argc > 1 && !strcmp(argv[1], "--short");
    if (short_only || (argc > 1 && !strcmp(argv[1], "--nodes"))) {
        nodes_only = true;
        argc--, argv++;
    }
    struct recording a = {0};
    int status = 0;
    if (argc < 3 || !run_load(argv[1], &a))
        return 2;
    for (int i = 2; i < argc && status < 2; i++) {
        struct recording b = {0};
        if (!run_load(argv[i], &b))
            status = 2;
        else if (!compare(argv[i], &a, &b))
            status = 1;
        run_free(&b);
    }
    run_free(&a);
    if (short_only && !status && !short_compared) {
        printf("%s: no record of the short way\n", argv[1]);
        return 1;
    }
    return status;
}
