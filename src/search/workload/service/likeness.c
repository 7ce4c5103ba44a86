#include "workload/service/likeness.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"

#define DIGITS "0123456789"
#define ID_SAMPLES 3 /* Two different words may be two kinds of success. */
#define ID_LEAST 6   /* characters */

void likeness_learn(struct likeness *l, enum form_role role, const struct answer *a)
{
    if (answer_may_acknowledge(a))
        *ARRAY_ADD(l->of[role].item, l->of[role].count) = (struct form){a->status, fields_read(a->text)};
}

void likeness_add_name(struct likeness *l, const char *name)
{
    *ARRAY_ADD(l->name, l->names) = xstrdup(name);
}

static size_t forms_having(const struct forms *all, const struct field *f)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++)
        count += fields_have(&all->item[i].fields, f);
    return count;
}

/* ---- words that may be new ---- */

/* The words that the first writes of keys have at one place. */
struct spread {
    size_t words, distinct;
    size_t numbers; /* distinct words with a digit */
    size_t shortest, longest;
    size_t letters, characters;
    const struct field *first;
};

static struct spread spread_at(const struct likeness *l, const struct field *place)
{
    struct spread s = {.shortest = SIZE_MAX};
    const struct forms *samples = &l->of[FORM_SAMPLE];
    for (size_t i = 0; i < samples->count; i++) {
        const struct field *f = fields_at(&samples->item[i].fields, place);
        s.words += f != NULL;
        if (!f || forms_having(&(struct forms){samples->item, i}, f))
            continue;
        s.first = s.first ?: f;
        s.distinct++;
        s.numbers += strpbrk(f->word, DIGITS) != NULL;
        s.shortest = MIN(s.shortest, strlen(f->word));
        s.longest = MAX(s.longest, strlen(f->word));
        for (const char *at = f->word; *at; at++, s.characters++)
            s.letters += isalpha((unsigned char)*at) != 0;
    }
    return s;
}

/* An index of 0 or -1 often means a refusal. */
static bool is_varying_number(const struct spread *s, const char *word)
{
    const bool is_negative = *word == '-' && !word[strspn(word, "-" DIGITS)];
    return s->numbers > 1 && strpbrk(word, DIGITS) && word[strspn(word, "0-")] && !is_negative;
}

/* A word for an error may look like an id, but it comes again. */
static bool is_id(const struct likeness *l, const struct spread *s, const struct field *f)
{
    const bool has_ids = s->words >= ID_SAMPLES && s->distinct == s->words && s->shortest >= ID_LEAST;
    if (!has_ids || 2 * s->letters < s->characters)
        return false;
    const size_t slack = s->longest - s->shortest;
    const bool fits = strlen(f->word) + slack >= s->shortest && strlen(f->word) <= s->longest + slack;
    return fits && forms_having(&l->of[FORM_SEEN], f) <= 1;
}

static bool is_node_number(const struct likeness *l, const char *text)
{
    char *end;
    const unsigned long number = strtoul(text, &end, 10);
    return isdigit((unsigned char)*text) && !*end && number >= 1 && number <= l->nodes;
}

/* As in n2, node-2 and 127.0.0.1:5100. */
static bool names_node(const struct likeness *l, const char *word)
{
    const char *port = strrchr(word, ':');
    for (size_t i = 0; i < l->names; i++) {
        if (text_is(l->name[i], port ? port + 1 : word))
            return true;
    }
    return isalpha((unsigned char)*word) && is_node_number(l, word + strcspn(word, DIGITS));
}

/* A small number may be a node, or the result. The result is the first word that all samples share, or one in which a
 * refusal differs. */
static bool may_tell_result(const struct likeness *l, const struct field *sample)
{
    const struct forms *refusals = &l->of[FORM_REFUSAL];
    for (size_t i = 0; i < refusals->count; i++) {
        const struct fields *refusal = &refusals->item[i].fields;
        if (fields_at(refusal, sample) && !fields_have(refusal, sample))
            return true;
    }
    const struct forms *samples = &l->of[FORM_SAMPLE];
    const struct fields *first = &samples->item->fields;
    for (const struct field *f = first->item; f < first->item + first->count; f++) {
        if (f->ordinal && forms_having(samples, f) == samples->count)
            return field_shares_place(f, sample);
    }
    return true;
}

static bool is_other_node(const struct likeness *l, const struct field *sample, const char *word)
{
    if (is_node_number(l, sample->word) && is_node_number(l, word))
        return !may_tell_result(l, sample);
    return names_node(l, sample->word) && names_node(l, word);
}

static bool field_is_like_samples(const struct likeness *l, const struct field *f)
{
    if (forms_having(&l->of[FORM_SAMPLE], f) || forms_having(&l->of[FORM_REPLACING], f))
        return true;
    const struct spread s = spread_at(l, f);
    if (!f->ordinal || !s.first)
        return false;
    return is_varying_number(&s, f->word) || is_id(l, &s, f) || is_other_node(l, s.first, f->word);
}

/* ---- whole answers ---- */

static bool all_have_place(const struct forms *all, const struct field *place)
{
    for (size_t i = 0; i < all->count; i++) {
        if (!fields_at(&all->item[i].fields, place))
            return false;
    }
    return true;
}

/* The answer may lack a field of a sample if another sample lacks it too. */
static bool covers_sample(const struct forms *samples, int status, const struct fields *answer)
{
    for (const struct form *s = samples->item; s < samples->item + samples->count; s++) {
        bool covers = s->status == status && (answer->count || !s->fields.count);
        for (size_t i = 0; covers && i < s->fields.count; i++)
            covers = fields_at(answer, &s->fields.item[i]) || !all_have_place(samples, &s->fields.item[i]);
        if (covers)
            return true;
    }
    return false;
}

bool likeness_matches(const struct likeness *l, const struct answer *a)
{
    if (!answer_may_acknowledge(a))
        return false;
    struct fields answer = fields_read(a->text);
    bool matches = covers_sample(&l->of[FORM_SAMPLE], a->status, &answer) ||
                   covers_sample(&l->of[FORM_REPLACING], a->status, &answer);
    for (size_t i = 0; matches && i < answer.count; i++)
        matches = field_is_like_samples(l, &answer.item[i]);
    fields_fini(&answer);
    return matches;
}
