#include "probe/learn.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define MISSING INT64_MIN      /* a nil pointer, an empty string, or an element of an empty log */
#define VALUES_MOST (4u << 20) /* Later samples are dropped. */
#define TALLY_MOST 32
#define TWIN_COMMITS 4 /* A crashed node may still handle the few messages that were under way. */

/* The columns after those of the fields. */
enum {
    LENGTH,
    FIRST_TERM,
    LAST_TERM,
    FIRST_INDEX,
    LAST_INDEX = FIRST_INDEX + LAYOUT_INDEXES,
    LOG_COLUMNS = LAST_INDEX + LAYOUT_INDEXES
};

struct sample {
    const int64_t *value;
    const struct sample *previous; /* of the same life */
    const struct sample *first;
    struct sample *next; /* of any life */
    uint64_t cluster;    /* stands for the process and the test */
};

struct samples {
    const struct layout *layout;
    struct expr *column[LAYOUT_FIELDS + LOG_COLUMNS]; /* NULL: always missing */
    size_t columns, values;
    struct sample *first, **end;
    struct map latest; /* by life */
    struct map texts;  /* A string is kept as its hash. */
};

#define EACH_SAMPLE(s, x) for (const struct sample *x = (s)->first; x; x = x->next)
#define EACH_FIELD(s, f) for (const struct layout_field *f = (s)->layout->field; f < fields_end(s); f++)

static const struct layout_field *fields_end(const struct samples *s)
{
    return s->layout->field + s->layout->fields;
}

/* ---- samples ---- */

static struct expr *column_parse(char *text)
{
    const char *at = text;
    struct expr *x = expr_parse(&at, NULL);
    free(text);
    return x;
}

struct samples *samples_create(const struct layout *l)
{
    struct samples *s = xcalloc(1, sizeof *s);
    s->layout = l;
    s->end = &s->first;
    s->columns = l->fields + LOG_COLUMNS;
    for (size_t i = 0; i < l->fields; i++) {
        const struct layout_field *f = &l->field[i];
        if (f->kind <= FIELD_RECORD)
            s->column[i] = column_parse(xasprintf("%s%s", f->kind == FIELD_OPTIONAL ? "*" : "", f->path));
    }

    const struct layout_field *log = layout_find(l, MEANS_LOG);
    struct expr **column = s->column + l->fields;
    if (log) {
        column[LENGTH] = column_parse(xasprintf("len(%s)", log->path));
        column[FIRST_TERM] = column_parse(xasprintf("%s[0].%s", log->path, l->entry_term));
        column[LAST_TERM] = column_parse(xasprintf("%s[-1].%s", log->path, l->entry_term));
    }
    for (size_t i = 0; log && i < LAYOUT_INDEXES && l->entry_index[i]; i++) {
        column[FIRST_INDEX + i] = column_parse(xasprintf("%s[0].%s", log->path, l->entry_index[i]));
        column[LAST_INDEX + i] = column_parse(xasprintf("%s[-1].%s", log->path, l->entry_index[i]));
    }
    return s;
}

void samples_destroy(struct samples *s)
{
    for (size_t i = 0; i < s->columns; i++)
        expr_free(s->column[i]);
    for (struct sample *x = s->first, *next; x; x = next) {
        next = x->next;
        free((void *)x->value);
        free(x);
    }
    map_free(&s->texts);
    map_fini(&s->latest);
    free(s);
}

static int64_t column_read(struct samples *s, const struct expr *x, struct action *a)
{
    struct reader *r = a->hit->reader;
    struct value v;
    uint64_t number;
    bool is_signed;
    if (!x || !expr_eval(x, r, &a->scope, &v))
        return MISSING;
    if (!value_is_text(v) && value_integer(r, v, &number, &is_signed))
        return (int64_t)number;

    struct buffer text = {0};
    value_text(r, v, LEARNED_VALUE, &text);
    buffer_add(&text, "", 1);
    const char *printed = (const char *)text.data;
    const uint64_t hash = map_key(printed, text.length) >> 1;
    const bool is_empty = text_is(printed, "\"\"");
    if (!map_get(&s->texts, hash))
        map_put(&s->texts, hash, xstrndup(printed, LEARNED_VALUE));
    free(text.data);
    return is_empty ? MISSING : (int64_t)hash;
}

void samples_add(void *samples, struct action *a)
{
    struct samples *s = samples;
    const struct sample *previous = map_get(&s->latest, (uintptr_t)a->life);
    int64_t value[LAYOUT_FIELDS + LOG_COLUMNS];
    if (s->values > VALUES_MOST)
        return;
    for (size_t i = 0; i < s->columns; i++)
        value[i] = column_read(s, s->column[i], a);
    if (previous && !memcmp(previous->value, value, s->columns * sizeof *value))
        return;

    struct sample *x = xmalloc(sizeof *x);
    *x = (struct sample){xmemdup(value, s->columns * sizeof *value), previous, previous ? previous->first : x, NULL,
                         map_key(life_cluster_name(a->life), strlen(life_cluster_name(a->life))) +
                             a->life->process->number};
    *s->end = x;
    s->end = &x->next;
    s->values += s->columns;
    map_put(&s->latest, (uintptr_t)a->life, x);
}

static int64_t of(const struct samples *s, const struct sample *x, const struct layout_field *f)
{
    return f ? x->value[f - s->layout->field] : MISSING;
}

static int64_t of_log(const struct samples *s, const struct sample *x, int column)
{
    return x->value[s->layout->fields + (size_t)column];
}

/* How much a value has grown since the previous sample. The program's numbers may be anything, so this wraps. */
static int64_t rise(const struct sample *x, size_t column)
{
    return x->previous ? (int64_t)((uint64_t)x->value[column] - (uint64_t)x->previous->value[column]) : 0;
}

static int64_t rise_of(const struct samples *s, const struct sample *x, const struct layout_field *f)
{
    return f ? rise(x, (size_t)(f - s->layout->field)) : 0;
}

static int64_t rise_of_log(const struct samples *s, const struct sample *x, int column)
{
    return rise(x, s->layout->fields + (size_t)column);
}

static void value_write(const struct samples *s, int64_t value, char out[LEARNED_VALUE])
{
    const char *text = map_get(&s->texts, (uint64_t)value);
    *out = 0;
    if (text && *text == '"' && strlen(text) < LEARNED_VALUE)
        text_copy(text, out, LEARNED_VALUE);
    else if (!text && value != MISSING)
        snprintf(out, LEARNED_VALUE, "%" PRId64, value);
}

struct tally {
    int64_t value[TALLY_MOST];
    long points[TALLY_MOST];
    size_t count;
};

static void tally_add(struct tally *t, int64_t value, long points)
{
    size_t i = 0;
    while (i < t->count && t->value[i] != value)
        i++;
    if (i == TALLY_MOST)
        return;
    t->count += i == t->count;
    t->value[i] = value;
    t->points[i] += points;
}

/* The value with the most points; MISSING if none has any. */
static int64_t tally_best(const struct tally *t)
{
    int64_t best = MISSING;
    long most = 0;
    for (size_t i = 0; i < t->count; i++) {
        if (t->points[i] > most) {
            most = t->points[i];
            best = t->value[i];
        }
    }
    return best;
}

struct learning {
    const struct samples *s;
    struct learned *out;
    const struct layout_field *term, *commit;
    const struct sample *origin; /* the first sample of the node that started with the least */
    int64_t leader;
    int index; /* which of the layout's fields holds the index of an entry */
};

static const struct sample *origin_find(const struct samples *s, const struct layout_field *term)
{
    const struct sample *origin = s->first;
    EACH_SAMPLE (s, x) {
        const bool is_shorter =
            of(s, x, term) == of(s, origin, term) && of_log(s, x, LENGTH) < of_log(s, origin, LENGTH);
        if (!x->previous && (of(s, x, term) < of(s, origin, term) || is_shorter))
            origin = x;
    }
    return origin;
}

/* ---- ids and votes ---- */

static bool is_constant(const struct samples *s, const struct layout_field *f)
{
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, f) || of(s, x, f) == MISSING)
            return false;
    }
    return true;
}

static bool is_value_of(const struct samples *s, const struct layout_field *f, int64_t value)
{
    EACH_SAMPLE (s, x) {
        if (!x->previous && of(s, x, f) == value)
            return true;
    }
    return false;
}

static bool is_same_everywhere(const struct samples *s, const struct layout_field *f)
{
    size_t lives = 0;
    EACH_SAMPLE (s, x) {
        if (of(s, x, f) != of(s, s->first, f))
            return false;
        lives += !x->previous;
    }
    return lives > 1;
}

/* The id is the constant that votes name. If votes name nothing known, the name of the field decides. */
static void id_learn(const struct learning *l)
{
    const struct samples *s = l->s;
    const struct layout_field *vote = layout_find(s->layout, MEANS_VOTE);
    struct tally votes = {0};
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, vote) && of(s, x, vote) != MISSING)
            tally_add(&votes, of(s, x, vote), 1);
    }

    size_t most = 0;
    unsigned least_cost = UINT32_MAX;
    EACH_FIELD (s, f) {
        const unsigned cost = f->cost[MEANS_ID] ? f->cost[MEANS_ID] : UINT32_MAX;
        if (f->kind == FIELD_BOOL || !is_constant(s, f) || (!f->cost[MEANS_ID] && is_same_everywhere(s, f)))
            continue;
        size_t named = 0;
        for (size_t i = 0; i < votes.count; i++)
            named += is_value_of(s, f, votes.value[i]);
        if (named > most || (named == most && cost < least_cost)) {
            most = named;
            least_cost = cost;
            l->out->id = f;
        }
    }
    l->out->vote = most || !votes.count ? vote : NULL;

    /* A node whose peers were not recorded votes for ids that are not known here. */
    struct tally none = {0};
    EACH_SAMPLE (s, x) {
        const int64_t value = of(s, x, vote);
        if (x == l->origin || (rise_of(s, x, vote) && value <= 0))
            tally_add(&none, value, value != MISSING && !is_value_of(s, l->out->id, value));
    }
    value_write(s, tally_best(&none), l->out->no_vote);
}

static bool is_replaced(const struct learning *l, const struct map *newest, const struct sample *x, uint64_t *key)
{
    *key = x->cluster * 31 + (uint64_t)of(l->s, x, l->out->id);
    return map_get(newest, *key) != x->first;
}

/* A node that goes on committing after another one took its id was not restarted: it is in another group. */
static void twins_learn(const struct learning *l)
{
    const struct samples *s = l->s;
    struct map newest = {0};
    struct tally commits = {0};
    EACH_SAMPLE (s, x) {
        uint64_t key;
        const bool is_old = is_replaced(l, &newest, x, &key);
        if (!x->previous)
            map_put(&newest, key, (void *)x);
        else if (is_old && rise_of(s, x, l->commit) > 0)
            tally_add(&commits, (int64_t)(intptr_t)x->first, 1);
    }
    map_fini(&newest);
    for (size_t i = 0; i < commits.count; i++)
        l->out->has_twins |= commits.points[i] >= TWIN_COMMITS;

    const struct layout_field *group = layout_find(s->layout, MEANS_GROUP);
    if (l->out->has_twins && group && is_constant(s, group) && !is_same_everywhere(s, group))
        l->out->group = group;
}

/* ---- roles, and the end of a node ---- */

static bool has_new_entry(const struct learning *l, const struct sample *x)
{
    return rise_of_log(l->s, x, LENGTH) > 0 && of_log(l->s, x, LAST_TERM) == of(l->s, x, l->term);
}

/* A role that is not known otherwise means "stopped" if nodes mostly stay in it, and do nothing there. */
static int64_t dead_role_find(const struct learning *l, const struct layout_field *f, const int64_t known[3])
{
    const struct samples *s = l->s;
    const long never = -(long)VALUES_MOST;
    struct tally dead = {0};
    EACH_SAMPLE (s, x) {
        const int64_t role = of(s, x, f);
        const bool is_known = role == known[0] || role == known[1] || role == known[2];
        const bool works = rise_of(s, x, l->term) || rise_of(s, x, l->commit) || rise_of_log(s, x, LENGTH);
        if (!x->previous || is_known || (works && !rise_of(s, x, f)))
            tally_add(&dead, role, never);
        if (rise_of(s, x, f)) {
            tally_add(&dead, role, 1);
            tally_add(&dead, of(s, x->previous, f), role == known[1] ? never : -2);
        }
    }
    return tally_best(&dead);
}

/* Nodes start as followers. A candidate has just raised its term or voted for itself. A leader was a candidate in the
 * same term, and creates entries. */
static bool role_learn(struct learning *l, const struct layout_field *f)
{
    const struct samples *s = l->s;
    struct tally followers = {0}, candidates = {0}, leaders = {0};
    EACH_SAMPLE (s, x)
        tally_add(&followers, of(s, x, f), !x->previous);
    const int64_t follower = f->kind == FIELD_BOOL ? 0 : tally_best(&followers);

    EACH_SAMPLE (s, x) {
        const bool has_own_vote = l->out->vote && of(s, x, l->out->vote) == of(s, x, l->out->id);
        const bool stands =
            rise_of(s, x, l->term) > 0 || (has_own_vote && x->previous && of(s, x->previous, f) == follower);
        if (of(s, x, f) != follower)
            tally_add(&candidates, of(s, x, f), stands - has_new_entry(l, x));
    }
    int64_t candidate = f->kind == FIELD_BOOL ? MISSING : tally_best(&candidates);

    EACH_SAMPLE (s, x) {
        const int64_t role = of(s, x, f), before = x->previous ? of(s, x->previous, f) : role;
        const bool has_moved = role != before && !rise_of(s, x, l->term);
        if (role != follower && role != candidate)
            tally_add(&leaders, role,
                      has_new_entry(l, x) + (has_moved && before == candidate) - (has_moved && before == follower));
    }
    const bool is_flag = f->kind == FIELD_BOOL && strcasestr(f->path, "leader");
    l->leader = is_flag ? 1 : tally_best(&leaders);
    const bool has_few_values = followers.count <= 6; /* Counters have more. */
    if (l->leader == MISSING || !has_few_values || (f->kind == FIELD_BOOL && !is_flag))
        return false;

    l->out->role = f;
    value_write(s, l->leader, l->out->leader);
    value_write(s, candidate, l->out->candidate);
    value_write(s, dead_role_find(l, f, (int64_t[]){follower, candidate, l->leader}), l->out->dead);
    l->out->evidence = candidate == MISSING ? SAW_LEADER : SAW_ELECTION;
    return true;
}

/* A flag that ever goes back to its first value does not mean the end. */
static const struct layout_field *end_flag_find(const struct samples *s, enum meaning m)
{
    const struct layout_field *f = layout_find(s->layout, m);
    const bool while_alive = m == MEANS_RUNNING;
    EACH_SAMPLE (s, x) {
        const bool is_alive = (of(s, x, f) != 0) == while_alive;
        if (x->previous ? is_alive && rise_of(s, x, f) : !is_alive && x == s->first)
            return NULL;
    }
    return f;
}

/* ---- the log ---- */

/* How far a number is from its first value. */
static int64_t since_origin(const struct learning *l, const struct sample *x, const struct layout_field *f)
{
    return (int64_t)((uint64_t)of(l->s, x, f) - (uint64_t)of(l->s, l->origin, f));
}

/* When a node takes a snapshot, its log shrinks, and the base grows by as much. Only the first snapshot may differ by
 * one, since it may drop the dummy entry or make one: `slip` gets that difference. */
static long base_score(const struct learning *l, const struct layout_field *f, int64_t *slip)
{
    const struct samples *s = l->s;
    struct tally slips = {0};
    long fits = 0, others = 0;
    EACH_SAMPLE (s, x) {
        const int64_t step = rise_of(s, x, f);
        if (!step || of_log(s, x, LENGTH) == MISSING || of_log(s, x->previous, LENGTH) == MISSING)
            continue;
        const int64_t cut = -rise_of_log(s, x, LENGTH);
        const bool is_first = !since_origin(l, x->previous, f);
        const bool is_committed =
            since_origin(l, x, f) <= since_origin(l, x->previous, l->commit) || of(s, x, l->out->role) == l->leader;
        const bool is_near = step > 0 && cut > 0 && (is_first ? llabs(cut - step) <= 1 : cut == step);
        if (is_near && is_first && is_committed)
            tally_add(&slips, cut - step, 1);
        fits += is_near;
        others += !is_near;
    }
    *slip = tally_best(&slips) == MISSING ? 0 : tally_best(&slips);
    return fits ? 3 * fits - others + (f->cost[MEANS_BASE] != 0) : 0;
}

static bool changes_only_with(const struct samples *s, const struct layout_field *f, const struct layout_field *base)
{
    bool has_changed = false, has_base_changed = false;
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, f) && !rise_of(s, x, base))
            return false;
        has_changed |= rise_of(s, x, f) != 0;
        has_base_changed |= rise_of(s, x, base) != 0;
    }
    return has_changed == has_base_changed;
}

static void base_learn(const struct learning *l)
{
    const struct samples *s = l->s;
    struct learned *out = l->out;
    int64_t slip = 0, own_slip;
    long best = 0;
    EACH_FIELD (s, f) {
        const long score = f->kind == FIELD_NUMBER && f != l->commit ? base_score(l, f, &own_slip) : 0;
        if (score > best) {
            best = score;
            slip = own_slip;
            out->base = f;
        }
    }
    out->base = out->base ? out->base : layout_find(s->layout, MEANS_BASE);
    const int64_t first_base = out->base ? of(s, l->origin, out->base) : 0;
    if (first_base < -1 || first_base > 1) /* The run began after a snapshot, or this is something else. */
        out->base = NULL;
    if (!out->base)
        return;

    out->first_shift += slip - first_base;
    out->first_base = first_base;
    out->slip = slip;
    out->has_dummy = out->has_dummy ? slip <= 0 : slip < 0;
    for (const struct layout_field *f = NULL; !out->base_term && (f = layout_next(s->layout, MEANS_BASE_TERM, f));)
        out->base_term = f != l->term && changes_only_with(s, f, out->base) ? f : NULL;
}

/* An index counts every entry. Another number of an entry, such as that of its command, skips some. The first element
 * may be a dummy, so only the growth at the end is compared. Returns 0 if the field is no index. */
static long index_score(const struct samples *s, int field)
{
    long agrees = 0, differs = 0;
    EACH_SAMPLE (s, x) {
        const int64_t growth = rise_of_log(s, x, LENGTH);
        const bool has_both = x->previous && of_log(s, x, FIRST_INDEX + field) != MISSING &&
                              of_log(s, x->previous, FIRST_INDEX + field) != MISSING;
        if (!has_both || growth <= 0 || rise_of_log(s, x, FIRST_INDEX + field))
            continue;
        const bool is_same = rise_of_log(s, x, LAST_INDEX + field) == growth;
        agrees += is_same;
        differs += !is_same;
    }
    return differs ? 0 : agrees;
}

static void index_learn(struct learning *l)
{
    const struct samples *s = l->s;
    int64_t lowest = INT64_MAX;
    long best = 0;
    for (int i = 0; i < LAYOUT_INDEXES; i++) {
        const long score = index_score(s, i);
        if (score > best) {
            best = score;
            l->index = i;
            l->out->index = s->layout->entry_index[i];
        }
    }
    EACH_SAMPLE (s, x) {
        const int64_t first = of_log(s, x, FIRST_INDEX + l->index);
        lowest = first != MISSING && first < lowest ? first : lowest;
    }
    l->out->index_shift = lowest >= -1 && lowest <= 1 ? l->out->first_shift - lowest : 0;
}

/* A leader's log shrinks only by a snapshot. If the guess cannot follow that, all later indices would be wrong. */
static bool has_unexplained_cut(const struct learning *l)
{
    const struct samples *s = l->s;
    if (l->out->base ? l->out->base_term || l->out->has_dummy : l->out->index && l->out->has_dummy)
        return false;
    EACH_SAMPLE (s, x) {
        const bool may_lead = !l->out->role || of(s, x, l->out->role) == l->leader;
        const bool is_behind_commit = of_log(s, x, LENGTH) < of(s, x, l->commit) || rise_of(s, x, l->commit) < 0;
        if (may_lead && is_behind_commit && (rise_of_log(s, x, LENGTH) < 0 || !x->previous))
            return true;
    }
    return false;
}

static bool is_leading(const struct learning *l, const struct sample *x)
{
    return l->out->role && of(l->s, x, l->out->role) == l->leader;
}

/* The indexes that the probe file will give to element 0 and to the last element. */
static int64_t first_index_of(const struct learning *l, const struct sample *x)
{
    const struct learned *out = l->out;
    const uint64_t length = (uint64_t)of_log(l->s, x, LENGTH);
    const int64_t slip = of(l->s, x, out->base) == out->first_base ? out->slip : 0;
    if (out->base)
        return (int64_t)((uint64_t)of(l->s, x, out->base) + (uint64_t)(out->first_shift - slip));
    if (!out->index || !length)
        return x->previous && out->index ? 0 : out->first_shift;
    return (int64_t)((uint64_t)of_log(l->s, x, LAST_INDEX + l->index) - length + (uint64_t)out->index_shift + 1);
}

static int64_t last_index_of(const struct learning *l, const struct sample *x)
{
    return (int64_t)((uint64_t)first_index_of(l, x) + (uint64_t)of_log(l->s, x, LENGTH) - 1);
}

/* A leader that drops the start of its list keeps the end. If the end seems to move, the guess counts wrongly. Only the
 * list itself shows the drop: the element in front is another one, or the guessed base has changed. */
static bool is_log_contradicted(const struct learning *l)
{
    const struct samples *s = l->s;
    EACH_SAMPLE (s, x) {
        const struct sample *before = x->previous;
        if (!before || !is_leading(l, x) || !is_leading(l, before) || rise_of(s, x, l->term))
            continue;
        if (of_log(s, x, LENGTH) <= 0 || of_log(s, before, LENGTH) <= 0)
            continue;
        const bool has_base_moved = first_index_of(l, x) != first_index_of(l, before);
        const bool is_cut = rise_of_log(s, x, LENGTH) < 0;
        const bool is_start_dropped = has_base_moved || rise_of_log(s, x, FIRST_TERM) || rise_of(s, x, l->commit) < 0;
        if (is_cut && is_start_dropped && last_index_of(l, x) < last_index_of(l, before))
            return true;
        if (has_base_moved && !rise_of_log(s, x, LENGTH) && !rise_of_log(s, x, FIRST_INDEX + l->index))
            return true;
    }
    return false;
}

static void log_learn(struct learning *l)
{
    const struct samples *s = l->s;
    struct learned *out = l->out;
    const int64_t length = of_log(s, l->origin, LENGTH);
    out->has_dummy = length == 1 && of(s, l->origin, l->term) <= 0;
    EACH_SAMPLE (s, x)
        out->has_dummy |= of_log(s, x, FIRST_TERM) != MISSING && of_log(s, x, FIRST_TERM) <= 0;
    out->commit_shift = l->commit && of(s, l->origin, l->commit) < 0 && !out->has_dummy;

    const bool is_preallocated = length > 1 && of_log(s, l->origin, LAST_TERM) <= 0;
    if (length == MISSING || is_preallocated)
        return;
    out->first_shift = !out->has_dummy;
    index_learn(l);
    const struct learned without_base = *out;
    base_learn(l);
    if (out->base && is_log_contradicted(l))
        *out = without_base;
    out->has_log = !has_unexplained_cut(l) && !is_log_contradicted(l);
}

/* ---- the commit index ---- */

static int64_t commit_of(const struct learning *l, const struct sample *x, const struct layout_field *f,
                         bool is_relative)
{
    const uint64_t shift = is_relative ? (uint64_t)first_index_of(l, x) - (uint64_t)first_index_of(l, l->origin) : 0;
    return (int64_t)((uint64_t)of(l->s, x, f) + shift + (uint64_t)l->out->commit_shift);
}

/* A bug may lower the commit index, or raise it beyond a follower's log. But no bug of Raft makes it fall with each
 * snapshot, or puts it beyond the log of a leader. */
static bool behaves_like_commit(const struct learning *l, const struct layout_field *f, bool is_relative)
{
    const struct samples *s = l->s;
    EACH_SAMPLE (s, x) {
        const int64_t commit = commit_of(l, x, f, is_relative);
        const bool has_fallen = x->previous && commit < commit_of(l, x->previous, f, is_relative);
        const bool is_compacted =
            x->previous && (l->out->has_log ? first_index_of(l, x) > first_index_of(l, x->previous)
                                            : rise_of_log(s, x, LENGTH) < 0 && is_leading(l, x));
        if (has_fallen && is_compacted)
            return false;
        if (l->out->has_log && is_leading(l, x) && rise_of(s, x, f) > 0 && commit > last_index_of(l, x))
            return false;
    }
    return true;
}

static void commit_learn(const struct learning *l)
{
    struct learned *out = l->out;
    const bool can_be_relative = out->has_log && (out->base || out->index) && !out->slip;
    for (const struct layout_field *f = l->commit; f && !out->commit; f = layout_next(l->s->layout, MEANS_COMMIT, f)) {
        const bool is_absolute = behaves_like_commit(l, f, false);
        out->is_commit_relative = !is_absolute && can_be_relative && behaves_like_commit(l, f, true);
        out->commit = is_absolute || out->is_commit_relative ? f : NULL;
    }
    if (out->is_commit_relative)
        out->relative_shift = (out->base ? out->first_shift : out->index_shift + 1) - first_index_of(l, l->origin);
    out->doubts_commit = l->commit && !out->commit;
}

void learn(const struct samples *s, struct learned *out)
{
    struct learning l = {s, out, layout_find(s->layout, MEANS_TERM), layout_find(s->layout, MEANS_COMMIT),
                         .origin = NULL};
    *out = (struct learned){.evidence = s->first ? SAW_NODES : SAW_NOTHING};
    if (!s->first)
        return;
    l.origin = origin_find(s, l.term);
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, l.term))
            out->evidence = SAW_TERMS;
    }

    id_learn(&l);
    twins_learn(&l);
    const struct layout_field *role = layout_find(s->layout, MEANS_ROLE);
    while (role && !role_learn(&l, role))
        role = layout_next(s->layout, MEANS_ROLE, role);
    l.leader = role ? l.leader : 0;
    out->stopped = end_flag_find(s, MEANS_STOPPED);
    out->running = end_flag_find(s, MEANS_RUNNING);
    log_learn(&l);
    commit_learn(&l);
}
