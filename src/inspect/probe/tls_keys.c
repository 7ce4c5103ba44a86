/* The stops are in functions that run only in handshakes and key updates. What they yield are candidates: a wrong one
 * fails the authentication of every record. */
#include "probe/tls_keys.h"

#include <stdlib.h>
#include <string.h>

#include "replay/object.h"
#include "util/alloc.h"

#define RETURN_ADDRESS 8
#define KEY_SHORT 16
#define IV_SHORT 4
#define KEY_BLOCK_MAX (2 * (TLS_KEY_MAX + TLS_IV_MAX))

enum door_kind {
    DOOR_GO,         /* f(key, iv []byte) */
    DOOR_KDF,        /* f(context, out, length, ...) */
    DOOR_KDF_POINTER /* f(context, out, &length) */
};

/* Go keeps these functions in its tables of cipher suites, so it never inlines them. libssl derives keys by the first
 * of the others in version 3, and by the second in 1.1.1. */
static const struct door {
    const char *function;
    enum door_kind kind;
} doors[] = {
    {"crypto/tls.aeadAESGCM", DOOR_GO},           {"crypto/tls.aeadAESGCMTLS13", DOOR_GO},
    {"crypto/tls.aeadChaCha20Poly1305", DOOR_GO}, {"EVP_KDF_derive", DOOR_KDF},
    {"EVP_PKEY_derive", DOOR_KDF_POINTER},
};
#define DOORS (sizeof doors / sizeof *doors)

struct reading {
    struct tls_party *party;
    bool has_begun;
    struct sites sites;
    struct map latest; /* by thread: struct tls_key with what OpenSSL derived last, if that has a key's length */
};

static bool is_key_length(uint64_t length)
{
    return length == KEY_SHORT || length == TLS_KEY_MAX;
}

static void key_add(struct reading *r, const struct hit *h, const uint8_t *key, size_t key_length, const uint8_t *iv,
                    size_t iv_length)
{
    struct tls_key *k = ARRAY_ADD(r->party->key, r->party->keys);
    *k = (struct tls_key){h->event, .key_length = (uint8_t)key_length, .iv_length = (uint8_t)iv_length};
    memcpy(k->key, key, key_length);
    memcpy(k->iv, iv, iv_length);
}

/* ---- Go ---- */

struct go_slice {
    uint64_t address, length, capacity;
};

static void go_arguments_take(struct reading *r, struct hit *h, const struct go_slice slice[2])
{
    uint8_t key[TLS_KEY_MAX];
    uint8_t iv[TLS_IV_MAX];
    if (!is_key_length(slice[0].length) || (slice[1].length != IV_SHORT && slice[1].length != TLS_IV_MAX))
        return;
    if (reader_read(h->reader, slice[0].address, key, slice[0].length) &&
        reader_read(h->reader, slice[1].address, iv, slice[1].length))
        key_add(r, h, key, slice[0].length, iv, slice[1].length);
}

/* Go passes arguments in registers since 1.17. The function table does not tell 1.16 from 1.17. */
static void go_hit(struct reading *r, struct hit *h)
{
    const uint64_t *value = h->machine.stop->registers.value;
    struct go_slice slice[2] = {{value[RAX], value[RBX], 0}, {value[RDI], value[RSI], 0}};
    go_arguments_take(r, h, slice);
    if (h->program->go->table.version < PCLNTAB_1_18 && reader_read(h->reader, h->machine.base, slice, sizeof slice))
        go_arguments_take(r, h, slice);
}

/* ---- OpenSSL ---- */

/* TLS 1.2 derives one block: the client's key, the server's key, and their IVs. Some versions derive IVs of 12 bytes
 * for AES-GCM, and use the block as if they had 4. */
static void key_block_take(struct reading *r, const struct hit *h, const uint8_t *block, size_t length)
{
    static const struct {
        size_t key, iv;
    } shapes[] = {{KEY_SHORT, IV_SHORT}, {TLS_KEY_MAX, IV_SHORT}, {TLS_KEY_MAX, TLS_IV_MAX}};
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        const size_t key = shapes[i].key;
        const size_t iv = shapes[i].iv;
        if (length != 2 * (key + iv) && length != 2 * (key + TLS_IV_MAX))
            continue;
        key_add(r, h, block, key, block + 2 * key, iv);
        key_add(r, h, block + key, key, block + 2 * key + iv, iv);
    }
}

static bool argument_get(struct hit *h, const char *name, uint64_t *out)
{
    struct value v;
    return hit_find(h, h->reader, name, &v) && value_copy(h->reader, v, 0, out, sizeof *out);
}

/* TLS 1.3 derives a key, and then its IV. */
static void openssl_hit(struct reading *r, struct hit *h, enum door_kind kind)
{
    uint8_t derived[KEY_BLOCK_MAX];
    uint64_t address;
    uint64_t length;
    if (!argument_get(h, "out", &address) || !argument_get(h, "length", &length))
        return;
    if (kind == DOOR_KDF_POINTER && !reader_word(h->reader, length, &length))
        return;
    if (length > sizeof derived || !reader_read(h->reader, address, derived, length))
        return;

    struct tls_key *latest = map_get(&r->latest, h->thread);
    if (!latest)
        map_put(&r->latest, h->thread, latest = xcalloc(1, sizeof *latest));
    if (length == TLS_IV_MAX && latest->key_length)
        key_add(r, h, latest->key, latest->key_length, derived, length);
    latest->key_length = is_key_length(length) ? (uint8_t)length : 0;
    memcpy(latest->key, derived, latest->key_length);
    key_block_take(r, h, derived, length);
}

/* ---- the session ---- */

static void argument_add(struct site *site, const char *name, uint8_t reg)
{
    struct variable *v = site_variable_add(site, name, strlen(name), &type_uint);
    v->piece[v->pieces++] = (struct variable_piece){reg, 8, 0};
}

/* `door` receives the door of each site. */
static void door_site_add(struct reading *r, const struct door *d, uint64_t address, const struct door ***door)
{
    size_t count = r->sites.count;
    *ARRAY_ADD(*door, count) = d;
    struct site *site = site_add(&r->sites, address);
    site->base_offset = RETURN_ADDRESS;
    if (d->kind != DOOR_GO) {
        argument_add(site, "out", RSI);
        argument_add(site, "length", RDX);
    }
}

static bool on_begin(void *context, struct session *s, struct program *p, const struct store_process *process,
                     struct drd_error *e)
{
    struct reading *r = context;
    const struct door **door = NULL;
    struct pclntab_function f;
    (void)process, (void)e;
    r->has_begun = true;
    for (const struct door *d = doors; p->go && d < doors + DOORS; d++) {
        if (d->kind == DOOR_GO && pclntab_lookup(&p->go->table, d->function, &f))
            door_site_add(r, d, f.entry, &door);
    }
    for (size_t i = 0; i < p->files; i++) {
        struct object *o = object_open_file(p->file[i].file, &p->file[i].id);
        for (const struct door *d = doors; d < doors + DOORS; d++) {
            const uint64_t offset = d->kind == DOOR_GO ? 0 : object_function(o, d->function);
            if (offset)
                door_site_add(r, d, p->file[i].base + offset, &door);
        }
        object_close(o);
    }

    for (size_t i = 0; door && i < r->sites.count; i++)
        session_add(s, &r->sites.site[i], door[i]->kind != DOOR_GO, (void *)door[i]);
    free(door);
    return true;
}

static enum session_next on_hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    const struct door *door = cookie;
    (void)e;
    if (door->kind == DOOR_GO)
        go_hit(context, h);
    else
        openssl_hit(context, h, door->kind);
    return SESSION_GO_ON;
}

static void on_end(void *context)
{
    struct reading *r = context;
    map_free(&r->latest);
    sites_fini(&r->sites);
}

bool tls_keys_read(const struct probe_run *run, size_t index, struct tls_party *party, struct drd_error *e)
{
    struct reading r = {.party = party};
    const struct session_client client = {&r, on_begin, on_hit, .end = on_end};
    const bool is_read = session_run_one(run, &run->process[index], &client, e);
    party->has_failed = !is_read && r.has_begun;
    return is_read;
}
