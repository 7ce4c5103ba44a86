/* Makes the tree of an expression from its text. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "values/expr_tree.h"

#define NODES_MOST 256 /* of one expression, which bounds the recursion too */

/* Longer spellings stand before their beginnings. */
static const struct binary {
    const char *text;
    enum op op;
    int rank;
} binaries[] = {
    {"||", OP_OR, 2},       {"or", OP_OR, 2},      {"&&", OP_AND, 3},      {"and", OP_AND, 3},  {"|", OP_EITHER, 1},
    {"==", OP_EQUAL, 4},    {"!=", OP_UNEQUAL, 4}, {"<<", OP_LEFT, 6},     {">>", OP_RIGHT, 6}, {"<=", OP_AT_MOST, 4},
    {">=", OP_AT_LEAST, 4}, {"<", OP_LESS, 4},     {">", OP_MORE, 4},      {"+", OP_ADD, 5},    {"-", OP_SUBTRACT, 5},
    {"*", OP_MULTIPLY, 6},  {"/", OP_DIVIDE, 6},   {"%", OP_REMAINDER, 6}, {"&", OP_MASK, 6},
};

/* After an error the parser returns NULL for every further part. */
struct parser {
    const char *at;
    const char *expected; /* NULL: no error */
    const char *error_at;
    unsigned nodes;
};

static const char no_call[] =
    "an expression cannot call the program; its functions are as, join, len, min, max, type and locked";

static struct expr *parse_whole(struct parser *p);

size_t expr_name_length(const char *text)
{
    size_t n = 0;
    while (isalpha((unsigned char)text[n]) || text[n] == '_' || (n && isdigit((unsigned char)text[n])))
        n++;
    return n;
}

bool expr_word(const char **text, const char *word)
{
    const char *at = *text;
    while (*at == ' ' || *at == '\t')
        at++;
    if (*at != *word) /* Each operand is tried against every operator. */
        return false;

    const size_t length = strlen(word);
    if (strncmp(at, word, length) != 0 || (expr_name_length(word) && expr_name_length(at) != length))
        return false;
    *text = at + length + strspn(at + length, " \t");
    return true;
}

char *expr_name_take(const char **text)
{
    char *name = xstrndup(*text, expr_name_length(*text));
    expr_word(text, name);
    return name;
}

static bool accept(struct parser *p, const char *word)
{
    return !p->expected && expr_word(&p->at, word);
}

static struct expr *fail(struct parser *p, const char *expected)
{
    if (!p->expected) {
        p->expected = expected;
        p->error_at = p->at;
    }
    return NULL;
}

static void expect(struct parser *p, const char *word)
{
    if (!accept(p, word))
        fail(p, word);
}

static struct expr *node(struct parser *p, enum op op, struct expr *first)
{
    struct expr *x = xcalloc(1, sizeof *x);
    x->op = op;
    x->operand[0] = first;
    if (++p->nodes > NODES_MOST)
        fail(p, "a shorter expression");
    return x;
}

static struct expr *parse_string(struct parser *p)
{
    struct expr *x = node(p, OP_STRING, NULL);
    x->text = xcalloc(strlen(p->at), 1);
    for (p->at++; *p->at && *p->at != '"'; p->at++) {
        p->at += *p->at == '\\' && p->at[1];
        x->text[x->number++] = *p->at;
    }
    expect(p, "\"");
    return x;
}

static struct expr *parse_call(struct parser *p, char *name)
{
    static const struct binary functions[] = {{"as", OP_AS, 0},        {"join", OP_JOIN, 0}, {"len", OP_LEN, 0},
                                              {"min", OP_MIN, 0},      {"max", OP_MAX, 0},   {"type", OP_TYPE, 0},
                                              {"locked", OP_LOCKED, 0}};
    const struct binary *f = functions, *end = functions + sizeof functions / sizeof *functions;
    while (f < end && strcmp(name, f->text) != 0)
        f++;
    free(name);
    if (f == end)
        return fail(p, no_call);
    struct expr *x = node(p, f->op, NULL);
    x->operand[0] = parse_whole(p);
    if (f->op == OP_MIN || f->op == OP_MAX || f->op == OP_JOIN) {
        expect(p, ",");
        x->operand[1] = parse_whole(p);
    }
    if (f->op == OP_AS) {
        expect(p, ",");
        x->operand[1] = *p->at == '"' ? parse_string(p) : fail(p, "the name of a type in quotes");
    }
    expect(p, ")");
    return x;
}

static struct expr *parse_number(struct parser *p)
{
    const char *point = p->at + strspn(p->at, "0123456789");
    struct expr *x = node(p, *point == '.' && isdigit((unsigned char)point[1]) ? OP_FLOAT : OP_NUMBER, NULL);
    char *end = (char *)p->at + 3;
    errno = 0;
    if (*p->at == '\'')
        x->number = (unsigned char)p->at[1];
    else if (x->op == OP_FLOAT)
        memcpy(&x->number, &(double){strtod(p->at, &end)}, sizeof x->number);
    else
        x->number = strtoull(p->at, &end, p->at[0] == '0' && p->at[1] == 'x' ? 16 : 10);
    if (errno)
        fail(p, "a number of at most 64 bits");
    p->at = end;
    return x;
}

static struct expr *parse_primary(struct parser *p)
{
    p->at += strspn(p->at, " \t");
    if (accept(p, "(")) {
        struct expr *inner = ++p->nodes > NODES_MOST ? fail(p, "a shorter expression") : parse_whole(p);
        expect(p, ")");
        return inner;
    }
    if (*p->at == '"')
        return parse_string(p);
    if (accept(p, "nil") || accept(p, "NULL") || accept(p, "nullptr"))
        return node(p, OP_NIL, NULL);
    const bool is_true = accept(p, "true");
    if (is_true || accept(p, "false")) {
        struct expr *x = node(p, OP_NUMBER, NULL);
        x->number = is_true;
        return x;
    }
    if (isdigit((unsigned char)*p->at) || (p->at[0] == '\'' && p->at[1] && p->at[2] == '\''))
        return parse_number(p);
    const size_t length = expr_name_length(p->at);
    if (!length)
        return fail(p, "a name or a number");
    char *name = xstrndup(p->at, length);
    p->at += length;
    if (accept(p, "("))
        return parse_call(p, name);
    struct expr *x = node(p, OP_NAME, NULL);
    x->text = name;
    return x;
}

static struct expr *parse_field(struct parser *p, struct expr *of)
{
    struct expr *x = node(p, OP_FIELD, of);
    const size_t digits = strspn(p->at, "0123456789");
    const size_t length = digits ? digits : expr_name_length(p->at);
    x->text = xasprintf("%s%.*s", digits ? "__" : "", (int)length, p->at); /* Rust's x.0 */
    if (!length)
        fail(p, "the name of a field");
    p->at += length;
    if (!accept(p, "("))
        return x;
    x->op = OP_LEN;
    if (strcmp(x->text, "len") != 0 && strcmp(x->text, "size") != 0 && strcmp(x->text, "length") != 0)
        fail(p, no_call);
    expect(p, ")");
    return x;
}

static struct expr *parse_unary(struct parser *p)
{
    static const struct binary prefixes[] = {
        {"-", OP_NEGATE, 0}, {"!", OP_NOT, 0}, {"not", OP_NOT, 0}, {"*", OP_DEREF, 0}, {"&", OP_ADDRESS, 0}};
    if (p->expected)
        return NULL;
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (accept(p, prefixes[i].text)) {
            struct expr *x = node(p, prefixes[i].op, NULL);
            x->operand[0] = parse_unary(p);
            return x;
        }
    }
    for (struct expr *x = parse_primary(p);;) {
        if (accept(p, ".") || accept(p, "->")) {
            x = parse_field(p, x);
        } else if (accept(p, "[")) {
            x = node(p, OP_INDEX, x);
            x->operand[1] = *p->at == ':' ? NULL : parse_whole(p);
            x->op = accept(p, ":") ? OP_SLICE : OP_INDEX;
            x->operand[2] = x->op == OP_SLICE && *p->at != ']' ? parse_whole(p) : NULL;
            expect(p, "]");
        } else {
            return x;
        }
    }
}

static struct expr *parse_binary(struct parser *p, int least)
{
    struct expr *x = parse_unary(p);
    for (;;) {
        const struct binary *b = binaries, *end = binaries + sizeof binaries / sizeof *binaries;
        const char *before = p->at;
        while (b < end && !accept(p, b->text))
            b++;
        if (b == end || b->rank < least) {
            p->at = before;
            return x;
        }
        x = node(p, b->op, x);
        x->operand[1] = parse_binary(p, b->rank + 1);
    }
}

static struct expr *parse_whole(struct parser *p)
{
    struct expr *x = parse_binary(p, 1);
    if (!accept(p, "?"))
        return x;
    x = node(p, OP_CHOOSE, x);
    x->operand[1] = parse_whole(p);
    expect(p, ":");
    x->operand[2] = parse_whole(p);
    return x;
}

struct expr *expr_parse(const char **text, struct drd_error *e)
{
    struct parser p = {.at = *text};
    struct expr *x = parse_whole(&p);
    *text = p.at + strspn(p.at, " \t");
    if (!p.expected)
        return x;
    expr_free(x);
    if (p.expected == no_call)
        error_set(e, DRD_EXIT_USAGE, "%s", no_call);
    else if (*p.error_at)
        error_set(e, DRD_EXIT_USAGE, "expected %s before '%.30s'", p.expected, p.error_at);
    else
        error_set(e, DRD_EXIT_USAGE, "expected %s at the end", p.expected);
    return NULL;
}

void expr_free(struct expr *x)
{
    if (!x)
        return;
    for (size_t i = 0; i < 3; i++)
        expr_free(x->operand[i]);
    free(x->text);
    free(x);
}

void expr_names_bind(struct expr *x, expr_symbol_fn symbol_of, void *context)
{
    if (!x)
        return;
    if (x->op == OP_NAME)
        x->symbol = symbol_of(context, x->text);
    for (size_t i = 0; i < 3; i++)
        expr_names_bind(x->operand[i], symbol_of, context);
}
