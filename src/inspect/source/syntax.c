#include "source/syntax.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "source/exits.h"
#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"

#define CONTEXT_LINES 3
#define GUARD_REACH 6 /* lines above a place in which the head of its block is looked for */
#define EXIT_REACH 30 /* the same for a guard that leaves early; its body is in between */
#define WINDOW (EXIT_REACH + 2 + CONTEXT_LINES)
#define TAB_WIDTH 2 /* The terminal is narrow. */
#define INDENT_MOST 4u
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

bool syntax_is_iteration(const char *line)
{
    return expr_word(&line, "for") && (strpbrk(line, ";:") || strstr(line, "range ") || strstr(line, " in "));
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
    /* An index has operands of its own, so each token is tried. */
    for (const char *at = line; *at && count < LINE_OPERANDS; at += syntax_token_at(SYNTAX_COMMON, at).length) {
        const size_t name = expr_name_length(at);
        const size_t length = name && !is_no_variable(line, at) ? operand_length(at) : 0;
        if (length) {
            operand_make(line, at, length, &out[count]);
            count += *out[count].text != '\0';
        }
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

/* ---- the variable that two lines share ---- */

/* Leaves the container of "len(s.log)", "s.log.len()" and "s.log[i]". */
static void operand_to_container(struct line_operand *operand)
{
    char *text = operand->text;
    if (text_ends(text, "()"))
        text[strlen(text) - 2] = '\0';
    else if (!text_ends(text, "]") && !text_ends(text, ")"))
        return;
    while (syntax_operand_shorten(operand) && text_ends(text, "]")) {
    }
}

static const char *last_name(const char *operand)
{
    const char *name = operand + strlen(operand);
    while (name > operand && !strchr(".>", name[-1]))
        name--;
    return name;
}

/* The next place after `from` at which the line has the whole operand; NULL if there is none. */
static const char *operand_next(const char *line, const char *from, const char *operand)
{
    for (const char *at = strstr(from, operand); at; at = strstr(at + 1, operand)) {
        const bool begins = at == line || !(text_is_in_word(at[-1]) || at[-1] == '.');
        if (begins && !text_is_in_word(at[strlen(operand)]))
            return at;
    }
    return NULL;
}

/* A call of these packages of Go changes its argument, but looks like the call of a method. */
static bool is_package(const char *operand)
{
    static const char *const words[] = {"atomic", "heap", "maps", "slices", "sort", NULL};
    return begins_with_word(operand, words);
}

static bool is_declared(const char *line, const char *operand)
{
    const char *at = operand_next(line, line, operand);
    const bool is_plain = last_name(operand) == operand;
    return at && is_plain && is_assigned(at) && (strstr(at, ":=") || expr_word(&line, "let"));
}

/* Whether the line assigns to the operand, uses it as a channel, takes its address, or calls a method of it. */
static bool may_be_changed(const char *line, const char *operand)
{
    static const char *const before[] = {"&",       "&mut ",  "<-",    "++",     "--", "close(",
                                         "delete(", "clear(", "copy(", "range ", NULL};
    static const char *const after[] = {"= ", "+=", "-=", "*=", "|=", "&=", "^=", "++", "--", "<-", NULL};
    for (const char *at = operand_next(line, line, operand); at; at = operand_next(line, at + 1, operand)) {
        const char *rest = at + strlen(operand);
        while (*rest == '[' && selector_length(rest))
            rest += selector_length(rest);
        const bool has_method = selector_length(rest) && rest[selector_length(rest)] == '(';
        if (has_method || text_starts_any(rest + strspn(rest, " "), after))
            return true;
        for (const char *const *sign = before; *sign && !selector_length(rest); sign++)
            if ((size_t)(at - line) >= strlen(*sign) && text_starts(at - strlen(*sign), *sign))
                return true;
    }
    return false;
}

/* The receiver may have another name in each function, so a field is compared by its own name. */
static bool has_namesake(const char *line, const char *operand)
{
    struct line_operand all[LINE_OPERANDS];
    const size_t count = syntax_operands(line, all);
    for (size_t i = 0; i < count; i++) {
        operand_to_container(&all[i]);
        if (!strcmp(last_name(all[i].text), last_name(operand)) && !is_declared(line, all[i].text))
            return true;
    }
    return false;
}

bool syntax_shared_variable(const struct line_pair *pair, struct line_operand *out)
{
    const char *writer = pair->writer;
    struct line_operand all[LINE_OPERANDS];
    const size_t count = syntax_operands(writer, all);
    int best = 0;
    bool is_unique = false;
    for (struct line_operand *operand = all; operand < all + count; operand++) {
        operand_to_container(operand);
        if (is_package(operand->text) || is_declared(writer, operand->text) || !may_be_changed(writer, operand->text))
            continue;

        /* A plain name may be a local variable, so it counts only if both lines have it. */
        const bool is_field = last_name(operand->text) != operand->text;
        const int rank = has_namesake(pair->other, operand->text) ? 2 + is_field : is_field && pair->is_direct;
        if (rank && rank == best && strcmp(operand->text, out->text) != 0)
            is_unique = false;
        if (rank > best) {
            best = rank;
            is_unique = true;
            *out = *operand;
        }
    }
    return is_unique;
}

/* ---- the lines around a place ---- */

struct window_line {
    unsigned number; /* 0: outside the file */
    unsigned indent;
    char text[EXCERPT_TEXT]; /* its code */
    const char *shown;       /* in the file, with its comment */
    const char *exit;        /* the word with which the body of this condition leaves; may be NULL */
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
    return l->text[strspn(l->text, "{}()[];,")] && *l->text != '#';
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
        if (*l->text && *l->text != '#')
            return is_statement(l) && l->indent == line->indent && *l->text != '}' ? l : NULL;
    }
    return NULL;
}

static bool goes_on(const struct window_line *l)
{
    const size_t length = strlen(l->text);
    return length && strchr("(,&|", l->text[length - 1]);
}

/* Chooses the nearest guards that would have skipped the line. Returns the room that is left. */
static size_t exits_choose(struct window_line *window, const struct replay_frame *place, const char *text, size_t room)
{
    struct exit_guard guard[CONTEXT_LINES];
    const size_t count = exit_guards_find(text, place, window->number, guard, CONTEXT_LINES);
    for (const struct exit_guard *g = guard; g < guard + count && room; g++) {
        for (struct window_line *l = window; l < window + EXIT_REACH; l++) {
            if (l->number < g->first || l->number > g->last)
                continue;
            room -= room > 0;
            l->is_chosen = true;
            l->exit = l->number == g->last ? g->word : NULL;
        }
    }
    return room;
}

/* A check says little without the condition that led to it, and without the statement that made the checked value. A
 * select is defined by its cases, and a delay is between two statements. */
static void context_choose(const struct excerpt *x, const char *text, struct window_line *window)
{
    const enum excerpt_role role = x->role;
    struct window_line *line = &window[EXIT_REACH];
    const bool is_main = role == EXCERPT_FAILURE || role == EXCERPT_CAUSE;
    struct window_line *guard = guard_find(line - GUARD_REACH, line);
    size_t room = is_main ? CONTEXT_LINES : CONTEXT_LINES - 1;
    if (guard && (is_main || (role == EXCERPT_WAITER && guard + 1 == line))) {
        guard->is_chosen = true;
        room--;
    }
    if (guard && role == EXCERPT_CAUSE && goes_on(guard)) { /* The bug may be in any part of the condition. */
        struct window_line *l = guard;
        for (size_t lines = 2; l + 1 < line && lines < EXCERPT_LINES && goes_on(l); lines++, room -= room > 0)
            (++l)->is_chosen = true;
        exits_choose(window, &x->place, text, room);
        return;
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

    if (role == EXCERPT_DELAY &&
        !strcmp(line->text, "}")) { /* Java has code there, but the brace alone says nothing. */
        line[-1].is_chosen = true;
        line[1].is_chosen = true;
        return;
    }

    if (role == EXCERPT_CAUSE)
        room = exits_choose(window, &x->place, text, room);
    struct window_line *previous =
        previous_find(line - GUARD_REACH, is_main && guard && guard + 1 == line ? guard : line);
    if (previous && room && (is_main || role == EXCERPT_DELAY))
        previous->is_chosen = true;
}

/* Only lines with code enter the window, so that comments do not push a condition out of it. */
static void window_fill(struct window_line window[WINDOW], const struct replay_frame *place, const char *text)
{
    char *code = syntax_blank_comments(syntax_language_of(place->file), xstrdup(text));
    size_t below = EXIT_REACH + 1;
    size_t at = 0;
    for (unsigned number = 1; code[at] && below < WINDOW; number++) {
        struct window_line l = {.shown = text + at};
        window_line_read(code + at, number, &l);
        if (number == place->line) {
            window[EXIT_REACH] = l;
        } else if (*l.text && number > place->line) {
            window[below++] = l;
        } else if (*l.text) {
            memmove(window, window + 1, (EXIT_REACH - 1) * sizeof *window);
            window[EXIT_REACH - 1] = l;
        }
        at += strcspn(code + at, "\n");
        at += code[at] != '\0';
    }
    free(code);
}

/* The screen is narrow, so each level of the chosen lines gets at most INDENT_MOST blanks. */
static unsigned blanks_count(const struct window_line *window, const struct window_line *line)
{
    const struct window_line *outer = NULL;
    for (const struct window_line *l = window; l < window + WINDOW; l++) {
        if (l->is_chosen && l->indent < line->indent && (!outer || l->indent > outer->indent))
            outer = l;
    }
    return outer ? blanks_count(window, outer) + MIN(line->indent - outer->indent, INDENT_MOST) : 0;
}

/* The body of a guard is cut down to the word that leaves. */
static void line_write(const struct window_line *l, unsigned blanks, struct excerpt_line *out)
{
    struct window_line shown = {0};
    window_line_read(l->shown, l->number, &shown);
    *out = (struct excerpt_line){.number = l->number};
    char *text = l->exit ? xasprintf("%s ... %s%s", l->text, l->exit, text_ends(l->text, "{") ? " }" : "") : NULL;
    const size_t used = MIN(blanks, 2 * INDENT_MOST);
    memset(out->text, ' ', used);
    text_copy(text ?: shown.text, out->text + used, sizeof out->text - used);
    free(text);
}

void syntax_lines_choose(struct excerpt *x, const char *text)
{
    struct window_line window[WINDOW] = {0};
    struct window_line *line = &window[EXIT_REACH];
    window_fill(window, &x->place, text);
    x->lines = 0;
    if (!*line->text)
        return;

    line->is_chosen = true;
    context_choose(x, text, window);
    size_t chosen = 0;
    for (struct window_line *l = window + WINDOW; l-- > window;) { /* A long condition of a guard may not fit. */
        l->is_chosen &= *l->text && chosen < EXCERPT_LINES;
        chosen += l->is_chosen;
    }
    for (const struct window_line *l = window; l < window + WINDOW; l++) {
        if (l->is_chosen)
            line_write(l, blanks_count(window, l), &x->line[x->lines++]);
    }
}

bool syntax_is_c_file(const char *path)
{
    return syntax_language_of(path) == SYNTAX_C;
}
