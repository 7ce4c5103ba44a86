/* What each node advertises, listens on and dials, and where these do not fit together. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "clues/clue_search.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define DIGITS "0123456789"
#define LINES_MOST 3 /* of each kind */

bool clue_next_address(const char **text, char out[FLOW_ADDRESS_MAX])
{
    for (const char *colon = *text; (colon = strchr(colon, ':')); colon++) {
        const char *host = colon;
        while (host > *text && (isalnum((unsigned char)host[-1]) || host[-1] == '.'))
            host--;
        const size_t length = (size_t)(colon - host);
        const size_t port = strspn(colon + 1, DIGITS);
        const bool is_numeric = length >= strlen("1.1.1.1") && strspn(host, DIGITS ".") == length;
        const bool is_local = text_bytes_are(host, length, "localhost");
        if (!port || port > strlen("65535") || length > strlen("255.255.255.255") || !(is_numeric || is_local))
            continue;
        snprintf(out, FLOW_ADDRESS_MAX, "%.*s", (int)(length + 1 + port), host);
        *text = colon + 1 + port;
        return true;
    }
    return false;
}

/* All hosts of a merged run may listen on 0.0.0.0:2380, so there a connection has to show whose address it is. */
static bool is_reached_at(const struct clue_search *s, const struct incident *listen, const char *address)
{
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_CONNECTED, NULL));) {
        if (i->other && incident_is_of(listen, i->other->node) && !strcmp(i->text, address))
            return true;
    }
    return !strcmp(listen->text, address) && strncmp(address, "127.", strlen("127.")) != 0;
}

const struct incident *clue_address_owner(const struct clue_search *s, const struct store_process *viewer,
                                          const char *address)
{
    const struct incident *owner = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_LISTEN, NULL));) {
        const bool is_visible = i->process->host == viewer->host || is_reached_at(s, i, address);
        const bool has_own = *s->incidents->hosts.text && owner && incident_is_of(owner, viewer->node);
        if (incidents_bind_fits(s->incidents, address, i) && is_visible && !has_own)
            owner = i;
    }
    return owner;
}

/* Compares in lower case, and without the signs that part words. */
static bool name_has(const char *name, const char *const *parts)
{
    char plain[128];
    size_t length = 0;
    for (; *name && length + 1 < sizeof plain; name++) {
        if (isalnum((unsigned char)*name))
            plain[length++] = (char)tolower((unsigned char)*name);
    }
    plain[length] = '\0';

    return text_mentions_any(plain, parts);
}

/* ---- advertised ---- */

static bool listens_on(const struct clue_search *s, const struct incident_server *node, const char *address)
{
    for (const struct incident *i = NULL;
         (i = incidents_next(s->incidents, i, INCIDENT_LISTEN, node->process->node));) {
        if (i->at.time >= node->start && incident_address_fits(address, i->text))
            return true;
    }
    return false;
}

static bool add_advertised(const struct clue_search *s, const struct incident_server *node)
{
    static const char *const own[] = {"adv",      "announce",    "clusteraddr", "apiaddr",
                                      "selfaddr", "connectaddr", "publicaddr",  NULL};
    for (const struct incident_setting *x = node->setting; x < node->setting + node->settings; x++) {
        char address[FLOW_ADDRESS_MAX];
        const char *rest = x->value;
        if (!name_has(x->name, own) || !clue_next_address(&rest, address) || listens_on(s, node, address))
            continue;

        const struct incident *owner = clue_address_owner(s, node->process, address);
        const bool is_other = owner && !incident_is_of(owner, node->process->node);
        char *text = xasprintf("`%s%s%s`", x->name, x->separator, x->value);
        reasons_add(&s->out->section[CLUE_ADDRESSES], (struct reason){.kind = REASON_FOREIGN_ADVERTISED,
                                                                      .node = node->process->node,
                                                                      .text = address,
                                                                      .detail = text,
                                                                      .peer = is_other ? owner->process->node : NULL});
        free(text);
        return true;
    }
    return false;
}

/* ---- dialled ---- */

static bool is_in_vain(const struct clue_search *s, const struct incident *i)
{
    const char *port = incident_port(i->text);
    if (i->call != SYS_connect || !i->is_server || i->until != INCIDENT_NEVER || !port || !strcmp(port, ":53"))
        return false;

    const struct incident *trouble = i->other ? incidents_trouble(s->incidents, i->other->node, i->last.time) : NULL;
    const bool has_come_up = incidents_listener(s->incidents, NULL, i->text, s->incidents->end - 1) && i->other;
    return i->count > 1 && i->last.time > i->at.time + SECOND && !trouble && !has_come_up;
}

/* The same port on another interface is the usual mistake. Otherwise the owner may have moved. */
static void add_listeners(const struct clue_search *s, const struct incident *failure, const char *const *dialer,
                          size_t dialers)
{
    struct reasons *out = &s->out->section[CLUE_ADDRESSES];
    size_t count = 0;
    for (const struct incident *i = NULL;
         count < LINES_MOST && (i = incidents_next(s->incidents, i, INCIDENT_LISTEN, NULL));) {
        const char *port = incident_port(i->text);
        bool is_dialer = false;
        for (size_t n = 0; n < dialers; n++)
            is_dialer |= incident_is_of(i, dialer[n]);
        char host[SPOOL_NAME];
        if (host_table_node(&s->incidents->hosts, failure->text, host) && !incident_is_of(i, host))
            continue;
        if (i->until != INCIDENT_NEVER || !port || strcmp(port, incident_port(failure->text)) != 0 || is_dialer)
            continue;
        reasons_add(
            out, (struct reason){
                     .kind = REASON_LISTENS_ELSEWHERE, .node = i->process->node, .text = i->text, .continues = true});
        count++;
    }
    if (!count)
        reasons_add(out, (struct reason){.kind = failure->other ? REASON_FORMER_LISTENER : REASON_NOBODY_LISTENS,
                                         .node = failure->other ? failure->other->node : NULL,
                                         .continues = true});
}

static bool add_dialled(const struct clue_search *s, const struct incident *first)
{
    struct reasons *out = &s->out->section[CLUE_ADDRESSES];
    const char *name[CLUE_NODES];
    size_t nodes = 0;
    uint64_t count = 0;
    for (const struct incident *i = NULL;
         nodes < CLUE_NODES && (i = incidents_next(s->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        if (strcmp(i->text, first->text) != 0 || !is_in_vain(s, i))
            continue;
        if (i < first)
            return false;
        name[nodes++] = i->process->node;
        count += i->count;
    }
    reasons_add(out, (struct reason){.kind = REASON_DIALLED_IN_VAIN,
                                     .at = first->at,
                                     .nodes = reasons_names(out, name, nodes),
                                     .count = count,
                                     .text = first->text,
                                     .error = (uint64_t)first->error});
    add_listeners(s, first, name, nodes);
    return true;
}

void clues_add_addresses(const struct clue_search *s)
{
    size_t lines = 0;
    for (size_t i = 0; i < s->nodes && lines < LINES_MOST; i++) {
        if (s->node[i]->listens && !incidents_end_of(s->incidents, s->node[i]->process))
            lines += add_advertised(s, s->node[i]);
    }

    lines = 0;
    for (const struct incident *i = NULL;
         lines < LINES_MOST && (i = incidents_next(s->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        const bool is_of_node = s->nodes && !store_process_is_helper(i->process);
        if (is_of_node && is_in_vain(s, i) && !clue_is_in_stall(s, i, i->text))
            lines += add_dialled(s, i);
    }
}
