#include "promise/promise.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "failure/phrase.h"
#include "incident/incident.h"
#include "promise/lost_entry.h"
#include "promise/requests.h"
#include "stall/link.h"
#include "store/fault.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

/* Faults are in the stream of process 0. */
static bool power_has_failed(const struct run *run)
{
    struct stream *st = store_process_find(run->process, run->processes, 0) ? stream_open(run->store, 0, NULL) : NULL;
    struct trace_event event;
    bool has_failed = false;
    while (st && !has_failed && stream_next(st, &event, NULL) == 1) {
        struct fault f;
        has_failed = event.code == TRACE_FAULT && fault_of_event(&f, &event, NULL) && f.kind == FAULT_CRASH;
    }
    stream_close(st);
    return has_failed;
}

/* The value was damaged, or it was removed although no power failure had touched it. */
static bool shows_other_cause(const struct loss *l)
{
    return l && (l->kind == LOSS_DAMAGED || (l->evidence == CLAIM_SEEN && !l->has_power_failure));
}

/* A missing sync, a bad recovery from damage and an error of logic can break one promise, and are different bugs. */
struct loss_origin {
    const char *id; /* It is part of fingerprints, and never changes. */
    const char *words;
};

/* Whether a write was not synced, or not even begun, depends only on the moment at which the node went down. */
static struct loss_origin loss_origin(const struct promise *p)
{
    const struct loss *l = p->loss;
    if (p->is_documented)
        return (struct loss_origin){"; documented by ", " (a documented loss)"};
    if (l && (l->has_power_failure || (l->kind == LOSS_NEVER_WRITTEN && !l->copies.count)))
        return (struct loss_origin){"; not durable", " (the data was not durable)"};
    if (l && l->kind == LOSS_DAMAGED)
        return (struct loss_origin){"; damage", " (a file was damaged)"};
    return (struct loss_origin){"", ""};
}

struct promise *promise_read(const struct conclusion *c, const struct run *run)
{
    const struct workload_event *broken = c->failure.workload.broken;
    if (!broken)
        return NULL;

    struct promise *p = xcalloc(1, sizeof *p);
    const uint64_t begin = store_processes_begin(run->process, run->processes);
    p->line = &broken->line;
    p->headline = c->failure.item[0].message;
    p->time = broken->time > begin ? broken->time - begin : 0;
    conclusion_name_event(run, broken->process, broken->sequence, p->event, sizeof p->event);
    sscanf(p->line->text + strcspn(p->line->text, "\""), "\"%63[^\"]", p->key);
    p->loss = loss_read(run, &c->failure.workload, p->key);
    p->is_documented = *p->line->setting && !shows_other_cause(p->loss) && power_has_failed(run);
    p->is_about_progress = !*p->line->data && (text_is(p->line->name, "recovers") || link_reports_wait(p->headline));
    return p;
}

void promise_free(struct promise *p)
{
    if (!p)
        return;
    promise_requests_free(p->requests);
    lost_entry_free(p->entry);
    loss_free(p->loss);
    free(p);
}

/* The value of a setting may vary between runs, and so may the node and the text. */
void promise_fingerprint(const struct promise *p, struct verdict_fingerprint *out)
{
    char text[sizeof out->text];
    const int key = p->is_documented ? (int)strcspn(p->line->setting, "=") : 0;
    snprintf(text, sizeof text, "promise; %s%s%.*s", p->line->name, loss_origin(p).id, key, p->line->setting);
    fingerprint_make(text, PROMISE_CLASS, out);
}

#define RECOVERS "recovers" /* a promise of a service */

/* The last error with which a node ended by itself. NULL: there is none. */
static const struct incident *fatal_error_find(const struct incidents *all, bool is_supervised)
{
    const struct incident *found = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_END, NULL));) {
        const bool has_failed = i->status > 0 && (WIFEXITED(i->status) || trace_is_crash(i->status));
        if (i->is_supervised != is_supervised)
            continue;
        if (has_failed && !i->signal && !store_process_is_helper(i->process))
            found = incidents_last_error(all, i->process) ?: found;
    }
    return found;
}

static void outage_rename(struct conclusion *c, const struct run *run)
{
    const struct incidents *all = conclusion_incidents(c, run);
    const struct incident *of_node = fatal_error_find(all, false);
    const struct incident *error = of_node ?: fatal_error_find(all, true);
    if (!error)
        return;
    char phrase[PHRASE_MAX];
    char text[sizeof c->verdict.fingerprint.text];
    phrase_make(run->process, run->processes, error->text, phrase, sizeof phrase);
    snprintf(text, sizeof text, "promise; exit; %s", phrase);
    struct verdict_fingerprint named;
    fingerprint_make(text, PROMISE_CLASS, &named);
    if (of_node)
        c->verdict.fingerprint = named;
    else /* Earlier releases missed the exits in a restart loop. */
        fingerprint_refine(c, &named);
}

void promise_rename(struct conclusion *c, const struct run *run)
{
    static const struct loss_origin origins[LOST_UNSERVED + 1] = {
        [LOST_UNAPPENDED] = {"promise; early answer", "an answer before the commit"},
        [LOST_UNCOMMITTED] = {"promise; early answer", "an answer before the commit"},
        [LOST_IN_RESTARTS] = {"promise; restarts", "a write lost in restarts"},
        [LOST_BY_RESTORE] = {"promise; restore", "a write lost after a restore"},
    };
    struct verdict *v = &c->verdict;
    struct promise *p = v->promise;
    const struct loss_origin *origin = &origins[p->entry ? p->entry->kind : LOST_UNEXPLAINED];
    *c->aliases = '\0'; /* The name of the bare promise would join different bugs. */
    if (origin->id) {
        fingerprint_make(origin->id, PROMISE_CLASS, &v->fingerprint);
        p->origin = origin->words;
    } else if (text_is(p->line->name, RECOVERS)) {
        outage_rename(c, run);
    }
    if (!v->finding || v->is_after_failure)
        return;

    const bool is_linked = lost_entry_follows_violation(p->entry, v);
    if (origin->id && !is_linked)
        return;
    if (!is_linked)
        p->apart = v->fingerprint;
    fingerprint_raft(v, &v->fingerprint);
    p->origin = "a violation of Raft";
}

void promise_title(const struct promise *p, char *out, size_t size)
{
    if (p->origin)
        snprintf(out, size, "broken promise: %s", p->origin);
    else
        snprintf(out, size, "broken promise: %s%s", p->line->name, loss_origin(p).words);
}

void promise_cause(const struct promise *p, char *out, size_t size)
{
    *out = '\0';
    if (p->is_documented) {
        snprintf(out, size, "the server's setting %s documents this loss after a power failure", p->line->setting);
        return;
    }

    struct loss_note note[LOSS_SUMMARY];
    const size_t count = p->loss && p->loss->evidence == CLAIM_SEEN ? loss_summary(p->loss, note) : 0;
    for (size_t i = 0; i < count; i++) {
        if (note[i].evidence == CLAIM_SEEN)
            sentence_text(&note[i].says, out, size); /* The last one has the loss itself. */
    }
}
