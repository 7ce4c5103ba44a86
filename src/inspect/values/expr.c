/* Evaluates expressions. */
#include <stdlib.h>
#include <string.h>

#include "util/search.h"
#include "values/expr_tree.h"

bool expr_number(const struct expr *x, struct reader *r, const struct expr_scope *scope, uint64_t *number)
{
    struct value v;
    bool is_signed;
    if (!expr_eval(x, r, scope, &v))
        return false;
    return (value_is_plain(v) || value_followed(r, v, &v)) && value_integer(r, v, number, &is_signed);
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

static struct value truth_value(bool holds)
{
    static const uint64_t truth[] = {false, true};
    return (struct value){&type_bool, .bytes = (const uint8_t *)&truth[holds]};
}

static bool wide_read(struct reader *r, struct value v, __int128 *number)
{
    uint64_t bits;
    bool is_signed;
    if (!value_integer(r, v, &bits, &is_signed))
        return false;
    *number = is_signed ? (__int128)(int64_t)bits : (__int128)bits;
    return true;
}

/* Compares two texts, two floats, or two integers of any signs. */
static bool compare(struct reader *r, struct value a, struct value b, int *order)
{
    __int128 integer[2];
    if (value_is_plain(a) && value_is_plain(b)) {
        if (!wide_read(r, a, &integer[0]) || !wide_read(r, b, &integer[1]))
            return false;
        *order = NUMBER_ORDER(integer[0], integer[1]);
        return true;
    }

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
        double wide = 0;
        float narrow = 0;
        const uint64_t size = side[i].type && side[i].type->kind == TYPE_FLOAT ? side[i].type->size : 0;
        if (size == sizeof wide || size == sizeof narrow) {
            if (!value_copy(r, side[i], 0, size == sizeof wide ? (void *)&wide : &narrow, size))
                return false;
            number[i] = wide + narrow;
        } else if (wide_read(r, side[i], &integer[i])) {
            number[i] = (long double)integer[i];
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
        *out = truth_value(holds[op - OP_EQUAL]);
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
    *out = truth_value(truth != (x->op == OP_NOT));
    return true;
}

static bool eval_unary(const struct expr *x, struct reader *r, struct value a, struct value *out)
{
    uint64_t number = a.address;
    switch (x->op) {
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
    *out = truth_value(is_equal == (op == OP_EQUAL));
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
    const bool is_number_meant = op == OP_INDEX || !left || !means_address(b, left, written, r);
    if (is_number_meant && !value_is_plain(b) && !value_followed(r, b, &b))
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

/* It is apart from expr_eval, which then needs little stack for the names, fields and numbers that make up most of an
 * expression. */
__attribute__((noinline)) static bool eval_operation(const struct expr *x, struct reader *r,
                                                     const struct expr_scope *scope, struct value *out)
{
    struct value a;
    switch (x->op) {
    case OP_FLOAT: *out = value_number(r, &type_float, x->number); return true;
    case OP_STRING: *out = value_string(r, x->text, x->number); return true;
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

bool expr_eval(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out)
{
    struct value of;
    switch (x->op) {
    case OP_NIL:
    case OP_NUMBER:
        *out = (struct value){x->number >> 63 ? &type_uint : &type_int, .bytes = (const uint8_t *)&x->number};
        return true;
    case OP_NAME:
        r->problem_name = x->text;
        if (x->symbol && scope->find_bound)
            return scope->find_bound(scope->context, r, x->symbol, out);
        return scope->find(scope->context, r, x->text, out);
    case OP_FIELD:
        return expr_eval(x->operand[0], r, scope, &of) &&
               value_bound_field(r, &of, x->text, (struct bound_field *)(uintptr_t)&x->field, out);
    default: return eval_operation(x, r, scope, out);
    }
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
