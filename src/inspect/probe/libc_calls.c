#include "probe/libc_calls.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "store/descriptors.h"
#include "util/alloc.h"
#include "util/text.h"

#define NAMES_MOST 20

static const struct libc_function {
    enum libc_call call;
    bool has_descriptor; /* Its first argument may be a file. */
    const char *name[NAMES_MOST];
} functions[] = {
    {LIBC_STORES, true, {"write", "writev"}},
    {LIBC_SENDS, true, {"send", "sendto", "sendmsg", "sendmmsg"}},
    {LIBC_WAITS, true, {"read", "readv", "recv", "recvfrom", "recvmsg", "recvmmsg"}},
    {LIBC_WAITS,
     false,
     {"accept", "accept4", "epoll_wait", "epoll_pwait", "epoll_pwait2", "poll", "ppoll", "select", "pselect",
      "pthread_cond_wait", "pthread_cond_timedwait", "pthread_cond_clockwait"}},
    {LIBC_LOADS, false, {"pread"}},
    {LIBC_STORES, false, {"pwrite", "pwritev", "fsync", "fdatasync", "msync"}},
    {LIBC_SLEEPS, false, {"clock_nanosleep"}},
    {LIBC_EXITS, false, {"exit"}},
    {LIBC_EXITS, false, {"abort", "__assert_fail"}},
};

static bool changes_descriptors(const void *context, int32_t call)
{
    (void)context;
    return descriptors_wants(call);
}

static void event_take(struct libc_calls *c)
{
    c->has_next = c->stream && stream_next_wanted(c->stream, &c->next, changes_descriptors, NULL, NULL) > 0;
}

void libc_calls_init(struct libc_calls *c, struct program *p, struct store *s, uint32_t process)
{
    *c = (struct libc_calls){.stream = stream_open(s, process, NULL), .descriptors = descriptors_create(NULL)};
    for (const struct libc_function *f = functions; f < functions + sizeof functions / sizeof *functions; f++) {
        for (const char *const *name = f->name; *name; name++)
            symbols_resolve_libc(p, *name, &c->sites);
        while (c->functions < c->sites.count)
            *ARRAY_ADD(c->function, c->functions) = f;
    }
    event_take(c);
}

void libc_calls_fini(struct libc_calls *c)
{
    if (!c->descriptors)
        return;
    sites_fini(&c->sites);
    free(c->function);
    stream_close(c->stream);
    descriptors_destroy(c->descriptors);
    map_fini(&c->ran);
    map_fini(&c->ended);
}

/* A thread that gives way in the call of its hit has written nothing since. That call has at most a time stamp and the
 * record of its entry before the switch. */
static void switch_see(struct libc_calls *c, const struct trace_event *e)
{
    const bool is_in_call = c->previous_event == e->sequence;
    if (!is_in_call)
        map_put(&c->ran, c->previous_thread, c);
    c->previous_thread = (uint32_t)e->field[0];
    c->has_threads = true;
}

void libc_calls_advance(struct libc_calls *c, const struct hit *h)
{
    if (c->has_threads) {
        map_fini(&c->ran);
        map_fini(&c->ended);
    }
    for (; c->has_next && c->next.sequence < h->event; event_take(c)) {
        const struct trace_event *e = &c->next;
        descriptors_see(c->descriptors, e);
        if (e->code == TRACE_SWITCH)
            switch_see(c, e);
        else if (e->code == TRACE_THREAD_EXIT)
            map_put(&c->ended, e->thread, c);
        else if ((e->code == TRACE_TIME || e->code == TRACE_ENTER) && e->sequence == c->previous_event)
            c->previous_event++;
    }
    map_put(&c->ran, h->thread, c);
    c->previous_thread = h->thread;
    c->previous_event = h->event;
}

enum libc_call libc_call_at(const struct libc_calls *c, const struct hit *h)
{
    assert(h->site >= c->sites.site && h->site < c->sites.site + c->functions);
    const struct libc_function *f = c->function[h->site - c->sites.site];
    if (f->call == LIBC_SLEEPS && !c->has_threads)
        return LIBC_WAITS;
    if (!f->has_descriptor)
        return f->call;

    const struct descriptors_user user = {h->process->number, h->thread};
    const int fd = (int)h->machine.stop->registers.value[RDI];
    const struct open_file *file = descriptors_get(c->descriptors, user, fd);
    if (f->call == LIBC_WAITS)
        return file && file->kind == OPEN_FILE ? LIBC_LOADS : LIBC_WAITS;
    if (!file || file->kind == OPEN_UNSEEN)
        return f->call;
    if (file->kind != OPEN_SOCKET)
        return LIBC_STORES;
    const bool may_be_syslog = file->family == AF_UNIX && file->is_datagram;
    return may_be_syslog ? LIBC_STORES : LIBC_SENDS;
}

bool libc_call_is_exit(const struct libc_calls *c, const struct hit *h)
{
    return text_is(c->function[h->site - c->sites.site]->name[0], "exit");
}

bool libc_call_is_receive(const struct libc_calls *c, const struct hit *h)
{
    return libc_call_at(c, h) == LIBC_WAITS && c->function[h->site - c->sites.site]->has_descriptor;
}
