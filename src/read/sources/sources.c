#include "sources/sources.h"

#include <stdlib.h>

#include "generic/generic.h"
#include "generic/generic_parts.h"
#include "printed/state.h"
#include "protocol/mark.h"
#include "sources/fact_parts.h"
#include "sources/facts.h"
#include "sources/source_blend.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "store/watch_setting.h"
#include "util/alloc.h"

#define DROPPED_FACT "generic_preferred" /* a digest of the probe file whose facts are not used */

struct choice {
    bool has_generic, has_probes, has_lines;
    struct join_result join;
};

struct sources {
    struct fact_sink to;
    struct source_hint *hint;
    struct fact_parts parts;
    enum sources_scope scope;
    bool has_generic;
    bool hides_marked_messages; /* with the facts of other probe files */
    bool are_lines_late;

    /* Each may be NULL. */
    struct probed *probed;
    struct derived *lines;
    struct blend *blend;

    const struct trace_event *event;
};

/* ---- the run ---- */

static uint64_t fact_digest(struct store *s, const char *key)
{
    char *text = store_fact_text(s, key);
    const uint64_t digest = map_text_key(text);
    free(text);
    return digest;
}

/* A join holds until one of its sources is read again. */
static uint64_t sources_digest(struct store *s)
{
    static const char *const keys[] = {GENERIC_FACT, STATE_FACT, PROBED_FACT, OWN_PROBES_FACT, DROPPED_FACT};
    uint64_t digest = 0;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        digest = map_pair_key(digest, fact_digest(s, keys[i]));
    return digest;
}

static struct choice available(struct store *s)
{
    unsigned doubts;
    char dropped[TEXT_MAX] = "";
    struct choice c = {.has_lines = state_summary_load(s).has_facts};
    c.has_generic = generic_doubts(s, &doubts) && doubts != DOUBT_EMPTY;
    c.has_probes = !derived_is_hidden(s) && store_fact(s, PROBED_FACT, NULL, 0);
    if (c.has_probes && store_fact(s, DROPPED_FACT, dropped, sizeof dropped))
        c.has_probes &= strtoull(dropped, NULL, 10) != fact_digest(s, OWN_PROBES_FACT);
    return c;
}

static struct choice chosen(struct store *s)
{
    struct choice c = available(s);
    if (c.has_generic || c.has_probes || c.has_lines)
        c.join = join_result_load(s, sources_digest(s));
    c.has_lines &= c.join.state == SOURCE_LINES;
    if (c.join.mode <= JOIN_APART)
        c.has_generic &= !c.has_probes && c.join.state == SOURCE_WIRE;
    return c;
}

/* A probe that reports messages has them in the order of its samples, which the wire cannot improve on. */
static bool needs_join(const struct choice *c, const struct source_hint *hint)
{
    const bool has_bare_probe = hint->has_probed_state && !hint->has_probed_messages;
    if (c->has_generic)
        return c->has_lines || has_bare_probe || hint->has_marks;
    return c->has_lines || (has_bare_probe && hint->has_wire);
}

bool sources_may_have_lines(struct store *s, const struct source_hint *hint)
{
    return hint->has_lines || watch_setting_is_carried(s);
}

bool sources_derive(struct store *s, const struct source_hint *hint)
{
    if (derived_is_hidden(s) || store_is_unfinished(s))
        return false;
    const bool may_be_generic = hint->has_words && !hint->has_other && !hint->has_probed_messages;
    const struct choice before = chosen(s);
    const bool has_new_messages = may_be_generic && generic_read(s);
    const bool has_new_lines = sources_may_have_lines(s, hint) && state_derive(s);
    const struct choice c = available(s);
    if (needs_join(&c, hint) && chosen(s).join.mode == JOIN_UNTRIED)
        join_derive(s, sources_digest(s));

    const struct choice now = chosen(s);
    const bool has_new_join = now.join.mode != before.join.mode && (now.join.mode > JOIN_APART || now.has_lines);
    return (has_new_messages && now.has_generic) || has_new_lines || has_new_join;
}

static bool probes_drop(struct store *s)
{
    char digest[TEXT_MAX];
    text_number(fact_digest(s, OWN_PROBES_FACT), digest, sizeof digest);
    return derived_fact_store(s, DROPPED_FACT, digest);
}

bool sources_are_joined(struct store *s)
{
    return chosen(s).join.mode == JOIN_FULL;
}

bool sources_drop_unjoined_probes(struct store *s)
{
    return sources_use_probes(s) && !sources_are_joined(s) && probes_drop(s);
}

bool sources_drop_probes(struct store *s)
{
    unsigned doubts;
    const struct choice c = available(s);
    const bool has_messages = generic_doubts(s, &doubts) && !(doubts & DOUBTS_OF_ALL);
    return c.has_probes && (has_messages || c.has_lines) && probes_drop(s);
}

bool sources_use_probes(struct store *s)
{
    return available(s).has_probes;
}

bool sources_use_lines(struct store *s)
{
    return chosen(s).has_lines;
}

bool sources_lack_state(struct store *s)
{
    const struct choice c = chosen(s);
    return c.has_generic && c.join.state == SOURCE_WIRE;
}

char *sources_notes(struct store *s)
{
    const struct choice c = chosen(s);
    const struct state_summary lines = state_summary_load(s);
    unsigned doubts = 0;
    char *notes;
    size_t size;
    FILE *out = xopen_memstream(&notes, &size);
    if (c.join.mode == JOIN_SHOWN)
        fputs("the rules about messages: their entries were not read, or have other indexes than the printed logs\n",
              out);
    if (lines.has_facts && !c.has_lines)
        fputs("the printed state: DRD used another source, which shows more of these nodes\n", out);
    if (c.has_generic && c.join.mode != JOIN_SHOWN) {
        char *generic = generic_notes(s, c.join.state != SOURCE_WIRE);
        fputs(generic, out);
        free(generic);
        generic_doubts(s, &doubts);
    }
    if (c.has_lines && lines.counts_from_zero && !(doubts & DOUBT_FROM_ZERO))
        fputs("index 0: the program counts its entries from 0, so each index here is 1 higher than its own\n", out);
    if (c.has_lines && lines.has_term_zero)
        fputs("term 0: the program has a leader in term 0, so each term here is 1 higher than its own\n", out);
    char *omissions = c.has_lines ? state_omissions_load(s) : NULL;
    fputs(omissions ?: "", out);
    free(omissions);
    fclose(out);
    return notes;
}

char **sources_warnings(struct store *s)
{
    char **warning = NULL;
    size_t count = 0;
    char *bad_lines = state_warnings_load(s);
    for (char *rest = bad_lines, *line; (line = strsep(&rest, "\n")) && *line;)
        *ARRAY_ADD(warning, count) = xstrdup(line);
    free(bad_lines);

    const struct state_summary lines = state_summary_load(s);
    if (lines.is_buffered || (chosen(s).join.mode == JOIN_LATE && !lines.has_gaps))
        *ARRAY_ADD(warning, count) = xstrdup("the state lines were written late, so DRD did not check the order of "
                                             "their changes; print and flush each line before the node sends");
    if (count)
        *ARRAY_ADD(warning, count) = NULL;
    return warning;
}

/* ---- one walk ---- */

struct sources *sources_create(struct fact_sink to, struct source_hint *hint)
{
    return xmemdup(&(struct sources){.to = to, .hint = hint}, sizeof(struct sources));
}

void sources_destroy(struct sources *all)
{
    if (!all)
        return;
    probed_close(all->probed);
    derived_close(all->lines);
    blend_close(all->blend);
    free(all);
}

bool sources_attach(struct sources *all, struct store *s, enum sources_scope scope)
{
    const struct choice c = scope == SOURCES_ALL ? available(s) : chosen(s);
    all->scope = scope;
    all->has_generic = c.has_generic;
    if (scope == SOURCES_TRAFFIC)
        return c.has_generic;

    all->hides_marked_messages = derived_is_hidden(s);
    all->probed = probed_open(s);
    all->lines = c.has_lines ? derived_open(s, DERIVED_STATE) : NULL;
    const struct state_summary lines = state_summary_load(s);
    all->are_lines_late = lines.is_buffered || lines.has_gaps;
    if (c.join.mode > JOIN_APART || c.join.state == SOURCE_LINES)
        all->blend = blend_open(s, c.join, all->to);
    return c.has_generic;
}

static void fact_pass(struct sources *all, const struct raft_fact *fact)
{
    if (all->to.fn && all->blend)
        blend_see(all->blend, fact);
    else if (all->to.fn)
        all->to.fn(all->to.context, fact);
}

static void probed_see(void *sources, const struct raft_fact *fact)
{
    struct sources *all = sources;
    if (all->hint && fact_is_probed(fact)) {
        all->hint->has_probed_state = true;
        all->hint->has_probed_messages |= fact_is_raft_message(fact);
    }
    fact_pass(all, fact);
}

static void printed_see(void *sources, const struct raft_fact *stored)
{
    struct sources *all = sources;
    struct raft_fact fact = *stored;
    fact.process = all->event->process;
    fact.thread = all->event->thread;
    fact.sequence = all->event->sequence;
    fact.time = all->event->time;
    fact.is_sampled = true;
    fact.is_unordered = all->are_lines_late;
    fact_pass(all, &fact);
}

bool sources_see_event(struct sources *all, const struct trace_event *event)
{
    if (all->probed && !probed_tell(all->probed, event, probed_see, all))
        return false;
    struct derived_record r;
    int found = 0;
    all->event = event;
    while (all->lines && (found = derived_next(all->lines, event->process, event->sequence, &r)) > 0) {
        if (!facts_decode(r.data, r.length, *FACTS_VERSION - '0', printed_see, all))
            return false;
    }
    return found == 0;
}

/* etcd's adapter has no schema, and takes any four numbers in a call for its own message. */
static bool may_be_misread(const struct raft_fact *f)
{
    return text_is(f->protocol, "etcd");
}

static void hint_see(struct source_hint *h, const struct raft_fact *f)
{
    const bool is_raft = f->message ? f->message->type < RAFT_OTHER : f->kind < RAFT_FACT_START;
    h->has_delivery_marks |= f->is_delivered;
    if (!is_raft || (h->has_other && h->has_wire) || protocol_is_generic(f->protocol))
        return;
    if (source_of(f) == SOURCE_MARKS) {
        h->has_marks = true;
        h->has_other |= f->group != 0; /* The generic reader cannot tell groups apart. */
        return;
    }
    h->has_wire |= f->message && !f->inside;
    h->has_other |= !(h->has_vote_call && may_be_misread(f));
}

static bool is_replaced_by_probe(const struct sources *all, const struct raft_fact *f)
{
    if (!all->probed || all->blend || all->scope == SOURCES_ALL)
        return false;
    return f->kind != RAFT_FACT_START && f->kind != RAFT_FACT_FAULT && probed_is_whole(all->probed, f->process);
}

void sources_see_fact(struct sources *all, struct raft_fact *fact)
{
    if (all->hint)
        hint_see(all->hint, fact);
    if (all->has_generic && may_be_misread(fact))
        return;
    fact_part_set(&all->parts, fact);
    const bool is_hidden = all->hides_marked_messages && fact_is_marked_message(fact);
    if (!is_hidden && !is_replaced_by_probe(all, fact))
        fact_pass(all, fact);
}
