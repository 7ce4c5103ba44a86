#include "history/http_reads.h"

#include <ctype.h>
#include <nettle/base64.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define WORDS_MOST 48
#define CALLS_KEPT 4096
#define READS_CHECKED 64 /* the last ones before the failure */
#define NEVER UINT64_MAX

struct words {
    uint32_t hash[WORDS_MOST];
    size_t count;
};

struct call {
    enum { CALL_READ, CALL_WRITE, CALL_REMOVAL, CALL_OTHER } kind;
    uint32_t key;        /* the last part of the path, or the value of a parameter `key` */
    uint32_t collection; /* the first part of the path */
    uint32_t answer_form;
    struct words names, values; /* of a write: what may be a key; of a write or an answer: what may be a value */
    uint64_t begin, end;
    struct http_quote quote;
};

struct http_history {
    uint64_t until;
    struct call *call;
    size_t calls; /* The array is a ring. */
};

/* ---- words ---- */

static uint32_t hash_of(const void *text, size_t length)
{
    return (uint32_t)map_key(text, length);
}

static bool words_have(const struct words *w, uint32_t hash)
{
    for (size_t i = 0; i < w->count; i++) {
        if (w->hash[i] == hash)
            return true;
    }
    return false;
}

static void word_add(struct words *w, const void *text, size_t length)
{
    if (length && w->count < WORDS_MOST && !words_have(w, hash_of(text, length)))
        w->hash[w->count++] = hash_of(text, length);
}

/* Consul and etcd answer in base64. */
static void decoded_add(struct words *w, const char *text, size_t length)
{
    uint8_t decoded[EXCHANGE_HEAD];
    size_t size = 0;
    struct base64_decode_ctx decoder;
    base64_decode_init(&decoder);
    if (length % 4 || !base64_decode_update(&decoder, &size, decoded, length, text))
        return;
    for (size_t i = 0; i < size; i++) {
        if (!isprint(decoded[i]))
            return;
    }
    word_add(w, decoded, size);
}

static bool is_binary(const char *text)
{
    while (*text && (!iscntrl((unsigned char)*text) || isspace((unsigned char)*text)))
        text++;
    return *text != 0;
}

/* The name of a JSON member or of a parameter is no value. A binary body, such as a message between nodes, names no
 * key. */
static void words_add(struct call *c, const char *text, const char *separators)
{
    const bool may_name_keys = !is_binary(text);
    for (size_t length; *(text += strspn(text, separators)); text += length) {
        length = strcspn(text, separators);
        const bool is_name = text[length] == '=' || (text[length] == '"' && text[length + 1] == ':');
        if (may_name_keys)
            word_add(&c->names, text, length);
        if (!is_name) {
            word_add(&c->values, text, length);
            decoded_add(&c->values, text, length);
        }
    }
}

/* ---- messages ---- */

/* Of a chunked body, the first chunk counts. */
static const char *body_of(char *message)
{
    char *body = strstr(message, "\r\n\r\n");
    if (!body)
        return "";
    *body = 0;
    body += 4;
    char *chunk = strcasestr(message, "\r\nTransfer-Encoding: chunked") ? strstr(body, "\r\n") : NULL;
    if (!chunk)
        return body;
    chunk[2 + strnlen(chunk + 2, strtoul(body, NULL, 16))] = 0;
    return chunk + 2;
}

static const char *parameter_find(const char *query, const char *const *names)
{
    for (const char *at = query; *at; at += 1 + strcspn(at + 1, "&")) {
        for (const char *const *name = names; *name; name++) {
            if (!strncmp(at + 1, *name, strlen(*name)) && at[1 + strlen(*name)] == '=')
                return at + 2 + strlen(*name);
        }
    }
    return NULL;
}

static void target_read(struct call *c, const char *method, const char *target)
{
    static const char *const key_names[] = {"key", "k", "name", "id", NULL};
    static const char *const value_names[] = {"value", "val", "v", NULL};
    static const char *const old_data[] = {"stale", "level=none", "serializable", "version",
                                           "rev",   "index",      "cached",       NULL};
    static const char *const removals[] = {"delete", "remove", "restore", "reset", "clear",
                                           "flush",  "load",   "txn",     NULL};
    const char *query = target + strcspn(target, "?");
    const char *key = parameter_find(query, key_names);
    const char *last = memrchr(target, '/', (size_t)(query - target));
    c->key = key ? hash_of(key, strcspn(key, "&")) : hash_of(last + 1, (size_t)(query - last - 1));
    c->collection = key ? 0 : hash_of(target, 1 + strcspn(target + 1, "/?"));

    if (!strcmp(method, "DELETE") || text_mentions_any(target, removals))
        c->kind = CALL_REMOVAL;
    else if (strcmp(method, "GET") != 0 || parameter_find(query, value_names))
        c->kind = CALL_WRITE;
    else
        c->kind = text_mentions_any(query, old_data) ? CALL_OTHER : CALL_READ;
    if (c->kind == CALL_WRITE)
        words_add(c, query, "?&=");
}

/* Two writes had the same effect only if they were answered alike, apart from numbers and strings. */
static uint32_t form_of(unsigned status, const char *body)
{
    uint32_t form = status / 100;
    for (bool is_quoted = false; *body; body++) {
        is_quoted ^= *body == '"';
        form = is_quoted || isdigit((unsigned char)*body) ? form : form * 31 + (unsigned char)*body;
    }
    return form;
}

void http_history_add(struct http_history *h, const struct exchange *x)
{
    static const char *const starts[] = {"GET /", "PUT /", "POST /", "PATCH /", "DELETE /", NULL};
    static const char separators[] = " \t\r\n\"',:{}[]&";
    char method[8], target[256], request[EXCHANGE_HEAD + 1], response[EXCHANGE_HEAD + 1];
    const char *text = x->request.length && x->asked.time <= h->until ? (const char *)x->request.data : "";
    if (!text_starts_any(text, starts) || sscanf(text, "%7s %255s", method, target) != 2)
        return;

    const bool is_answered = x->answer.length && x->answered.time <= h->until;
    struct call c = {.begin = x->asked.time, .end = is_answered ? x->answered.time : NEVER};
    text_copy(text, request, sizeof request);
    text_copy(is_answered ? (const char *)x->answer.data : "", response, sizeof response);
    const char *sent = body_of(request);
    const char *answer = body_of(response);
    c.quote.status = (unsigned)strtoul(response + strcspn(response, " "), NULL, 10);
    target_read(&c, method, target);
    words_add(&c, c.kind == CALL_READ ? answer : sent, separators);
    c.answer_form = form_of(c.quote.status, answer);
    c.quote.answered = x->answered;
    snprintf(c.quote.request, sizeof c.quote.request, "%s %.60s", method, target);
    snprintf(c.quote.value, sizeof c.quote.value, "%.70s", c.kind == CALL_READ ? answer : sent);
    h->call = h->call ? h->call : xcalloc(CALLS_KEPT, sizeof *h->call);
    h->call[h->calls++ % CALLS_KEPT] = c;
}

struct http_history *http_history_create(uint64_t until)
{
    return xmemdup(&(struct http_history){.until = until}, sizeof(struct http_history));
}

void http_history_destroy(struct http_history *h)
{
    if (h)
        free(h->call);
    free(h);
}

/* ---- the check ---- */

struct calls {
    const struct call *first, *end;
};

static bool is_acknowledged(const struct call *c)
{
    return c->quote.status / 100 == 2;
}

static bool writes_key(const struct call *write, const struct call *read)
{
    return write->kind == CALL_WRITE && write->collection == read->collection &&
           (write->key == read->key || words_have(&write->names, read->key));
}

/* Whether the answer has a value of `write` that `other` lacks. */
static bool shows(const struct call *read, const struct call *write, const struct call *other)
{
    for (size_t i = 0; i < write->values.count; i++) {
        const uint32_t value = write->values.hash[i];
        if (value != read->key && words_have(&read->values, value) && !(other && words_have(&other->values, value)))
            return true;
    }
    return false;
}

static const struct call *last_write_find(struct calls all, const struct call *read)
{
    const struct call *last = NULL;
    for (const struct call *c = all.first; c < all.end; c++) {
        if (writes_key(c, read) && is_acknowledged(c) && c->end < read->begin && (!last || c->begin > last->begin))
            last = c;
    }
    return last;
}

/* A write that failed may have taken effect at any time. A client that asks the node again and gets the new value has
 * waited for it on purpose. */
static bool has_excuse(struct calls all, const struct call *read, const struct call *missed)
{
    for (const struct call *c = all.first; c < all.end; c++) {
        const bool may_follow = c != missed && c->begin < read->end && (c->end >= missed->begin || !is_acknowledged(c));
        const bool is_retry =
            c->kind == CALL_READ && c->begin > read->end && !strcmp(c->quote.request, read->quote.request);
        if (may_follow && (c->kind == CALL_REMOVAL || (writes_key(c, read) && shows(read, c, missed))))
            return true;
        if (is_retry && c->quote.status == 200 && shows(c, missed, read))
            return true;
    }
    return false;
}

static bool is_stale(struct calls all, const struct call *read, const struct call *missed)
{
    const bool is_absent = read->quote.status == 404 || (read->quote.status == 200 && !read->values.count);
    bool shows_older = false;
    for (const struct call *c = all.first; c < all.end && read->quote.status == 200; c++) {
        const bool is_older = writes_key(c, read) && c->end < missed->begin && c->answer_form == missed->answer_form;
        shows_older |= is_older && shows(read, c, missed) && !shows(read, missed, c);
    }
    const bool is_replacement = missed->values.count && (missed->key == read->key || read->quote.status == 200);
    return (shows_older || (is_absent && is_replacement)) && !has_excuse(all, read, missed);
}

static int by_begin(const void *a, const void *b)
{
    const uint64_t x = ((const struct call *)a)->begin;
    const uint64_t y = ((const struct call *)b)->begin;
    return (x > y) - (x < y);
}

bool http_history_check(struct http_history *h, struct stale_read *out)
{
    h->calls = h->calls < CALLS_KEPT ? h->calls : CALLS_KEPT;
    if (!h->calls)
        return false;

    qsort(h->call, h->calls, sizeof *h->call, by_begin);
    const struct calls all = {h->call, h->call + h->calls};
    for (size_t i = h->calls, reads = 0; i-- > 0 && reads < READS_CHECKED;) {
        const struct call *read = &h->call[i];
        const struct call *missed = read->kind == CALL_READ ? last_write_find(all, read) : NULL;
        reads += missed != NULL;
        if (missed && is_stale(all, read, missed)) {
            *out = (struct stale_read){read->quote, missed->quote};
            return true;
        }
    }
    return false;
}
