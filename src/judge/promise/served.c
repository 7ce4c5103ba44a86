#include "promise/served.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "moment/observed.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define HTTP2_FRAME_HEAD 9
#define HTTP2_FIRST_CONTROL 2 /* The types before it are DATA and HEADERS. */
#define HTTP2_LAST_CONTROL 8

struct served_reader {
    const struct run *run;
    served_observer see;
    void *context;
    struct exchanges exchanges;
};

/* Both sides of HTTP/2 send settings, pings and window updates at any time. */
static bool is_http2_control(const uint8_t *data, size_t length)
{
    size_t at = 0;
    while (at + HTTP2_FRAME_HEAD <= length && data[at + 3] >= HTTP2_FIRST_CONTROL && data[at + 3] <= HTTP2_LAST_CONTROL)
        at += HTTP2_FRAME_HEAD + ((size_t)data[at] << 16 | (size_t)data[at + 1] << 8 | data[at + 2]);
    return at == length;
}

static void open_see(void *context, struct flow_connection *c, struct flow_end *end)
{
    (void)c;
    exchanges_see_open(&((struct served_reader *)context)->exchanges, end);
}

static void bytes_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    if (data && end->connection && end->side == FLOW_ACCEPTED && !is_http2_control(data, length))
        exchanges_see_bytes(&((struct served_reader *)context)->exchanges, end, way, data, length, at);
}

static void free_see(void *context, struct flow_connection *c)
{
    exchanges_see_free(&((struct served_reader *)context)->exchanges, c);
}

static void exchange_see(void *context, const struct exchange *x)
{
    const struct served_reader *r = context;
    if (x->end != EXCHANGE_ANSWERED || !x->request.length || !x->client)
        return;
    const struct store_process *server = store_process_find(r->run->process, r->run->processes, x->answered.process);
    const struct store_process *client = store_process_find(r->run->process, r->run->processes, x->client);
    if (server && client && !store_process_is_helper(server) && store_process_is_helper(client))
        r->see(r->context, &(struct served){server->node, *x});
}

void served_read(const struct run *run, uint64_t until, served_observer see, void *context)
{
    struct served_reader r = {run, see, .context = context};
    struct exchange_listener listener = {exchange_see, .context = &r};
    r.exchanges.listener = &listener;

    const struct flow_handler handler = {&r, .opened = open_see, .bytes = bytes_see, .freed = free_see};
    struct drd_error ignored = {0};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(run->store, &ignored);
    struct trace_event event;
    while (timeline && timeline_next(timeline, &event, &ignored) > 0 && event.time <= until)
        flow_event(flow, &event);
    exchanges_see_event(&r.exchanges, &(struct flow_at){.time = until});
    timeline_close(timeline);
    flow_destroy(flow);
    exchanges_fini(&r.exchanges);
}

/* With the zero byte that follows it. */
static struct buffer head_duplicate(const struct buffer *head)
{
    return (struct buffer){xmemdup(head->data, head->length + 1), head->length, head->length + 1};
}

void served_keep(struct served *kept, const struct served *x)
{
    served_fini(kept);
    *kept = *x;
    kept->exchange.request = head_duplicate(&x->exchange.request);
    kept->exchange.answer = head_duplicate(&x->exchange.answer);
}

void served_fini(struct served *kept)
{
    free(kept->exchange.request.data);
    free(kept->exchange.answer.data);
    *kept = (struct served){0};
}

bool served_has_word(const struct served *x, const char *word)
{
    const size_t length = strlen(word);
    const uint8_t *start = x->exchange.request.data;
    if (!length || !start)
        return false;

    const uint8_t *end = start + x->exchange.request.length;
    for (const uint8_t *at = start; (at = memmem(at, (size_t)(end - at), word, length)); at++) {
        if ((at == start || !isalnum(at[-1])) && !isalnum(at[length]))
            return true;
    }
    return false;
}

void served_answer_words(const struct served *x, char out[SERVED_WORDS])
{
    const char *answer = (const char *)x->exchange.answer.data;
    char text[SERVED_WORDS - 2] = "", words[SERVED_WORDS - 2] = "";
    if (answer) {
        observed_text(answer, x->exchange.answer.length, true, text, sizeof text);
        observed_answer_words(answer, x->exchange.answer.length, words, sizeof words);
    }
    const bool has_status = *text && text_starts(answer, "HTTP/") && !strncmp(strchrnul(answer, ' ') + 1, text, 3);
    const char *quote = !*text || has_status || strchr(text, '"') ? "" : "\"";
    snprintf(out, SERVED_WORDS, "%s%s%s", quote, words, quote);
}
