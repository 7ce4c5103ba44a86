/* Clients that read, write, delete and run transactions, each time on a random member. */
#include "workload/etcd/etcd.h"

#include <inttypes.h>

#include "util/text.h"

#define CLIENTS 4
#define PAUSE (130 * MILLISECOND)
#define REDRAWS 2
#define BURST 8 /* requests without a pause */
#define PAST 30 /* revisions */

bool etcd_await_turn(const struct etcd *x)
{
    for (uint64_t now; (now = workload_now()) < x->quiet_until;)
        workload_sleep(x->quiet_until - now);
    return workload_now() < x->end;
}

void etcd_check_compacted(struct etcd *x, int node, int64_t revision)
{
    struct breach b;
    if (revision < x->compactable)
        return;
    breach_set(&b, "compacted_too_much", node, "n%d has compacted revision %" PRId64 ", which no compaction covered",
               node, revision);
    etcd_report(x, &b);
}

bool etcd_checked_read(struct etcd *x, int node, const struct read_request *r, struct keys *read, struct drd_error *e)
{
    const int64_t floor = r->is_serializable ? 0 : x->store.newest;
    int64_t current;
    struct breach b;
    const bool is_answered = etcd_read(node, r, read, &current, e);
    const struct witness w = {BY_READ, node, workload_now()};
    if (is_answered && !(mvcc_is_fresh(floor, current, w, &b) && mvcc_read(&x->store, read, w, &b)))
        etcd_report(x, &b);
    if (is_answered)
        return true;

    if (r->revision && text_is(e->message, ETCD_COMPACTED))
        etcd_check_compacted(x, node, r->revision);
    if (r->revision && r->revision <= floor && text_is(e->message, ETCD_FUTURE)) {
        breach_set(&b, "stale_read", node, "n%d did not know revision %" PRId64 ", which a client had seen", node,
                   r->revision);
        b.is_about_store = true;
        etcd_report(x, &b);
    }
    return false;
}

/* Adds what the request must have changed, given the keys before it. */
static void change_add(struct keys *change, const struct write_request *w, const struct keys *before)
{
    for (int key = 0; key < KEYS; key++) {
        const struct item *old = &before->item[key];
        if (!(w->keys >> key & 1) || !(w->value || old->value))
            continue;
        change->set |= 1u << key;
        if (w->value)
            change->item[key] = (struct item){.value = w->value,
                                              .created = old->value ? old->created : change->revision,
                                              .modified = change->revision,
                                              .version = old->version + 1,
                                              .lease = w->lease};
    }
}

static void outcome_check(struct etcd *x, int node, int64_t floor, const struct write_request *write, size_t writes,
                          struct outcome *o)
{
    struct keys change = {.revision = o->revision};
    for (size_t i = 0; o->has_succeeded && i < writes; i++)
        change_add(&change, &write[i], &o->before);
    o->before.revision = change.set ? o->revision - 1 : o->revision;
    o->after.revision = o->revision;

    struct mvcc *m = &x->store;
    const struct witness w = {BY_WRITE, node, workload_now()};
    struct breach b;
    if (!mvcc_is_fresh(floor, o->before.revision, w, &b) || !mvcc_read(m, &o->before, w, &b))
        etcd_report(x, &b);
    if ((change.set && !mvcc_change(m, &change, ALL_KEYS, w, &b)) || !mvcc_read(m, &o->after, w, &b))
        etcd_report(x, &b);
}

static int64_t checked_write(struct etcd *x, int node, const struct write_request *w, struct drd_error *e)
{
    const int64_t floor = x->store.newest;
    struct outcome o;
    if (!etcd_write(node, w, &o, e))
        return 0;
    outcome_check(x, node, floor, w, 1, &o);
    return o.revision;
}

int64_t etcd_checked_put(struct etcd *x, int node, int key, int64_t lease, struct drd_error *e)
{
    return checked_write(x, node, &(struct write_request){1u << key, mvcc_value_create(&x->store), lease}, e);
}

static bool comparison_holds(const struct transaction *t, const struct item *item)
{
    if (t->field == COMPARE_VERSION)
        return item->version == t->expected.version;
    return t->field == COMPARE_CREATED ? item->created == t->expected.created : item->modified == t->expected.modified;
}

/* ---- The kinds of requests ---- */

static void do_put(struct etcd *x, int node, struct chance *c, struct drd_error *e)
{
    etcd_checked_put(x, node, (int)chance_below(c, SHARED_KEYS), 0, e);
}

static void do_delete(struct etcd *x, int node, struct chance *c, struct drd_error *e)
{
    const unsigned count = chance_below(c, 4) ? 1 : 3;
    const unsigned keys = ((1u << count) - 1) << chance_below(c, SHARED_KEYS - count + 1);
    checked_write(x, node, &(struct write_request){.keys = keys}, e);
}

static void do_read(struct etcd *x, int node, struct chance *c, struct drd_error *e)
{
    etcd_checked_read(x, node, &(struct read_request){.keys = ALL_KEYS, .is_serializable = !chance_below(c, 4)},
                      &(struct keys){0}, e);
}

static void do_read_past(struct etcd *x, int node, struct chance *c, struct drd_error *e)
{
    const int64_t revision = chance_below(c, 3) ? x->store.newest - (int64_t)chance_below(c, PAST) : x->compacted;
    etcd_checked_read(x, node, &(struct read_request){.keys = ALL_KEYS, .revision = revision > 1 ? revision : 1},
                      &(struct keys){0}, e);
}

static void do_transaction(struct etcd *x, int node, struct chance *c, struct drd_error *e)
{
    struct transaction t = {.key = (int)chance_below(c, SHARED_KEYS)};
    t.field = chance_below(c, COMPARISONS);
    struct keys read;
    if (!etcd_checked_read(x, node, &(struct read_request){.keys = 1u << t.key}, &read, e) || !etcd_await_turn(x))
        return;
    t.expected = read.item[t.key];
    const int other = (t.key + 1 + (int)chance_below(c, SHARED_KEYS - 1)) % SHARED_KEYS;
    for (int i = 0; i < 2; i++)
        t.write[i] = (struct write_request){.keys = 1u << (i ? other : t.key),
                                            .value = chance_below(c, 4) ? mvcc_value_create(&x->store) : 0};

    node = etcd_any_node(x, c);
    const int64_t floor = x->store.newest;
    struct outcome o;
    if (!etcd_transact(node, &t, &o, e))
        return;
    outcome_check(x, node, floor, t.write, 2, &o);
    if (o.has_succeeded != comparison_holds(&t, &o.before.item[t.key])) {
        struct breach b;
        breach_set(&b, "transaction_wrong_branch", node,
                   "a transaction at revision %" PRId64 " %s, although its comparison of \"k%d\" was %s", o.revision,
                   o.has_succeeded ? "succeeded" : "failed", t.key, o.has_succeeded ? "false" : "true");
        etcd_report(x, &b);
    }
}

/* A client that waits for a partitioned member writes nothing, so it tries such a member less often. */
static int node_draw(const struct etcd *x, const uint64_t *avoided_until, struct chance *c)
{
    int node = etcd_any_node(x, c);
    for (int i = 0; i < REDRAWS; i++) {
        const int other = etcd_any_node(x, c);
        if (workload_now() < avoided_until[node])
            node = other;
    }
    return node;
}

static void client_step(void *context, struct chance *c)
{
    static void (*const kinds[])(struct etcd *, int, struct chance *, struct drd_error *) = {
        do_put, do_put, do_put, do_put, do_delete, do_delete, do_transaction, do_read, do_read, do_read_past,
    };
    static uint64_t avoided_until[WORKLOAD_NODES + 1];
    struct etcd *x = context;
    struct drd_error e = {0};
    for (int left = chance_below(c, 16) ? 1 : BURST; left && !e.exit_code && etcd_await_turn(x); left--) {
        const int node = node_draw(x, avoided_until, c);
        kinds[chance_below(c, sizeof kinds / sizeof *kinds)](x, node, c, &e);
        avoided_until[node] = e.exit_code == DRD_EXIT_TIMEOUT ? workload_now() + 2 * SECOND : 0;
    }
}

void etcd_clients_start(struct etcd *x, struct chance *c)
{
    for (int i = 0; i < CLIENTS; i++)
        workload_loop(c, x->end, PAUSE, client_step, x);
}
