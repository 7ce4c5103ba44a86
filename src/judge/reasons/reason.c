#include "reasons/reason.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define REASON_SHAPE_ID(name, id) id,
const char *const reason_shape_ids[REASON_SHAPE_COUNT] = {REASON_SHAPES(REASON_SHAPE_ID)};

enum silent { SILENT_NOBODY, SILENT_NODE, SILENT_PEER };

static const struct {
    enum reason_shape shape;
    enum silent silent;
} kinds[REASON_KINDS] = {
#define REASON(name, shape, silent, words) {SHAPE_##shape, SILENT_##silent},
#include "reasons/reasons.def"
#undef REASON
};

void reasons_init(struct reasons *all, const struct store_process *process, size_t processes, uint64_t begin)
{
    *all = (struct reasons){.process = process, .processes = processes, .begin = begin};
}

void reasons_fini(struct reasons *all)
{
    for (size_t i = 0; i < all->texts; i++)
        free(all->text[i]);
    free((void *)all->text);
    free(all->item);
    reasons_init(all, all->process, all->processes, all->begin);
}

static const char *text_keep(struct reasons *all, const char *text)
{
    if (!text || !*text)
        return NULL;
    char *copy = xstrdup(text);
    *ARRAY_ADD(all->text, all->texts) = copy;
    return copy;
}

struct reason *reasons_add(struct reasons *all, struct reason reason)
{
    char event[REASON_EVENT] = "";
    const struct store_process *p =
        reason.at.time ? store_process_find(all->process, all->processes, reason.at.process) : NULL;
    if (p)
        event_name(p, reason.at.sequence, event, sizeof event);

    reason.event = p ? text_keep(all, event) : "";
    reason.node = text_keep(all, reason.node);
    reason.peer = text_keep(all, reason.peer);
    reason.text = text_keep(all, reason.text);
    reason.detail = text_keep(all, reason.detail);
    struct reason *added = ARRAY_ADD(all->item, all->count);
    *added = reason;
    return added;
}

void reasons_move(struct reasons *all, size_t first, size_t to)
{
    const size_t moved = all->count - first;
    if (!moved || to >= first)
        return;

    struct reason *copy = xmemdup(all->item + first, moved * sizeof *copy);
    memmove(all->item + to + moved, all->item + to, (first - to) * sizeof *copy);
    memcpy(all->item + to, copy, moved * sizeof *copy);
    free(copy);

    for (struct reason *r = all->item; r < all->item + all->count; r++) {
        if (r->explains > first)
            r->explains -= first - to;
        else if (r->explains > to)
            r->explains += moved;
    }
}

const char *reasons_names(struct reasons *all, const char **name, size_t count)
{
    char *text = NULL;
    size_t length = 0;
    FILE *out = xopen_memstream(&text, &length);
    qsort((void *)name, count, sizeof *name, text_version_order);
    for (size_t i = 0; i < count; i++) {
        if (!i || strcmp(name[i - 1], name[i]) != 0)
            fprintf(out, "%s\n", name[i]);
    }
    fclose(out);
    *ARRAY_ADD(all->text, all->texts) = text;
    return text;
}

enum reason_shape reasons_shape(const struct reasons *all, size_t first)
{
    for (size_t i = first; i < all->count; i++) {
        if (kinds[all->item[i].kind].shape)
            return kinds[all->item[i].kind].shape;
    }
    return SHAPE_NONE;
}

bool reasons_are_injected(const struct reasons *all, size_t first)
{
    for (size_t i = first; i < all->count; i++) {
        if (all->item[i].is_injected)
            return true;
    }
    return false;
}

bool reasons_report(const struct reasons *all, const void *source)
{
    for (size_t i = 0; source && i < all->count; i++) {
        if (all->item[i].source == source)
            return true;
    }
    return false;
}

const char *reason_silent_node(const struct reason *r)
{
    switch (kinds[r->kind].silent) {
    case SILENT_NODE: return r->node;
    case SILENT_PEER: return r->peer;
    default: return NULL;
    }
}

bool reason_is_context(const struct reason *r)
{
    switch (r->kind) {
    case REASON_MAJORITY_IDLE:
    case REASON_MAJORITY_SILENT:
    case REASON_NO_TERM_RAISED:
    case REASON_VOTERS_UNKNOWN:
    case REASON_UNKNOWN:
    case REASON_UNREAD:
    case REASON_LOG_ENDS:
    case REASON_UNFORCED:
    case REASON_LAST_CONTACT: return true;
    default: return r->is_likely;
    }
}

bool reason_is_lawful(const struct reason *r)
{
    return r->kind == REASON_REFUSED_TERM || r->kind == REASON_REFUSED_LOG || r->kind == REASON_REFUSED_VOTED;
}

bool reasons_have_line(const struct reasons *all)
{
    for (size_t i = 0; i < all->count; i++) {
        if (!all->item[i].is_hidden && !all->item[i].continues)
            return true;
    }
    return false;
}
