#include "verdict/usage_reasons.h"

#define MINOR_SHARE 5 /* A smaller part of the whole is not worth a line. */

static void details_add(struct reasons *out, const struct usage *u, const struct usage_part *part)
{
    const bool has_peer = part->peer || *part->hosts;
    if (has_peer && MINOR_SHARE * part->of_peer >= part->count)
        reasons_add(out, (struct reason){.kind = part->holder == USAGE_ACCEPTED ? REASON_HELD_FROM : REASON_HELD_TO,
                                         .count = part->of_peer,
                                         .peer = part->peer ? part->peer->node : NULL,
                                         .text = part->hosts,
                                         .continues = true});
    if (MINOR_SHARE * part->abandoned >= part->count)
        reasons_add(out, (struct reason){.kind = REASON_NEVER_CLOSED,
                                         .node = u->process->node,
                                         .count = part->abandoned,
                                         .continues = true});
    if (part->is_steady)
        reasons_add(
            out,
            (struct reason){.kind = REASON_GREW_STEADILY, .from = part->first, .until = part->last, .continues = true});
}

void usage_add(struct reasons *out, const struct usage *u, size_t explains)
{
    static const enum reason_kind kinds[] = {
        [USAGE_ACCEPTED] = REASON_HELD_ACCEPTED, [USAGE_DIALLED] = REASON_HELD_DIALLED,
        [USAGE_FILES] = REASON_HELD_FILES,       [USAGE_PIPES] = REASON_HELD_PIPES,
        [USAGE_SOCKETS] = REASON_HELD_SOCKETS,   [USAGE_OTHER] = REASON_HELD_OTHER};
    if (!u || reasons_report(out, u))
        return;

    struct reason r = {.explains = explains, .at = u->at, .node = u->process->node, .source = u};
    if (u->kind == USAGE_MEMORY) {
        r.kind = REASON_MEMORY_GREW;
        r.total = u->earlier;
        r.from = u->earlier_time;
        reasons_add(out, r);
        reasons_add(out, (struct reason){.kind = REASON_MEMORY_REACHED, .total = u->total, .continues = true});
        return;
    }
    for (const struct usage_part *part = u->part; part < u->part + u->parts; part++) {
        if (part > u->part && MINOR_SHARE * part->bytes < u->total)
            break;
        r.kind = u->kind == USAGE_DISK ? REASON_FILES_GREW : kinds[part->holder];
        r.text = part->text;
        r.count = u->kind == USAGE_DISK && part->count == 1 ? 0 : part->count;
        r.total = u->kind == USAGE_DISK ? part->bytes : u->limit;
        r.seen = u->kind == USAGE_DISK ? 0 : u->total;
        reasons_add(out, r);
        details_add(out, u, part);
    }
}
