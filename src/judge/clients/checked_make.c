/* Turns what porcupine searched into operations, and finds the writes that bear on an unexplained one. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "clients/checked.h"
#include "clients/meaning.h"
#include "clients/test_clock.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define VALUE_MOST 120  /* columns of a value in the history */
#define COMMON_SHOWN 12 /* bytes before the first difference of two values */
#define EXCERPT_COLUMNS 36

struct maker {
    struct checked *out;
    const struct checked_process *process;
    struct readings readings;
    struct map known; /* 1 + the index in the history, by the identity of an operation */

    /* of the check at hand */
    const struct check *check;
    struct meaning meaning;
    bool has_clock;
    uint64_t origin;
};

/* ---- the history ---- */

/* A test may check its history several times while it grows. */
static uint64_t identity_of(const struct checked_operation *op)
{
    const uint64_t part[] = {op->input.address, op->output.address, (uint64_t)op->call, (uint64_t)op->client};
    return map_pair_key(map_key(part, sizeof part), map_text_key(op->input.text));
}

static size_t index_of(const struct maker *m, const struct checked_operation *op)
{
    return (uintptr_t)map_get(&m->known, identity_of(op)) - 1;
}

static const struct flow_at *stamp_at(const struct maker *m, int64_t stamp)
{
    return m->has_clock ? test_clock_at(&m->readings, m->origin, stamp) : NULL;
}

/* The key and the member under which an operation keeps a value. To be freed. */
static char *value_path(const struct maker *m, const struct checked_operation *op)
{
    const struct member *key = boxed_member(&op->input, m->meaning.key);
    return xasprintf("%s[\"%s\"]", m->meaning.written ?: "", key ? key->text : "");
}

/* The text of a register's value without secrets. To be freed. */
static char *value_shown(const struct maker *m, const struct checked_operation *op, const struct member *value)
{
    char *path = value_path(m, op);
    char *shown;
    if (value->is_string) {
        const bool is_secret = secret_is_path(path) || secret_is_path(value->name);
        shown = xstrdup(is_secret && !value->is_zero ? SECRET_MASKED : value->text);
        secret_text_hide(shown, strlen(shown));
    } else {
        shown = secret_value_shown(path, value->text);
    }
    free(path);
    return shown;
}

static void operation_add(struct maker *m, const struct checked_operation *from, enum operation_kind kind)
{
    if (map_get(&m->known, identity_of(from)))
        return;

    const bool is_write = kind == OPERATION_PUT || kind == OPERATION_APPEND;
    const struct member *key = boxed_member(&from->input, m->meaning.key);
    const struct member *value = NULL;
    if (is_write || kind == OPERATION_GET)
        value =
            is_write ? boxed_member(&from->input, m->meaning.written) : boxed_member(&from->output, m->meaning.read);
    const struct flow_at *call = stamp_at(m, from->call);
    const struct flow_at *answer = stamp_at(m, from->answer);

    char *client = xasprintf("c%" PRId64, from->client);
    char *key_text = key ? xstrdup(key->text) : NULL;
    if (key_text)
        secret_text_hide(key_text, strlen(key_text));
    char *whole = value ? value_shown(m, from, value) : NULL;
    char *shown = whole ? text_visible(whole, strlen(whole), VALUE_MOST) : NULL;
    char *path = value_path(m, from);
    char *input = secret_value_shown(path, from->input.text);
    char *output = secret_value_shown(path, from->output.text);
    operations_add(&m->out->history,
                   &(struct operation){.source = OPERATION_OF_CHECKER,
                                       .kind = kind,
                                       .outcome = OPERATION_DONE,
                                       .client = client,
                                       .key = key_text,
                                       .value = shown,
                                       .is_number = value && !value->is_string && text_is(whole, value->text),
                                       .request = input,
                                       .answer = output,
                                       .start = call ? call->time : 0,
                                       .end = answer ? answer->time : 0,
                                       .ended = answer ? *answer : (struct flow_at){0}});
    map_put(&m->known, identity_of(from), (void *)m->out->history.count);
    free(output);
    free(input);
    free(path);
    free(shown);
    free(whole);
    free(key_text);
    free(client);
}

static void partition_add(struct maker *m, const struct partition *p)
{
    enum operation_kind *kind = xcalloc(p->operations + 1, sizeof *kind);
    for (size_t i = 0; i < p->ordered; i++)
        kind[p->order[i]] = meaning_of_ordered(&m->meaning, p, i);
    if (meaning_is_wrong_read(&m->meaning, p))
        kind[p->unexplained] = OPERATION_GET;
    for (size_t i = 0; i < p->operations; i++)
        operation_add(m, &p->operation[i], kind[i]);
    free(kind);
}

/* ---- the unexplained operation ---- */

static bool is_write_at(const struct maker *m, const struct partition *p, size_t place)
{
    const enum operation_kind kind = meaning_of_ordered(&m->meaning, p, place);
    return kind != OPERATION_GET && kind != OPERATION_OTHER;
}

/* How many operations of the order lead to the value. A value that the register never held may still begin as an
 * earlier one does. SIZE_MAX: it has nothing to do with them. */
static size_t explained_count(const struct maker *m, const struct partition *p, const struct member *got)
{
    size_t begins_alike = SIZE_MAX;
    for (size_t count = p->ordered; count > 0; count--) {
        const struct member *held = meaning_held(&m->meaning, p, count);
        if (text_is(held->text, got->text))
            return count;
        const bool is_beginning = held->is_string && !held->is_zero && text_starts(got->text, held->text);
        if (is_beginning && begins_alike == SIZE_MAX)
            begins_alike = count;
    }
    return got->is_zero ? 0 : begins_alike;
}

static void writes_find(const struct maker *m, const struct partition *p, const struct member *got,
                        struct unexplained *u)
{
    const size_t explained = explained_count(m, p, got);
    const size_t known = MIN(explained, p->ordered);
    for (size_t i = known; i > 0 && u->source == NO_OPERATION; i--) {
        if (is_write_at(m, p, i - 1))
            u->source = index_of(m, &p->operation[p->order[i - 1]]);
    }
    const struct member *held = meaning_held(&m->meaning, p, known);
    const bool is_earlier_value = explained == 0 || (held && text_is(held->text, got->text));
    for (size_t i = known; i < p->ordered && u->missed == NO_OPERATION; i++) {
        const struct checked_operation *write = &p->operation[p->order[i]];
        if (!is_write_at(m, p, i) || write->answer >= p->operation[p->unexplained].call)
            continue;
        const struct member *value = boxed_member(&write->input, m->meaning.written);
        const bool is_append = meaning_of_ordered(&m->meaning, p, i) == OPERATION_APPEND;
        if (is_earlier_value || (is_append && !strstr(got->text, value->text)))
            u->missed = index_of(m, write);
    }
}

/* Appends make values long, and only their ends differ. */
static void excerpt_write(const char *text, bool is_string, size_t common, char out[UNEXPLAINED_TEXT])
{
    const size_t skipped = common > 2 * COMMON_SHOWN ? common - COMMON_SHOWN : 0;
    const char *quote = is_string ? "\"" : "";
    char *rest = text_visible(text + skipped, strlen(text + skipped), EXCERPT_COLUMNS);
    snprintf(out, UNEXPLAINED_TEXT, "%s%s%s%s", quote, skipped ? "..." : "", rest, quote);
    free(rest);
}

static void read_describe(const struct maker *m, const struct partition *p, struct unexplained *u)
{
    const struct member *got = boxed_member(&p->operation[p->unexplained].output, m->meaning.read);
    const struct member *expected = meaning_held(&m->meaning, p, p->ordered);
    char *got_text = value_shown(m, &p->operation[p->unexplained], got);
    char *expected_text = expected ? value_shown(m, &p->operation[p->unexplained], expected) : NULL;
    size_t common = 0;
    while (expected && got_text[common] && got_text[common] == expected_text[common])
        common++;
    excerpt_write(got_text, got->is_string, common, u->got);
    if (expected)
        excerpt_write(expected_text, expected->is_string, common, u->expected);
    free(expected_text);
    free(got_text);
    writes_find(m, p, got, u);
    u->member[0] = got->address;
}

static bool states_differ(const struct boxed *a, const struct boxed *b)
{
    for (size_t i = 0; i < a->members && a->members == b->members; i++) {
        if (!text_is(a->member[i].text, b->member[i].text))
            return true;
    }
    return a->members != b->members;
}

/* Any member of the answer may be the wrong one, and one that the operation has set is the likelier. */
static void other_describe(const struct maker *m, const struct partition *p, struct unexplained *u)
{
    const struct boxed *output = &p->operation[p->unexplained].output;
    size_t count = 0;
    for (int takes_zeros = 0; takes_zeros < 2; takes_zeros++) {
        for (size_t i = 0; i < output->members && count < UNEXPLAINED_MEMBERS; i++) {
            if (output->member[i].is_zero == takes_zeros)
                u->member[count++] = output->member[i].address;
        }
    }
    if (p->ordered)
        text_copy(p->operation[p->order[p->ordered - 1]].state.text, u->expected, sizeof u->expected);
    char *path = value_path(m, &p->operation[p->unexplained]);
    secret_value_hide(path, u->expected, sizeof u->expected);
    free(path);
    for (size_t i = p->ordered; i > 0 && u->source == NO_OPERATION; i--) {
        const struct checked_operation *op = &p->operation[p->order[i - 1]];
        if (i == 1 || states_differ(&op->state, &p->operation[p->order[i - 2]].state))
            u->source = index_of(m, op);
    }
}

static void events_find(const struct maker *m, const struct checked_operation *op, struct unexplained *u)
{
    const struct flow_at *call = stamp_at(m, op->call);
    const struct flow_at *answer = stamp_at(m, op->answer);
    if (call && answer) {
        u->asked = call->sequence;
        u->answered = answer->sequence;
        return;
    }
    uint64_t input;
    uint64_t output;
    boxing_events_find(m->process, m->check, op, &input, &output);
    u->asked = input < output ? input : 0;
    u->asked_store = boxing_address(&op->input);
    u->answered = MAX(input, output);
}

/* Positions of events count inside a partition, so without a clock the choice among partitions means little. */
static const struct partition *first_illegal(const struct check *c)
{
    const struct partition *first = NULL;
    for (const struct partition *p = c->partition; p < c->partition + c->partitions; p++) {
        if (p->is_illegal &&
            (!first || p->operation[p->unexplained].answer < first->operation[first->unexplained].answer))
            first = p;
    }
    return first;
}

static void unexplained_add(struct maker *m, const struct partition *p)
{
    const struct checked_operation *op = &p->operation[p->unexplained];
    struct unexplained *u = ARRAY_ADD(m->out->unexplained, m->out->count);
    *u = (struct unexplained){.process = m->process->number,
                              .task = m->check->task,
                              .checked = m->check->ended,
                              .operation = index_of(m, op),
                              .source = NO_OPERATION,
                              .missed = NO_OPERATION,
                              .input = op->input.address,
                              .output = op->output.address};
    for (size_t i = 0; i < m->check->partitions; i++)
        u->operations += m->check->partition[i].operations;
    if (meaning_is_wrong_read(&m->meaning, p))
        read_describe(m, p, u);
    else
        other_describe(m, p, u);
    events_find(m, op, u);
}

bool checked_add(struct checked *out, const struct checked_process *p, struct drd_error *e)
{
    struct checks checks;
    struct maker m = {.out = out, .process = p};
    const bool is_read = porcupine_read(&checks, p, e);
    if (is_read && checks.count)
        readings_read(&m.readings, p);
    for (m.check = checks.item; is_read && m.check < checks.item + checks.count; m.check++) {
        m.meaning = meaning_learn(m.check);
        m.has_clock = test_clock_origin(&m.readings, m.check, &m.origin);
        for (size_t i = 0; i < m.check->partitions; i++)
            partition_add(&m, &m.check->partition[i]);
        if (first_illegal(m.check))
            unexplained_add(&m, first_illegal(m.check));
    }
    map_fini(&m.known);
    readings_fini(&m.readings);
    checks_fini(&checks);
    return is_read;
}
