/* What a loss of power leaves of the files: ext4 with data=ordered, as it is mounted by default (ext4(5)).
 *
 * - What fsync, fdatasync, O_SYNC and O_DSYNC made durable stays. Of pages overwritten since, each is the new one, the old one, or torn at
 *   a sector. Of what was appended, a beginning is there, never bytes that nobody wrote.
 * - Names are changed by a journal, in order: a beginning of what was not committed survives. Every fsync of the node commits it, and
 *   so do five seconds. What a new file contains is written before the rename that puts it in the place of another one.
 *
 * What is lost follows from the seed. Only what processes of a named node do is kept so. */
#include "simulate/chance.h"
#include "simulate/tree_internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/alloc.h"
#include "util/search.h"

#define PAGE 4096u
#define SECTOR 512u
#define COMMIT_EVERY (5 * SECOND)

struct change {
    uint64_t time;
    struct inode *directory, *before, *now;
    char *name;
    bool joined; /* with the next one */
};

struct journal {
    struct change *change;
    size_t count, capacity;
};

/* ---- what the run stores ---- */

static void effect_add(struct machine *m, uint32_t node, struct disk_effect effect)
{
    effect.time = machine_now(m);
    effect.node = m->node[node].name;
    disk_effects_add(&m->effects, effect);
}

void durable_note(struct machine *m, uint32_t node, struct inode *i, struct disk_effect effect)
{
    effect.path = (char *)tree_path(m, i);
    effect_add(m, node, effect);
}

/* Notes the bytes that page_restore is about to change. */
static void page_note(struct machine *m, struct inode *i, const struct page *page, size_t from, size_t end)
{
    const uint64_t base = page->number * PAGE;
    struct disk_effect range = {.kind = DISK_REVERTED};
    for (uint64_t at = base + from; at < base + end; at++) {
        const uint8_t now = i->shared || at < i->written ? i->data[at] : 0;
        if (now == (page->data ? page->data[at - base] : 0))
            continue;
        if (!range.path)
            range.path = (char *)tree_path(m, i);
        if (range.to && at - range.to >= DISK_EFFECTS_GAP) {
            effect_add(m, i->node, range);
            range.to = 0;
        }
        if (!range.to)
            range.from = at;
        range.to = at + 1;
    }
    if (range.to)
        effect_add(m, i->node, range);
}

static void change_note(struct machine *m, uint32_t node, const struct change *c)
{
    const char *directory = tree_path(m, c->directory);
    char *path = xasprintf("%s/%s", directory[1] ? directory : "", c->name);
    effect_add(m, node, (struct disk_effect){.kind = DISK_NAME_UNDONE, .path = path});
    free(path);
}

/* ---- content ---- */

static size_t page_place(const struct inode *i, uint64_t number)
{
    return COUNT_BEFORE(at, i->pages, i->page[at].number < number);
}

static void page_keep(struct inode *i, uint64_t number)
{
    size_t at = page_place(i, number), size = (size_t)(i->size - number * PAGE < PAGE ? i->size - number * PAGE : PAGE);
    if (at < i->pages && i->page[at].number == number)
        return;
    (void)ARRAY_ADD(i->page, i->pages);
    memmove(i->page + at + 1, i->page + at, (i->pages - 1 - at) * sizeof *i->page);
    i->page[at].number = number;
    i->page[at].data = number * PAGE < i->written ? memcpy(xcalloc(1, PAGE), i->data + number * PAGE, size) : NULL;
}

void durable_write(struct machine *m, struct inode *i, uint64_t at, uint64_t size)
{
    uint32_t node = m->asking ? m->asking->process->node : 0;
    if (!node || i->shared || !S_ISREG(i->mode))
        return;
    if (!i->dirty) {
        i->dirty = true;
        i->durable_size = i->size;
    }
    i->node = node;
    for (uint64_t page = at / PAGE; page * PAGE < at + size && page * PAGE < i->durable_size && page * PAGE < i->size; page++)
        page_keep(i, page);
}

void durable_done(struct inode *i)
{
    for (size_t k = 0; k < i->pages; k++)
        free(i->page[k].data);
    free(i->page);
    i->page = NULL;
    i->pages = 0;
    i->dirty = false;
}

/* The bytes of a page from `from` to `end` get their old content. */
static void page_restore(struct inode *i, const struct page *page, size_t from, size_t end)
{
    const uint64_t at = page->number * PAGE;
    if (page->data)
        memcpy(i->data + at + from, page->data + from, end - from);
    else if (i->shared || at < i->written)
        memset(i->data + at + from, 0, end - from);
    if (page->data && at + end > i->written)
        i->written = at + end;
}

/* What is lost of a file. */
static void content_crash(struct machine *m, struct inode *i, struct chance *c)
{
    uint64_t size = i->size, durable = i->durable_size;
    bool cut = size < durable && chance_below(c, 2);
    i->dirty = false; /* what follows is not a change of the node's */
    if (size < durable && !cut) {
        m->asking = NULL;
        content_cut(m, i, size = durable);
        durable_note(m, i->node, i, (struct disk_effect){.kind = DISK_RESIZED, .from = size});
    }
    for (size_t k = 0; k < i->pages; k++) {
        uint64_t at = i->page[k].number * PAGE;
        size_t from = (size_t)chance_below(c, 3) * SECTOR * 4; /* 0: the old one, 4096: the new one */
        if (from == 2048)
            from = (size_t)(1 + chance_below(c, PAGE / SECTOR - 1)) * SECTOR;
        if (i->durable_size > size) /* the end was cut off and came back: as it was */
            from = 0;
        if (at < size && from < PAGE && from < size - at) {
            const size_t end = (size_t)(size - at < PAGE ? size - at : PAGE);
            page_note(m, i, &i->page[k], from, end);
            page_restore(i, &i->page[k], from, end);
        }
    }
    if (size > durable) {
        uint64_t more = chance_below(c, (size - durable + PAGE - 1) / PAGE + 1) * PAGE;
        if (durable + more < size) {
            content_cut(m, i, more ? (durable + more) / PAGE * PAGE : durable);
            durable_note(m, i->node, i, (struct disk_effect){.kind = DISK_RESIZED, .from = i->size});
        }
    }
    durable_done(i);
}

static void below_crash(struct machine *m, struct inode *d, uint32_t node, struct chance *c)
{
    for (size_t k = 0; k < d->entries; k++) {
        struct inode *i = d->entry[k].inode;
        if (i && S_ISDIR(i->mode))
            below_crash(m, i, node, c);
        else if (i && i->dirty && i->node == node)
            content_crash(m, i, c);
    }
}

/* ---- names ---- */

static void change_fini(struct machine *m, struct change *c)
{
    if (c->before)
        tree_let_go(m, c->before);
    if (c->now)
        tree_let_go(m, c->now);
    free(c->name);
}

/* The oldest `count` are durable. */
static void journal_commit(struct machine *m, struct journal *j, size_t count)
{
    for (size_t i = 0; i < count; i++)
        change_fini(m, &j->change[i]);
    j->count -= count;
    memmove(j->change, j->change + count, j->count * sizeof *j->change);
}

void durable_name(struct machine *m, const struct process *p, struct inode *d, const char *name, struct inode *now, bool joined)
{
    struct journal *j = p->node ? m->node[p->node].journal : NULL;
    struct inode *before = NULL;
    for (size_t k = 0; k < d->entries && !before; k++)
        if (!strcmp(d->entry[k].name, name))
            before = d->entry[k].inode;
    if (p->node && !j)
        j = m->node[p->node].journal = xcalloc(1, sizeof *j);
    if (j) {
        ARRAY_GROW(j->change, j->count + 1, j->capacity);
        if (before)
            tree_hold(before);
        if (now)
            tree_hold(now);
        j->change[j->count++] = (struct change){machine_now(m), d, before, now, xstrdup(name), joined};
        size_t old = 0;
        while (old < j->count && j->change[old].time + COMMIT_EVERY < machine_now(m))
            old++;
        journal_commit(m, j, old);
    }
    entry_set(d, name, now);
}

static void change_undo(struct machine *m, struct change *c)
{
    if (c->now && S_ISDIR(c->now->mode))
        directory_remove(m, c->now);
    else if (c->now && c->now->links)
        c->now->links--;
    if (c->before)
        c->before->links += S_ISDIR(c->before->mode) ? 2 - c->before->links : 1;
    entry_set(c->directory, c->name, c->before);
}

static void journal_crash(struct machine *m, uint32_t node, struct chance *c)
{
    struct journal *j = m->node[node].journal;
    size_t first = 0;
    while (first < j->count && j->change[first].time + COMMIT_EVERY < machine_now(m))
        first++;
    size_t kept = first + (size_t)chance_below(c, j->count - first + 1);
    while (kept && kept < j->count && j->change[kept - 1].joined)
        kept++;
    for (size_t i = j->count; i-- > kept;) {
        if (!j->change[i].joined) /* A rename is noted once, by its new name. */
            change_note(m, node, &j->change[i]);
        change_undo(m, &j->change[i]);
    }
    journal_commit(m, j, j->count);
}

/* ---- from outside ---- */

void tree_crash(struct machine *m, uint32_t node)
{
    struct chance c;
    struct task *asking = m->asking;
    chance_named(m, &c, CHANCE_CRASH, m->node[node].name, "");
    m->asking = NULL;
    effect_add(m, node, (struct disk_effect){.kind = DISK_POWER_FAILED});
    if (m->node[node].journal)
        journal_crash(m, node, &c);
    below_crash(m, m->tree, node, &c);
    m->asking = asking;
}

void tree_sync(struct machine *m, struct inode *i, uint32_t node)
{
    durable_done(i);
    i->synced_by = node;
    if (node && m->node[node].journal)
        journal_commit(m, m->node[node].journal, m->node[node].journal->count);
}

static void below_sync(struct inode *d, uint32_t node)
{
    for (size_t k = 0; k < d->entries; k++) {
        struct inode *i = d->entry[k].inode;
        if (i && S_ISDIR(i->mode)) {
            below_sync(i, node);
        } else if (i && i->dirty && i->node == node) {
            durable_done(i);
            i->synced_by = node;
        }
    }
}

void tree_sync_all(struct machine *m, uint32_t node)
{
    below_sync(m->tree, node);
    if (m->node[node].journal)
        journal_commit(m, m->node[node].journal, m->node[node].journal->count);
}

void durable_fini(struct machine *m)
{
    disk_effects_fini(&m->effects);
    for (uint32_t n = 0; n < MACHINE_NODES; n++) {
        struct journal *j = m->node[n].journal;
        if (!j)
            continue;
        journal_commit(m, j, j->count);
        free(j->change);
        free(j);
        m->node[n].journal = NULL;
    }
}
