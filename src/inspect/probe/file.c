#include "probe/file.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "sources/probed.h"
#include "store/fault.h"
#include "trace/message_mark.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/resolve.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

#define ROW(name, least, most, in_node, in_place) {#name, least, most, in_node, in_place},
static const struct {
    const char *name;
    size_t least, most;
    bool in_node, in_place;
} words[WORDS] = {PROBE_WORDS(ROW)};

static const char *const parts[PARTS] = {"peer",  "term",      "index",  "log_term", "commit", "success",
                                         "asked", "ignorable", "queued", "count",    "entries"};
static const char *const decisions[] = {"vote", "lead", "commit", "log", "apply", "read"};

static const struct probe_message_kind messages[] = {MESSAGE_KINDS(MESSAGE_KIND_ROW)};

/* Returns the index of the word at *at, or -1. */
static int choice_take(const char **at, const char *const *names, size_t count, const char *what, struct drd_error *e)
{
    for (size_t i = 0; i < count; i++) {
        if (expr_word(at, names[i]))
            return (int)i;
    }
    char hint[200] = "";
    char *word = expr_name_take(at);
    names_suggest(word, names, count, hint, sizeof hint);
    error_set(e, DRD_EXIT_USAGE, "unknown %s '%.40s'%s", what, word, hint);
    free(word);
    return -1;
}

static bool has_values(const char *at)
{
    return *at && !expr_word(&at, "if") && !expr_word(&at, "for");
}

static bool message_parse(struct statement *s, const char **at, struct drd_error *e)
{
    const char *names[COUNT(messages)];
    for (size_t i = 0; i < COUNT(messages); i++)
        names[i] = messages[i].name;
    const int kind = choice_take(at, names, COUNT(messages), "message", e);
    if (kind < 0)
        return false;
    s->message = &messages[kind];
    do {
        const int part = choice_take(at, parts, PARTS, "part of a message", e);
        if (part < 0)
            return false;
        if (s->value[part] || !expr_word(at, "="))
            return error_set(e, DRD_EXIT_USAGE, "expected %s=VALUE, once", parts[part]);
        if (!(s->value[part] = expr_parse(at, e)))
            return false;
    } while (expr_word(at, ","));
    return (s->value[PART_PEER] && s->value[PART_TERM]) ||
           error_set(e, DRD_EXIT_USAGE, "a message needs peer= and term=");
}

static bool values_parse(struct probe_file *f, struct statement *s, const char **at, struct drd_error *e)
{
    if (s->word == WORD_send || s->word == WORD_receive)
        return message_parse(s, at, e);
    const bool has_kind = s->word == WORD_decides || s->word == WORD_watch;
    if (has_kind && choice_take(at, decisions, sizeof decisions / sizeof *decisions, "decision", e) < 0)
        return false;
    s->name = s->word == WORD_let ? probe_name_take(f, at) : NULL;
    if (s->name && (!*s->name->text || !expr_word(at, "=")))
        return error_set(e, DRD_EXIT_USAGE, "expected let NAME = VALUE");
    for (bool has_more = has_values(*at); has_more && s->values < PARTS; has_more = expr_word(at, ",")) {
        if (!(s->value[s->values++] = expr_parse(at, e)))
            return false;
    }
    return (s->values >= words[s->word].least && s->values <= words[s->word].most) ||
           error_set(e, DRD_EXIT_USAGE, "%s takes %zu to %zu values", words[s->word].name, words[s->word].least,
                     words[s->word].most);
}

static bool statement_parse(struct probe_file *f, struct statement *s, const char *at, bool is_in_node,
                            struct drd_error *e)
{
    const char *names[WORDS];
    for (size_t i = 0; i < WORDS; i++)
        names[i] = words[i].name;
    const int word = choice_take(&at, names, WORDS, "statement", e);
    if (word < 0)
        return false;
    s->word = (enum probe_word)word;
    if (is_in_node ? !words[word].in_node : !words[word].in_place)
        return error_set(e, DRD_EXIT_USAGE, "%s belongs under %s", names[word], is_in_node ? "a place" : "`node`");
    if (!values_parse(f, s, &at, e))
        return false;
    if (expr_word(&at, "for")) {
        s->element = probe_name_take(f, &at);
        if (expr_word(&at, ",")) {
            s->key = s->element;
            s->element = probe_name_take(f, &at);
        }
        if (!expr_word(&at, "in"))
            return error_set(e, DRD_EXIT_USAGE, "expected for NAME in LIST");
        if (!(s->list = expr_parse(&at, e)))
            return false;
    }
    if (expr_word(&at, "if") && !(s->condition = expr_parse(&at, e)))
        return false;
    return !*at || error_set(e, DRD_EXIT_USAGE, "unexpected '%.30s'", at);
}

static const char *forms_take(const char *at, char ***form, size_t *count)
{
    do {
        const size_t length = place_length(at);
        *ARRAY_ADD(*form, *count) = xstrndup(at, length);
        at += length;
    } while (expr_word(&at, "|"));
    return at;
}

static bool fault_line_parse(struct probe_file *f, const char *at, struct drd_error *e)
{
    static const char *const names[FAULT_WORDS] = {"strikes", "runs", "elects", "leads", "lingers", "sends", "timeout"};
    const int word = choice_take(&at, names, FAULT_WORDS, "line of `faults`", e);
    int64_t ns = 0;
    if (word < 0)
        return false;
    if (word == FAULT_WORD_timeout) {
        const bool is_time = fault_duration(at, &ns) && ns > 0;
        f->least_timeout = (uint64_t)ns;
        return is_time || error_set(e, DRD_EXIT_USAGE, "expected a time, such as `timeout 300ms`");
    }

    struct fault_line *l = ARRAY_ADD(f->fault, f->faults);
    *l = (struct fault_line){.word = (enum fault_word)word};
    at = forms_take(at, &l->form, &l->forms);
    at += strspn(at, " \t");
    if (!*l->form[l->forms - 1])
        return error_set(e, DRD_EXIT_USAGE, "expected %s FUNCTION", names[word]);
    const bool takes_id = word == FAULT_WORD_runs || word == FAULT_WORD_sends;
    if (*at && (!takes_id || strpbrk(at, " \t()[]*|")))
        return error_set(e, DRD_EXIT_USAGE, "unexpected '%.30s'", at);
    l->id = *at ? xstrdup(at) : NULL;
    return l->id || word != FAULT_WORD_runs ||
           error_set(e, DRD_EXIT_USAGE, "expected runs FUNCTION(SIGNATURE) ID, where ID is a field such as n.id");
}

/* A number, or a time with its unit. */
static bool amount_take(const char **at, uint64_t *value, bool *is_time)
{
    char *word = xstrndup(*at, strcspn(*at, " \t")), *end;
    int64_t ns = 0;
    *value = strtoull(word, &end, 10);
    *is_time = *end != 0;
    const bool is_valid = *word >= '0' && *word <= '9' && (!*is_time || fault_duration(word, &ns));
    *value = *is_time ? (uint64_t)ns : *value;
    *at += strlen(word);
    free(word);
    return is_valid;
}

static bool setting_line_parse(struct probe_file *f, const char *at, struct drd_error *e)
{
    if (f->settings == LOWERING_SETTINGS)
        return error_set(e, DRD_EXIT_USAGE, "a file may lower at most %d settings", LOWERING_SETTINGS);

    struct setting_line *l = ARRAY_ADD(f->setting, f->settings);
    *l = (struct setting_line){.field = xstrndup(at, strcspn(at, " \t"))};
    struct lowering_setting *s = &l->setting;
    const char *dot = strrchr(l->field, '.');
    bool is_time = false;
    at += strlen(l->field);
    const bool has_values = expr_word(&at, "from") && amount_take(&at, &s->usual, &s->is_time) &&
                            expr_word(&at, "to") && amount_take(&at, &s->low, &is_time);
    if (!dot || !has_values || *at)
        return error_set(e, DRD_EXIT_USAGE, "expected ARGUMENT.FIELD from DEFAULT to VALUE");
    text_copy(dot + 1, s->name, sizeof s->name);
    if (is_time != s->is_time)
        return error_set(e, DRD_EXIT_USAGE, "expected two numbers or two times");
    return s->low <= s->usual || error_set(e, DRD_EXIT_USAGE, "the new value is above the default");
}

static bool breaks_parse(struct probe_file *f, const char *at, struct drd_error *e)
{
    const char *class = at;
    const size_t digits = *at == 'T' ? strspn(at + 1, "0123456789") : 0;
    if (digits != 2 || at[3] != ' ')
        return error_set(e, DRD_EXIT_USAGE, "expected breaks CLASS KIND, ..., such as `breaks T16 kept`");
    for (at += 3; *(at += strspn(at, " ,")); at += strcspn(at, " ,"))
        *ARRAY_ADD(f->known_break, f->known_breaks) = xasprintf("%.3s %.*s", class, (int)strcspn(at, " ,"), at);
    return true;
}

static bool dialect_parse(struct probe_file *f, const char *at, struct drd_error *e)
{
#define FLAG_NAME(name) #name,
    static const char *const flags[] = {PROBED_DIALECT_FLAGS(FLAG_NAME)};
    f->dialect = PROBED_DIALECT_STATED;
    while (*at) {
        const int flag = choice_take(&at, flags, COUNT(flags), "flag of a dialect", e);
        if (flag < 0)
            return false;
        f->dialect |= 1u << flag;
        expr_word(&at, ",");
    }
    return true;
}

static bool text_take(char **text, const char *at, const char *heading, struct drd_error *e)
{
    if (*text || !*at)
        return error_set(e, DRD_EXIT_USAGE, "expected one line `%s TEXT`", heading);
    *text = xstrdup(at);
    return true;
}

static bool note_add(struct probe_file *f, const char *at, struct drd_error *e)
{
    char *earlier = f->note, *line = NULL;
    if (!text_take(&line, at, "note", e))
        return false;
    f->note = xasprintf("%s%s%s", earlier ? earlier : "", earlier ? "\n" : "", line);
    free(earlier);
    free(line);
    return true;
}

static bool heading_parse(struct probe_file *f, const char *at, unsigned line, struct probe_block **block,
                          struct drd_error *e)
{
    static const char *const headings[] = {"guessed", "package", "versions", "note", "legend", "dialect",
                                           "lowers",  "breaks",  "node",     "at",   "after"};
    enum { GUESSED, PACKAGE, VERSIONS, NOTE, LEGEND, DIALECT, LOWERS, BREAKS, NODE, AT, AFTER };
    const bool is_optional = expr_word(&at, "optional");
    const int heading = choice_take(&at, headings, COUNT(headings), "heading", e);
    *block = NULL;
    if (heading == VERSIONS)
        return text_take(&f->versions, at, headings[heading], e);
    if (heading == NOTE)
        return note_add(f, at, e);
    if (heading == LEGEND)
        return text_take(&f->legend, at, headings[heading], e);
    if (heading == DIALECT)
        return dialect_parse(f, at, e);
    if (heading == LOWERS)
        return text_take(&f->lowers, at, headings[heading], e);
    if (heading == BREAKS)
        return breaks_parse(f, at, e);
    if (heading == GUESSED) {
        f->is_guessed = true;
    } else if (heading == PACKAGE) {
        at = forms_take(at, &f->package, &f->packages);
    } else if (heading == NODE && !f->node_name) {
        f->node_name = expr_name_take(&at);
        f->node_type = *at ? xstrdup(at) : NULL;
        f->node.line = line;
        *block = &f->node;
        return true;
    } else if (heading >= AT) {
        *block = ARRAY_ADD(f->place, f->places);
        **block = (struct probe_block){.line = line, .is_after = heading == AFTER, .is_optional = is_optional};
        at = forms_take(at, &(*block)->form, &(*block)->forms);
        (*block)->caller = expr_word(&at, "in") ? xstrdup(at) : NULL;
        at = (*block)->caller ? "" : at;
    } else {
        return heading == NODE && error_set(e, DRD_EXIT_USAGE, "a file has only one `node`");
    }
    return !*at || error_set(e, DRD_EXIT_USAGE, "unexpected '%.30s'", at);
}

static bool lines_parse(struct probe_file *f, char *text, struct drd_error *e)
{
    struct probe_block *block = NULL;
    unsigned number = 0;
    bool is_in_faults = false, is_in_lowers = false;
    for (char *line; (line = strsep(&text, "\n")) != NULL;) {
        bool is_read = true;
        number++;
        line[probe_line_length(line)] = '\0';
        const size_t indent = strspn(line, " \t");
        if (!strcmp(line, "faults")) {
            is_in_faults = true;
        } else if (indent && is_in_faults) {
            is_read = fault_line_parse(f, line + indent, e);
        } else if (indent && is_in_lowers) {
            is_read = setting_line_parse(f, line + indent, e);
        } else if (indent && block) {
            struct statement *s = ARRAY_ADD(block->statement, block->statements);
            *s = (struct statement){.line = number};
            is_read = statement_parse(f, s, line + indent, block == &f->node, e);
        } else if (*line) {
            is_in_faults = false;
            is_in_lowers = text_starts(line, "lowers");
            is_read = heading_parse(f, line + indent, number, &block, e);
        }
        if (!is_read)
            return error_wrap(e, "%s:%u", f->name, number);
    }
    probe_file_link(f);
    const bool has_term = block_find(&f->node, WORD_term) || block_find(&f->node, WORD_highest_term);
    const bool needs_no_node = (f->states || f->settings || f->known_breaks) && !f->node_name && !f->places;
    const bool finds_node = f->places || !f->node_type;
    const bool has_id = block_find(&f->node, WORD_id) || (f->is_guessed && probe_file_samples_at_calls(f));
    return needs_no_node || (has_id && has_term && finds_node) ||
           error_set(e, DRD_EXIT_USAGE, "%s: a probe file needs a `node` with `id` and `term`, and a place", f->name);
}

struct probe_file *probe_file_parse(const char *name, const char *text, struct drd_error *e)
{
    struct probe_file *f = xcalloc(1, sizeof *f);
    char *copy = xstrdup(text);
    f->name = xstrdup(name);
    f->text = xstrdup(text);
    f->digest = XXH3_64bits(text, strlen(text));
    const bool is_read = state_sections_take(name, copy, &f->state, &f->states, e) && lines_parse(f, copy, e);
    free(copy);
    if (is_read)
        return f;
    probe_file_free(f);
    return NULL;
}

bool block_is_plain_step(const struct probe_block *b)
{
    const struct statement *s = b->statements == 1 ? block_find(b, WORD_step) : NULL;
    return s && !s->condition && !s->list && !b->is_after && !b->caller;
}

bool probe_file_has(const struct probe_file *f, enum probe_word word)
{
    for (size_t i = 0; i < f->places; i++) {
        if (block_find(&f->place[i], word))
            return true;
    }
    return false;
}

bool probe_file_checks_messages(const struct probe_file *f)
{
    return !(f->dialect >> PROBED_FLAG_unchecked_messages & 1);
}

bool probe_file_samples_at_calls(const struct probe_file *f)
{
    static const enum probe_word of_state[] = {WORD_sample, WORD_vote,     WORD_grants, WORD_append,
                                               WORD_holds,  WORD_truncate, WORD_send,   WORD_receive};
    for (size_t i = 0; i < f->places; i++) {
        if (!f->place[i].statements) /* `at unlock`, `after change` */
            return false;
    }
    for (size_t i = 0; i < COUNT(of_state); i++) {
        if (probe_file_has(f, of_state[i]))
            return false;
    }
    return f->node_name != NULL;
}

/* A package of Rust is a path, and a file for C or C++ mostly samples at calls. */
bool probe_file_is_for_go(const struct probe_file *f)
{
    return f->node_type && f->packages && !strstr(f->package[0], "::") && !probe_file_samples_at_calls(f);
}

static void block_fini(struct probe_block *b)
{
    for (size_t i = 0; i < b->statements; i++) {
        struct statement *s = &b->statement[i];
        for (size_t k = 0; k < PARTS; k++)
            expr_free(s->value[k]);
        expr_free(s->list);
        expr_free(s->condition);
    }
    for (size_t i = 0; i < b->forms; i++)
        free(b->form[i]);
    free(b->form);
    free(b->caller);
    free(b->statement);
}

void probe_file_free(struct probe_file *f)
{
    if (!f || f->is_shipped)
        return;
    state_sections_free(f->state, f->states);
    probe_names_free(f);
    block_fini(&f->node);
    for (size_t i = 0; i < f->places; i++)
        block_fini(&f->place[i]);
    for (size_t i = 0; i < f->packages; i++)
        free(f->package[i]);
    for (struct fault_line *l = f->fault; l < f->fault + f->faults; l++) {
        for (size_t i = 0; i < l->forms; i++)
            free(l->form[i]);
        free(l->form);
        free(l->id);
    }
    for (size_t i = 0; i < f->settings; i++)
        free(f->setting[i].field);
    for (size_t i = 0; i < f->known_breaks; i++)
        free(f->known_break[i]);
    free(f->known_break);
    free(f->setting);
    free(f->lowers);
    free(f->fault);
    free(f->package);
    free(f->place);
    free(f->versions);
    free(f->note);
    free(f->legend);
    free(f->node_name);
    free(f->node_type);
    free(f->name);
    free(f->text);
    free(f);
}
