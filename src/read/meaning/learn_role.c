/* Learns which values of a field mean candidate, leader and stopped. Libraries have further roles, such as "starting",
 * so each value must earn its meaning by what nodes do in it. */
#include <string.h>

#include "meaning/samples.h"

#define ROLES_MOST 7 /* Counters have more values. */

/* What a node has done since its previous sample. */
struct deeds {
    bool has_new_term, is_first_in_term;
    bool has_new_entry, has_created_entry;
    bool has_new_commit, has_decided_commit;
    bool has_own_vote;
    bool is_new;            /* A restarted node is not: it may load its role. */
    bool is_found_standing; /* Its first sample comes after it has begun the first election. */
};

/* The highest numbers that each cluster has shown. */
struct records {
    struct map term, last, commit;
};

static void records_fini(struct records *r)
{
    map_fini(&r->term);
    map_fini(&r->last);
    map_fini(&r->commit);
}

static struct deeds deeds_of(const struct learning *l, const struct sample *x, struct records *r)
{
    const struct samples *s = l->s;
    const struct layout_field *last = layout_find(s->layout, MEANS_LAST);
    const struct layout_field *last_term = layout_find(s->layout, MEANS_LAST_TERM);
    const int64_t term = of(s, x, l->term);
    const bool has_longer_list = rise_of_log(s, x, LENGTH) > 0 && of_log(s, x, LAST_TERM) == term;
    const bool has_later_end = rise_of(s, x, last) > 0 && of(s, x, last_term) == term;
    struct deeds d = {.has_new_term = rise_of(s, x, l->term) > 0,
                      .has_new_entry = has_longer_list || has_later_end,
                      .has_new_commit = rise_of(s, x, l->commit) > 0,
                      .has_own_vote = l->out->vote && of(s, x, l->out->vote) == of(s, x, l->out->id)};
    const bool is_first = !x->previous && term == of(s, l->origin, l->term);
    d.is_found_standing = is_first && term > 0 && d.has_own_vote;
    d.is_new = is_first && !d.is_found_standing;
    d.is_first_in_term = record_set(&r->term, x, term) && d.has_new_term;
    d.has_decided_commit = record_set(&r->commit, x, of(s, x, l->commit)) && d.has_new_commit;
    d.has_created_entry = d.has_new_entry && record_set(&r->last, x, term); /* the first entry of its term */
    return d;
}

/* Whether the samples show which node had a number first. */
static bool sees_cluster(const struct learning *l)
{
    return l->s->is_merged || l->out->shares_process;
}

/* Followers adopt terms and commits that another node had first. Most nodes also start so. */
static int64_t follower_find(const struct learning *l, const struct layout_field *f, size_t *values)
{
    struct tally followers = {0};
    struct records r = {0};
    EACH_SAMPLE (l->s, x) {
        const struct deeds d = deeds_of(l, x, &r);
        const bool adopts = d.has_new_term && !d.is_first_in_term && !d.has_own_vote;
        const bool learns = (d.has_new_commit && !d.has_decided_commit) && sees_cluster(l);
        const bool receives = d.has_new_entry && !d.has_created_entry && x->previous && rise_of(l->s, x, l->term);
        tally_add(&followers, of(l->s, x, f), d.is_new + 2 * (adopts + learns + receives));
    }
    records_fini(&r);
    *values = followers.count;
    return tally_best(&followers);
}

/* A candidate has just raised its term or voted for itself. */
static int64_t candidate_find(const struct learning *l, const struct layout_field *f, int64_t follower)
{
    struct tally candidates = {0};
    struct records r = {0};
    EACH_SAMPLE (l->s, x) {
        const struct deeds d = deeds_of(l, x, &r);
        const bool has_followed = x->previous && of(l->s, x->previous, f) == follower;
        const bool stands = d.has_new_term || d.is_found_standing || (d.has_own_vote && has_followed);
        const bool is_loaded = x->previous && !rise_of(l->s, x, f) && of(l->s, x, f) == of(l->s, x->first, f);
        if (of(l->s, x, f) != follower && !is_loaded)
            tally_add(&candidates, of(l->s, x, f), stands - d.has_new_entry - d.has_decided_commit);
    }
    records_fini(&r);
    return tally_best(&candidates);
}

/* A leader was a candidate in the same term, creates entries, and commits first. A node may stop in any role. */
static int64_t leader_find(const struct learning *l, const struct layout_field *f, int64_t follower, int64_t candidate)
{
    struct tally leaders = {0};
    struct records r = {0};
    EACH_SAMPLE (l->s, x) {
        const struct deeds d = deeds_of(l, x, &r);
        const int64_t role = of(l->s, x, f), before = x->previous ? of(l->s, x->previous, f) : role;
        const int moves = role == before || d.has_new_term ? 0 : before == candidate ? 1 : -1;
        if (role != follower && role != candidate && role != MISSING)
            tally_add(&leaders, role, d.has_new_entry + d.has_created_entry + d.has_decided_commit + moves - d.is_new);
    }
    records_fini(&r);
    return tally_best(&leaders);
}

/* A role that is not known otherwise means "stopped" if nodes mostly stay in it, and do nothing there. */
static int64_t dead_role_find(const struct learning *l, const struct layout_field *f, const int64_t known[3])
{
    const struct samples *s = l->s;
    const long never = -(long)VALUES_MOST;
    struct tally dead = {0};
    EACH_SAMPLE (s, x) {
        const int64_t role = of(s, x, f);
        const bool is_known = role == known[0] || role == known[1] || role == known[2];
        const bool works = rise_of(s, x, l->term) || rise_of(s, x, l->commit) || rise_of_log(s, x, LENGTH);
        if (!x->previous || is_known || (works && !rise_of(s, x, f)))
            tally_add(&dead, role, never);
        if (rise_of(s, x, f)) {
            tally_add(&dead, role, 1);
            tally_add(&dead, of(s, x->previous, f), role == known[1] ? never : -2);
        }
    }
    return tally_best(&dead);
}

/* Small numbers coincide. So a field without a telling name must have its leader's value at every new entry of a term,
 * and its candidate's value at every new term. */
static bool is_confirmed(const struct learning *l, const struct layout_field *f, int64_t candidate)
{
    unsigned entries = 0, terms = 0, others = 0;
    struct records r = {0};
    EACH_SAMPLE (l->s, x) {
        const struct deeds d = deeds_of(l, x, &r);
        const int64_t role = of(l->s, x, f);
        entries += d.has_created_entry && role == l->leader;
        terms += d.is_first_in_term && role == candidate;
        others += (d.has_created_entry && role != l->leader) || (d.is_first_in_term && role != candidate);
        others += d.has_new_entry && d.has_new_term && role == l->leader;
    }
    records_fini(&r);
    return entries > 1 && terms > 1 && !others;
}

/* A field called `state` may be that of the state machine, and then has some value at each commit. Samples at each
 * write show who creates the entries and commits them first, which is mostly the leader. */
static bool is_refuted(const struct learning *l, const struct layout_field *f)
{
    long agrees = 0;
    bool has_differed = false;
    struct records r = {0};
    EACH_SAMPLE (l->s, x) {
        const struct deeds d = deeds_of(l, x, &r);
        const int deeds = d.has_created_entry + d.has_decided_commit;
        agrees += of(l->s, x, f) == l->leader ? deeds : -deeds;
        has_differed |= deeds && of(l->s, x, f) != l->leader;
    }
    records_fini(&r);
    return l->s->is_at_writes && has_differed && agrees <= 0;
}

/* The value that behaved like the leader's is called after another role of the paper. Then neither can be trusted. */
static bool is_misnamed(const struct learning *l)
{
    char name[LEARNED_VALUE];
    learned_value_write(l->s, l->leader, name);
    return name_suggests(name, MEANS_FOLLOWER) || name_suggests(name, MEANS_CANDIDATE);
}

static void role_set(struct learning *l, const struct layout_field *f, int64_t leader, int64_t candidate)
{
    l->out->role = f;
    l->leader = leader;
    l->candidate = candidate;
    learned_value_write(l->s, leader, l->out->leader);
    learned_value_write(l->s, candidate, l->out->candidate);
    l->out->evidence = candidate == MISSING ? SAW_LEADER : SAW_ELECTION;
}

static bool values_learn(struct learning *l, const struct layout_field *f)
{
    const bool is_flag = f->kind == FIELD_BOOL;
    size_t values = 0;
    if (is_flag && !strcasestr(f->path, "lead"))
        return false;
    const int64_t follower = is_flag ? 0 : follower_find(l, f, &values);
    const int64_t candidate = is_flag ? MISSING : candidate_find(l, f, follower);
    l->leader = is_flag ? 1 : leader_find(l, f, follower, candidate);
    if (l->leader == MISSING || values > ROLES_MOST || (!f->cost[MEANS_ROLE] && !is_confirmed(l, f, candidate)))
        return false;
    if (is_misnamed(l) || is_refuted(l, f))
        return false;

    role_set(l, f, l->leader, candidate);
    learned_value_write(l->s, dead_role_find(l, f, (int64_t[]){follower, candidate, l->leader}), l->out->dead);
    return true;
}

static bool has_value(const struct samples *s, const struct layout_field *f, int64_t value)
{
    EACH_SAMPLE (s, x) {
        if (of(s, x, f) == value)
            return value != MISSING;
    }
    return false;
}

/* The first field on which a node has led, or else has stood. The names count even in a run without an election. */
const struct layout_field *named_role_find(const struct samples *s)
{
    const struct layout_field *first = NULL, *stood = NULL;
    for (const struct layout_field *f = NULL; (f = layout_next(s->layout, MEANS_ROLE, f));) {
        if (!f->has_role_names)
            continue;
        if (has_value(s, f, f->leader))
            return f;
        first = first ?: f;
        stood = !stood && has_value(s, f, f->candidate) ? f : stood;
    }
    return stood ?: first;
}

/* A field that holds the leader's id shows who leads, unless a node keeps its own id there when its term rises. */
static bool names_leader(const struct learning *l, const struct layout_field *f)
{
    const struct samples *s = l->s;
    bool has_led = false;
    bool has_followed = false;
    const char *name = strrchr(f->path, '.') ?: f->path;
    if (!l->out->id || f == l->out->id || f->kind != l->out->id->kind || !strcasestr(name, "leader"))
        return false;
    EACH_SAMPLE (s, x) {
        const bool leads = of(s, x, f) == of(s, x, l->out->id);
        if (leads && (!x->previous || rise_of(s, x, l->term)))
            return false;
        has_led |= leads;
        has_followed |= !leads && rise_of(s, x, f);
    }
    return has_led && has_followed;
}

void role_learn(struct learning *l)
{
    const struct samples *s = l->s;
    l->out->shares_process = has_nodes_in_one_process(l);
    const struct layout_field *named = named_role_find(s);
    const bool has_named_election =
        named && (has_value(s, named, named->leader) || has_value(s, named, named->candidate));
    for (const struct layout_field *f = NULL; !has_named_election && (f = layout_next(s->layout, MEANS_ROLE, f));) {
        if (!f->has_role_names && values_learn(l, f))
            return;
    }
    EACH_FIELD (s, f) {
        if (!has_named_election && field_is_unnamed(f) && sees_cluster(l) && values_learn(l, f))
            return;
    }
    if (named) {
        role_set(l, named, named->leader, named->candidate);
        return;
    }
    l->leader = 0;
    EACH_FIELD (s, f) {
        if (!l->out->leader_id && names_leader(l, f))
            l->out->leader_id = f;
    }
}
