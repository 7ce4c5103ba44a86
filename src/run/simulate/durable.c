/* The content of a file that is not on the disk yet, and what a power failure does to it. */
#include "simulate/durable_internal.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/encounter.h"
#include "simulate/mappings.h"
#include "simulate/model_recovery.h"
#include "trace/calls.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/search.h"

#define SECTOR UINT64_C(512)

static const uint8_t zeros[FILE_PAGE];

/* ---- pages ---- */

static size_t pages_before(const struct file_pages *p, uint64_t number)
{
    return COUNT_BEFORE(at, p->count, p->item[at].number < number);
}

/* Its oldest version, or NULL. */
static struct page *pages_find(const struct file_pages *p, uint64_t number)
{
    const size_t at = pages_before(p, number);
    return at < p->count && p->item[at].number == number ? &p->item[at] : NULL;
}

/* Copies the bytes. False: the page has a version of this generation. */
static bool pages_add(struct file_pages *p, uint64_t number, uint64_t generation, const uint8_t *bytes)
{
    size_t at = pages_before(p, number);
    for (; at < p->count && p->item[at].number == number && p->item[at].generation <= generation; at++)
        if (p->item[at].generation == generation)
            return false;
    (void)ARRAY_ADD(p->item, p->count);
    memmove(p->item + at + 1, p->item + at, (p->count - 1 - at) * sizeof *p->item);
    p->item[at] = (struct page){number, generation, bytes == zeros ? NULL : xmemdup(bytes, FILE_PAGE), PAGE_WRITTEN};
    return true;
}

/* Removes the versions before `generation` of the pages that begin in the span. */
static void pages_remove(struct file_pages *p, struct span span, uint64_t generation, bool keeps_lost)
{
    size_t count = 0;
    for (size_t k = 0; k < p->count; k++) {
        const uint64_t at = p->item[k].number * FILE_PAGE;
        const bool is_kept = keeps_lost && p->item[k].change == PAGE_LOST;
        if (at >= span.from && at < span.to && p->item[k].generation < generation && !is_kept)
            free(p->item[k].data);
        else
            p->item[count++] = p->item[k];
    }
    p->count = count;
}

/* The next sync writes the pages that overlap the span, whole, even if an earlier sync has lost them. */
static void pages_make_dirty(struct file_pages *p, struct span span, enum page_change change)
{
    assert(change != PAGE_LOST);
    for (size_t k = pages_before(p, span.from / FILE_PAGE); k < p->count && p->item[k].number * FILE_PAGE < span.to;
         k++)
        if (p->item[k].change != PAGE_STORED)
            p->item[k].change = change;
}

static void pages_cut(struct file_pages *p, uint64_t size)
{
    pages_remove(p, (struct span){size, UINT64_MAX}, UINT64_MAX, false);
    for (size_t k = pages_before(p, size / FILE_PAGE); k < p->count; k++)
        if (p->item[k].data)
            memset(p->item[k].data + size % FILE_PAGE, 0, FILE_PAGE - size % FILE_PAGE);
}

void file_pages_fini(struct file_pages *p)
{
    pages_cut(p, 0);
    free(p->item);
    *p = (struct file_pages){0};
}

static const uint8_t *page_bytes(const struct page *page)
{
    return page && page->data ? page->data : zeros;
}

/* The file's present page. The result is valid until the next call. */
static const uint8_t *page_now(const struct inode *i, uint64_t number)
{
    static uint8_t last[FILE_PAGE];
    const uint64_t at = number * FILE_PAGE;
    if (at >= i->size || (!i->shared && at >= i->written))
        return zeros;
    if (at + FILE_PAGE <= i->size)
        return i->data + at;
    return memcpy(memset(last, 0, sizeof last), i->data + at, i->size - at);
}

static bool page_is_zero(const uint8_t *bytes)
{
    return !memcmp(bytes, zeros, FILE_PAGE);
}

/* ---- changes ---- */

void durable_done(struct inode *i)
{
    struct unsynced *u = &i->unsynced;
    file_pages_fini(&u->old);
    file_pages_fini(&u->seen);
    *u = (struct unsynced){.generation = u->generation, .resized_in = u->generation, .epoch = u->epoch + 1};
}

/* On separate machines, each node would have its own copy of a cache such as __pycache__. So one node's power failure
 * must not tear a file that another node has opened. */
void durable_open(struct file *f, const struct process *p)
{
    struct inode *i = f->inode;
    const uint32_t node = p->node;
    f->failed_syncs = i->failed_syncs;
    i->has_several_nodes |= node && i->node && node != i->node;
    const bool is_of_other_node = node && i->unsynced.is_dirty && node != i->node;
    if (is_of_other_node)
        durable_done(i);
}

/* False: no power failure can undo the change. */
static bool change_begin(uint32_t node, struct inode *i)
{
    struct unsynced *u = &i->unsynced;
    if (node != i->node) /* A node loses only what it did itself. */
        durable_done(i);
    if (!node || !S_ISREG(i->mode))
        return false;
    if (!u->is_dirty)
        u->size = i->size;
    u->is_dirty = true;
    i->node = node;
    return true;
}

/* Later bytes are lost by a smaller size, so they need no old pages. */
static uint64_t old_pages_end(const struct inode *i)
{
    return MIN(i->size, MAX(i->unsynced.size, i->unsynced.syncing_size));
}

static void write_note(struct machine *m, uint32_t node, struct inode *i, struct span span)
{
    struct unsynced *u = &i->unsynced;
    if (!change_begin(node, i))
        return;
    journal_overtake_writes(m, i, span);
    if (span.to > i->size && i->was_named)
        journal_add_append(m, i);
    pages_make_dirty(&u->old, span, PAGE_WRITTEN);
    for (uint64_t number = span.from / FILE_PAGE; number * FILE_PAGE < MIN(span.to, old_pages_end(i)); number++) {
        const uint8_t *before = u->is_watched ? page_bytes(pages_find(&u->seen, number)) : page_now(i, number);
        pages_add(&u->old, number, u->generation, before);
    }
}

void durable_write(struct machine *m, struct inode *i, uint64_t at, uint64_t size)
{
    m->operating.written_bytes += size;
    if (m->asking)
        write_note(m, m->asking->process->node, i, (struct span){at, at + size});
}

/* No system call shows a store through a mapping, so the pages are compared with copies. */
static void stores_find(struct inode *i, struct span span)
{
    struct unsynced *u = &i->unsynced;
    for (struct page_walk w = {.rest = span}; u->is_watched && content_next_page(i, &w);) {
        struct page *seen = pages_find(&u->seen, w.number);
        const uint8_t *now = page_now(i, w.number);
        if (!memcmp(now, page_bytes(seen), FILE_PAGE))
            continue;
        const struct span page = {w.number * FILE_PAGE, (w.number + 1) * FILE_PAGE};
        if (page.from < old_pages_end(i) && pages_add(&u->old, w.number, u->generation, page_bytes(seen)))
            pages_make_dirty(&u->old, page, PAGE_STORED);
        if (seen)
            memcpy(seen->data, now, FILE_PAGE);
        else
            pages_add(&u->seen, w.number, 0, now);
    }
}

/* Adds the pages that are not all zeros. */
static void content_copy(const struct inode *i, struct span span, struct file_pages *to)
{
    for (struct page_walk w = {.rest = span}; content_next_page(i, &w);)
        if (!page_is_zero(page_now(i, w.number)))
            pages_add(to, w.number, 0, page_now(i, w.number));
}

void durable_map(struct machine *m, struct inode *i)
{
    if (!i->was_named || !change_begin(m->asking->process->node, i))
        return;
    if (!i->unsynced.is_watched)
        content_copy(i, WHOLE_FILE, &i->unsynced.seen);
    i->unsynced.is_watched = true;
}

/* The size on the disk grows past appended data that is not there yet. So those pages can be lost as zeros. */
static void appended_pass(struct inode *i, uint64_t end)
{
    struct unsynced *u = &i->unsynced;
    for (struct page_walk w = {.rest = {roundup(u->size, FILE_PAGE), end}}; content_next_page(i, &w);)
        if (!page_is_zero(page_now(i, w.number)))
            pages_add(&u->old, w.number, 0, zeros);
}

/* Takes the pages of the disk that a truncation frees. */
static struct file_pages tail_take(struct inode *i, uint64_t size)
{
    struct unsynced *u = &i->unsynced;
    struct file_pages tail = {0};
    stores_find(i, (struct span){size, i->size});
    for (size_t k = pages_before(&u->old, size / FILE_PAGE); k < u->old.count; k++)
        pages_add(&tail, u->old.item[k].number, 0, page_bytes(&u->old.item[k]));
    content_copy(i, (struct span){size, u->size}, &tail);
    pages_cut(&u->old, size);
    pages_cut(&u->seen, size);
    return tail;
}

void durable_resize(struct machine *m, struct inode *i, uint64_t size)
{
    struct unsynced *u = &i->unsynced;
    if (!m->asking)
        return;
    const uint32_t node = m->asking->process->node;
    if (size == i->size || !change_begin(node, i))
        return;

    struct resize r = {i, u->epoch, MIN(size, u->size), u->size, tail_take(i, size)};
    journal_overtake_writes(m, i, (struct span){size, UINT64_MAX});
    appended_pass(i, size);
    const uint64_t end = MIN(size, i->size); /* ext4 clears the rest of the page that has it. */
    pages_make_dirty(&u->old, (struct span){end, end}, PAGE_WRITTEN);
    u->size = u->syncing_size = size;
    u->resized_in = u->generation;
    if (i->was_named)
        journal_add_resize(m, r);
    else
        file_pages_fini(&r.tail);
}

/* ---- syncs ---- */

static struct sync flush_begin(struct inode *i, struct span span)
{
    span = (struct span){span.from - span.from % FILE_PAGE, roundup(span.to, FILE_PAGE)};
    stores_find(i, span);
    i->unsynced.syncing_size = i->size;
    return (struct sync){i->number, ++i->unsynced.generation, i->size, span};
}

static void flush_end(struct inode *i, struct sync sync)
{
    struct unsynced *u = &i->unsynced;
    if (!u->is_dirty)
        return;
    if (sync.inode != i->number || sync.generation <= u->resized_in) /* What it began with is gone. */
        sync = flush_begin(i, sync.span);

    if (sync.span.from < sync.size) {
        appended_pass(i, sync.span.from);
        u->size = MAX(u->size, MIN(sync.size, sync.span.to));
    }
    pages_remove(&u->old, sync.span, sync.generation, true);
    u->is_dirty = u->is_watched || u->old.count || u->size != i->size;
}

static bool sync_is_ignored(const struct machine *m, uint32_t node)
{
    if (m->node[node].disk.lies)
        encounter_disk(m, node, FAULT_DISK_LIE);
    return m->node[node].disk.lies;
}

struct sync durable_sync_begin(struct machine *m, struct inode *i, uint32_t node, struct span span)
{
    return sync_is_ignored(m, node) ? (struct sync){.span = span} : flush_begin(i, span);
}

void durable_sync_end(struct machine *m, struct inode *i, uint32_t node, struct sync sync)
{
    recovery_note_sync(m, node, i);
    if (sync_is_ignored(m, node))
        return;
    i->synced_by = node;
    flush_end(i, sync);
    journal_commit(m, i->node);
    journal_commit(m, node);
}

void durable_sync(struct machine *m, struct inode *i, uint32_t node, struct span span)
{
    durable_sync_end(m, i, node, durable_sync_begin(m, i, node, span));
}

/* ext4 writes the content before it commits the rename: auto_da_alloc in ext4(5). */
void durable_replace(struct inode *i)
{
    flush_end(i, flush_begin(i, WHOLE_FILE));
}

static void below_sync(struct machine *m, struct inode *d, uint32_t node)
{
    for (size_t k = 0; k < d->entries; k++) {
        struct inode *i = d->entry[k].inode;
        if (i && S_ISDIR(i->mode))
            below_sync(m, i, node);
        else if (i && i->unsynced.is_dirty && i->node == node)
            durable_sync(m, i, node, WHOLE_FILE);
    }
}

void durable_sync_all(struct machine *m, uint32_t node)
{
    if (sync_is_ignored(m, node))
        return;
    below_sync(m, m->tree, node);
    journal_commit(m, node);
}

/* ---- syncs that fail ----
 * Linux marks a page clean when its write begins, and leaves it so if the write fails. See "Handling errors during
 * writeback" in Documentation/filesystems/vfs.rst, and ext4_bio_write_page. */

/* A page that changed during the sync is dirty again. A page with a store stays dirty, because DRD could not see that
 * the program stores the same bytes once more. Returns whether a page is lost now that was not before. */
static bool pages_lose(struct file_pages *p, uint64_t generation)
{
    bool has_lost = false;
    for (size_t first = 0, end = 0; first < p->count; first = end) {
        bool stays_dirty = false;
        for (; end < p->count && p->item[end].number == p->item[first].number; end++)
            stays_dirty |= p->item[end].generation >= generation || p->item[end].change == PAGE_STORED;
        for (size_t k = first; k < end && !stays_dirty; k++) {
            has_lost |= p->item[k].change != PAGE_LOST;
            p->item[k].change = PAGE_LOST;
        }
    }
    return has_lost;
}

static void flush_fail(struct inode *i, const struct process *p, struct sync sync, int error)
{
    struct unsynced *u = &i->unsynced;
    if (!u->is_dirty || i->node != p->node)
        return;
    if (sync.inode != i->number || sync.generation <= u->resized_in)
        sync = flush_begin(i, WHOLE_FILE);
    assert(sync.generation && sync.generation <= u->generation);

    appended_pass(i, sync.size);
    if (!pages_lose(&u->old, sync.generation))
        return;
    i->failed_syncs++;
    i->sync_error = error;
    u->failed_pid = p->pid;
    u->failed_program = map_text_key(p->program);
}

void durable_sync_fail(struct file *f, const struct process *p, struct sync sync, int error)
{
    if (!call_sync_loses(error))
        return;
    if (!(f->flags & O_DIRECT)) /* Such writes have left the page cache out. */
        flush_fail(f->inode, p, sync, error);
    f->failed_syncs = f->inode->failed_syncs;
}

static void below_fail(struct inode *d, const struct process *p, int error)
{
    for (size_t k = 0; k < d->entries; k++) {
        struct inode *i = d->entry[k].inode;
        if (i && S_ISDIR(i->mode))
            below_fail(i, p, error);
        else if (i)
            flush_fail(i, p, (struct sync){0}, error);
    }
}

void durable_sync_all_fail(struct machine *m, const struct process *p, int error)
{
    if (call_sync_loses(error))
        below_fail(m->tree, p, error);
}

int durable_sync_error(struct file *f, const struct process *p)
{
    struct inode *i = f->inode;
    const int error = f->failed_syncs == i->failed_syncs ? 0 : i->sync_error;
    f->failed_syncs = i->failed_syncs;
    if (!error && p->pid == i->unsynced.failed_pid)
        i->unsynced.failed_pid = 0;
    return error;
}

/* To stop is the accepted answer to a failed sync. But the restarted program finds the lost bytes in the cache, and
 * builds on them. Linux may lose them later. The disk may also have taken them despite its error, and DRD assumes that.
 */
void durable_read(struct machine *m, struct inode *i, const struct process *p)
{
    struct unsynced *u = &i->unsynced;
    if (!u->failed_pid || u->failed_program != map_text_key(p->program))
        return;
    const struct process *failed = machine_process(m, u->failed_pid);
    if (failed && failed->state == PROCESS_ALIVE)
        return;

    u->failed_pid = 0;
    pages_make_dirty(&u->old, WHOLE_FILE, PAGE_WRITTEN);
    flush_end(i, flush_begin(i, WHOLE_FILE));
}

/* ---- a power failure ---- */

void durable_note(struct machine *m, uint32_t node, struct inode *i, struct disk_effect effect)
{
    if (i)
        effect.path = (char *)tree_path(m, i);
    effect.time = machine_now(m);
    effect.node = m->node[node].name;
    disk_effects_add(&m->effects, effect);
}

/* Notes the bytes that page_restore is about to change. */
static void page_note(struct machine *m, struct inode *i, const struct page *page, struct span span)
{
    const uint8_t *now = page_now(i, page->number), *old = page_bytes(page);
    struct disk_effect range = {.kind = DISK_REVERTED};
    for (uint64_t at = span.from; at < span.to; at++) {
        if (now[at % FILE_PAGE] == old[at % FILE_PAGE])
            continue;
        if (!range.path)
            range.path = (char *)tree_path(m, i);
        if (range.to && at - range.to >= DISK_EFFECTS_GAP) {
            durable_note(m, i->node, NULL, range);
            range.to = 0;
        }
        if (!range.to)
            range.from = at;
        range.to = at + 1;
    }
    if (range.to)
        durable_note(m, i->node, NULL, range);
}

/* Restores the part of the page that lies at or after the file's offset `from`. */
static void page_restore(struct machine *m, struct inode *i, const struct page *page, uint64_t from)
{
    const uint64_t at = page->number * FILE_PAGE;
    const struct span span = {MAX(at, from), MIN(at + FILE_PAGE, i->size)};
    if (span.from >= span.to)
        return;
    page_note(m, i, page, span);
    if (page->data || page_now(i, page->number) != zeros)
        memcpy(i->data + span.from, page_bytes(page) + (span.from - at), span.to - span.from);
    if (page->data)
        i->written = MAX(i->written, span.to);
}

/* The page stays, is lost, or is torn. Each is equally likely. */
static void page_crash(struct machine *m, struct inode *i, const struct page *page, struct chance *c)
{
    const uint64_t fate = chance_below(c, 3);
    const uint64_t kept = fate == 1 ? (1 + chance_below(c, FILE_PAGE / SECTOR - 1)) * SECTOR : fate ? FILE_PAGE : 0;
    page_restore(m, i, page, page->number * FILE_PAGE + (page->change == PAGE_LOST ? 0 : kept));
}

static void size_restore(struct machine *m, struct inode *i, uint64_t size)
{
    if (size == i->size)
        return;
    content_cut(m, i, size);
    durable_note(m, i->node, i, (struct disk_effect){.kind = DISK_RESIZED, .from = size});
}

static bool has_lost_append(const struct unsynced *u)
{
    for (size_t k = pages_before(&u->old, u->size / FILE_PAGE); k < u->old.count; k++)
        if (u->old.item[k].change == PAGE_LOST)
            return true;
    return false;
}

static void appended_crash(struct machine *m, struct inode *i, struct chance *c)
{
    const uint64_t durable = i->unsynced.size;
    if (i->size <= durable)
        return;
    const uint64_t pages = has_lost_append(&i->unsynced) ? 0 : howmany(i->size - durable, FILE_PAGE);
    const uint64_t more = chance_below(c, pages + 1) * FILE_PAGE;
    if (durable + more < i->size)
        size_restore(m, i, more ? (durable + more) / FILE_PAGE * FILE_PAGE : durable);
}

/* A file that a surviving process has mapped is that process's memory, and stays as it is. */
static void mapped_settle(struct machine *m, struct inode *i)
{
    if (i->shared && mappings_have(m, i))
        durable_done(i);
    stores_find(i, WHOLE_FILE);
    i->unsynced.is_watched = false;
}

void write_interrupt(struct machine *m, uint32_t node, struct inode *i, struct span span, const uint8_t *bytes)
{
    content_load(m, i);
    write_note(m, node, i, span);
    content_write(m, i, bytes, span.to - span.from, span.from);
}

/* The page at the old end of the file may have been rewritten since, so its old versions need that end too. */
static void old_end_restore(struct inode *i, uint64_t from)
{
    const struct file_pages *old = &i->unsynced.old;
    const size_t offset = from % FILE_PAGE;
    for (size_t k = pages_before(old, from / FILE_PAGE); k < old->count; k++) {
        struct page *page = &old->item[k];
        if (!page->data)
            page->data = xcalloc(1, FILE_PAGE);
        memcpy(page->data + offset, page_now(i, page->number) + offset, FILE_PAGE - offset);
    }
}

void resize_undo(struct machine *m, const struct resize *r)
{
    struct inode *i = r->inode;
    struct unsynced *u = &i->unsynced;
    if (r->epoch == u->epoch)
        mapped_settle(m, i);
    if (r->epoch != u->epoch || !change_begin(i->node, i))
        return;

    size_restore(m, i, MIN(i->size, r->common));
    pages_cut(&u->old, i->size);
    u->size = MIN(u->size, i->size);
    if (r->size == r->common)
        return;

    size_restore(m, i, r->size);
    u->size = r->size;
    for (size_t k = 0; k < r->tail.count; k++)
        page_restore(m, i, &r->tail.item[k], r->common);
    old_end_restore(i, r->common);
}

static void content_crash(struct machine *m, struct inode *i, struct chance *c)
{
    const struct unsynced *u = &i->unsynced;
    mapped_settle(m, i);
    if (!u->is_dirty)
        return;

    /* Data is ordered before its size: if an append survives, so does the page in which it began. */
    appended_crash(m, i, c);
    const uint64_t end = i->size > u->size ? u->size / FILE_PAGE : howmany(u->size, FILE_PAGE);
    for (size_t k = 0; k < u->old.count && u->old.item[k].number < end; k++)
        if (!k || u->old.item[k].number != u->old.item[k - 1].number)
            page_crash(m, i, &u->old.item[k], c);
    durable_done(i);
}

static void below_crash(struct machine *m, struct inode *d, uint32_t node, struct chance *c)
{
    for (size_t k = 0; k < d->entries; k++) {
        struct inode *i = d->entry[k].inode;
        if (i && S_ISDIR(i->mode))
            below_crash(m, i, node, c);
        else if (i && i->unsynced.is_dirty && i->node == node)
            content_crash(m, i, c);
    }
}

void tree_crash(struct machine *m, uint32_t node)
{
    struct chance c;
    struct task *asking = m->asking;
    chance_named(m, &c, CHANCE_CRASH, m->node[node].name, "");
    m->asking = NULL; /* No process makes the changes that follow. */
    durable_note(m, node, NULL, (struct disk_effect){.kind = DISK_POWER_FAILED});
    journal_crash(m, node, &c);
    below_crash(m, m->tree, node, &c);
    m->asking = asking;
}
