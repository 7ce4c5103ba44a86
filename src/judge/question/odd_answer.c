#include "question/odd_answer.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "flow/flow.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/map.h"
#include "util/text.h"

#define EXCHANGES 256     /* A test fails soon after it has compared the answers. */
#define KEPT_BYTES 65536  /* of a request or an answer */
#define STAMP_LAG 2000000 /* ns; a script's message may seem to precede the answer that its child got */
#define CONTEXT 16        /* bytes that are shown before the word */

/* ---- the latest requests and their answers ---- */

struct exchange {
    uint64_t connection;
    const struct store_process *server; /* NULL until it answers */
    struct buffer request, answer;
    struct piece {
        uint64_t event;
        size_t offset; /* in the answer */
    } *piece;
    size_t pieces;
};

struct exchanges {
    const struct odd_search *search;
    struct exchange item[EXCHANGES]; /* a ring */
    size_t count;
    struct map servers; /* processes */
};

static void exchange_fini(struct exchange *x)
{
    free(x->request.data);
    free(x->answer.data);
    free(x->piece);
}

/* Age 0 is the latest. NULL after the oldest. */
static struct exchange *exchange_at(struct exchanges *all, size_t age)
{
    return age < MIN(all->count, EXCHANGES) ? &all->item[(all->count - 1 - age) % EXCHANGES] : NULL;
}

static struct exchange *exchange_of(struct exchanges *all, uint64_t connection)
{
    size_t age = 0;
    while (exchange_at(all, age) && exchange_at(all, age)->connection != connection)
        age++;
    return exchange_at(all, age);
}

static void bytes_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    struct exchanges *all = context;
    if (end->side != FLOW_ACCEPTED || !end->connection || !data || !length)
        return;
    const struct flow_end *client = end->connection->end[FLOW_CONNECTED];
    map_put(&all->servers, at->process, all);
    if (client && map_get(&all->servers, client->opened.process)) /* That is another node. */
        return;

    struct exchange *x = exchange_of(all, end->connection->id);
    if (!x || (way == FLOW_RECEIVED && x->server)) {
        x = &all->item[all->count++ % EXCHANGES];
        exchange_fini(x);
        *x = (struct exchange){.connection = end->connection->id};
    }
    struct buffer *to = way == FLOW_SENT ? &x->answer : &x->request;
    if (to->length == KEPT_BYTES)
        return;
    if (way == FLOW_SENT && (!x->pieces || x->piece[x->pieces - 1].event != at->sequence)) {
        x->server = store_process_find(all->search->run->process, all->search->run->processes, at->process);
        *ARRAY_ADD(x->piece, x->pieces) = (struct piece){at->sequence, to->length};
    }
    buffer_add(to, data, MIN(length, KEPT_BYTES - to->length));
}

static void exchanges_read(struct exchanges *all)
{
    struct drd_error ignored = {0};
    const struct flow_handler handler = {all, .bytes = bytes_see};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(all->search->run->store, &ignored);
    struct trace_event event;
    while (timeline && timeline_next(timeline, &event, &ignored) > 0) {
        if (all->search->until && event.time > all->search->until + STAMP_LAG)
            break;
        flow_event(flow, &event);
    }
    timeline_close(timeline);
    flow_destroy(flow);
}

/* ---- words ---- */

struct text {
    const char *at;
    size_t length;
};

static bool texts_are_equal(struct text a, struct text b)
{
    return a.length == b.length && !memcmp(a.at, b.at, a.length);
}

static struct text first_line(const struct buffer *b)
{
    const char *at = b->length ? (const char *)b->data : "";
    const char *end = memchr(at, '\n', b->length);
    return (struct text){at, end ? (size_t)(end - at) : b->length};
}

/* HTTP's headers name the server and the time, so they always differ. */
static struct text content_of(const struct buffer *b)
{
    const struct text line = first_line(b);
    const bool is_http = memmem(line.at, line.length, "HTTP/1.", strlen("HTTP/1.")) != NULL;
    const char *blank = is_http ? memmem(line.at, b->length, "\r\n\r\n", 4) : NULL;
    const size_t head = blank ? (size_t)(blank + 4 - line.at) : 0;
    return (struct text){line.at + head, b->length - head};
}

/* A byte of a binary answer is a word of its own. The result is empty at the end. */
static struct text word_take(struct text *rest)
{
    while (rest->length && (ispunct((unsigned char)*rest->at) || isspace((unsigned char)*rest->at)))
        *rest = (struct text){rest->at + 1, rest->length - 1};
    struct text word = {rest->at, 0};
    while (word.length < rest->length && isalnum((unsigned char)word.at[word.length]))
        word.length++;
    word.length = word.length ?: MIN(rest->length, 1);
    *rest = (struct text){rest->at + word.length, rest->length - word.length};
    return word;
}

static bool is_quoted(const char *message, struct text word)
{
    for (struct text rest = {message, strlen(message)}; rest.length && word.length;) {
        if (texts_are_equal(word_take(&rest), word))
            return true;
    }
    return false;
}

/* ---- the comparison ---- */

struct reply {
    const struct exchange *exchange;
    struct text rest, word;
    struct text last_word; /* that was not empty */
};

static bool is_same_request(const struct exchange *a, const struct exchange *b)
{
    return texts_are_equal(first_line(&a->request), first_line(&b->request)) &&
           texts_are_equal(content_of(&a->request), content_of(&b->request));
}

/* Each node's last answer to this request, the latest first. */
static size_t replies_list(struct exchanges *all, const struct exchange *asked, struct reply out[EXCHANGES])
{
    size_t count = 0;
    const struct exchange *x;
    for (size_t age = 0; (x = exchange_at(all, age)); age++) {
        bool is_new = x->server && is_same_request(x, asked);
        for (size_t i = 0; is_new && i < count; i++)
            is_new = !text_is(out[i].exchange->server->node, x->server->node);
        if (is_new)
            out[count++] = (struct reply){x, .rest = content_of(&x->answer)};
    }
    return count;
}

/* A word in which all nodes differ is an id or a time. A test that asked only two nodes has compared the later answer
 * with the earlier one. Returns NULL if no word is usual. */
static const struct reply *usual_reply(const struct reply *reply, size_t count)
{
    for (size_t i = count; i--;) {
        size_t equal = 0;
        for (size_t k = 0; k < count; k++)
            equal += texts_are_equal(reply[i].word, reply[k].word);
        if (2 * equal > count || count == 2)
            return &reply[i];
    }
    return NULL;
}

static void context_copy(const struct reply *r, char out[ODD_TEXT])
{
    struct text whole = content_of(&r->exchange->answer);
    while (whole.length && isspace((unsigned char)whole.at[whole.length - 1]))
        whole.length--;
    const size_t before = MIN((size_t)(r->word.at - whole.at), whole.length);
    const size_t skipped = before - MIN(before, CONTEXT);
    const size_t length = MIN(whole.length - skipped, ODD_TEXT - sizeof "......");
    snprintf(out, ODD_TEXT, "%s%.*s%s", skipped ? "..." : "", (int)length, whole.at + skipped,
             skipped + length < whole.length ? "..." : "");
}

/* An answer that ends too early is followed from its last word. */
static void result_set(const struct reply *odd, const struct reply *usual, struct odd_answer *out)
{
    const struct exchange *x = odd->exchange;
    assert(x->pieces && x->answer.length);
    size_t offset = x->answer.length - 1;
    if (odd->last_word.length)
        offset = (size_t)(odd->last_word.at - (const char *)x->answer.data);
    for (size_t i = 0; i + 1 < odd->word.length && i < usual->word.length && odd->word.at[i] == usual->word.at[i]; i++)
        offset++;

    const struct piece *piece = &x->piece[x->pieces - 1];
    while (piece->offset > offset)
        piece--;
    out->byte = (struct byte_origin){NULL, x->server->number, piece->event, offset - piece->offset};
    out->node = x->server->node;
    out->other_node = usual->exchange->server->node;
    context_copy(odd, out->text);
    context_copy(usual, out->other_text);
}

static bool replies_advance(struct reply *reply, size_t count)
{
    bool has_word = false;
    for (struct reply *r = reply; r < reply + count; r++) {
        r->word = word_take(&r->rest);
        r->last_word = r->word.length ? r->word : r->last_word;
        has_word |= r->word.length > 0;
    }
    return has_word;
}

/* With a message, only a word that it quotes counts. */
static bool replies_compare(struct exchanges *all, const struct exchange *asked, const char *message,
                            struct odd_answer *out)
{
    struct reply reply[EXCHANGES];
    const size_t count = replies_list(all, asked, reply);
    const bool is_repeated_later = count && reply->exchange != asked;
    while (!is_repeated_later && replies_advance(reply, count)) {
        const struct reply *usual = usual_reply(reply, count);
        for (const struct reply *r = reply; usual && r < reply + count; r++) {
            if (texts_are_equal(r->word, usual->word))
                continue;
            if (!message || is_quoted(message, r->word.length ? r->word : usual->word)) {
                result_set(r, usual, out);
                return true;
            }
        }
    }
    return false;
}

bool odd_answer_find(const struct odd_search *search, struct odd_answer *out)
{
    struct exchanges *all = xcalloc(1, sizeof *all);
    bool is_found = false;
    all->search = search;
    exchanges_read(all);
    for (size_t age = 0; !is_found && exchange_at(all, age); age++)
        is_found = replies_compare(all, exchange_at(all, age), search->message, out);
    if (!is_found && all->count)
        is_found = replies_compare(all, exchange_at(all, 0), NULL, out);

    for (size_t i = 0; i < EXCHANGES; i++)
        exchange_fini(&all->item[i]);
    map_fini(&all->servers);
    free(all);
    return is_found;
}
