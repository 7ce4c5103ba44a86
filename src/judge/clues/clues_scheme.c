/* Nodes that connect without TLS to an address that expects it, or the reverse. */
#include <stdlib.h>
#include <string.h>

#include "clues/clue_search.h"
#include "stall/stall.h"
#include "util/alloc.h"

#define FAILED_LEAST 3

static bool has_url(const struct incident_server *node, bool is_tls, const char *address)
{
    char *url = xasprintf("%s://%s", is_tls ? "https" : "http", address);
    bool is_found = false;
    for (size_t i = 0; node && i < node->settings && !is_found; i++)
        is_found = strstr(node->setting[i].value, url) != NULL;
    free(url);
    return is_found;
}

/* NULL: the process is not part of a node's latest life. */
static const struct incident_server *node_of(const struct clue_search *s, const struct store_process *p)
{
    for (size_t i = 0; p && i < s->nodes; i++) {
        if (!strcmp(s->node[i]->process->node, p->node) && s->node[i]->process->incarnation == p->incarnation)
            return s->node[i];
    }
    return NULL;
}

/* Whether the listener of these connections has answered anybody with TLS, or without it. */
static bool has_answered(const struct clue_search *s, const struct incident *like, bool is_tls)
{
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_CONNECTED, NULL));) {
        if (i->other == like->other && !strcmp(i->text, like->text) && i->answers[is_tls])
            return true;
    }
    return false;
}

/* A port may serve both kinds of connections, so one answer of the client's kind rules a mismatch out. */
static bool is_mismatch(const struct clue_search *s, const struct incident *i, bool is_tls)
{
    const struct incident_server *server = node_of(s, i->other);
    if (!server || !node_of(s, i->process) || i->greetings[is_tls] < FAILED_LEAST || has_answered(s, i, is_tls))
        return false;
    return has_answered(s, i, !is_tls) || (has_url(server, !is_tls, i->text) && !has_url(server, is_tls, i->text));
}

/* The client's settings have the address with the right scheme, so the wrong one comes from elsewhere. */
static void origin_add(const struct clue_search *s, struct reasons *out, const struct incident *i, bool is_tls)
{
    const struct incident_server *client = node_of(s, i->process);
    if (has_url(client, is_tls, i->text) || !has_url(client, !is_tls, i->text))
        return;

    char *used = xasprintf("%s://%s", is_tls ? "https" : "http", i->text);
    char *set = xasprintf("%s://%s", is_tls ? "http" : "https", i->text);
    reasons_add(out, (struct reason){.kind = REASON_SCHEME_STORED,
                                     .explains = out->count,
                                     .node = i->process->node,
                                     .text = used,
                                     .detail = set});
    free(used);
    free(set);
}

/* If no node can be reached, that explains any stall. */
static bool explains_stall(const struct clue_search *s, const char *const *server, size_t count)
{
    for (size_t i = 0; i < s->nodes; i++) {
        size_t k = 0;
        while (k < count && strcmp(server[k], s->node[i]->process->node) != 0)
            k++;
        if (k == count)
            return false;
    }
    const struct stall *stall = clue_linked_stall(s);
    return stall && stall->period.is_open;
}

static void scheme_report(const struct clue_search *s, bool is_tls)
{
    const char *client[INCIDENTS_KEPT];
    const char *server[INCIDENTS_KEPT];
    const struct incident *shown = NULL;
    size_t count = 0;
    uint64_t connections = 0;
    bool has_link = false;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_CONNECTED, NULL));) {
        if (!is_mismatch(s, i, is_tls))
            continue;
        if (!shown || (!has_link && clue_is_in_linked_stall(s, i)))
            shown = i;
        has_link |= clue_is_in_linked_stall(s, i);
        connections += i->greetings[is_tls];
        server[count] = i->other->node;
        client[count++] = i->process->node;
    }
    if (!shown)
        return;

    has_link |= explains_stall(s, server, count);
    struct reasons *out = &s->out->section[has_link ? CLUE_CAUSE : CLUE_POSSIBLE];
    reasons_add(out, (struct reason){.kind = is_tls ? REASON_TLS_UNEXPECTED : REASON_TLS_MISSING,
                                     .at = shown->last,
                                     .node = shown->process->node,
                                     .peer = shown->other->node,
                                     .text = shown->text});
    origin_add(s, out, shown, is_tls);
    reasons_add(out, (struct reason){.kind = REASON_SCHEME_FAILURES,
                                     .count = connections,
                                     .nodes = reasons_names(out, client, count)});
    s->out->explains_stall |= has_link;
}

void clues_add_scheme(const struct clue_search *s)
{
    scheme_report(s, false);
    scheme_report(s, true);
}
