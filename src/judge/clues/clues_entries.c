/* The history of the key, lease or job that the failure is about: the few log entries that hold a word of its message.
 * The history is shown only if a change of leader affected one of them. A word is a hint, so the result is a possible
 * cause. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "clues/clue_search.h"
#include "raft/named_entries.h"
#include "store/redact.h"
#include "util/alloc.h"

#define RECENT_MOST 4 /* Only the last entries about a name can explain its state. */

/* A key may have slashes and dots inside. */
static void names_add(struct entry_names *names, const char *message)
{
    while (*message) {
        size_t length = strcspn(message, " \t\"'`,;=()[]{}<>");
        const char *next = message + MAX(length, 1);
        while (length && !isalnum((unsigned char)message[length - 1]))
            length--;
        entry_names_add(names, message, length);
        message = next;
    }
}

/* The reign that had just replaced the proposer's own. NULL: the proposer was not the previous leader. */
static const struct progress_reign *successor_of(const struct conclusion *c, const struct named_entry *e)
{
    const struct progress_cluster *cluster =
        e->cluster < c->progress.clusters ? &c->progress.cluster[e->cluster] : NULL;
    size_t count = cluster && e->is_proposed ? cluster->reigns : 0;
    while (count && cluster->reign[count - 1].begin.time > e->at.time)
        count--;
    const struct progress_reign *now = count > 1 ? &cluster->reign[count - 1] : NULL;
    return now && now[-1].leader == e->node && now->leader != e->node ? now : NULL;
}

static bool is_unusual(const struct named_entry *e)
{
    return e->fate == ENTRY_OVERWRITTEN || e->fate_term > e->entry.term;
}

/* An entry with a name takes two lines, which are what the first screen shows. */
static void entry_report(const struct clue_search *s, const struct named_entry *e, enum reason_kind kind,
                         const char *name)
{
    const struct conclusion *c = s->conclusion;
    struct reasons *out = &s->out->section[CLUE_ENTRIES];
    reasons_add(out, (struct reason){.kind = kind,
                                     .at = e->at,
                                     .index = e->entry.index,
                                     .term = e->entry.term,
                                     .text = e->entry.text,
                                     .detail = name});

    const enum reason_kind arrival = e->is_from_leader ? REASON_ENTRY_RECEIVED : REASON_ENTRY_APPENDED;
    reasons_add(out, (struct reason){.kind = e->is_proposed ? REASON_ENTRY_PROPOSED : arrival,
                                     .at = e->at,
                                     .node = c->model->node[e->node].name,
                                     .index = name ? e->entry.index : 0,
                                     .from = e->at.time,
                                     .continues = !name});

    const struct progress_reign *next = successor_of(c, e);
    if (next)
        reasons_add(out, (struct reason){.kind = REASON_PROPOSER_REPLACED,
                                         .term = next[-1].term,
                                         .from = next->begin.time,
                                         .continues = true});

    const bool is_late = e->fate_term > e->entry.term;
    const enum reason_kind commit = is_late ? REASON_ENTRY_COMMITTED_LATER : REASON_ENTRY_COMMITTED;
    const enum reason_kind loss = e->fate == ENTRY_OPEN ? REASON_ENTRY_OPEN : REASON_ENTRY_OVERWRITTEN;
    reasons_add(out, (struct reason){.kind = e->fate == ENTRY_COMMITTED ? commit : loss,
                                     .term = e->fate_term,
                                     .from = e->fate_time,
                                     .continues = true});
}

/* False: the recent entries with this name are ordinary. */
static bool history_report(const struct clue_search *s, const struct named_entries *all, uint64_t bit, const char *name)
{
    const struct named_entry *recent[RECENT_MOST]; /* the latest first */
    size_t count = 0;
    for (size_t i = all->count; i-- && count < RECENT_MOST;) {
        if (all->item[i].names & bit & ~all->common)
            recent[count++] = &all->item[i];
    }
    size_t lead = 0;
    while (lead < count && !is_unusual(recent[lead]))
        lead++;
    if (lead == count)
        return false;

    entry_report(s, recent[lead], lead ? REASON_ENTRY_ABOUT : REASON_LAST_ENTRY_ABOUT, name);
    while (count--) {
        if (count != lead)
            entry_report(s, recent[count], REASON_ENTRY_IS, NULL);
    }
    return true;
}

static bool has_leader_changed(const struct raft_progress *progress)
{
    for (size_t i = 0; i < progress->clusters; i++) {
        if (progress->cluster[i].reigns > 1)
            return true;
    }
    return false;
}

void clues_add_entries(const struct clue_search *s, const struct conclusion_run *run)
{
    const struct conclusion *c = s->conclusion;
    const struct failure_item *item = c->verdict.account->item;
    const bool has_cause = s->out->section[CLUE_CAUSE].count || clue_linked_stall(s) || c->crashed;
    const bool may_have_history = s->nodes && has_leader_changed(&c->progress) && store_has(run->store, STORE_STREAMS);
    if (!item || has_cause || !may_have_history)
        return;

    struct entry_names *names = xcalloc(1, sizeof *names);
    struct named_entries entries = {0};
    const struct raft_reading reading = {run->store, run->process, run->processes, .skip_rules = true,
                                         .like = c->model};
    names_add(names, item->message);
    const bool is_read = names->count && named_entries_read(&entries, reading, names, s->incidents->end);
    for (size_t i = 0; is_read && i < names->count; i++) {
        if (history_report(s, &entries, UINT64_C(1) << i, names->name[i].text))
            break;
    }
    free(entries.item);
    free(names);
}
