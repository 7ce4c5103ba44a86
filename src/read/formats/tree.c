#include "formats/tree.h"

#include <ctype.h>
#include <inttypes.h>
#include <nettle/base64.h>
#include <sys/param.h>

#include "formats/http.h"
#include "formats/inflated.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/mp.h"

#define WORD_LEAST 4      /* Fewer letters may be the bytes of a length. */
#define ENCODED_LEAST 8   /* bytes of a string that holds a tree */
#define TEXT_CERTAIN 12   /* Noise has so many printable bytes in a row at one place of 100,000. */
#define TUPLE_MOST 256    /* bytes */
#define STEPS_PER_BYTE 64 /* Failed attempts overlap, so their work needs a bound. */

struct finder {
    tree_fn fn;
    void *context;
    struct tree_message next;
    bool is_compressed;
};

/* ---- values ---- */

/* Python writes NaN and Infinity, which JSON lacks. This reader of a text gives 0 and blanks in their place. */
struct finite_text {
    const uint8_t *at, *end;
    size_t blanks;
    bool is_quoted, is_escaped;
};

static size_t non_finite_length(const struct finite_text *t)
{
    const char *word = *t->at == 'N' ? "NaN" : "Infinity";
    const size_t length = strlen(word);
    return (size_t)(t->end - t->at) >= length && !memcmp(t->at, word, length) ? length : 0;
}

static size_t finite_text_read(void *buffer, size_t size, void *context)
{
    struct finite_text *t = context;
    uint8_t *out = buffer;
    if (!size || t->at == t->end)
        return 0;

    *out = *t->at;
    if (t->blanks) {
        *out = ' ';
        t->blanks--;
    } else if (!t->is_quoted && non_finite_length(t)) {
        *out = '0';
        t->blanks = non_finite_length(t) - 1;
    }
    t->is_quoted ^= *out == '"' && !t->is_escaped;
    t->is_escaped = *out == '\\' && !t->is_escaped;
    t->at++;
    return 1;
}

/* Each reader returns the bytes that it has used, also if they gave no tree. */
static size_t json_read(const uint8_t *data, size_t length, json_t **tree)
{
    const size_t flags = JSON_DISABLE_EOF_CHECK | JSON_DECODE_ANY | JSON_ALLOW_NUL;
    size_t second = 1;
    while (*data == '{' && second < length && isspace(data[second]))
        second++;
    const bool is_object = *data == '{' && second < length && data[second] == '"';
    const bool is_quoted = length > 3 && !memcmp(data, "\"{\\", 3);
    /* The items of other lists are found one by one, since they may be a batch of messages. */
    const bool is_tuple = *data == '[' && length < TUPLE_MOST && !memchr(data, '{', length);
    if (!is_object && !is_quoted && !is_tuple)
        return 0;

    json_error_t error;
    *tree = json_loadb((const char *)data, length, flags, &error);
    if (!*tree && json_error_code(&error) == json_error_numeric_overflow)
        *tree = json_loadb((const char *)data, length, flags | JSON_DECODE_INT_AS_REAL, &error);
    if (!*tree && json_error_code(&error) == json_error_invalid_syntax)
        *tree = json_load_callback(finite_text_read, &(struct finite_text){data, .end = data + length}, flags, &error);
    return *tree || error.position > ENCODED_LEAST ? MIN((size_t)error.position, length) : 0;
}

/* For comparisons, it is enough that equal values give equal trees. `is_exact` is for trees that people read. */
static json_t *tree_of_msgpack(const msgpack_object *o, bool is_exact)
{
    const uint8_t *bytes;
    size_t length;
    json_t *tree;
    if (is_exact && (o->type == MSGPACK_OBJECT_FLOAT32 || o->type == MSGPACK_OBJECT_FLOAT64))
        return json_real(o->via.f64) ?: json_sprintf("%g", o->via.f64);
    if (is_exact && o->type == MSGPACK_OBJECT_POSITIVE_INTEGER && o->via.u64 > INT64_MAX)
        return json_sprintf("%" PRIu64, o->via.u64);
    if (is_exact && o->type == MSGPACK_OBJECT_EXT)
        return json_stringn_nocheck(o->via.ext.ptr, o->via.ext.size);

    switch (o->type) {
    case MSGPACK_OBJECT_BOOLEAN: return json_boolean(o->via.boolean);
    case MSGPACK_OBJECT_POSITIVE_INTEGER:
    case MSGPACK_OBJECT_NEGATIVE_INTEGER: return json_integer(o->via.i64);
    case MSGPACK_OBJECT_ARRAY:
        tree = json_array();
        for (size_t i = 0; i < o->via.array.size; i++)
            json_array_append_new(tree, tree_of_msgpack(&o->via.array.ptr[i], is_exact));
        return tree;
    case MSGPACK_OBJECT_MAP:
        tree = json_object();
        for (size_t i = 0; i < o->via.map.size; i++) {
            const msgpack_object *name = &o->via.map.ptr[i].key;
            char *key = mp_bytes(name, &bytes, &length) ? xstrndup((const char *)bytes, length) : NULL;
            if (is_exact && name->type == MSGPACK_OBJECT_POSITIVE_INTEGER)
                key = xasprintf("%" PRIu64, name->via.u64);
            if (json_object_set_new(tree, key, tree_of_msgpack(&o->via.map.ptr[i].val, is_exact)) && is_exact)
                json_object_set_new(tree, "...", json_string("..."));
            free(key);
        }
        return tree;
    default: return mp_bytes(o, &bytes, &length) ? json_stringn_nocheck((const char *)bytes, length) : json_null();
    }
}

/* A short map whose first key is a word. */
static size_t msgpack_read(const uint8_t *data, size_t length, json_t **tree)
{
    const bool is_map = length > 3 && data[0] >> 4 == 8 && data[1] >> 5 == 5;
    if (!is_map || !isalpha(data[2]) || !isalpha(data[3]))
        return 0;
    struct mp_scan scan = {.missing = 1};
    if (mp_scan(&scan, data, length) != MP_WHOLE)
        return MIN(scan.at, length);

    msgpack_zone *zone = msgpack_zone_new(MSGPACK_ZONE_CHUNK_SIZE);
    const msgpack_object *o = zone ? mp_read(zone, data, length, &(size_t){0}) : NULL;
    *tree = o ? tree_of_msgpack(o, false) : NULL;
    msgpack_zone_free(zone);
    return scan.at;
}

static size_t gob_exact_read(const uint8_t *data, size_t length, json_t **tree)
{
    struct gob_stream gob = {.steps = STEPS_PER_BYTE * length, .is_exact = true};
    size_t at = 0;
    for (size_t used = 1; used && !*tree && at < length; at += used)
        used = gob_read(&gob, data + at, length - at, tree);
    json_decref(gob.types);
    return at;
}

size_t tree_exact_read(const uint8_t *data, size_t length, json_t **tree)
{
    size_t used = 0;
    *tree = NULL;
    if (*data == '{') {
        json_error_t error;
        *tree = json_loadb((const char *)data, length, JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &error);
        for (used = (size_t)error.position; used < length && (data[used] == '\r' || data[used] == '\n');)
            used++;
    } else if (*data >> 5 == 4 || (*data >= 0xdc && *data <= 0xdf)) { /* a map or an array */
        msgpack_zone *zone = msgpack_zone_new(MSGPACK_ZONE_CHUNK_SIZE);
        const msgpack_object *o = zone ? mp_read(zone, data, length, &used) : NULL;
        *tree = o ? tree_of_msgpack(o, true) : NULL;
        msgpack_zone_free(zone);
    }
    if (!*tree)
        used = gob_exact_read(data, length, tree);
    return *tree ? used : 0;
}

/* net/rpc sends a header before each body. */
static bool rpc_header_take(struct tree_message *next, const json_t *tree)
{
    const char *method = strrchr(jr_text(tree, "ServiceMethod"), '.');
    if (!method)
        return false;
    text_copy(method + 1, next->label, sizeof next->label);
    next->call = jr_uint(tree, "Seq") + 1;
    next->is_answer = json_object_get(tree, "Error") != NULL;
    return true;
}

/* Values are found by their first bytes, so the framing between them does not matter. */
static void values_find(const struct finder *f, const uint8_t *data, size_t length)
{
    struct gob_stream gob = {.steps = STEPS_PER_BYTE * length};
    struct tree_message m = f->next;
    for (size_t at = 0, word = 0; at < length;) {
        json_t *tree = NULL;
        size_t used = gob_read(&gob, data + at, length - at, &tree);
        used = used ?: json_read(data + at, length - at, &tree);
        used = used ?: msgpack_read(data + at, length - at, &tree);
        const bool is_json = used > 1 && !memcmp(data + at, "{\"", 2);
        m.is_damaged = is_json && !tree && at + used < length;
        if (m.is_damaged)
            tree = json_null();
        word = !used && (isalpha(data[at]) || data[at] == '_') ? word + 1 : 0;
        at += used ?: 1;
        if (word >= WORD_LEAST && word < sizeof m.label && !m.call)
            *(char *)mempcpy(m.label, data + at - word, word) = '\0';
        if (tree && !rpc_header_take(&m, tree)) {
            m.tree = tree;
            if (!f->is_compressed)
                m.end = f->next.end ? f->next.end - (length - at) : at;
            f->fn(f->context, &m);
            m = f->next;
        }
        json_decref(tree);
    }
    json_decref(gob.types);
}

/* ---- HTTP/1 (RFC 9112) ---- */

/* The values of a compressed body are complete only at its end, which is f->next.end. */
static void content_read(struct finder *f, bool is_encoded, const uint8_t *data, size_t length)
{
    struct inflated plain = {0};
    if (is_encoded)
        inflated_add(&plain, data, length);
    f->is_compressed = plain.done;
    if (plain.done)
        values_find(f, plain.data, plain.length);
    else
        values_find(f, data, length);
    inflated_fini(&plain);
}

/* Returns the offset after the chunks that begin at `at`. */
static size_t chunks_read(struct finder *f, bool is_encoded, const uint8_t *data, size_t length, size_t at)
{
    struct buffer body = {0};
    const struct http_chunks chunks = http_chunks_join(data + at, length - at, &body);
    f->next.end = at + chunks.content_end;
    content_read(f, is_encoded, body.data, body.length);
    free(body.data);

    /* Trailers may come before the empty line. */
    const size_t line_end = at + chunks.trailers - 1;
    const uint8_t *blank = chunks.trailers ? memmem(data + line_end, length - line_end, "\n\r\n", 3) : NULL;
    return blank ? (size_t)(blank + 3 - data) : length;
}

/* Returns the offset after the body that follows the head at `at`. */
static size_t body_read(struct finder *f, const uint8_t *data, size_t length, size_t at, size_t head_length)
{
    const uint8_t *head = data + at;
    const int status = http_status(head, head_length);
    at += head_length;
    if (status / 100 == 1)
        return status == 101 ? length : at;

    f->next = (struct tree_message){.call = f->next.call + 1, .is_answer = status != 0};
    const size_t target = http_target_length(head, head_length);
    if (target) {
        const uint8_t *path = memchr(head, '/', target);
        snprintf(f->next.label, sizeof f->next.label, "%.*s", (int)(head + target - path), (const char *)path);
    }
    /* The answer to HEAD describes a body, but has none. */
    if (status && text_bytes_start(data + at, length - at, "HTTP/1."))
        return at;
    const bool is_encoded = http_has_header(head, head_length, "Content-Encoding");
    if (http_is_chunked(head, head_length))
        return chunks_read(f, is_encoded, data, length, at);
    const bool lasts_to_end = status && status != 204 && status != 304;
    const size_t size = http_content_length(head, head_length, lasts_to_end ? length : 0);
    f->next.end = at + MIN(size, length - at);
    content_read(f, is_encoded, data + at, f->next.end - at);
    return f->next.end;
}

static bool is_http(const uint8_t *data, size_t length)
{
    const uint8_t *line = length > strlen("HTTP/1.") ? memchr(data, '\n', length) : NULL;
    /* The greeting of net/rpc looks like HTTP, but its lines lack the carriage return. */
    return line && (http_target_length(data, length) || !memcmp(data, "HTTP/1.", 7)) && line[-1] == '\r';
}

void trees_find(const uint8_t *data, size_t length, tree_fn fn, void *context)
{
    struct finder f = {fn, .context = context};
    if (!is_http(data, length)) {
        values_find(&f, data, length);
        return;
    }
    for (size_t at = 0, head; (head = http_head_length(data + at, length - at));)
        at = body_read(&f, data, length, at, head);
}

/* ---- trees in trees ---- */

/* JSON has no bytes: Go and Java write them in base64, and Rust as a list of numbers. Empty if the value is neither. */
static struct buffer bytes_decode(const json_t *value)
{
    const size_t length = json_string_length(value);
    const size_t count = json_array_size(value);
    struct buffer bytes = {xmalloc(length + count + 1), .length = count};
    struct base64_decode_ctx decoder;
    base64_decode_init(&decoder);
    if (length && !(length % 4) &&
        !base64_decode_update(&decoder, &bytes.length, bytes.data, length, json_string_value(value)))
        bytes.length = 0;
    for (size_t i = 0; i < count; i++) {
        const json_t *item = json_array_get(value, i);
        bytes.data[i] = (uint8_t)json_integer_value(item);
        if (!json_is_integer(item) || json_integer_value(item) != bytes.data[i])
            bytes.length = 0;
    }
    return bytes;
}

static void first_keep(void *context, const struct tree_message *m)
{
    json_t **first = context;
    if (!*first && json_is_object(m->tree))
        *first = json_incref(m->tree);
}

json_t *tree_unwrap(json_t *value)
{
    json_t *inner = NULL;
    const struct finder f = {first_keep, .context = &inner};
    if (json_string_length(value) + json_array_size(value) < ENCODED_LEAST)
        return json_incref(value);
    struct buffer bytes = bytes_decode(value);
    values_find(&f, bytes.data, bytes.length);
    values_find(&f, (const uint8_t *)json_string_value(value), json_string_length(value));
    free(bytes.data);
    return inner ?: json_incref(value);
}

static void word_add(struct buffer *out, const void *data, size_t length)
{
    if (length && out->length)
        buffer_add(out, " ", 1);
    if (length)
        buffer_add(out, data, length);
}

static void members_flatten(json_t *object, struct buffer *out)
{
    const char **names = xcalloc(json_object_size(object) + 1, sizeof *names);
    size_t count = 0;
    for (void *i = json_object_iter(object); i; i = json_object_iter_next(object, i))
        names[count++] = json_object_iter_key(i);
    qsort(names, count, sizeof *names, text_order);
    for (size_t i = 0; i < count; i++) {
        if (!text_is(names[i], TREE_TYPE))
            tree_flatten(json_object_get(object, names[i]), out);
    }
    free(names);
}

/* A plain word may be valid base64 too, but it then decodes to noise. */
static size_t longest_text(const struct buffer *bytes)
{
    size_t longest = 0;
    for (size_t i = 0, length = 0; i < bytes->length; i++) {
        length = isprint(bytes->data[i]) ? length + 1 : 0;
        longest = MAX(longest, length);
    }
    return longest;
}

void tree_flatten(json_t *value, struct buffer *out)
{
    char number[TEXT_MAX];
    struct buffer bytes = bytes_decode(value);
    const bool is_bytes = json_is_array(value) || (bytes.length && strchr(json_string_value(value), '='));

    if (json_is_object(value))
        members_flatten(value, out);
    else if (json_number_value(value) != 0)
        word_add(out, number, (size_t)snprintf(number, sizeof number, "%.17g", json_number_value(value)));
    else if (!is_bytes && longest_text(&bytes) < TEXT_CERTAIN)
        word_add(out, json_string_value(value), json_string_length(value));
    if (is_bytes || longest_text(&bytes) >= ENCODED_LEAST)
        word_add(out, bytes.data, bytes.length);
    for (size_t i = 0; !bytes.length && i < json_array_size(value); i++)
        tree_flatten(json_array_get(value, i), out);
    free(bytes.data);
}

bool tree_is_zero(json_t *value)
{
    for (void *i = json_object_iter(value); i; i = json_object_iter_next(value, i)) {
        if (!tree_is_zero(json_object_iter_value(i)))
            return false;
    }
    return !json_is_true(value) && json_number_value(value) == 0 && !json_string_length(value) &&
           !json_array_size(value);
}
