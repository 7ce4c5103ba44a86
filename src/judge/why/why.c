#include "why/why.h"

#include <limits.h>
#include <stdlib.h>

#include "store/file_cache.h"
#include "util/alloc.h"
#include "util/term.h"
#include "why/anchors.h"
#include "why/not_code.h"

#define EVENTS_NARROW 1500
#define EVENTS_WIDE 15000 /* several election timeouts of an etcd server */
#define EVENTS_AFTER 64   /* A step goes on after its first fact. */

static struct progress bar = {.what = "following values", .has_lines = true};

static void bar_step(uint64_t done, uint64_t total)
{
    progress_step(&bar, done, total);
}

static void why_graph_free(struct why_graph *g)
{
    free(g->tests_type);
    routines_free(g->routines);
    anchors_free(g->anchors);
    namer_destroy(g->namer);
    graph_free(g->graph);
    free(g);
}

void why_fini(struct why *w)
{
    while (w->graphs) {
        struct why_graph *g = w->graphs;
        w->graphs = g->next;
        why_graph_free(g);
    }
    for (size_t i = 0; i < w->codes.capacity; i++)
        code_close(w->codes.slot[i].value);
    map_fini(&w->codes);
    for (size_t i = 0; i < w->home_anchors.capacity; i++) {
        if (w->home_anchors.slot[i].value)
            anchors_free(w->home_anchors.slot[i].value);
    }
    map_fini(&w->home_anchors);
    why_facts_free(&w->facts);
    links_free(w->links);
    w->links = NULL;
}

struct code *why_code(struct why *w, uint32_t process, struct drd_error *e)
{
    struct code *code = map_get(&w->codes, process) ?: code_open(run_of(w->store, NULL), process, w->also, e);
    if (code)
        map_put(&w->codes, process, code);
    return code;
}

bool why_input_origin(const struct why_graph *g, uint32_t input, struct byte_origin *out)
{
    struct why *w = g->why;
    w->links = w->links ?: links_read(w->store);
    return links_origin(w->links, g->graph->process, graph_op(g->graph, input), out);
}

/* An event near the start of a window has too little history there. */
static bool window_serves(const struct why_window *window, uint32_t process, uint64_t event)
{
    const uint64_t first = window->from ? window->from + (window->until - window->from) / 4 : 0;
    return window->process == process && first <= event && event <= window->until;
}

static uint64_t window_reach(const struct why_window *window)
{
    return window->from ? window->until - window->from : UINT64_MAX;
}

bool why_widen(const struct why_graph *g)
{
    const bool is_narrow = !g->why->events && !g->why->is_brief && g->reach < EVENTS_WIDE;
    g->why->is_wide |= is_narrow;
    return is_narrow;
}

static struct why_graph *why_graph_make(struct why *w, struct why_window window, struct drd_error *e)
{
    char cache[PATH_MAX];
    struct graph_request r = {run_of(w->store, NULL), .number = window.process};
    r.code = why_code(w, r.number, e);
    if (!r.code)
        return NULL;

    r.also = w->also;
    r.from = window.from;
    r.until = window.until;
    r.is_implicit = w->is_implicit;
    r.cache = file_cache_path(WHY_CACHE, true, cache) ? cache : NULL;
    r.progress = bar_step;
    bar.has_lines = !w->is_implicit;
    for (const struct why_graph *earlier = w->graphs; earlier; earlier = earlier->next)
        graph_rest(earlier->graph); /* Each may have 320 MB. */
    struct anchors *anchors = anchors_prepare(w, &r);
    struct graph *graph = graph_make(&r, e);
    progress_finish(&bar);
    if (!graph) {
        anchors_free(anchors);
        return NULL;
    }

    struct why_graph *g = xmalloc(sizeof *g);
    *g = (struct why_graph){w, graph, namer_create(graph), anchors, w->graphs, .reach = window_reach(&window)};
    w->graphs = g;
    anchors_bind(anchors, g, &r);
    return g;
}

struct why_graph *why_graph_at(struct why *w, uint32_t process, uint64_t event, struct drd_error *e)
{
    const struct store_process *p = store_process_find(w->names.process, w->names.processes, process);
    if (!p) {
        error_set(e, DRD_EXIT_CANNOT, "the process was not recorded");
        return NULL;
    }

    const bool ends_at_panic = w->panic.process == process && event <= w->panic.until + EVENTS_AFTER;
    const uint64_t end = ends_at_panic ? w->panic.until : p->events;
    event = event < end ? event : end;
    const uint64_t least_reach = w->is_wide && !w->events ? EVENTS_WIDE : 0;
    for (struct why_graph *g = w->graphs; g; g = g->next) {
        const struct graph *made = g->graph;
        if (g->reach >= least_reach &&
            window_serves(&(struct why_window){made->process, made->from, made->until + 1}, process, event))
            return g;
    }
    for (size_t i = w->windows; i--;) {
        if (window_reach(&w->window[i]) < least_reach || !window_serves(&w->window[i], process, event))
            continue;
        struct why_graph *g = why_graph_make(w, w->window[i], e);
        if (!g || g->graph->from <= event)
            return g;
        break;
    }

    /* A short run costs little more than its end, and no trail leaves it. */
    const bool is_narrow = !w->is_wide && event > 2 * EVENTS_NARROW;
    const uint64_t by_default = is_narrow ? EVENTS_NARROW : EVENTS_WIDE;
    const uint64_t before = w->events ?: by_default;
    const uint64_t until = event + EVENTS_AFTER < end ? event + EVENTS_AFTER : end;
    const struct why_window window = {process, event > before ? event - before : 0, until};
    w->windows %= WHY_WINDOWS;
    w->window[w->windows++] = window;
    return why_graph_make(w, window, e);
}
