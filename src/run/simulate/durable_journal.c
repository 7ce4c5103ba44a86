/* A node's uncommitted changes of names and sizes, and its synchronous writes that are under way. */
#include "simulate/durable_internal.h"

#include <stdlib.h>
#include <string.h>

#include "simulate/model_recovery.h"
#include "util/alloc.h"

#define COMMIT_EVERY (5 * SECOND)

struct change {
    enum { CHANGE_NAME, CHANGE_SIZE, CHANGE_APPEND } kind;
    uint64_t time;
    struct inode *directory, *before, *now;
    char *name;
    bool is_joined; /* with the next one */
    struct resize resize;
};

struct pending_write {
    struct pending_write *next;
    struct inode *inode;
    struct span span;
    uint64_t until;
    uint8_t bytes[];
};

struct journal {
    struct change *change;
    size_t count, capacity;
    uint64_t total; /* of all its changes so far, except appends */
    struct pending_write *writes;
};

static struct journal *journal_of(struct machine *m, uint32_t node)
{
    if (!m->node[node].journal)
        m->node[node].journal = xcalloc(1, sizeof(struct journal));
    return m->node[node].journal;
}

static void oldest_commit(struct machine *m, struct journal *j, size_t count)
{
    if (!count)
        return;
    for (struct change *c = j->change; c < j->change + count; c++) {
        if (c->before)
            tree_let_go(m, c->before);
        if (c->now)
            tree_let_go(m, c->now);
        free(c->name);
        file_pages_fini(&c->resize.tail);
    }
    j->count -= count;
    memmove(j->change, j->change + count, j->count * sizeof *j->change);
}

void journal_commit(struct machine *m, uint32_t node)
{
    struct journal *j = m->node[node].journal;
    if (j)
        oldest_commit(m, j, j->count);
}

static void overdue_commit(struct machine *m, struct journal *j)
{
    size_t count = 0;
    while (count < j->count && j->change[count].time + COMMIT_EVERY < machine_now(m))
        count++;
    oldest_commit(m, j, count);
}

/* ---- changes ---- */

static void change_add(struct machine *m, uint32_t node, struct change c)
{
    struct journal *j = journal_of(m, node);
    if (c.before)
        tree_hold(c.before);
    if (c.now)
        tree_hold(c.now);
    c.time = machine_now(m);
    ARRAY_GROW(j->change, j->count + 1, j->capacity);
    j->change[j->count++] = c;
    j->total += c.kind != CHANGE_APPEND;
    overdue_commit(m, j);
}

void journal_add_resize(struct machine *m, struct resize r)
{
    change_add(m, r.inode->node, (struct change){.kind = CHANGE_SIZE, .now = r.inode, .resize = r});
}

/* The new size cannot reach the disk before the journal's earlier changes do. */
void journal_add_append(struct machine *m, struct inode *i)
{
    const struct journal *j = m->node[i->node].journal;
    if (!j || !j->count || i->unsynced.appended_after == j->total)
        return;
    i->unsynced.appended_after = j->total;
    const struct resize r = {.inode = i, .epoch = i->unsynced.epoch, .common = i->size, .size = i->size};
    change_add(m, i->node, (struct change){.kind = CHANGE_APPEND, .now = i, .resize = r});
}

static bool changes_name(const struct journal *j, const struct inode *d, const char *name)
{
    for (size_t k = 0; j && k < j->count; k++)
        if (j->change[k].directory == d && !strcmp(j->change[k].name, name))
            return true;
    return false;
}

void durable_name(struct machine *m, const struct process *p, struct inode *d, const char *name, struct inode *now,
                  bool is_joined)
{
    /* A node's power failure must not undo what somebody else did, such as a script that restores a backup. */
    for (uint32_t node = 1; node < m->nodes; node++)
        if (node != p->node && changes_name(m->node[node].journal, d, name))
            journal_commit(m, node);

    if (p->node) {
        const struct change c = {
            .directory = d, .before = entry_get(m, d, name), .now = now, .name = xstrdup(name), .is_joined = is_joined};
        change_add(m, p->node, c);
    }
    entry_set(d, name, now);
    if (!is_joined)
        recovery_note_name(m, d, name, now);
}

/* ---- writes ---- */

static void writes_forget(struct machine *m, struct journal *j, uint64_t ended_by)
{
    for (struct pending_write **at = &j->writes; *at;) {
        struct pending_write *w = *at;
        if (w->until > ended_by) {
            at = &w->next;
            continue;
        }
        *at = w->next;
        tree_let_go(m, w->inode);
        free(w);
    }
}

void durable_write_begin(struct machine *m, struct inode *i, struct span span, const uint8_t *bytes, uint64_t until)
{
    struct journal *j = journal_of(m, m->asking->process->node);
    writes_forget(m, j, machine_now(m));

    struct pending_write *w = xmalloc(sizeof *w + span.to - span.from);
    *w = (struct pending_write){j->writes, i, span, until};
    memcpy(w->bytes, bytes, span.to - span.from);
    tree_hold(i);
    j->writes = w;
}

void journal_overtake_writes(struct machine *m, const struct inode *i, struct span span)
{
    const struct journal *j = m->node[i->node].journal;
    for (struct pending_write *w = j ? j->writes : NULL; w; w = w->next)
        if (w->inode == i && w->span.from < span.to && span.from < w->span.to)
            w->until = 0;
}

/* They become unsynced writes. */
static void writes_interrupt(struct machine *m, uint32_t node)
{
    struct journal *j = m->node[node].journal;
    for (const struct pending_write *w = j->writes; w; w = w->next)
        if (w->until > machine_now(m))
            write_interrupt(m, node, w->inode, w->span, w->bytes);
    writes_forget(m, j, NEVER);
}

/* ---- a power failure ---- */

static void name_undo(struct machine *m, uint32_t node, const struct change *c)
{
    if (!c->is_joined) { /* A rename is noted once, by its new name. */
        const char *directory = tree_path(m, c->directory);
        char *path = xasprintf("%s/%s", directory[1] ? directory : "", c->name);
        durable_note(m, node, NULL, (struct disk_effect){.kind = DISK_NAME_UNDONE, .path = path});
        free(path);
    }
    if (c->now && S_ISDIR(c->now->mode))
        directory_remove(m, c->now);
    else if (c->now && c->now->links)
        c->now->links--;
    if (c->before)
        c->before->links = S_ISDIR(c->before->mode) ? 2 : c->before->links + 1;
    entry_set(c->directory, c->name, c->before);
}

/* Leaves the appends that follow the last surviving change. The file's own draw decides how much of them is there. */
static size_t survivors_draw(const struct journal *j, struct chance *c)
{
    size_t choices = 1, kept = 0;
    for (size_t k = 0; k < j->count; k++)
        choices += j->change[k].kind != CHANGE_APPEND;
    for (uint64_t left = chance_below(c, choices); left; kept++)
        left -= j->change[kept].kind != CHANGE_APPEND;
    while (kept < j->count && (j->change[kept].kind == CHANGE_APPEND || (kept && j->change[kept - 1].is_joined)))
        kept++;
    return kept;
}

void journal_crash(struct machine *m, uint32_t node, struct chance *c)
{
    struct journal *j = m->node[node].journal;
    if (!j)
        return;
    writes_interrupt(m, node);
    overdue_commit(m, j);

    const size_t kept = survivors_draw(j, c);
    for (size_t k = j->count; k-- > kept;) {
        if (j->change[k].kind == CHANGE_NAME)
            name_undo(m, node, &j->change[k]);
        else
            resize_undo(m, &j->change[k].resize);
    }
    journal_commit(m, node);
}

void durable_fini(struct machine *m)
{
    disk_effects_fini(&m->effects);
    for (uint32_t node = 0; node < MACHINE_NODES; node++) {
        struct journal *j = m->node[node].journal;
        if (!j)
            continue;
        journal_commit(m, node);
        writes_forget(m, j, NEVER);
        free(j->change);
        free(j);
        m->node[node].journal = NULL;
    }
}
