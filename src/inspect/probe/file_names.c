/* Resolves once what a hit would otherwise search for: the names of a probe file, and the statements of each word. */
#include <stdlib.h>

#include "probe/file.h"
#include "util/alloc.h"

const struct probe_name *probe_name_find(const struct probe_file *f, const char *text)
{
    return map_get(&f->names, map_text_key(text));
}

static struct probe_name *name_get(struct probe_file *f, const char *text)
{
    const uint64_t key = map_text_key(text);
    struct probe_name *name = map_get(&f->names, key);
    if (!name) {
        name = xmemdup(&(struct probe_name){xstrdup(text), .key = key}, sizeof *name);
        map_put(&f->names, key, name);
    }
    return name;
}

const struct probe_name *probe_name_take(struct probe_file *f, const char **text)
{
    char *word = expr_name_take(text);
    const struct probe_name *name = name_get(f, word);
    free(word);
    return name;
}

static const void *symbol_of(void *file, const char *text)
{
    return name_get(file, text);
}

static void block_link(struct probe_file *f, struct probe_block *b)
{
    for (size_t i = b->statements; i-- > 0;) {
        struct statement *s = &b->statement[i];
        s->next_alike = b->first[s->word];
        b->first[s->word] = s;
        for (size_t k = 0; k < PARTS; k++)
            expr_names_bind(s->value[k], symbol_of, f);
        expr_names_bind(s->list, symbol_of, f);
        expr_names_bind(s->condition, symbol_of, f);
    }
}

void probe_file_link(struct probe_file *f)
{
    block_link(f, &f->node);
    for (size_t i = 0; i < f->places; i++)
        block_link(f, &f->place[i]);
    for (const struct statement *s = block_find(&f->node, WORD_let); s; s = s->next_alike) {
        struct probe_name *name = name_get(f, s->name->text);
        name->definition = name->definition ?: s;
    }
    if (f->node_name)
        name_get(f, f->node_name)->is_node = true;
    f->entry_element = name_get(f, "e");
    f->entry_index = name_get(f, "i");
}

void probe_names_free(struct probe_file *f)
{
    for (size_t i = 0; i < f->names.capacity; i++) {
        const struct probe_name *name = f->names.slot[i].value;
        if (name)
            free(name->text);
    }
    map_free(&f->names);
}
