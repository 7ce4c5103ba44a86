/* One line per effect: kind, time, from, to, node and path, with tabs between. */
#include "store/disk_effects.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store/store.h"
#include "util/alloc.h"

enum { FIELD_KIND, FIELD_TIME, FIELD_FROM, FIELD_TO, FIELD_NODE, FIELD_PATH, FIELDS };

static const char *const kind_words[DISK_EFFECT_KINDS] = {
    [DISK_POWER_FAILED] = "power", [DISK_NAME_UNDONE] = "undone", [DISK_REVERTED] = "reverted",
    [DISK_RESIZED] = "resized",    [DISK_FLIPPED] = "flipped",    [DISK_TRUNCATED] = "truncated",
};

void disk_effects_add(struct disk_effects *all, struct disk_effect effect)
{
    effect.node = xstrdup(effect.node);
    effect.path = xstrdup(effect.path ? effect.path : "");
    *ARRAY_ADD(all->item, all->count) = effect;
}

void disk_effects_fini(struct disk_effects *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->item[i].node);
        free(all->item[i].path);
    }
    free(all->item);
    *all = (struct disk_effects){0};
}

char *disk_effects_text(const struct disk_effects *all)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < all->count; i++) {
        const struct disk_effect *d = &all->item[i];
        if (!strpbrk(d->node, "\t\n") && !strchr(d->path, '\n'))
            fprintf(out, "%s\t%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\t%s\t%s\n", kind_words[d->kind], d->time, d->from,
                    d->to, d->node, d->path);
    }
    fclose(out);
    return text;
}

static void line_parse(struct disk_effects *all, char *line)
{
    char *field[FIELDS];
    for (size_t i = 0; i < FIELD_PATH; i++)
        field[i] = strsep(&line, "\t");
    field[FIELD_PATH] = line;

    for (enum disk_effect_kind kind = 0; line && kind < DISK_EFFECT_KINDS; kind++) {
        if (!strcmp(field[FIELD_KIND], kind_words[kind]))
            disk_effects_add(all, (struct disk_effect){.kind = kind,
                                                       .time = strtoull(field[FIELD_TIME], NULL, 10),
                                                       .from = strtoull(field[FIELD_FROM], NULL, 10),
                                                       .to = strtoull(field[FIELD_TO], NULL, 10),
                                                       .node = field[FIELD_NODE],
                                                       .path = field[FIELD_PATH]});
    }
}

void disk_effects_parse(struct disk_effects *all, const char *text)
{
    char *copy = xstrdup(text);
    for (char *rest = copy; rest;)
        line_parse(all, strsep(&rest, "\n"));
    free(copy);
}

void disk_effects_load(struct disk_effects *all, struct store *s)
{
    char *text = store_fact_text(s, DISK_EFFECTS_FACT);
    disk_effects_parse(all, text);
    free(text);
}
