/* The words for an operation that a node served. */
#include <inttypes.h>

#include "page/scene.h"
#include "util/alloc.h"

#define SMALL_VALUE 1000000
#define VALUE_WORDS 48
#define OPERATION_WORDS 200

/* A value whose text is not in the run has the start of its digest. A small digest is the value itself. */
static const char *value_words(const struct scene *s, uint64_t value, char out[VALUE_WORDS])
{
    if (!value || value == CLIENT_VALUE_ABSENT)
        return "nil";

    const char *text = scene_value_text(s, value);
    if (text)
        snprintf(out, VALUE_WORDS, "\"%s\"", text);
    else if (value < SMALL_VALUE)
        snprintf(out, VALUE_WORDS, "%" PRIu64, value);
    else
        snprintf(out, VALUE_WORDS, "#%08" PRIx64, value >> 32);
    return out;
}

/* The command at the index that a result names; "" unless the logs have exactly one. */
static const char *command_text(const struct scene *s, uint64_t index)
{
    const char *text = "";
    size_t found = 0;
    for (size_t i = 0; i < s->log.entries; i++) {
        const struct raft_entry *e = &s->log.entry[i].entry;
        if (e->index == index && !found++)
            text = e->text;
    }
    return found == 1 ? text : "";
}

static const char *outcome_words(const struct scene_operation *op)
{
    if (!op->is_answered)
        return " (no result)";
    if (op->result.outcome == CLIENT_REJECTED)
        return " (refused)";
    if (!op->is_done)
        return " (failed)";
    return op->result.outcome == CLIENT_UNCHANGED ? " (no change)" : "";
}

static const char *operation_words(const struct scene *s, const struct scene_operation *op, char out[OPERATION_WORDS])
{
    const struct client_operation *asked = &op->request;
    const uint64_t written = asked->value ? asked->value : op->result.value;
    const char *outcome = outcome_words(op);
    char value[VALUE_WORDS], old[VALUE_WORDS];

    if (!*asked->key && asked->kind == CLIENT_GET)
        snprintf(out, OPERATION_WORDS, "read%s", outcome);
    else if (!*asked->key)
        snprintf(out, OPERATION_WORDS, "write %s%s", command_text(s, op->index), outcome);
    else if (asked->kind == CLIENT_GET && !*outcome)
        snprintf(out, OPERATION_WORDS, "get %s → %s", asked->key, value_words(s, op->result.value, value));
    else if (asked->kind == CLIENT_GET)
        snprintf(out, OPERATION_WORDS, "get %s%s", asked->key, outcome);
    else if (asked->kind == CLIENT_DELETE_RANGE)
        snprintf(out, OPERATION_WORDS, "delete from %s%s", asked->key, outcome);
    else if (asked->expected)
        snprintf(out, OPERATION_WORDS, "swap %s from %s to %s%s", asked->key, value_words(s, asked->expected, old),
                 value_words(s, written, value), outcome);
    else if (asked->kind == CLIENT_DELETE)
        snprintf(out, OPERATION_WORDS, "delete %s%s", asked->key, outcome);
    else if (written)
        snprintf(out, OPERATION_WORDS, "put %s = %s%s", asked->key, value_words(s, written, value), outcome);
    else
        snprintf(out, OPERATION_WORDS, "put %s%s", asked->key, outcome);
    return out;
}

char *scene_operation_words(const struct scene *s, const struct scene_operation *op)
{
    char words[OPERATION_WORDS];
    operation_words(s, op, words);
    if (op->result.revision)
        return xasprintf("%s at revision %" PRIu64, words, op->result.revision);
    return op->index ? xasprintf("%s at index %" PRIu64, words, op->index) : xstrdup(words);
}
