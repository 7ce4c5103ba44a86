#include "explore/deeds.h"

#include <jansson.h>
#include <stdlib.h>

#include "doc/fold.h"
#include "explore/actions.h"
#include "protocol/protocol.h"
#include "store/workload_line.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/json_read.h"
#include "util/text.h"

#define KEY "totals"
#define ROLE_LEADER 2

static const struct {
    const char *id, *one, *several;
} names[DEEDS] = {
    [DEED_READ_BACK] = {"writes_read_back", "acknowledged write read back", "acknowledged writes read back"},
    [DEED_COMPARISON] = {"comparisons", "comparison of the nodes' data", "comparisons of the nodes' data"},
    [DEED_KILL] = {"kills", "kill", "kills"},
    [DEED_PARTITION] = {"partitions", "partition", "partitions"},
    [DEED_POWER_FAILURE] = {"power_failures", "power failure", "power failures"},
    [DEED_ELECTION] = {"elections", "new election", "new elections"},
    [DEED_SNAPSHOT] = {"snapshots", "snapshot", "snapshots"},
    [DEED_RESTORE] = {"restores", "restore", "restores"},
    [DEED_COMPACTION] = {"compactions", "probable snapshot (seen only in files)",
                         "probable snapshots (seen only in files)"},
    [DEED_ROLLING_RESTART] = {"rolling_restarts", "rolling restart", "rolling restarts"},
    [DEED_REPLACEMENT] = {"replacements", "replaced member", "replaced members"},
    [DEED_UPGRADE] = {"upgrades", "upgrade", "upgrades"},
};

static struct deed_snapshot *snapshot_of(struct deed_counter *c, uint32_t process)
{
    for (size_t i = 0; i < c->snapshots; i++) {
        if (c->snapshot[i].process == process)
            return &c->snapshot[i];
    }
    *ARRAY_ADD(c->snapshot, c->snapshots) = (struct deed_snapshot){.process = process};
    return &c->snapshot[c->snapshots - 1];
}

/* A guessed probe file does not say that a snapshot was loaded. */
static bool is_from_earlier_life(const struct deed_counter *c, const struct deed_snapshot *s, uint64_t index)
{
    if (s->latest || s->has_received)
        return false;
    for (const struct deed_snapshot *earlier = c->snapshot; earlier < s; earlier++) {
        if (earlier->latest == index)
            return true;
    }
    return false;
}

/* Several sources may show one snapshot. A node that starts may read several, and restores only the last. */
static void snapshot_see(struct deed_counter *c, const struct raft_fact *fact)
{
    struct deed_snapshot *s = snapshot_of(c, fact->process);
    if (fact->index <= s->latest)
        return;
    if (fact->loaded || is_from_earlier_life(c, s, fact->index))
        c->deeds.count[DEED_RESTORE] += !s->latest;
    else
        c->deeds.count[fact->index == s->offered ? DEED_RESTORE : DEED_SNAPSHOT]++;
    s->latest = fact->index;
}

static void leader_see(struct deed_counter *c, uint64_t term)
{
    if (term <= c->leader_term)
        return;
    c->deeds.count[DEED_ELECTION] += c->leader_term != 0;
    c->leader_term = term;
}

void deeds_see(struct deed_counter *c, const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    if (fact->kind == RAFT_FACT_RECEIVED)
        snapshot_of(c, fact->process)->has_received = true;
    if (fact->kind == RAFT_FACT_FAULT && !fact->process) {
        c->deeds.count[DEED_KILL] += fact->fault == FAULT_KILL;
        c->deeds.count[DEED_PARTITION] += fact->fault == FAULT_CUT || fact->fault == FAULT_CUT_ONE_WAY;
        c->deeds.count[DEED_POWER_FAILURE] += fact->fault == FAULT_CRASH;
    } else if (fact->kind == RAFT_FACT_SNAPSHOT) {
        snapshot_see(c, fact);
    } else if (fact->kind == RAFT_FACT_ROLE && fact->role == ROLE_LEADER) {
        leader_see(c, fact->term);
    } else if (fact->kind == RAFT_FACT_SENT && m->type == RAFT_APPEND_ENTRIES) {
        leader_see(c, m->term);
    } else if (fact->kind == RAFT_FACT_RECEIVED && m->type == RAFT_INSTALL_SNAPSHOT) {
        snapshot_of(c, fact->process)->offered = m->prev_index;
    } else if (fact->kind == RAFT_FACT_SENT && m->type == RAFT_INSTALL_SNAPSHOT_RESULT && m->success) {
        snapshot_see(c, &(struct raft_fact){.process = fact->process, .index = snapshot_of(c, fact->process)->offered});
    }
}

static uint64_t done_count(const struct actions *all, const char *name)
{
    for (const struct action_count *a = all->action; a < all->action + all->count; a++) {
        if (text_is(a->name, name))
            return a->done;
    }
    return 0;
}

void deeds_see_run(struct deeds *d, struct store *run, const struct actions *all)
{
    struct lowered settings;
    lowered_read(&settings, run);
    if (settings.result == LOWERING_RAISED)
        lowered_text(&settings, d->raised);
    d->count[DEED_READ_BACK] += done_count(all, WORKLOAD_READ_BACK);
    d->count[DEED_COMPARISON] += done_count(all, WORKLOAD_COMPARED);
    d->count[DEED_ROLLING_RESTART] += done_count(all, fault_action_word[ACTION_RESTART]);
    d->count[DEED_REPLACEMENT] += done_count(all, fault_action_word[ACTION_REPLACE]);
    d->count[DEED_UPGRADE] += done_count(all, fault_action_word[ACTION_UPGRADE]);
    if (!d->count[DEED_SNAPSHOT])
        d->count[DEED_COMPACTION] += done_count(all, WORKLOAD_COMPACTION);
}

bool deeds_exist(const struct deeds *d)
{
    return memcmp(d->count, (uint64_t[DEEDS]){0}, sizeof d->count) != 0;
}

void deeds_add(struct deeds *to, const struct deeds *more)
{
    for (int i = 0; i < DEEDS; i++)
        to->count[i] += more->count[i];
    to->has_fruitless_lag |= more->has_fruitless_lag;
    if (*more->raised)
        text_copy(more->raised, to->raised, sizeof to->raised);
}

void deeds_json(const struct deeds *d, struct json_writer *j)
{
    jw_put_object(j, KEY);
    for (int i = 0; i < DEEDS; i++)
        jw_put_uint(j, names[i].id, d->count[i]);
    jw_end(j);
}

void deeds_load(struct deeds *d, const json_t *parent)
{
    for (int i = 0; i < DEEDS; i++)
        d->count[i] = jr_uint(json_object_get(parent, KEY), names[i].id);
}

static bool is_missing(const struct deeds *d, enum deed deed)
{
    if (deed == DEED_SNAPSHOT && d->count[DEED_COMPACTION])
        return false;
    return deed != DEED_COMPACTION && !d->count[deed];
}

static void list_print(const struct deeds *d, bool are_seen, size_t width, FILE *out)
{
    char *text = NULL;
    size_t size;
    FILE *line = xopen_memstream(&text, &size);
    size_t count = 0;
    fputs(are_seen ? "The runs had " : "Never seen, so perhaps not tested: ", line);
    for (int i = 0; i < DEEDS; i++) {
        char number[TEXT_MAX];
        if (are_seen ? !d->count[i] : !is_missing(d, (enum deed)i))
            continue;
        fputs(count++ ? ", " : "", line);
        if (are_seen)
            fprintf(line, "%s ", text_count(d->count[i], number, sizeof number));
        fputs(d->count[i] == 1 ? names[i].one : names[i].several, line);
    }
    fputc('.', line);
    fclose(line);
    if (count)
        fold_sentence(text, width, out);
    free(text);
}

void deeds_print(const struct deeds *d, size_t width, FILE *out)
{
    list_print(d, true, width, out);
    list_print(d, false, width, out);
    if (d->has_fruitless_lag && is_missing(d, DEED_SNAPSHOT))
        fold_sentence("DRD saw no snapshot even while a member lagged for long. To test snapshots, lower the servers' "
                      "snapshot threshold to about 100 entries.",
                      width, out);
    if (*d->raised)
        fold_printf(out, width, "%s.", d->raised);
}
