/* Sorts the mismatches of two images into anchors and kinds, and keeps the earliest difference of each kind. */
#include <stdlib.h>

#include "states/cursor.h"
#include "util/alloc.h"
#include "util/text.h"

#define ANCHORS_MOST 2048

struct pair {
    struct check *check;
    const struct meeting *meeting;
    struct attendee side[2];
    bool is_initial; /* Neither replica has applied or restored anything. */
};

static uint64_t label_hash(uint64_t hash, const struct label *label, bool is_exact)
{
    const bool is_named = label->kind == LABEL_FIELD || label->kind == LABEL_TABLE;
    uint64_t words[3] = {hash};
    if (is_named || is_exact) {
        words[1] = label->length;
        words[2] = label->text ? map_key(label->text, label->length) : 0;
    }
    return map_key(words, sizeof words);
}

/* Unless it is exact, keys and positions do not count. */
static uint64_t path_hash(uint64_t hash, const struct path *path, size_t labels, bool is_exact)
{
    for (size_t i = 0; i < labels; i++)
        hash = label_hash(hash, &path->label[i], is_exact);
    return hash;
}

/* A kind consists of the anchor, the name of a table in it, and the last field. Returns the number of labels. */
static size_t kind_path(const struct mismatch *m, const struct label **field)
{
    size_t labels = m->anchor;
    while (labels < m->path.labels && m->path.label[labels].kind == LABEL_TABLE)
        labels++;
    *field = NULL;
    for (size_t i = labels; i < m->path.labels; i++)
        *field = m->path.label[i].kind == LABEL_FIELD ? &m->path.label[i] : *field;
    return labels;
}

static void kind_text(const struct pair *p, const struct mismatch *m, char out[STATES_PATH])
{
    const struct label *field;
    const size_t labels = kind_path(m, &field);
    char *text = NULL;
    size_t length;
    FILE *stream = xopen_memstream(&text, &length);
    fprintf(stream, "%s ", p->side[0].replica->type);
    for (size_t i = 0; i < labels; i++) {
        const struct label *l = &m->path.label[i];
        if (l->kind == LABEL_FIELD)
            fprintf(stream, "%s%s", i ? "." : "", l->text);
        else
            fprintf(stream, "[%.*s]", l->kind == LABEL_TABLE ? (int)l->length : 0, l->text ? l->text : "");
    }
    if (field)
        fprintf(stream, "[].%s", field->text);
    fclose(stream);
    text_copy(text, out, STATES_PATH);
    free(text);
}

static bool is_in_library(const struct item *root, struct path path)
{
    if (!path.labels)
        return false;
    path.labels--;
    const struct item *parent = item_find(root, &path);
    parent = parent ? item_follow(parent) : NULL;
    return parent && parent->shape == ITEM_RECORD && parent->type && type_is_of_go_library(parent->type);
}

/* A trial learns most from an instance that holds something. */
static struct anchor *anchor_get(const struct pair *p, const struct mismatch *m, uint64_t key, size_t labels)
{
    struct check *c = p->check;
    struct anchor *a = map_get(&c->anchor_of, key);
    if (a && p->meeting->index < a->first_index)
        a->first_index = p->meeting->index;
    if (a && (a->is_needed || p->is_initial))
        return a;
    if (!a) {
        a = arena_allocate(&c->arena, sizeof *a);
        a->first_index = p->meeting->index;
        map_put(&c->anchor_of, key, a);
        *ARRAY_ADD(c->anchor, c->anchors) = a;
    }

    path_copy(&a->path, &m->path, labels, &c->arena);
    const struct item *item[2];
    for (int i = 0; i < 2; i++)
        item[i] = item_find(&p->side[i].replica->moment[p->side[i].moment].image->root, &a->path);
    const bool is_second = item[1] && (!item[0] || item_is_empty(item_settle(item[0])));
    const struct attendee *holder = &p->side[is_second && !p->side[1].replica->original];
    a->replica = holder->replica;
    a->moment = holder->moment;
    a->is_foreign = is_in_library(&a->replica->moment[a->moment].image->root, a->path);
    a->is_collection = item[is_second] && item_settle(item[is_second])->shape >= ITEM_SEQUENCE;
    const bool is_in_file = labels > m->anchor && m->file;
    if (!a->replica->driver->has_snapshot(a->replica) || is_in_file)
        a->status = ANCHOR_SAVED;
    return a;
}

/* A missing key has no address, but inserting or deleting a key changes the count with which a Go map begins. */
static void side_address(struct finding_side *s, const struct item *item, const struct item *parent)
{
    const struct item *watched = item && item->address ? item : parent;
    const bool is_number = watched && watched->shape == ITEM_NUMBER && !watched->is_indirect;
    s->address = watched ? watched->address : 0;
    s->size = is_number && watched->type->size < 8 ? (unsigned)watched->type->size : 8;
    s->is_map = !item && watched && watched->shape == ITEM_TABLE && watched->type->kind == TYPE_MAP;
    if (s->is_map && watched->type->layout != MAP_OF_GO) {
        s->address += watched->type->length_at;
        s->is_map = false;
    }
}

static void byte_locate(struct finding_side *s, const struct item *item, const struct item *other)
{
    if (!item || !other || item->shape != ITEM_TEXT || other->shape != ITEM_TEXT || item->count != other->count ||
        !item->address || item->is_indirect)
        return;
    while (item->text[s->byte] == other->text[s->byte])
        s->byte++;
    s->is_byte_slice = item->type->kind == TYPE_SEQUENCE && item->type->size > sizeof(uint64_t[2]);
    if (item->type->kind == TYPE_ARRAY) {
        s->address += s->byte;
        s->size = 1;
    }
}

static void finding_set(const struct pair *p, const struct mismatch *m, struct finding *f)
{
    struct check *c = p->check;
    path_copy(&f->path, &m->path, m->path.labels, &c->arena);
    f->index = p->meeting->index;
    f->is_rehearsed = p->side[1].replica->original != NULL;
    f->file = m->file;
    for (int i = 0; i < 2; i++) {
        struct finding_side *s = &f->side[i];
        *s = (struct finding_side){p->side[i].replica, p->side[i].moment, .is_missing = !m->item[i]};
        s->digest = item_digest(m->item[i]);
        s->number = m->item[i] && m->item[i]->shape == ITEM_NUMBER ? m->item[i]->number : 0;
        if (m->item[i])
            item_text(m->item[i], &m->path, c->request->run.store, s->value, sizeof s->value);
        if (!m->file)
            side_address(s, m->item[i], m->parent[i]);
        byte_locate(s, m->item[i], m->item[!i]);
    }
}

static void mismatch_add(void *context, const struct mismatch *m)
{
    const struct pair *p = context;
    struct check *c = p->check;
    const char *type = p->side[0].replica->type;
    const uint64_t exact = path_hash(p->meeting->cluster, &m->path, m->path.labels, true);
    if (p->is_initial)
        map_put(&c->initial_paths, exact, c);
    const bool is_initial = map_get(&c->initial_paths, exact) != NULL;
    if (c->anchors + 2 > ANCHORS_MOST || (is_initial && !p->is_initial))
        return;

    const struct label *field;
    const uint64_t type_key = map_text_key(type);
    uint64_t key = path_hash(type_key, &m->path, kind_path(m, &field), false);
    struct anchor *outer = anchor_get(p, m, path_hash(type_key, &m->path, m->anchor, false), m->anchor);
    struct anchor *anchor = outer;
    if (m->inner) {
        key = label_hash(key + 1, &m->path.label[m->inner_name - 1], false);
        anchor = anchor_get(p, m, key, m->inner);
        anchor->outer = outer;
    }
    outer->is_needed |= !is_initial;
    anchor->is_needed |= !is_initial;

    key = (field ? label_hash(key, field, false) : key) + is_initial;
    struct finding *f = map_get(&c->finding_of, key);
    if (f && (f->index <= p->meeting->index || p->side[1].replica->original))
        return;
    if (!f) {
        f = arena_allocate(&c->arena, sizeof *f);
        *f = (struct finding){.anchor = anchor, .number = c->findings, .is_initial = is_initial};
        kind_text(p, m, f->kind);
        map_put(&c->finding_of, key, f);
        *ARRAY_ADD(c->finding, c->findings) = f;
    }
    finding_set(p, m, f);
}

static const struct moment *moment_of(const struct attendee *a)
{
    return &a->replica->moment[a->moment];
}

/* RecoverCluster can give two nodes snapshots of the same index and different content. */
static bool are_comparable(const struct moment *a, const struct moment *b)
{
    return a->index != b->index || !a->term || !b->term || a->term == b->term;
}

void meeting_compare(struct check *c, struct meeting *m)
{
    const struct attendee *first = NULL;
    for (const struct attendee *a = m->attendee; a < m->attendee + m->attendees; a++) {
        const struct moment *moment = moment_of(a);
        first = first || !moment->image ? first : a;
        if (!moment->image || a == first || !are_comparable(moment_of(first), moment))
            continue;

        struct pair p = {c, m, {*first, *a}, .is_initial = true};
        struct comparison options = {mismatch_add, &p,
                                     .shares_memory = first->replica->process == a->replica->process &&
                                                      first->replica != a->replica && !a->replica->original};
        options.has_two_programs = strcmp(first->replica->process->exe, a->replica->process->exe) != 0;
        for (int i = 0; i < 2; i++) {
            const struct replica *r = p.side[i].replica;
            p.is_initial &= moment_of(&p.side[i])->origin == STATES_STARTED && !r->resumes_at;
            options.skips_files |= m->index < r->resumes_at; /* A file may be ahead of the index of a restart. */
        }
        images_compare(moment_of(first)->image, moment->image, &options);
        m->is_compared = true;
        first->replica->is_compared |= !a->replica->original;
        a->replica->is_compared = true;
    }
}
