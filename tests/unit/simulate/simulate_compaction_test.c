/* A seed chooses how a node keeps its log, and whether and how it compacts it. */
#include "lib/check.h"
#include "simulate/chance.h"
#include "simulate/compaction.h"
#include "util/alloc.h"

#define BATCH 61
#define LOOKS 14
#define ENTRY 40
#define SEEDS 600

enum layout { APPENDED, REWRITTEN, RENAMED_OVER, SEGMENTS, PREALLOCATED, FILE_PER_ENTRY, LAYOUTS };
enum family { FAMILY_LOG = 1, FAMILY_TERM, FAMILY_DRAFT, FAMILY_SNAPSHOT };

struct disk {
    struct chance chance;
    enum layout layout;
    bool keeps_open, writes_snapshot, cuts_log;
    uint64_t segment, threshold; /* entries */
};

static struct looked_file *file_add(struct file_look *l, enum family family, uint64_t number, uint64_t size)
{
    struct looked_file *f = ARRAY_ADD(l->file, l->files);
    *f = (struct looked_file){.path = (uint64_t)family << 32 | number, .family = family, .size = size};
    f->inode = f->path;
    return f;
}

static void segments_add(struct file_look *l, const struct disk *d, uint64_t first, uint64_t end)
{
    const uint64_t length = d->layout == FILE_PER_ENTRY ? 1 : d->segment;
    for (uint64_t i = first / length; i < end / length; i++)
        file_add(l, FAMILY_LOG, i, length * ENTRY);
    if (d->layout == PREALLOCATED)
        file_add(l, FAMILY_LOG, end / length, 1 << 20)->is_open = true;
    else if (end % length)
        file_add(l, FAMILY_LOG, end / length, end % length * ENTRY)->is_open = d->keeps_open;
}

static struct file_look *look_make(struct disk *d, uint64_t entries, bool may_be_busy)
{
    struct file_look *l = xcalloc(1, sizeof *l);
    const bool is_busy = may_be_busy && !chance_below(&d->chance, 2);
    const uint64_t first = d->cuts_log && entries >= d->threshold ? d->threshold : 0;
    file_add(l, FAMILY_TERM, 0, 60 + chance_below(&d->chance, 20));
    if (d->writes_snapshot && entries >= d->threshold)
        file_add(l, FAMILY_SNAPSHOT, 0, 2)->is_busy = is_busy;
    if (d->layout >= SEGMENTS) {
        segments_add(l, d, first, entries);
        return l;
    }

    if (d->layout == RENAMED_OVER && is_busy)
        file_add(l, FAMILY_DRAFT, entries, entries * ENTRY)->is_busy = true;
    struct looked_file *log = file_add(l, FAMILY_LOG, 0, (entries - first) * ENTRY);
    log->is_open = d->layout == APPENDED && d->keeps_open;
    log->is_busy = is_busy;
    if (d->layout == RENAMED_OVER)
        log->inode += entries;
    if (d->layout == REWRITTEN && is_busy)
        log->size = 0;
    return l;
}

/* Returns the number of entries at the first compaction that is seen, or 0. */
static uint64_t compaction_find(struct disk *d)
{
    uint64_t found = 0;
    struct file_look *before = look_make(d, 10, false);
    for (uint64_t look = 1; look <= LOOKS && !found; look++) {
        struct file_look *now = look_make(d, 10 + look * BATCH, look % 2);
        found = file_look_advance(now, before, BATCH) ? 10 + look * BATCH : 0;
        file_look_free(before);
        before = now;
    }
    file_look_free(before);
    return found;
}

static void a_compaction_is_seen_only_if_there_is_one(void **state)
{
    (void)state;
    unsigned wrong = 0;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct disk d = {.layout = seed % LAYOUTS};
        chance_init(&d.chance, seed, 0);
        d.keeps_open = chance_below(&d.chance, 2);
        d.writes_snapshot = chance_below(&d.chance, 2);
        d.cuts_log = chance_below(&d.chance, 2);
        d.segment = 20 + chance_below(&d.chance, 180);
        d.threshold = 300 + chance_below(&d.chance, 400);
        const uint64_t found = compaction_find(&d);
        if (d.writes_snapshot || d.cuts_log ? found >= d.threshold : !found)
            continue;
        print_message("seed %u, layout %d: seen at %u\n", seed, d.layout, (unsigned)found);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

static void a_restart_is_no_compaction(void **state)
{
    (void)state;
    struct looked_file log = {.path = 1, .inode = 1, .size = 1000};
    const struct file_look before = {.file = &log, .files = 1};
    assert_true(file_look_advance(&(struct file_look){0}, &before, BATCH));
    assert_false(file_look_advance(&(struct file_look){.starts = 1}, &before, BATCH));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_compaction_is_seen_only_if_there_is_one),
        cmocka_unit_test(a_restart_is_no_compaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
