/* The logs of the nodes around the first index at which they differ, and every change of them. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "page/scene.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "raft/lookalike.h"
#include "raft/parts.h"
#include "util/alloc.h"
#include "util/text.h"

#define ROWS_BEFORE 100
#define INDEXES_COMPARED 4000000u

static struct raft_node *node_of(struct raft_model *m, const struct scene_lane *lane)
{
    return lane->node >= 0 && (size_t)lane->node < m->nodes ? &m->node[lane->node] : NULL;
}

/* NULL: the model knows no entry there. */
static const struct raft_slot *slot_of(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = index <= n->last && index > n->base ? raft_node_slot(n, index) : NULL;
    return slot && slot->variant ? slot : NULL;
}

/* --- which rows --- */

static bool differs_at(const struct scene *s, uint64_t index)
{
    const struct raft_slot *first = NULL;
    for (size_t i = 0; i < s->lanes; i++) {
        struct raft_node *n = node_of((struct raft_model *)s->verdict->model, &s->lane[i]);
        const struct raft_slot *slot = n ? slot_of(n, index) : NULL;
        if (!slot)
            continue;
        if (first && raft_entries_differ(first->variant, &first->witness, slot->variant, &slot->witness))
            return true;
        first = first ? first : slot;
    }
    return false;
}

/* Of the logs at the end of the run; 0: nowhere. */
static uint64_t differs_first(const struct scene *s, uint64_t lowest, uint64_t highest)
{
    for (uint64_t i = lowest; i <= highest && i - lowest < INDEXES_COMPARED; i++) {
        if (differs_at(s, i))
            return i;
    }
    return 0;
}

static void rows_choose(struct scene *s)
{
    struct scene_log *log = &s->log;
    const struct raft_finding *f = scene_finding(s);
    uint64_t lowest = UINT64_MAX, highest = 0;
    for (size_t i = 0; i < s->lanes; i++) {
        const struct raft_node *n = node_of((struct raft_model *)s->verdict->model, &s->lane[i]);
        if (!n)
            continue;
        highest = n->last > highest ? n->last : highest;
        lowest = n->base + 1 < lowest ? n->base + 1 : lowest;
    }
    log->divergent = f ? f->index : 0;
    const struct lost_entry *lost = s->verdict->promise ? s->verdict->promise->entry : NULL;
    uint64_t middle = log->divergent;
    if (!middle)
        middle = lost && lost->first ? lost->entry.index : differs_first(s, lowest, highest);
    const uint64_t end = MAX(highest, middle);
    log->last = middle ? MIN(end, MAX(middle, ROWS_BEFORE) - ROWS_BEFORE + SCENE_INDEXES) : end;
    log->first = log->last - MIN(log->last, SCENE_INDEXES) + 1;
}

void scene_log_init(struct scene *s)
{
    rows_choose(s);
    s->log.cell = xcalloc(SCENE_LANES, sizeof *s->log.cell);
    for (size_t lane = 0; lane < s->lanes; lane++) {
        for (size_t i = 0; i < SCENE_INDEXES; i++)
            s->log.cell[lane][i].entry = SCENE_NO_ENTRY;
    }
}

/* --- what changed --- */

static void entry_text_write(const struct raft_variant *v, char out[SCENE_ENTRY_TEXT])
{
    char text[LOOKALIKE_TEXT] = "members";
    if (v->type == 'n') {
        text_copy("no-op", out, SCENE_ENTRY_TEXT);
        return;
    }
    if (v->type != 'm')
        lookalike_text(v, text);

    const bool needs_digest = v->type == 'm' || !*text || v->shows_digest;
    text_copy(text, out, SCENE_ENTRY_TEXT);
    if (needs_digest && v->digest)
        text_appendf(out, SCENE_ENTRY_TEXT, "%s#%08" PRIx32, *text ? " " : "", (uint32_t)(v->digest >> 32));
}

/* Returns the entry's number. The model may learn an entry's content after its term, so the text is renewed. */
static int entry_keep(struct scene_log *log, const struct raft_variant *v)
{
    const uint64_t key = map_pair_key((uintptr_t)v, map_pair_key(v->index, v->term));
    uintptr_t known = (uintptr_t)map_get(&log->numbers, key);
    if (!known) {
        *ARRAY_ADD(log->entry, log->entries) = (struct scene_entry){.entry = {.index = v->index, .term = v->term}};
        known = log->entries;
        map_put(&log->numbers, key, (void *)known);
    }

    struct scene_entry *kept = &log->entry[known - 1];
    kept->entry.digest = v->digest;
    kept->entry.type = v->type;
    lookalike_text(v, kept->entry.text);
    if (!kept->has_members)
        entry_text_write(v, kept->text);
    return (int)known - 1;
}

/* The model's entries do not have their members. */
static void members_see(struct scene *s, struct raft_node *n, int lane, const struct raft_fact *f)
{
    const struct raft_slot *slot = slot_of(n, f->index);
    if (!slot || slot->variant->type != 'm')
        return;

    char members[STEP_TEXT_SIZE];
    const int number = entry_keep(&s->log, slot->variant);
    struct scene_entry *entry = &s->log.entry[number];
    text_copy("members ", entry->text, sizeof entry->text);
    text_appendf(entry->text, sizeof entry->text, "%s",
                 step_members_text(&s->names, s->lane[lane].node, f->text, members));
    entry->has_members = true;
}

static struct scene_cell cell_read(struct scene_log *log, struct raft_cluster *c, struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = slot_of(n, index);
    if (!slot)
        return (struct scene_cell){.entry = SCENE_NO_ENTRY};

    /* A new entry changes the text of those that look like it. */
    const bool has_lookalike = slot->variant->shows_end || slot->variant->shows_digest;
    for (const struct raft_variant *v = has_lookalike ? raft_cluster_entries(c, index) : NULL; v; v = v->next)
        entry_keep(log, v);
    return (struct scene_cell){entry_keep(log, slot->variant),
                               .is_committed = slot->committed.how != RAFT_HOW_NONE || index <= n->commit,
                               .is_applied = index <= n->applied || slot->committed.how == RAFT_HOW_APPLIED,
                               .is_inferred = !raft_slot_is_seen(n, slot)};
}

static void changes_add(struct scene_log *log, int lane, struct raft_cluster *c, struct raft_node *n, uint64_t step)
{
    for (uint64_t i = 0; i <= log->last - log->first && log->changes < SCENE_CHANGES; i++) {
        const struct scene_cell now = cell_read(log, c, n, log->first + i);
        struct scene_cell *old = &log->cell[lane][i];
        const bool has_same_marks = now.is_committed == old->is_committed && now.is_applied == old->is_applied;
        if (now.entry == old->entry && has_same_marks && now.is_inferred == old->is_inferred)
            continue;
        *old = now;
        *ARRAY_ADD(log->change, log->changes) = (struct scene_change){step, log->first + i, lane, now};
    }
}

/* --- whether to look at all: a run has millions of facts, and the rows are few --- */

static bool overlaps(const struct scene_log *log, uint64_t from, uint64_t to)
{
    return from <= log->last && to >= log->first;
}

static bool moved(const struct scene_log *log, uint64_t before, uint64_t now)
{
    return before != now && overlaps(log, (before < now ? before : now) + 1, before < now ? now : before);
}

static bool message_touches(const struct scene_log *log, struct scene_lane *lane, const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    bool carries = m->type == RAFT_APPEND_ENTRIES && m->entries &&
                   overlaps(log, m->entry[0].index, m->entry[m->entries - 1].index);
    if (f->kind == RAFT_FACT_SENT && m->type == RAFT_APPEND_ENTRIES_RESULT && lane->log_pending) {
        lane->log_pending = false;
        return true;
    }
    if (f->kind == RAFT_FACT_RECEIVED)
        lane->log_pending |= carries;
    return carries;
}

static bool touches(const struct scene_log *log, struct scene_lane *lane, const struct raft_node *n,
                    const struct raft_fact *f)
{
    bool changed = moved(log, lane->log_base, n->base) || moved(log, lane->log_last, n->last) ||
                   moved(log, lane->log_commit, n->commit) || moved(log, lane->log_applied, n->applied) ||
                   lane->log_incarnation != n->incarnation || lane->log_leads != node_leads(n);
    lane->log_leads = node_leads(n);
    lane->log_base = n->base;
    lane->log_last = n->last;
    lane->log_commit = n->commit;
    lane->log_applied = n->applied;
    lane->log_incarnation = n->incarnation;
    if (f->message)
        changed |= message_touches(log, lane, f);
    else if (f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_APPLY)
        changed |= overlaps(log, f->entry.index, f->entry.index);
    return changed;
}

void scene_log_see(struct scene *s, const struct raft_observation *seen, int lane, uint64_t step)
{
    struct raft_node *n = &seen->model->node[seen->node];
    if (s->log.last && touches(&s->log, &s->lane[lane], n, seen->fact))
        changes_add(&s->log, lane, &seen->model->cluster[n->cluster], n, step);
    if (seen->fact->kind == RAFT_FACT_CONFIGURATION && overlaps(&s->log, seen->fact->index, seen->fact->index))
        members_see(s, n, lane, seen->fact);
}
