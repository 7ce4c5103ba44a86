#include "verdict/data_words.h"

#include <inttypes.h>

#include "raft/conflict.h"

#define EVENT_NAME (RAFT_NODE_NAME + 32)

static const struct {
    const char *id, *words;
} conflict_kinds[] = {
    [CONFLICT_OTHER] = {"contradiction", "results are not linearizable"},
    [CONFLICT_STALE_READ] = {"stale-read", "a stale read"},
    [CONFLICT_LOST_WRITE] = {"lost-write", "an acknowledged write was lost"},
};

static const char *side_node(const struct verdict *v, const struct raft_finding *f, size_t side)
{
    return verdict_node(v, NULL, &f->side[side].witness[0]);
}

struct sentence data_side_says(const struct raft_finding *f, size_t side)
{
    if (f->conflict)
        return conflict_side_says(side ? &f->conflict->second : &f->conflict->first);

    const struct raft_side *of = &f->side[side];
    struct sentence s = {0};
    if (of->witness[0].how == RAFT_HOW_LOADED)
        sentence_say(&s, "opens its database at index {}", say_index(of->index));
    else
        sentence_say(&s, "writes its database at index {}", say_index(of->index));
    if (of->revision)
        sentence_say(&s, ", revision {}", say_number(of->revision));
    return s;
}

/* --- clients --- */

static void operation_print(const struct verdict *v, const struct raft_finding *f, size_t side, FILE *out)
{
    char event[EVENT_NAME];
    char text[SENTENCE_MAX];
    const struct sentence says = data_side_says(f, side);
    verdict_event(v, &f->side[side].witness[0], event, sizeof event);
    fprintf(out, "%s %s (%s)", side_node(v, f, side), sentence_text(&says, text, sizeof text), event);
}

void data_headline_conflict(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    const struct client_conflict *c = f->conflict;
    bool is_in_sequence = c->first.answer && c->first.answer < c->second.call;
    fprintf(out, "%s: ", conflict_kinds[c->kind].words);
    operation_print(v, f, 0, out);
    fputs(is_in_sequence ? ", and afterwards " : ", and ", out);
    operation_print(v, f, 1, out);
}

/* --- databases --- */

static void version_print(const char *node, const struct key_version *version, FILE *out)
{
    if (version->value != CLIENT_VALUE_ABSENT)
        fprintf(out, "%s has \"%s\" (revision %" PRIu64 ")", node, version->text, version->revision);
    else if (version->revision)
        fprintf(out, "%s deleted it (revision %" PRIu64 ")", node, version->revision);
    else
        fprintf(out, "%s does not have it", node);
}

void data_headline_databases(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fputs(f->is_from_start ? "databases differ, and already did when recording began: " : "databases differ: ", out);
    for (size_t i = 0; i < 2; i++) {
        const struct raft_side *side = &f->side[i];
        fprintf(out, "%s%s has ", i ? ", " : "", side_node(v, f, i));
        if (f->side[0].revision != f->side[1].revision)
            fprintf(out, "revision %" PRIu64, side->revision);
        else
            fprintf(out, "state %016" PRIx64, side->value);
        fprintf(out, " at index %" PRIu64, side->index);
    }

    const struct key_difference *d = &v->key_difference;
    if (d->finding != f)
        return;
    fprintf(out, ". The %s key that differs is \"%s\": ", d->keys > 1 ? "first" : "only", d->key);
    version_print(side_node(v, f, 0), &d->side[0], out);
    fputs(", ", out);
    version_print(side_node(v, f, 1), &d->side[1], out);
}

const char *data_entry_words(const struct verdict *v, char out[KEY_ENTRY_WORDS])
{
    const struct key_difference *d = &v->key_difference;
    if (d->finding != v->finding || !d->entry.entry.index)
        return NULL;
    return key_entry_words(&d->entry, side_node(v, d->finding, (size_t)d->entry.lacking), out);
}

/* --- JSON --- */

static void operations_json(struct json_writer *j, const struct verdict *v, const struct raft_finding *f)
{
    jw_put_string(j, "conflict", conflict_kinds[f->conflict->kind].id);
    jw_put_array(j, "operations");
    for (size_t i = 0; i < 2; i++) {
        char event[EVENT_NAME];
        char text[SENTENCE_MAX];
        const struct sentence says = data_side_says(f, i);
        verdict_event(v, &f->side[i].witness[0], event, sizeof event);
        jw_object(j);
        jw_put_string(j, "node", side_node(v, f, i));
        jw_put_string(j, "event", event);
        jw_put_string(j, "key", (i ? &f->conflict->second : &f->conflict->first)->request.key);
        jw_put_string(j, "text", sentence_text(&says, text, sizeof text));
        jw_end(j);
    }
    jw_end(j);
}

static void key_json(struct json_writer *j, const struct verdict *v, const struct key_difference *d)
{
    jw_put_object(j, "key");
    jw_put_string(j, "name", d->key);
    jw_put_array(j, "versions");
    for (size_t i = 0; i < 2; i++) {
        jw_object(j);
        jw_put_string(j, "node", side_node(v, d->finding, i));
        jw_put_string(j, "value", d->side[i].value == CLIENT_VALUE_ABSENT ? NULL : d->side[i].text);
        jw_put_known(j, "revision", d->side[i].revision);
        jw_end(j);
    }
    jw_end(j);
    if (d->entry.entry.index) {
        jw_put_object(j, "entry");
        jw_put_uint(j, "index", d->entry.entry.index);
        jw_put_uint(j, "term", d->entry.entry.term);
        jw_put_string(j, "text", d->entry.entry.text);
        jw_put_string(j, "missing_on", side_node(v, d->finding, (size_t)d->entry.lacking));
        jw_end(j);
    }
    jw_end(j);
}

void data_json(struct json_writer *j, const struct verdict *v, const struct raft_finding *f)
{
    if (f->conflict)
        operations_json(j, v, f);
    if (v->key_difference.finding == f)
        key_json(j, v, &v->key_difference);
}
