#include "store/mask.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/hosts.h"
#include "store/internal.h"
#include "store/user_key.h"
#include "trace/msgpack.h"
#include "trace/record.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/secret.h"
#include "util/text.h"

#define LOADED_MOST 4096 /* of a run's list, which anybody may have written */

/* A search looks at GRAM bytes in every STRIDE, so its time does not grow with the number of secrets. Each occurrence
 * has such a gram among its first SECRET_LEAST bytes. */
#define GRAM 4
#define STRIDE (SECRET_LEAST - GRAM + 1)
#define GRAM_BITS 14

/* Entry 1 + STRIDE * i + k stands for the gram at byte k of secret i. Entries with equal hashes form a list. */
struct grams {
    uint32_t first[1 << GRAM_BITS];
    uint32_t next[];
};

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
    struct grams *grams[MASK_RESTORE + 1]; /* by way; NULL: there is nothing to replace */
    struct map labels;                     /* how many learned variables have each name */
    bool has_learned;
    bool is_unsettled; /* The run may hold a secret that was learned later. */
    bool is_stored_masked;
    bool holds_values; /* A merged run can have both placeholders and real values. */
    bool is_revealed;
};

static struct mask *mask_of(struct store *s);

static bool comes_before(const struct masked *s, const struct secret *secret)
{
    return s->length != secret->length ? s->length > secret->length : strcmp(s->name, secret->name) <= 0;
}

static bool is_applied(const struct masked *s, enum mask_way way)
{
    return s->value && !(way == MASK_RESTORE && s->is_in_run);
}

static const char *sought(const struct masked *s, enum mask_way way)
{
    return way == MASK_HIDE ? s->value : s->placeholder;
}

static uint32_t gram_hash(const char *bytes)
{
    uint32_t gram;
    memcpy(&gram, bytes, GRAM);
    return gram * 2654435761u >> (32 - GRAM_BITS);
}

/* Follows each change of the list. */
static void grams_make(struct mask *m)
{
    for (enum mask_way way = MASK_HIDE; way <= MASK_RESTORE; way++) {
        struct grams *g = NULL;
        for (uint32_t entry = 1; entry <= STRIDE * m->count; entry++) {
            const struct masked *s = &m->secret[(entry - 1) / STRIDE];
            if (!is_applied(s, way))
                continue;
            assert(s->length >= SECRET_LEAST);
            g = g ?: xcalloc(1, sizeof *g + (1 + STRIDE * m->count) * sizeof *g->next);
            uint32_t *first = &g->first[gram_hash(sought(s, way) + (entry - 1) % STRIDE)];
            g->next[entry] = *first;
            *first = entry;
        }
        free(m->grams[way]);
        m->grams[way] = g;
    }
}

/* The first secret of the list, from number `from` on, that occurs in the bytes. m->count if there is none. */
static size_t first_occurring(const struct mask *m, enum mask_way way, size_t from, const char *bytes, size_t length)
{
    const struct grams *g = m->grams[way];
    size_t found = m->count;
    for (size_t at = 0; g && from < found && at + GRAM <= length; at += STRIDE) {
        for (uint32_t entry = g->first[gram_hash(bytes + at)]; entry; entry = g->next[entry]) {
            const size_t i = (entry - 1) / STRIDE;
            const size_t before = (entry - 1) % STRIDE;
            const struct masked *s = &m->secret[i];
            const bool fits = before <= at && s->length <= length - (at - before);
            if (from <= i && i < found && fits && !memcmp(bytes + at - before, sought(s, way), s->length))
                found = i;
        }
    }
    return found;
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
    if (is_known(m, secret))
        return;

    struct masked *s = ARRAY_ADD(m->secret, m->count);
    for (; s > m->secret && !comes_before(s - 1, secret); s--)
        *s = s[-1];
    *s = (struct masked){.name = xstrdup(secret->name), .length = secret->length, .is_in_run = m->holds_values};
    if (secret->value) {
        s->value = xmemdup(secret->value, secret->length);
        s->placeholder = xmemdup(secret->placeholder, secret->length);
    }
}

static struct secret secret_of(const struct masked *s)
{
    return (struct secret){s->name, s->value, s->placeholder, s->length};
}

static void values_give(const struct mask *m, void (*take)(const struct secret *secret))
{
    for (size_t i = 0; i < m->count; i++) {
        const struct secret secret = secret_of(&m->secret[i]);
        if (secret.value)
            take(&secret);
    }
}

static bool is_listed(const char *variable, const char *const *names, size_t count)
{
    const size_t length = strcspn(variable, "=");
    for (size_t i = 0; i < count; i++) {
        if (text_bytes_are(variable, length, names[i]))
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

static bool has_value(const struct mask *m, const struct secret *secret)
{
    for (const struct masked *s = m->secret; s < m->secret + m->count; s++) {
        if (s->value && s->length == secret->length && !memcmp(s->value, secret->value, s->length))
            return true;
    }
    return false;
}

/* A flag often repeats a variable, and a run has one placeholder for a value. */
static void new_value_add(void *mask, const struct secret *secret)
{
    if (!has_value(mask, secret))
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
    grams_make(m);
    values_give(m, secret_remember);

    mask_free(s->mask);
    s->mask = m;
    return facts_write(s, m, e);
}

/* ---- secrets that the recorded processes show ---- */

struct novelty {
    const struct mask *mask;
    bool is_new;
};

static void novelty_see(void *novelty, const struct secret *secret)
{
    struct novelty *n = novelty;
    n->is_new = n->is_new || !has_value(n->mask, secret);
}

/* A name without a value comes from the parent run. The new run takes it over, and so has the same placeholder. */
static bool has_name(const struct mask *m, const char *name)
{
    for (size_t i = 0; i < m->count; i++) {
        if (m->secret[i].value && text_is(m->secret[i].name, name))
            return true;
    }
    return false;
}

/* The variable from which a replay takes the value. A name has one value, so a second API_TOKEN is API_TOKEN_2. */
static char *label_make(struct mask *m, const char *variable)
{
    const size_t length = strcspn(variable, "=");
    for (char **own = environ; own && *own; own++) { /* A script may only have renamed a variable of ours. */
        const size_t own_length = strcspn(*own, "=");
        if (text_is(*own + own_length, variable + length))
            return xstrndup(*own, own_length);
    }

    char *name = secret_variable_name(variable, length);
    char *label = xstrdup(name);
    uintptr_t number = (uintptr_t)map_get(&m->labels, map_text_key(name)) ?: 1;
    while (has_name(m, label)) {
        free(label);
        label = xasprintf("%s_%zu", name, (size_t)++number);
    }
    map_put(&m->labels, map_text_key(name), (void *)number);
    free(name);
    return label;
}

void mask_learn(void *store, const char *variable, bool is_listed)
{
    struct mask *m = mask_of(store);
    struct novelty novelty = {.mask = m};
    assert(m->is_stored_masked);
    secrets_learn(variable, NULL, is_listed, novelty_see, &novelty);
    if (!novelty.is_new)
        return;

    char *label = label_make(m, variable);
    secrets_learn(variable, label, is_listed, new_value_add, m);
    free(label);
    grams_make(m);
    m->has_learned = m->is_unsettled = true;
}

bool mask_settle(struct store *s, struct drd_error *e)
{
    struct mask *m = mask_of(s);
    if (!m->is_unsettled)
        return true;
    m->is_unsettled = !facts_write(s, m, e) || !chunks_mask_again(s, e);
    return !m->is_unsettled;
}

bool mask_remember_learned(struct store *s)
{
    const struct mask *m = mask_of(s);
    if (m->has_learned)
        values_give(m, secret_share);
    return m->has_learned;
}

/* ---- stored runs ---- */

struct listed {
    struct mask *mask;
    const char *name;
    size_t length;
    const char *digests; /* MASK_DIGESTS_FACT */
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

/* The command that made the run still has the learned values. Its other runs may have had others under that name. */
static void learned_found(void *context, const struct secret *secret)
{
    const struct listed *listed = context;
    char digest[USER_DIGEST];
    const bool may_fit = secret->length == listed->length && text_is(secret->name, listed->name);
    if (may_fit && user_key_digest(secret->value, secret->length, false, digest) && strstr(listed->digests, digest))
        listed_found(context, secret);
}

static void listed_load(struct mask *m, char *list, const char *digests)
{
    for (char *rest, *line = strtok_r(list, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        char *name;
        const size_t length = strtoul(line, &name, 10);
        if (*name++ != ' ' || m->count >= LOADED_MOST)
            continue;

        /* As with env(1), the command's value overrides the environment's. */
        struct listed listed = {.mask = m, .name = name, .length = length, .digests = digests};
        secrets_noted(listed_search, &listed);
        if (listed.is_found)
            continue;

        const char *value = getenv(name);
        char *variable = xasprintf("%s=%s", name, value ? value : "");
        listed_search(&listed, variable, true);
        if (!listed.is_found)
            secrets_shared(learned_found, &listed);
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
        for (uint32_t i = 0;
             p && i < all.count && m->count < LOADED_MOST && (p = unpack_next(p, end, &one)) && one.type == UNPACK_STR;
             i++)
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
        char *digests = store_fact_text(s, MASK_DIGESTS_FACT);
        listed_load(&loaded, list, digests);
        free(digests);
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
    grams_make(&loaded);
    values_give(&loaded, secret_remember);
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

bool mask_may_change(const struct mask *m, enum mask_way way)
{
    return m->grams[way];
}

bool mask_occurs(const struct mask *m, enum mask_way way, const void *bytes, size_t length)
{
    return first_occurring(m, way, 0, bytes, length) < m->count;
}

void mask_apply(const struct mask *m, enum mask_way way, void *bytes, size_t length)
{
    for (size_t i = 0; (i = first_occurring(m, way, i, bytes, length)) < m->count; i++) {
        const struct masked *s = &m->secret[i];
        secret_replace(bytes, length, sought(s, way), way == MASK_HIDE ? s->placeholder : s->value, s->length);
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
    return mask_may_change(mask_of(s), MASK_HIDE);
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
        if (is_first_of_name(m, i) && !is_confirmed(m, name, digests))
            text_appendf(out, size, "%s%s", missing++ ? ", " : "", name);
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
    if (m) {
        free(m->secret);
        free(m->grams[MASK_HIDE]);
        free(m->grams[MASK_RESTORE]);
        map_fini(&m->labels);
    }
    free(m);
}
