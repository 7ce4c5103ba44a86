#include "util/sentence.h"

#include <inttypes.h>
#include <string.h>

#include "util/text.h"

const char *const sentence_kind_names[SENTENCE_KINDS] = {
    [SENTENCE_WORDS] = "text",    [SENTENCE_TEXT] = "text",     [SENTENCE_SUBJECT] = "node", [SENTENCE_NODE] = "node",
    [SENTENCE_EVENT] = "event",   [SENTENCE_ENTRY] = "entry",   [SENTENCE_TERM] = "term",    [SENTENCE_INDEX] = "index",
    [SENTENCE_NUMBER] = "number", [SENTENCE_DIGEST] = "digest",
};

static bool is_number(enum sentence_kind kind)
{
    return kind >= SENTENCE_TERM;
}

static void add_words(struct sentence *s, const char *words, size_t length)
{
    if (length && s->parts < SENTENCE_PARTS)
        s->part[s->parts++] =
            (struct sentence_part){.kind = SENTENCE_WORDS, .length = (uint16_t)length, .words = words};
}

/* A name that is empty is no part. */
static void add_name(struct sentence *s, enum sentence_kind kind, const char *name, size_t length)
{
    const size_t room = sizeof s->names - s->used;
    length = length < room ? length : room;
    if (!length || s->parts == SENTENCE_PARTS)
        return;
    memcpy(s->names + s->used, name, length);
    s->part[s->parts++] = (struct sentence_part){.kind = (uint8_t)kind, .at = s->used, .length = (uint16_t)length};
    s->used = (uint16_t)(s->used + length);
}

static void add_sentence(struct sentence *s, const struct sentence *other)
{
    for (size_t i = 0; i < other->parts; i++) {
        const struct sentence_part *part = &other->part[i];
        if (part->kind == SENTENCE_WORDS)
            add_words(s, part->words, part->length);
        else if (!is_number(part->kind))
            add_name(s, part->kind, other->names + part->at, part->length);
        else if (s->parts < SENTENCE_PARTS)
            s->part[s->parts++] = *part;
    }
}

static void add_said(struct sentence *s, const struct said *said)
{
    if (said->is_sentence)
        add_sentence(s, said->sentence);
    else if (!is_number(said->kind))
        add_name(s, said->kind, said->text, strlen(said->text));
    else if (s->parts < SENTENCE_PARTS)
        s->part[s->parts++] = (struct sentence_part){.kind = (uint8_t)said->kind, .number = said->number};
}

static const char *find_gap(const char *form)
{
    while ((form = strchr(form, '{')) && form[1] != '}')
        form++;
    return form;
}

void sentence_add(struct sentence *s, const char *form, const struct said *said, size_t count)
{
    size_t taken = 0;
    for (const char *gap; (gap = find_gap(form)) && taken < count; form = gap + 2) {
        add_words(s, form, (size_t)(gap - form));
        add_said(s, &said[taken++]);
    }
    add_words(s, form, strlen(form));
}

void sentence_list(struct sentence *s, const char *const *name, size_t names)
{
    for (size_t i = 0; i < names; i++) {
        const bool is_last = i + 1 == names;
        if (i)
            sentence_say(s, is_last ? " and " : ", ");
        sentence_say(s, "{}", say_node(name[i]));
    }
}

static bool part_is(const struct sentence *s, size_t i, enum sentence_kind kind, const char *name)
{
    const struct sentence_part *part = &s->part[i];
    return part->kind == kind && part->length == strlen(name) && !memcmp(s->names + part->at, name, part->length);
}

bool sentence_is_of(const struct sentence *s, const char *node)
{
    return s->parts > 0 && part_is(s, 0, SENTENCE_SUBJECT, node);
}

bool sentence_names(const struct sentence *s, const char *node)
{
    for (size_t i = 0; i < s->parts; i++) {
        if (part_is(s, i, SENTENCE_SUBJECT, node) || part_is(s, i, SENTENCE_NODE, node))
            return true;
    }
    return false;
}

struct sentence sentence_map(const struct sentence *s, sentence_mapping *map, const void *context)
{
    struct sentence mapped = {0};
    for (const struct sentence_part *part = s->part; part < s->part + s->parts; part++) {
        if (part->kind == SENTENCE_WORDS || is_number(part->kind)) {
            mapped.part[mapped.parts++] = *part;
            continue;
        }
        char words[SENTENCE_NAMES + 1], room[SENTENCE_NAMES + 1];
        snprintf(words, sizeof words, "%.*s", (int)part->length, s->names + part->at);
        const char *name = map(context, part->kind, words, room, sizeof room);
        add_name(&mapped, part->kind, name, strlen(name));
    }
    return mapped;
}

const char *sentence_words(const struct sentence *s, size_t i, char number[24], size_t *length)
{
    const struct sentence_part *part = &s->part[i];
    *length = part->length;
    if (part->kind == SENTENCE_WORDS)
        return part->words;
    if (!is_number(part->kind))
        return s->names + part->at;
    if (part->kind == SENTENCE_DIGEST)
        snprintf(number, 24, "%016" PRIx64, part->number);
    else
        text_number(part->number, number, 24);
    *length = strlen(number);
    return number;
}

static char *text_from(const struct sentence *s, size_t first, size_t skipped, char *out, size_t size)
{
    size_t used = 0;
    for (size_t i = first; i < s->parts; i++, skipped = 0) {
        char number[24];
        size_t length;
        const char *words = sentence_words(s, i, number, &length) + skipped;
        length -= skipped;
        if (length >= size - used)
            length = size - used - 1;
        memcpy(out + used, words, length);
        used += length;
    }
    out[used] = '\0';
    return out;
}

char *sentence_text(const struct sentence *s, char *out, size_t size)
{
    return text_from(s, 0, 0, out, size);
}

char *sentence_predicate(const struct sentence *s, const char *node, char *out, size_t size)
{
    if (!sentence_is_of(s, node) || s->parts < 2 || s->part[1].kind != SENTENCE_WORDS)
        return sentence_text(s, out, size);
    const bool starts_with_blank = s->part[1].length && *s->part[1].words == ' ';
    return starts_with_blank ? text_from(s, 1, 1, out, size) : sentence_text(s, out, size);
}
