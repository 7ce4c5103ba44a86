/* The replays that find origins. */
#include <stdlib.h>

#include "probe/moves.h"
#include "probe/resident.h"
#include "protocol/probed.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/text.h"

/* The replayed process may have written the result, so its indexes are checked. */
static void replay(struct nodes n, const bool *wanted)
{
    struct drd_error ignored = {0};
    struct origins *all = n.origins;
    struct session_client client = nodes_client(&n);
    client.offer = resident_offer;
    origins_fini(all);
    session_run(n.run, wanted, &client, &ignored);

    clusters_assign(n.life, n.lives);
    moves_find(&n);
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++) {
        struct origin o = all->item[i];
        const bool has_bytes = o.first_byte <= all->bytes && o.bytes <= all->bytes - o.first_byte;
        const bool has_words = o.first_word <= all->bytes && o.words <= all->bytes - o.first_word;
        if (!has_bytes || !has_words || o.type > RAFT_CLIENT_RESULT || o.self >= n.facts ||
            !nodes_fact_is_kept(&n, o.self))
            continue;
        const struct life *life = n.fact[o.self].life;
        o.self = map_text_key((life->moved_from ?: life)->id);
        all->item[kept++] = o;
    }
    all->count = kept;
    nodes_fini(&n);
}

/* Returns whether there are returns whose visits only a second replay can count. */
static bool returns_want(struct origins *all)
{
    struct origins_wanted *w = &all->wanted;
    for (size_t i = 0; i < all->count && w->returns < ORIGIN_RETURNS; i++) {
        const struct tracer_visit *v = &all->item[i].visit;
        if (!v->number && v->event >= w->from &&
            !memmem(w->return_address, w->returns * sizeof v->pc, &v->pc, sizeof v->pc))
            w->return_address[w->returns++] = v->pc;
    }
    return w->returns > 0;
}

static void process_read(struct nodes n, size_t index)
{
    enum probe_mode *mode = xcalloc(n.run->processes, sizeof *mode);
    bool *wanted = xcalloc(n.run->processes, sizeof *wanted);
    wanted[index] = true;
    n.mode = mode;
    replay(n, wanted);
    if (returns_want(n.origins))
        replay(n, wanted);
    free(wanted);
    free(mode);
}

void origins_read(struct origins *out, const struct probe_request *r, uint32_t process, uint64_t from, uint64_t until)
{
    const struct store_process *p = store_process_find(r->process, r->processes, process);
    if (!p)
        return;

    struct probe_file *file[FILES_MOST];
    char applied[64] = "";
    char *text = store_fact_text(r->store, OWN_PROBES_FACT);
    const struct probe_request own = {r->store, p, 1, "the probe file", .text = *text ? text : NULL};
    const struct probe_run run = {r->store, r->process, r->processes, r->is_implicit, .progress = r->progress};
    struct nodes n = {&run, file, probe_files_load(&own, file, NULL), .origins = out};
    out->wanted = (struct origins_wanted){from, .until = until};
    store_fact(r->store, PROBED_FACT, applied, sizeof applied);
    for (size_t i = 1; i < n.files; i++) { /* The program may have a second library that it does not use. */
        if (text_is(file[i]->name, applied)) {
            n.file += i;
            n.files = 1;
        }
    }
    if (n.files && ((p->forked && *applied) || probe_has_file(&own, PROBE_NEEDS_NODES, NULL)))
        process_read(n, (size_t)(p - r->process));
    probe_files_free(file);
    free(text);
}

void origins_fini(struct origins *o)
{
    free(o->item);
    free(o->byte);
    *o = (struct origins){.wanted = o->wanted};
}
