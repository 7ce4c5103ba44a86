/* The chain: steps from what set the stage to the violation. Steps come from four places: the break's own reasons, the
 * elections and the entries that the violation speaks of, what happened to the nodes from outside, and the violation. */
#include <string.h>
#include <sys/wait.h>

#include "cause/cause.h"
#include "protocol/fact_words.h"
#include "raft/lookalike.h"
#include "verdict/data_words.h"

/* What must stay when there are too many steps. */
enum rank { RANK_REASON, RANK_INCIDENT, RANK_ELECTION, RANK_ENTRY, RANK_VIOLATION, RANK_CAUSE };

#define DRAFT_STEPS 64
#define AT_ONCE 16 /* events of a node between a decision and what it does about it */
#define VOTERS 9   /* that are named */

struct draft {
    struct {
        struct chain_step step;
        enum rank rank;
    } row[DRAFT_STEPS];
    size_t rows;
    const struct raft_model *model;
    const struct raft_finding *finding; /* NULL: a rule was broken, no property */
    const struct raft_break *cause;
    bool is_outcome_told; /* the step of the cause says who elected the node (stood_by_mistake) */
};

static bool is_same_step(const struct raft_witness *a, const struct raft_witness *b)
{
    return a->process == b->process && a->sequence == b->sequence && a->part == b->part;
}

/* One step an event, or a part of one: of two, the one of higher rank says more. */
static void draft_sentence(struct draft *d, enum rank rank, const struct raft_witness *at, const struct sentence *says)
{
    size_t i = 0;
    if (at->how == RAFT_HOW_NONE)
        return;
    while (i < d->rows && !is_same_step(&d->row[i].step.at, at))
        i++;
    if (i == DRAFT_STEPS || (i < d->rows && d->row[i].rank >= rank))
        return;
    if (i == d->rows)
        d->row[d->rows++].step = (struct chain_step){0};
    d->row[i].step.at = *at;
    d->row[i].step.says = *says;
    d->row[i].rank = rank;
}

#define draft_add(d, rank, at, form, ...) draft_said(d, rank, at, form, SENTENCE_SAID(__VA_ARGS__))

static void draft_said(struct draft *d, enum rank rank, const struct raft_witness *at, const char *form,
                       const struct said *said, size_t count)
{
    struct sentence says = {0};
    sentence_add(&says, form, said, count);
    draft_sentence(d, rank, at, &says);
}

/* The step of this event is a timer's. */
static void draft_timer(struct draft *d, const struct raft_witness *at)
{
    for (size_t i = 0; i < d->rows; i++) {
        if (is_same_step(&d->row[i].step.at, at))
            d->row[i].step.timer = d->row[i].rank == RANK_ELECTION;
    }
}

static void draft_sort(struct draft *d)
{
    for (size_t i = 1; i < d->rows; i++) {
        __typeof__(d->row[0]) row = d->row[i];
        size_t place = i;
        for (; place && d->row[place - 1].step.at.order > row.step.at.order; place--)
            d->row[place] = d->row[place - 1];
        d->row[place] = row;
    }
}

/* The mistake is what the property forbids: the violation says it once more. */
static bool is_same_said(const struct raft_break *b, const struct raft_finding *f)
{
    return f && ((f->property == RAFT_COMMIT_MONOTONIC && b->class == RAFT_T08) ||
                 (f->property == RAFT_TERM_MONOTONIC && b->class == RAFT_T15) ||
                 (f->property == RAFT_APPLIED_IN_ORDER && b->class == RAFT_T23));
}

/* A node that acts on its own mistake at once: one step. */
static void draft_merge(struct draft *d)
{
    bool said = is_same_said(d->cause, d->finding);
    for (size_t i = 0; i + 1 < d->rows; i++) {
        struct chain_step *cause = &d->row[i].step, *next = &d->row[i + 1].step;
        bool at_once = d->finding && next->at.node == cause->at.node && next->at.sequence - cause->at.sequence <= AT_ONCE;
        if (d->row[i].rank != RANK_CAUSE || d->row[i + 1].rank != RANK_VIOLATION || cause->at.process != next->at.process ||
            (!said && !at_once))
            continue;
        if (!said)
            sentence_say(&cause->says, "; it {}", say_sentence(&next->says));
        memmove(&d->row[i + 1], &d->row[i + 2], (--d->rows - i - 1) * sizeof d->row[0]);
        return;
    }
}

/* What came after the violation was complete is no step towards it. */
static void draft_end(struct draft *d)
{
    while (d->rows && d->row[d->rows - 1].rank < RANK_VIOLATION)
        d->rows--;
}

/* Too many: the earliest of the lowest rank go first. */
static void draft_cut(struct draft *d)
{
    while (d->rows > CHAIN_STEPS) {
        size_t least = 0;
        for (size_t i = 1; i < d->rows; i++) {
            if (d->row[i].rank < d->row[least].rank)
                least = i;
        }
        memmove(&d->row[least], &d->row[least + 1], (--d->rows - least) * sizeof d->row[0]);
    }
}

/* --- from outside --- */

static const struct raft_process *process_before(const struct raft_model *m, const struct raft_witness *start)
{
    const struct raft_process *now = NULL;
    for (size_t i = 0; i < m->processes && !now; i++)
        now = m->process[i].number == start->process ? &m->process[i] : NULL;
    for (size_t i = 0; now && i < m->processes; i++) {
        if (m->process[i].node == now->node && m->process[i].incarnation + 1 == now->incarnation)
            return &m->process[i];
    }
    return NULL;
}

static bool fault_is(const struct raft_incident *i, enum fault_kind kind)
{
    return i->kind == RAFT_FACT_FAULT && i->fault == kind;
}

/* Whether `drd fault` did this to the node, before this start and after the last. */
static bool ended_by(const struct raft_model *m, const struct raft_incident *start, enum fault_kind kind)
{
    const char *name = m->node[start->at.node].name;
    for (const struct raft_incident *i = start; i-- > m->incident;) {
        if (fault_is(i, kind) && fault_has_name(i->peer, name))
            return true;
        if (i->kind == RAFT_FACT_START && i->at.node == start->at.node)
            break;
    }
    return false;
}

static void say_start(const struct raft_model *m, const struct raft_incident *i, struct sentence *out)
{
    const struct raft_process *before = process_before(m, &i->at);
    sentence_say(out, "is restarted");
    if (ended_by(m, i, FAULT_RENEW))
        sentence_say(out, ", as a new member without data");
    else if (ended_by(m, i, FAULT_DAMAGE))
        sentence_say(out, ", with a damaged file");
    else if (ended_by(m, i, FAULT_CRASH))
        sentence_say(out, ", after a power failure");
    else if (before && before->status != -1 && WIFSIGNALED(before->status))
        sentence_say(out, ", after signal {} had killed it", say_number((uint64_t)WTERMSIG(before->status)));
    else if (ended_by(m, i, FAULT_KILL))
        sentence_say(out, ", after it was killed");
}

#define CUT_PEERS 8
#define HEALS 32

/* `heal` takes no node (all), one (all of its cuts), or several (those between them). */
static bool joins(const struct raft_incident *heal, const char *a, const char *b)
{
    const char *names = heal->peer;
    char name[FAULT_NAME];
    const bool is_everybody = !fault_next_name(&names, name, sizeof name);
    const bool is_one = !fault_next_name(&names, name, sizeof name);
    const bool has_a = fault_has_name(heal->peer, a), has_b = fault_has_name(heal->peer, b);
    return is_everybody || (has_a && has_b) || (is_one && (has_a || has_b));
}

static bool is_joined(const struct raft_incident *const *heal, size_t heals, const char *a, const char *b)
{
    for (size_t i = 0; i < heals; i++) {
        if (joins(heal[i], a, b))
            return true;
    }
    return false;
}

/* By name, each once. */
static size_t peer_add(const char **peer, size_t peers, const char *name)
{
    size_t place = 0;
    while (place < peers && strcmp(peer[place], name) < 0)
        place++;
    if (peers == CUT_PEERS || (place < peers && strcmp(peer[place], name) == 0))
        return peers;
    memmove(&peer[place + 1], &peer[place], (peers - place) * sizeof *peer);
    peer[place] = name;
    return peers + 1;
}

/* "is cut off from n2 and n3": all from whom it is cut off then. Back from the last cut; behind too many heals it is not
 * known. */
static void say_cut(const struct raft_model *m, const struct raft_incident *last, struct sentence *out)
{
    const struct raft_incident *heal[HEALS];
    const char *peer[CUT_PEERS], *name = m->node[last->at.node].name;
    size_t peers = 0, heals = 0;
    for (const struct raft_incident *i = last + 1; i-- > m->incident && heals < HEALS;) {
        if (fault_is(i, FAULT_HEAL))
            heal[heals++] = i;
        else if (fault_is(i, FAULT_CUT) && i->at.node == last->at.node && i->peer[0] &&
                 !is_joined(heal, heals, name, i->peer))
            peers = peer_add(peer, peers, i->peer);
    }
    sentence_say(out, peers ? "is partitioned from " : "is partitioned from its peers");
    sentence_list(out, peer, peers);
}

static struct sentence say_incident(const struct raft_model *m, const struct raft_incident *i)
{
    struct sentence out = {0};
    if (i->kind == RAFT_FACT_START)
        say_start(m, i, &out);
    else if (i->kind == RAFT_FACT_STOP)
        sentence_say(&out, i->is_deletion ? "deletes its Raft state" : "is shut down");
    else if (i->kind == RAFT_FACT_WRITE_FAILED)
        sentence_say(&out, "a file operation fails: {}", say_text(i->text));
    else if (fault_is(i, FAULT_CUT))
        say_cut(m, i, &out);
    else
        sentence_say(&out, "{} {}", say_text(i->text), say_node(i->peer));
    return out;
}

static bool sets_the_stage(const struct raft_incident *i)
{
    return i->kind != RAFT_FACT_FAULT || fault_is(i, FAULT_CUT);
}

/* The latest thing that happened to a node from outside in a stretch of the run. NULL: nothing did. */
static const struct raft_incident *incident_latest(const struct raft_model *m, uint16_t node, uint64_t after,
                                                   uint64_t before)
{
    for (size_t i = m->incidents; i-- > 0;) {
        const struct raft_incident *incident = &m->incident[i];
        if (incident->at.node == node && incident->at.order > after && incident->at.order < before &&
            sets_the_stage(incident))
            return incident;
    }
    return NULL;
}

/* Why a leader lost its office: what happened to it before the next was elected. */
static void draft_deposed(struct draft *d, size_t cluster, const struct raft_term *t, const struct raft_leader *next)
{
    const struct raft_cluster *c = &d->model->cluster[cluster];
    const struct raft_term *previous = t;
    do {
        if (previous == c->term)
            return;
        previous--;
    } while (!previous->leaders);
    const struct raft_leader *l = &previous->leader[0];
    const struct raft_incident *i =
        l->id[0] ? NULL : incident_latest(d->model, l->witness.node, l->witness.order, next->witness.order);
    if (!i)
        return;
    const struct sentence says = say_incident(d->model, i);
    draft_sentence(d, RANK_INCIDENT, &i->at, &says);
}

/* --- elections --- */

static const char *leader_id(const struct raft_model *m, const struct raft_leader *l)
{
    return l->id[0] ? l->id : m->node[l->witness.node].id;
}

/* ", elected by n1, n2 and n3"; empty where no vote was seen. */
static struct sentence say_voters(const struct draft *d, const struct raft_term *t, const struct raft_leader *l)
{
    struct sentence out = {0};
    const char *name[VOTERS];
    size_t names = 0;
    for (size_t i = 0; i < t->votes && names < VOTERS; i++) {
        if (raft_vote_elected(t, &t->vote[i], l, leader_id(d->model, l)))
            name[names++] = d->model->node[t->vote[i].witness.node].name;
    }
    if (names)
        sentence_say(&out, ", elected by ");
    sentence_list(&out, name, names);
    return out;
}

static const struct raft_vote *own_vote(const struct draft *d, const struct raft_term *t, const struct raft_leader *l)
{
    return raft_leader_own_vote(t, l, leader_id(d->model, l));
}

static uint64_t led_from(const struct draft *d, const struct raft_term *t, const struct raft_leader *l)
{
    const struct raft_vote *own = own_vote(d, t, l);
    return own ? own->witness.order : l->witness.order;
}

/* Of the times that a node led a term, in several of its lives, the last that began before an event; else the first. */
static bool is_that_time(const struct draft *d, const struct raft_term *t, const struct raft_leader *l, uint64_t before)
{
    uint64_t from = led_from(d, t, l);
    for (size_t i = 0; i < t->leaders; i++) {
        const struct raft_leader *other = &t->leader[i];
        uint64_t also = led_from(d, t, other);
        if (other == l || other->id[0] || l->id[0] || other->witness.node != l->witness.node)
            continue;
        if (also > from ? also <= before : from > before)
            return false;
    }
    return true;
}

/* Two majorities take two to make them: another node made the same mistake, and the violation rests on that as well. */
static bool is_companion(const struct draft *d, const struct raft_break *b)
{
    const struct raft_break *cause = d->cause;
    return d->finding && b->class == cause->class && b->spoils == cause->spoils && b->at.node != cause->at.node &&
           (b->spoils == RAFT_SPOILS_ELECTION || b->spoils == RAFT_SPOILS_MEMBERS) && cause_depends(d->model, d->finding, b);
}

static void draft_companions(struct draft *d)
{
    for (size_t i = 0; i < d->model->breaks; i++) {
        const struct raft_break *b = &d->model->rule_break[i];
        if (is_companion(d, b))
            draft_sentence(d, RANK_ELECTION, &b->at, &b->says);
    }
}

/* The mistake was the way into office: that it was a candidate then need not be said. */
static bool says_all(const struct draft *d, const struct raft_term *t, const struct raft_vote *own)
{
    for (size_t i = 0; i < d->model->breaks; i++) {
        const struct raft_break *b = &d->model->rule_break[i];
        if (b->spoils == RAFT_SPOILS_ELECTION && b->term == t->term && b->at.node == own->witness.node &&
            b->at.order <= own->witness.order && (b == d->cause || is_companion(d, b)))
            return true;
    }
    return false;
}

/* The mistake showed when the node asked for votes: that step tells how it came out, too. */
static bool stood_by_mistake(struct draft *d, const struct raft_vote *own, uint64_t term, const struct sentence *voters)
{
    struct chain_step *cause = &d->row[0].step; /* it comes first, until all are there */
    if (!is_same_step(&own->witness, &cause->at))
        return false;
    if (!sentence_is_empty(voters) && !d->is_outcome_told) /* several entries may be of that term */
        sentence_say(&cause->says, "; it becomes candidate of term {}{}", say_term(term), say_sentence(voters));
    d->is_outcome_told |= !sentence_is_empty(voters);
    return true;
}

static void draft_leader(struct draft *d, const struct raft_term *t, const struct raft_leader *l)
{
    const struct raft_vote *own = l->id[0] ? NULL : own_vote(d, t, l);
    const struct sentence voters = say_voters(d, t, l);
    if (l->id[0]) {
        draft_add(d, RANK_ELECTION, &l->witness, "hears from {} as leader of term {}{}", say_node(l->id),
                  say_term(t->term), say_sentence(&voters));
    } else if (!own) {
        draft_add(d, RANK_ELECTION, &l->witness, "leads term {}{}", say_term(t->term), say_sentence(&voters));
    } else if (!says_all(d, t, own) && !stood_by_mistake(d, own, t->term, &voters)) {
        struct sentence silence = {0};
        if (own->is_transfer)
            sentence_say(&silence, " in a leadership transfer");
        else if (own->silence)
            sentence_say(&silence, ", {} ms after it last heard from a leader", say_number(own->silence / 1000000));
        draft_add(d, RANK_ELECTION, &own->witness, "becomes candidate of term {}{}{}", say_term(t->term),
                  say_sentence(&silence), say_sentence(&voters));
        /* If nodes share a process, a wait that timed out may be that of any of them. */
        if (!own->is_transfer && !raft_shared_is(&d->model->shared, own->witness.process))
            draft_timer(d, &own->witness);
    }
}

/* In an earlier life. */
static bool led_before(const struct raft_term *t, const struct raft_leader *l)
{
    for (const struct raft_leader *other = t->leader; other < l; other++) {
        if (!other->id[0] && !l->id[0] && other->witness.node == l->witness.node)
            return true;
    }
    return false;
}

/* Who led the term when an event happened. */
static void draft_election(struct draft *d, size_t cluster, uint64_t term, const struct raft_witness *at)
{
    const struct raft_term *t = term && term != UINT64_MAX ? raft_cluster_term(&d->model->cluster[cluster], term) : NULL;
    for (size_t i = 0; t && i < t->leaders; i++) {
        if (!is_that_time(d, t, &t->leader[i], at->order))
            continue;
        draft_leader(d, t, &t->leader[i]);
        if (!led_before(t, &t->leader[i])) /* then it was no office that anybody had lost */
            draft_deposed(d, cluster, t, &t->leader[i]);
    }
}

/* --- entries --- */

static bool led(const struct draft *d, size_t cluster, const struct raft_witness *w, uint64_t term)
{
    const struct raft_term *t = raft_cluster_term(&d->model->cluster[cluster], term);
    for (size_t i = 0; t && i < t->leaders; i++) {
        if (!t->leader[i].id[0] && t->leader[i].witness.node == w->node)
            return true;
    }
    return false;
}

/* How an entry came into the world, and how it was taken out of a log. */
static void draft_variant(struct draft *d, size_t cluster, const struct raft_variant *v)
{
    char entry[LOOKALIKE_WORDS], other[LOOKALIKE_WORDS] = "";
    lookalike_words(v, entry, sizeof entry);
    if (v->replaced_by)
        lookalike_words(v->replaced_by, other, sizeof other);
    draft_election(d, cluster, v->term, &v->shown);
    draft_add(d, RANK_ENTRY, &v->shown,
              led(d, cluster, &v->shown, v->term) ? "appends {} at index {} (term {})" : "has {} at index {} (term {})",
              say_entry(entry), say_index(v->index), say_term(v->term));
    if (v->replaced_by)
        draft_add(d, RANK_ENTRY, &v->replaced, "replaces {} (term {}) at index {} by {} (term {})", say_entry(entry),
                  say_term(v->term), say_index(v->index), say_entry(other), say_term(v->replaced_by->term));
    else
        draft_add(d, RANK_ENTRY, &v->replaced, "deletes {} at index {} (term {})", say_entry(entry),
                  say_index(v->index), say_term(v->term));
}

/* The term that a node led at an event. 0: none. */
static uint64_t term_led(const struct draft *d, size_t cluster, const struct raft_witness *w)
{
    const struct raft_cluster *c = &d->model->cluster[cluster];
    for (size_t i = c->terms; i-- > 0;) {
        const struct raft_term *t = &c->term[i];
        for (size_t l = 0; l < t->leaders; l++) {
            if (!t->leader[l].id[0] && t->leader[l].witness.node == w->node && t->leader[l].witness.order <= w->order)
                return t->term;
        }
    }
    return 0;
}

/* A side that is no entry: what the node showed. */
static void draft_side(struct draft *d, const struct raft_finding *f, size_t i)
{
    const struct raft_side *side = &f->side[i];
    const struct raft_witness *at = side->witnesses ? &side->witness[0] : NULL;
    if (!at)
        return;
    switch (f->property) {
    case RAFT_ELECTION_SAFETY: draft_add(d, RANK_VIOLATION, at, "leads term {}", say_term(f->term)); break;
    case RAFT_LEADER_COMPLETENESS:
        draft_election(d, f->cluster, f->term, at);
        draft_add(d, RANK_VIOLATION, at, "leads term {} with a log that ends at index {}", say_term(f->term),
                  say_index(side->index));
        break;
    case RAFT_LINEARIZABLE_READS:
    case RAFT_STATE_DETERMINISM: {
        const struct sentence says = data_side_says(f, i);
        if (f->conflict)
            draft_election(d, f->cluster, term_led(d, f->cluster, at), at);
        draft_sentence(d, RANK_VIOLATION, at, &says);
        break;
    }
    case RAFT_EXACTLY_ONCE:
        draft_add(d, RANK_VIOLATION, at,
                  at->how == RAFT_HOW_APPLIED ? "applies the command at index {}, and its state changes"
                                              : "returns the result of index {} to its client",
                  say_index(i ? f->index : f->first));
        break;
    case RAFT_APPLIED_IN_ORDER:
        draft_add(d, RANK_VIOLATION, at,
                  at->how == RAFT_HOW_SNAPSHOT ? "restores a snapshot up to index {} after index {}"
                                               : "applies index {} after index {}",
                  say_index(f->index), say_index(side->value));
        break;
    case RAFT_COMMIT_MONOTONIC:
        draft_add(d, RANK_VIOLATION, at, "has commit index {}, after {}", say_index(f->index), say_index(side->value));
        break;
    case RAFT_TERM_MONOTONIC:
        draft_add(d, RANK_VIOLATION, at, "is in term {}, after term {}", say_term(f->term), say_term(side->value));
        break;
    default:
        break;
    }
}

static void draft_state(struct draft *d, const struct raft_side *side, const char *entry)
{
    draft_add(d, RANK_VIOLATION, &side->witness[0], "applies {} at index {}: its state becomes {}", say_entry(entry),
              say_index(side->variant->index), say_digest(side->value));
}

static void draft_violation(struct draft *d, const struct raft_finding *f)
{
    for (size_t i = 0; i < f->sides; i++) {
        const struct raft_side *side = &f->side[i];
        char entry[LOOKALIKE_WORDS];
        if (!side->variant || !side->witnesses) {
            draft_side(d, f, i);
            continue;
        }
        lookalike_words(side->variant, entry, sizeof entry);
        bool applied = side->witness[0].how == RAFT_HOW_APPLIED;
        draft_variant(d, f->cluster, side->variant);
        if (f->property == RAFT_STATE_DETERMINISM) {
            draft_state(d, side, entry);
            continue;
        }
        draft_election(d, f->cluster, side->variant->led_term, &side->witness[0]);
        const char *holds = applied ? "applies {} at index {} (term {})" : "has committed {} at index {} (term {})";
        if (f->property != RAFT_STATE_MACHINE_SAFETY)
            holds = "holds {} at index {} (term {})";
        draft_add(d, RANK_VIOLATION, &side->witness[0], holds, say_entry(entry), say_index(side->variant->index),
                  say_term(side->variant->term));
    }
}

/* The node lost afterwards what it had spoken of too early. */
static void draft_forgotten(struct draft *d, const struct raft_break *b)
{
    for (size_t i = 0; i < d->model->incidents; i++) {
        const struct raft_incident *incident = &d->model->incident[i];
        if (incident->kind != RAFT_FACT_START || incident->at.node != b->at.node || incident->at.order < b->at.order)
            continue;
        const struct sentence says = say_incident(d->model, incident);
        draft_sentence(d, RANK_ELECTION, &incident->at, &says);
        return;
    }
}

/* The restart at which something was lost. */
static void draft_restart(struct draft *d, const struct raft_break *b)
{
    for (size_t i = d->model->incidents; i-- > 0;) {
        const struct raft_incident *incident = &d->model->incident[i];
        if (incident->kind != RAFT_FACT_START || incident->at.process != b->at.process)
            continue;
        const struct sentence says = say_incident(d->model, incident);
        draft_sentence(d, RANK_CAUSE, &incident->at, &says);
        return;
    }
}

void chain_build(struct cause *c, const struct raft_model *m, const struct raft_finding *f)
{
    const struct raft_break *b = c->rule_break;
    struct draft d; /* rows are written when they are used: there are many, of a kilobyte */
    d.rows = 0;
    d.model = m;
    d.finding = f;
    d.cause = b;
    d.is_outcome_told = false;
    draft_sentence(&d, RANK_CAUSE, &b->at, &b->says);
    for (size_t i = 0; i < b->reasons; i++) { /* what shows the mistake afterwards is no step towards a violation */
        if (!f || b->reason[i].at.order <= b->at.order)
            draft_sentence(&d, RANK_REASON, &b->reason[i].at, &b->reason[i].says);
    }
    if (!f || b->class != RAFT_T15) /* a term that was forgotten matters by those who lead it later */
        draft_election(&d, b->cluster, b->term, &b->at);
    if (f) {
        draft_companions(&d);
        draft_violation(&d, f);
    }
    if (c->explains_crash && b->in_hand.order != b->at.order)
        draft_add(&d, RANK_VIOLATION, &b->in_hand,
                  b->request ? "gets that message, and crashes" : "does not find an acknowledged entry, and crashes");
    if (b->class == RAFT_T14 || b->class == RAFT_T15 || b->class == RAFT_T25)
        draft_restart(&d, b);
    if (b->class == RAFT_T03 || b->class == RAFT_T05)
        draft_forgotten(&d, b);
    draft_sort(&d);
    if (f)
        draft_end(&d);
    draft_merge(&d);
    draft_cut(&d);
    for (size_t i = 0; i < d.rows; i++) {
        d.row[i].step.applies = b->class == RAFT_T24 && d.row[i].rank >= RANK_VIOLATION;
        c->step[c->steps++] = d.row[i].step;
    }
}

/* A full chain loses its earliest step, unless that is the cause. */
static void make_room(struct cause *c)
{
    const struct raft_witness *cause = &c->rule_break->at;
    if (c->steps < CHAIN_STEPS)
        return;
    const size_t lost = is_same_step(&c->step[0].at, cause);
    c->steps--;
    memmove(&c->step[lost], &c->step[lost + 1], (c->steps - lost) * sizeof *c->step);
}

/* It is no fact of the model, so its step takes the order of the next step. */
void chain_insert(struct cause *c, uint32_t process, uint64_t event, int node, const struct sentence *says)
{
    make_room(c);
    size_t at = 0;
    while (at + 1 < c->steps && (c->step[at].at.process != process || c->step[at].at.sequence < event))
        at++;

    struct raft_witness witness = c->step[at].at;
    witness.process = process;
    witness.sequence = event;
    witness.part = 0;
    witness.node = node < 0 ? witness.node : (uint16_t)node;
    memmove(&c->step[at + 1], &c->step[at], (c->steps++ - at) * sizeof *c->step);
    c->step[at] = (struct chain_step){
        .at = witness, .waited = CHAIN_NOTHING, .drawn = CHAIN_NOTHING, .taken = CHAIN_NOTHING, .says = *says};
}
