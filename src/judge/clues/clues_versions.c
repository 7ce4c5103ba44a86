/* Peers that run different versions, and nodes whose version changed between two starts. */
#include <stdlib.h>
#include <string.h>

#include "clues/clue_search.h"
#include "failure/process_version.h"
#include "util/alloc.h"
#include "util/text.h"

#define EARLIER_LIVES 8 /* A node that fails after its upgrade is restarted many times. */
#define LINES_MOST 3

/* One life of a server. */
struct life_version {
    const struct incident_server *server; /* NULL: there is none */
    struct process_version version;
};

struct node_versions {
    struct life_version now;
    struct life_version earlier; /* the latest life with another version */
    uint64_t changed;            /* ns: the first start after that life */
    bool is_as_before;           /* Its previous life is known to have had the same version. */
};

struct clue_versions {
    struct node_versions node[CLUE_NODES];
};

static struct life_version life_read(const struct conclusion_run *run, const struct incident_server *server)
{
    struct life_version life = {.server = server};
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        if (p->exe == server->program)
            process_version_read(&life.version, run->store, p);
    }
    return life;
}

/* Two programs with nothing in common are not two versions of one program. */
static bool are_one_product(const struct life_version *a, const struct life_version *b)
{
    for (const struct version_mark *m = a->version.mark; m < a->version.mark + a->version.marks; m++) {
        if (m->source <= VERSION_MODULE && *m->version.product && process_version_find(&b->version, m))
            return true;
    }
    return clue_are_peers(a->server, b->server);
}

static const struct version_mark *difference(const struct life_version *a, const struct life_version *b)
{
    return are_one_product(a, b) ? process_version_difference(&a->version, &b->version) : NULL;
}

static void node_read(struct node_versions *n, const struct clue_search *s, const struct conclusion_run *run,
                      const struct incident_server *latest)
{
    size_t lives = 0;
    n->now = life_read(run, latest);
    n->changed = latest->start;
    for (const struct incident_server *v = latest; !n->earlier.server && v-- > s->incidents->server;) {
        if (strcmp(v->process->node, latest->process->node) != 0)
            continue;
        struct life_version life = life_read(run, v);
        if (!lives++)
            n->is_as_before = process_version_is_same(&n->now.version, &life.version);
        if (difference(&n->now, &life)) {
            n->earlier = life;
            return;
        }
        n->changed = v->start;
        process_version_fini(&life.version);
        if (lives == EARLIER_LIVES)
            return;
    }
}

/* "etcd 3.4.3". The caller frees it. */
static char *mark_text(const struct version_mark *m)
{
    if (m->source == VERSION_BUILD)
        return xasprintf("the build %s", m->version.number);
    return xasprintf("%s %s", *m->version.product ? m->version.product : "version", m->version.number);
}

static void version_add(struct reasons *out, struct reason r, const struct version_mark *text,
                        const struct version_mark *detail)
{
    char *own = mark_text(text);
    char *other = detail ? mark_text(detail) : NULL;
    r.text = own;
    r.detail = other;
    reasons_add(out, r);
    free(own);
    free(other);
}

static bool has_number(const struct life_version *life, const struct version_mark *like)
{
    const struct version_mark *own = process_version_find(&life->version, like);
    return own && text_is(own->version.number, like->version.number);
}

/* Names the nodes for each value of the mark, on one line. */
static void peers_report(const struct clue_search *s, size_t first, const struct version_mark *like, bool is_done[])
{
    const struct node_versions *node = s->versions->node;
    struct reasons *out = &s->out->section[CLUE_PEERS];
    for (size_t i = first; i < s->nodes; i++) {
        const struct version_mark *mark = process_version_find(&node[i].now.version, like);
        if (is_done[i] || !mark || !are_one_product(&node[first].now, &node[i].now))
            continue;

        const char *name[CLUE_NODES];
        size_t count = 0;
        for (size_t k = i; k < s->nodes; k++) {
            if (is_done[k] || !are_one_product(&node[i].now, &node[k].now) || !has_number(&node[k].now, mark))
                continue;
            is_done[k] = true;
            name[count++] = s->node[k]->process->node;
        }
        const struct reason r = {
            .kind = REASON_RUNS_VERSION, .nodes = reasons_names(out, name, count), .continues = i > first};
        version_add(out, r, mark, NULL);
    }
}

static void add_peers(const struct clue_search *s)
{
    const struct node_versions *node = s->versions->node;
    bool is_done[CLUE_NODES] = {0};
    for (size_t i = 0; i < s->nodes; i++) {
        const struct version_mark *best = NULL;
        for (size_t k = i + 1; k < s->nodes && !is_done[i]; k++) {
            const struct version_mark *mark = is_done[k] ? NULL : difference(&node[i].now, &node[k].now);
            if (mark && (!best || mark < best))
                best = mark;
        }
        if (best)
            peers_report(s, i, best, is_done);
    }
}

static void change_report(const struct clue_search *s, size_t first, bool is_done[])
{
    const struct node_versions *node = s->versions->node;
    const struct version_mark *now = difference(&node[first].now, &node[first].earlier);
    const struct version_mark *before = process_version_find(&node[first].earlier.version, now);
    const char *name[CLUE_NODES];
    size_t count = 0;
    for (size_t i = first; i < s->nodes; i++) {
        if (is_done[i] || !has_number(&node[i].now, now) || !has_number(&node[i].earlier, before))
            continue;
        is_done[i] = true;
        name[count++] = s->node[i]->process->node;
    }

    struct reasons *out = &s->out->section[CLUE_PEERS];
    const int order = now->source == VERSION_BUILD ? 0 : version_order(now->version.number, before->version.number);
    struct reason r = {.kind = order > 0 ? REASON_UPGRADED : REASON_DOWNGRADED,
                       .nodes = reasons_names(out, name, count)};
    r.kind = order ? r.kind : REASON_SETTING_CHANGED;
    r.from = count == 1 ? node[first].changed : 0;
    version_add(out, r, now, before);
}

void clues_add_versions(struct clue_search *s, const struct conclusion_run *run)
{
    s->versions = xcalloc(1, sizeof *s->versions);
    for (size_t i = 0; i < s->nodes; i++)
        node_read(&s->versions->node[i], s, run, s->node[i]);

    bool is_done[CLUE_NODES] = {0};
    for (size_t i = 0; i < s->nodes && s->out->section[CLUE_PEERS].count < LINES_MOST; i++) {
        if (s->versions->node[i].earlier.server && !is_done[i])
            change_report(s, i, is_done);
    }
    add_peers(s);
    s->out->versions = s->out->section[CLUE_PEERS].count;
}

void clue_versions_free(struct clue_versions *all)
{
    for (size_t i = 0; all && i < CLUE_NODES; i++) {
        process_version_fini(&all->node[i].now.version);
        process_version_fini(&all->node[i].earlier.version);
    }
    free(all);
}

bool clue_versions_are_compared(const struct clue_search *s, size_t node, size_t other)
{
    const struct node_versions *a = &s->versions->node[node];
    const struct node_versions *b = &s->versions->node[other];
    if (node == other)
        return a->is_as_before || a->earlier.server;
    return difference(&a->now, &b->now) || process_version_is_same(&a->now.version, &b->now.version);
}
