/* The list of excerpts, and its JSON. The run stores the array that `drd explain --json` prints, with the steps. */
#include "source/excerpt.h"

#include <assert.h>
#include <jansson.h>
#include <stdlib.h>

#include "replay/improve.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/map.h"
#include "util/secret_value.h"
#include "util/text.h"

#define EXCERPTS_MOST 256

static const char *const role_name[EXCERPT_ROLES] = {"failure", "cause", "caller", "waiter", "holder",
                                                     "access",  "early", "late",   "stale",  "change",
                                                     "delay",   "timer", "input",  "wait"};

static struct excerpt *excerpt_add(struct excerpts *all)
{
    struct excerpt *x = xcalloc(1, sizeof *x);
    *ARRAY_ADD(all->item, all->count) = x;
    return x;
}

static bool is_same_place(const struct replay_frame *a, const struct replay_frame *b)
{
    return a->line == b->line && !strcmp(text_base_name(a->file), text_base_name(b->file));
}

/* The key is stored, and so fits a signed integer of JSON. */
static uint64_t step_of(const struct excerpt_visit *v)
{
    const uint64_t part[] = {v->event, v->anchor_pc, v->anchor_number};
    return v->event ? map_key(part, sizeof part) >> 1 | 1 : 0;
}

/* Earlier releases stored no step. A failure stays where it is, but new facts may move a cause to another step. */
static bool has_values_of(const struct excerpt *x, uint64_t step)
{
    return !step || x->step == step || (!x->step && x->role != EXCERPT_CAUSE);
}

/* The source file may be gone by now. */
static void texts_copy(struct excerpt *to, const struct excerpt *from)
{
    for (; to->lines < from->lines; to->lines++) {
        to->line[to->lines] = from->line[to->lines];
        to->line[to->lines].values = 0;
    }
    to->is_from_checkout = from->is_from_checkout;
}

/* The answer lists the excerpts in the order in which they were wanted, whichever of them the run had stored. */
static void move_to_end(struct excerpts *all, struct excerpt *x)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (all->item[i] != x)
            all->item[kept++] = all->item[i];
    }
    all->item[kept] = x;
}

struct excerpt *excerpts_want(struct excerpts *all, enum excerpt_role role, const struct replay_frame *place,
                              const struct excerpt_visit *visit)
{
    const struct excerpt_visit wanted = visit ? *visit : (struct excerpt_visit){0};
    if (!place->line || !*place->file)
        return NULL;

    const uint64_t step = step_of(&wanted);
    struct excerpt *x = NULL;
    for (size_t i = 0; i < all->count && !(x && has_values_of(x, step)); i++) {
        struct excerpt *known = all->item[i];
        const bool is_same_task = known->visit.process == wanted.process && known->visit.task == wanted.task;
        if (known->role == role && is_same_task && is_same_place(&known->place, place))
            x = known;
    }
    if (!x || !has_values_of(x, step)) {
        const struct excerpt *of_other_step = x;
        if (all->count >= EXCERPTS_MOST)
            return NULL;
        x = excerpt_add(all);
        x->role = role;
        x->place = *place;
        x->step = step;
        if (of_other_step)
            texts_copy(x, of_other_step);
    }
    if (!x->is_wanted)
        move_to_end(all, x);
    x->visit = wanted;
    x->is_wanted = true;
    return x;
}

void excerpts_fini(struct excerpts *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->item[i]);
    free(all->item);
    *all = (struct excerpts){0};
}

const char *excerpt_text(const struct excerpt *x)
{
    for (size_t i = 0; x && i < x->lines; i++)
        if (x->line[i].number == x->place.line)
            return x->line[i].text;
    return "";
}

const char *excerpt_value_text(const struct excerpt_value *v, char out[EXCERPT_VALUE_TEXT])
{
    const int length = *v->written ? snprintf(out, EXCERPT_VALUE_TEXT, "%s = %s (was %s)", v->name, v->written, v->text)
                                   : snprintf(out, EXCERPT_VALUE_TEXT, "%s = %s", v->name, v->text);
    assert((size_t)length < EXCERPT_VALUE_TEXT);
    return out;
}

const char *excerpt_values_text(const struct excerpt_line *line, char out[EXCERPT_VALUES_TEXT])
{
    char one[EXCERPT_VALUE_TEXT];
    size_t used = 0;
    *out = '\0';
    for (const struct excerpt_value *v = line->value; v < line->value + line->values; v++)
        used += (size_t)snprintf(out + used, EXCERPT_VALUES_TEXT - used, "%s%s", used ? ", " : "",
                                 excerpt_value_text(v, one));
    return out;
}

/* ---- writing ---- */

static void place_put(struct json_writer *j, const struct replay_frame *place)
{
    jw_put_text(j, "function", place->function);
    jw_put_string(j, "file", place->file);
    jw_put_uint(j, "line", place->line);
}

static void line_write(struct json_writer *j, const struct excerpt_line *line)
{
    jw_object(j);
    jw_put_uint(j, "line", line->number);
    jw_put_string(j, "text", line->text);
    jw_put_array(j, "values");
    for (const struct excerpt_value *v = line->value; v < line->value + line->values; v++) {
        jw_object(j);
        jw_put_string(j, "name", v->name);
        jw_put_string(j, "value", v->text);
        if (*v->written)
            jw_put_string(j, "written", v->written);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}

static void excerpt_write(struct json_writer *j, const struct excerpt *x, bool with_step)
{
    jw_object(j);
    jw_put_string(j, "role", role_name[x->role]);
    place_put(j, &x->place);
    jw_put_known(j, "process", x->visit.process);
    jw_put_known(j, "task", x->visit.task);
    if (with_step)
        jw_put_uint(j, "step", x->step);
    jw_put_bool(j, "replayed", x->has_replayed);
    jw_put_bool(j, "from_checkout", x->is_from_checkout);
    if (x->caller.line) {
        jw_put_object(j, "caller");
        place_put(j, &x->caller);
        jw_end(j);
    }
    if (x->test.line) {
        jw_put_object(j, "test");
        place_put(j, &x->test);
        jw_end(j);
    }
    jw_put_array(j, "lines");
    for (size_t i = 0; i < x->lines; i++)
        line_write(j, &x->line[i]);
    jw_end(j);
    jw_end(j);
}

void excerpts_json(const struct excerpts *all, struct json_writer *j)
{
    size_t written = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (!all->item[i]->is_wanted || !all->item[i]->lines)
            continue;
        if (!written++)
            jw_put_array(j, "places");
        excerpt_write(j, all->item[i], false);
    }
    if (written)
        jw_end(j);
}

/* Lines from a checkout are not stored: the run may be somebody else's, and go back there. */
void excerpts_store(const struct excerpts *all, struct store *s)
{
    size_t written = 0;
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, "");
    jw_array(j);
    for (size_t i = 0; i < all->count; i++) {
        if (!all->item[i]->lines || all->item[i]->is_from_checkout)
            continue;
        excerpt_write(j, all->item[i], true);
        written++;
    }
    jw_end(j);
    char *text = derived_json_end(&json);

    char *stored = store_fact_text(s, EXCERPT_FACT);
    if (written && (!text_is(stored, text) || result_can_improve(s, EXCERPT_FACT, NULL)))
        derived_store(s, &(struct derived_result){EXCERPT_FACT, .fact = {{EXCERPT_FACT, text}}}, NULL);
    free(stored);
    free(text);
}

/* ---- reading: a missing member, or one of a wrong type, reads as empty ---- */

static uint64_t number_get(const json_t *object, const char *key)
{
    const json_int_t value = json_integer_value(json_object_get(object, key));
    return value > 0 ? (uint64_t)value : 0;
}

static void place_read(const json_t *object, struct replay_frame *place)
{
    jr_text_copy(object, "function", place->function, sizeof place->function);
    jr_text_copy(object, "file", place->file, sizeof place->file);
    place->line = (unsigned)number_get(object, "line");
}

static void line_read(const json_t *object, struct excerpt_line *line)
{
    const json_t *values = json_object_get(object, "values");
    line->number = (unsigned)number_get(object, "line");
    jr_text_copy(object, "text", line->text, sizeof line->text);
    for (; line->values < json_array_size(values) && line->values < EXCERPT_VALUES; line->values++) {
        struct excerpt_value *v = &line->value[line->values];
        jr_text_copy(json_array_get(values, line->values), "name", v->name, sizeof v->name);
        jr_text_copy(json_array_get(values, line->values), "value", v->text, sizeof v->text);
        jr_text_copy(json_array_get(values, line->values), "written", v->written, sizeof v->written);
        secret_value_hide(v->name, v->text, sizeof v->text); /* An earlier release may have hidden less. */
        secret_value_hide(v->name, v->written, sizeof v->written);
    }
}

static void excerpt_read(const json_t *object, struct excerpts *all)
{
    char name[16];
    size_t role = 0;
    jr_text_copy(object, "role", name, sizeof name);
    while (role < EXCERPT_ROLES && strcmp(name, role_name[role]) != 0)
        role++;
    if (role == EXCERPT_ROLES)
        return;

    struct excerpt *x = excerpt_add(all);
    const json_t *lines = json_object_get(object, "lines");
    x->role = (enum excerpt_role)role;
    x->visit.process = (uint32_t)number_get(object, "process");
    x->visit.task = number_get(object, "task");
    x->step = number_get(object, "step");
    x->has_replayed = jr_bool(object, "replayed");
    place_read(object, &x->place);
    place_read(json_object_get(object, "caller"), &x->caller);
    place_read(json_object_get(object, "test"), &x->test);
    for (; x->lines < json_array_size(lines) && x->lines < EXCERPT_LINES; x->lines++)
        line_read(json_array_get(lines, x->lines), &x->line[x->lines]);
}

void excerpts_parse(struct excerpts *all, const char *json)
{
    json_t *root = json_loads(json, 0, NULL);
    for (size_t i = 0; i < json_array_size(root) && all->count < EXCERPTS_MOST; i++)
        excerpt_read(json_array_get(root, i), all);
    json_decref(root);
}

void excerpts_load(struct excerpts *all, struct store *s)
{
    char *text = store_fact_text(s, EXCERPT_FACT);
    excerpts_parse(all, text);
    free(text);
    const bool can_improve = result_can_improve(s, EXCERPT_FACT, NULL);
    for (size_t i = 0; can_improve && i < all->count; i++)
        all->item[i]->has_replayed = false;
}
