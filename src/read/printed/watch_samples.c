#include "printed/watch_samples.h"

#include <assert.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"

const char *const watch_keys[WATCH_KEYS] = {"id", "term", "vote", "role", "commit", "members"};
const enum meaning watch_meanings[WATCH_KEYS] = {MEANS_ID,   MEANS_TERM,   MEANS_VOTE,
                                                 MEANS_ROLE, MEANS_COMMIT, MEANS_MEMBERS};

/* An object after some writes. The candidates that were offered later are missing. */
struct watch_row {
    const struct watch_object *object;
    bool is_first;
    int64_t last_index, last_term;
    size_t fields;
    int64_t value[];
};

/* ---- values ---- */

/* The number 2 and the string "2" name the same node. */
static int64_t scalar_value(const json_t *value)
{
    if (!json_string_length(value))
        return json_is_integer(value) ? json_integer_value(value) : MISSING;
    char *end;
    const int64_t number = strtoll(json_string_value(value), &end, 10);
    return *end ? (int64_t)map_text_key(json_string_value(value)) : number;
}

int64_t watch_sample_value(enum watch_key key, const json_t *value)
{
    if (key == WATCH_TERM || key == WATCH_COMMIT)
        return json_is_integer(value) ? json_integer_value(value) : MISSING;
    if (key == WATCH_ROLE && json_is_string(value))
        return (int64_t)map_text_key(json_string_value(value));
    if (key != WATCH_MEMBERS)
        return scalar_value(value);

    uint64_t digest = 0;
    for (size_t i = 0; i < json_array_size(value); i++)
        digest = map_pair_key(digest, (uint64_t)scalar_value(json_array_get(value, i)));
    return digest ? (int64_t)digest : MISSING;
}

static void role_see(struct watch_samples *all, struct layout_field *f, const json_t *role, int64_t value)
{
    const char *text = json_string_value(role);
    if (!text)
        return;
    if (!map_get(&all->texts, (uint64_t)value))
        map_put(&all->texts, (uint64_t)value, json_dumps(role, JSON_ENCODE_ANY) ?: xstrdup(""));
    f->has_role_names |= text_is(text, "follower") || value == f->leader || value == f->candidate;
}

static void members_see(struct watch_samples *all, const json_t *members, int64_t value)
{
    if (value == MISSING || map_get(&all->lists, (uint64_t)value))
        return;
    int64_t *id = xcalloc(json_array_size(members) + 1, sizeof *id);
    for (size_t i = 0; i <= json_array_size(members); i++)
        id[i] = scalar_value(json_array_get(members, i));
    map_put(&all->lists, (uint64_t)value, id);
}

/* ---- lines ---- */

/* Returns LAYOUT_FIELDS if there are too many. */
static size_t candidate_find(struct watch_samples *all, enum watch_key key, const char *name)
{
    static const enum field_kind kinds[WATCH_KEYS] = {FIELD_TEXT, FIELD_NUMBER, FIELD_TEXT,
                                                      FIELD_TEXT, FIELD_NUMBER, FIELD_IDS};
    size_t i = 0;
    while (i < all->layout.fields && !(all->key[i] == key && text_is(all->name[i], name)))
        i++;
    if (i < all->layout.fields || i == LAYOUT_FIELDS)
        return i;

    struct layout_field *f = &all->layout.field[all->layout.fields++];
    *f = (struct layout_field){
        .kind = kinds[key], .leader = (int64_t)map_text_key("leader"), .candidate = (int64_t)map_text_key("candidate")};
    text_copy(name, f->path, sizeof f->path);
    all->name[i] = xstrdup(name);
    all->key[i] = key;
    return i;
}

/* A number that cannot be read for a moment stays as it was. */
static void candidates_read(struct watch_samples *all, struct watch_object *o, enum watch_key key, json_t *offered,
                            int64_t now[])
{
    const char *name;
    json_t *value;
    unsigned cost = 1;
    json_object_foreach(offered, name, value)
    {
        const size_t i = candidate_find(all, key, name);
        if (i == LAYOUT_FIELDS)
            continue;
        struct layout_field *f = &all->layout.field[i];
        const int64_t sampled = watch_sample_value(key, value);
        f->cost[watch_meanings[key]] = cost++;
        o->offers[i] = true;
        if (sampled != MISSING || f->kind != FIELD_NUMBER)
            now[i] = sampled;
        if (key == WATCH_ROLE)
            role_see(all, f, value, sampled);
        else if (key == WATCH_MEMBERS)
            members_see(all, value, sampled);
    }
}

static void log_read(const json_t *line, int64_t now[])
{
    const json_t *log = json_object_get(line, "log"), *last = json_array_get(log, json_array_size(log) - 1);
    const uint64_t first = jr_uint(line, "first");
    now[WATCH_LAST_INDEX] = log ? (int64_t)(first + json_array_size(log) - 1) : MISSING;
    now[WATCH_LAST_TERM] = last ? json_integer_value(json_array_get(last, 0)) : MISSING;
}

/* One step of a node has several writes, such as those of the term, the role and the vote. They make one sample, unless
 * another object was written between them. No sample hides a value, and an object's first values stand alone. */
static bool continues_row(const struct watch_samples *all, const struct watch_object *o, const int64_t now[])
{
    const struct watch_row *last = all->rows ? all->row[all->rows - 1] : NULL;
    bool continues = last && last->object == o && !last->is_first;
    for (size_t i = 0; continues && i < WATCH_COLUMNS; i++)
        continues = !all->has_changed[i] || now[i] == o->now[i];
    return continues;
}

static void row_add(struct watch_samples *all, const struct watch_object *o, const int64_t now[])
{
    const size_t fields = all->layout.fields;
    if (continues_row(all, o, now)) {
        free(all->row[--all->rows]);
    } else {
        memset(all->has_changed, 0, sizeof all->has_changed);
        all->values += fields + LOG_COLUMNS;
    }
    for (size_t i = 0; i < WATCH_COLUMNS; i++)
        all->has_changed[i] |= now[i] != o->now[i];

    struct watch_row *row = xmalloc(sizeof *row + fields * sizeof *now);
    *row = (struct watch_row){o, !o->latest, now[WATCH_LAST_INDEX], now[WATCH_LAST_TERM], fields};
    memcpy(row->value, now, fields * sizeof *now);
    *ARRAY_ADD(all->row, all->rows) = row;
}

void watch_samples_see(struct watch_samples *all, struct watch_object *o, const json_t *line)
{
    int64_t now[WATCH_COLUMNS];
    for (size_t i = 0; i < WATCH_COLUMNS; i++)
        now[i] = o->latest ? o->now[i] : MISSING;
    memset(o->offers, 0, sizeof o->offers);
    for (enum watch_key key = 0; key < WATCH_KEYS; key++)
        candidates_read(all, o, key, json_object_get(line, watch_keys[key]), now);
    log_read(line, now);

    const bool is_new = !o->latest || memcmp(now, o->now, sizeof now) != 0;
    if (is_new && all->values <= VALUES_MOST)
        row_add(all, o, now);
    memcpy(o->now, now, sizeof now);
}

/* ---- samples ---- */

static bool has_any(const struct watch_samples *all, const int64_t value[], enum watch_key key, int64_t least)
{
    for (size_t i = 0; i < all->layout.fields; i++) {
        if (all->key[i] == key && value[i] >= least)
            return true;
    }
    return false;
}

/* A constructor sets the fields one by one, and may write a placeholder before the real id. So the early rows get the
 * later numbers and ids. Returns one array of all rows. */
static int64_t *values_complete(const struct watch_samples *all, size_t columns)
{
    const size_t fields = all->layout.fields;
    int64_t *values = xcalloc(all->rows + 1, columns * sizeof *values);
    struct map next = {0}; /* by object */
    for (size_t k = all->rows; k-- > 0;) {
        const struct watch_row *row = all->row[k];
        const int64_t *later = map_get(&next, (uintptr_t)row->object);
        int64_t *value = values + k * columns;
        for (size_t i = 0; i < columns; i++)
            value[i] = i < row->fields && row->object->offers[i] ? row->value[i] : MISSING;
        value[fields + LENGTH] = row->last_index;
        value[fields + LAST_TERM] = row->last_term;

        const bool has_started = has_any(all, value, WATCH_TERM, 1);
        for (size_t i = 0; later && i < fields; i++) {
            const bool is_id = all->key[i] == WATCH_ID, is_number = all->layout.field[i].kind == FIELD_NUMBER;
            if (value[i] == MISSING ? is_id || is_number : is_id && !has_started)
                value[i] = later[i];
        }
        map_put(&next, (uintptr_t)row->object, value);
    }
    map_fini(&next);
    return values;
}

struct samples *watch_samples_make(const struct watch_samples *all, struct layout *layout)
{
    *layout = all->layout;
    struct samples *s = samples_create(layout);
    s->is_merged = s->is_at_writes = s->is_numbered = true;
    samples_texts_copy(s, &all->texts);
    s->lists = &all->lists;

    bool has_ids = false;
    for (size_t k = 0; k < all->rows && !has_ids; k++)
        has_ids = all->row[k]->object->is_node && has_any(all, all->row[k]->object->now, WATCH_ID, MISSING + 1);

    int64_t *values = values_complete(all, s->columns);
    struct map latest = {0}; /* by object */
    for (size_t k = 0; k < all->rows; k++) {
        const struct watch_object *o = all->row[k]->object;
        const struct sample *previous = map_get(&latest, (uintptr_t)o);
        assert(all->row[k]->fields <= layout->fields);
        if (o->is_node && has_ids == has_any(all, o->now, WATCH_ID, MISSING + 1))
            map_put(&latest, (uintptr_t)o, (void *)sample_add(s, values + k * s->columns, previous, 0, o->process));
    }
    map_fini(&latest);
    free(values);
    return s;
}

void watch_samples_fini(struct watch_samples *all)
{
    for (size_t i = 0; i < all->layout.fields; i++)
        free(all->name[i]);
    for (size_t i = 0; i < all->rows; i++)
        free(all->row[i]);
    free(all->row);
    map_free(&all->texts);
    map_free(&all->lists);
}
