#include "store/mask.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "store/hosts.h"
#include "store/internal.h"
#include "trace/msgpack.h"
#include "trace/record.h"
#include "util/alloc.h"

#define SECRETS_MOST 256
#define VALUE_MOST (128 << 10) /* the kernel's limit for one variable */

struct secret {
    char *name;
    char *placeholder;
    char *value; /* NULL if it is neither in the run nor in our environment */
    size_t length;
    bool is_in_run; /* the streams hold its real value */
};

struct mask {
    struct secret *secret; /* the longest first, since one value may contain another */
    size_t count;
    bool is_stored_masked;
    bool holds_values; /* A merged run can have both placeholders and real values. */
    bool is_revealed;
};

static bool ends_with_any(const char *word, size_t length, const char *const *list, bool must_be_whole)
{
    for (; *list; list++) {
        size_t n = strlen(*list);
        bool fits = must_be_whole ? n == length : n <= length;
        if (fits && !strncasecmp(word + length - n, *list, n))
            return true;
    }
    return false;
}

/* Masking can change a replay, so this is stricter than the names whose values `drd diff` declines to quote. */
bool mask_is_secret_name(const char *name, size_t length)
{
    static const char *const endings[] = {"token", "tokens", "secret",     "secrets",     "password",   "passwd",
                                          "key",   "keys",   "credential", "credentials", "passphrase", NULL};
    static const char *const words[] = {"pass", "pgpass", "sshpass", "pw",  "pat",    "auth",    "jwt",
                                        "dsn",  "cred",   "creds",   "psw", "cookie", "webhook", NULL};
    static const char *const places[] = {"file", "path", "dir", "sock", NULL};
    bool is_secret = false;
    for (size_t at = 0; at < length;) {
        const char *end = memchr(name + at, '_', length - at);
        size_t n = end ? (size_t)(end - name) - at : length - at;
        if (!end && ends_with_any(name + at, n, places, true))
            return false;
        is_secret |= ends_with_any(name + at, n, endings, false) || ends_with_any(name + at, n, words, true);
        at += n + 1;
    }
    return is_secret;
}

static int longest_first(const void *a, const void *b)
{
    const struct secret *x = a;
    const struct secret *y = b;
    if (x->length != y->length)
        return x->length > y->length ? -1 : 1;
    return strcmp(x->name, y->name);
}

/* The hosts of a merged run often have the same secrets. */
static bool is_known(const struct mask *m, const char *name, size_t name_length, const char *value, size_t length)
{
    for (const struct secret *s = m->secret; s < m->secret + m->count; s++) {
        const bool is_alike = s->length == length && s->is_in_run == m->holds_values &&
                              strlen(s->name) == name_length && !memcmp(s->name, name, name_length);
        if (is_alike && (!value || (s->value && !memcmp(s->value, value, length))))
            return true;
    }
    return false;
}

/* The placeholder depends on the name and the length only, so that it is equal in the runs of different jobs. */
static void secret_add(struct mask *m, const char *name, size_t name_length, const char *value, size_t length)
{
    if (length < MASK_VALUE_LEAST || length > VALUE_MOST || m->count == SECRETS_MOST)
        return;
    if (is_known(m, name, name_length, value, length))
        return;

    char head[MASK_VALUE_LEAST + 1];
    snprintf(head, sizeof head, MASK_PREFIX "%04x", (unsigned)(XXH3_64bits(name, name_length) & 0xffff));
    struct secret *s = ARRAY_ADD(m->secret, m->count);
    *s = (struct secret){.name = xstrndup(name, name_length), .placeholder = xmalloc(length), .length = length};
    s->is_in_run = m->holds_values;
    s->value = value ? xmemdup(value, length) : NULL;
    memcpy(memset(s->placeholder, 'x', length), head, MASK_VALUE_LEAST);
    qsort(m->secret, m->count, sizeof *m->secret, longest_first);
}

static void variable_see(struct mask *m, const char *variable, size_t length, const char *const *names, size_t count)
{
    const char *equals = memchr(variable, '=', length);
    if (!equals)
        return;

    const size_t name_length = (size_t)(equals - variable);
    bool is_secret = mask_is_secret_name(variable, name_length) && !memchr(variable, '\n', name_length);
    for (size_t i = 0; i < count; i++)
        is_secret |= strlen(names[i]) == name_length && !memcmp(names[i], variable, name_length);
    if (is_secret)
        secret_add(m, variable, name_length, equals + 1, length - name_length - 1);
}

bool mask_begin(struct store *s, char *const *environment, const char *const *names, size_t count, struct drd_error *e)
{
    struct mask *m = xcalloc(1, sizeof *m);
    m->is_stored_masked = true;
    for (char *const *variable = environment; *variable; variable++)
        variable_see(m, *variable, strlen(*variable), names, count);

    char *list = NULL;
    size_t size;
    FILE *out = xopen_memstream(&list, &size);
    for (size_t i = 0; i < m->count; i++)
        fprintf(out, "%zu %s\n", m->secret[i].length, m->secret[i].name);
    fclose(out);

    bool is_noted = store_fact_set(s, MASKED_FACT, list, e);
    free(list);
    mask_free(s->mask);
    s->mask = m;
    return is_noted;
}

static void listed_load(struct mask *m, char *list)
{
    for (char *rest, *line = strtok_r(list, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        char *name;
        size_t length = strtoul(line, &name, 10);
        if (*name++ != ' ')
            continue;
        const char *value = getenv(name);
        secret_add(m, name, strlen(name), value && strlen(value) == length ? value : NULL, length);
    }
}

/* The first process got the recorder's environment. */
static void recorded_load(struct mask *m, struct store *s, uint32_t first_process)
{
    m->holds_values = true;
    struct drd_error ignored = {0};
    struct trace_event start;
    struct unpack all;
    struct stream *stream = stream_open(s, first_process, &ignored);
    bool has_start = stream && stream_next(stream, &start, &ignored) > 0 && start.code == TRACE_START;
    if (has_start && trace_map_find(start.field_bytes[0], "env", &all) && all.type == UNPACK_ARRAY && all.data) {
        const uint8_t *end = all.data + all.length;
        const uint8_t *p = unpack_next(all.data, end, &all);
        struct unpack one;
        for (uint32_t i = 0; p && i < all.count && (p = unpack_next(p, end, &one)) && one.type == UNPACK_STR; i++)
            variable_see(m, (const char *)one.data, one.length, NULL, 0);
    }
    stream_close(stream);
}

static struct mask *mask_of(struct store *s)
{
    if (s->mask)
        return s->mask;

    struct mask loaded = {0};
    s->mask = xcalloc(1, sizeof *s->mask); /* It stays empty while the run is read to fill it. */
    loaded.is_stored_masked = store_fact(s, MASKED_FACT, NULL, 0);
    if (loaded.is_stored_masked) {
        char *list = store_fact_text(s, MASKED_FACT);
        listed_load(&loaded, list);
        free(list);
    }

    const struct host *host;
    size_t hosts;
    hosts_read(s, &host, &hosts, NULL);
    if (!hosts && !loaded.is_stored_masked)
        recorded_load(&loaded, s, 1);
    for (size_t i = 0; i < hosts; i++) {
        if (host[i].keeps_secrets)
            recorded_load(&loaded, s, host[i].first_process);
    }
    *s->mask = loaded;
    return s->mask;
}

static enum mask_way reading_way(const struct mask *m)
{
    if (m->is_revealed)
        return m->is_stored_masked ? MASK_RESTORE : MASK_KEEP;
    return m->holds_values ? MASK_HIDE : MASK_KEEP;
}

enum mask_way mask_way(struct store *s, bool is_writing)
{
    const struct mask *m = mask_of(s);
    if (!m->count)
        return MASK_KEEP;
    if (is_writing)
        return m->is_stored_masked ? MASK_HIDE : MASK_KEEP;
    return reading_way(m);
}

static bool is_applied(const struct secret *s, enum mask_way way)
{
    return s->value && !(way == MASK_RESTORE && s->is_in_run);
}

bool mask_occurs(const struct mask *m, enum mask_way way, const void *bytes, size_t length)
{
    for (size_t i = 0; way != MASK_KEEP && length && i < m->count; i++) {
        const struct secret *s = &m->secret[i];
        if (is_applied(s, way) && memmem(bytes, length, way == MASK_HIDE ? s->value : s->placeholder, s->length))
            return true;
    }
    return false;
}

void mask_apply(const struct mask *m, enum mask_way way, void *bytes, size_t length)
{
    char *end = (char *)bytes + length;
    for (size_t i = 0; way != MASK_KEEP && length && i < m->count; i++) {
        const struct secret *s = &m->secret[i];
        const char *from = way == MASK_HIDE ? s->value : s->placeholder;
        const char *to = way == MASK_HIDE ? s->placeholder : s->value;
        if (!is_applied(s, way))
            continue;
        for (char *at = bytes; (at = memmem(at, (size_t)(end - at), from, s->length)); at += s->length)
            memcpy(at, to, s->length);
    }
}

bool mask_reveal(struct store *s, bool reveal)
{
    struct mask *m = mask_of(s);
    bool previous = m->is_revealed;
    m->is_revealed = reveal;
    return previous;
}

bool mask_is_stored(struct store *s)
{
    return mask_of(s)->is_stored_masked;
}

void mask_text(struct store *s, char *text)
{
    mask_bytes(s, text, strlen(text));
}

void mask_bytes(struct store *s, void *bytes, size_t length)
{
    mask_apply(mask_of(s), MASK_HIDE, bytes, length);
}

size_t mask_missing(struct store *s, char *out, size_t size)
{
    const struct mask *m = mask_of(s);
    size_t missing = 0;
    *out = '\0';
    for (size_t i = 0; i < m->count; i++) {
        size_t used = strlen(out);
        if (!m->secret[i].value)
            snprintf(out + used, size - used, "%s%s", missing++ ? ", " : "", m->secret[i].name);
    }
    return missing;
}

void mask_free(struct mask *m)
{
    for (size_t i = 0; m && i < m->count; i++) {
        free(m->secret[i].name);
        free(m->secret[i].placeholder);
        free(m->secret[i].value);
    }
    if (m)
        free(m->secret);
    free(m);
}
