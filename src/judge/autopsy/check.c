#include "autopsy/check.h"

#include <stdarg.h>
#include <string.h>

#include "util/alloc.h"

#define FINDING_ROW(name, id, is_problem) {id, is_problem},
const struct finding_kind_row finding_kinds[FINDING_KIND_COUNT] = {FINDING_KINDS(FINDING_ROW)};

static char *word_keep(struct autopsy *a, const char *format, va_list args)
{
    char *text = NULL;
    if (vasprintf(&text, format, args) < 0)
        out_of_memory(0);
    return *ARRAY_ADD(a->words, a->word_count) = text;
}

const char *say(struct autopsy *a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    const char *text = word_keep(a, format, args);
    va_end(args);
    return text;
}

void finding_add(struct autopsy *a, struct finding f, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    f.text = word_keep(a, format, args);
    va_end(args);
    if (f.file)
        f.file = say(a, "%s", f.file);
    *ARRAY_ADD(a->finding, a->findings) = f;
}

bool autopsy_has_problem(const struct autopsy *a)
{
    for (size_t i = 0; i < a->findings; i++) {
        if (finding_kinds[a->finding[i].kind].is_problem)
            return true;
    }
    return false;
}

const char *say_verb(uint64_t set, const char *one, const char *several)
{
    return set & (set - 1) ? several : one;
}

const char *say_nodes(struct autopsy *a, uint64_t set)
{
    const char *text = "";
    uint64_t left = set;
    EACH_NODE (i, set) {
        text = say(a, "%s%s%s", text, left == set ? "" : say_verb(left, " and ", ", "), a->disk[i].name);
        left &= ~NODE(i);
    }
    return text;
}

const char *say_indexes(struct autopsy *a, uint64_t first, uint64_t last)
{
    return first == last ? say(a, "index %" PRIu64, first) : say(a, "indexes %" PRIu64 " to %" PRIu64, first, last);
}

uint64_t odd_node_take(const struct autopsy *a, uint64_t at_odds[], size_t *node)
{
    *node = 0;
    for (size_t i = 0; i < a->disks; i++) {
        if (__builtin_popcountll(at_odds[i]) >= __builtin_popcountll(at_odds[*node]))
            *node = i;
    }
    const uint64_t others = at_odds[*node];
    for (size_t i = 0; i < a->disks; i++)
        at_odds[i] &= ~NODE(*node);
    at_odds[*node] = 0;
    return others;
}

const struct disk *node_with_id(const struct autopsy *a, const char *id)
{
    EACH_NODE (i, a->peers) {
        if (*id && !strcmp(a->disk[i].id, id))
            return &a->disk[i];
    }
    return NULL;
}

uint64_t nodes_with_logs(const struct autopsy *a)
{
    uint64_t set = 0;
    EACH_NODE (i, a->peers)
        set |= a->disk[i].format->is_fallback ? 0 : NODE(i);
    return set;
}
