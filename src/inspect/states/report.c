/* A report as JSON: for `drd explain --json`, and as the run stores it. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "states/image.h"
#include "states/states.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/search.h"
#include "util/secret_value.h"

static const char *const input_names[STATES_INPUT_KINDS] = {"random", "map_order", "local_field", "environment",
                                                            "clock"};
static const char *const origin_names[STATES_ORIGINS] = {"apply", "restore", "start", "other_clock", "trial_restore"};
static const char *const gap_names[STATES_GAP_KINDS] = {
    "no_state_machine", "no_common_index", "no_replay",       "bad_probe_file",  "too_large",      "too_slow",
    "snapshot_is_stub", "snapshot_failed", "unread_database", "lost_by_restore", "not_in_snapshot"};

void states_report_free(struct states_report *report)
{
    if (!report)
        return;
    free(report->difference);
    free(report->skip);
    free(report);
}

void states_skips_add(struct states_report *report, const struct image *image)
{
    for (size_t i = 0; i < image->skips; i++) {
        struct states_skip skip = {.count = image->skip[i].count, .is_tree = image->skip[i].part == IMAGE_LINKS};
        type_name_text(image->skip[i].type, skip.type, sizeof skip.type);
        const size_t at = COUNT_BEFORE(k, report->skips, strcmp(report->skip[k].type, skip.type) < 0);
        if (at == report->skips || strcmp(report->skip[at].type, skip.type) != 0) {
            *ARRAY_ADD(report->skip, report->skips) = skip;
            memmove(&report->skip[at + 1], &report->skip[at], (report->skips - 1 - at) * sizeof skip);
            report->skip[at] = skip;
        } else if (skip.count > report->skip[at].count) {
            report->skip[at].count = skip.count;
        }
    }
}

static void line_json(const struct states_line *l, struct json_writer *j)
{
    jw_put_text(j, "function", l->function);
    jw_put_text(j, "file", l->file);
    jw_put_known(j, "line", l->line);
}

void states_difference_json(const struct states_difference *d, struct json_writer *j)
{
    jw_put_uint(j, "index", d->index);
    jw_put_bool(j, "counts_commands", d->is_count);
    jw_put_bool(j, "is_first_index", d->is_first);
    jw_put_string(j, "path", d->path);
    jw_put_string(j, "kind", d->kind);
    jw_put_bool(j, "explained", d->is_explained);
    jw_put_array(j, "sides");
    for (const struct states_side *s = d->side; s < d->side + 2; s++) {
        jw_object(j);
        jw_put_string(j, "node", s->node);
        jw_put_uint(j, "process", s->process);
        jw_put_string(j, "event", s->event);
        jw_put_text(j, "value", s->value);
        jw_put_string(j, "after", origin_names[s->origin]);
        line_json(&s->write, j);
        jw_put_bool(j, "outside_apply", s->is_outside);
        jw_end(j);
    }
    jw_end(j);
    jw_put_array(j, "inputs");
    for (const struct states_input *input = d->input; input < d->input + d->inputs; input++) {
        jw_object(j);
        jw_put_string(j, "kind", input_names[input->kind]);
        line_json(&input->at, j);
        jw_put_bool(j, "proved", input->is_proved);
        jw_put_text(j, "path", input->path);
        jw_put_text(j, "first_value", input->value[0]);
        jw_put_text(j, "second_value", input->value[1]);
        jw_put_bool(j, "lost_by_restore", input->is_lost_by_restore);
        jw_end(j);
    }
    jw_end(j);
}

void states_report_json(const struct states_report *report, struct json_writer *j)
{
    jw_put_uint(j, "nodes", report->nodes);
    jw_put_uint(j, "indexes", report->indexes);
    jw_put_uint(j, "common_indexes", report->common_indexes);
    jw_put_array(j, "not_compared");
    for (int kind = 0; kind < STATES_GAP_KINDS; kind++) {
        if (!report->gap[kind].is_set)
            continue;
        jw_object(j);
        jw_put_string(j, "reason", gap_names[kind]);
        jw_put_uint(j, "count", report->gap[kind].count);
        jw_put_text(j, "detail", report->gap[kind].detail);
        jw_end(j);
    }
    jw_end(j);
    jw_put_array(j, "skipped_types");
    for (size_t i = 0; i < report->skips; i++) {
        jw_object(j);
        jw_put_string(j, "type", report->skip[i].type);
        jw_put_uint(j, "count", report->skip[i].count);
        jw_put_bool(j, "only_links", report->skip[i].is_tree);
        jw_end(j);
    }
    jw_end(j);
}

/* ---- reading ---- */

#define TEXT_READ(object, key, out) jr_text_copy(object, key, out, sizeof(out))
/* An unknown name is the first one. */
static unsigned choice_of(const json_t *object, const char *key, const char *const *names, unsigned count)
{
    const char *text = json_string_value(json_object_get(object, key));
    for (unsigned i = 0; text && i < count; i++) {
        if (!strcmp(text, names[i]))
            return i;
    }
    return 0;
}

static void line_read(const json_t *object, struct states_line *l)
{
    TEXT_READ(object, "function", l->function);
    TEXT_READ(object, "file", l->file);
    l->line = (unsigned)jr_wide_uint(object, "line");
}

static void difference_read(const json_t *object, struct states_difference *d)
{
    const json_t *inputs = json_object_get(object, "inputs");
    *d = (struct states_difference){.index = jr_wide_uint(object, "index"),
                                    .is_first = jr_bool(object, "is_first_index")};
    d->is_count = jr_bool(object, "counts_commands");
    TEXT_READ(object, "path", d->path);
    TEXT_READ(object, "kind", d->kind);
    d->is_explained = jr_bool(object, "explained");
    for (size_t i = 0; i < 2; i++) {
        const json_t *side = json_array_get(json_object_get(object, "sides"), i);
        struct states_side *s = &d->side[i];
        TEXT_READ(side, "node", s->node);
        s->process = (uint32_t)jr_wide_uint(side, "process");
        TEXT_READ(side, "event", s->event);
        TEXT_READ(side, "value", s->value);
        secret_value_hide(d->path, s->value, sizeof s->value); /* An earlier release may have hidden less. */
        s->origin = choice_of(side, "after", origin_names, STATES_ORIGINS);
        line_read(side, &s->write);
        s->is_outside = jr_bool(side, "outside_apply");
    }
    for (; d->inputs < STATES_INPUTS && d->inputs < json_array_size(inputs); d->inputs++) {
        const json_t *stored = json_array_get(inputs, d->inputs);
        struct states_input *input = &d->input[d->inputs];
        input->kind = choice_of(stored, "kind", input_names, STATES_INPUT_KINDS);
        line_read(stored, &input->at);
        input->is_proved = jr_bool(stored, "proved");
        TEXT_READ(stored, "path", input->path);
        TEXT_READ(stored, "first_value", input->value[0]);
        TEXT_READ(stored, "second_value", input->value[1]);
        secret_value_hide(input->path, input->value[0], sizeof input->value[0]);
        secret_value_hide(input->path, input->value[1], sizeof input->value[1]);
        input->is_lost_by_restore = jr_bool(stored, "lost_by_restore");
    }
}

struct states_report *states_report_parse(const char *text)
{
    json_t *all = json_loads(text, 0, NULL);
    if (!all)
        return NULL;

    const json_t *differences = json_object_get(all, "differences");
    const json_t *gaps = json_object_get(all, "not_compared");
    const json_t *skips = json_object_get(all, "skipped_types");
    struct states_report *report = xcalloc(1, sizeof *report);
    report->is_explained = jr_bool(all, "explained");
    report->nodes = jr_wide_uint(all, "nodes");
    report->indexes = jr_wide_uint(all, "indexes");
    report->common_indexes = jr_wide_uint(all, "common_indexes");
    for (size_t i = 0; i < json_array_size(differences) && i < STATES_KINDS_MOST; i++)
        difference_read(json_array_get(differences, i), ARRAY_ADD(report->difference, report->differences));
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        const json_t *stored = json_array_get(gaps, i);
        struct states_gap *gap = &report->gap[choice_of(stored, "reason", gap_names, STATES_GAP_KINDS)];
        *gap = (struct states_gap){true, jr_wide_uint(stored, "count"), ""};
        TEXT_READ(stored, "detail", gap->detail);
    }
    for (size_t i = 0; i < json_array_size(skips); i++) {
        const json_t *stored = json_array_get(skips, i);
        struct states_skip *skip = ARRAY_ADD(report->skip, report->skips);
        *skip = (struct states_skip){.count = jr_wide_uint(stored, "count"), .is_tree = jr_bool(stored, "only_links")};
        TEXT_READ(stored, "type", skip->type);
    }
    json_decref(all);
    return report;
}
