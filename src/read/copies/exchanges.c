#include "copies/exchanges.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define BODY_COLUMNS 40
#define HTTP_VERSION "HTTP/1."
#define HTTP_STATUS_AT (sizeof "HTTP/1.1 " - 1)
#define HTTP_STATUS_DIGITS 3
#define HTTP2_FRAME_HEAD 9
#define HTTP2_FIRST_CONTROL 2 /* The types before it are DATA and HEADERS. */
#define HTTP2_LAST_CONTROL 8

struct exchange_reader {
    const struct store_process *process;
    size_t processes;
    exchange_observer see;
    void *context;
    struct map open; /* struct exchange, by the id of its connection */
};

static bool is_http(const uint8_t *data, size_t length)
{
    return length >= HTTP_STATUS_AT + HTTP_STATUS_DIGITS && !memcmp(data, HTTP_VERSION, strlen(HTTP_VERSION));
}

/* Both sides of HTTP/2 send settings, pings and window updates at any time. */
static bool is_http2_control(const uint8_t *data, size_t length)
{
    size_t at = 0;
    while (at + HTTP2_FRAME_HEAD <= length && data[at + 3] >= HTTP2_FIRST_CONTROL && data[at + 3] <= HTTP2_LAST_CONTROL)
        at += HTTP2_FRAME_HEAD + ((size_t)data[at] << 16 | (size_t)data[at + 1] << 8 | data[at + 2]);
    return at == length;
}

static bool is_interim_answer(const uint8_t *data, size_t length)
{
    return is_http(data, length) && data[HTTP_STATUS_AT] == '1';
}

static void part_extend(struct exchange_part *part, const uint8_t *data, size_t length, const struct flow_at *at)
{
    const size_t taken = MIN(length, sizeof part->data - part->length);
    memcpy(part->data + part->length, data, taken);
    part->length += taken;
    part->is_cut |= taken < length;
    part->first = part->first.process ? part->first : *at;
    part->last = *at;
}

static void exchange_finish(const struct exchange_reader *r, struct exchange *x)
{
    if (x->answer.first.process)
        r->see(r->context, x);
    *x = (struct exchange){.node = x->node};
}

/* NULL: this is not a node's end of a client's connection. */
static struct exchange *exchange_open(struct exchange_reader *r, const struct flow_end *end, uint32_t process)
{
    const struct flow_end *other = end->connection->end[FLOW_CONNECTED];
    const struct store_process *node = store_process_find(r->process, r->processes, process);
    const struct store_process *peer =
        other ? store_process_find(r->process, r->processes, other->opened.process) : NULL;
    if (!node || !peer || store_process_is_helper(node) || !store_process_is_helper(peer))
        return NULL;

    struct exchange *x = xcalloc(1, sizeof *x);
    x->node = node->node;
    map_put(&r->open, end->connection->id, x);
    return x;
}

static void bytes_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    struct exchange_reader *r = context;
    if (!data || !end->connection || end->side != FLOW_ACCEPTED || is_http2_control(data, length))
        return;
    struct exchange *x = map_get(&r->open, end->connection->id) ?: exchange_open(r, end, at->process);
    if (!x)
        return;

    if (way == FLOW_RECEIVED && x->answer.first.process)
        exchange_finish(r, x);
    if (way == FLOW_RECEIVED)
        part_extend(&x->request, data, length, at);
    else if (x->request.length && !is_interim_answer(data, length))
        part_extend(&x->answer, data, length, at);
}

static void connection_end(void *context, struct flow_connection *c)
{
    struct exchange_reader *r = context;
    struct exchange *x = map_get(&r->open, c->id);
    if (!x)
        return;
    exchange_finish(r, x);
    map_remove(&r->open, c->id);
    free(x);
}

void exchanges_read(struct store *s, const struct store_process *process, size_t processes, uint64_t until,
                    exchange_observer see, void *context)
{
    struct exchange_reader r = {process, processes, see, .context = context};
    const struct flow_handler handler = {&r, .bytes = bytes_see, .freed = connection_end};
    struct drd_error ignored = {0};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(s, &ignored);
    struct trace_event event;
    while (timeline && timeline_next(timeline, &event, &ignored) > 0 && event.time <= until)
        flow_event(flow, &event);
    timeline_close(timeline);
    flow_destroy(flow);

    for (size_t i = 0; i < r.open.capacity; i++) {
        if (r.open.slot[i].value)
            exchange_finish(&r, r.open.slot[i].value);
    }
    map_free(&r.open);
}

bool exchange_has_word(const struct exchange_part *part, const char *word)
{
    const size_t length = strlen(word);
    const uint8_t *end = part->data + part->length;
    for (const uint8_t *at = part->data; length && (at = memmem(at, (size_t)(end - at), word, length)); at++) {
        if ((at == part->data || !isalnum(at[-1])) && (at + length == end || !isalnum(at[length])))
            return true;
    }
    return false;
}

void exchange_answer_words(const struct exchange *x, bool needs_body, char out[EXCHANGE_WORDS])
{
    const uint8_t *text = x->answer.data;
    const uint8_t *end = text + x->answer.length;
    int used = 0;
    *out = '\0';
    if (is_http(text, x->answer.length)) {
        const uint8_t *blank_line = memmem(text, x->answer.length, "\r\n\r\n", strlen("\r\n\r\n"));
        used = snprintf(out, EXCHANGE_WORDS, "%.*s", HTTP_STATUS_DIGITS, text + HTTP_STATUS_AT);
        text = blank_line ? blank_line + strlen("\r\n\r\n") : end;
    }

    while (end > text && isspace(end[-1]))
        end--;
    for (const uint8_t *at = text; at < end; at++) {
        if (iscntrl(*at) && !isspace(*at))
            return;
    }
    if (text == end && !needs_body)
        return;
    const char *quote = memchr(text, '"', (size_t)(end - text)) ? "" : "\"";
    char *visible = text_visible((const char *)text, (size_t)(end - text), BODY_COLUMNS);
    snprintf(out + used, EXCHANGE_WORDS - (size_t)used, "%s%s%s%s", used ? " " : "", quote, visible, quote);
    free(visible);
}
