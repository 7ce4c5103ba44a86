/* The scenes as JSON. Only the page's own script reads it; web/run.js describes it. */
#include <stdlib.h>
#include <string.h>

#include "page/html.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"

#define CLEAN_TEXT 4096

static const char *const group_names[SCENE_GROUPS] = {
    [SCENE_ELECTIONS] = "elections", [SCENE_ENTRIES] = "entries", [SCENE_HEARTBEATS] = "heartbeats",
    [SCENE_CLIENTS] = "clients",     [SCENE_OUTPUT] = "output",   [SCENE_FAULTS] = "faults",
    [SCENE_CODE] = "code",
};

static const char *const pin_role_names[PIN_ROLES] = {
    [PIN_DETAIL] = "detail",       [PIN_NAMED] = "named", [PIN_MISSED] = "missed",
    [PIN_FAILURE] = "failure",     [PIN_STOP] = "stop",   [PIN_IMPOSSIBLE] = "impossible",
    [PIN_VIOLATION] = "violation", [PIN_CAUSE] = "cause", [PIN_COMPARED] = "compared",
    [PIN_PARTING] = "parting",
};

static void put_clean(void *json, const char *text)
{
    char clean[CLEAN_TEXT];
    char *masked = xstrdup(text);
    secret_hide(masked, strlen(masked)); /* The output's own filter cannot read packed data. */
    html_clean(masked, clean, sizeof clean);
    free(masked);
    jw_string(json, clean);
}

void data_put_text(struct json_writer *j, const char *key, const char *text)
{
    jw_key(j, key);
    put_clean(j, text);
}

static void put_flag(struct json_writer *j, const char *key, bool is_set)
{
    if (is_set)
        jw_put_bool(j, key, true);
}

static void put_lanes(const struct scene *s, struct json_writer *j)
{
    jw_put_array(j, "lanes");
    for (size_t i = 0; i < s->lanes; i++) {
        jw_object(j);
        data_put_text(j, "name", s->lane[i].name);
        jw_end(j);
    }
    jw_end(j);
}

static void put_message(const struct scene_message *m, const struct store_process *p, struct json_writer *j)
{
    const bool expects_receipt = m->order && m->peer != SCENE_TEST;
    jw_object(j);
    jw_put_int(j, "peer", m->peer);
    jw_put_uint(j, "other", m->other);
    put_flag(j, "sent", m->is_sent);
    put_flag(j, "lost", expects_receipt && !m->other);
    if (m->took)
        jw_put_uint(j, "took", m->took);
    if (m->sequence && p) {
        char name[STEP_NAME_SIZE];
        event_name(p, m->sequence, name, sizeof name);
        data_put_text(j, "event", name);
    }
    if (m->content.type) {
        data_put_text(j, "type", step_message_type(&m->content));
        data_put_text(j, "peerName", m->peer_name);
        jw_put_array(j, "lines");
        step_message_lines(&m->content, m->entries, put_clean, j);
        jw_end(j);
    }
    jw_end(j);
}

static void put_row(const struct report_run *run, const struct scene_row *row, struct json_writer *j)
{
    const struct scene *s = &run->scene;
    const struct store_process *p = run_view_process(s->run, row->at.process);
    char name[STEP_NAME_SIZE];
    jw_object(j);
    jw_put_uint(j, "serial", row->serial);
    jw_put_uint(j, "order", row->at.order);
    jw_put_uint(j, "time", run_view_since(s->run, row->at.time));
    data_put_text(j, "name", step_name(&s->names, row->is_step ? s->lane[row->lane].node : -1, &row->at, name));
    if (p)
        event_name(p, row->at.sequence, name, sizeof name);
    data_put_text(j, "event", name);
    jw_put_uint(j, "span", row->last_sequence - row->at.sequence);
    jw_put_int(j, "lane", row->lane);
    jw_put_string(j, "group", group_names[row->group]);
    data_put_text(j, "text", row->text);
    put_flag(j, "step", row->is_step);
    put_flag(j, "followed", row->is_step && p && run->is_followed[p - s->run->process]);
    put_flag(j, "landmark", row->is_landmark);
    put_flag(j, "injected", !row->at.process);
    jw_put_array(j, "messages");
    for (size_t i = 0; i < row->messages; i++)
        put_message(&row->message[i], p, j);
    jw_end(j);
    jw_end(j);
}

static const char *role_text(const struct step_state *state)
{
    if (state->is_stopped)
        return "stopped";
    return state->is_known ? step_role_text(state) : "running";
}

static void put_state(const struct scene *s, const struct scene_state *at, struct json_writer *j)
{
    const struct step_state *state = &at->state;
    jw_object(j);
    jw_put_uint(j, "serial", at->serial);
    jw_put_uint(j, "time", run_view_since(s->run, at->time));
    jw_put_int(j, "lane", at->lane);
    jw_put_string(j, "role", role_text(state));
    jw_put_uint(j, "term", state->term);
    data_put_text(j, "vote", *state->vote ? step_id_name(&s->names, s->lane[at->lane].node, state->vote) : "");
    jw_put_uint(j, "last", state->last);
    put_flag(j, "inferred", state->last && state->is_log_inferred);
    jw_put_uint(j, "commit", state->commit);
    jw_put_uint(j, "applied", state->applied);
    jw_put_uint(j, "snapshot", state->snapshot);
    jw_end(j);
}

static void put_change(const struct scene_log *log, const struct scene_change *c, struct json_writer *j)
{
    jw_object(j);
    jw_put_uint(j, "order", c->order);
    jw_put_int(j, "lane", c->lane);
    jw_put_uint(j, "index", c->index);
    if (c->cell.entry != SCENE_NO_ENTRY) {
        jw_put_uint(j, "term", log->entry[c->cell.entry].entry.term);
        data_put_text(j, "text", log->entry[c->cell.entry].text);
    }
    put_flag(j, "committed", c->cell.is_committed);
    put_flag(j, "applied", c->cell.is_applied);
    put_flag(j, "inferred", c->cell.is_inferred);
    jw_end(j);
}

static void put_log(const struct scene_log *log, struct json_writer *j)
{
    jw_put_object(j, "log");
    jw_put_uint(j, "first", log->first);
    jw_put_uint(j, "last", log->last);
    jw_put_uint(j, "divergent", log->divergent);
    put_flag(j, "full", log->changes == SCENE_CHANGES);
    jw_put_array(j, "changes");
    for (size_t i = 0; i < log->changes; i++)
        put_change(log, &log->change[i], j);
    jw_end(j);
    jw_end(j);
}

static void put_pins(const struct pins *all, struct json_writer *j)
{
    const struct pin *subject = pins_subject(all);
    jw_put_uint(j, "subject", subject ? subject->serial : 0);
    data_put_text(j, "subjectName", subject ? subject->name : "");
    jw_put_array(j, "pins");
    for (size_t i = 0; i < all->count; i++) {
        const struct pin *pin = &all->item[i];
        if (!pin->serial)
            continue;
        jw_object(j);
        data_put_text(j, "name", pin->name);
        jw_put_uint(j, "serial", pin->serial);
        jw_put_string(j, "role", pin_role_names[pin->role]);
        if (pin_tag(all->verdict, pin->role))
            jw_put_string(j, "tag", pin_tag(all->verdict, pin->role));
        jw_put_uint(j, "number", pin->number);
        jw_end(j);
    }
    jw_end(j);
}

static void put_run(const struct report_run *run, struct json_writer *j)
{
    const struct scene *s = &run->scene;
    jw_object(j);
    data_put_text(j, "name", run->name);
    put_flag(j, "resumes", run->resumes);
    put_lanes(s, j);
    jw_put_array(j, "rows");
    for (size_t i = 0; i < s->rows; i++)
        put_row(run, &s->row[i], j);
    jw_end(j);
    jw_put_array(j, "states");
    for (size_t i = 0; i < s->states; i++)
        put_state(s, &s->state[i], j);
    jw_end(j);
    put_log(&s->log, j);
    put_pins(s->pins, j);
    if (s->rows)
        data_put_timeline(run, j);
    jw_end(j);
}

void report_data(const struct report *r, FILE *out)
{
    struct json_writer j;
    jw_init(&j, out);
    jw_object(&j);
    jw_put_array(&j, "runs");
    for (size_t i = 0; i < r->runs; i++)
        put_run(&r->run[i], &j);
    jw_end(&j);
    if (r->diff)
        data_put_diff(r, &j);
    jw_end(&j);
}
