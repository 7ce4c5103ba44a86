#include "jvm/file.h"

#include <string.h>

#include "util/textfile.h"

#define TOO_LONG "the file is too long; the limits are 64 places and 192 statements"
#define NUMBER_MOST INT64_C(1000000000000000)

struct word {
    const char *text;
    size_t length;
};

enum section { IN_NOTHING, IN_NODE, IN_PLACE };

struct parser {
    struct jvm_file *file;
    const char *at, *end; /* the rest of the line, without its comment */
    unsigned line;
    enum section section;
    struct word package, node, parameter[JVM_PARAMETERS];
    size_t parameters;
};

static const struct {
    const char *name;
    size_t values;
} words[JVM_WORDS] = {
    [JVM_OF] = {"of", 1},
    [JVM_BORN] = {"born", 1},
    [JVM_GONE] = {"gone", 0},
    [JVM_TERM] = {"term", 1},
    [JVM_VOTE] = {"vote", 2},
    [JVM_LEADER] = {"leader", 1},
    [JVM_CANDIDATE] = {"candidate", 1},
    [JVM_FOLLOWER] = {"follower", 1},
    [JVM_APPEND] = {"append", 1},
    [JVM_TRUNCATE] = {"truncate", 1},
    [JVM_COMMIT] = {"commit", 1},
    [JVM_APPLY] = {"apply", 2},
    [JVM_RESTORED] = {"restored", 1},
    [JVM_SNAPSHOT] = {"snapshot", 2},
    [JVM_VOTERS] = {"voters", 1},
    [JVM_FORCED] = {"forced", 0},
    [JVM_SEND] = {"send", 0},
    [JVM_RECEIVE] = {"receive", 0},
};

#define MESSAGE_NAME(name, ...) #name,
const char *const jvm_message_names[JVM_MESSAGES] = {MESSAGE_KINDS(MESSAGE_NAME)};
static const char *const part_names[JVM_PARTS] = {"term",      "index",  "log_term", "commit",  "success", "asked",
                                                  "ignorable", "queued", "count",    "entries", "peer",    "call"};

static bool fail(struct parser *p, const char *error)
{
    if (!p->file->error) {
        p->file->error = error;
        p->file->error_line = p->line;
    }
    return false;
}

/* --- words --- */

static void blanks_skip(struct parser *p)
{
    while (p->at < p->end && (*p->at == ' ' || *p->at == '\t'))
        p->at++;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_of_name(char c)
{
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c & 0x80;
    return is_letter || is_digit(c) || c == '_' || c == '$';
}

static struct word word_take(struct parser *p, bool has_dots)
{
    blanks_skip(p);
    const char *start = p->at;
    while (p->at < p->end && (is_of_name(*p->at) || (has_dots && *p->at == '.')))
        p->at++;
    return (struct word){start, (size_t)(p->at - start)};
}

static bool are_equal(struct word a, struct word b)
{
    return a.length && a.length == b.length && !memcmp(a.text, b.text, a.length);
}

static bool word_is(struct word w, const char *text)
{
    return are_equal(w, (struct word){text, strlen(text)});
}

static bool sign_take(struct parser *p, const char *sign)
{
    blanks_skip(p);
    const size_t length = strlen(sign);
    if ((size_t)(p->end - p->at) < length || memcmp(p->at, sign, length) != 0)
        return false;
    p->at += length;
    return true;
}

static bool keyword_take(struct parser *p, const char *keyword)
{
    const char *before = p->at;
    if (word_is(word_take(p, false), keyword))
        return true;
    p->at = before;
    return false;
}

/* Returns the position of the next word among the names, or `count`. */
static size_t choice_take(struct parser *p, const char *const *names, size_t count)
{
    size_t i = 0;
    while (i < count && !keyword_take(p, names[i]))
        i++;
    return i;
}

/* Appends to the name that is being made. Class names have slashes inside a JVM. */
static void name_add(struct parser *p, struct word w)
{
    struct jvm_file *f = p->file;
    if (w.length >= JVM_NAMES - f->names_used) {
        fail(p, TOO_LONG);
        return;
    }
    for (size_t i = 0; i < w.length; i++)
        f->names[f->names_used++] = (char)(w.text[i] == '.' ? '/' : w.text[i]);
}

static const char *name_make(struct parser *p, struct word w)
{
    const char *name = p->file->names + p->file->names_used;
    name_add(p, w);
    name_add(p, (struct word){"", 1});
    return name;
}

/* --- expressions --- */

static bool number_parse(struct parser *p, struct word w, int64_t *number)
{
    *number = 0;
    for (size_t i = 0; i < w.length; i++) {
        if (!is_digit(w.text[i]) || *number > NUMBER_MOST)
            return fail(p, "expected a number");
        *number = 10 * *number + (w.text[i] - '0');
    }
    return w.length || fail(p, "expected a number");
}

static bool root_parse(struct parser *p, struct word w, struct jvm_expression *x)
{
    if (!w.length)
        return fail(p, "expected a value");
    x->root = JVM_NUMBER;
    if (is_digit(*w.text))
        return number_parse(p, w, &x->addend);
    x->addend = word_is(w, "true");
    if (word_is(w, "null") || word_is(w, "true") || word_is(w, "false"))
        return true;

    if (p->section == IN_NODE) {
        x->root = word_is(w, "e") ? JVM_ENTRY : JVM_NODE;
        return word_is(w, "e") || are_equal(w, p->node) || fail(p, "unknown name; expected the node's name, or e");
    }
    x->root = JVM_PARAMETER;
    for (x->parameter = 0; x->parameter < p->parameters; x->parameter++) {
        if (are_equal(w, p->parameter[x->parameter]))
            return true;
    }
    x->root = word_is(w, "this") ? JVM_THIS : JVM_CALLER;
    return word_is(w, "this") || word_is(w, "caller") || fail(p, "unknown name; expected this, caller or a parameter");
}

static bool expression_parse(struct parser *p, struct jvm_expression *x)
{
    struct jvm_file *f = p->file;
    *x = (struct jvm_expression){.first_member = f->members, .line = p->line};
    if (!root_parse(p, word_take(p, false), x))
        return false;

    while (x->root != JVM_NUMBER && sign_take(p, ".")) {
        const struct word name = word_take(p, false);
        const bool is_call = sign_take(p, "(");
        if (!name.length || (is_call && !sign_take(p, ")")))
            return fail(p, "expected a field, or a call without arguments");
        if (f->members == JVM_MEMBERS)
            return fail(p, TOO_LONG);
        f->member[f->members++] = (struct jvm_member){name_make(p, name), is_call};
        x->members++;
    }

    const bool is_minus = sign_take(p, "-");
    int64_t number = 0;
    if ((is_minus || sign_take(p, "+")) && !number_parse(p, word_take(p, false), &number))
        return false;
    x->addend += is_minus ? -number : number;
    return true;
}

static bool expressions_parse(struct parser *p, struct jvm_expression *x, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (i && !sign_take(p, ","))
            return fail(p, "a value is missing; expected a comma");
        if (!expression_parse(p, &x[i]))
            return false;
    }
    return true;
}

/* --- lines --- */

static bool node_line_parse(struct parser *p, struct word first)
{
    struct jvm_file *f = p->file;
    if (word_is(first, "entry"))
        return expressions_parse(p, f->entry, JVM_ENTRY_PARTS);
    if (word_is(first, "id") || word_is(first, "group"))
        return expression_parse(p, word_is(first, "id") ? &f->id : &f->group);
    return fail(p, "unknown word under node; expected id, group or entry");
}

static bool condition_parse(struct parser *p, struct jvm_condition *c)
{
    if (!expression_parse(p, &c->left))
        return false;
    c->must_equal = sign_take(p, "==");
    if (c->must_equal || sign_take(p, "!="))
        return expression_parse(p, &c->right);
    c->right.root = JVM_NUMBER;
    return true;
}

static bool conditions_parse(struct parser *p, struct jvm_statement *s)
{
    do {
        if (s->conditions == JVM_CONDITIONS)
            return fail(p, "expected at most three conditions");
        if (!condition_parse(p, &s->condition[s->conditions++]))
            return false;
    } while (sign_take(p, "&&"));
    return true;
}

static bool message_parse(struct parser *p, struct jvm_statement *s)
{
    s->message = (enum jvm_message)choice_take(p, jvm_message_names, JVM_MESSAGES);
    if (s->message == JVM_MESSAGES)
        return fail(p, "unknown message; expected a kind such as RequestVote or AppendEntriesResult");
    do {
        const size_t part = choice_take(p, part_names, JVM_PARTS);
        if (part == JVM_PARTS || !sign_take(p, "="))
            return fail(p, "unknown part of a message; expected a part such as peer=X or term=X");
        if (s->value[part].root)
            return fail(p, "the message has this part twice");
        if (!expression_parse(p, &s->value[part]))
            return false;
    } while (sign_take(p, ","));
    return s->value[JVM_PART_PEER].root || jvm_message_is_result(s->message) || fail(p, "a request needs peer=X");
}

static unsigned subject_of(enum jvm_word word)
{
    switch (word) {
    case JVM_OF: return 0;
    case JVM_SEND:
    case JVM_RECEIVE: return JVM_ABOUT_MESSAGES;
    case JVM_APPLY:
    case JVM_RESTORED: return JVM_ABOUT_APPLIES;
    default: return JVM_ABOUT_STATE;
    }
}

static bool statement_parse(struct parser *p, struct word first)
{
    struct jvm_file *f = p->file;
    enum jvm_word word = JVM_OF;
    while (word < JVM_WORDS && !word_is(first, words[word].name))
        word++;
    if (word == JVM_WORDS)
        return fail(p, "unknown word under a place; see docs/java.md");
    if (word == JVM_APPEND && !f->entry[0].root)
        return fail(p, "append needs a line `entry` under node");
    if (f->statements == JVM_STATEMENTS)
        return fail(p, TOO_LONG);

    struct jvm_statement *s = &f->statement[f->statements++];
    struct jvm_place *place = &f->place[f->places - 1];
    s->word = word;
    place->statements++;
    place->subjects |= subject_of(word);
    f->has_messages |= jvm_is_message(s);
    f->has_restores |= word == JVM_RESTORED;
    const bool has_values =
        jvm_is_message(s) ? message_parse(p, s) : expressions_parse(p, s->value, words[word].values);
    return has_values && (!keyword_take(p, "if") || conditions_parse(p, s));
}

/* The opening parenthesis has been read. */
static bool parameters_parse(struct parser *p, struct jvm_method *method)
{
    while (!sign_take(p, ")")) {
        if (method->has_more_parameters || (method->parameters && !sign_take(p, ",")))
            return fail(p, "expected the names of the parameters, without types, and then )");
        method->has_more_parameters = sign_take(p, "...");
        if (method->has_more_parameters)
            continue;

        const struct word name = word_take(p, false);
        if (!name.length || p->parameters == JVM_PARAMETERS)
            return fail(p, "expected up to 16 names of parameters");
        p->parameter[p->parameters++] = name;
        method->parameters++;
    }
    return true;
}

static bool caller_parse(struct parser *p, struct jvm_method *caller)
{
    const struct word name = word_take(p, false);
    if (!name.length)
        return fail(p, "expected the name of a method after `in`");
    caller->name = name_make(p, name);
    caller->has_more_parameters = !sign_take(p, "(");
    return caller->has_more_parameters || parameters_parse(p, caller);
}

static bool place_parse(struct parser *p, bool is_after, bool is_optional)
{
    struct jvm_file *f = p->file;
    if (!f->id.root)
        return fail(p, "node and its id must come before the first place");
    if (f->places == JVM_PLACES)
        return fail(p, TOO_LONG);

    const struct word path = word_take(p, true);
    const char *dot = memrchr(path.text, '.', path.length);
    if (!dot || dot == path.text || dot + 1 == p->at)
        return fail(p, "expected CLASS.METHOD(PARAMETERS)");

    struct jvm_place *place = &f->place[f->places++];
    *place = (struct jvm_place){.class_signature = f->names + f->names_used,
                                .is_after = is_after,
                                .is_optional = is_optional,
                                .first_statement = f->statements,
                                .line = p->line};
    name_add(p, (struct word){"L", 1});
    if (p->package.length) {
        name_add(p, p->package);
        name_add(p, (struct word){".", 1});
    }
    name_add(p, (struct word){path.text, (size_t)(dot - path.text)});
    name_add(p, (struct word){";", 2});
    place->method.name = name_make(p, (struct word){dot + 1, (size_t)(p->at - dot - 1)});
    p->section = IN_PLACE;
    p->parameters = 0;
    if (!sign_take(p, "("))
        return fail(p, "expected CLASS.METHOD(PARAMETERS)");
    return parameters_parse(p, &place->method) && (!keyword_take(p, "in") || caller_parse(p, &place->caller));
}

static bool line_parse(struct parser *p)
{
    const bool is_optional = keyword_take(p, "optional");
    const struct word first = word_take(p, false);
    if (word_is(first, "at") || word_is(first, "after"))
        return place_parse(p, word_is(first, "after"), is_optional);
    if (is_optional)
        return fail(p, "expected at or after");

    if (word_is(first, "versions")) {
        p->at = p->end;
    } else if (word_is(first, "package")) {
        p->package = word_take(p, true);
    } else if (word_is(first, "node")) {
        p->node = word_take(p, false);
        p->section = IN_NODE;
    } else if (p->section == IN_NOTHING) {
        return fail(p, "unknown word; expected package, versions, node, at or after");
    } else {
        return p->section == IN_NODE ? node_line_parse(p, first) : statement_parse(p, first);
    }
    return true;
}

bool jvm_file_parse(struct jvm_file *f, const char *text)
{
    memset(f, 0, sizeof *f);
    struct parser p = {.file = f};
    for (const char *line = text + textfile_mark_length(text); *line && !f->error;) {
        p.line++;
        p.at = line;
        p.end = line + strcspn(line, "#\r\n");
        blanks_skip(&p);
        if (p.at < p.end)
            line_parse(&p);
        blanks_skip(&p);
        if (p.at < p.end)
            fail(&p, "unexpected text at the end of the line");

        line += strcspn(line, "\r\n");
        line += *line == '\r';
        line += *line == '\n';
    }
    if (!f->places)
        fail(&p, "the file has no place; expected a line that starts with at or after");
    return !f->error;
}
