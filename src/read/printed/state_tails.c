#include "printed/state_tails.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

enum evidence {
    IS_NO_COMMAND = 1, /* It followed an empty log, or a closing quote. */
    IS_NO_LOG = 2,     /* It followed an entry, or has a key. "log= [...]" is a log in another syntax. */
};

struct bare_end {
    int64_t index;
    uint64_t term;
    char text[];
};

static int64_t first_of(const struct state_line *line)
{
    return line->has[STATE_FIRST] ? line->first : line->snapshot + 1;
}

/* An entry loses the affix when another entry follows it. */
static bool has_lost_affix(const struct bare_end *end, const struct state_line *line)
{
    const int64_t place = end->index - first_of(line);
    if (place < 0 || place + 1 >= (int64_t)line->entries || line->entry[place].term != end->term)
        return false;
    const struct state_entry *e = &line->entry[place];
    return text_starts(end->text, (const char *)line->texts.data + e->offset) &&
           ispunct((unsigned char)end->text[e->length]);
}

static void affix_see(struct state_tails *all, uint64_t output, const struct state_line *line)
{
    const uint64_t key = map_pair_key(output, map_text_key(line->id));
    struct bare_end *end = map_remove(&all->ends, key);
    if (line->has_affix || (end && has_lost_affix(end, line)))
        map_put(&all->affixed, output, all);
    free(end);
    if (!line->ends_bare)
        return;

    const struct state_entry *last = &line->entry[line->entries - 1];
    end = xmalloc(sizeof *end + last->length + 1);
    *end = (struct bare_end){first_of(line) + (int64_t)line->entries - 1, last->term};
    memcpy(end->text, line->texts.data + last->offset, last->length + 1);
    map_put(&all->ends, key, end);
}

void state_tails_see(struct state_tails *all, uint64_t output, const struct state_line *line)
{
    affix_see(all, output, line);
    if (line->has_affix)
        return;
    if (!line->tail.is_present) {
        if (line->ends_with_log)
            map_put(&all->bare, output, all);
        return;
    }
    uintptr_t evidence = (uintptr_t)map_get(&all->names, line->tail.name);
    evidence |= line->tail.is_apart ? IS_NO_COMMAND : 0;
    evidence |= line->entries || line->tail.has_key ? IS_NO_LOG : 0;
    assert(evidence);
    map_put(&all->names, line->tail.name, (void *)evidence);
}

bool state_tails_are_fields(const struct state_tails *all, uint64_t output, const struct state_line *line)
{
    assert(line->tail.is_present);
    const uintptr_t evidence = (uintptr_t)map_get(&all->names, line->tail.name);
    return evidence == (IS_NO_COMMAND | IS_NO_LOG) && !map_get(&all->bare, output);
}

bool state_tails_spoil_end(const struct state_tails *all, uint64_t output, const struct state_line *line)
{
    return line->ends_bare && map_get(&all->affixed, output);
}

void state_tails_fini(struct state_tails *all)
{
    map_fini(&all->names);
    map_fini(&all->bare);
    map_free(&all->ends);
    map_fini(&all->affixed);
}
