/* A lost value as JSON: "loss" in docs/schemas/explain.schema.json. */
#include "promise/loss.h"

static void put_null(struct json_writer *j, const char *key)
{
    jw_key(j, key);
    jw_null(j);
}

static void put_time(struct json_writer *j, const struct loss *l, uint64_t time)
{
    jw_put_uint(j, "time_ns", time > l->begin ? time - l->begin : 0);
}

/* Leaves the object open. */
static void event_begin(struct json_writer *j, const struct loss *l, const char *key, struct copies_event at)
{
    char name[96] = "";
    if (at.process)
        event_name(at.process, at.sequence, name, sizeof name);
    jw_put_object(j, key);
    jw_put_text(j, "event", name);
    put_time(j, l, at.time);
}

static void put_event(struct json_writer *j, const struct loss *l, const char *key, struct copies_event at)
{
    if (!at.time) {
        put_null(j, key);
        return;
    }
    event_begin(j, l, key, at);
    jw_end(j);
}

static void put_fault(struct json_writer *j, const struct loss *l, const char *key, const struct copies_fault *f)
{
    static const char *const kinds[] = {[COPIES_KILL] = "kill",
                                        [COPIES_POWER_FAILURE] = "crash",
                                        [COPIES_FLIP] = "flip",
                                        [COPIES_TRUNCATION] = "truncate"};
    if (!f || !f->kind) {
        put_null(j, key);
        return;
    }
    jw_put_object(j, key);
    jw_put_string(j, "kind", kinds[f->kind]);
    jw_put_string(j, "node", f->node);
    put_time(j, l, f->time);
    if (f->path) {
        jw_put_string(j, "path", f->path);
        jw_put_uint(j, "offset", f->offset);
    }
    jw_end(j);
}

static void copy_json(struct json_writer *j, const struct loss *l, const struct copy *c)
{
    static const char *const ends[COPY_ENDS] = {
        [COPY_KEPT] = "kept",       [COPY_DISCARDED] = "discarded", [COPY_NAME_UNDONE] = "name-undone",
        [COPY_DAMAGED] = "damaged", [COPY_TRUNCATED] = "truncated", [COPY_OVERWRITTEN] = "overwritten",
        [COPY_REMOVED] = "removed", [COPY_REPLACED] = "replaced",   [COPY_MISSING] = "missing"};
    jw_object(j);
    jw_put_string(j, "node", c->node);
    jw_put_string(j, "path", c->path);
    jw_put_string(j, "first_path", c->first_path);
    jw_put_uint(j, "offset", c->offset);
    put_event(j, l, "written", c->is_found ? (struct copies_event){0} : c->stored);
    put_event(j, l, "synced", c->synced);
    put_event(j, l, "directory_synced", c->name_synced);
    jw_put_bool(j, "mapped", c->is_mapped);
    jw_put_string(j, "end", ends[c->end]);
    put_event(j, l, "ended", c->ended);
    jw_put_string(j, "removed_directory", c->directory);
    put_fault(j, l, "fault", &c->fault);
    jw_put_bool(j, "follows_fault", c->follows_fault);
    jw_end(j);
}

static void put_index(struct json_writer *j, const struct loss *l, const char *key, const struct copy *c)
{
    if (c)
        jw_put_int(j, key, c - l->copies.copy);
    else
        put_null(j, key);
}

void loss_json(const struct loss *l, struct json_writer *j)
{
    static const char *const doubts[COPIES_DOUBTS] = {[COPIES_TOO_SHORT] = "too-short",
                                                      [COPIES_NO_CONTENT] = "no-content",
                                                      [COPIES_MAPPED] = "mapped",
                                                      [COPIES_UNRECORDED] = "unrecorded",
                                                      [COPIES_NOT_PLAIN] = "not-plain"};
    if (!l) {
        put_null(j, "loss");
        return;
    }

    jw_put_object(j, "loss");
    jw_put_string(j, "kind", loss_kind_id(l->kind));
    jw_put_string(j, "evidence", claim_evidence_id(l->evidence));
    jw_put_string(j, "doubt", doubts[l->copies.doubt]);
    jw_put_string(j, "data", l->value);
    jw_put_string(j, "node", l->node);
    jw_put_text(j, "action", l->action);
    if (l->acknowledged) {
        event_begin(j, l, "acknowledged",
                    (struct copies_event){l->copies.acknowledgement.process, l->copies.acknowledgement.sequence,
                                          l->acknowledged});
        jw_put_string(j, "node", l->copies.acknowledger);
        jw_end(j);
    } else {
        put_null(j, "acknowledged");
    }
    put_index(j, l, "last_copy", l->last);
    put_index(j, l, "harmed_copy", l->harmed);
    put_index(j, l, "dropped_copy", l->dropped);
    put_fault(j, l, "suspect", l->suspect);
    jw_put_array(j, "copies");
    for (size_t i = 0; i < l->copies.count; i++)
        copy_json(j, l, &l->copies.copy[i]);
    jw_end(j);
    jw_end(j);
}
