#include "raft/conflict.h"

static void value_say(struct sentence *s, uint64_t value, const char *text)
{
    if (value == CLIENT_VALUE_ABSENT)
        sentence_say(s, "no value");
    else if (text[0])
        sentence_say(s, "\"{}\"", say_text(text));
    else
        sentence_say(s, "value {}", say_digest(value));
}

static void read_say(struct sentence *s, const struct conflict_side *side)
{
    const struct client_operation *result = &side->result;
    if (!*side->request.key && !result->value) { /* of the whole state, by a probe file */
        sentence_say(s, "confirmed a read");
        return;
    }
    sentence_say(s, "returned ");
    value_say(s, result->value ? result->value : CLIENT_VALUE_ABSENT, result->text);
    sentence_say(s, " for \"{}\"", say_text(side->request.key));
    if (result->modified && result->modified != result->revision)
        sentence_say(s, " (written at revision {})", say_number(result->modified));
}

static void condition_say(struct sentence *s, const struct client_operation *request)
{
    if (request->expected_revision) {
        sentence_say(s, " if last written at revision {}", say_number(request->expected_revision));
    } else if (request->expected) {
        sentence_say(s, " if it has ");
        value_say(s, request->expected, request->expected_text);
    }
}

static void write_say(struct sentence *s, const struct conflict_side *side)
{
    const struct client_operation *request = &side->request;
    bool is_unchanged = side->result.outcome == CLIENT_UNCHANGED;
    bool has_condition = request->expected || request->expected_revision;
    if (!side->answer)
        sentence_say(s, "received ");
    else if (!is_unchanged)
        sentence_say(s, "acknowledged ");
    else if (has_condition)
        sentence_say(s, "found the condition false in ");
    else
        sentence_say(s, "found no key for ");

    if (request->kind == CLIENT_DELETE_RANGE)
        sentence_say(s, "delete of the range from \"{}\"", say_text(request->key));
    else if (request->kind == CLIENT_DELETE)
        sentence_say(s, "delete \"{}\"", say_text(request->key));
    else if (!*request->key)
        sentence_say(s, "a write");
    else
        sentence_say(s, "put \"{}\"", say_text(request->key));

    const struct client_operation *written = request->value ? request : &side->result;
    if (request->kind == CLIENT_PUT && written->value) {
        sentence_say(s, " = ");
        value_say(s, written->value, written->text);
    }
    condition_say(s, request);
}

struct sentence conflict_side_says(const struct conflict_side *side)
{
    struct sentence s = {0};
    if (side->request.kind == CLIENT_GET)
        read_say(&s, side);
    else
        write_say(&s, side);

    if (side->request.expected || side->request.expected_revision)
        sentence_say(&s, side->result.revision || side->index ? "," : "");
    if (side->result.revision)
        sentence_say(&s, " at revision {}", say_number(side->result.revision));
    else if (side->index)
        sentence_say(&s, " at index {}", say_index(side->index));
    return s;
}
