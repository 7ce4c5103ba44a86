/* Whoever reports a stuck cluster has no passing run, but has healthy nodes, and a node's earlier start. */
#include <stdlib.h>
#include <string.h>

#include "clues/clue_search.h"
#include "diff/noise.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define LINES_MOST 4
#define CHANGES_MOST 3
#define OTHER_ROLE 12 /* a node with more differences than this has another job */
#define KEY_SHORTEST 20

char *clue_setting_text(const struct incident_setting *x)
{
    switch (x->origin) {
    case INCIDENT_FROM_PROGRAM: return xasprintf("the program %s", x->value);
    case INCIDENT_FROM_CONTENT: return xasprintf("`%s` in the file %s", x->value, x->name);
    case INCIDENT_FROM_FILE: return xasprintf("`%s = %s`", x->name, x->value);
    case INCIDENT_FROM_ENVIRONMENT: return xasprintf("`%s=%s`", x->name, x->value);
    default: return xasprintf("`%s%s%s`", x->name, *x->name && *x->value ? " " : "", x->value);
    }
}

/* Keys and passwords are compared, and never quoted. */
static bool is_secret(const struct incident_setting *x)
{
    const size_t key =
        strspn(x->value + (*x->value == '"'), "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/=");
    const bool looks_random = key >= KEY_SHORTEST && x->value[*x->value == '"'] != '/';
    const bool has_password = strstr(x->value, "://") && strchr(x->value, '@');
    return x->origin == INCIDENT_FROM_CONTENT || looks_random || has_password ||
           secret_is_setting(x->name, strlen(x->name));
}

/* The caller frees it. NULL for NULL. */
static char *shown(const struct incident_setting *x)
{
    if (!x || !is_secret(x))
        return x ? clue_setting_text(x) : NULL;
    return xasprintf(x->origin == INCIDENT_FROM_CONTENT ? "the file %s" : "`%s`", *x->name ? x->name : "an argument");
}

static const struct incident_setting *setting_find(const struct incident_server *node, uint64_t key)
{
    for (const struct incident_setting *x = node->setting; x < node->setting + node->settings; x++) {
        if (x->key == key)
            return x;
    }
    return NULL;
}

static bool is_noise(const struct incident_setting *x)
{
    return x->origin == INCIDENT_FROM_ENVIRONMENT && noise_is_variable(x->name);
}

static bool is_program(const struct incident_setting *x)
{
    return x && x->origin == INCIDENT_FROM_PROGRAM;
}

static bool are_equal(const struct incident_setting *a, const struct incident_setting *b)
{
    return a && b ? a->digest == b->digest : a == b;
}

/* Ports, ids, names and directories differ between any two nodes. Three nodes show that by having three values. */
static bool is_own_by_nature(const struct incident_setting *x, const struct incident_setting *other)
{
    static const char *const names[] = {"port", "id",  "name", "dir", "addr", "listen",
                                        "bind", "url", "http", "rpc", "serf", NULL};
    if (text_mentions_any(x->name, names))
        return true;
    const bool is_port = strspn(x->value, "0123456789") >= 4 && labs(atol(x->value) - atol(other->value)) < 100;
    return is_port || (x->origin != INCIDENT_FROM_PROGRAM && strpbrk(x->value, "/:@") && !is_secret(x));
}

static bool is_same_change(const struct reason *r, const char *now, const char *before)
{
    return !strcmp(r->text ? r->text : "", now ? now : "") && !strcmp(r->detail ? r->detail : "", before ? before : "");
}

/* ---- a node and its peers ---- */

struct difference {
    const struct incident_setting *own, *usual; /* either may be NULL */
    const char *peer[CLUE_NODES];               /* that have the usual one */
    size_t peers;
};

/* Whether more than half of the nodes, or the only other one, agree on something else. */
static bool difference_find(const struct clue_search *s, const bool *is_server, size_t node, uint64_t key,
                            struct difference *d)
{
    d->own = setting_find(s->node[node], key);
    for (size_t model = 0; model < s->nodes; model++) {
        size_t all = 0;
        d->usual = setting_find(s->node[model], key);
        d->peers = 0;
        if (!is_server[model] || !clue_are_peers(s->node[node], s->node[model]) || are_equal(d->own, d->usual))
            continue;
        if (is_program(d->own) && clue_versions_are_compared(s, node, model))
            continue;

        for (size_t i = 0; i < s->nodes; i++) {
            if (!is_server[i] || !clue_are_peers(s->node[node], s->node[i]))
                continue;
            all++;
            if (are_equal(setting_find(s->node[i], key), d->usual))
                d->peer[d->peers++] = s->node[i]->process->node;
        }
        const bool is_file = (d->own ? d->own : d->usual)->origin == INCIDENT_FROM_CONTENT;
        if (all == 2 && is_file && !(d->own && d->usual)) /* Two nodes seldom read the same data files. */
            return false;
        const bool has_both = d->own && d->usual;
        const bool is_id = has_both && text_ends(s->node[node]->process->node, d->own->value) &&
                           text_ends(s->node[model]->process->node, d->usual->value);
        if (all == 2)
            return node > model && !is_id && !(has_both && is_own_by_nature(d->own, d->usual));
        if (2 * d->peers > all)
            return true;
    }
    return false;
}

static void difference_report(const struct clue_search *s, size_t node, struct difference *d)
{
    struct reasons *out = &s->out->section[CLUE_PEERS];
    enum reason_kind kind = d->own ? REASON_SETTING_EXTRA : REASON_SETTING_MISSING;
    if (d->own && d->usual)
        kind = is_secret(d->own) || is_secret(d->usual) ? REASON_SECRET_DIFFERS : REASON_SETTING_DIFFERS;

    char *own = shown(kind == REASON_SECRET_DIFFERS && !is_secret(d->own) ? d->usual : d->own);
    char *usual = kind == REASON_SECRET_DIFFERS ? NULL : shown(d->usual);
    struct reason *added = reasons_add(out, (struct reason){.kind = kind,
                                                            .node = s->node[node]->process->node,
                                                            .nodes = reasons_names(out, d->peer, d->peers),
                                                            .text = own,
                                                            .detail = usual});
    for (const struct reason *r = out->item; r < added; r++)
        added->is_hidden |= r->kind == REASON_SETTING_CHANGED && is_same_change(r, own, usual);
    free(own);
    free(usual);
}

static size_t first_peer(const struct clue_search *s, size_t node, uint64_t key)
{
    size_t i = 0;
    while (i < s->nodes && !(clue_are_peers(s->node[i], s->node[node]) && setting_find(s->node[i], key)))
        i++;
    return i;
}

/* Counts the node's differences in value, or those in presence. Reports them too while there is `room`. */
static size_t differences_walk(const struct clue_search *s, const bool *is_server, size_t node, bool in_value,
                               size_t room)
{
    size_t count = 0;
    for (size_t i = 0; i < s->nodes; i++) {
        const struct incident_server *from = s->node[i];
        for (const struct incident_setting *x = from->setting; x < from->setting + from->settings; x++) {
            struct difference d;
            if (is_noise(x) || first_peer(s, node, x->key) != i || !difference_find(s, is_server, node, x->key, &d))
                continue;
            if ((d.own && d.usual) == in_value && count++ < room)
                difference_report(s, node, &d);
        }
    }
    return count;
}

/* ---- a node and its earlier start ---- */

static const struct incident_server *life_before(const struct clue_search *s, const struct incident_server *node)
{
    for (const struct incident_server *v = node; v-- > s->incidents->server;) {
        if (!strcmp(v->process->node, node->process->node))
            return v->listens ? v : NULL;
    }
    return NULL;
}

static void change_report(const struct clue_search *s, const struct incident_server *node,
                          const struct incident_setting *now, const struct incident_setting *before)
{
    struct reasons *out = &s->out->section[CLUE_PEERS];
    const bool is_hidden = now && before && (is_secret(now) || is_secret(before));
    char *text = shown(is_hidden && !is_secret(now) ? before : now);
    char *detail = is_hidden ? NULL : shown(before);
    size_t i = s->out->versions;
    while (i < out->count && !is_same_change(&out->item[i], text, detail))
        i++;

    if (i < out->count) {
        char *names = xasprintf("%s%s", out->item[i].nodes, node->process->node);
        out->item[i].nodes = reasons_names(out, (const char *[]){names}, 1);
        free(names);
    } else if (out->count < s->out->versions + CHANGES_MOST) {
        reasons_add(out, (struct reason){.kind = is_hidden ? REASON_SECRET_CHANGED : REASON_SETTING_CHANGED,
                                         .nodes = reasons_names(out, (const char *[]){node->process->node}, 1),
                                         .text = text,
                                         .detail = detail,
                                         .from = node->start});
    }
    free(text);
    free(detail);
}

static void add_changes(const struct clue_search *s, size_t index)
{
    const struct incident_server *node = s->node[index];
    const struct incident_server *earlier = life_before(s, node);
    if (!earlier)
        return;

    for (const struct incident_setting *x = node->setting; x < node->setting + node->settings; x++) {
        const struct incident_setting *before = setting_find(earlier, x->key);
        const bool is_reported = is_program(x) && clue_versions_are_compared(s, index, index);
        if (!is_noise(x) && !is_reported && !are_equal(x, before))
            change_report(s, node, x, before);
    }
    /* A node that fails at its start has not read all its files. */
    for (const struct incident_setting *x = earlier->setting; x < earlier->setting + earlier->settings; x++) {
        const bool is_certain =
            x->origin <= INCIDENT_FROM_ENVIRONMENT || (x->origin == INCIDENT_FROM_FILE && node->listens);
        if (is_certain && !is_noise(x) && !setting_find(node, x->key))
            change_report(s, node, NULL, x);
    }
}

static bool ever_listens(const struct incidents *all, const struct incident_server *node)
{
    return node->listens || incidents_next(all, NULL, INCIDENT_LISTEN, node->process->node);
}

/* A client may have a name too. A server that fails before it listens has peers that listen, and has dialed nobody. */
static bool is_client(const struct clue_search *s, const struct incident_server *node)
{
    if (ever_listens(s->incidents, node))
        return false;
    bool has_serving_peer = false;
    for (size_t i = 0; i < s->nodes; i++)
        has_serving_peer |= clue_are_peers(node, s->node[i]) && ever_listens(s->incidents, s->node[i]);
    return !has_serving_peer || incidents_next(s->incidents, NULL, INCIDENT_CONNECTED, node->process->node);
}

void clues_add_peers(const struct clue_search *s)
{
    const struct reasons *out = &s->out->section[CLUE_PEERS];
    for (size_t i = 0; i < s->nodes; i++)
        add_changes(s, i);

    const size_t most = out->count + LINES_MOST;
    bool is_server[CLUE_NODES], is_comparable[CLUE_NODES];
    for (size_t i = 0; i < s->nodes; i++)
        is_server[i] = !is_client(s, s->node[i]);
    for (size_t i = 0; i < s->nodes; i++) {
        is_comparable[i] = is_server[i] && differences_walk(s, is_server, i, true, 0) <= OTHER_ROLE;
        if (is_comparable[i])
            differences_walk(s, is_server, i, true, most - out->count);
    }
    for (size_t i = 0; i < s->nodes; i++) {
        if (is_comparable[i] && differences_walk(s, is_server, i, false, 0) <= OTHER_ROLE)
            differences_walk(s, is_server, i, false, most - out->count);
    }
}
