/* Healthy nodes differ in their caches, queues and names. State is what the application's own snapshot holds. So this
 * file calls the snapshot function inside a replay, with watchpoints on the fields that differ. If it reads one, the
 * field is changed and the function called again: the bytes must change too. */
#include <string.h>

#include "states/cursor.h"

#define TRIALS_MOST 3 /* moments per anchor */
#define STUB_BYTES 4  /* "{}" or "null" */

struct trial {
    struct check *check;
    struct cursor *cursor;
    const struct replica *replica;
    size_t bookmark;
};

struct outcome {
    enum snapshot_end end;
    uint64_t digest, bytes;
    bool is_read[TRACER_WATCHPOINTS];
};

/* Calls the function, with the cursor's points as watchpoints, and undoes that. */
static struct outcome snapshot_call(const struct trial *t)
{
    struct injection call;
    injection_init(&call, t->cursor);
    struct outcome out = {.end = t->replica->driver->snapshot(&call, t->replica)};
    out.digest = call.digest;
    out.bytes = call.bytes;
    memcpy(out.is_read, call.is_read, sizeof out.is_read);
    if (call.has_panicked && !call.bytes && !memchr(call.is_read, true, sizeof call.is_read))
        out.end = SNAPSHOT_REFUSED; /* "not implemented" */
    injection_fini(&call);
    inspector_keep_points(t->cursor->in, 0);
    if (!cursor_return(t->cursor, t->bookmark))
        out = (struct outcome){.end = SNAPSHOT_FAILED};
    return out;
}

static void stub_note(struct check *c, const struct outcome *o)
{
    if (o->end == SNAPSHOT_FAILED)
        return;
    const bool is_stub = o->end == SNAPSHOT_REFUSED || o->bytes <= STUB_BYTES;
    c->has_stub = is_stub && (c->has_stub || !c->has_called_snapshot);
    c->has_called_snapshot = true;
}

const struct item *item_watchable(const struct item *root, const struct path *path)
{
    const struct item *item = item_find(root, path);
    return item && item_settle(item)->address ? item_settle(item) : item;
}

size_t cursor_watch(struct cursor *c, enum tracer_point_kind kind, const struct item *item)
{
    const bool is_small = item->shape == ITEM_NUMBER && !item->is_indirect && item->type->size < 8;
    return cursor_watchpoint(c, kind, item->address, is_small ? (unsigned)item->type->size : 8);
}

bool cursor_alter(struct cursor *c, const struct item *item)
{
    const enum type_kind kind = item->type && !item->is_indirect ? item->type->kind : TYPE_OPAQUE;
    uint64_t word[2] = {inspector_word(c->in, item->address), inspector_word(c->in, item->address + 8)};
    if (kind == TYPE_OPAQUE)
        return false;
    if (item->shape == ITEM_TIME) { /* Its seconds are in one of two words. */
        word[0] ^= word[0] >> 63 << 30;
        word[1] ^= 1;
        cursor_write(c, item->address, word, sizeof word);
    } else if (item->shape == ITEM_NUMBER || (item->shape == ITEM_TEXT && kind == TYPE_ARRAY)) {
        word[0] ^= 1;
        cursor_write(c, item->address, word, 1);
    } else if ((kind == TYPE_MAP || kind == TYPE_SEQUENCE) && item->count) {
        word[0] = 0;
        cursor_write(c, item->address, word, sizeof *word);
    } else {
        return false;
    }
    return true;
}

static bool needs_trial(const struct anchor *a)
{
    return a->is_needed && a->status == ANCHOR_UNTRIED && (!a->outer || a->outer->status == ANCHOR_SAVED);
}

/* A field may be read only to be logged or copied. */
static void anchor_judge(const struct trial *t, struct anchor *a, const struct item *item, const struct outcome *o,
                         bool is_read)
{
    if (item->file && o->end == SNAPSHOT_FAILED) { /* Copying a file takes system calls. */
        a->status = is_read || item->file == FILE_SQLITE ? ANCHOR_SAVED : ANCHOR_UNTRIED;
    } else if (!is_read) {
        a->status = o->end == SNAPSHOT_FAILED ? ANCHOR_UNTRIED : ANCHOR_UNSAVED;
    } else if (o->end == SNAPSHOT_REFUSED || (o->end == SNAPSHOT_RETURNED && !o->bytes && !item_is_empty(item))) {
        a->status = ANCHOR_UNSAVED;
    } else if (o->end == SNAPSHOT_RETURNED && cursor_alter(t->cursor, item)) {
        const struct outcome altered = snapshot_call(t);
        a->status = altered.end == o->end && altered.digest == o->digest ? ANCHOR_UNSAVED : ANCHOR_SAVED;
    } else if (!item_is_empty(item) || a->trials == TRIALS_MOST) {
        a->status = ANCHOR_SAVED;
    }
}

/* Tries the anchors from `*next` on, as many as there are watchpoints. */
static void batch_try(const struct trial *t, const struct image *image, size_t *next)
{
    struct anchor *watched[TRACER_WATCHPOINTS];
    const struct item *item[TRACER_WATCHPOINTS];
    size_t count = 0;
    inspector_keep_points(t->cursor->in, 0);
    for (; *next < t->check->anchors && count < TRACER_WATCHPOINTS; ++*next) {
        struct anchor *a = t->check->anchor[*next];
        const bool is_wanted = needs_trial(a) && !strcmp(a->replica->type, t->replica->type);
        item[count] = is_wanted ? item_watchable(&image->root, &a->path) : NULL;
        if (!item[count] || item[count]->shape == ITEM_OPAQUE)
            continue;
        if (!item[count]->address) {
            a->status = ANCHOR_SAVED; /* It is the state machine itself, or a value inside saved data. */
            continue;
        }
        cursor_watch(t->cursor, TRACER_ACCESS, item[count]);
        watched[count++] = a;
    }
    if (!count)
        return;

    const struct outcome o = snapshot_call(t);
    stub_note(t->check, &o);
    for (size_t i = 0; i < count && !t->cursor->has_failed; i++)
        anchor_judge(t, watched[i], item[i], &o, o.is_read[i]);
    if (o.end == SNAPSHOT_FAILED && ++t->check->failed_calls % TRIALS_MOST == 0)
        *next = t->check->anchors; /* This moment is of no use. */
}

/* A call can be injected only where another one has just returned. */
static size_t apply_near(const struct replica *r, size_t moment)
{
    for (size_t i = moment; i < r->moments; i++) {
        if (r->moment[i].origin == STATES_APPLIED)
            return i;
    }
    while (moment && r->moment[moment].origin != STATES_APPLIED)
        moment--;
    return r->moment[moment].origin == STATES_APPLIED ? moment : SIZE_MAX;
}

static bool trial_begin(struct trial *t, struct check *c, const struct replica *r, size_t moment)
{
    *t = (struct trial){c, moment == SIZE_MAX ? NULL : cursor_open(c, r->process, true), r, 0};
    if (!t->cursor || !cursor_seek(t->cursor, r, moment))
        return false;
    t->bookmark = tracer_bookmark(t->cursor->in->tracer);
    inspector_keep_points(t->cursor->in, 0);
    return true;
}

/* An inner anchor waits for its outer one, so the list is gone through twice. */
static void moment_try(struct check *c, struct replica *r, size_t moment)
{
    struct trial t;
    struct image *image = trial_begin(&t, c, r, moment) ? cursor_image(t.cursor, r) : NULL;
    for (int round = 0; image && round < 2; round++) {
        for (size_t next = 0; next < c->anchors && !t.cursor->has_failed;)
            batch_try(&t, image, &next);
    }
    image_free(image);
    cursor_close(t.cursor);
}

static struct replica *peer_with_applies(const struct check *c, struct replica *r)
{
    for (size_t i = 0; !r->entries && i < c->replicas; i++) {
        if (c->replica[i]->cluster == r->cluster && c->replica[i]->entries)
            return c->replica[i];
    }
    return r;
}

/* A large state needs new memory for its snapshot, which is an event. So a trial that fails is repeated earlier. */
void anchors_try(struct check *c)
{
    for (size_t i = c->anchors; i-- > 0 && !c->is_cut_short;) {
        struct anchor *a = c->anchor[i];
        if (!needs_trial(a) || a->trials == TRIALS_MOST)
            continue;

        struct replica *r = peer_with_applies(c, a->replica);
        const size_t own = r == a->replica ? a->moment : r->moments - 1;
        const size_t moment = apply_near(r, a->trials + 1 == TRIALS_MOST ? 0 : own >> a->trials);
        const uint64_t place[2] = {(uintptr_t)r, moment};
        const uint64_t key = map_key(place, sizeof place);
        a->trials++;
        if ((uintptr_t)map_get(&c->tried_moments, key) != c->anchors || a->trials == TRIALS_MOST)
            moment_try(c, r, moment);
        map_put(&c->tried_moments, key, (void *)(uintptr_t)c->anchors);
        i = c->anchors;
    }
}

bool snapshot_is_constant(struct check *c, const struct replica *r, size_t moment)
{
    const size_t at[] = {apply_near(r, 0), apply_near(r, moment), apply_near(r, r->moments - 1)};
    bool is_constant = at[0] != at[2];
    uint64_t digest = 0;
    for (size_t i = 0; is_constant && i < sizeof at / sizeof *at; i++) {
        struct trial t;
        struct outcome o = {.end = SNAPSHOT_FAILED};
        if (trial_begin(&t, c, r, at[i]))
            o = snapshot_call(&t);
        cursor_close(t.cursor);
        is_constant = o.end == SNAPSHOT_RETURNED && (!i || o.digest == digest);
        digest = o.digest;
    }
    return is_constant;
}

void snapshot_check(struct check *c)
{
    const struct replica *longest = NULL;
    for (size_t i = 0; i < c->replicas; i++) {
        const struct replica *r = c->replica[i];
        if (r->entries && r->driver->has_snapshot(r) && (!longest || r->entries > longest->entries))
            longest = r;
    }
    if (!longest || (c->has_called_snapshot && !c->has_stub))
        return;

    struct trial t;
    if (trial_begin(&t, c, longest, apply_near(longest, longest->moments - 1))) {
        const struct outcome o = snapshot_call(&t);
        stub_note(c, &o);
        c->has_stub &= o.end != SNAPSHOT_FAILED;
    }
    cursor_close(t.cursor);
}
