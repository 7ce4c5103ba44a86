/* Compares the nodes' files without knowing their format, as ls and diff would. A difference is a note. */
#include "autopsy/tree.h"

#include <ctype.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define NAMES_SHOWN 4
#define CONTENTS_SHOWN 5
#define LINE_SHOWN 100
#define NUMBER_DIGITS 6 /* a shorter number is in a file's name by chance */

enum oddity { EMPTY, TEMPORARY, LACKING, ALONE, ODDITIES };

struct names {
    const char *text;
    size_t count;
};

struct comparison {
    struct autopsy *autopsy;
    const struct tree *tree;
    struct names odd[AUTOPSY_NODES_MAX][ODDITIES];
    size_t contents;
};

static void name_add(struct autopsy *a, struct names *list, const char *name)
{
    if (list->count++ < NAMES_SHOWN)
        list->text = list->text ? say(a, "%s, %s", list->text, name) : name;
}

static const char *say_names(struct autopsy *a, const struct names *list)
{
    return list->count > NAMES_SHOWN ? say(a, "%s and %zu more", list->text, list->count - NAMES_SHOWN) : list->text;
}

/* ---- contents ---- */

/* A .env file is made for secrets, and NATS calls a private key a seed. Elsewhere, a seed is worth showing. */
bool autopsy_may_be_secret(const char *text)
{
    return secret_is_setting(text, strlen(text)) || strcasestr(text, ".env") || strcasestr(text, "seed");
}

static const char *say_line(struct autopsy *a, const char *line)
{
    const size_t length = strcspn(line, "\r\n");
    if (!*line)
        return "nothing";
    return say(a, "\"%.*s%s\"", (int)(length < LINE_SHOWN ? length : LINE_SHOWN), line,
               length > LINE_SHOWN ? "..." : "");
}

/* The offset of the first line that differs. */
static size_t line_difference(const char *x, const char *y)
{
    size_t line = 0;
    for (size_t i = 0; x[i] && x[i] == y[i]; i++)
        line = x[i] == '\n' ? i + 1 : line;
    return line;
}

static uint64_t holders_of(char *const text[], uint64_t nodes, size_t node)
{
    uint64_t same = 0;
    EACH_NODE (i, nodes)
        same |= text_is(text[i], text[node]) ? NODE(i) : 0;
    return same;
}

static void content_report(struct comparison *c, const struct tree_file *f, char *const text[], uint64_t odd,
                           uint64_t usual)
{
    struct autopsy *a = c->autopsy;
    const char *other = text[__builtin_ctzll(usual)];
    const size_t line = line_difference(text[f->node], other);
    const char *own_line = say_line(a, text[f->node] + line);
    const char *other_line = say_line(a, other + line);
    const struct finding finding = {FINDING_FILES, f->node, usual, .file = f->name, .offset = line};
    if (autopsy_may_be_secret(f->name) || autopsy_may_be_secret(text[f->node]) || autopsy_may_be_secret(other))
        finding_add(a, finding, "%s on %s differs from %s. It may hold a secret, so DRD does not print it.", f->name,
                    say_nodes(a, odd), say_nodes(a, usual));
    else
        finding_add(a, finding, "%s has %s on %s, but %s on %s.", f->name, own_line, say_nodes(a, odd), other_line,
                    say_nodes(a, usual));
}

/* A file that differs on all nodes holds something like an id. With two nodes, only its name can show that. */
static void contents_compare(struct comparison *c, const struct tree_file *first, const struct tree_file *end)
{
    static const char *const identities[] = {"id", "lock", "name", "meta", NULL};
    char *text[AUTOPSY_NODES_MAX] = {0};
    uint64_t nodes = 0, usual = 0;
    for (const struct tree_file *f = first; f < end; f++)
        nodes |= (text[f->node] = tree_text(c->autopsy, f)) ? NODE(f->node) : 0;
    EACH_NODE (i, nodes) {
        const uint64_t same = holders_of(text, nodes, i);
        usual = __builtin_popcountll(same) > __builtin_popcountll(usual) ? same : usual;
    }

    const bool is_pair = __builtin_popcountll(c->tree->nodes) == 2;
    const bool has_usual =
        is_pair ? !text_mentions_any(text_base_name(first->name), identities) : __builtin_popcountll(usual) > 1;
    uint64_t left = has_usual ? nodes & ~usual : 0;
    for (const struct tree_file *f = first; f < end; f++) {
        if (!(left & NODE(f->node)) || c->contents++ >= CONTENTS_SHOWN)
            continue;
        const uint64_t odd = holders_of(text, nodes, f->node);
        content_report(c, f, text, odd, usual);
        left &= ~odd;
    }
    EACH_NODE (i, nodes)
        free(text[i]);
}

/* ---- names and sizes ---- */

static bool is_temporary(const char *name)
{
    static const char *const ends[] = {".temp", ".new", ".part", ".partial", ".broken", "~", NULL};
    return text_ends_any(name, ends) || strstr(name, ".tmp") || text_starts(text_base_name(name), "tmp");
}

/* The name that a file would have on another node. */
static const char *say_renamed(struct comparison *c, const struct tree_file *f, size_t node)
{
    const char *own = c->tree->own[f->node];
    const char *other = c->tree->own[node];
    if (!other || !text_starts(f->name, own) || isalnum((unsigned char)f->name[strlen(own)]))
        return f->name;
    return say(c->autopsy, "%s%s", other, f->name + strlen(own));
}

static void family_compare(struct comparison *c, const struct tree_file *first, const struct tree_file *end)
{
    struct autopsy *a = c->autopsy;
    const uint64_t all = c->tree->nodes;
    uint64_t holders = 0, empty = 0;
    bool is_decoded = false;
    for (const struct tree_file *f = first; f < end; f++) {
        holders |= NODE(f->node);
        empty |= f->size ? 0 : NODE(f->node);
        is_decoded |= f->is_decoded;
    }
    if (is_decoded)
        return;

    const bool is_leftover = is_temporary(first->name) && (holders != all || __builtin_popcountll(all) == 1);
    for (const struct tree_file *f = first; f < end; f++) {
        if (is_leftover)
            name_add(a, &c->odd[f->node][TEMPORARY], f->name);
        else if (!f->size && empty != holders && 2 * __builtin_popcountll(empty) <= __builtin_popcountll(holders))
            name_add(a, &c->odd[f->node][EMPTY], f->name);
    }
    if (is_leftover)
        return;

    const uint64_t lacking = all & ~holders;
    if (__builtin_popcountll(lacking) == 1 && lacking & c->tree->whole)
        name_add(a, &c->odd[__builtin_ctzll(lacking)][LACKING],
                 say_renamed(c, first, (size_t)__builtin_ctzll(lacking)));
    else if (__builtin_popcountll(holders) == 1 && lacking && !(lacking & ~c->tree->whole))
        name_add(a, &c->odd[first->node][ALONE], first->name);
    if (end - first == __builtin_popcountll(holders))
        contents_compare(c, first, end);
}

static void oddities_report(struct comparison *c, size_t node)
{
    static const char *const words[ODDITIES] = {[EMPTY] = "has empty files, unlike its peers",
                                                [TEMPORARY] = "has temporary files",
                                                [LACKING] = "lacks files that all other nodes have",
                                                [ALONE] = "has files that no other node has"};
    struct autopsy *a = c->autopsy;
    for (size_t i = 0; i < ODDITIES; i++) {
        if (c->odd[node][i].count)
            finding_add(a, (struct finding){.kind = FINDING_FILES, .node = node}, "%s %s: %s.", a->disk[node].name,
                        words[i], say_names(a, &c->odd[node][i]));
    }
}

/* ---- the files that a fatal error names ---- */

static bool has_word(const char *text, const char *word, bool needs_slash)
{
    for (const char *p = text; (p = strcasestr(p, word)); p++) {
        const char *after = p + strlen(word);
        const bool begins = needs_slash ? p > text && p[-1] == '/' : p == text || !isalnum((unsigned char)p[-1]);
        const bool goes_on = *after == '/' || isalnum((unsigned char)after[*after == '.']);
        if (begins && !goes_on)
            return true;
    }
    return false;
}

/* "current Epoch" for "currentEpoch". To be freed. */
static char *words_of(const char *name)
{
    char *words = xcalloc(2, strlen(name) + 1);
    for (char *out = words; *name; name++) {
        *out++ = (char)(*name == '_' ? ' ' : *name);
        if (islower((unsigned char)*name) && isupper((unsigned char)name[1]))
            *out++ = ' ';
    }
    return words;
}

/* A message may print in decimal what a file's name has in hexadecimal. Returns that number, or 0. */
static uint64_t number_named(const char *message, const char *name)
{
    while (*name) {
        char *end, decimal[TEXT_MAX];
        const uint64_t number = isxdigit((unsigned char)*name) ? strtoull(name, &end, 16) : 0;
        snprintf(decimal, sizeof decimal, "%" PRIu64, number);
        if (strlen(decimal) >= NUMBER_DIGITS && !isalnum((unsigned char)*end) && has_word(message, decimal, false))
            return number;
        name += strcspn(name, ".-_");
        name += *name != '\0';
    }
    return 0;
}

static void named_report(struct autopsy *a, const struct tree *t, size_t node)
{
    const char *message = a->disk[node].exit.errors;
    struct names named = {0};
    for (const struct tree_file *f = t->file; f < t->file + t->files; f++) {
        const char *name = text_base_name(f->name);
        if (f->node != node)
            continue;
        char size[TEXT_MAX];
        char *words = words_of(name);
        const bool is_plain_word = !strpbrk(words, " .-");
        const uint64_t number = number_named(message, name);
        if (number || has_word(message, name, is_plain_word) || (!is_plain_word && has_word(message, words, false)))
            name_add(a, &named,
                     say(a, "%s (%s%s)", f->name, f->size ? text_size(f->size, size, sizeof size) : "empty",
                         number ? say(a, "; %" PRIu64 " is 0x%" PRIx64, number, number) : ""));
        free(words);
    }
    if (named.count)
        finding_add(a, (struct finding){.kind = FINDING_FILES, .node = node},
                    "The fatal error of %s matches the name of %s.", a->disk[node].name, say_names(a, &named));
}

void check_tree(struct autopsy *a, const struct tree *t)
{
    struct comparison *c = xcalloc(1, sizeof *c);
    c->autopsy = a;
    c->tree = t;
    EACH_NODE (i, t->nodes) {
        if (a->disk[i].exit.message)
            named_report(a, t, i);
    }
    for (const struct tree_file *first = t->file, *end; first < t->file + t->files; first = end)
        family_compare(c, first, end = tree_family_end(t, first));
    if (c->contents > CONTENTS_SHOWN)
        finding_add(a, (struct finding){.kind = FINDING_FILES}, "%zu more text files differ.",
                    c->contents - CONTENTS_SHOWN);
    EACH_NODE (i, t->nodes)
        oddities_report(c, i);
    free(c);
}
