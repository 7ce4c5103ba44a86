#include "values/expr.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"

#define NODES_MOST 256 /* of one expression, which bounds the recursion too */

enum op {
    OP_NUMBER,
    OP_NIL,
    OP_FLOAT,
    OP_STRING,
    OP_NAME,
    OP_FIELD,
    OP_INDEX,
    OP_SLICE,
    OP_NEGATE,
    OP_NOT,
    OP_DEREF,
    OP_ADDRESS,
    OP_LEN,
    OP_TYPE,
    OP_LOCKED,
    OP_AS,
    OP_JOIN,
    OP_CHOOSE,
    OP_EITHER,
    OP_OR,
    OP_AND,
    OP_EQUAL,
    OP_UNEQUAL,
    OP_AT_MOST,
    OP_AT_LEAST,
    OP_LESS,
    OP_MORE,
    OP_ADD,
    OP_SUBTRACT,
    OP_MULTIPLY,
    OP_DIVIDE,
    OP_REMAINDER,
    OP_MASK,
    OP_LEFT,
    OP_RIGHT,
    OP_MIN,
    OP_MAX,
};

struct expr {
    enum op op;
    uint64_t number;
    char *text;
    struct expr *operand[3];
};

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

/* ---- parsing ---- */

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

/* ---- evaluation ---- */

bool expr_number(const struct expr *x, struct reader *r, const struct expr_scope *scope, uint64_t *number)
{
    struct value v;
    bool is_signed;
    return expr_eval(x, r, scope, &v) && value_followed(r, v, &v) && value_integer(r, v, number, &is_signed);
}

bool expr_truth(const struct expr *x, struct reader *r, const struct expr_scope *scope, bool *holds)
{
    struct value v;
    uint64_t number;
    bool is_signed;
    if (!expr_eval(x, r, scope, &v))
        return false;
    const bool points_to_bool =
        v.type && v.type->kind == TYPE_POINTER && type_ready(v.type->element)->kind == TYPE_BOOL;
    if ((points_to_bool && !value_followed(r, v, &v)) || !value_integer(r, v, &number, &is_signed))
        return false;
    *holds = number != 0;
    return true;
}

/* Compares two texts, two floats, or two integers of any signs. */
static bool compare(struct reader *r, struct value a, struct value b, int *order)
{
    const struct value side[2] = {a, b};
    const char *text[2];
    size_t length[2];
    long double number[2];
    if (value_is_text(a) && value_is_text(b)) {
        if (!value_bytes(r, a, &text[0], &length[0]) || !value_bytes(r, b, &text[1], &length[1]))
            return false;
        *order = memcmp(text[0], text[1], length[0] < length[1] ? length[0] : length[1]);
        *order = *order ? *order : NUMBER_ORDER(length[0], length[1]);
        return true;
    }
    for (int i = 0; i < 2; i++) {
        uint64_t bits;
        bool is_signed;
        double wide = 0;
        float narrow = 0;
        const uint64_t size = side[i].type && side[i].type->kind == TYPE_FLOAT ? side[i].type->size : 0;
        if (size == sizeof wide || size == sizeof narrow) {
            if (!value_copy(r, side[i], 0, size == sizeof wide ? (void *)&wide : &narrow, size))
                return false;
            number[i] = wide + narrow;
        } else if (value_integer(r, side[i], &bits, &is_signed)) {
            number[i] = is_signed ? (long double)(int64_t)bits : (long double)bits;
        } else {
            return false;
        }
    }
    *order = NUMBER_ORDER(number[0], number[1]);
    return true;
}

static bool value_equal(struct reader *r, struct value a, struct value b, bool *is_equal)
{
    int order = 1;
    bool is_compared = compare(r, a, b, &order);
    *is_equal = order == 0;
    return is_compared;
}

static bool eval_comparison(enum op op, struct reader *r, struct value a, struct value b, struct value *out)
{
    int order;
    if (!compare(r, a, b, &order))
        return false;
    const bool holds[] = {order == 0, order != 0, order <= 0, order >= 0, (order < 0), (order > 0)};
    if (op == OP_MIN || op == OP_MAX)
        *out = (order < 0) == (op == OP_MIN) ? a : b;
    else
        *out = value_number(r, &type_bool, holds[op - OP_EQUAL]);
    return true;
}

static bool eval_arithmetic(enum op op, struct reader *r, struct value left, struct value right, struct value *out)
{
    uint64_t a, b, result;
    bool is_signed, is_also_signed;
    if (!value_integer(r, left, &a, &is_signed) || !value_integer(r, right, &b, &is_also_signed))
        return false;
    is_signed = (is_signed && is_also_signed) || op == OP_SUBTRACT;
    const __int128 dividend = is_signed ? (__int128)(int64_t)a : a;
    const __int128 divisor = is_signed ? (__int128)(int64_t)b : b;
    if ((op == OP_DIVIDE || op == OP_REMAINDER) && !b && r->read)
        return reader_fails(r, PROBLEM_DIVISION, NULL);
    switch (op) {
    case OP_ADD: result = a + b; break;
    case OP_SUBTRACT: result = a - b; break;
    case OP_MULTIPLY: result = a * b; break;
    case OP_DIVIDE: result = b ? (uint64_t)(dividend / divisor) : 0; break;
    case OP_REMAINDER: result = b ? (uint64_t)(dividend % divisor) : 0; break;
    case OP_MASK: result = a & b; break;
    case OP_LEFT: result = a << (b & 63); break;
    default: result = (uint64_t)(dividend >> (b & 63)); break;
    }
    *out = value_number(r, is_signed ? &type_int : &type_uint, result);
    return true;
}

static bool eval_index(struct reader *r, struct value of, struct value key, struct value *out)
{
    struct value_pair *pair;
    size_t count;
    uint64_t index;
    bool is_signed, is_equal;
    const bool points_to_map =
        of.type && of.type->kind == TYPE_POINTER && type_ready(of.type->element)->kind == TYPE_MAP;
    if (points_to_map && !value_deref(r, of, &of))
        return false;
    if (!of.type || of.type->kind != TYPE_MAP || of.type->layout == MAP_RING)
        return value_integer(r, key, &index, &is_signed) && value_element(r, of, (int64_t)index, out);
    *out = value_at(of.type->element, 0);
    if (r->read && !r->is_uncached && value_collection_find(r, of, key, out))
        return true;
    if (!value_map_read(r, of, &pair, &count))
        return false;
    for (size_t i = 0; i < count; i++) {
        *out = pair[i].element;
        if (!value_equal(r, pair[i].key, key, &is_equal))
            return false;
        if (is_equal)
            return true;
    }
    return !r->read || reader_fails(r, PROBLEM_RANGE, NULL);
}

/* Bounds beyond the end are cut, so that id[:8] works for ids of any length. */
static bool eval_slice(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value of,
                       struct value *out)
{
    uint64_t bound[2] = {0, UINT64_MAX}, length = UINT64_MAX;
    const char *text = NULL;
    struct value first = {0};
    for (int i = 0; i < 2; i++) {
        if (x->operand[i + 1] && !expr_number(x->operand[i + 1], r, scope, &bound[i]))
            return false;
    }
    if (of.type && of.type->is_rust) /* such as an array in a MaybeUninit */
        of = value_unwrapped(of);
    if (value_is_text(of) && !value_bytes(r, of, &text, &length))
        return false;
    const bool is_bounded_pointer = of.type && of.type->kind == TYPE_POINTER && x->operand[2];
    if (!text && !value_length(r, of, &length)) {
        if (!is_bounded_pointer)
            return false;
        length = UINT64_MAX;
    }
    bound[1] = bound[1] < length ? bound[1] : length;
    bound[0] = bound[0] < bound[1] ? bound[0] : bound[1];
    const uint64_t count = bound[1] - bound[0];
    if (text) {
        *out = value_string(r, text + bound[0], count);
        return true;
    }
    if (of.type && type_is_deque(of.type)) /* Its elements are not adjacent. */
        return reader_fails(r, PROBLEM_TYPE, of.type);
    const bool has_first = count || !r->read || length == UINT64_MAX;
    if (has_first && !value_element(r, of, (int64_t)bound[0], &first))
        return false;
    struct type *slice = reader_allocate(r, sizeof *slice);
    *slice = (struct type){TYPE_SEQUENCE, "slice", 16, first.type, .length_at = 8};
    *out = value_string(r, (const char *)(uintptr_t)first.address, count);
    *out = (struct value){first.type || r->read ? slice : NULL, .bytes = out->bytes};
    return true;
}

/* A dry run checks the parts that a real one would skip. */
static bool eval_condition(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out)
{
    bool truth;
    if (!expr_truth(x->operand[0], r, scope, &truth))
        return false;
    if (x->op == OP_CHOOSE)
        return (r->read || expr_eval(x->operand[1], r, scope, out)) &&
               expr_eval(x->operand[truth && r->read ? 1 : 2], r, scope, out);
    const bool is_decided = x->op == OP_NOT || (r->read && truth == (x->op == OP_OR));
    if (!is_decided && !expr_truth(x->operand[1], r, scope, &truth))
        return false;
    *out = value_number(r, &type_bool, truth != (x->op == OP_NOT));
    return true;
}

static bool eval_unary(const struct expr *x, struct reader *r, struct value a, struct value *out)
{
    uint64_t number = a.address;
    switch (x->op) {
    case OP_FIELD: return value_field(r, a, x->text, out);
    case OP_DEREF: return value_deref(r, a, out);
    case OP_TYPE: return value_type_name(r, a, out);
    case OP_LOCKED: return value_is_locked(r, a, out);
    case OP_NEGATE: return eval_arithmetic(OP_SUBTRACT, r, value_number(r, &type_int, 0), a, out);
    case OP_LEN:
        if (!value_length(r, a, &number))
            return false;
        *out = value_number(r, &type_int, number);
        return true;
    default:
        *out = value_number(r, &type_uint, number);
        return !a.bytes || !r->read || reader_fails(r, PROBLEM_OPTIMIZED, NULL);
    }
}

/* In `role == LEADER` and `vote != None`, the name is one of the values of the left side's type. */
static const struct type_field *label_find(const struct expr *right, struct value left)
{
    const struct type *t = left.type ? value_unwrapped(left).type : &type_opaque;
    const bool has_labels = t->kind == TYPE_INT || t->kind == TYPE_UINT || t->kind == TYPE_VARIANT;
    if (!has_labels || (right->op != OP_NAME && right->op != OP_STRING))
        return NULL;
    for (size_t i = 0; i < t->fields; i++) {
        if (!strcmp(t->field[i].name, right->text))
            return &t->field[i];
    }
    return NULL;
}

/* Whether no value of the left side's type can equal the right side. */
static bool is_never_equal(struct value left, const struct expr *right)
{
    const struct type *t = left.type ? value_unwrapped(left).type : &type_opaque;
    const bool is_integer = t->kind == TYPE_INT || t->kind == TYPE_UINT;
    if (right->op == OP_STRING)
        return t->kind == TYPE_VARIANT || (is_integer && t->fields);
    if (right->op == OP_NEGATE && right->operand[0]->op == OP_NUMBER)
        return t->kind == TYPE_UINT && right->operand[0]->number;
    if (right->op != OP_NUMBER || (!is_integer && t->kind != TYPE_BOOL))
        return false;

    for (size_t i = 0; i < t->fields; i++) {
        if (t->field[i].offset == right->number)
            return false;
    }
    const uint64_t bits = t->kind == TYPE_BOOL ? 1 : 8 * t->size - (t->kind == TYPE_INT);
    return t->is_closed || (bits < 64 && right->number >> bits);
}

/* C and C++ compare and add addresses. Go and Rust do so only with nil, or with the address of a variable. */
static bool means_address(struct value v, const struct expr *other, struct value other_value, const struct reader *r)
{
    if (!v.type || v.type->kind != TYPE_POINTER)
        return true;
    const bool is_of_c = !r->types->go.program && *v.type->name != '&' && strncmp(v.type->name, "alloc::", 7) != 0;
    const bool is_other_pointer = other_value.type && other_value.type->kind == TYPE_POINTER;
    const bool is_other_zero = other->op == OP_NUMBER && !other->number;
    return other->op == OP_NIL || other->op == OP_ADDRESS || (is_of_c && (is_other_pointer || is_other_zero));
}

static bool eval_label(enum op op, struct reader *r, struct value v, const struct type_field *label, struct value *out)
{
    uint64_t number = 0;
    bool is_signed;
    v = value_unwrapped(v);
    const bool is_variant = v.type->kind == TYPE_VARIANT;
    if (is_variant ? !value_deref(r, v, &v) : !value_integer(r, v, &number, &is_signed))
        return false;
    const bool is_equal = is_variant ? v.type == label->type : number == label->offset;
    *out = value_number(r, &type_bool, is_equal == (op == OP_EQUAL));
    return true;
}

/* `a` is the value of the left side, which may be NULL. */
static bool eval_binary(enum op op, const struct expr *left, struct value a, const struct expr *right, struct reader *r,
                        const struct expr_scope *scope, struct value *out)
{
    struct value b, number;
    const bool is_equality = op == OP_EQUAL || op == OP_UNEQUAL;
    const bool is_enum_name = is_equality && (right->op == OP_NAME || right->op == OP_STRING);
    const struct type_field *label = is_enum_name && value_followed(r, a, &number) ? label_find(right, number) : NULL;
    if (label)
        return eval_label(op, r, number, label, out);
    if (is_enum_name && !a.type) /* A dry run does not know what a variant holds. */
        return eval_comparison(op, r, a, a, out);
    if (!expr_eval(right, r, scope, &b))
        return false;

    const struct value written = a;
    if (op != OP_INDEX && !means_address(a, right, b, r) && !value_followed(r, a, &a))
        return false;
    if ((op == OP_INDEX || !left || !means_address(b, left, written, r)) && !value_followed(r, b, &b))
        return false;
    if (op == OP_INDEX)
        return eval_index(r, a, b, out);
    if (op == OP_EQUAL && !r->read && is_never_equal(a, right))
        return reader_fails(r, PROBLEM_NEVER, value_unwrapped(a).type);
    const bool is_arithmetic = op >= OP_ADD && op <= OP_RIGHT;
    return is_arithmetic ? eval_arithmetic(op, r, a, b, out) : eval_comparison(op, r, a, b, out);
}

bool expr_equals(struct value left, const struct expr *x, struct reader *r, const struct expr_scope *scope, bool *holds)
{
    struct value result;
    if (!eval_binary(OP_EQUAL, NULL, left, x, r, scope, &result))
        return false;
    *holds = *result.bytes != 0;
    return true;
}

static bool eval_cast(struct reader *r, struct value v, const char *name, struct value *out)
{
    struct type *pointer = type_pointer_named(r->types, name);
    uint64_t address = v.address;
    bool is_signed;
    if (!pointer) {
        r->problem_name = name;
        return reader_fails(r, PROBLEM_TYPE_NAME, NULL);
    }
    const bool is_array = v.type && v.type->kind == TYPE_ARRAY && !v.bytes;
    if (!is_array && !value_integer(r, v, &address, &is_signed))
        return false;
    *out = value_number(r, pointer, address);
    return true;
}

/* The texts of both operands, with a blank between them if neither is empty. */
static bool eval_join(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out)
{
    struct buffer joined = {0};
    bool is_read = true;
    int unknown = 0;
    for (int i = 0; is_read && i < 2; i++) {
        struct value v;
        const char *text = NULL;
        size_t length = 0;
        is_read = expr_eval(x->operand[i], r, scope, &v) && (!value_is_text(v) || value_bytes(r, v, &text, &length));
        if (!is_read || (text && !length))
            continue;
        if (joined.length)
            buffer_add(&joined, " ", 1);
        if (text)
            buffer_add(&joined, text, length);
        else
            unknown += !value_text(r, v, SIZE_MAX, &joined);
    }
    char *copy = reader_allocate(r, joined.length);
    *out = value_string(r, joined.length ? memcpy(copy, joined.data, joined.length) : copy, joined.length);
    if (unknown == 2)
        *out = value_at(&type_opaque, 0);
    free(joined.data);
    return is_read;
}

static bool is_missing(enum problem problem)
{
    return problem == PROBLEM_NAME || problem == PROBLEM_TYPE_NAME || problem == PROBLEM_FIELD ||
           problem == PROBLEM_RANGE;
}

bool expr_eval(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out)
{
    struct value a;
    switch (x->op) {
    case OP_NIL:
    case OP_NUMBER: *out = value_number(r, x->number >> 63 ? &type_uint : &type_int, x->number); return true;
    case OP_FLOAT: *out = value_number(r, &type_float, x->number); return true;
    case OP_STRING: *out = value_string(r, x->text, x->number); return true;
    case OP_NAME: r->problem_name = x->text; return scope->find(scope->context, r, x->text, out);
    case OP_NOT:
    case OP_AND:
    case OP_OR:
    case OP_CHOOSE: return eval_condition(x, r, scope, out);
    case OP_JOIN: return eval_join(x, r, scope, out);
    case OP_EITHER:
        if (expr_eval(x->operand[0], r, scope, out))
            return true;
        return is_missing(r->problem) && expr_eval(x->operand[1], r, scope, out);
    default: break;
    }
    if (!expr_eval(x->operand[0], r, scope, &a))
        return false;
    if (x->op == OP_AS)
        return eval_cast(r, a, x->operand[1]->text, out);
    if (x->op == OP_SLICE)
        return eval_slice(x, r, scope, a, out);
    if (!x->operand[1])
        return eval_unary(x, r, a, out);
    return eval_binary(x->op, x->operand[0], a, x->operand[1], r, scope, out);
}

bool expr_origin(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out)
{
    bool truth;
    switch (x->op) {
    case OP_CHOOSE:
        return expr_truth(x->operand[0], r, scope, &truth) && expr_origin(x->operand[2 - truth], r, scope, out);
    case OP_EITHER: return expr_origin(x->operand[!expr_eval(x->operand[0], r, scope, out)], r, scope, out);
    case OP_SLICE: return expr_origin(x->operand[2] ?: x->operand[0], r, scope, out);
    case OP_NOT:
    case OP_LEN:
    case OP_TYPE:
    case OP_AND:
    case OP_EQUAL:
    case OP_UNEQUAL:
    case OP_JOIN:
    case OP_ADD:
    case OP_SUBTRACT: return expr_origin(x->operand[0], r, scope, out);
    default: return expr_eval(x, r, scope, out) && value_followed(r, *out, out);
    }
}
