/* Explains a difference. It replays the apply with a watchpoint on the value, and with breakpoints on the clock, random
 * numbers and the iteration of maps. A healthy apply reads many such inputs. So each is then changed in another replay
 * of the apply, and is the cause if the value changes with it. */
#include <stdlib.h>
#include <string.h>

#include "states/inputs.h"
#include "util/alloc.h"
#include "util/text.h"

#define CANDIDATES_MOST 256
#define EXPERIMENTS_MOST 12 /* per side */
#define LOCAL_ROUNDS_MOST 8
#define TEXT_LOOKED_AT 1024

struct candidate {
    struct states_input input;
    const struct finding *local; /* the difference in a local field */
    bool is_before_write, can_be_altered;
    unsigned refuted; /* experiments that left the value as it was */
};

struct inquiry {
    struct check *check;
    const struct finding *finding;
    bool shares_process;         /* A call outside the apply may then be another node's. */
    struct candidate *candidate; /* of both sides */
    size_t candidates;

    /* Of the side that is being replayed: */
    const struct finding_side *side;
    struct states_side *out;
    struct cursor *cursor;
    size_t watchpoint, byte_watchpoint; /* SIZE_MAX: none */
    size_t bookmark;                    /* where the first apply begins; SIZE_MAX before that */
    size_t arrivals;                    /* at the end of an apply, from there to the moment */
    bool is_seen[CANDIDATES_MOST];
};

static struct candidate *candidate_add(struct inquiry *q, enum states_input_kind kind, const struct finding *local)
{
    struct states_line at;
    size_t i = 0;
    if (!cursor_line(q->cursor, local != NULL, &at))
        return NULL;
    while (i < q->candidates && (q->candidate[i].input.kind != kind || q->candidate[i].local != local ||
                                 !lines_equal(&q->candidate[i].input.at, &at)))
        i++;
    if (i == CANDIDATES_MOST)
        return NULL;
    if (i == q->candidates)
        *ARRAY_ADD(q->candidate, q->candidates) = (struct candidate){{.kind = kind, .at = at}, .local = local};
    q->is_seen[i] = true;
    return &q->candidate[i];
}

/* ---- the write ---- */

static void write_note(struct inquiry *q, bool is_inside, bool is_after)
{
    struct states_line at;
    const bool is_kept = q->side->is_missing && q->out->write.line; /* An insertion may follow the deletion. */
    if (is_kept || !cursor_line(q->cursor, is_after, &at))
        return;
    q->out->write = at;
    q->out->is_outside = !is_inside;
    event_name(q->cursor->process, q->cursor->in->stop->event, q->out->event, sizeof q->out->event);
    for (size_t i = 0; is_inside && i < q->candidates; i++)
        q->candidate[i].is_before_write |= q->is_seen[i];
}

/* A file has no address to watch. The write is the call that names the key of a bolt bucket, or the table of a query.
 */
static const struct {
    const char *function;
    unsigned text; /* the argument that points to it */
} file_writes[] = {
    {"go.etcd.io/bbolt.(*Bucket).Put", 1},
    {"go.etcd.io/bbolt.(*Bucket).Delete", 1},
    {"github.com/boltdb/bolt.(*Bucket).Put", 1},
    {"github.com/boltdb/bolt.(*Bucket).Delete", 1},
    {"database/sql.(*DB).execDC", 5},
};

static bool is_file_write(const struct inquiry *q)
{
    struct cursor *c = q->cursor;
    const struct path *path = &q->finding->path;
    const char *function = inspector_go_name(c->in, inspector_pc(c->in));
    char text[TEXT_LOOKED_AT];
    for (size_t i = 0; i < sizeof file_writes / sizeof *file_writes; i++) {
        const bool is_query = q->finding->file == FILE_SQLITE;
        if (strcmp(function, file_writes[i].function) != 0 || is_query != (strstr(function, "sql") != NULL))
            continue;
        const uint64_t length = inspector_argument(c->in, file_writes[i].text + 1);
        const size_t read = length < sizeof text ? length : sizeof text;
        const struct label *key = &path->label[path->labels - 1];
        while (is_query && key > path->label && key->kind != LABEL_TABLE)
            key--;
        return key->text && reader_read(&c->reader, inspector_argument(c->in, file_writes[i].text), text, read) &&
               (is_query || length == key->length) && memmem(text, read, key->text, key->length);
    }
    return false;
}

static void observe(void *context, struct cursor *c)
{
    struct inquiry *q = context;
    const struct replica *r = q->side->replica;
    const struct moment *end = &r->moment[q->side->moment];
    const bool is_inside = (r->now.is_inside || r->now.is_always_inside) && inspector_task(c->in) == r->now.task;
    if (inspector_has_hit(c->in, q->watchpoint) || inspector_has_hit(c->in, q->byte_watchpoint))
        write_note(q, is_inside, true);
    if (q->finding->file && is_file_write(q) && (is_inside || !q->shares_process))
        write_note(q, is_inside, false);
    if (!is_inside)
        return;

    const struct input_source *s = input_here(c);
    struct candidate *added = s ? candidate_add(q, s->kind, NULL) : NULL;
    if (added)
        added->can_be_altered = s->alteration != ALTER_NOTHING;
    q->arrivals += inspector_pc(c->in) == end->pc;
}

/* ---- experiments ---- */

static struct rerun rerun_of(const struct inquiry *q)
{
    return (struct rerun){q->cursor, &q->side->replica->moment[q->side->moment], q->arrivals};
}

static bool apply_rewind(struct inquiry *q)
{
    inspector_keep_points(q->cursor->in, 0);
    return q->bookmark != SIZE_MAX && cursor_return(q->cursor, q->bookmark);
}

static void experiment_end(struct inquiry *q, struct candidate *candidate, const struct rerun *r)
{
    struct image *image = r->applies ? NULL : cursor_image(q->cursor, q->side->replica);
    if (image && item_digest(item_find(&image->root, &q->finding->path)) != q->side->digest)
        candidate->input.is_proved = true;
    else if (image)
        candidate->refuted++;
    image_free(image);
}

static void source_experiment(struct inquiry *q, struct candidate *candidate, int64_t sign)
{
    struct rerun r = rerun_of(q);
    if (!apply_rewind(q))
        return;
    rerun_alter(&r, candidate->input.kind, &candidate->input.at, sign);
    experiment_end(q, candidate, &r);
}

/* A number gets the other node's value. Other values are emptied or changed. */
static void local_experiment(struct inquiry *q, struct candidate *candidate, const struct item *item)
{
    const struct finding *local = candidate->local;
    const struct finding_side *other = &local->side[local->side[0].number == item->number];
    struct rerun r = rerun_of(q);
    if (!apply_rewind(q))
        return;
    if (item->shape == ITEM_NUMBER && !item->is_indirect && local->path.labels == local->anchor->path.labels)
        cursor_write(q->cursor, item->address, &other->number, item->type->size);
    else if (!cursor_alter(q->cursor, item))
        return;
    while (rerun_continues(&r))
        continue;
    experiment_end(q, candidate, &r);
}

/* ---- local fields ---- */

static bool is_local_suspect(const struct inquiry *q, size_t i)
{
    const struct finding *f = q->check->finding[i];
    const bool is_early = f->index < q->finding->index || f->is_initial;
    if (finding_is_accused(f) || f->is_rehearsed || !is_early ||
        strcmp(f->side[0].replica->type, q->side->replica->type) != 0)
        return false;
    for (size_t k = 0; k < i; k++) {
        if (q->check->finding[k]->anchor == f->anchor && q->check->finding[k]->index < q->finding->index)
            return false;
    }
    return true;
}

static void locals_watch(struct inquiry *q, const struct image *before, size_t *next)
{
    const struct finding *watched[TRACER_WATCHPOINTS];
    size_t count = 0;
    struct rerun r = rerun_of(q);
    for (; *next < q->check->findings && count < TRACER_WATCHPOINTS; ++*next) {
        const struct finding *f = q->check->finding[*next];
        const struct item *item = is_local_suspect(q, *next) ? item_watchable(&before->root, &f->anchor->path) : NULL;
        if (!item || !item->address || item->shape == ITEM_OPAQUE)
            continue;
        cursor_watch(q->cursor, TRACER_ACCESS, item);
        watched[count++] = f;
    }
    while (count && rerun_continues(&r)) {
        for (size_t i = 0; i < count; i++) {
            if (inspector_has_hit(q->cursor->in, i))
                candidate_add(q, STATES_LOCAL_FIELD, watched[i]);
        }
    }
}

/* All lines that use one field share its experiment. */
static void locals_examine(struct inquiry *q)
{
    struct image *before = apply_rewind(q) ? cursor_image(q->cursor, q->side->replica) : NULL;
    for (size_t round = 0, next = 0; before && round < LOCAL_ROUNDS_MOST && next < q->check->findings; round++) {
        if (apply_rewind(q))
            locals_watch(q, before, &next);
    }
    for (size_t i = 0, experiments = 0; before && i < q->candidates; i++) {
        struct candidate *c = &q->candidate[i];
        size_t same = 0;
        if (!c->local || !q->is_seen[i])
            continue;
        while (q->candidate[same].local != c->local || !q->is_seen[same])
            same++;
        if (same == i && experiments++ < EXPERIMENTS_MOST)
            local_experiment(q, c, item_watchable(&before->root, &c->local->anchor->path));
        c->input.is_proved |= q->candidate[same].input.is_proved;
        c->refuted = q->candidate[same].refuted;
        c->is_before_write = true;
    }
    image_free(before);
}

/* ---- one side ---- */

static bool has_proof(const struct inquiry *q)
{
    for (size_t i = 0; i < q->candidates; i++) {
        if (q->candidate[i].input.is_proved)
            return true;
    }
    return false;
}

/* The input that was read last before the write is the most likely one. */
static void sources_examine(struct inquiry *q)
{
    for (size_t i = q->candidates, experiments = 0; i-- > 0 && experiments < EXPERIMENTS_MOST && !has_proof(q);) {
        struct candidate *c = &q->candidate[i];
        if (!q->is_seen[i] || !c->can_be_altered || !c->is_before_write)
            continue;
        source_experiment(q, c, 1);
        if (!c->input.is_proved)
            source_experiment(q, c, -1);
        experiments++;
    }
}

/* The latest earlier moment of a side that the other side has too. Batches end at different indexes. */
static size_t window_start(const struct finding_side *s, const struct finding_side *other)
{
    for (size_t i = s->moment; i-- > 0;) {
        const struct moment *m = &s->replica->moment[i];
        for (size_t k = other->moment; k-- > 0 && other->replica->moment[k].index >= m->index;) {
            if (other->replica->moment[k].index == m->index)
                return i;
        }
        if (m->origin != STATES_APPLIED)
            return i;
    }
    return 0;
}

static void side_replay(struct inquiry *q, size_t start)
{
    struct cursor *c = q->cursor;
    const struct finding_side *s = q->side;
    const uint64_t address = s->is_map ? inspector_word(c->in, s->address) : s->address;
    q->watchpoint = cursor_watchpoint(c, TRACER_WRITE, address, s->size);
    const uint64_t bytes = s->is_byte_slice ? inspector_word(c->in, s->address - 8) : 0;
    q->byte_watchpoint = bytes ? cursor_watchpoint(c, TRACER_WRITE, bytes + s->byte, 1) : SIZE_MAX;
    inputs_break(c);
    for (size_t i = 0; q->finding->file && i < sizeof file_writes / sizeof *file_writes; i++)
        inspector_break(c->in, inspector_go_function(c->in, file_writes[i].function));
    c->observe = observe;
    c->context = q;
    if (!cursor_seek_apply(c, s->replica))
        return;
    q->bookmark = tracer_bookmark(c->in->tracer);
    if (!cursor_seek(c, s->replica, s->moment) || q->arrivals != s->moment - start)
        q->bookmark = SIZE_MAX;
    for (size_t i = 0; !q->out->write.line && i < q->candidates; i++)
        q->candidate[i].is_before_write |= q->is_seen[i];
}

static void side_explain(struct inquiry *q, int side, struct states_difference *d)
{
    const struct finding_side *s = &q->finding->side[side];
    const size_t start = q->finding->is_rehearsed ? s->moment - 1 : window_start(s, &q->finding->side[!side]);
    q->side = s;
    q->out = &d->side[side];
    q->bookmark = SIZE_MAX;
    q->arrivals = 0;
    memset(q->is_seen, 0, sizeof q->is_seen);
    q->cursor = cursor_open(q->check, s->replica->process, true);
    if (q->cursor && cursor_seek(q->cursor, s->replica, start))
        side_replay(q, start);
    if (q->bookmark != SIZE_MAX && !d->side[0].is_outside && !d->side[1].is_outside) {
        sources_examine(q);
        if (!has_proof(q))
            locals_examine(q);
    }
    cursor_close(q->cursor);
}

static void input_add(const struct inquiry *q, const struct candidate *c, struct states_difference *d)
{
    struct states_input *input = &d->input[d->inputs++];
    const struct finding *local = c->local;
    *input = c->input;
    if (!local)
        return;
    path_text(&local->anchor->path, q->check->request->run.store, input->path, sizeof input->path);
    for (int i = 0; i < 2; i++) {
        const struct finding_side *s = &local->side[i];
        const bool has_same_sides = !strcmp(s->replica->name, d->side[i].node) && local->is_initial;
        if (has_same_sides && local->path.labels == local->anchor->path.labels)
            text_copy(s->value, input->value[i], sizeof input->value[i]);
        input->is_lost_by_restore |= s->replica->moment[s->moment].origin == STATES_RESTORED;
    }
}

void finding_explain(struct check *c, const struct finding *f, struct states_difference *out)
{
    struct inquiry q = {.check = c, .finding = f};
    q.shares_process = f->side[0].replica->process == f->side[1].replica->process;
    out->is_explained = true;
    if (!states_come_from_apply(out))
        return;
    side_explain(&q, 0, out);
    if (!f->is_rehearsed)
        side_explain(&q, 1, out);

    const bool is_proved = has_proof(&q);
    const bool is_outside = out->side[0].is_outside || out->side[1].is_outside;
    for (enum states_input_kind kind = 0; kind < STATES_INPUT_KINDS && !is_outside; kind++) {
        for (size_t i = q.candidates; i-- > 0 && out->inputs < STATES_INPUTS;) {
            const struct candidate *k = &q.candidate[i];
            const bool is_open = k->is_before_write && k->refuted < (k->local ? 1 : 2);
            if (k->input.kind == kind && (is_proved ? k->input.is_proved : is_open))
                input_add(&q, k, out);
        }
    }
    free(q.candidate);
}
