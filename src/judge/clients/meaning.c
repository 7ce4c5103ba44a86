#include "clients/meaning.h"

#include <string.h>

#include "util/secret_value.h"
#include "util/text.h"

enum change { CHANGE_NONE, CHANGE_PUT, CHANGE_APPEND, CHANGE_DELETE, CHANGE_OTHER, CHANGES };

static const struct checked_operation *ordered(const struct partition *p, size_t place)
{
    return &p->operation[p->order[place]];
}

static bool are_equal(const struct member *a, const struct member *b)
{
    return a && b && a->is_string == b->is_string && text_is(a->text, b->text);
}

static bool is_set(const struct member *m)
{
    return m && !m->is_zero;
}

const struct member *meaning_held(const struct meaning *m, const struct partition *p, size_t count)
{
    return count ? boxed_member(&ordered(p, count - 1)->state, m->held) : NULL;
}

/* The first state is not seen. It counts as empty, unless the first operation cannot have made the second. */
static enum change change_at(const struct meaning *m, const struct partition *p, size_t place)
{
    const struct member *before = meaning_held(m, p, place);
    const struct member *after = meaning_held(m, p, place + 1);
    const struct member *written = boxed_member(&ordered(p, place)->input, m->written);
    if (!after)
        return CHANGE_OTHER;
    if (!place)
        return is_set(written) && are_equal(after, written) ? CHANGE_PUT : CHANGE_NONE;
    if (are_equal(before, after))
        return CHANGE_NONE;
    if (are_equal(after, written) && is_set(written))
        return CHANGE_PUT;
    if (after->is_zero)
        return CHANGE_DELETE;

    const bool are_strings = before && written && before->is_string && written->is_string;
    const bool is_appended = are_strings && text_starts(after->text, before->text) &&
                             text_is(after->text + strlen(before->text), written->text);
    return is_appended ? CHANGE_APPEND : CHANGE_OTHER;
}

/* Returns how many writes confirm the two members, or 0 if one change contradicts them. */
static size_t writes_count(struct meaning *m, const struct check *c)
{
    size_t count[CHANGES] = {0};
    for (const struct partition *p = c->partition; p < c->partition + c->partitions; p++) {
        for (size_t i = 0; i < p->ordered && !count[CHANGE_OTHER]; i++)
            count[change_at(m, p, i)]++;
    }
    m->has_deletes = count[CHANGE_DELETE] > 0;
    return count[CHANGE_OTHER] ? 0 : count[CHANGE_PUT] + count[CHANGE_APPEND];
}

/* The first operation that left a state which is not all zeros. It may be NULL. */
static const struct checked_operation *first_writer(const struct check *c)
{
    for (const struct partition *p = c->partition; p < c->partition + c->partitions; p++) {
        for (size_t i = 0; i < p->ordered; i++) {
            const struct boxed *state = &ordered(p, i)->state;
            for (size_t k = 0; k < state->members; k++) {
                if (is_set(&state->member[k]))
                    return ordered(p, i);
            }
        }
    }
    return NULL;
}

/* A version or a count may equal a small number of the input by chance, so a string wins a tie. */
static struct meaning register_learn(const struct check *c)
{
    const struct checked_operation *sample = first_writer(c);
    struct meaning best = {0};
    size_t most = 0;
    for (size_t i = 0; sample && i < sample->state.members; i++) {
        for (size_t k = 0; k < sample->input.members; k++) {
            struct meaning m = {.held = sample->state.member[i].name, .written = sample->input.member[k].name};
            const size_t writes = writes_count(&m, c);
            if (writes > most || (writes && writes == most && sample->state.member[i].is_string)) {
                best = m;
                most = writes;
            }
        }
    }
    return best;
}

/* The member of an output that has a value which the register has held. It may be NULL. */
static const char *read_learn(const struct meaning *m, const struct partition *p)
{
    for (size_t i = 0; i < p->ordered; i++) {
        const struct member *held = meaning_held(m, p, i + 1);
        const bool is_unchanged = change_at(m, p, i) == CHANGE_NONE;
        const struct boxed *outputs[] = {is_unchanged ? &ordered(p, i)->output : NULL,
                                         p->is_illegal ? &p->operation[p->unexplained].output : NULL};
        for (size_t k = 0; is_set(held) && k < sizeof outputs / sizeof *outputs; k++) {
            for (size_t n = 0; outputs[k] && n < outputs[k]->members; n++) {
                if (are_equal(held, &outputs[k]->member[n]))
                    return outputs[k]->member[n].name;
            }
        }
    }
    return NULL;
}

/* If no read has succeeded, an output with one member of the register's type has no other place for the value. */
static const char *only_output(const struct meaning *m, const struct partition *p)
{
    if (!p->is_illegal)
        return NULL;
    const struct boxed *output = &p->operation[p->unexplained].output;
    const struct member *held = meaning_held(m, p, p->ordered);
    const bool fits = held && output->members == 1 && output->member->is_string == held->is_string;
    return fits ? output->member->name : NULL;
}

static bool is_key(const struct check *c, const char *name)
{
    const struct member *previous = NULL;
    for (const struct partition *p = c->partition; p < c->partition + c->partitions; p++) {
        if (!p->operations)
            continue;
        const struct member *key = boxed_member(&p->operation->input, name);
        if (!is_set(key) || !key->is_string || are_equal(key, previous))
            return false;
        for (size_t i = 0; i < p->operations; i++) {
            if (!are_equal(key, boxed_member(&p->operation[i].input, name)))
                return false;
        }
        previous = key;
    }
    return true;
}

/* The only string of the inputs that is the same in each partition, and differs between them. */
static const char *key_learn(const struct meaning *m, const struct check *c)
{
    const struct boxed *sample = &first_writer(c)->input;
    const char *key = NULL;
    size_t keys = 0;
    for (const struct member *member = sample->member; member < sample->member + sample->members; member++) {
        const bool may_be_key = !text_is(member->name, m->written) && !secret_is_path(member->name);
        if (may_be_key && is_key(c, member->name)) {
            key = member->name;
            keys++;
        }
    }
    return keys == 1 ? key : NULL;
}

struct meaning meaning_learn(const struct check *c)
{
    struct meaning m = register_learn(c);
    if (!m.held)
        return m;

    for (size_t i = 0; i < c->partitions && !m.read; i++)
        m.read = read_learn(&m, &c->partition[i]);
    for (size_t i = 0; i < c->partitions && !m.read; i++)
        m.read = only_output(&m, &c->partition[i]);
    m.key = key_learn(&m, c);
    return m;
}

/* A delete has no value in its input either, so an empty answer is a read only in a history without deletes. */
static const struct member *value_read(const struct meaning *m, const struct checked_operation *op)
{
    const struct member *value = boxed_member(&op->output, m->read);
    if (is_set(boxed_member(&op->input, m->written)) || (m->has_deletes && !is_set(value)))
        return NULL;
    return value;
}

/* Whether an operation that cleared the register differs from the puts only in its value. A member that differs
 * between the puts themselves, such as an id, says nothing. */
static bool is_put_of_zero(const struct meaning *m, const struct partition *p, size_t place)
{
    const struct boxed *input = &ordered(p, place)->input;
    if (!are_equal(boxed_member(input, m->written), meaning_held(m, p, place + 1)))
        return false;

    size_t first = 0;
    while (first < p->ordered && change_at(m, p, first) != CHANGE_PUT)
        first++;
    if (first == p->ordered)
        return false;
    size_t last = p->ordered - 1;
    while (last > first && change_at(m, p, last) != CHANGE_PUT)
        last--;

    for (size_t i = 0; i < input->members; i++) {
        const struct member *own = &input->member[i];
        const struct member *usual = boxed_member(&ordered(p, first)->input, own->name);
        const bool marks_puts = are_equal(usual, boxed_member(&ordered(p, last)->input, own->name));
        if (marks_puts && !text_is(own->name, m->written) && !are_equal(own, usual))
            return false;
    }
    return true;
}

enum operation_kind meaning_of_ordered(const struct meaning *m, const struct partition *p, size_t place)
{
    static const enum operation_kind kinds[CHANGES] = {
        [CHANGE_PUT] = OPERATION_PUT, [CHANGE_APPEND] = OPERATION_APPEND, [CHANGE_DELETE] = OPERATION_DELETE};
    const enum change change = change_at(m, p, place);
    if (change == CHANGE_NONE && are_equal(value_read(m, ordered(p, place)), meaning_held(m, p, place + 1)))
        return OPERATION_GET;
    return change == CHANGE_DELETE && is_put_of_zero(m, p, place) ? OPERATION_PUT : kinds[change];
}

bool meaning_is_wrong_read(const struct meaning *m, const struct partition *p)
{
    const struct member *value = p->is_illegal ? value_read(m, &p->operation[p->unexplained]) : NULL;
    return value && !are_equal(value, meaning_held(m, p, p->ordered));
}
