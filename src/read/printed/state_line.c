#include "printed/state_line.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "drd/drd.h"
#include "printed/state_command.h"
#include "printed/state_message.h"
#include "protocol/adapter.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"
#define DIGITS_MOST 18 /* An index plus the length of a log must not overflow. */
#define MEMBERS_MOST 256
#define QUOTED_SIZE 40 /* of a user's word in a problem */

#define ENTRY_ADVICE "is not TERM:TEXT; print log= last, with blanks between entries, and quote each TEXT"
#define ADDRESS_PROBLEM                                                                                                \
    "a command shows an object's address and not its content, so it was not compared; print its fields"

const char *const state_keys[STATE_KEYS] = {"id",    "term",     "vote",    "role", "commit",
                                            "first", "snapshot", "members", "log"};

static void problem_write(char problem[STATE_PROBLEM_SIZE], const char *what, const char *word, const char *reason)
{
    char quoted[QUOTED_SIZE];
    text_quote(word, strcspn(word, BLANKS), quoted, sizeof quoted);
    snprintf(problem, STATE_PROBLEM_SIZE, "%s %s %s", what, quoted, reason);
}

static bool problem_set(struct state_line *line, const char *what, const char *word, const char *reason)
{
    problem_write(line->problem, what, word, reason);
    return false;
}

/* ---- words ---- */

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* Removes the quotes in place. Escapes other than of quotes and backslashes stay, since texts are only compared and
 * shown. Returns what follows the closing quote, or NULL if there is none. */
static char *unquote(char *text)
{
    assert(is_quote(*text));
    const char quote = *text;
    char *from = text + 1;
    while (*from && *from != quote) {
        if (*from == '\\' && (is_quote(from[1]) || from[1] == '\\'))
            from++;
        *text++ = *from++;
    }
    *text = '\0';
    return *from ? from + 1 : NULL;
}

/* Ends the word in place, without a comma at its end. Returns what follows, or NULL if a quote is not closed. */
static char *word_cut(char *word)
{
    if (is_quote(*word))
        return unquote(word);
    char *end = word + strcspn(word, BLANKS);
    char *rest = *end ? end + 1 : end;
    if (end > word && end[-1] == ',')
        end--;
    *end = '\0';
    return rest;
}

/* Lists and enums are printed with blanks between their brackets: "[1, 2]" and "<Role.LEADER: 3>". */
static char *value_cut(char *value)
{
    if (is_quote(*value))
        return unquote(value);
    char *at = value;
    int depth = 0;
    for (; *at && (depth > 0 || !strchr(BLANKS, *at)); at++)
        depth += (strchr("([{<", *at) != NULL) - (strchr(")]}>", *at) != NULL);
    if (depth > 0)
        return NULL;
    const bool ends_with_comma = at > value && at[-1] == ',';
    return word_cut(ends_with_comma ? at - 1 : at);
}

/* An optional value is printed as "Some(2)" or "Optional[2]". */
static char *unwrap(char *value)
{
    char *end = value + strlen(value);
    for (;;) {
        char *open = value;
        while (isalpha((unsigned char)*open))
            open++;
        const bool is_wrapped = (*open == '(' && end[-1] == ')') || (*open == '[' && end[-1] == ']');
        if (!is_wrapped)
            break;
        *--end = '\0';
        value = open + 1;
    }
    if (is_quote(*value))
        unquote(value);
    return value;
}

static bool is_nothing(const char *word)
{
    return !*word || !strcasecmp(word, "none") || !strcasecmp(word, "null");
}

/* Reads -1 or a natural number. Returns what follows, or NULL. */
static char *number_read(char *text, int64_t *out)
{
    const size_t digits = strspn(text + (*text == '-'), DIGITS);
    if (!digits || digits > DIGITS_MOST)
        return NULL;
    *out = strtoll(text, &text, 10);
    return *out >= -1 ? text : NULL;
}

static uint64_t term_of(int64_t number)
{
    return number < 0 ? 0 : (uint64_t)number;
}

static void id_copy(const char *word, char out[RAFT_NODE_NAME])
{
    const size_t length = strlen(word);
    if (length < RAFT_NODE_NAME)
        text_copy(word, out, RAFT_NODE_NAME);
    else
        address_name(out, (const uint8_t *)word, length);
    for (char *at = out; *at; at++) {
        if (iscntrl((unsigned char)*at) || strchr(" |*=", *at)) /* These separate the members of a configuration. */
            *at = '_';
    }
}

/* ---- values ---- */

static bool integer_read(struct state_line *line, enum state_key key, char *value, int64_t *out)
{
    if (is_nothing(value)) {
        line->has[key] = false;
        return true;
    }
    const char *end = number_read(value, out);
    if (!end || *end)
        return problem_set(line, state_keys[key], value, "is not a number from -1 up, with at most 18 digits");
    return true;
}

static bool snapshot_read(struct state_line *line, char *value)
{
    int64_t term = 0;
    char *index = strsep(&value, ":");
    if (value && !integer_read(line, STATE_SNAPSHOT, value, &term))
        return false;
    line->snapshot_term = term_of(term);
    return integer_read(line, STATE_SNAPSHOT, index, &line->snapshot);
}

/* The name may have its type in front, as in "Role.LEADER" and "StateLeader". */
static void role_read(struct state_line *line, const char *value)
{
    static const char *const names[] = {
        [DRD_FOLLOWER] = "follower", [DRD_CANDIDATE] = "candidate", [DRD_LEADER] = "leader", [DRD_LEARNER] = "learner"};
    for (size_t role = 0; *value && role < sizeof names / sizeof *names; role++) {
        if (strcasestr(value, names[role]) || !strncasecmp(value, names[role], strlen(value))) {
            line->role = (int)role;
            return;
        }
    }
    line->has[STATE_ROLE] = false;
    problem_set(line, "role", value, "is not follower, candidate, leader or learner");
}

static bool members_read(struct state_line *line, char *value)
{
    line->members = 0;
    for (const char *word; (word = strsep(&value, BLANKS ",'\"{}"));) {
        if (*word && line->members == MEMBERS_MOST)
            return problem_set(line, "member", word, "exceeds the limit of 256 members");
        if (*word)
            id_copy(word, *ARRAY_ADD(line->member, line->members));
    }
    return true;
}

static bool value_read(struct state_line *line, enum state_key key, char *value)
{
    int64_t term = 0;
    assert(key < STATE_LOG);
    line->has[key] = true;
    switch (key) {
    case STATE_ID: id_copy(unwrap(value), line->id); return true;
    case STATE_VOTE: id_copy(unwrap(value), line->vote); return true;
    case STATE_ROLE: role_read(line, value); return true;
    case STATE_COMMIT: return integer_read(line, key, unwrap(value), &line->commit);
    case STATE_FIRST: return integer_read(line, key, unwrap(value), &line->first);
    case STATE_SNAPSHOT: return snapshot_read(line, value);
    case STATE_MEMBERS:
        if (text_starts(value, "[") && text_ends(value, "]")) {
            value[strlen(value) - 1] = '\0';
            value++;
        }
        return members_read(line, value);
    default:
        if (!integer_read(line, key, unwrap(value), &term))
            return false;
        line->term = term_of(term);
        return true;
    }
}

/* "1:a,2:b" would be one entry that changes with each append. */
static bool hides_entry(const char *text)
{
    while ((text = strpbrk(text, ",;|"))) {
        const size_t digits = strspn(++text, DIGITS);
        if (digits && text[digits] == ':')
            return true;
    }
    return false;
}

static enum state_key key_find(const char *name, size_t length)
{
    enum state_key key = 0;
    while (key < STATE_KEYS && (strlen(state_keys[key]) != length || strncasecmp(name, state_keys[key], length) != 0))
        key++;
    return key;
}

/* Whether the word is KEY=VALUE, with a key of the state that the line has not had. */
static bool is_missing_pair(const struct state_line *line, const char *word)
{
    const size_t length = strcspn(word, BLANKS "=");
    const enum state_key key = key_find(word, length);
    return word[length] == '=' && key < STATE_KEYS && !line->is_named[key];
}

/* A logger may write HH:MM:SS after its message. */
static bool is_time_of_day(const char *word)
{
    for (size_t i = 0; i < 3; i++, word += 3) {
        if (strspn(word, DIGITS) != 2 || *word > (i ? '5' : '2') || (i < 2 && word[2] != ':'))
            return false;
    }
    return true;
}

/* Reads the "TERM:" of an entry. Returns its text, or NULL if the word is no entry. */
static char *entry_begin(char *word, int64_t *term)
{
    char *colon = number_read(word, term);
    return colon && *colon == ':' && !is_time_of_day(word) ? colon + 1 : NULL;
}

/* A logger's fields hold no part of a state. Cuts the words in place. */
static bool may_be_fields(const struct state_line *line, char *at)
{
    if (strstr(at, STATE_MARKER))
        return false;
    while (at && *(at += strspn(at, BLANKS))) {
        int64_t term;
        if (entry_begin(at, &term) || is_missing_pair(line, at))
            return false;
        const size_t name = strcspn(at, BLANKS "={");
        at = value_cut(at[name] == '=' ? at + name + 1 : at);
    }
    return at != NULL;
}

static bool tail_read(struct state_line *line, char *at, bool is_apart)
{
    struct state_tail *tail = &line->tail;
    const size_t key = strcspn(at, BLANKS "=([{\"'");
    *tail = (struct state_tail){.is_present = true, .is_apart = is_apart, .has_key = key && at[key] == '='};
    tail->name = map_key(at, strcspn(at, BLANKS DIGITS "=:"));
    problem_write(tail->problem, "entry", at, ENTRY_ADVICE);
    if (may_be_fields(line, at))
        return true;
    text_copy(tail->problem, line->problem, sizeof line->problem);
    return false;
}

static bool log_read(struct state_line *line, char *at)
{
    bool is_quoted = false;
    line->has[STATE_LOG] = true;
    for (bool follows_blank = strspn(at, BLANKS); *(at += strspn(at, BLANKS ","));) {
        int64_t term;
        const char *entry = at;
        char *text = entry_begin(at, &term);
        if (!text && !follows_blank) {
            line->has_affix = !line->entries;
            return problem_set(line, "entry", entry, ENTRY_ADVICE);
        }
        if (!text)
            return tail_read(line, at, is_quoted || !line->entries);

        is_quoted = is_quote(*text);
        at = word_cut(text);
        if (!at)
            return problem_set(line, "entry", entry, "has no closing quote");
        if (!is_quoted && hides_entry(text))
            return problem_set(line, "entry", entry, ENTRY_ADVICE);
        if (state_command_has_address(text))
            text_copy(ADDRESS_PROBLEM, line->problem, sizeof line->problem);
        follows_blank = !is_quoted || strspn(at, BLANKS);
        const size_t length = strlen(text);
        *ARRAY_ADD(line->entry, line->entries) = (struct state_entry){term_of(term), line->texts.length, length};
        buffer_add(&line->texts, text, length + 1);
    }
    line->ends_bare = line->entries && !is_quoted;
    return true;
}

static bool pairs_read(struct state_line *line, char *at)
{
    while (*(at += strspn(at, BLANKS ","))) {
        const char *name = at;
        char *value = at + strcspn(at, BLANKS "=");
        if (*value != '=')
            return problem_set(line, "the word", name, "is not KEY=VALUE; quote a value that has blanks");
        *value++ = '\0';

        const enum state_key key = key_find(name, strlen(name));
        if (key == STATE_LOG) {
            line->is_named[key] = true;
            return log_read(line, value);
        }
        at = value_cut(value);
        if (!at)
            return problem_set(line, "the value of", name, "has no closing quote or bracket");
        if (key == STATE_KEYS) {
            problem_set(line, "the key", name, "is not id, term, vote, role, commit, first, snapshot, members or log");
            continue;
        }
        if (line->is_named[key]) /* A logger may add a field with the same key. */
            continue;
        line->is_named[key] = true;
        if (!value_read(line, key, value))
            return false;
    }
    return true;
}

/* ---- the line ---- */

const char *state_line_find(const char *text, size_t length)
{
    const char *marker = memmem(text, length, STATE_MARKER, STATE_MARKER_LENGTH);
    if (!marker)
        return NULL;
    const char *after = marker + STATE_MARKER_LENGTH;
    const size_t rest = length - (size_t)(after - text);
    if (memchr(after, '\0', rest)) /* A compiler writes the format string. */
        return NULL;
    return !rest || strchr(BLANKS ":{", *after) ? marker : NULL;
}

/* Releases the object, which may be NULL. */
static bool object_read(struct state_line *line, json_t *object)
{
    struct buffer pairs = {0};
    const bool is_read = object && state_json_flatten(line, object, &pairs) && pairs_read(line, (char *)pairs.data);
    line->ends_bare = line->has_affix = false; /* The log of a JSON object has a certain end. */
    free(pairs.data);
    json_decref(object);
    return is_read;
}

static bool body_read(struct state_line *line, char *body)
{
    body += strspn(body, BLANKS ":");
    if (*body == '{')
        return object_read(line, state_json_read(line, body));
    const bool is_read = pairs_read(line, body);
    line->ends_with_log = line->has[STATE_LOG];
    return is_read;
}

static uint64_t line_digest(const struct state_line *line)
{
    const uint64_t numbers[] = {
        map_key(line->has, sizeof line->has),
        map_text_key(line->id),
        map_text_key(line->vote),
        (uint64_t)line->role,
        line->term,
        line->snapshot_term,
        (uint64_t)line->commit,
        (uint64_t)line->first,
        (uint64_t)line->snapshot,
        line->entries ? map_key(line->entry, line->entries * sizeof *line->entry) : 0,
        line->entries ? map_key(line->texts.data, line->texts.length) : 0,
    };
    uint64_t digest = map_key(numbers, sizeof numbers);
    for (size_t i = 0; i < line->members; i++)
        digest = map_pair_key(digest, map_text_key(line->member[i]));
    return digest;
}

static bool line_refuse(struct state_line *line, const char *problem)
{
    text_copy(problem, line->problem, sizeof line->problem);
    return false;
}

bool state_line_read(struct state_line *line, const char *text, size_t length)
{
    assert(state_line_find(text, length));
    state_line_fini(line);
    char *body = state_message_take(text, length);
    if (!body)
        return line_refuse(line, "a quote before it has no proper end; let the logger escape the quotes of a message");
    const bool is_read = body_read(line, body);
    free(body);
    if (!is_read)
        return false;
    if (!*line->id)
        return line_refuse(line, "it has no id; add id=ID");
    line->digest = line_digest(line);
    return true;
}

bool state_line_read_object(struct state_line *line, const json_t *object)
{
    state_line_fini(line);
    return object_read(line, json_deep_copy(object)) && *line->id;
}

/* A line of another kind may begin like an entry, but has other words too. The last quote may close in a further line.
 */
static bool are_entries(char *at)
{
    bool has_text = false;
    while (at && *(at += strspn(at, BLANKS ","))) {
        int64_t term;
        char *text = entry_begin(at, &term);
        if (!text)
            return false;
        has_text |= !strchr(BLANKS, *text);
        at = word_cut(text);
    }
    return has_text;
}

bool state_line_is_wrapped(const struct state_line *line, const char *next, size_t length)
{
    if (!length || memmem(next, length, STATE_MARKER, STATE_MARKER_LENGTH))
        return false;
    char *copy = xstrndup(next, length);
    state_colors_remove(copy);
    char *word = copy + strspn(copy, BLANKS);
    const bool is_wrapped =
        line->has[STATE_LOG] ? line->ends_with_log && are_entries(word) : is_missing_pair(line, word);
    free(copy);
    return is_wrapped;
}

void state_line_fini(struct state_line *line)
{
    free(line->member);
    free(line->entry);
    free(line->stack);
    free(line->texts.data);
    *line = (struct state_line){0};
}
