#include "protocol/bolt.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "util/map.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/bytes.h"

enum { PAGE_HEADER = 16, PAGE_BRANCH = 1, PAGE_LEAF = 2, ELEMENT = 16, IS_BUCKET = 1, BUCKET_HEADER = 16 };
enum { META_MAGIC = 16, META_PAGE_SIZE = 24, META_ROOT = 32, META_TRANSACTION = 64, META_CHECKSUM = 72, META_END = 80 };
enum { META_FREE_LIST = 48, META_PAGES = 56, PAGE_FREE_LIST = 16 };
#define MAGIC 0xed0cdaedu
#define DEPTH_MAX 32
#define PAGE_SIZE_MAX 65536u
#define PROBE_LENGTH 4096 /* bolt reads this much to learn the page size, and then maps the file */
#define SPACE_LEAST (1u << 20)

/* A tree, as a page of the file or as bytes in the value of a bucket that is small. */
struct tree {
    uint64_t page;
    struct bolt_bytes here; /* page 0 */
};

struct bolt {
    uint8_t *file;  /* what was never written takes no memory */
    uint64_t space; /* the length of its mapping */
    uint64_t size;  /* as far as anything was put */
    uint32_t page_size;
    uint64_t transaction;
    uint64_t pages;             /* bolt_open: in use */
    uint64_t root, before;      /* pages: of the latest complete transaction, and of the one before */
    struct map written;         /* pages since then, as keys */
    struct map changed;         /* those of the latest transaction */
    struct stored_file *stored; /* bolt_open: it owns `file` */
};

static char known; /* a value for maps that are sets */

uint64_t bolt_number(struct bolt_bytes b)
{
    return b.length == 8 ? be64(b.data) : 0;
}

struct bolt *bolt_create(void)
{
    return xcalloc(1, sizeof(struct bolt));
}

void bolt_destroy(struct bolt *b)
{
    if (!b)
        return;
    if (b->space)
        munmap(b->file, b->space);
    map_fini(&b->written);
    map_fini(&b->changed);
    free(b);
}

/* --- pages --- */

/* FNV-1a of what stands before it. */
static bool meta_good(const uint8_t *p, size_t length)
{
    uint64_t sum = 0xcbf29ce484222325u;
    if (length < META_END || le32(p + META_MAGIC) != MAGIC)
        return false;
    for (size_t i = META_MAGIC; i < META_CHECKSUM; i++)
        sum = (sum ^ p[i]) * 0x100000001b3u;
    uint32_t size = le32(p + META_PAGE_SIZE);
    return sum == le64(p + META_CHECKSUM) && size >= 512 && size <= PAGE_SIZE_MAX && !(size & (size - 1));
}

/* With the further pages that belong to it. */
static struct bolt_bytes page_of(const struct bolt *b, uint64_t number)
{
    uint64_t at = b->page_size && number <= b->size / b->page_size ? number * b->page_size : b->size;
    if (at + PAGE_HEADER > b->size)
        return (struct bolt_bytes){NULL, 0};
    uint64_t length = (1 + (uint64_t)le32(b->file + at + 12)) * b->page_size;
    return (struct bolt_bytes){b->file + at, length < b->size - at ? length : b->size - at};
}

struct element {
    bool bucket;
    uint64_t page; /* of a branch */
    struct bolt_bytes key, value;
};

static unsigned elements(struct bolt_bytes page)
{
    return page.length < PAGE_HEADER ? 0 : le16(page.data + 10);
}

static bool is_branch(struct bolt_bytes page)
{
    return page.length >= PAGE_HEADER && le16(page.data + 8) == PAGE_BRANCH;
}

/* Leaf: {u32 flags, u32 place, u32 key, u32 value}; branch: {u32 place, u32 key, u64 page}. Places count from the
 * element. False: it is not within the page. */
static bool element_of(struct bolt_bytes page, unsigned i, struct element *e)
{
    size_t at = PAGE_HEADER + (size_t)i * ELEMENT;
    uint16_t kind = page.length >= PAGE_HEADER ? le16(page.data + 8) : 0;
    if ((kind != PAGE_BRANCH && kind != PAGE_LEAF) || at + ELEMENT > page.length)
        return false;
    const uint8_t *p = page.data + at;
    bool branch = kind == PAGE_BRANCH;
    uint64_t place = le32(branch ? p : p + 4), key = le32(branch ? p + 4 : p + 8), value = branch ? 0 : le32(p + 12);
    if (place + key + value > page.length - at)
        return false;
    e->bucket = !branch && le32(p) & IS_BUCKET;
    e->page = branch ? le64(p + 8) : 0;
    e->key = (struct bolt_bytes){p + place, key};
    e->value = (struct bolt_bytes){p + place + key, value};
    return true;
}

static int compare(struct bolt_bytes a, struct bolt_bytes b)
{
    size_t both = a.length < b.length ? a.length : b.length;
    int order = both ? memcmp(a.data, b.data, both) : 0;
    return order ? order : a.length < b.length ? -1 : a.length > b.length;
}

/* The last element whose key is not behind this one. */
static unsigned element_before(struct bolt_bytes page, struct bolt_bytes key)
{
    unsigned low = 0, high = elements(page);
    while (high - low > 1) {
        unsigned middle = low + (high - low) / 2;
        struct element e;
        if (element_of(page, middle, &e) && compare(e.key, key) <= 0)
            low = middle;
        else
            high = middle;
    }
    return low;
}

static struct bolt_bytes tree_page(const struct bolt *b, const struct tree *t)
{
    return t->page ? page_of(b, t->page) : t->here;
}

static bool tree_find(const struct bolt *b, const struct tree *t, struct bolt_bytes key, struct element *e)
{
    struct bolt_bytes page = tree_page(b, t);
    for (unsigned depth = 0; depth < DEPTH_MAX && elements(page); depth++) {
        if (!element_of(page, element_before(page, key), e))
            return false;
        if (!is_branch(page))
            return compare(e->key, key) == 0;
        page = page_of(b, e->page);
    }
    return false;
}

static bool bucket_find(const struct bolt *b, uint64_t root, const char *bucket, struct tree *t)
{
    struct element e;
    const struct bolt_bytes key = {(const uint8_t *)bucket, strlen(bucket)};
    if (!tree_find(b, &(struct tree){.page = root}, key, &e) || !e.bucket || e.value.length < BUCKET_HEADER)
        return false;
    t->page = le64(e.value.data);
    t->here = (struct bolt_bytes){e.value.data + BUCKET_HEADER, e.value.length - BUCKET_HEADER};
    return true;
}

/* --- what is in a bucket --- */

struct visit {
    const struct bolt *bolt;
    const struct map *only;    /* pages that are looked at; NULL: all */
    const struct tree *before; /* what stands there in the same way is passed over; NULL: nothing does */
    uint64_t left;             /* pages: a tree has each of them once */
    bolt_fn fn;
    void *context;
};

static void visit_page(struct visit *v, struct bolt_bytes page, unsigned depth)
{
    struct element e, old;
    for (unsigned i = 0, n = elements(page); i < n && element_of(page, i, &e); i++) {
        if (!is_branch(page)) {
            bool same = v->before && tree_find(v->bolt, v->before, e.key, &old) && !compare(old.value, e.value);
            if (!same && !e.bucket)
                v->fn(v->context, e.key, e.value);
        } else if (v->left && depth < DEPTH_MAX && (!v->only || map_get(v->only, e.page))) {
            v->left--;
            visit_page(v, page_of(v->bolt, e.page), depth + 1);
        }
    }
}

void bolt_each(const struct bolt *b, const char *bucket, bolt_fn fn, void *context)
{
    struct tree t;
    struct visit v = {.bolt = b, .left = b->page_size ? b->size / b->page_size : 0, .fn = fn, .context = context};
    if (bucket_find(b, b->root, bucket, &t))
        visit_page(&v, tree_page(b, &t), 0);
}

bool bolt_touched(const struct bolt *b, const char *bucket)
{
    struct tree t, old;
    if (!bucket_find(b, b->root, bucket, &t))
        return false;
    if (t.page)
        return map_get(&b->changed, t.page) != NULL;
    return !bucket_find(b, b->before, bucket, &old) || old.page || compare(old.here, t.here);
}

void bolt_changes(const struct bolt *b, const char *bucket, bolt_fn fn, void *context)
{
    struct tree t, old;
    bool had = bucket_find(b, b->before, bucket, &old);
    struct visit v = {b, &b->changed, had ? &old : NULL, b->changed.count, fn, context};
    if (bolt_touched(b, bucket) && bucket_find(b, b->root, bucket, &t))
        visit_page(&v, tree_page(b, &t), 0);
}

struct bolt_bytes bolt_get(const struct bolt *b, const char *bucket, const char *key)
{
    struct tree t;
    struct element e;
    bool found = bucket_find(b, b->root, bucket, &t) &&
                 tree_find(b, &t, (struct bolt_bytes){(const uint8_t *)key, strlen(key)}, &e);
    return found ? e.value : (struct bolt_bytes){NULL, 0};
}

static struct bolt_bytes edge(const struct bolt *b, const char *bucket, bool last)
{
    struct tree t;
    struct element e = {0};
    struct bolt_bytes page = {NULL, 0};
    if (bucket_find(b, b->root, bucket, &t))
        page = tree_page(b, &t);
    for (unsigned depth = 0; depth < DEPTH_MAX && elements(page); depth++) {
        if (!element_of(page, last ? elements(page) - 1 : 0, &e))
            break;
        if (!is_branch(page))
            return e.key;
        page = page_of(b, e.page);
    }
    return (struct bolt_bytes){NULL, 0};
}

struct bolt_bytes bolt_first(const struct bolt *b, const char *bucket)
{
    return edge(b, bucket, false);
}

struct bolt_bytes bolt_last(const struct bolt *b, const char *bucket)
{
    return edge(b, bucket, true);
}

/* --- what comes --- */

/* The mapping grows with the file, because batch systems limit the address space (ulimit -v). */
static void space_reserve(struct bolt *b, uint64_t size)
{
    uint64_t space = b->space ? b->space : SPACE_LEAST;
    while (space < size + PAGE_SIZE_MAX)
        space += space / 2;
    if (space == b->space)
        return;

    void *file = b->space
                     ? mremap(b->file, b->space, space, MREMAP_MAYMOVE)
                     : mmap(NULL, space, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (file == MAP_FAILED)
        out_of_memory(space);
    b->file = file;
    b->space = space;
}

static bool put(struct bolt *b, uint64_t offset, const uint8_t *data, size_t length)
{
    if (offset >= BOLT_FILE_MAX || length > BOLT_FILE_MAX - offset)
        return false;
    space_reserve(b, offset + length);
    if (data)
        memcpy(b->file + offset, data, length);
    b->size = offset + length > b->size ? offset + length : b->size;
    return true;
}

/* A meta page names a transaction that is later than the latest. */
static bool commit(struct bolt *b, const uint8_t *meta, size_t length)
{
    if (!meta_good(meta, length) || (b->root && le64(meta + META_TRANSACTION) <= b->transaction))
        return false;
    b->page_size = le32(meta + META_PAGE_SIZE);
    b->transaction = le64(meta + META_TRANSACTION);
    b->before = b->root;
    b->root = le64(meta + META_ROOT);
    return true;
}

bool bolt_write(struct bolt *b, uint64_t offset, const uint8_t *data, size_t length)
{
    if (!data || !length || !put(b, offset, data, length))
        return false;
    uint32_t size = b->page_size ? b->page_size : 4096;
    for (uint64_t page = offset / size; page * size < offset + length; page++)
        map_put(&b->written, page, &known);
    bool complete = offset % size == 0 && offset / size < 2 && commit(b, data, length);
    if (complete && length > size) /* a new database: both meta pages at once */
        commit(b, data + size, length - size);
    if (!complete)
        return false;
    map_fini(&b->changed);
    b->changed = b->written;
    b->written = (struct map){NULL, 0, 0};
    return true;
}

/* The first page alone does not count: after a power failure, the other pages may differ from those last written. */
bool bolt_read(struct bolt *b, uint64_t offset, const uint8_t *data, size_t length)
{
    if (!data || length <= PROBE_LENGTH || !put(b, offset, data, length))
        return false;
    map_fini(&b->changed);
    map_fini(&b->written);
    b->changed = b->written = (struct map){NULL, 0, 0};
    b->root = b->transaction = 0; /* a lost power may have taken some */
    commit(b, b->file, b->size);
    uint32_t size = b->page_size ? b->page_size : 4096;
    if (b->size > size)
        commit(b, b->file + size, b->size - size);
    b->before = b->root;
    return b->root && page_of(b, b->root).data;
}

/* A page that lists buckets is all there is of a new database, a file that was there before is read as a whole. */
bool bolt_has_bucket(const uint8_t *data, size_t length, const char *bucket)
{
    struct bolt file = {.file = (uint8_t *)data, .size = length};
    struct tree root = {.here = {data, length}};
    struct element e;
    if (meta_good(data, length)) {
        commit(&file, data, length);
        if (length > file.page_size)
            commit(&file, data + file.page_size, length - file.page_size);
        root.page = file.root;
    } else if (length < PAGE_HEADER || le16(data + 8) != PAGE_LEAF) {
        return false;
    }
    return tree_find(&file, &root, (struct bolt_bytes){(const uint8_t *)bucket, strlen(bucket)}, &e) && e.bucket;
}

bool bolt_is_empty(const uint8_t *data, size_t length, const char *bucket)
{
    struct bolt file = {.file = (uint8_t *)data, .size = length};
    if (commit(&file, data, length) && length > file.page_size)
        commit(&file, data + file.page_size, length - file.page_size);
    return !bolt_first(&file, bucket).data;
}

/* --- a file that may be damaged --- */

/* Keys from `from` up to, but without, `to`. An empty bound is none. */
struct range {
    struct bolt_bytes from, to;
};

static bool range_has(struct range r, struct bolt_bytes key)
{
    return compare(key, r.from) >= 0 && (!r.to.length || compare(key, r.to) < 0);
}

static bool ranges_overlap(struct range a, struct range b)
{
    return (!a.to.length || compare(b.from, a.to) < 0) && (!b.to.length || compare(a.from, b.to) < 0);
}

/* Pages have no checksum. But each has its number, and its keys and values are in order and without gaps. */
static bool page_is_sound(struct bolt_bytes page, uint64_t number, struct range bounds)
{
    if (page.length < PAGE_HEADER || le64(page.data) != number)
        return false;
    const unsigned count = elements(page);
    if (!count)
        return le16(page.data + 8) == PAGE_LEAF;

    size_t next = PAGE_HEADER + (size_t)count * ELEMENT;
    struct bolt_bytes previous = {NULL, 0};
    for (unsigned i = 0; i < count; i++) {
        struct element e;
        if (!element_of(page, i, &e) || (size_t)(e.key.data - page.data) != next)
            return false;
        if (compare(e.key, previous) <= 0 || !range_has(bounds, e.key))
            return false;
        next += e.key.length + e.value.length;
        previous = e.key;
    }
    return true;
}

struct scan {
    const struct bolt *bolt;
    uint64_t *left;           /* pages: a tree has each of them once */
    const struct tree *older; /* the same bucket before the latest transaction; NULL: none */
    struct range wanted;
    bool is_quiet;
    void (*take)(const struct scan *s, const struct element *e); /* NULL: only check */
    const char *bucket;
    bolt_fn fn;
    void *context;
};

static void touch(const struct bolt *b, struct bolt_bytes bytes)
{
    stored_at(b->stored, (size_t)(bytes.data - b->file), bytes.length < STORED_PIECE ? bytes.length : STORED_PIECE);
}

static void scan_tree(const struct scan *s, const struct tree *t, struct range bounds, unsigned depth);

/* The previous transaction has its own copy of each page that the latest one wrote. That saves the pages below it. */
static void scan_damaged(const struct scan *s, struct bolt_bytes page, struct range bounds)
{
    if (s->is_quiet)
        return;
    if (page.data) /* bolt_open has reported a file that is cut short. */
        stored_report(s->bolt->stored, (size_t)(page.data - s->bolt->file), STORED_PAGE);
    if (!s->older || !s->take)
        return;

    struct scan salvage = *s;
    salvage.wanted = bounds;
    salvage.is_quiet = true;
    scan_tree(&salvage, s->older, (struct range){0}, 0);
}

static void scan_child(const struct scan *s, struct bolt_bytes page, unsigned i, struct range bounds, unsigned depth)
{
    const struct bolt *b = s->bolt;
    struct element e, next;
    touch(b, page);
    if (!element_of(page, i, &e))
        return;

    bounds.from = e.key;
    if (i + 1 < elements(page) && element_of(page, i + 1, &next))
        bounds.to = next.key;
    const uint64_t pages_in_use = b->pages > b->size / b->page_size ? b->pages : b->size / b->page_size;
    if (e.page < 2 || e.page >= pages_in_use)
        scan_damaged(s, page, bounds);
    else if (ranges_overlap(bounds, s->wanted))
        scan_tree(s, &(struct tree){.page = e.page}, bounds, depth + 1);
}

static void scan_tree(const struct scan *s, const struct tree *t, struct range bounds, unsigned depth)
{
    if (!*s->left)
        return;
    --*s->left;

    const struct bolt_bytes page = tree_page(s->bolt, t);
    if (page.data)
        touch(s->bolt, page);
    if (depth == DEPTH_MAX || !page_is_sound(page, t->page, bounds)) {
        scan_damaged(s, page, bounds);
        return;
    }

    for (unsigned i = 0, count = elements(page); i < count; i++) {
        struct element e;
        if (is_branch(page))
            scan_child(s, page, i, bounds, depth);
        else if (s->take && element_of(page, i, &e) && range_has(s->wanted, e.key))
            s->take(s, &e);
    }
}

static void take_pair(const struct scan *s, const struct element *e)
{
    stored_at(s->bolt->stored, (size_t)(e->value.data - s->bolt->file), e->value.length);
    if (!e->bucket)
        s->fn(s->context, e->key, e->value);
}

static void take_bucket(const struct scan *s, const struct element *e)
{
    if (!e->bucket || e->value.length < BUCKET_HEADER) {
        stored_report(s->bolt->stored, (size_t)(e->key.data - s->bolt->file), STORED_PAGE);
        return;
    }

    struct tree t = {le64(e->value.data), {e->value.data + BUCKET_HEADER, e->value.length - BUCKET_HEADER}};
    struct tree older;
    struct scan inner = {.bolt = s->bolt, .left = s->left, .fn = s->fn, .context = s->context};
    if (compare(e->key, (struct bolt_bytes){(const uint8_t *)s->bucket, strlen(s->bucket)}) == 0) {
        inner.take = take_pair;
        inner.older = bucket_find(s->bolt, s->bolt->before, s->bucket, &older) ? &older : NULL;
    }
    if (t.page >= s->bolt->pages)
        scan_damaged(&inner, e->value, (struct range){0});
    else
        scan_tree(&inner, &t, (struct range){0}, 0);
}

void bolt_scan(const struct bolt *b, const char *bucket, bolt_fn fn, void *context)
{
    uint64_t left = (b->size / b->page_size + 1) * DEPTH_MAX; /* Salvaging a page descends the older tree. */
    const struct scan s = {
        .bolt = b, .left = &left, .take = take_bucket, .bucket = bucket, .fn = fn, .context = context};
    scan_tree(&s, &(struct tree){.page = b->root}, (struct range){0}, 0);
}

/* Copies both meta pages, the later transaction first. Returns how many are sound. */
static size_t metas_read(struct stored_file *f, uint8_t meta[2][META_END])
{
    size_t count = 0;
    size_t second = 0;
    for (size_t at = 0; at <= PAGE_SIZE_MAX && at + META_END <= f->size && !second; at = at ? 2 * at : 512) {
        memcpy(meta[count], f->data + at, META_END);
        if (!meta_good(meta[count], META_END) || (at && at != le32(meta[count] + META_PAGE_SIZE)))
            continue;
        count++;
        second = at;
    }

    if (count == 1 && (second || f->size >= le32(meta[0] + META_PAGE_SIZE) + META_END))
        stored_report(f, second ? 0 : le32(meta[0] + META_PAGE_SIZE), STORED_CHECKSUM);
    if (count == 2 && le64(meta[1] + META_TRANSACTION) > le64(meta[0] + META_TRANSACTION)) {
        uint8_t earlier[META_END];
        memcpy(earlier, meta[0], META_END);
        memcpy(meta[0], meta[1], META_END);
        memcpy(meta[1], earlier, META_END);
    }
    return count;
}

static void free_list_check(const struct bolt *b, uint64_t number)
{
    const struct bolt_bytes page = page_of(b, number); /* none if the database keeps no list */
    if (page.data && (le64(page.data) != number || le16(page.data + 8) != PAGE_FREE_LIST))
        stored_report(b->stored, (size_t)(page.data - b->file), STORED_PAGE);
}

struct bolt *bolt_open(struct stored_file *f)
{
    uint8_t meta[2][META_END];
    const size_t metas = metas_read(f, meta);
    if (!metas) {
        stored_report(f, 0, f->size < META_END ? STORED_CUT : STORED_PAGE);
        return NULL;
    }

    struct bolt *b = xcalloc(1, sizeof *b);
    *b = (struct bolt){.file = (uint8_t *)f->data, .size = f->size, .stored = f};
    commit(b, meta[0], META_END);
    b->pages = le64(meta[0] + META_PAGES);
    b->before = metas == 2 ? le64(meta[1] + META_ROOT) : 0;
    if (b->pages > b->size / b->page_size)
        stored_report(f, f->size, STORED_CUT);
    free_list_check(b, le64(meta[0] + META_FREE_LIST));

    const struct bolt_bytes root = page_of(b, b->root);
    if (b->before && !page_is_sound(root, b->root, (struct range){0})) {
        scan_damaged(&(struct scan){.bolt = b}, root, (struct range){0});
        b->root = b->before;
        b->before = 0;
    }
    return b;
}
