#include "explain/probing.h"

#include <stdlib.h>
#include <string.h>

#include "probe/decrypt.h"
#include "probe/probe.h"
#include "protocol/plain_text.h"
#include "protocol/probed.h"
#include "store/derived.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/term.h"

#define BREAK_DOUBT "the probe file was guessed: check it, and delete its line `guessed`"

static struct progress bar = {.what = "probing"};

static void bar_step(uint64_t done, uint64_t total)
{
    progress_step(&bar, done, total);
}

/* Adapters have read the messages of a node that has this process to itself. */
static bool is_read_alone(const struct raft_model *m, uint32_t process)
{
    for (size_t i = 0; m->messages && !raft_shared_is(&m->shared, process) && i < m->processes; i++) {
        if (m->process[i].number == process && m->process[i].node >= 0)
            return true;
    }
    return false;
}

static bool has_led(const struct raft_model *m)
{
    for (size_t i = 0; i < m->nodes; i++) {
        if (m->node[i].leading)
            return true;
    }
    return false;
}

static void guess_suggest(struct verdict *v, const struct probe_request *r)
{
    char name[120];
    if (probe_guess_struct(r, name, sizeof name))
        verdict_gap_add(v, false, "the state of %s, which looks like a Raft node: `drd probe --guess` reads it", name);
}

static bool can_replay(struct store *s)
{
    return !derived_is_hidden(s) && store_has(s, STORE_STREAMS) && !store_is_unfinished(s);
}

static bool files_extend(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    struct verdict *v = &c->verdict;
    const struct raft_model *m = c->model;
    struct probe_request r = {run->store, run->process, run->processes,
                              .progress = wanted & CONCLUSION_QUIET ? NULL : bar_step};
    const bool is_unseen = !m->messages && !has_led(m);
    const bool is_blind = v->status == VERDICT_UNKNOWN && (is_unseen || m->shared.processes);
    const bool lacks_applies = conclusion_is_red(c) && !v->evidence.applies && !v->cause.rule_break;
    if (v->finding || (!is_blind && !lacks_applies) || store_fact(run->store, PROBED_FACT, NULL, 0))
        return false;
    if (!probe_has_shipped(&r, !is_blind)) {
        if (!m->nodes && (wanted & CONCLUSION_ACCOUNT))
            guess_suggest(v, &r);
        return false;
    }

    struct probe_summary summary;
    struct drd_error why = {0};
    bool *is_read = xcalloc(run->processes + 1, sizeof *is_read);
    for (size_t i = 0; i < run->processes; i++)
        is_read[i] = !is_blind || is_read_alone(m, run->process[i].number);
    r.is_read = is_read;
    const bool is_applied = probe_apply(&r, &summary, &why);
    progress_finish(&bar);
    free(is_read);
    if (!is_applied)
        verdict_gap_add(v, false, "what probes would read inside the nodes: %.260s", why.message);
    return is_applied && summary.facts;
}

static bool needs_decryption(struct store *s)
{
    return !store_fact(s, PLAIN_TEXT_FACT, NULL, 0) && plain_text_is_needed(s);
}

static bool decrypt(const struct conclusion_run *run, unsigned wanted, struct drd_error *e)
{
    const struct probe_request r = {run->store, run->process, run->processes,
                                    .progress = wanted & CONCLUSION_QUIET ? NULL : bar_step};
    bar = (struct progress){.what = "decrypting TLS"};
    const bool is_stored = probe_decrypt(&r, e);
    progress_finish(&bar);
    bar = (struct progress){.what = "probing"};
    return is_stored;
}

static bool tls_extend(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    struct drd_error why = {0};
    const bool was_decrypted = store_fact(run->store, PLAIN_TEXT_FACT, why.message, sizeof why.message);
    if (!was_decrypted && c->has_tls && decrypt(run, wanted, &why))
        return true;
    if (*why.message)
        verdict_gap_add(&c->verdict, false, "TLS traffic that could not be decrypted: %.260s", why.message);
    return false;
}

bool probing_decrypt(const struct conclusion_run *run, struct drd_error *e)
{
    return !can_replay(run->store) || !needs_decryption(run->store) || decrypt(run, 0, e);
}

bool probing_extend(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    return can_replay(run->store) && (tls_extend(c, run, wanted) || files_extend(c, run, wanted));
}

bool probing_may_extend(const struct conclusion_run *run)
{
    const struct probe_request r = {.store = run->store, .process = run->process, .processes = run->processes};
    if (!can_replay(run->store))
        return false;
    return (!store_fact(run->store, PROBED_FACT, NULL, 0) && probe_has_shipped(&r, false)) ||
           needs_decryption(run->store);
}

void probing_doubt(struct conclusion *c, struct store *s)
{
    struct verdict *v = &c->verdict;
    char label[sizeof PROBED_GUESSED] = "";
    if (derived_is_hidden(s) || !store_fact(s, PROBED_FACT, label, sizeof label) || strcmp(label, PROBED_GUESSED) != 0)
        return;
    for (size_t i = 0; i < c->model->breaks; i++) {
        if (!c->model->rule_break[i].likely)
            break_likely(&c->model->rule_break[i], BREAK_DOUBT);
    }
    if (v->status == VERDICT_VIOLATED)
        v->status = VERDICT_UNKNOWN;
    if (v->cause.rule_break) {
        v->cause.certainty = CERTAINTY_LIKELY;
        v->cause.settle = (struct sentence){0};
        sentence_say(&v->cause.settle, BREAK_DOUBT);
    }
    verdict_gap_add(v, false, "whether the guessed probe file is right: check it, and delete its line `guessed`");
}

static bool decision_of(const struct raft_break *b, struct probe_decision *d)
{
    const bool is_election =
        b->class == RAFT_T02 || b->class == RAFT_T06 || b->class == RAFT_T16 || b->class == RAFT_T19;
    const bool is_of_log = b->class == RAFT_T10 || b->class == RAFT_T11 || b->class == RAFT_T17 ||
                           b->class == RAFT_T20 || !strcmp(b->shape, "heartbeat");
    d->value = b->spoils == RAFT_SPOILS_ELECTION ? b->term : b->index;
    d->is_request = b->at.how == RAFT_HOW_HEARD;
    d->peer = b->peer;
    d->term = b->term;
    d->is_second = b->class == RAFT_T01 || b->class == RAFT_T18;
    d->is_lowered = !strcmp(b->shape, "lowered");
    d->is_in_memory = b->class != RAFT_T05;
    if (b->spoils == RAFT_SPOILS_ELECTION && b->class != RAFT_T03)
        d->kind = is_election ? PROBE_LED : PROBE_VOTED;
    else if (b->spoils == RAFT_SPOILS_COMMIT)
        d->kind = PROBE_COMMITTED;
    else if (b->class == RAFT_T23)
        d->kind = PROBE_APPLIED;
    else if (b->class == RAFT_T21)
        d->kind = PROBE_CONFIRMED_READ;
    else if (is_of_log)
        d->kind = PROBE_CHANGED_LOG;
    else
        return false;
    return true;
}

bool probing_source(struct verdict *v, struct store *s)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct raft_cluster *cluster = &v->model->cluster[b->cluster];
    const struct probe_request r = {s, v->process, v->processes, .progress = bar_step};
    struct probe_decision d = {
        .process = b->at.process, .event = b->at.sequence, .id = "", .group_name = "", .candidate = ""};
    if (cluster->protocol && !strcmp(cluster->protocol, PROBED_PROTOCOL)) {
        d.id = v->model->node[b->at.node].id;
        d.group_name = cluster->id;
        d.candidate = b->peer;
    } else if (raft_shared_is(&v->model->shared, b->at.process)) {
        return false; /* Adapters and probes may write ids differently. */
    }
    v->frames = decision_of(b, &d) ? probe_decision_frames(&r, &d, v->frame) : 0;
    progress_finish(&bar);
    v->acting = b->at.sequence;
    v->site = SITE_OTHER;
    return v->frames > 0;
}
