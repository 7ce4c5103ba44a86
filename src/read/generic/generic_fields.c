/* The fields of a message by their names, and its kind by its fields. */
#include "generic/generic_parts.h"

#include <ctype.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

#define NUMBER_MOST 1e15 /* Sums of indexes cannot overflow, and a double is exact. */
#define WORDS (~(SAYS(WORD_VOTE) - 1))
#define VERDICTS (SAYS(GRANTED) | SAYS(SUCCESS) | SAYS(OUTCOME))

static uint32_t meanings_of(struct generic *g, const char *name)
{
    char letters[SIMPLE_NAME] = "";
    for (size_t length = 0; *name && length + 1 < sizeof letters; name++) {
        if (isalpha((unsigned char)*name))
            letters[length++] = (char)tolower(*name);
    }
    uint32_t *known = map_get(&g->meanings, map_text_key(letters));
    if (known)
        return *known;
    known = xcalloc(1, sizeof *known);
    for (size_t i = 0; i < SAYINGS; i++)
        *known |= (uint32_t)(name_says(letters, UINT32_C(1) << i) == GRADE_USUAL) << i;
    map_put(&g->meanings, map_text_key(letters), known);
    return *known;
}

bool generic_is_rpc_name(struct generic *g, const char *name)
{
    return meanings_of(g, name) & (SAYS(WORD_VOTE) | SAYS(WORD_APPEND));
}

/* ---- fields ---- */

/* Protobuf's JSON has large numbers in strings. An unsigned -1 is -1. */
static bool number_read(const json_t *value, int64_t *out)
{
    char *end = NULL;
    const double number = json_string_length(value) ? strtod(json_string_value(value), &end) : json_number_value(value);
    const bool is_number = (end ? !*end : json_is_number(value)) && number > -NUMBER_MOST && number < NUMBER_MOST;
    if (is_number)
        *out = number == UINT32_MAX ? -1 : (int64_t)number;
    return is_number;
}

static bool value_read(enum saying meaning, json_t *value, int64_t *out)
{
    if (meaning < SAYS_GRANTED) {
        *out = 0;
        return number_read(value, out) || (json_is_null(value) && meaning != SAYS_TERM);
    }
    if (meaning < SAYS_CANDIDATE) {
        *out = json_is_true(value);
        return json_is_boolean(value) || (meaning != SAYS_OUTCOME && number_read(value, out) && (uint64_t)*out <= 1);
    }
    struct buffer flat = {0};
    tree_flatten(value, &flat);
    *out = flat.length ? (int64_t)map_key(flat.data, flat.length) : 0;
    free(flat.data);
    return (meaning != SAYS_TAG && meaning != SAYS_RECEIVER) || !json_is_object(value);
}

/* An entry that cannot be read has term 0. */
static void entry_add(struct generic *g, struct generic_message *m, json_t *item)
{
    struct generic_entry head = {0};
    json_t *tree = tree_unwrap(item);
    json_t *rest = json_object();
    for (void *i = json_object_iter(tree); i; i = json_object_iter_next(tree, i)) {
        const uint32_t means = meanings_of(g, json_object_iter_key(i));
        if (means & (SAYS(TERM) | SAYS(LAST_TERM) | SAYS(INDEX)))
            number_read(json_object_iter_value(i), means & SAYS(INDEX) ? &head.index : &head.term);
        else if (!(means & SAYS(LOCAL)))
            json_object_set(rest, json_object_iter_key(i), json_object_iter_value(i));
    }
    struct buffer content = {0};
    tree_flatten(rest, &content);
    head.length = content.length;
    head.digest = map_key(content.data, content.length);

    const uint64_t key = KEY(head.term, head.index, head.digest);
    struct generic_entry *entry = map_get(&g->entries, key);
    if (!entry) {
        entry = memcpy(xmalloc(sizeof head + head.length), &head, sizeof head);
        if (head.length)
            memcpy(entry->content, content.data, head.length);
        map_put(&g->entries, key, entry);
    }
    *ARRAY_ADD(m->entry, m->entries) = entry;
    free(content.data);
    json_decref(rest);
    json_decref(tree);
}

static void entries_add(struct generic *g, struct generic_message *m, json_t *value)
{
    json_t *quoted = json_is_string(value) ? json_loads(json_string_value(value), 0, NULL) : NULL;
    json_t *list = quoted ?: value;
    for (size_t i = 0; i < json_array_size(list); i++)
        entry_add(g, m, json_array_get(list, i));
    if (!json_is_array(list) && !tree_is_zero(list))
        entry_add(g, m, list);
    m->has |= SAYS(ENTRIES);
    m->is_set |= m->entries ? SAYS(ENTRIES) : 0;
    json_decref(quoted);
}

static void words_add(struct generic *g, struct generic_message *m, const char *name)
{
    m->has |= meanings_of(g, name) & WORDS;
    m->form += map_text_key(name);
}

/* False: the member is no field, but it may hold some. */
static bool field_add(struct generic *g, struct generic_message *m, const char *name, json_t *value)
{
    const uint32_t means = meanings_of(g, name);
    if (means & SAYS(ENTRIES)) {
        entries_add(g, m, value);
        return true;
    }
    for (enum saying i = 0; i < SAYS_ENTRIES; i++) {
        int64_t number;
        if (!(means >> i & 1) || !value_read(i, value, &number))
            continue;
        if (i == SAYS_TAG) {
            m->form += (uint64_t)number;
            words_add(g, m, json_string_value(value) ?: "");
        }
        if (!(m->has >> i & 1)) {
            m->value[i] = number;
            m->is_set |= (uint32_t)(number != 0) << i;
        }
        m->has |= UINT32_C(1) << i;
        return true;
    }
    m->is_damaged |= means & (SAYS(PREV_INDEX) | SAYS(PREV_TERM) | SAYS(SUCCESS)) && json_string_length(value);
    m->flags += json_is_true(value) ? map_text_key(name) : 0;
    return false;
}

/* An answer may be a tuple without names. Its only boolean is the outcome; nothing tells which number is the term. */
static void tuple_read(struct generic_message *m, const json_t *tuple)
{
    size_t booleans = 0;
    for (size_t i = 0; i < json_array_size(tuple); i++) {
        booleans += json_is_boolean(json_array_get(tuple, i));
        m->value[SAYS_OUTCOME] |= json_is_true(json_array_get(tuple, i));
    }
    m->has |= booleans == 1 ? SAYS(OUTCOME) : 0;
}

/* Looks through envelopes. The outermost field of a name counts. */
static void fields_gather(struct generic *g, struct generic_message *m, const char *name, json_t *value, unsigned depth)
{
    /* An envelope may have an empty member for each other kind of message. */
    if (depth == TREE_DEPTH_MOST || (depth && tree_is_zero(value)))
        return;
    json_t *tree = tree_unwrap(value);
    json_t *inner = json_object();
    const uint32_t before = m->has;
    if (json_is_object(tree) && !(m->has & SAYS(TERM))) /* An envelope's "ok" only says that the call arrived. */
        m->has &= ~(SAYS(SUCCESS) | SAYS(OUTCOME));
    for (void *i = json_object_iter(tree); i; i = json_object_iter_next(tree, i)) {
        if (!field_add(g, m, json_object_iter_key(i), json_object_iter_value(i)))
            json_object_set(inner, json_object_iter_key(i), json_object_iter_value(i));
    }
    for (void *i = json_object_iter(inner); i; i = json_object_iter_next(inner, i))
        fields_gather(g, m, json_object_iter_key(i), json_object_iter_value(i), depth + 1);
    for (size_t i = 0; i < json_array_size(tree) && !(m->has & SAYS(TERM)); i++)
        fields_gather(g, m, "", json_array_get(tree, i), depth + 1);
    if (m->has != before)
        words_add(g, m, name);
    json_decref(inner);
    json_decref(tree);
}

struct generic_message *generic_add(struct generic *g, const struct tree_message *t)
{
    struct generic_message m = {.end = t->end, .call = t->call, .is_answer = t->is_answer, .is_damaged = t->is_damaged};
    if (g->messages == GENERIC_MESSAGES_MOST) {
        g->doubts |= DOUBT_BYTES;
        return NULL;
    }
    fields_gather(g, &m, t->label, t->tree, 0);
    if (t->is_answer && !(m.has & VERDICTS))
        tuple_read(&m, json_object_get(t->tree, "result") ?: t->tree);
    m.term = m.value[SAYS_TERM];
    if (m.has & (SAYS(TERM) | VERDICTS) || t->is_damaged)
        return memcpy(ARRAY_ADD(g->message, g->messages), &m, sizeof m);
    free(m.entry);
    return NULL;
}

/* ---- kinds ---- */

static enum raft_type request_kind(uint32_t has)
{
    const bool has_log_end = has & SAYS(LAST_INDEX) && has & SAYS(LAST_TERM);
    const bool has_previous = has & (SAYS(PREV_INDEX) | SAYS(PREV_TERM));
    if (has & SAYS(WORD_SNAPSHOT))
        return has & SAYS(SNAPSHOT_INDEX) ? RAFT_INSTALL_SNAPSHOT : RAFT_OTHER;
    if (has & SAYS(WORD_APPEND))
        return RAFT_APPEND_ENTRIES;
    if (has & SAYS(WORD_VOTE))
        return has_log_end || has_previous || has & (SAYS(CANDIDATE) | SAYS(WORD_REQUEST)) ? RAFT_REQUEST_VOTE
                                                                                           : RAFT_OTHER;
    if (has_previous)
        return has & SAYS(CANDIDATE) ? RAFT_REQUEST_VOTE : RAFT_APPEND_ENTRIES;
    if (has & SAYS(SNAPSHOT_INDEX))
        return RAFT_INSTALL_SNAPSHOT;
    if (has & (SAYS(LEADER) | SAYS(ENTRIES) | SAYS(COMMIT)))
        return has & SAYS(LEADER) && has & SAYS(ENTRIES) ? RAFT_APPEND_ENTRIES : RAFT_OTHER;
    return has_log_end || has & SAYS(CANDIDATE) ? RAFT_REQUEST_VOTE : RAFT_OTHER;
}

/* RAFT_OTHER: only its request can tell. */
static enum raft_type reply_kind(uint32_t has)
{
    if (has & SAYS(WORD_SNAPSHOT))
        return RAFT_INSTALL_SNAPSHOT_RESULT;
    if (has & SAYS(WORD_APPEND))
        return RAFT_APPEND_ENTRIES_RESULT;
    return has & (SAYS(WORD_VOTE) | SAYS(GRANTED)) ? RAFT_REQUEST_VOTE_RESULT : RAFT_OTHER;
}

static void kind_set(struct generic_message *m, uint32_t has)
{
    m->is_reply = m->is_answer || has & (VERDICTS | SAYS(WORD_REPLY));
    m->type = m->is_reply ? reply_kind(has) : m->term > 0 ? request_kind(has) : RAFT_NONE;
    if (m->is_damaged && !m->has)
        m->type = RAFT_OTHER;
    m->is_pre_vote = m->value[SAYS_PRE_VOTE] || has & SAYS(WORD_PRE_VOTE);
}

/* One struct may serve all kinds. It then has too many fields, or too few if zeros are omitted. The fields that
 * messages with the same tag ever set tell the kind. */
void generic_kinds_find(struct generic *g)
{
    struct map used = {0};
    EACH_MESSAGE (m, g)
        map_put(&used, m->form, (void *)((uintptr_t)map_get(&used, m->form) | m->is_set | SAYS(TERM)));
    EACH_MESSAGE (m, g) {
        const bool is_wide = m->has & SAYS(ENTRIES) && m->has & (VERDICTS | SAYS(CANDIDATE));
        kind_set(m, m->has);
        if (is_wide || (m->type == RAFT_OTHER && !m->is_reply && m->has & SAYS(TAG)))
            kind_set(m, (uint32_t)(uintptr_t)map_get(&used, m->form) | (m->has & WORDS));
    }
    map_fini(&used);
}
