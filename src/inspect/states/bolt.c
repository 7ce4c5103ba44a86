/* The buckets of a bolt database, read from the process's mapping of its file. Source: bbolt's page.go and db.go. */
#include "states/walk.h"
#include "util/bytes.h"

enum { PAGE_FLAGS = 8, PAGE_COUNT = 10, PAGE_HEAD = 16, ELEMENT_SIZE = 16, BUCKET_HEAD = 16 };
enum { META_PAGE_SIZE = 8, META_ROOT = 16, META_TRANSACTION = 48, META_SIZE = 56 };
enum { PAGE_IS_BRANCH = 1, ELEMENT_IS_BUCKET = 1, DEPTH_MOST = 64 };

struct bolt_file {
    struct walk *walk;
    uint64_t start, page_size;
};

static void page_collect(const struct bolt_file *f, uint64_t page, bool is_root, struct item_list *list, int depth);

/* A small bucket has no page of its own: its page follows its head. */
static struct item bucket_read(const struct bolt_file *f, uint64_t head, int depth)
{
    struct item_list list = {0};
    uint64_t page;
    if (reader_word(f->walk->reader, head, &page))
        page_collect(f, page ? f->start + page * f->page_size : head + BUCKET_HEAD, false, &list, depth + 1);
    return item_list_finish(f->walk, &list, ITEM_TABLE, 0);
}

static void page_collect(const struct bolt_file *f, uint64_t page, bool is_root, struct item_list *list, int depth)
{
    uint8_t head[PAGE_HEAD], element[ELEMENT_SIZE];
    if (depth > DEPTH_MOST || !reader_read(f->walk->reader, page, head, sizeof head))
        return;
    for (uint64_t i = 0; i < le16(head + PAGE_COUNT) && walk_goes_on(f->walk); i++) {
        const uint64_t at = page + PAGE_HEAD + i * ELEMENT_SIZE;
        if (!reader_read(f->walk->reader, at, element, sizeof element))
            return;
        if (head[PAGE_FLAGS] & PAGE_IS_BRANCH) {
            page_collect(f, f->start + le64(element + 8) * f->page_size, is_root, list, depth + 1);
            continue;
        }

        const uint64_t key_at = at + le32(element + 4);
        const uint64_t value_at = key_at + le32(element + 8);
        const struct item key = walk_bytes(f->walk, key_at, value_at - key_at);
        const struct item value = le32(element) & ELEMENT_IS_BUCKET ? bucket_read(f, value_at, depth)
                                                                    : walk_bytes(f->walk, value_at, le32(element + 12));
        if (key.shape == ITEM_TEXT)
            item_list_add(list, (struct label){key.text, key.count, is_root ? LABEL_TABLE : LABEL_STRING}, value);
    }
}

static bool pointer_read(struct walk *w, struct value db, const char *name, struct value *field, uint64_t *pointer)
{
    return value_field(w->reader, db, name, field) && value_copy(w->reader, *field, 0, pointer, sizeof *pointer);
}

bool bolt_walk(struct walk *w, struct value db, struct item *out)
{
    struct bolt_file f = {.walk = w};
    struct item_list list = {0};
    struct value field;
    uint64_t at[2];
    uint8_t meta[2][META_SIZE];
    if (!pointer_read(w, db, "data", &field, &f.start) || !pointer_read(w, db, "meta1", &field, &at[1]) ||
        !pointer_read(w, db, "meta0", &field, &at[0]))
        return false;

    *out = (struct item){.shape = ITEM_OPAQUE};
    if (!f.start || !reader_read(w->reader, at[0], meta[0], META_SIZE) ||
        !reader_read(w->reader, at[1], meta[1], META_SIZE))
        return true;
    const uint8_t *newer = meta[le64(meta[1] + META_TRANSACTION) > le64(meta[0] + META_TRANSACTION)];
    f.page_size = le32(newer + META_PAGE_SIZE);
    page_collect(&f, f.start + le64(newer + META_ROOT) * f.page_size, true, &list, 0);
    *out = item_list_finish(w, &list, ITEM_TABLE, field.address); /* Each transaction reads `meta0`. */
    out->file = FILE_BOLT;
    return true;
}
