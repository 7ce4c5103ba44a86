#include "protocol/message_bytes.h"

#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sources/walk.h"
#include "util/alloc.h"

#define TRIED_BYTES 128 /* at each end of a message; its entries are in between */

struct search {
    uint32_t process;
    uint64_t from, until;
    const uint8_t *raw; /* the latest bytes, before any decryption */
    bool is_plain;
    size_t passed;  /* bytes of this event so far */
    uint64_t start; /* the offset of this event's first byte in its connection */
    struct message_bytes *message;
    size_t messages, placed;

    const struct message_bytes *wanted;
    bool (*is_changed)(const void *context, const struct raft_fact *f);
    const void *context;
    size_t found;
};

static bool is_trial;

bool message_bytes_are_flipped(void)
{
    return is_trial;
}

/* Adapters have a state, so each trial is a copy of this process. It returns into the walk. */
static void bytes_try(struct search *s, uint8_t *data, size_t length)
{
    const struct message_bytes *m = s->wanted;
    for (size_t at = MAX(m->begin, s->passed); at < MIN(m->end, s->passed + length); at++) {
        int status = -1;
        const pid_t child = at < m->begin + TRIED_BYTES || at + TRIED_BYTES >= m->end ? fork() : -1;
        if (!child) {
            is_trial = true;
            data[at - s->passed] ^= 1;
            return;
        }
        if (child > 0 && waitpid(child, &status, 0) == child && !status)
            s->found = at;
    }
}

static void bytes_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    (void)end, (void)way, (void)length, (void)at;
    ((struct search *)context)->raw = data;
}

static void content_see(void *context, struct flow_end *end, enum flow_way way, uint64_t offset, const uint8_t *data,
                        size_t length, const struct flow_at *at)
{
    struct search *s = context;
    (void)end, (void)way;
    s->is_plain = data && data == s->raw && at->process == s->process && at->sequence >= s->from;
    s->start = offset - s->passed;
    if (s->is_plain && s->wanted && !is_trial)
        bytes_try(s, (uint8_t *)data, length);
    s->passed += length;
}

static void fact_see(void *context, const struct raft_fact *f)
{
    struct search *s = context;
    if (is_trial && f->message && f->part == s->wanted->part)
        _exit(!s->is_changed(s->context, f));
    if (s->is_plain && f->message && !s->wanted)
        *ARRAY_ADD(s->message, s->messages) = (struct message_bytes){f->sequence, .part = f->part};
}

static void message_see(void *context, struct flow_end *end, enum flow_way way, uint64_t end_offset, size_t length,
                        const char *name, const struct flow_at *at)
{
    struct search *s = context;
    (void)end, (void)way, (void)name, (void)at;
    for (; s->placed < s->messages; s->placed++) {
        s->message[s->placed].begin = MAX(end_offset - length, s->start) - s->start;
        s->message[s->placed].end = MAX(end_offset, s->start) - s->start;
    }
}

static bool event_see(void *context, const struct trace_event *event)
{
    struct search *s = context;
    if (is_trial)
        _exit(1);
    s->passed = 0;
    s->is_plain = false;
    return event->process != s->process || event->sequence < s->until;
}

static void search_run(struct search *s, struct store *store)
{
    const struct walk_listener listener = {s, fact_see, message_see, bytes_see, content_see, .event = event_see};
    struct drd_error ignored = {0};
    protocol_walk_all(store, &listener, &ignored);
    if (is_trial)
        _exit(1);
}

struct message_bytes *message_bytes_list(struct store *s, uint32_t process, uint64_t from, uint64_t until,
                                         size_t *count)
{
    struct search search = {process, from, .until = until};
    search_run(&search, s);
    *count = search.placed;
    return search.message;
}

size_t message_byte_find(struct store *s, uint32_t process, const struct message_bytes *m,
                         bool (*is_changed)(const void *context, const struct raft_fact *f), const void *context)
{
    struct search search = {process, m->event, m->event, .wanted = m, is_changed, context, .found = SIZE_MAX};
    search_run(&search, s);
    return search.found;
}
