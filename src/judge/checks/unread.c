/* What could not be read of what the nodes told each other, and what would help. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checks/checked.h"
#include "raft/rule.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define CLUSTER_LEAST 3 /* Two servers that speak ordinary HTTP are more often a service and its backend. */
#define PRINT_STATE "let the nodes print their state: docs/own-raft.md"
#define WATCH_STATE "make a new run with --watch-state: docs/own-raft.md"
#define NAMES_MOST 5 /* nodes that are told by name */

static const struct {
    const char *words; /* what the first bytes look like */
    const char *help;  /* before the general advice */
} looks[UNREAD_LOOKS] = {
    [UNREAD_LOOKS_UNKNOWN] = {NULL, ""},
    [UNREAD_LOOKS_TLS] = {"TLS", "record the test without TLS, or "},
    [UNREAD_LOOKS_FERNET] = {"Fernet, as PySyncObj encrypts with a password", "record the test without it, or "},
    [UNREAD_LOOKS_HTTP2] = {"HTTP/2", ""},
    [UNREAD_LOOKS_HTTP] = {"HTTP", ""},
    [UNREAD_LOOKS_WEB] = {"HTTP", ""},
    [UNREAD_LOOKS_MSGPACK] = {"msgpack", ""},
    [UNREAD_LOOKS_JSON] = {"JSON", ""},
    [UNREAD_LOOKS_TEXT] = {"text", ""},
};

static const struct store_process *process_of(const struct verdict *v, uint32_t number)
{
    return store_process_find(v->process, v->processes, number);
}

static bool has_name(const struct store_process *p)
{
    return p->node && *p->node && !strchr(p->node, '#');
}

static bool is_member(const struct verdict *v, const struct store_process *p)
{
    for (size_t i = 0; i < v->model->nodes; i++) {
        if (v->model->node[i].speaks && raft_node_has_name(v->model, i, p->node))
            return true;
    }
    return false;
}

/* One that was given a name by DRD_NODE; or a server, where nobody told DRD of nodes. A client only asks. */
static bool is_node(const struct protocol_unread *u, const struct store_process *p)
{
    return p && (has_name(p) || unread_is_server(u, p->number));
}

struct unread_sum {
    uint64_t messages;
    uint64_t most; /* messages of the pair that `look` is of */
    enum unread_look look;
    bool may_be_raft; /* not all of it is ordinary HTTP */
    bool has_peers;   /* two of the servers run one program */
    const char *name[NAMES_MOST];
    size_t names, more;
};

/* A server without DRD_NODE has another process name after each restart. */
static bool are_one_node(const struct raft_model *m, const char *name, const char *other)
{
    for (size_t i = 0; i < m->nodes; i++) {
        if (raft_node_has_name(m, i, name) && raft_node_has_name(m, i, other))
            return true;
    }
    return text_is(name, other);
}

static void sum_name(struct unread_sum *sum, const struct raft_model *m, const char *name)
{
    for (size_t i = 0; i < sum->names; i++) {
        if (are_one_node(m, sum->name[i], name))
            return;
    }
    if (sum->names < NAMES_MOST)
        sum->name[sum->names++] = name;
    else
        sum->more++;
}

static struct unread_sum sum_of(const struct verdict *v, const struct protocol_unread *u)
{
    struct unread_sum sum = {0};
    bool any_named = false; /* then whoever has no name is no node */
    for (size_t i = 0; i < v->processes; i++)
        any_named |= has_name(&v->process[i]);
    for (size_t i = 0; i < u->pairs; i++) {
        const struct unread_pair *pair = &u->pair[i];
        const struct store_process *from = process_of(v, pair->from);
        const struct store_process *to = process_of(v, pair->to);
        if (!is_node(u, from) || !is_node(u, to) || !strcmp(from->node, to->node))
            continue;
        if (any_named && (!has_name(from) || !has_name(to)))
            continue;
        sum.messages += pair->messages;
        sum.may_be_raft |= pair->look != UNREAD_LOOKS_WEB;
        const bool are_servers = unread_is_server(u, pair->from) && unread_is_server(u, pair->to);
        sum.has_peers |= are_servers && from->exe && to->exe && text_is(from->exe, to->exe);
        sum_name(&sum, v->model, from->node);
        sum_name(&sum, v->model, to->node);
        if (pair->messages > sum.most && pair->look != UNREAD_LOOKS_UNKNOWN) {
            sum.most = pair->messages;
            sum.look = pair->look;
        }
    }
    return sum;
}

/* "n1, n2 and n3", "n1, n2, n3, n4, n5 and others" */
static void names_write(const struct unread_sum *sum, FILE *out)
{
    for (size_t i = 0; i < sum->names; i++) {
        bool is_last = i + 1 == sum->names && !sum->more;
        fprintf(out, "%s%s", i == 0 ? "" : is_last ? " and " : ", ", sum->name[i]);
    }
    if (sum->more)
        fputs(" and others", out);
}

/* Classes that say "without": without an acknowledgement, a vote, a request, or an entry that a leader sent. */
static bool rests_on_silence(enum raft_class class)
{
    static const enum raft_class classes[] = {RAFT_T02, RAFT_T07, RAFT_T08, RAFT_T09, RAFT_T10, RAFT_T11,
                                              RAFT_T12, RAFT_T15, RAFT_T17, RAFT_T19, RAFT_T21};
    for (size_t i = 0; i < sizeof classes / sizeof *classes; i++) {
        if (classes[i] == class)
            return true;
    }
    return false;
}

void unread_pardon(struct raft_model *m, const struct protocol_unread *u)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        if (!rests_on_silence(b->class) || unread_heard_all(u, b->at.process, b->at.sequence))
            m->rule_break[kept++] = *b;
    }
    m->breaks = kept;
}

/* The first node that was told something by another in a protocol that is known, and could not be read there. */
static void rest_told(struct verdict *v, const struct protocol_unread *u)
{
    for (size_t i = 0; i < u->rests; i++) {
        const struct store_process *from = process_of(v, u->rest[i].from), *to = process_of(v, u->rest[i].to);
        if (!from || !to || !is_member(v, from) || !is_member(v, to) || !strcmp(from->node, to->node))
            continue;
        verdict_gap_add(v, GAP_PARTLY_READ,
                        "some messages from %.40s to %.40s could not be read, from %.40s@%" PRIu64
                        " on: what %.40s did after that is only partly checked",
                        from->node, to->node, to->node, u->rest[i].sequence, to->node);
        return;
    }
}

static bool has_samples(const struct raft_model *m)
{
    for (size_t i = 0; i < m->nodes; i++) {
        if (m->node[i].is_sampled)
            return true;
    }
    return false;
}

/* Who leads is told by messages and marks. What is on disk has terms and votes, and perhaps what was applied. */
static bool leader_is_known(const struct raft_model *m)
{
    for (size_t i = 0; i < m->clusters; i++) {
        for (size_t j = 0; j < m->cluster[i].terms; j++) {
            if (m->cluster[i].term[j].leaders)
                return true;
        }
    }
    return false;
}

void verdict_unread(struct verdict *v, const struct protocol_unread *u)
{
    const char *protocol = v->model->clusters ? v->model->cluster[0].protocol : NULL;
    const bool is_probed = protocol && !strcmp(protocol, PROBED_PROTOCOL);
    struct unread_sum sum = u->understood || is_probed ? (struct unread_sum){0} : sum_of(v, u);
    char count[TEXT_MAX];
    rest_told(v, u);
    v->record.has_unread_peers = sum.has_peers && (sum.may_be_raft || sum.names >= CLUSTER_LEAST);
    if (!sum.messages || (!sum.may_be_raft && !v->model->nodes))
        return;

    qsort(sum.name, sum.names, sizeof *sum.name, text_order);
    char *reason;
    size_t size;
    FILE *out = xopen_memstream(&reason, &size);
    fprintf(out, "%s message%s between ", text_count(sum.messages, count, sizeof count), text_plural(sum.messages));
    names_write(&sum, out);
    fputs(" in a protocol that DRD cannot read", out);
    if (looks[sum.look].words)
        fprintf(out, ": the first bytes look like %s", looks[sum.look].words);
    if (!has_samples(v->model))
        fprintf(out, "; %s%s", looks[sum.look].help, checked_may_be_watched(v) ? WATCH_STATE : PRINT_STATE);
    fclose(out);

    const enum gap_kind with_nodes = leader_is_known(v->model) ? GAP_UNREAD_MESSAGES : GAP_UNREAD_LEADERS;
    verdict_gap_add(v, v->model->nodes ? with_nodes : GAP_UNREAD_NODES, "%s", reason);
    free(reason);
}
