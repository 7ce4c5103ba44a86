/* Pairs the inputs of two runs, and ranks the pairs that differ.
 *
 * Inputs about the same thing form a group: the commands of one program, or the contents of one file. A group differs
 * only if each run has a member that the other run lacks. So a test that polled more often, or failed before its last
 * step, has the same inputs. */
#include "diff/inputs.h"

#include <stdlib.h>

#include "diff/input_list.h"
#include "diff/setup.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define BLOCK 4096
#define DIFFERENCES_MOST 8 /* of each rank */

/* An input without its noise. */
struct key {
    uint64_t group, content;
    bool is_paired; /* the other run has an equal input, or a difference has used this one */
};

struct inputs {
    struct input_list list[2];
    struct key *key[2]; /* by index in the list */
    struct noise noise;
    struct secrets secrets;
    struct map reported; /* variables, by name: children inherit them */
    struct inputs_difference difference[INPUTS_RUNTIME + 1][DIFFERENCES_MOST];
    size_t differences[INPUTS_RUNTIME + 1];
    bool has_other_place; /* also if its rank had no room for it */
};

static uint64_t masked_hash(const struct inputs *in, const char *text, enum noise_level level)
{
    char *masked = noise_mask(&in->noise, text, level);
    uint64_t hash = map_text_key(masked);
    free(masked);
    return hash;
}

static struct key key_of(const struct inputs *in, const struct input *input)
{
    const bool is_path = input->type == INPUT_FILE || input->type == INPUT_LOOKUP;
    const uint64_t name = is_path ? masked_hash(in, input->name, NOISE_SETTING) : map_text_key(input->name);
    struct key key = {.group = name + 31 * input->owner + input->type};

    if (input->type == INPUT_SEED || !input_is_text(input))
        key.content = map_key(input->text, input->length);
    else
        key.content = masked_hash(in, input->text, input_noise_level(input));
    key.content += input->is_missing + (input->type == INPUT_ANSWER ? 0 : input->tail);
    return key;
}

static void pair_equal_inputs(struct inputs *in)
{
    struct map present[2] = {0};
    for (int side = 0; side < 2; side++) {
        in->key[side] = xcalloc(in->list[side].count + 1, sizeof *in->key[side]);
        for (size_t i = 0; i < in->list[side].count; i++) {
            struct key *key = &in->key[side][i];
            *key = key_of(in, &in->list[side].input[i]);
            key->is_paired = !set_add(&present[side], 31 * key->group + key->content);
        }
    }
    for (int side = 0; side < 2; side++) {
        for (struct key *key = in->key[side]; key < in->key[side] + in->list[side].count; key++)
            key->is_paired |= map_get(&present[!side], 31 * key->group + key->content) != NULL;
    }
    map_fini(&present[0]);
    map_fini(&present[1]);
}

/* ---- ranks ---- */

/* getenv(3) leaves no trace in a recording, but a script that reads a variable names it. */
static bool is_named_in_script(const struct input_list *list, const char *variable)
{
    for (const struct input *in = list->input; in < list->input + list->count; in++) {
        if ((in->type == INPUT_FILE || in->type == INPUT_COMMAND) && text_has_word(in->text, variable))
            return true;
    }
    return false;
}

static enum inputs_rank variable_rank(const struct inputs *in, const struct input *variable, bool is_in_both)
{
    if (is_in_both && secret_is_setting(variable->name, strlen(variable->name)))
        return is_named_in_script(&in->list[1], variable->name) ? INPUTS_ENVIRONMENT : INPUTS_INDIRECT;
    if (variable->owner)
        return variable->is_of_server ? INPUTS_SETTING : INPUTS_INDIRECT;
    bool is_used = strcasestr(variable->name, "seed") || is_named_in_script(&in->list[1], variable->name);
    return is_used ? INPUTS_SETTING : INPUTS_ENVIRONMENT;
}

/* A first run leaves its logs and build directories, and the second run finds them. */
static bool is_leftover(const struct input *const pair[2])
{
    return pair[0] && pair[1] && (pair[0]->is_created_later || pair[1]->is_created_later);
}

static enum inputs_rank rank_of(const struct inputs *in, const struct input *const pair[2])
{
    const struct input *input = pair[1] ? pair[1] : pair[0];
    const bool is_of_server = input->is_of_server || (pair[0] && pair[0]->is_of_server);
    if (input->type == INPUT_ANSWER)
        return INPUTS_ANSWER;
    if (!input->has_effect || !input_is_text(input))
        return INPUTS_INDIRECT;

    switch (input->type) {
    case INPUT_COMMAND:
        return is_of_server || !input->process->parent || strcasestr(input->text, "seed") ? INPUTS_SETTING
                                                                                          : INPUTS_INDIRECT;
    case INPUT_VARIABLE: return variable_rank(in, input, pair[0] && pair[1]);
    case INPUT_FILE: return input->is_generated ? INPUTS_GENERATED : INPUTS_SETTING;
    case INPUT_LOOKUP: return is_leftover(pair) && !is_of_server ? INPUTS_INDIRECT : INPUTS_PRESENCE;
    default: return INPUTS_SETTING;
    }
}

/* ---- differences ---- */

static struct inputs_difference *add_difference(struct inputs *in, enum inputs_rank rank, enum inputs_kind kind)
{
    if (in->differences[rank] == DIFFERENCES_MOST)
        return NULL;
    struct inputs_difference *d = &in->difference[rank][in->differences[rank]++];
    *d = (struct inputs_difference){.rank = rank, .kind = kind};
    return d;
}

/* A variable that names a file which the run read is a setting. */
static bool is_place(const struct input_list *list, const struct input *variable)
{
    if (!variable || variable->type != INPUT_VARIABLE || variable->owner)
        return false;
    const char *value = strchr(variable->text, '=');
    if (!value || *++value != '/')
        return false;
    for (const struct input *file = list->input; file < list->input + list->count; file++) {
        if (file->type == INPUT_FILE && text_is(file->name, value))
            return false;
    }
    return true;
}

static void report(struct inputs *in, const struct input *const pair[2])
{
    static const enum inputs_kind kinds[INPUT_TYPES] = {[INPUT_COMMAND] = INPUTS_STARTED_WITH,
                                                        [INPUT_VARIABLE] = INPUTS_STARTED_WITH,
                                                        [INPUT_FILE] = INPUTS_READ,
                                                        [INPUT_LOOKUP] = INPUTS_FOUND,
                                                        [INPUT_SEED] = INPUTS_SEEDED,
                                                        [INPUT_ANSWER] = INPUTS_RECEIVED};
    const struct input *input = pair[1] ? pair[1] : pair[0];
    if (*input->name && !set_add(&in->reported, map_text_key(input->name) + input->type))
        return;
    const bool are_places = is_place(&in->list[0], pair[0]) && is_place(&in->list[1], pair[1]);
    in->has_other_place |= are_places;
    struct inputs_difference *d =
        add_difference(in, rank_of(in, pair), input->is_missing ? INPUTS_NOT_FOUND : kinds[input->type]);
    if (!d)
        return;

    d->is_place = are_places;
    text_copy(input->process->node, d->process, sizeof d->process);
    for (int side = 0; side < 2; side++) {
        if (pair[side])
            event_name(pair[side]->process, pair[side]->sequence, d->event[side], sizeof d->event[side]);
    }
    inputs_quote(pair, &in->noise, &in->secrets, d);
}

/* One process stopped reading earlier than the other. */
static bool is_read_in_part(const struct input *part, const struct input *whole)
{
    if (part->is_whole || part->length + part->tail_length >= whole->length + whole->tail_length)
        return false;
    /* `read` in a shell stops after a line. Other programs ask for a block, and get less only at the end. A buffered
     * reader then asks for as much as fits beside the rest of a line. */
    const bool may_go_on = part->length % INPUT_BLOCK_LEAST == 0 || part->text[part->length - 1] == '\n' ||
                           part->length > BLOCK || part->tail_length;
    return may_go_on && part->length <= whole->length && !memcmp(part->text, whole->text, part->length);
}

/* How `go test` calls its compiler and linker depends on what its build cache holds. Their source files still count. */
static bool is_build_step(const struct input *input)
{
    return strstr(input->process->exe, "/pkg/tool/") && (input->type != INPUT_FILE || input->is_generated);
}

static bool is_comparable(const struct input *a, const struct input *b)
{
    if (b->type == INPUT_ANSWER)
        return input_is_text(a) && input_is_text(b);
    if (is_build_step(b))
        return false;
    if (b->type != INPUT_FILE)
        return !a->is_removed && !b->is_removed;
    if (b->is_generated && !(a->is_of_server || b->is_of_server)) /* The test looked at a log or a result. */
        return false;
    if (b->is_generated && !(input_is_text(a) && input_is_text(b)))
        return false;
    return !is_read_in_part(a, b) && !is_read_in_part(b, a);
}

static size_t common_prefix(const char *a, const char *b)
{
    size_t length = 0;
    while (a[length] && a[length] == b[length] && length < 4096)
        length++;
    return length;
}

/* The most similar input of the first run that is in the same group and has no partner yet. */
static const struct input *take_partner(struct inputs *in, size_t index)
{
    const struct input *input = &in->list[1].input[index], *best = NULL;
    size_t best_length = 0;
    for (size_t i = 0; i < in->list[0].count; i++) {
        const struct input *other = &in->list[0].input[i];
        if (in->key[0][i].is_paired || in->key[0][i].group != in->key[1][index].group || !is_comparable(other, input))
            continue;
        size_t length = common_prefix(other->text, input->text);
        if (!best || length > best_length) {
            best = other;
            best_length = length;
        }
    }
    if (best)
        in->key[0][best - in->list[0].input].is_paired = true;
    return best;
}

static const struct input *find_variable(const struct input_list *list, uint64_t owner, const char *name)
{
    for (const struct input *in = list->input; in < list->input + list->count; in++) {
        if (in->type == INPUT_VARIABLE && in->owner == owner && !strcmp(in->name, name))
            return in;
    }
    return NULL;
}

/* Unlike other inputs, a variable differs also if only one run has it. */
static void report_lone_variable(struct inputs *in, int side, size_t index)
{
    const struct input *variable = &in->list[side].input[index];
    const struct input_list *other = &in->list[!side];
    if (variable->type != INPUT_VARIABLE || find_variable(other, variable->owner, variable->name))
        return;
    /* A tool such as cat runs many times, before and after a script exports a variable. */
    if (variable->owner && (!variable->is_of_server || !map_get(&other->owners, variable->owner)))
        return;

    const struct input *pair[2];
    pair[side] = variable;
    pair[!side] = find_variable(other, 0, variable->name);
    if (!pair[!side] || in->key[!side][pair[!side] - other->input].content != in->key[side][index].content)
        report(in, pair);
}

static void find_differences(struct inputs *in)
{
    for (size_t i = 0; i < in->list[1].count; i++) {
        if (in->key[1][i].is_paired)
            continue;
        const struct input *pair[2] = {take_partner(in, i), &in->list[1].input[i]};
        if (pair[0])
            report(in, pair);
        else
            report_lone_variable(in, 1, i);
    }
    for (size_t i = 0; i < in->list[0].count; i++) {
        if (!in->key[0][i].is_paired)
            report_lone_variable(in, 0, i);
    }
}

static void find_randomness(struct inputs *in)
{
    for (int source = 0; source < RANDOM_SOURCES; source++) {
        const struct input_list *list = in->list;
        if (!list[0].random[source].process || !list[1].random[source].process ||
            list[0].random[source].digest == list[1].random[source].digest)
            continue;
        struct inputs_difference *d =
            add_difference(in, source == RANDOM_RUNTIME ? INPUTS_RUNTIME : INPUTS_RANDOM, INPUTS_DREW);
        for (int side = 0; d && side < 2; side++)
            event_name(list[side].random[source].process, list[side].random[source].sequence, d->event[side],
                       sizeof d->event[side]);
        return;
    }
}

struct inputs *inputs_create(const struct inputs_run run[2], struct drd_error *e)
{
    struct inputs *in = xcalloc(1, sizeof *in);
    struct diff_setup setup = {0};
    if (store_fact(run[0].run->store, "seed", NULL, 0))
        diff_setup_read(&setup, run);
    for (int side = 0; side < 2 && (setup.are_twins || setup.is_renamed) && setup.program[side]; side++)
        in->noise.run[side].build = xstrdup(setup.program[side]);
    diff_setup_fini(&setup);

    for (int side = 0; side < 2; side++) {
        if (!input_list_read(&in->list[side], &run[side], &in->noise.run[side], &in->secrets, e)) {
            inputs_destroy(in);
            return NULL;
        }
    }
    pair_equal_inputs(in);
    find_differences(in);
    find_randomness(in);
    return in;
}

void inputs_destroy(struct inputs *in)
{
    if (!in)
        return;
    for (int side = 0; side < 2; side++) {
        input_list_fini(&in->list[side]);
        free(in->key[side]);
    }
    noise_fini(&in->noise);
    secrets_fini(&in->secrets);
    map_fini(&in->reported);
    free(in);
}

bool inputs_are_cut(const struct inputs *in)
{
    return in && (in->list[0].is_cut || in->list[1].is_cut);
}

bool inputs_drop_surroundings(struct inputs *in, bool has_other_code)
{
    const bool are_unlike = has_other_code || in->has_other_place;
    bool has_dropped = false;
    for (int rank = 0; are_unlike && rank <= INPUTS_ENVIRONMENT; rank++) {
        size_t kept = 0;
        for (size_t i = 0; i < in->differences[rank]; i++) {
            if (rank != INPUTS_ENVIRONMENT && !in->difference[rank][i].is_place)
                in->difference[rank][kept++] = in->difference[rank][i];
        }
        has_dropped |= kept < in->differences[rank];
        in->differences[rank] = kept;
    }
    return has_dropped;
}

const struct inputs_difference *inputs_difference(const struct inputs *in, size_t index)
{
    for (int rank = 0; rank <= INPUTS_RUNTIME; rank++) {
        if (index < in->differences[rank])
            return &in->difference[rank][index];
        index -= in->differences[rank];
    }
    return NULL;
}

bool inputs_same_output(const struct inputs *in, const char *a, const char *b)
{
    return masked_hash(in, a, NOISE_OUTPUT) == masked_hash(in, b, NOISE_OUTPUT);
}

void inputs_hide_secrets(const struct inputs *in, char *text, size_t size)
{
    char *hidden = secrets_hide_known(&in->secrets, text);
    text_copy(hidden, text, size);
    free(hidden);
}

bool inputs_are_recorded(const struct inputs_run run[2])
{
    return store_has(run[0].run->store, STORE_STREAMS) && store_has(run[1].run->store, STORE_STREAMS);
}
