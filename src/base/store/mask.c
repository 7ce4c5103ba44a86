#include "store/mask.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/hosts.h"
#include "store/internal.h"
#include "store/user_key.h"
#include "trace/msgpack.h"
#include "trace/record.h"
#include "util/alloc.h"
#include "util/secret.h"

#define SECRETS_MOST 256

struct masked {
    char *name;
    char *value; /* NULL if it is neither in the run nor in our environment */
    char *placeholder;
    size_t length;
    bool is_in_run; /* the streams hold its real value */
};

struct mask {
    struct masked *secret; /* the longest first, since one value may contain another */
    size_t count;
    bool is_stored_masked;
    bool holds_values; /* A merged run can have both placeholders and real values. */
    bool is_revealed;
};

static struct mask *mask_of(struct store *s);

static int longest_first(const void *a, const void *b)
{
    const struct masked *x = a;
    const struct masked *y = b;
    if (x->length != y->length)
        return x->length > y->length ? -1 : 1;
    return strcmp(x->name, y->name);
}

/* The hosts of a merged run often have the same secrets. */
static bool is_known(const struct mask *m, const struct secret *secret)
{
    for (size_t i = 0; i < m->count; i++) {
        const struct masked *s = &m->secret[i];
        if (s->length != secret->length || s->is_in_run != m->holds_values || strcmp(s->name, secret->name) != 0)
            continue;
        if (!secret->value || (s->value && !memcmp(s->value, secret->value, s->length)))
            return true;
    }
    return false;
}

static void secret_add(void *mask, const struct secret *secret)
{
    struct mask *m = mask;
    if (m->count == SECRETS_MOST || is_known(m, secret))
        return;

    struct masked *s = ARRAY_ADD(m->secret, m->count);
    *s = (struct masked){.name = xstrdup(secret->name), .length = secret->length, .is_in_run = m->holds_values};
    if (secret->value) {
        s->value = xmemdup(secret->value, secret->length);
        s->placeholder = xmemdup(secret->placeholder, secret->length);
        secret_remember(secret);
    }
    qsort(m->secret, m->count, sizeof *m->secret, longest_first);
}

static struct secret secret_of(const struct masked *s)
{
    return (struct secret){s->name, s->value, s->placeholder, s->length};
}

static bool is_listed(const char *variable, const char *const *names, size_t count)
{
    const size_t length = strcspn(variable, "=");
    for (size_t i = 0; i < count; i++) {
        if (strlen(names[i]) == length && !memcmp(names[i], variable, length))
            return true;
    }
    return false;
}

static bool facts_write(struct store *s, const struct mask *m, struct drd_error *e)
{
    char *list = NULL;
    char *digests = NULL;
    size_t list_size;
    size_t digests_size;
    FILE *list_out = xopen_memstream(&list, &list_size);
    FILE *digests_out = xopen_memstream(&digests, &digests_size);
    bool has_digests = m->count > 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct masked *secret = &m->secret[i];
        char digest[USER_DIGEST] = "";
        fprintf(list_out, "%zu %s\n", secret->length, secret->name);
        if (!secret->value)
            continue;
        has_digests = has_digests && user_key_digest(secret->value, secret->length, true, digest);
        fprintf(digests_out, "%s %s\n", digest, secret->name);
    }
    fclose(list_out);
    fclose(digests_out);

    bool is_written = store_fact_set(s, MASKED_FACT, list, e);
    is_written = is_written && (!has_digests || store_fact_set(s, MASK_DIGESTS_FACT, digests, e));
    free(list);
    free(digests);
    return is_written;
}

/* A flag often repeats a variable, and a run has one placeholder for a value. */
static void new_value_add(void *mask, const struct secret *secret)
{
    const struct mask *m = mask;
    for (const struct masked *s = m->secret; s < m->secret + m->count; s++) {
        if (s->value && s->length == secret->length && !memcmp(s->value, secret->value, s->length))
            return;
    }
    secret_add(mask, secret);
}

static void noted_add(void *mask, const char *variable, bool is_listed)
{
    secrets_find(variable, strlen(variable), is_listed, new_value_add, mask);
}

bool mask_begin(struct store *s, const struct mask_sources *sources, struct drd_error *e)
{
    struct mask *m = xcalloc(1, sizeof *m);
    m->is_stored_masked = true;
    for (char *const *variable = sources->environment; *variable; variable++)
        secrets_find(*variable, strlen(*variable), is_listed(*variable, sources->names, sources->count), secret_add, m);

    /* A secret that is unset here stays listed, because the new run has its placeholder. */
    const struct mask *inherited = sources->parent ? mask_of(sources->parent) : NULL;
    for (size_t i = 0; inherited && i < inherited->count; i++) {
        const struct secret secret = secret_of(&inherited->secret[i]);
        secret_add(m, &secret);
    }
    secrets_noted(noted_add, m);

    mask_free(s->mask);
    s->mask = m;
    return facts_write(s, m, e);
}

struct listed {
    struct mask *mask;
    const char *name;
    size_t length;
    bool is_found;
};

static void listed_found(void *context, const struct secret *secret)
{
    struct listed *listed = context;
    if (secret->length != listed->length || strcmp(secret->name, listed->name) != 0)
        return;
    secret_add(listed->mask, secret);
    listed->is_found = true;
}

static void listed_search(void *listed, const char *variable, bool is_listed)
{
    (void)is_listed;
    secrets_find(variable, strlen(variable), true, listed_found, listed);
}

static void listed_load(struct mask *m, char *list)
{
    for (char *rest, *line = strtok_r(list, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        char *name;
        const size_t length = strtoul(line, &name, 10);
        if (*name++ != ' ')
            continue;

        /* As with env(1), the command's value overrides the environment's. */
        struct listed listed = {.mask = m, .name = name, .length = length};
        secrets_noted(listed_search, &listed);
        if (listed.is_found)
            continue;

        const char *value = getenv(name);
        char *variable = xasprintf("%s=%s", name, value ? value : "");
        listed_search(&listed, variable, true);
        secret_add(m, &(struct secret){.name = name, .length = listed.length}); /* if none was found */
        free(variable);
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
            secrets_find((const char *)one.data, one.length, false, secret_add, m);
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

static bool is_applied(const struct masked *s, enum mask_way way)
{
    return s->value && !(way == MASK_RESTORE && s->is_in_run);
}

bool mask_occurs(const struct mask *m, enum mask_way way, const void *bytes, size_t length)
{
    for (size_t i = 0; way != MASK_KEEP && length && i < m->count; i++) {
        const struct masked *s = &m->secret[i];
        if (is_applied(s, way) && memmem(bytes, length, way == MASK_HIDE ? s->value : s->placeholder, s->length))
            return true;
    }
    return false;
}

void mask_apply(const struct mask *m, enum mask_way way, void *bytes, size_t length)
{
    for (size_t i = 0; way != MASK_KEEP && length && i < m->count; i++) {
        const struct masked *s = &m->secret[i];
        const char *from = way == MASK_HIDE ? s->value : s->placeholder;
        const char *to = way == MASK_HIDE ? s->placeholder : s->value;
        if (is_applied(s, way))
            secret_replace(bytes, length, from, to, s->length);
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

bool mask_has_values(struct store *s)
{
    const struct mask *m = mask_of(s);
    for (size_t i = 0; i < m->count; i++) {
        if (m->secret[i].value)
            return true;
    }
    return false;
}

void mask_text(struct store *s, char *text)
{
    mask_bytes(s, text, strlen(text));
}

void mask_bytes(struct store *s, void *bytes, size_t length)
{
    mask_apply(mask_of(s), MASK_HIDE, bytes, length);
}

void mask_truncated(struct store *s, void *bytes, size_t length)
{
    const struct mask *m = mask_of(s);
    mask_apply(m, MASK_HIDE, bytes, length);
    for (size_t i = 0; length && i < m->count; i++) {
        const struct secret secret = secret_of(&m->secret[i]);
        const size_t begun = secret.value ? secret_begun(&secret, bytes, length) : 0;
        if (begun >= SECRET_LEAST)
            memcpy((char *)bytes + length - begun, secret.placeholder, begun);
    }
}

/* Whether we hold every value that the run has a digest of under this name. */
static bool is_confirmed(const struct mask *m, const char *name, const char *digests)
{
    size_t held = 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct masked *s = &m->secret[i];
        char digest[USER_DIGEST];
        if (s->is_in_run || strcmp(s->name, name) != 0)
            continue;
        if (!s->value || !user_key_digest(s->value, s->length, false, digest) || !strstr(digests, digest))
            return false;
        held++;
    }

    size_t recorded = 0;
    char *ending = xasprintf(" %s\n", name);
    for (const char *p = digests; (p = strstr(p, ending)); p++)
        recorded++;
    free(ending);
    return held == recorded;
}

static bool is_first_of_name(const struct mask *m, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (!strcmp(m->secret[i].name, m->secret[index].name))
            return false;
    }
    return true;
}

size_t mask_missing(struct store *s, char *out, size_t size)
{
    const struct mask *m = mask_of(s);
    char *digests = store_fact_text(s, MASK_DIGESTS_FACT);
    size_t missing = 0;
    *out = '\0';
    for (size_t i = 0; i < m->count; i++) {
        const char *name = m->secret[i].name;
        const size_t used = strlen(out);
        if (is_first_of_name(m, i) && !is_confirmed(m, name, digests))
            snprintf(out + used, size - used, "%s%s", missing++ ? ", " : "", name);
    }
    free(digests);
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
