/* A node announces an address at which the other hosts cannot reach it. The address comes from its Raft
 * messages if they have one, since a server may choose it by itself. Otherwise it comes from its settings. */
#include <stdlib.h>
#include <string.h>

#include "clues/clue_search.h"
#include "protocol/walk.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

#define LINES_MOST 3
#define HOST_CHARACTERS "0123456789."

struct announcement {
    char address[FLOW_ADDRESS_MAX]; /* "host" or "host:port"; "": none is known */
    const struct incident_setting *setting;
    struct flow_at at;
};

struct announcements {
    const struct clue_search *search;
    const struct conclusion_run *run;
    struct announcement *of; /* in the order of incidents->server */
};

static bool is_loopback(const char *address)
{
    return text_starts(address, "127.") || text_starts(address, "localhost") || text_starts(address, "[::1]");
}

static bool is_same_host(const char *a, const char *b)
{
    const size_t length = strcspn(a, ":");
    return length == strcspn(b, ":") && !strncmp(a, b, length);
}

static bool is_of_life(const struct store_process *p, const struct incident_server *life)
{
    return p && p->incarnation == life->process->incarnation && !strcmp(p->node, life->process->node);
}

/* ---- what each life announced ---- */

static bool setting_address(const struct incident_setting *x, char out[FLOW_ADDRESS_MAX])
{
    static const char *const for_peers[] = {"advertis", "announce", "cluster_addr", "self_addr", NULL};
    static const char *const for_clients[] = {"client", "http", "api", "wan", NULL};
    const char *rest = x->value;
    if (!text_mentions_any(x->name, for_peers) || text_mentions_any(x->name, for_clients))
        return false;
    if (clue_next_address(&rest, out))
        return true;

    const char *host = x->value + (*x->value == '"');
    const size_t length = text_starts(host, "localhost") ? strlen("localhost") : strspn(host, HOST_CHARACTERS);
    if (length < strlen("1.1.1.1") || length >= FLOW_ADDRESS_MAX || !strchr("\"", host[length]))
        return false;
    text_copy(host, out, length + 1);
    return true;
}

static void settings_read(const struct incident_server *life, struct announcement *a)
{
    for (const struct incident_setting *x = life->setting; x < life->setting + life->settings && !a->setting; x++) {
        char address[FLOW_ADDRESS_MAX];
        if (!setting_address(x, address) || (*a->address && !is_same_host(address, a->address)))
            continue;
        a->setting = x;
        if (!*a->address)
            memcpy(a->address, address, sizeof address);
    }
}

static void on_announced(void *context, const char *address, const struct flow_at *at)
{
    const struct announcements *all = context;
    const struct incidents *incidents = all->search->incidents;
    const struct store_process *p = store_process_find(all->run->process, all->run->processes, at->process);
    for (size_t i = 0; i < incidents->servers && at->time <= incidents->end; i++) {
        if (*all->of[i].address || !is_of_life(p, &incidents->server[i]))
            continue;
        text_copy(address, all->of[i].address, sizeof all->of[i].address);
        all->of[i].at = *at;
    }
}

/* ---- who is where ---- */

static bool is_between_peers(const struct incident *i)
{
    const bool are_nodes =
        i->other && i->is_server && i->other_is_server && strcmp(i->process->node, i->other->node) != 0;
    return are_nodes && i->process->exe && i->other->exe &&
           !strcmp(text_base_name(i->process->exe), text_base_name(i->other->exe));
}

/* Whether the node talks to a peer through a real network. NULL: whether any node does. */
static bool has_remote_peer(const struct incidents *all, const char *node)
{
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_CONNECTED, NULL));) {
        const bool is_remote = is_between_peers(i) && incident_port(i->text) && !is_loopback(i->text);
        if (is_remote && (!node || incident_is_of(i, node) || !strcmp(i->other->node, node)))
            return true;
    }
    return false;
}

static bool is_reached_on_host(const struct incidents *all, const struct incident_server *life, const char *address)
{
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_CONNECTED, NULL));) {
        const bool is_there = is_same_host(i->text, address) || (is_loopback(i->text) && is_loopback(address));
        if (is_between_peers(i) && is_of_life(i->other, life) && is_there)
            return true;
    }
    return false;
}

/* Nodes may share a host, so there the port decides. */
static const struct incident_server *owner_find(const struct clue_search *s, const struct incident_server *node,
                                                const char *address)
{
    for (size_t i = 0; i < s->nodes; i++) {
        const struct incident_server *peer = s->node[i];
        const struct incident *listen = clue_address_owner(s, node->process, address);
        const bool has_port = listen && incident_is_of(listen, peer->process->node);
        const bool is_elsewhere = peer->process->host != node->process->host;
        if (peer != node && (is_elsewhere || has_port) && is_reached_on_host(s->incidents, peer, address))
            return peer;
    }
    return NULL;
}

/* ---- the clue ---- */

static void add_earlier(const struct announcements *all, const struct incident_server *node, const char *address)
{
    const struct incident_server *first = all->search->incidents->server;
    for (const struct incident_server *life = node; life-- > first;) {
        const struct announcement *a = &all->of[life - first];
        if (strcmp(life->process->node, node->process->node) != 0 || !*a->address || is_same_host(a->address, address))
            continue;
        reasons_add(&all->search->out->section[CLUE_ADDRESSES],
                    (struct reason){.kind = REASON_ANNOUNCED_BEFORE, .text = a->address, .continues = true});
        return;
    }
}

static bool add_unreachable(const struct announcements *all, const struct incident_server *node)
{
    const struct clue_search *s = all->search;
    const struct announcement *a = &all->of[node - s->incidents->server];
    if (!*a->address || is_reached_on_host(s->incidents, node, a->address))
        return false;
    const struct incident_server *owner = is_loopback(a->address) ? NULL : owner_find(s, node, a->address);
    if (!owner && !(is_loopback(a->address) && has_remote_peer(s->incidents, node->process->node)))
        return false;

    char *setting = a->setting ? clue_setting_text(a->setting) : NULL;
    reasons_add(&s->out->section[CLUE_ADDRESSES],
                (struct reason){.kind = owner ? REASON_ANNOUNCES_FOREIGN : REASON_ANNOUNCES_LOOPBACK,
                                .at = a->at,
                                .node = node->process->node,
                                .peer = owner ? owner->process->node : NULL,
                                .text = a->address,
                                .detail = setting,
                                .source = node});
    free(setting);
    add_earlier(all, node, a->address);
    return true;
}

void clues_add_announced(const struct clue_search *s, const struct conclusion_run *run)
{
    if (!has_remote_peer(s->incidents, NULL))
        return;

    struct announcements all = {s, run, xcalloc(s->incidents->servers + 1, sizeof *all.of)};
    if (s->conclusion->model->clusters && store_has(run->store, STORE_STREAMS))
        protocol_walk_all(run->store, &(struct walk_listener){.context = &all, .announced = on_announced}, NULL);
    for (size_t i = 0; i < s->incidents->servers; i++)
        settings_read(&s->incidents->server[i], &all.of[i]);

    size_t lines = 0;
    for (size_t i = 0; i < s->nodes && lines < LINES_MOST; i++)
        lines += add_unreachable(&all, s->node[i]);
    free(all.of);
}
