#include "formats/fields.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "formats/pickle.h"
#include "formats/tree.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define MESSAGE_MOST 65536 /* bytes. Only the start of a message is shown, so a longer one is not worth the work. */
#define PICKLE_TEXT_MOST 1024
#define PICKLE_PROTO 0x80 /* the first byte of protocol 2 and later */

struct printer {
    struct buffer text;
    char quote;
    bool has_word; /* Noise may parse as a list of numbers, but it rarely has a name or a text. */
};

size_t plain_prefix_length(const void *data, size_t length)
{
    const unsigned char *p = data;
    size_t at = 0;
    for (size_t width; at < length && (width = text_utf8(p + at, length - at)); at += width) {
        if (iscntrl(p[at]) && !isspace(p[at]) && p[at] != '\033')
            break;
    }
    return at;
}

/* ---- trees ---- */

static void put(struct printer *p, const char *text)
{
    buffer_add(&p->text, text, strlen(text));
}

static bool is_word(const char *text, size_t length)
{
    size_t at = 0;
    while (at < length && text_is_in_word(text[at]))
        at++;
    return length && at == length;
}

static void string_put(struct printer *p, const char *bytes, size_t length)
{
    if (plain_prefix_length(bytes, length) < length) {
        char size[TEXT_MAX];
        put(p, "(");
        put(p, text_size(length, size, sizeof size));
        put(p, ")");
        return;
    }
    json_t *copy = json_stringn(bytes, length);
    secret_text_hide((char *)json_string_value(copy), length);
    char *quoted = json_dumps(copy, JSON_ENCODE_ANY) ?: xstrdup("\"...\"");
    quoted[0] = quoted[strlen(quoted) - 1] = p->quote;
    put(p, quoted);
    p->has_word |= length > 1 && is_word(bytes, 2);
    free(quoted);
    json_decref(copy);
}

static void value_put(struct printer *p, json_t *value);

/* The name of the type comes first, as in DRD's words for the messages of Raft. */
static void members_put(struct printer *p, json_t *object)
{
    const size_t start = p->text.length;
    const char *type_key = json_object_get(object, TREE_TYPE) ? TREE_TYPE : "type";
    const json_t *type = json_object_get(object, type_key);
    const bool has_type = is_word(json_string_value(type), json_string_length(type));
    put(p, has_type ? json_string_value(type) : "");
    p->has_word |= has_type;

    for (void *i = json_object_iter(object); i; i = json_object_iter_next(object, i)) {
        const char *name = json_object_iter_key(i);
        if (text_is(name, TREE_TYPE) || (has_type && text_is(name, type_key)))
            continue;
        put(p, p->text.length > start ? " " : "");
        if (is_word(name, strlen(name)))
            put(p, name);
        else
            string_put(p, name, strlen(name));
        put(p, "=");
        value_put(p, json_object_iter_value(i));
        p->has_word |= isalpha((unsigned char)*name) && is_word(name, strlen(name));
    }
}

static void value_put(struct printer *p, json_t *value)
{
    if (json_is_string(value)) {
        string_put(p, json_string_value(value), json_string_length(value));
    } else if (json_is_object(value)) {
        put(p, "{");
        members_put(p, value);
        put(p, "}");
    } else if (json_is_array(value)) {
        put(p, "[");
        for (size_t i = 0; i < json_array_size(value); i++) {
            put(p, i ? " " : "");
            value_put(p, json_array_get(value, i));
        }
        put(p, "]");
    } else {
        char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(16));
        put(p, text);
        free(text);
    }
}

/* ---- messages ---- */

/* The reader ignores the bytes after a pickle. There are none if it needs the last byte. */
static size_t pickle_put(struct printer *p, const uint8_t *data, size_t length)
{
    char text[PICKLE_TEXT_MOST] = "";
    struct pickle *whole = pickle_read(data, length);
    struct pickle *shorter = whole ? pickle_read(data, length - 1) : NULL;
    if (whole && !shorter)
        pickle_print(pickle_root(whole), text, sizeof text);
    secret_text_hide(text, strlen(text));
    put(p, text);
    p->has_word |= *text != '\0';
    pickle_free(whole);
    pickle_free(shorter);
    return *text ? length : 0;
}

/* Returns the length of the message at `data`, or 0 if there is none. */
static size_t body_put(struct printer *p, const uint8_t *data, size_t length)
{
    if (*data == PICKLE_PROTO)
        return pickle_put(p, data, length);

    json_t *tree = NULL;
    const size_t used = tree_exact_read(data, length, &tree);
    if (json_is_object(tree))
        members_put(p, tree);
    else if (tree)
        value_put(p, tree);
    json_decref(tree);
    return used;
}

/* Whether the bytes give this length: in either byte order, or as a varint. */
static bool is_length(const uint8_t *data, size_t width, uint64_t length)
{
    uint64_t big = 0, little = 0;
    for (size_t i = 0; i < width; i++) {
        big = big << 8 | data[i];
        little = little << 8 | data[width - 1 - i];
    }
    const bool is_varint = width == 2 && data[0] == (0x80 | length % 0x80) && data[1] == length / 0x80;
    return big == length || little == length || is_varint;
}

/* Each message follows its length, which has `width` bytes and may count them too. */
static bool messages_put(struct printer *p, const uint8_t *data, size_t length, size_t width)
{
    p->text.length = 0;
    p->has_word = false;
    for (size_t at = 0, used; at < length; at += width + used) {
        if (at)
            put(p, "; ");
        used = length - at > width ? body_put(p, data + at + width, length - at - width) : 0;
        if (!used || (width && !is_length(data + at, width, used) && !is_length(data + at, width, width + used)))
            return false;
        assert(at + width + used <= length);
    }
    return p->has_word;
}

bool fields_text(const void *data, size_t length, char quote, char *out, size_t size)
{
    struct printer p = {.quote = quote};
    bool is_read = false;
    assert(size >= sizeof "...");
    for (size_t width = 0; width <= sizeof(uint64_t) && length <= MESSAGE_MOST && !is_read; width += MAX(width, 1))
        is_read = messages_put(&p, data, length, width);
    if (is_read) {
        buffer_add(&p.text, "", 1);
        char *masked = secret_value_shown("", (char *)p.text.data);
        char *shown = text_visible(masked, strlen(masked), 0);
        const bool fits = strlen(shown) < size;
        const size_t kept = fits ? size : plain_prefix_length(shown, size - sizeof "...");
        snprintf(out, size, "%.*s%s", (int)kept, shown, fits ? "" : "...");
        free(shown);
        free(masked);
    }
    free(p.text.data);
    return is_read;
}
