/* For unit tests of the adapters: what a walk told of a file of the corpus, counted. Include it behind cmocka.h. */
#ifndef DRD_TESTS_FUZZ_PROTOCOL_TOLD_H
#define DRD_TESTS_FUZZ_PROTOCOL_TOLD_H

#include <stdio.h>

#include "fuzz/protocol_input.h"

#define ENTRIES 1024

/* What a walk told, counted, and the entries by index. */
struct told {
    unsigned kinds[RAFT_FACT_TEXT + 1], types[RAFT_CLIENT_RESULT + 1];
    unsigned durable, loaded;
    char node[RAFT_NODE_NAME], from[RAFT_NODE_NAME], to[RAFT_NODE_NAME], configuration[512], members[512];
    char cluster[RAFT_NODE_NAME];
    uint64_t digest[ENTRIES], last, match, commit, term, votes_granted, votes_refused;
    struct raft_fact snapshot, applied;
    struct raft_entry first;
    uint64_t fingerprint;               /* of everything told, in order */
    struct raft_message install;        /* its entry is gone */
    struct client_operation client[16]; /* the first requests and results */
    unsigned clients;
};

static inline void told_message(struct told *t, const struct raft_message *m)
{
    t->types[m->type]++;
    if (m->type >= RAFT_CLIENT_REQUEST && t->clients < 16)
        t->client[t->clients++] = m->client;
    snprintf(t->from, sizeof t->from, "%s", m->from);
    if (*m->to)
        snprintf(t->to, sizeof t->to, "%s", m->to);
    if (m->type == RAFT_APPEND_ENTRIES_RESULT && m->success && m->match > t->match)
        t->match = m->match;
    if (m->type == RAFT_REQUEST_VOTE_RESULT)
        *(m->success ? &t->votes_granted : &t->votes_refused) += 1;
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        t->install = *m;
    if (m->commit > t->commit)
        t->commit = m->commit;
    for (size_t i = 0; i < m->entries; i++) {
        if (m->type == RAFT_INSTALL_SNAPSHOT) {
            assert_non_null(m->entry[i].members);
            snprintf(t->members, sizeof t->members, "%s", m->entry[i].members);
            continue;
        }
        assert_true(m->entry[i].index == m->prev_index + 1 + i);
        if (m->entry[i].index < ENTRIES)
            t->digest[m->entry[i].index] = m->entry[i].digest;
        if (!t->first.index && m->entry[i].type == 'c')
            t->first = m->entry[i];
    }
}

static inline void told_fact(void *context, const struct raft_fact *f)
{
    struct told *t = context;
    t->kinds[f->kind]++;
    t->durable += f->durable;
    t->loaded += f->loaded;
    t->fingerprint = t->fingerprint * 31 + f->kind + 7 * f->term + 11 * f->index + f->entry.digest;
    if (f->term > t->term)
        t->term = f->term;
    if (f->message) {
        t->fingerprint = t->fingerprint * 31 + f->message->length + f->message->match;
        told_message(t, f->message);
    }
    if (f->kind == RAFT_FACT_NODE)
        snprintf(t->node, sizeof t->node, "%s", f->peer);
    if (f->kind == RAFT_FACT_NODE && f->text)
        snprintf(t->cluster, sizeof t->cluster, "%s", f->text);
    if (f->kind == RAFT_FACT_APPLY)
        t->applied = *f;
    if (f->kind == RAFT_FACT_SNAPSHOT)
        t->snapshot = *f;
    if (f->kind == RAFT_FACT_CONFIGURATION)
        snprintf(t->configuration, sizeof t->configuration, "%s", f->text);
    if (f->kind == RAFT_FACT_APPEND) {
        assert_true(f->entry.index == f->index);
        if (f->index < ENTRIES)
            t->digest[f->index] = f->entry.digest;
        t->last = f->index;
        if (!t->first.index && f->entry.type == 'c')
            t->first = f->entry;
    }
}

static inline uint8_t *corpus(const char *name, size_t *size)
{
    char path[512];
    snprintf(path, sizeof path, "%s/tests/fuzz/corpus/%s", DRD_SOURCE_DIR, name);
    FILE *f = fopen(path, "rb");
    uint8_t *data = malloc(1 << 20);
    assert_non_null(f);
    assert_non_null(data);
    *size = fread(data, 1, 1 << 20, f);
    fclose(f);
    return data;
}

/* `piece` < 0: as the file says. */
static inline struct told run(const char *name, int piece)
{
    struct told t = {.term = 0};
    struct walk_listener listener = {.context = &t, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    size_t size;
    uint8_t *data = corpus(name, &size);
    assert_non_null(w);
    if (piece >= 0)
        data[1] = (uint8_t)piece;
    protocol_input_feed(w, data, size);
    walk_destroy(w);
    free(data);
    return t;
}

static inline void same_in_pieces(const char *name)
{
    uint64_t whole = run(name, 0).fingerprint;
    assert_true(whole != 0);
    assert_true(run(name, 1).fingerprint == whole);
    assert_true(run(name, 3).fingerprint == whole);
    assert_true(run(name, 200).fingerprint == whole);
}

#endif
