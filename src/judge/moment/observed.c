#include "moment/observed.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <xxhash.h>

#include "formats/fields.h"
#include "formats/http.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define REQUESTS_MOST 20000

/* ---- words ---- */

static bool is_http(const char *text)
{
    return !strncmp(text, "HTTP/", 5) || strstr(text, " HTTP/1.");
}

/* One line with single blanks, "..." where it is cut. */
static void put_line(const char *text, size_t length, char *out, size_t size)
{
    size_t used = strlen(out);
    for (size_t i = 0; i < length && used + 4 < size; i++) {
        bool is_space = isspace((unsigned char)text[i]);
        if (!is_space || (used && out[used - 1] != ' '))
            out[used++] = is_space ? ' ' : text[i];
        if (used + 4 >= size && i + 1 < length)
            used += (size_t)snprintf(out + used, size - used, "...");
    }
    while (used && out[used - 1] == ' ')
        used--;
    out[used] = '\0';
}

/* Only the first OBSERVED_HEARD bytes of a message are kept, so its last character may be cut. */
static bool is_text(const char *text, size_t length)
{
    return plain_prefix_length(text, length) + (length == OBSERVED_HEARD ? 3 : 0) >= length;
}

/* Without `is_shown`, only text is put. */
static void put_content(const char *text, size_t length, bool is_shown, char *out, size_t size)
{
    const size_t used = strlen(out);
    if (used + sizeof "..." > size || (is_shown && fields_text(text, length, '"', out + used, size - used)))
        return;
    if (is_text(text, length))
        put_line(text, length, out, size);
    else if (is_shown)
        snprintf(out + used, size - used, "%zu%s byte%s", length, length == OBSERVED_HEARD ? " or more" : "",
                 text_plural(length));
}

/* A chunked body starts with the size of its first chunk, which is not part of the content. */
static void put_body(const char *head, size_t length, bool is_shown, char *out, size_t size)
{
    const size_t head_length = http_head_length(head, strnlen(head, length));
    if (!head_length)
        return;
    const char *body = head + head_length;
    const size_t rest = length - head_length;
    const struct http_chunk_line chunk = http_chunk_line_read(body, rest);
    if (chunk.length && http_is_chunked(head, head_length))
        put_content(body + chunk.length, MIN(rest - chunk.length, chunk.size), is_shown, out, size);
    else
        put_content(body, rest, is_shown, out, size);
}

static void put_message(const char *text, size_t length, bool is_answer, bool is_shown, char *out, size_t size)
{
    *out = '\0';
    if (is_http(text) && is_answer) {
        const char *status = strchr(text, ' ');
        if (status && strncmp(status, " 200", 4) != 0)
            snprintf(out, size, "%.*s ", (int)strcspn(status + 1, "\r\n"), status + 1);
        put_body(text, length, is_shown, out, size);
        if (!*out && status) /* the body was not read */
            snprintf(out, size, "%.*s", (int)strcspn(status + 1, "\r\n"), status + 1);
        return;
    }
    const char *version = strstr(text, " HTTP/1.");
    put_content(text, version ? (size_t)(version - text) : length, is_shown, out, size);
}

void observed_text(const char *text, size_t length, bool is_answer, char *out, size_t size)
{
    put_message(text, length, is_answer, false, out, size);
}

void observed_answer_words(const char *text, size_t length, char *out, size_t size)
{
    put_message(text, length, true, true, out, size);
}

void observed_request_words(const char *text, size_t length, char *out, size_t size)
{
    if (!fields_text(text, length, '"', out, size))
        observed_text(text, length, false, out, size);
}

const struct store_process *observed_process(const struct observed *o, uint32_t number)
{
    return number ? store_process_find(o->process, o->processes, number) : NULL; /* 0 is the recorder */
}

const char *observed_node(const struct observed *o, uint32_t number)
{
    const struct store_process *p = number ? observed_process(o, number) : NULL;
    return p ? p->node : "";
}

/* ---- what clients are told ---- */

static size_t head_copy(const struct buffer *head, char out[OBSERVED_HEARD + 1])
{
    const size_t length = MIN(head->length, OBSERVED_HEARD);
    if (length)
        memcpy(out, head->data, length);
    out[length] = '\0';
    return length;
}

uint64_t observed_time(const struct observed_exchange *x)
{
    return x->is_answered ? x->arrived.time : x->asked.time;
}

/* Nodes are clients of each other: whoever has a name and is not the one that failed does not ask for the test. */
static bool is_client(const struct observed *o, uint32_t process)
{
    const struct store_process *p = observed_process(o, process);
    if (p && p->exe && !strcmp(text_base_name(p->exe), "drd")) /* drd fault talks to the recorder */
        return false;
    return process == o->client || (p && store_process_is_helper(p));
}

/* An exchange replaces the previous one of its connection. A refusal is outdated by another try, or by an answer. */
static void client_see(struct observed *o, const struct exchange *x)
{
    const uint64_t time = x->end == EXCHANGE_ANSWERED ? x->last.time : x->asked.time;
    struct observed_exchange *oldest = o->exchange;
    for (struct observed_exchange *kept = o->exchange; kept < o->exchange + OBSERVED_EXCHANGES; kept++) {
        const bool is_same = kept->is_refused ? x->end != EXCHANGE_OPEN && text_is(kept->address, x->address)
                                              : kept->connection && kept->connection == x->connection;
        if (is_same && (!kept->is_refused || kept->asked.time <= time))
            *kept = (struct observed_exchange){0};
        oldest = observed_time(kept) < observed_time(oldest) ? kept : oldest;
    }
    if (time < observed_time(oldest))
        return;

    *oldest = (struct observed_exchange){.connection = x->connection,
                                         .client = x->client,
                                         .server = x->server,
                                         .is_answered = x->end == EXCHANGE_ANSWERED,
                                         .is_refused = x->end == EXCHANGE_REFUSED,
                                         .asked = x->asked,
                                         .arrived = x->last,
                                         .answered = x->served,
                                         .abandoned = x->abandoned};
    oldest->sent_length = head_copy(&x->request, oldest->sent);
    oldest->heard_length = head_copy(&x->answer, oldest->heard);
    text_copy(x->address, oldest->address, sizeof oldest->address);
}

/* ---- what nodes are asked ---- */

/* Of HTTP what is asked for and the body: what stands between has times and ports in it. */
static void describe_request(struct observed_request *q, const char *text, size_t length)
{
    char plain[OBSERVED_HEARD + 1];
    const size_t head = http_head_length(text, strlen(text));
    observed_request_words(text, length, q->text, sizeof q->text);
    if (is_http(text) && *q->text) {
        size_t used = strlen(q->text);
        if (head && text[head] && used + 8 < sizeof q->text) {
            memcpy(q->text + used, ": ", 3);
            put_body(text, length, true, q->text, sizeof q->text);
        }
        snprintf(plain, sizeof plain, "%s", q->text);
        length = strlen(plain);
        text = plain;
    }
    q->key = XXH3_64bits(text, length);
}

static void server_see(struct observed *o, const struct exchange *x)
{
    char text[OBSERVED_HEARD + 1];
    if (!x->request.length || o->requests == REQUESTS_MOST)
        return;
    struct observed_request *q = ARRAY_ADD(o->request, o->requests);
    *q = (struct observed_request){.server = x->server, .at = x->asked};
    describe_request(q, text, head_copy(&x->request, text));
}

/* ---- reading ---- */

static void exchange_see(void *o, const struct exchange *x)
{
    if (x->side == FLOW_ACCEPTED)
        server_see(o, x);
    else if (is_client(o, x->client))
        client_see(o, x);
}

static int latest_first(const void *a, const void *b)
{
    return NUMBER_ORDER(observed_time(b), observed_time(a));
}

static int earliest_first(const void *a, const void *b)
{
    const struct observed_request *x = a, *y = b;
    return NUMBER_ORDER(x->at.time, y->at.time);
}

struct observed *observed_create(const struct store_process *process, size_t processes, const struct flow_at *until)
{
    struct observed *o = xmalloc(sizeof *o);
    *o = (struct observed){.process = process, .processes = processes, .client = until->process};
    o->listener = (struct exchange_listener){.see = exchange_see, .context = o, .until = *until};
    return o;
}

const struct observed *observed_finish(struct observed *o, const struct incidents *incidents)
{
    o->incidents = incidents;
    o->until = o->listener.until.time;
    o->thread = o->listener.until.thread;
    qsort(o->exchange, OBSERVED_EXCHANGES, sizeof *o->exchange, latest_first);
    if (o->requests)
        qsort(o->request, o->requests, sizeof *o->request, earliest_first);
    return o->listener.is_done ? o : NULL;
}

void observed_free(struct observed *o)
{
    if (!o)
        return;
    free(o->request);
    free(o);
}
