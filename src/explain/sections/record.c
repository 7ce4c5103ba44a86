/* The record of checks: what DRD saw of each node, and which rules it could apply to each cluster. */
#include <assert.h>
#include <stdlib.h>

#include "checks/checked.h"
#include "raft/needs.h"
#include "sections/raft.h"

static const char *const unity_ids[UNITIES] = {[UNITY_ASSUMED] = "assumed",
                                               [UNITY_DECLARED] = "declared",
                                               [UNITY_MESSAGES] = "messages",
                                               [UNITY_BEHAVIOUR] = "behaviour"};

static const char *const likeness_ids[LIKENESS_KINDS] = {
    [LIKENESS_DECLARED] = "declared", [LIKENESS_CONFIRMED] = "confirmed", [LIKENESS_UNCONFIRMED] = "unconfirmed"};

/* The classes of stalls name a failure, and are no rules that a passing run could break. */
#define RULES_END RAFT_L01

/* Only applied entries have digests of the state, so those two are one lack. */
static unsigned rule_lacks(enum raft_class rule, unsigned seen)
{
    const unsigned lacks = raft_class_lacks(rule, seen);
    return lacks & SIGHT_APPLIES ? lacks & ~(unsigned)SIGHT_STATES : lacks;
}

void rules_lacking_read(struct lacking_rules *all, const struct verdict *v)
{
    const unsigned seen = checked_reach(v).sight;
    const bool has_facts = v->model->nodes && v->record.evidence.nodes; /* Otherwise a gap gives the reason. */
    *all = (struct lacking_rules){0};
    for (enum raft_class rule = RAFT_T01; has_facts && rule < RULES_END; rule++)
        all->lacks[rule] = rule_lacks(rule, seen);
}

void rules_lacking_append(struct doc *d, struct lacking_rules *all, unsigned facts, const char *joint)
{
    for (enum raft_class rule = RAFT_T01; rule < RULES_END; rule++) {
        if (!all->lacks[rule] || all->lacks[rule] & ~facts)
            continue;
        doc_append(d, "%s%s", joint, raft_classes[rule].id);
        all->lacks[rule] = 0;
        joint = ", ";
    }
}

/* A larger set of facts comes after its parts, so each line names the rules that lack exactly its facts. */
void rules_lacking_say(struct doc *d, struct lacking_rules *all)
{
    for (;;) {
        unsigned least = 0;
        for (enum raft_class rule = RAFT_T01; rule < RULES_END; rule++) {
            if (all->lacks[rule] && (!least || all->lacks[rule] < least))
                least = all->lacks[rule];
        }
        if (!least)
            return;

        char words[SIGHT_WORDS];
        doc_line(d, "no %s", sight_words(least, "or", words));
        rules_lacking_append(d, all, least, ", so no check of ");
    }
}

/* ---- JSON ---- */

static void lacks_json(unsigned lacks, struct json_writer *j)
{
    assert(lacks);
    jw_put_array(j, "lacks");
    for (unsigned bit = 1; bit <= lacks; bit <<= 1) {
        if (lacks & bit)
            jw_string(j, sight_id(bit));
    }
    jw_end(j);
}

static void property_json(enum raft_property property, unsigned lacks, struct json_writer *j)
{
    if (!lacks)
        return;
    jw_object(j);
    jw_put_string(j, "property", raft_property_names[property].id);
    lacks_json(lacks, j);
    jw_end(j);
}

/* A rule has its number here. Scripts search the whole answer for an id such as "T05", and take it for a finding. */
static void rule_json(enum raft_class rule, unsigned lacks, struct json_writer *j)
{
    const char *id = raft_classes[rule].id;
    assert(*id == 'T');
    if (!lacks)
        return;
    jw_object(j);
    jw_put_uint(j, "rule", strtoul(id + 1, NULL, 10));
    lacks_json(lacks, j);
    jw_end(j);
}

static void node_json(const struct verdict *v, size_t node, struct json_writer *j)
{
    const unsigned sight = checked_node_sight(v, node);
    jw_object(j);
    jw_put_string(j, "name", v->model->node[node].name);
    jw_put_object(j, "seen");
    for (unsigned bit = 1; bit <= sight; bit <<= 1) {
        for (enum sight_source source = 0; source < SIGHT_SOURCES; source++) {
            if (sight & bit & v->record.evidence.node[node].from[source])
                jw_put_string(j, sight_id(bit), sight_source_ids[source]);
        }
    }
    jw_end(j);
    jw_end(j);
}

static void cluster_json(const struct verdict *v, size_t cluster, struct json_writer *j)
{
    const struct raft_cluster *c = &v->model->cluster[cluster];
    const unsigned seen = checked_cluster_sight(v, cluster);
    jw_object(j);
    jw_put_string(j, "one_cluster", unity_ids[c->basis.unity]);
    jw_put_string(j, "raft", likeness_ids[c->basis.likeness]);
    jw_put_array(j, "nodes");
    for (size_t i = c->first_node; i < c->end_node; i++) {
        if (v->model->node[i].cluster == cluster && verdict_member(v, i))
            node_json(v, i, j);
    }
    jw_end(j);

    jw_put_array(j, "not_applied");
    for (enum raft_property property = 0; property < RAFT_PROPERTY_COUNT; property++)
        property_json(property, raft_property_lacks(property, seen), j);
    for (enum raft_class rule = RAFT_T01; rule < RULES_END; rule++)
        rule_json(rule, raft_class_lacks(rule, seen), j);
    jw_end(j);
    jw_end(j);
}

void record_json(const struct verdict *v, struct json_writer *j)
{
    static const char *const effect_ids[] = {
        [EFFECT_NOTED] = "noted", [EFFECT_OPENS] = "unknown", [EFFECT_UNCHECKS] = "unchecked"};
    size_t count;
    size_t *order = checked_clusters_sorted(v, &count);
    jw_put_object(j, "record");
    jw_put_array(j, "clusters");
    for (size_t i = 0; i < count; i++)
        cluster_json(v, order[i], j);
    jw_end(j);
    free(order);

    const struct gaps *all = &v->record.gaps;
    jw_put_array(j, "gaps");
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        jw_object(j);
        jw_put_string(j, "kind", gap_id(gap));
        jw_put_string(j, "effect", effect_ids[gap_effect(gap)]);
        jw_put_string(j, "text", gap->text);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}
