#include "requests/latency_kinds.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define HTTP2_PREFACE "PRI * HTTP/2"
#define KINDS_MOST 512
#define SWEEP_INTERVAL 256 /* requests that found no room */
#define SWEPT_FEWER 3
#define PATTERN_DIFFERENCES 2 /* a counter and a length */
#define PATTERN_HEADER 5      /* Letters after these bytes are data, and not the name of an operation. */
#define RPC_SEGMENTS 4
#define JSON_WORDS 4
#define WORD_SHORTEST 3
#define STEPS 4 /* buckets per doubling */
#define UNIT (MILLISECOND / STEPS)

/* ---- durations ---- */

/* The shortest duration of a bucket. */
static uint64_t bucket_begin(size_t bucket)
{
    return (bucket < STEPS ? bucket : (STEPS + bucket % STEPS) << (bucket / STEPS - 1)) * UNIT;
}

void latency_count(struct latency_kind *kind, uint64_t duration)
{
    size_t doublings = 0;
    uint64_t units = duration / UNIT;
    for (; units >= 2 * (uint64_t)STEPS; units /= 2)
        doublings++;
    kind->histogram[MIN(doublings * STEPS + units, LATENCY_BUCKETS - 1)]++;
    kind->answered++;
}

uint64_t latency_median(const struct latency_kind *kind)
{
    size_t bucket = 0;
    for (uint64_t sum = 0; bucket < LATENCY_BUCKETS && 2 * sum < kind->answered; bucket++)
        sum += kind->histogram[bucket];
    return roundup(bucket_begin(bucket), MILLISECOND);
}

uint64_t latency_count_above(const struct latency_kind *kind, uint64_t duration)
{
    uint64_t sum = 0;
    for (size_t bucket = 0; bucket < LATENCY_BUCKETS; bucket++)
        sum += bucket_begin(bucket) >= duration ? kind->histogram[bucket] : 0;
    return sum;
}

/* ---- forms ---- */

static size_t verb_length(const char *line)
{
    size_t length = 0;
    while (isupper((unsigned char)line[length]))
        length++;
    return length > 1 && (line[length] == ' ' || line[length] == '\r' || line[length] == '\n') ? length : 0;
}

bool latency_is_http(const struct latency_head *head)
{
    if (text_starts(head->bytes, HTTP2_PREFACE))
        return true;
    const size_t verb = verb_length(head->bytes);
    const char *version = verb && head->bytes[verb + 1] == '/' ? strpbrk(head->bytes + verb + 1, " \n") : NULL;
    const bool is_cut = verb && !version && head->bytes[verb + 1] == '/' && head->length == LATENCY_HEAD;
    return is_cut || (version && text_starts(version, " HTTP/"));
}

static enum latency_form form_of(const struct latency_head *head)
{
    if (latency_is_http(head))
        return LATENCY_HTTP;
    for (size_t i = 0; i < MIN(head->length, LATENCY_PATTERN); i++) {
        if (!isprint((unsigned char)head->bytes[i]) && !isspace((unsigned char)head->bytes[i]))
            return LATENCY_BINARY;
    }
    return LATENCY_LINES;
}

/* A client may log in or subscribe in the same write. The last command is the one that it waits for. */
static const char *last_command(const char *text)
{
    const char *command = text;
    for (const char *line = text; (line = strchr(line, '\n')) && *++line;) {
        if (verb_length(line) && !text_starts(line, "PONG"))
            command = line;
    }
    return command;
}

static void quote_longest_word(const struct latency_head *head, char out[LATENCY_TEXT])
{
    size_t longest = WORD_SHORTEST;
    for (size_t i = 0; i < head->length; i++) {
        size_t length = 0;
        while (isalnum((unsigned char)head->bytes[i + length]) ||
               (head->bytes[i + length] && strchr("/._-", head->bytes[i + length])))
            length++;
        if (length > longest) {
            longest = length;
            text_copy(head->bytes + i, out, MIN(length + 1, LATENCY_TEXT));
        }
        i += length;
    }
}

static bool is_tls(const struct latency_head *head)
{
    return head->bytes[0] >= 0x14 && head->bytes[0] <= 0x17 && head->bytes[1] == 3;
}

void latency_quote(const struct latency_head *head, enum latency_form form, char out[LATENCY_TEXT])
{
    *out = '\0';
    if (form == LATENCY_BINARY) {
        if (!is_tls(head))
            quote_longest_word(head, out);
        return;
    }

    if (text_starts(head->bytes, HTTP2_PREFACE)) {
        text_copy("the HTTP/2 handshake", out, LATENCY_TEXT);
        return;
    }

    const char *text = form == LATENCY_HTTP ? head->bytes : last_command(head->bytes);
    const size_t verb = form == LATENCY_HTTP ? verb_length(text) + 1 : 0;
    const size_t length = verb + strcspn(text + verb, form == LATENCY_HTTP ? " ?" : "\r\n");
    text_copy(text, out, MIN(length + 1, LATENCY_TEXT));
    if (length >= LATENCY_TEXT)
        text_copy("...", out + LATENCY_TEXT - sizeof "...", sizeof "...");
}

/* ---- keys ---- */

static uint64_t key_add(uint64_t key, const char *bytes, size_t length)
{
    return map_pair_key(key, map_key(bytes, length));
}

/* The path of a POST names an operation. With other methods, only its first word does, and the rest is a key. The
 * names of parameters count too, since they turn a read into a long poll. */
static uint64_t key_of_http(const char *text)
{
    const size_t verb = verb_length(text);
    const bool names_only_key = text_starts(text, "PUT") || text_starts(text, "DELETE");
    size_t wanted = text_starts(text, "POST") ? RPC_SEGMENTS : 1;
    uint64_t key = map_key(text, verb);
    const char *p = text + verb + 1;
    while (*p == '/') {
        const size_t length = strcspn(++p, "/? ");
        const bool is_key = strcspn(p, "0123456789") < length || (names_only_key && p[length] != '/');
        if (wanted && !is_key) {
            key = key_add(key, p, length);
            wanted--;
        }
        p += length;
    }
    while (*p == '?' || *p == '&') {
        p++;
        key = key_add(key, p, strcspn(p, "0123456789=& "));
        p += strcspn(p, "& ");
    }
    return key;
}

/* The first word and the punctuation of a command, or the first words of JSON. */
static uint64_t key_of_lines(const char *text)
{
    const char *p = last_command(text);
    const bool is_json = *p == '{' || *p == '[';
    uint64_t key = 0;
    for (size_t words = 0; *p && words < (is_json ? JSON_WORDS : 1); words++) {
        size_t length = 0;
        while (*p && !isalpha((unsigned char)*p))
            p++;
        while (isalpha((unsigned char)p[length]))
            length++;
        key = key_add(key, p, length);
        p += length;
    }
    for (; !is_json && *p && *p != '\n'; p++) {
        if (*p == ' ' || *p == '.' || *p == '$')
            key = map_pair_key(key, (uint8_t)*p);
    }
    return key;
}

/* TLS shows only the type and the size of its first record. */
static uint64_t key_of_tls(const struct latency_head *head)
{
    uint64_t key = (uint8_t)head->bytes[0];
    for (unsigned size = (unsigned)(uint8_t)head->bytes[3] << 8 | (uint8_t)head->bytes[4]; size; size /= 2)
        key += UINT8_MAX;
    return key;
}

static bool is_wait_by_name(const struct latency_head *head, enum latency_form form)
{
    static const char *const words[] = {"watch",    "wait",     "poll",     "subscribe", "stream/", "events",
                                        "follow",   "monitor",  "observe",  "index=",    "since=",  "/lock",
                                        "campaign", "seconds=", "msg.next", NULL};
    char line[LATENCY_HEAD + 1];
    const char *text = form == LATENCY_HTTP ? head->bytes : last_command(head->bytes);
    text_copy(text, line, strcspn(text, "\n") + 1);
    return form != LATENCY_BINARY && text_mentions_any(line, words);
}

/* ---- the table ---- */

static bool is_similar(const uint8_t *a, const uint8_t *b)
{
    size_t differences = 0;
    for (size_t i = 0; i < LATENCY_PATTERN && differences <= PATTERN_DIFFERENCES; i++)
        differences += a[i] != b[i] && !(i >= PATTERN_HEADER && isalnum(a[i]) && isalnum(b[i]));
    return differences <= PATTERN_DIFFERENCES;
}

static struct latency_kind *find_similar(const struct latencies *all, const uint8_t *pattern, bool is_of_peer)
{
    for (size_t i = 0; i < all->kinds; i++) {
        struct latency_kind *kind = all->kind[i];
        if (!kind->key && kind->is_of_peer == is_of_peer && is_similar(kind->pattern, pattern))
            return kind;
    }
    return NULL;
}

/* Keys that were mistaken for operations fill the table with kinds of one quick request. */
static void sweep(struct latencies *all)
{
    for (size_t i = all->kinds; i-- > 0;) {
        struct latency_kind *kind = all->kind[i];
        if (kind->answered >= SWEPT_FEWER || latency_duration(kind->longest) >= LATENCY_KEPT)
            continue;
        map_remove(&all->by_key, kind->key);
        free(kind);
        all->kind[i] = all->kind[--all->kinds];
    }
}

static uint64_t key_of(const struct latency_head *head, enum latency_form form, bool is_of_peer)
{
    if (form == LATENCY_BINARY)
        return is_tls(head) ? map_pair_key(key_of_tls(head), is_of_peer) : 0;
    return map_pair_key(form == LATENCY_HTTP ? key_of_http(head->bytes) : key_of_lines(head->bytes), is_of_peer);
}

struct latency_kind *latency_kind_of(struct latencies *all, const struct latency_head *head, bool is_of_peer)
{
    const enum latency_form form = form_of(head);
    const uint64_t key = key_of(head, form, is_of_peer);
    uint8_t pattern[LATENCY_PATTERN] = {0};
    memcpy(pattern, head->bytes, MIN(head->length, sizeof pattern));

    struct latency_kind *kind = key ? map_get(&all->by_key, key) : find_similar(all, pattern, is_of_peer);
    if (!kind && all->kinds == KINDS_MOST && all->overflows++ % SWEEP_INTERVAL == 0)
        sweep(all);
    if (!kind && all->kinds < KINDS_MOST) {
        kind = xmalloc(sizeof *kind);
        *kind = (struct latency_kind){
            .form = form, .is_of_peer = is_of_peer, .is_wait_by_name = is_wait_by_name(head, form), .key = key};
        *ARRAY_ADD(all->kind, all->kinds) = kind;
        if (key)
            map_put(&all->by_key, key, kind);
    }
    if (kind) /* The pattern follows the counter in it. */
        memcpy(kind->pattern, pattern, sizeof pattern);
    return kind;
}
