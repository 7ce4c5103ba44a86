/* An answer as data and as JSON. */
#include "why/answer.h"

#include <stdarg.h>

#include "util/alloc.h"
#include "util/json_read.h"
#include "util/secret_value.h"

static const char *const view_names[WHY_VIEWS] = {"trail", "listing", "not"};
static const char *const role_names[WHY_ROLES] = {"ran",  "tested", "stored",  "computed",   "passed",
                                                  "sent", "saved",  "guarded", "turned_away"};

void why_answer_fini(struct why_answer *a)
{
    free(a->row);
    free(a->history.row);
    *a = (struct why_answer){0};
}

void why_note(struct why_answer *a, const char *format, ...)
{
    char text[WHY_TEXT];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (size_t i = 0; i < a->notes; i++) {
        if (text_is(a->note[i], text))
            return;
    }
    if (a->notes < WHY_NOTES)
        text_copy(text, a->note[a->notes++], WHY_TEXT);
}

static void values_json(const struct named_values *values, struct json_writer *j)
{
    jw_put_array(j, "values");
    for (const struct named_value *v = values->value; v < values->value + values->count; v++) {
        jw_object(j);
        jw_put_text(j, "name", v->name);
        jw_put_string(j, "value", v->text);
        jw_put_text(j, "was", v->was);
        jw_put_bool(j, "stored", v->is_stored);
        jw_end(j);
    }
    jw_end(j);
}

static void row_json(const struct why_row *r, struct json_writer *j)
{
    jw_put_string(j, "role", role_names[r->role]);
    jw_put_text(j, "step", r->step);
    jw_put_string(j, "function", r->place.function);
    jw_put_string(j, "file", r->place.file);
    jw_put_uint(j, "line", r->place.line);
    jw_put_text(j, "text", r->text);
    values_json(&r->values, j);
    jw_put_text(j, "remark", r->remark);
    jw_put_known(j, "times", r->times);
    jw_put_known(j, "parent", r->parent);
    jw_put_uint(j, "depth", r->depth);
    jw_put_uint(j, "folded", r->folded);
    jw_put_object(j, "point");
    jw_put_uint(j, "process", r->point.process);
    jw_put_uint(j, "sequence", r->point.event);
    jw_put_uint(j, "address", r->point.pc);
    jw_put_uint(j, "visit", r->point.visit);
    jw_put_uint(j, "part", r->point.part);
    jw_end(j);
}

void why_frame_json(const struct replay_frame *f, struct json_writer *j)
{
    jw_object(j);
    jw_put_string(j, "function", f->function);
    jw_put_string(j, "file", f->file);
    jw_put_uint(j, "line", f->line);
    jw_end(j);
}

static void access_json(const struct why_access *r, struct json_writer *j)
{
    jw_put_text(j, "heading", r->heading);
    jw_put_string(j, "step", r->step);
    jw_put_string(j, "first_step", r->first_step);
    jw_put_text(j, "change", r->change);
    jw_put_uint(j, "times", r->times);
    jw_put_uint(j, "skipped", r->skipped);
    jw_put_array(j, "frames");
    for (const struct replay_frame *f = r->place; f <= r->place + WHY_CALLERS && *f->file; f++)
        why_frame_json(f, j);
    jw_end(j);

    jw_put_object(j, "hit");
    jw_put_uint(j, "process", r->process);
    jw_put_uint(j, "sequence", r->visit.event);
    jw_put_uint(j, "kind", r->visit.point.kind);
    jw_put_uint(j, "address", r->visit.point.address);
    jw_put_uint(j, "length", r->visit.point.length);
    jw_put_uint(j, "pc", r->visit.pc);
    jw_put_uint(j, "visit", r->visit.number);
    jw_put_uint(j, "next_pc", r->next_pc);
    jw_end(j);
}

static void history_json(const struct why_history *h, struct json_writer *j)
{
    jw_put_object(j, "history");
    jw_put_string(j, "field", h->field);
    jw_put_text(j, "value", h->value);
    jw_put_array(j, "rows");
    for (size_t i = 0; i < h->rows; i++) {
        char name[TEXT_MAX];
        snprintf(name, sizeof name, "h%zu", i + 1);
        jw_object(j);
        jw_put_string(j, "row", name);
        access_json(&h->row[i], j);
        jw_end(j);
    }
    jw_end(j);
    jw_put_bool(j, "has_reads", h->has_readers);
    jw_put_text(j, "reads_end", h->reads_end);
    jw_end(j);
}

void why_answer_json(const struct why_answer *a, struct json_writer *j)
{
    jw_put_string(j, "view", view_names[a->view]);
    jw_put_string(j, "title", a->title);
    jw_put_array(j, "rows");
    for (size_t i = 0; i < a->rows; i++) {
        jw_object(j);
        jw_put_uint(j, "row", i + 1);
        row_json(&a->row[i], j);
        jw_end(j);
    }
    jw_end(j);
    jw_put_bool(j, "cut", a->is_cut);
    jw_put_array(j, "notes");
    for (size_t i = 0; i < a->notes; i++)
        jw_string(j, a->note[i]);
    jw_end(j);
    if (*a->history.field)
        history_json(&a->history, j);
}

static unsigned name_find(const char *name, const char *const *names, unsigned count)
{
    while (--count && !text_is(name, names[count]))
        continue;
    return count;
}

static void row_parse(struct why_row *r, const json_t *o)
{
    const json_t *point = json_object_get(o, "point"), *values = json_object_get(o, "values");
    *r = (struct why_row){
        .role = name_find(jr_text(o, "role"), role_names, WHY_ROLES),
        .point = {(uint32_t)jr_uint(point, "process"), (uint32_t)jr_uint(point, "visit"),
                  (uint32_t)jr_uint(point, "part"), jr_uint(point, "sequence"), jr_uint(point, "address")},
        .place = replay_frame_at(jr_text(o, "function"), jr_text(o, "file"), (unsigned)jr_uint(o, "line")),
        .times = jr_uint(o, "times"),
        .parent = (unsigned)jr_uint(o, "parent"),
        .depth = (unsigned)jr_uint(o, "depth"),
        .folded = (unsigned)jr_uint(o, "folded"),
    };
    jr_text_copy(o, "step", r->step, sizeof r->step);
    jr_text_copy(o, "text", r->text, sizeof r->text);
    jr_text_copy(o, "remark", r->remark, sizeof r->remark);
    for (size_t i = 0; i < json_array_size(values) && i < NAMED_VALUES; i++) {
        const json_t *value = json_array_get(values, i);
        struct named_value *v = &r->values.value[r->values.count++];
        jr_text_copy(value, "name", v->name, sizeof v->name);
        jr_text_copy(value, "value", v->text, sizeof v->text);
        jr_text_copy(value, "was", v->was, sizeof v->was);
        secret_value_hide(v->name, v->text, sizeof v->text); /* An earlier release may have hidden less. */
        secret_value_hide(v->name, v->was, sizeof v->was);
        v->is_stored = jr_bool(value, "stored");
    }
}

/* Reads only what is needed to ask about the row. */
static void access_parse(struct why_access *r, const json_t *o)
{
    const json_t *hit = json_object_get(o, "hit");
    const struct tracer_point point = {(enum tracer_point_kind)jr_uint(hit, "kind"), (unsigned)jr_uint(hit, "length"),
                                       jr_uint(hit, "address")};
    *r = (struct why_access){
        .process = (uint32_t)jr_uint(hit, "process"),
        .visit = {point, jr_uint(hit, "pc"), jr_uint(hit, "sequence"), jr_uint(hit, "visit")},
        .next_pc = jr_uint(hit, "next_pc"),
    };
}

bool why_answer_parse(struct why_answer *a, const char *json)
{
    json_t *root = json_loads(json, 0, NULL);
    const json_t *rows = json_object_get(root, "rows"), *notes = json_object_get(root, "notes");
    *a = (struct why_answer){name_find(jr_text(root, "view"), view_names, WHY_VIEWS), .is_cut = jr_bool(root, "cut")};
    jr_text_copy(root, "title", a->title, sizeof a->title);
    for (size_t i = 0; i < json_array_size(rows); i++)
        row_parse(ARRAY_ADD(a->row, a->rows), json_array_get(rows, i));
    for (size_t i = 0; i < json_array_size(notes); i++)
        why_note(a, "%s", json_string_value(json_array_get(notes, i)) ?: "");
    const json_t *history = json_object_get(json_object_get(root, "history"), "rows");
    for (size_t i = 0; i < json_array_size(history); i++)
        access_parse(ARRAY_ADD(a->history.row, a->history.rows), json_array_get(history, i));
    const bool is_answer = json_is_array(rows);
    json_decref(root);
    return is_answer;
}
