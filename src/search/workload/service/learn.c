/* Before the faults: which ports serve clients, what an acknowledgement looks like, and which nodes serve reads. */
#include "workload/service/service.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"

#define LEARN_PATIENCE (45 * SECOND)
#define PEERS_SPARED (20 * SECOND) /* if another port answers */
#define PATIENCE_LEAST SECOND
#define SPREAD (250 * MILLISECOND) /* A follower learns of a commit with the next heartbeat. */
#define SPREAD_ROUNDS 4            /* Each is twice as long as the one before. */
#define CONFIRMING_LOOKS 4
#define SAMPLE_ROUNDS 2
#define CLOSED_PORT 1
#define SEPARATORS " \t=,\"'"

/* Of all attempts, the one that came furthest. */
struct best {
    int kind;
    char put[WORDS_SIZE], get[WORDS_SIZE];
};

static void best_note(struct best *b, struct write *w, size_t rank)
{
    if ((int)w->put->answer.kind < b->kind ||
        ((int)w->put->answer.kind == b->kind && (rank || w->put->node != w->put->node->service->node)))
        return;
    b->kind = (int)w->put->answer.kind;
    exchange_words(w->put, b->put);
    if (w->put->answer.kind == ANSWER_GIVEN)
        exchange_words(service_get(w->put->node, w), b->get);
}

/* A node without a port of this rank is asked at its last again. */
static size_t rank_of(const struct node *n, size_t rank, bool spares_peers)
{
    rank = MIN(rank, n->ports - 1);
    while (spares_peers && n->port[rank].peers > n->port->peers)
        rank--;
    return rank;
}

/* Asks each node at its port of this rank. Returns a write that could be read back, or NULL. */
static struct write *rank_try(struct service *s, size_t rank, bool spares_peers, uint64_t pause, struct best *b)
{
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        const bool waits = !n->ports || (spares_peers && target_may_open_later(n));
        if (!n->is_named)
            n->target = waits ? (struct port){0} : n->port[rank_of(n, rank, spares_peers)];
        n->answers = false;
    }
    const size_t first = round_put(s);
    workload_sleep(pause);
    for (size_t i = first; i < s->writes; i++) {
        if (write_is_readable(s->write[i]))
            return s->write[i];
        best_note(b, s->write[i], rank);
    }
    return NULL;
}

static bool has_rank(const struct service *s, size_t rank, bool spares_peers)
{
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (spares_peers && !n->is_named && target_may_open_later(n))
            return !rank; /* That node may be the leader. */
    }
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (rank < n->ports && !n->is_named && (!spares_peers || n->port[rank].peers == n->port->peers))
            return true;
    }
    return !rank;
}

static bool are_peers_spared(const struct best *b, uint64_t waited)
{
    return (b->kind >= ANSWER_REFUSED && waited < PEERS_SPARED) || waited < LATE_PORT;
}

static struct write *first_write(struct service *s)
{
    const uint64_t began = workload_now();
    struct best b = {.kind = -1};
    for (uint64_t waited = 0; waited < LEARN_PATIENCE; waited = workload_now() - began) {
        nodes_tend(s);
        ports_rank(s);
        for (size_t rank = 0; has_rank(s, rank, are_peers_spared(&b, waited)); rank++) {
            struct write *w = rank_try(s, rank, are_peers_spared(&b, waited), SPREAD + waited / 4, &b);
            if (w)
                return w;
        }
    }
    if (*b.get)
        workload_unchecked("no write could be read back: %s, and then %s", b.put, b.get);
    workload_unchecked("no write succeeded: %s", b.put);
}

/* Returns how many nodes answer, but lack a write that another shows. */
static size_t readers_find(struct service *s, size_t first, size_t end)
{
    size_t lacking = 0;
    for (size_t i = first; i < end; i++) {
        if (!s->write[i]->known && write_is_readable(s->write[i])) {
            s->write[i]->known = workload_now();
            acknowledgement_add(s->write[i]);
        }
    }
    s->readers = 0;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        n->is_reader = false;
        for (size_t i = first; n->answers && i < end; i++) {
            if (!s->write[i]->known)
                continue;
            n->is_reader = service_shows(n, s->write[i]);
            if (!n->is_reader)
                break;
        }
        s->readers += n->is_reader;
        lacking += n->answers && !n->is_reader;
    }
    return lacking;
}

static unsigned readers_set(const struct service *s)
{
    unsigned set = 0;
    for (size_t i = 0; i < s->nodes; i++)
        set |= (unsigned)s->node[i].is_reader << i;
    return set;
}

/* If only the leader serves reads, an election during one look makes two nodes seem to serve them, or none. */
static void readers_confirm(struct service *s, size_t first, size_t end)
{
    for (int look = 0; look < CONFIRMING_LOOKS && s->readers != 1; look++) {
        const unsigned before = readers_set(s);
        workload_sleep(SECOND);
        if (!readers_find(s, first, end) || (before && readers_set(s) == before))
            return;
    }
}

static void patience_learn(struct service *s, size_t first)
{
    s->patience = PATIENCE_LEAST;
    for (size_t i = first + 1; i < s->writes; i++) {
        if (s->write[i]->known && !s->write[i]->replaces)
            s->patience = MAX(s->patience, 3 * (s->write[i]->answered - s->write[i - 1]->answered));
    }
}

/* A command may hide a failure, as curl does without --fail. That loss would not be the service's. */
static void command_check(struct service *s, struct node *n, size_t first)
{
    if (s->is_simulated && request_names(s->put, "PORT")) {
        const unsigned port = n->target.number;
        n->target.number = CLOSED_PORT;
        service_put(n, NULL);
        n->target.number = port;
        workload_sleep(SPREAD);
    }
    for (size_t i = first; i < s->writes; i++) {
        struct write *w = s->write[i];
        if (!w->replaces && write_is_acknowledged(w) && !write_is_readable(w))
            workload_unchecked("the command of --put answers alike whether or not it wrote; let its output or exit "
                               "status tell: %s",
                               exchange_words(w->put, (char[WORDS_SIZE]){0}));
    }
}

/* A service that keeps only one value would seem to lose writes. */
static void keys_check(struct service *s, struct write *opening, size_t first)
{
    workload_sleep(SPREAD);
    const struct answer a = service_get(opening->put->node, opening)->answer;
    for (size_t i = first; i < s->writes && !answer_shows(&a, opening->value); i++) {
        if (answer_shows(&a, s->write[i]->value))
            workload_unchecked("a write of another key replaced %s; both requests need KEY where the key belongs",
                               opening->key);
    }
}

/* The next word of a command, as an answer could have it. The result is to be freed. */
static char *word_take(const char **at)
{
    *at += strspn(*at, SEPARATORS);
    char *word = xstrndup(*at, strcspn(*at, SEPARATORS));
    *at += strlen(word);
    return word;
}

/* At some place, each node's command has another word, as after --id. Two such words could be true and false. */
static void ids_learn(struct service *s)
{
    const char *at[PROCFILE_NODES];
    size_t count = 0;
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (node_may_serve(n))
            at[count++] = n->line->command;
    }
    while (count > 2 && *at[0]) {
        char *word[PROCFILE_NODES];
        bool differ = true;
        for (size_t i = 0; i < count; i++) {
            word[i] = word_take(&at[i]);
            for (size_t k = 0; k < i; k++)
                differ = differ && !text_is(word[k], word[i]);
        }
        for (size_t i = 0; i < count; i++) {
            if (differ && isalpha((unsigned char)*word[i]))
                likeness_add_name(&s->likeness, word[i]);
            free(word[i]);
        }
    }
}

/* Notes the refusals, the late nodes, and the names by which an answer may call a leader. */
static void others_learn(struct service *s, size_t first, size_t end)
{
    for (size_t i = first; i < end; i++) {
        if (!s->write[i]->known)
            likeness_learn(&s->likeness, FORM_REFUSAL, &s->write[i]->put->answer);
    }
    s->likeness.nodes = s->nodes;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        n->is_late = !n->layout.served.number;
        likeness_add_name(&s->likeness, n->line->name);
        for (size_t i = 0; i < n->ports; i++) {
            char number[TEXT_MAX];
            text_number(n->port[i].number, number, sizeof number);
            likeness_add_name(&s->likeness, number);
        }
    }
    ids_learn(s);
}

/* The writes of one attempt to learn. */
struct samples {
    size_t first, end;
    struct write *again; /* It replaces the opening write. */
};

static struct samples samples_take(struct service *s)
{
    s->opening = NULL;
    struct write *opening = s->opening = first_write(s);
    ports_rank(s);
    targets_find(s);

    const size_t first = s->writes;
    for (int round = 0; round < SAMPLE_ROUNDS; round++)
        round_put(s);
    const size_t end = s->writes;
    keys_check(s, opening, first);
    struct write *again = service_put(opening->put->node, opening);
    size_t lacking = s->nodes;
    for (int round = 0; round < SPREAD_ROUNDS && lacking; round++) {
        workload_sleep(SPREAD << round);
        lacking = readers_find(s, first, end);
    }
    if (lacking)
        readers_confirm(s, first, end);
    s->can_replace = s->readers && write_is_readable(again);
    return (struct samples){first, end, again};
}

void service_learn(struct service *s)
{
    s->patience = FIRST_PATIENCE;
    peers_await(s);
    struct samples taken = samples_take(s);
    if (!s->can_replace) /* An election may have met the samples. */
        taken = samples_take(s);
    if (!s->readers)
        workload_unchecked("no node shows all writes, even without faults; if nodes must be told to join, do that in "
                           "a line \"release: COMMAND\"");

    others_learn(s, taken.first, taken.end);
    acknowledgement_add(s->opening);
    if (s->can_replace)
        acknowledgement_add(taken.again);
    else if (s->is_linearizable)
        workload_unchecked("--linearizable needs writes that replace a value: %s",
                           exchange_words(taken.again->put, (char[WORDS_SIZE]){0}));
    patience_learn(s, taken.first);
    if (s->put_kind >= REQUEST_COMMAND)
        command_check(s, s->opening->put->node, taken.first);
    s->first_checked = taken.first;
}
