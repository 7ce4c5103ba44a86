#include "source/syntax.h"

#include <ctype.h>

#include "probe/expr.h"
#include "util/text.h"

#define GUARD_REACH 6 /* lines above a place in which the head of its block is looked for */
#define WINDOW (GUARD_REACH + 1 + EXCERPT_LINES)
#define TAB_WIDTH 2     /* The terminal is narrow. */
#define TEXT_RESERVE 12 /* bytes for the last character, "..." and indentation */

static bool begins_with_word(const char *text, const char *const *word)
{
    while (*word && !expr_word(&text, *word))
        word++;
    return *word != NULL;
}

bool syntax_is_condition(const char *line)
{
    expr_word(&line, "}");
    expr_word(&line, "else");
    return expr_word(&line, "if");
}

bool syntax_is_loop(const char *line)
{
    static const char *const words[] = {"for", "while", "loop", "do", NULL};
    expr_word(&line, "}");
    return begins_with_word(line, words);
}

/* ---- operands ---- */

static bool is_keyword(const char *text)
{
    static const char *const words[] = {
        "if",    "else", "for", "while", "return", "case", "switch", "select",  "go",       "defer", "range", "func",
        "var",   "let",  "mut", "match", "nil",    "NULL", "true",   "false",   "int",      "void",  "const", "struct",
        "break", "as",   "in",  "_",     "sizeof", "chan", "map",    "default", "continue", NULL};
    return begins_with_word(text, words);
}

/* The end of the literal that begins here. A lifetime of Rust has no closing quote. */
static const char *literal_end(const char *at)
{
    const char quote = *at;
    if (quote == '\'' && at[1] && at[1] != '\\' && at[2] != '\'')
        return at + 1;
    for (at++; *at && *at != quote; at++)
        at += *at == '\\' && quote != '`' && at[1];
    return at + (*at != '\0');
}

/* The length of ".name", "->name" or of an index without calls and ranges; 0 if none of them begins here. */
static size_t selector_length(const char *at)
{
    if (*at == '[') {
        const size_t inner = strcspn(at + 1, "[]():,");
        return inner && at[1 + inner] == ']' ? inner + 2 : 0;
    }
    size_t sign = *at == '.';
    if (at[0] == '-' && at[1] == '>')
        sign = 2;
    const size_t name = sign ? expr_name_length(at + sign) : 0;
    return name ? sign + name : 0;
}

/* The length of the operand that begins here, without a method that it calls; 0 for the name of a function or type. */
static size_t operand_length(const char *at)
{
    size_t length = expr_name_length(at);
    size_t receiver = 0;
    for (size_t more; (more = selector_length(at + length)); length += more)
        receiver = length;

    const char *rest = at + length;
    if (!strncmp(at + receiver, ".len()", 6) || !strncmp(at + receiver, ".size()", 7))
        return length + 2;
    const bool is_macro = rest[0] == '!' && rest[1] != '=';
    if (*rest == '(' || is_macro || !strncmp(rest, "::", 2))
        return receiver;
    return length;
}

static char sign_before(const char *line, const char *at)
{
    while (at > line && at[-1] == ' ')
        at--;
    return at > line ? at[-1] : '\0';
}

/* A field after a call, the last part of a path, or a key in a literal of a struct. */
static bool is_no_variable(const char *line, const char *at)
{
    const char before = sign_before(line, at);
    const char *after = at + expr_name_length(at);
    const bool is_selected =
        at > line && (at[-1] == '.' || (at - line > 1 && strchr("-:", at[-2]) && strchr(">:", at[-1])));
    const bool is_key = after[0] == ':' && after[1] == ' ' && strchr("{,", before);
    return is_selected || is_key || is_keyword(at);
}

/* Whether the names from here on are all that is left of an equals sign, as in "a, b = f()". */
static bool is_assigned(const char *at)
{
    do
        at += expr_name_length(at);
    while (expr_word(&at, ","));
    at += strspn(at, " ");
    return !strncmp(at, ":=", 2) || (at[0] == '=' && at[1] != '=' && at[1] != '>');
}

static void operand_make(const char *line, const char *at, size_t length, struct line_operand *out)
{
    const bool is_measured = at - line >= 4 && !strncmp(at - 4, "len(", 4) && at[length] == ')' &&
                             (at - line == 4 || !isalnum((unsigned char)at[-5]));
    const bool is_plain = length == expr_name_length(at);
    const bool may_be_filled = at > line && at[-1] == '&' && strchr("(,", sign_before(line, at - 1));
    const int size = snprintf(out->text, sizeof out->text, is_measured ? "len(%.*s)" : "%.*s", (int)length, at);
    out->is_set = is_plain && (is_assigned(at) || may_be_filled);
    if (size >= (int)sizeof out->text)
        *out->text = '\0';
}

size_t syntax_operands(const char *line, struct line_operand out[LINE_OPERANDS])
{
    size_t count = 0;
    for (const char *at = line;
         *at && count < LINE_OPERANDS && strncmp(at, "//", 2) != 0 && strncmp(at, "/*", 2) != 0;) {
        if (strchr("\"'`", *at)) {
            at = literal_end(at);
            continue;
        }
        if (isdigit((unsigned char)*at)) {
            while (isalnum((unsigned char)*at) || *at == '_')
                at++;
            continue;
        }

        const size_t name = expr_name_length(at);
        const size_t length = name && !is_no_variable(line, at) ? operand_length(at) : 0;
        if (length) {
            operand_make(line, at, length, &out[count]);
            count += *out[count].text != '\0';
        }
        at += name ? name : 1; /* An index has operands of its own. */
    }
    return count;
}

bool syntax_operand_shorten(struct line_operand *operand)
{
    char *text = operand->text;
    if (!strncmp(text, "len(", 4)) {
        memmove(text, text + 4, strlen(text + 4) + 1);
        *(strrchr(text, ')') ?: text) = '\0';
        return true;
    }

    char *last = NULL;
    for (char *at = text + expr_name_length(text); selector_length(at); at += selector_length(at))
        last = at;
    if (last)
        *last = '\0';
    return last != NULL;
}

/* ---- the lines around a place ---- */

struct window_line {
    unsigned number; /* 0: outside the file */
    unsigned indent;
    char text[EXCERPT_TEXT];
    bool is_chosen;
};

/* Cuts between characters, and replaces what is not UTF-8. */
static void window_line_read(const char *at, unsigned number, struct window_line *out)
{
    size_t used = 0;
    out->number = number;
    for (; *at == ' ' || *at == '\t'; at++)
        out->indent += *at == '\t' ? TAB_WIDTH : 1;

    const char *end = at + strcspn(at, "\n");
    while (end > at && isspace((unsigned char)end[-1]))
        end--;
    while (at < end && used + TEXT_RESERVE < sizeof out->text) {
        const size_t width = text_utf8((const unsigned char *)at, (size_t)(end - at));
        if (width && *at != '\t')
            memcpy(out->text + used, at, width);
        else
            out->text[used] = width ? ' ' : '?';
        used += width ? width : 1;
        at += width ? width : 1;
    }
    text_copy(at < end ? "..." : "", out->text + used, sizeof out->text - used);
}

static bool is_statement(const struct window_line *l)
{
    const bool is_comment = !strncmp(l->text, "//", 2) || !strncmp(l->text, "/*", 2) || *l->text == '#';
    return l->text[strspn(l->text, "{}()[];,")] && !is_comment;
}

/* The head of the branch or loop that contains a line; NULL if it is not near. */
static struct window_line *guard_find(struct window_line *first, struct window_line *line)
{
    static const char *const words[] = {"case", "default", "else", "elif", "}", NULL};
    for (struct window_line *l = line; l-- > first;) {
        if (!is_statement(l) || l->indent >= line->indent)
            continue;
        const bool is_guard =
            syntax_is_condition(l->text) || syntax_is_loop(l->text) || begins_with_word(l->text, words);
        return is_guard ? l : NULL;
    }
    return NULL;
}

/* The statement before a line in its block; NULL if there is none, or if it is a block itself. */
static struct window_line *previous_find(struct window_line *first, struct window_line *line)
{
    for (struct window_line *l = line; l-- > first;) {
        if (*l->text && *l->text != '/' && *l->text != '#')
            return is_statement(l) && l->indent == line->indent && *l->text != '}' ? l : NULL;
    }
    return NULL;
}

static bool goes_on(const struct window_line *l)
{
    const size_t length = strlen(l->text);
    return length && strchr("(,&|", l->text[length - 1]);
}

/* A check says little without the condition that led to it, and without the statement that made the checked value. A
 * select is defined by its cases. */
static void context_choose(enum excerpt_role role, struct window_line *window, struct window_line *line)
{
    const bool is_main = role == EXCERPT_FAILURE || role == EXCERPT_CAUSE;
    struct window_line *guard = guard_find(window, line);
    size_t room = is_main ? EXCERPT_LINES - 1 : 2;
    if (guard && (is_main || (role == EXCERPT_WAITER && guard + 1 == line))) {
        guard->is_chosen = true;
        room--;
    }

    for (struct window_line *l = line; l + 1 < window + WINDOW && room && goes_on(l); l++, room--)
        l[1].is_chosen = true;
    const bool is_select = !strncmp(line->text, "select {", 8);
    for (struct window_line *l = line + 1; is_select && l < window + WINDOW && room; l++) {
        if (l->indent == line->indent && !is_statement(l) && *l->text)
            break;
        l->is_chosen = l->indent == line->indent && is_statement(l);
        room -= l->is_chosen;
    }

    struct window_line *previous = previous_find(window, guard && guard + 1 == line ? guard : line);
    if (previous && room && is_main)
        previous->is_chosen = true;
}

void syntax_lines_choose(struct excerpt *x, const char *text)
{
    struct window_line window[WINDOW] = {0};
    struct window_line *line = &window[GUARD_REACH];
    for (uint64_t number = 1; *text && number + GUARD_REACH < (uint64_t)x->place.line + WINDOW; number++) {
        if (number + GUARD_REACH >= x->place.line)
            window_line_read(text, (unsigned)number, &window[number + GUARD_REACH - x->place.line]);
        text += strcspn(text, "\n");
        text += *text != '\0';
    }
    x->lines = 0;
    if (!*line->text)
        return;

    unsigned indent = line->indent;
    line->is_chosen = true;
    context_choose(x->role, window, line);
    for (const struct window_line *l = window; l < window + WINDOW; l++)
        if (l->is_chosen && *l->text && l->indent < indent)
            indent = l->indent;
    for (const struct window_line *l = window; l < window + WINDOW; l++) {
        if (!l->is_chosen || !*l->text)
            continue;
        struct excerpt_line *out = &x->line[x->lines++];
        const unsigned blanks = l->indent - indent < 4 ? l->indent - indent : 4;
        *out = (struct excerpt_line){.number = l->number};
        memset(out->text, ' ', blanks);
        text_copy(l->text, out->text + blanks, sizeof out->text - blanks);
    }
}
