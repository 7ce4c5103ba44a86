/* After the faults: the service recovers, keeps what it acknowledged, and its nodes are equal.
 *
 * A node that is down or behind has lost nothing. So a node is judged only while it shows a mark, which is a write
 * from after the faults. Even then, a difference counts only if it lasts. */
#include "workload/service/service.h"

#include <stdlib.h>
#include <sys/param.h>

#include "store/workload_line.h"
#include "util/text.h"

/* A difference must last this long, and a node that was never read is awaited this long. */
#define LASTING (5 * SECOND)
#define UNREAD_PATIENCE (20 * SECOND)
#define MORE_ROUNDS 6
#define PAUSE_LEAST (250 * MILLISECOND)
#define PAUSE_MOST (4 * SECOND)

struct ending {
    struct service *service;
    size_t writes;                       /* before the marks */
    struct write *shown[PROCFILE_NODES]; /* the mark that each node shows now, or NULL */
    size_t current;                      /* nodes that show one */
    size_t read_back;
    bool has_more_samples;
};

struct difference {
    struct write *write; /* NULL: there is none */
    struct node *lacks, *has;
    bool is_unanswered;
    struct write *last; /* of its key */
};

/* Some followers apply an entry only when the next one arrives, so the marks of the round before count too. */
static void marks_look(struct ending *e)
{
    struct service *s = e->service;
    const size_t first = MAX(e->writes, s->writes - 2 * s->nodes);
    e->current = 0;
    for (size_t n = 0; n < s->nodes; n++) {
        e->shown[n] = NULL;
        for (size_t i = first; i < s->writes && !e->shown[n] && s->node[n].answers; i++) {
            if (s->write[i]->put->answer.kind == ANSWER_GIVEN && service_shows(&s->node[n], s->write[i]))
                e->shown[n] = s->write[i];
        }
        e->current += e->shown[n] != NULL;
    }
}

/* If only one node served reads, that was the leader, and any node may lead now. */
static struct node *node_behind(const struct ending *e)
{
    for (size_t n = 0; e->service->readers > 1 && n < e->service->nodes; n++) {
        if (e->service->node[n].is_reader && !e->shown[n])
            return &e->service->node[n];
    }
    return NULL;
}

static bool marks_stay(const struct ending *e)
{
    for (size_t n = 0; n < e->service->nodes; n++) {
        if (e->shown[n] && !service_shows(&e->service->node[n], e->shown[n]))
            return false;
    }
    return true;
}

static bool is_before(const struct write *a, const struct write *b)
{
    return b && (!a || strcmp(a->value, b->value) < 0);
}

/* `last` is the last write of its key. */
static struct difference key_compare(struct ending *e, struct write *last)
{
    struct service *s = e->service;
    struct write *promised = write_is_acknowledged(last) ? last : last->replaces;
    while (promised && !write_is_acknowledged(promised))
        promised = promised->replaces;
    const struct write *oldest = NULL;
    struct difference d = {0};
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (!e->shown[n - s->node])
            continue;
        const struct exchange *read = service_get(n, last);
        struct write *w = read->shown;
        if (read_is_unanswered(read))
            return (struct difference){.write = promised, .lacks = n, .is_unanswered = true};
        if (!d.lacks || is_before(w, oldest)) {
            d.lacks = n;
            oldest = w;
        }
        if (is_before(d.write, w)) {
            d.has = n;
            d.write = w;
        }
    }
    if (is_before(d.write, promised))
        return (struct difference){.write = promised};
    e->read_back += promised != NULL;
    return oldest == d.write ? (struct difference){0} : d;
}

/* A lost write says more than nodes that differ. */
static struct difference keys_compare(struct ending *e)
{
    const struct service *s = e->service;
    struct difference first = {0};
    e->read_back = 0;
    for (size_t i = s->first_checked; i < e->writes; i++) {
        struct write *w = s->write[i];
        const bool may_exist = w->replaces || w->put->answer.kind == ANSWER_GIVEN || w->put->answer.kind == ANSWER_NONE;
        if (w->is_skipped)
            continue;
        if (w->replaced_by || !may_exist || (w->replaces && !s->can_replace))
            continue;
        struct difference d = key_compare(e, w);
        d.last = w;
        if (d.write && !d.has)
            return d;
        first = first.write ? first : d;
    }
    return first;
}

/* The other keys matter only once the key that differed is equal. */
static struct difference difference_find(struct ending *e, const struct difference *before)
{
    if (!before->write)
        return keys_compare(e);
    struct difference d = key_compare(e, before->last);
    d.last = before->last;
    return d.write ? d : keys_compare(e);
}

static void difference_report(const struct ending *e, const struct difference *d)
{
    struct write *w = d->write;
    struct promise p = {
        .name = "durable", .data = w->value, .acknowledged = write_is_acknowledged(w) ? w->answered : 0};
    for (size_t n = 0; n < e->service->nodes; n++)
        if (e->shown[n] && e->service->node[n].doubt) /* It may be a cluster of its own. */
            membership_check(e->service);
    reads_report(e->service);
    if (d->is_unanswered)
        unanswered_report(d->lacks, w);
    if (!d->has)
        workload_broken(&p, "%s %s \"%s\", and %s", w->put->node->line->name,
                        write_is_acknowledged(w) ? "acknowledged" : "stored", w->key,
                        e->current == e->service->nodes ? "no node has it" : "it cannot be read");
    p.name = "equal";
    p.node_name = d->lacks->line->name;
    workload_broken(&p, "%s lacks the write of \"%s\", which %s has", p.node_name, w->key, d->has->line->name);
}

/* Reads that hang are slow, and the search must not use up the run's time. */
static struct difference other_kind_find(struct ending *e, const struct difference *first)
{
    const struct service *s = e->service;
    const uint64_t deadline = workload_now() + LASTING;
    for (size_t i = s->first_checked; i < e->writes && workload_now() < deadline; i++) {
        struct write *w = s->write[i];
        const bool is_promised = write_is_acknowledged(w) && !w->replaced_by && (!w->replaces || s->can_replace);
        if (w == first->last || w->is_skipped || !is_promised)
            continue;
        struct difference d = key_compare(e, w);
        d.last = w;
        if (d.write && d.is_unanswered != first->is_unanswered)
            return d;
    }
    return (struct difference){0};
}

static bool difference_lasts(struct ending *e, const struct difference *d, uint64_t began)
{
    const uint64_t since = workload_now();
    for (;;) {
        workload_sleep(LASTING / 2);
        const struct difference now = key_compare(e, d->last);
        const bool is_same = now.write == d->write && now.lacks == d->lacks && now.is_unanswered == d->is_unanswered;
        if (!is_same || !marks_stay(e))
            return false;
        if (workload_now() - since < LASTING)
            continue;
        const uint64_t waited = workload_now() - began;
        if (key_is_decided(d->last, e->shown, waited))
            return true;
        if (waited > RECOVERY_SECONDS * SECOND)
            return false;
    }
}

/* A missing value and an unanswered key are different bugs, and a known one must not hide the other. */
static void differences_report(struct ending *e, const struct difference *first, uint64_t began)
{
    const struct difference second = other_kind_find(e, first);
    const struct difference *reported = first;
    if (second.write && difference_lasts(e, &second, began)) {
        const struct difference *unanswered = first->is_unanswered ? first : &second;
        unanswered_note(unanswered->lacks, unanswered->write);
        reported = first->is_unanswered ? &second : first;
    }
    key_compare(e, reported->last); /* The report quotes each node's last read. */
    difference_report(e, reported);
}

/* Whether the service waits for nodes that are not restarted any more. A majority may still recover without them. */
static bool is_hopeless(const struct ending *e)
{
    const struct service *s = e->service;
    if (e->current)
        return node_behind(e) && node_is_given_up(node_behind(e));

    size_t servers = 0;
    size_t given_up = 0;
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        servers += n->pid != 0;
        given_up += node_is_given_up(n);
    }
    return given_up && 2 * given_up >= servers;
}

/* `was_current`: all readers showed a mark shortly before, so one bad round is no outage. */
static void deadline_report(const struct ending *e, bool was_current, uint64_t began, int seconds)
{
    struct node *behind = e->current ? node_behind(e) : NULL;
    if (was_current || (e->current && !behind))
        workload_unchecked("the nodes' answers did not settle within %d s after the faults", seconds);
    struct write *mark = NULL;
    for (size_t n = 0; n < e->service->nodes; n++)
        mark = e->shown[n] ?: mark;
    if (behind) /* The report quotes this read. */
        service_get(behind, mark);
    outage_report(e->service, behind, began, seconds);
}

/* An acknowledgement may name the term or the leader, which have changed. A mark's own answer may be a timeout. */
static void acknowledgements_renew(const struct ending *e)
{
    struct service *s = e->service;
    for (size_t n = 0; n < s->nodes; n++) {
        if (!e->shown[n] || write_is_acknowledged(e->shown[n]))
            continue;
        struct write *w = service_put(e->shown[n]->put->node, NULL);
        workload_sleep(PAUSE_LEAST);
        if (service_shows(&s->node[n], w))
            acknowledgement_add(w);
        return;
    }
}

/* Acknowledgements may have a rare form, or the last sample may have met an election. Returns whether more writes count
 * as acknowledged now. */
static bool samples_extend(struct ending *e)
{
    struct service *s = e->service;
    const struct write_counts before = writes_count(s, s->faults_began, s->faults_ended);
    if (e->has_more_samples || !before.unjudged)
        return false;
    e->has_more_samples = true;
    const size_t first = s->writes;
    for (int round = 0; round < MORE_ROUNDS; round++) {
        round_put(s);
        workload_sleep(PAUSE_LEAST);
    }
    for (size_t i = first; i < s->writes; i++) {
        if (!write_is_acknowledged(s->write[i]) && write_is_readable(s->write[i]))
            acknowledgement_add(s->write[i]);
    }
    return writes_count(s, s->faults_began, s->faults_ended).acknowledged > before.acknowledged;
}

static void kept_report(const struct ending *e)
{
    coverage_check(e->service);
    workload_log("DRD done " WORKLOAD_READ_BACK " count=%zu", e->read_back);
    if (e->current > 1 && request_reaches_each_node(e->service, e->service->get, e->service->get_kind))
        workload_log("DRD done " WORKLOAD_COMPARED);
}

void service_check(struct service *s)
{
    struct ending e = {.service = s, .writes = s->writes};
    struct difference before = {0};
    uint64_t since = 0;
    uint64_t compared = 0; /* the last wait after which the keys were compared */
    const uint64_t began = workload_now();
    s->patience *= 2;
    writes_judge(s);
    for (uint64_t waited = 0;; waited = workload_now() - began) {
        if (s->is_simulated)
            nodes_repair(s, !waited);
        round_put(s);
        workload_sleep(MIN(PAUSE_LEAST + waited / 4, PAUSE_MOST));
        marks_look(&e);

        const bool awaits_node = waited < UNREAD_PATIENCE && node_unread(s);
        if (e.current && !node_behind(&e) && !awaits_node) {
            acknowledgements_renew(&e);
            struct difference d = difference_find(&e, &before);
            if (!d.write && samples_extend(&e))
                d = keys_compare(&e);
            if (!d.write)
                break;
            const bool is_same =
                d.write == before.write && d.lacks == before.lacks && d.is_unanswered == before.is_unanswered;
            before = marks_stay(&e) ? d : (struct difference){0};
            if (!is_same || !before.write)
                since = workload_now();
            if (workload_now() - since >= LASTING && key_is_decided(d.last, e.shown, waited))
                differences_report(&e, &d, began);
            compared = waited;
        }
        if (waited > RECOVERY_SECONDS * SECOND)
            deadline_report(&e, compared + 2 * LASTING > waited, began, RECOVERY_SECONDS);
        if (is_hopeless(&e))
            deadline_report(&e, false, began, (int)(waited / SECOND));
    }
    kept_report(&e);
}
