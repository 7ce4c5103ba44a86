/* Which behaviour confirms Raft, and which nodes it shows to be one cluster.
 *
 * A scene has a word for each fact. The word begins with its node, a letter from `a` on, and then has one of these:
 *
 *     F2 C2 L2   its role in term 2          e1:2x   it holds command x of term 2 at index 1
 *     v2b        it votes for b in term 2    c1      its commit index is 1
 *     r          it restarts                 s1:2    it sends AppendEntries after index 1 of term 2
 */
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "raft/division.h"
#include "raft/likeness.h"
#include "raft/properties.h"
#include "sources/probed.h"
#include "util/alloc.h"

struct reading {
    struct raft_model *model;
    struct raft_conduct *conduct;
    struct raft_bonds *bonds;
    uint64_t sequence;
};

static void evidence_see(void *reading, const struct raft_observation *seen)
{
    struct reading *r = reading;
    raft_conduct_see(r->conduct, seen);
    raft_bonds_see(r->bonds, seen);
}

static void tell(struct reading *r, char node, struct raft_fact fact)
{
    fact.process = (uint32_t)(node - 'a' + 1);
    fact.sequence = ++r->sequence;
    fact.protocol = PROBED_PROTOCOL;
    raft_read_fact(r->model, &(struct raft_observer){r, .see = evidence_see}, 1, &fact);
}

static void word_tell(struct reading *r, const char *word)
{
    static const char roles[] = "FCL";
    const char node = word[0];
    const uint64_t number = (uint64_t)(word[2] - '0');
    if (strchr(roles, word[1])) {
        const int role = (int)(strchr(roles, word[1]) - roles);
        tell(r, node, (struct raft_fact){RAFT_FACT_TERM, .term = number});
        tell(r, node, (struct raft_fact){RAFT_FACT_ROLE, .term = number, .role = role});
    } else if (word[1] == 'v') {
        tell(r, node, (struct raft_fact){RAFT_FACT_VOTE, .term = number, .peer = {word[3]}});
    } else if (word[1] == 'r') {
        tell(r, node, (struct raft_fact){RAFT_FACT_START, .self = {node}});
    } else if (word[1] == 'c') {
        tell(r, node, (struct raft_fact){RAFT_FACT_COMMIT, .index = number});
    } else if (word[1] == 'e') {
        const struct raft_entry e = {number, (uint64_t)(word[4] - '0'), (uint64_t)word[5], .type = 'c'};
        tell(r, node, (struct raft_fact){RAFT_FACT_APPEND, .entry = e});
    } else {
        const uint64_t term = (uint64_t)(word[4] - '0');
        const struct raft_message m = {RAFT_APPEND_ENTRIES, .term = term, .prev_index = number, .prev_term = term};
        tell(r, node, (struct raft_fact){RAFT_FACT_SENT, .message = &m});
    }
}

static void reading_fini(struct reading *r)
{
    raft_model_destroy(r->model);
    raft_conduct_destroy(r->conduct);
    raft_bonds_destroy(r->bonds);
}

static void scene_read(struct reading *r, int nodes, const char *scene, const struct raft_groups *groups)
{
    reading_fini(r);
    *r = (struct reading){raft_model_create(), raft_conduct_create(true, false), .bonds = raft_bonds_create()};
    raft_groups_copy(&r->model->groups, groups);
    for (int i = 0; i < nodes; i++) {
        const char node = (char)('a' + i);
        tell(r, node, (struct raft_fact){RAFT_FACT_NODE, .peer = {node}});
        tell(r, node, (struct raft_fact){RAFT_FACT_TERM, .term = 0});
    }
    for (const char *at = scene; *at; at += strspn(at, " ")) {
        word_tell(r, at);
        at += strcspn(at, " ");
    }
    raft_model_finish(r->model);
}

/* ---- likeness ---- */

static bool is_confirmed(const char *scene)
{
    struct reading r = {0};
    scene_read(&r, 3, scene, &(struct raft_groups){0});
    raft_likeness_set(r.conduct, r.model);
    const enum raft_likeness likeness = r.model->cluster[0].basis.likeness;
    assert_int_not_equal(likeness, LIKENESS_DECLARED);
    reading_fini(&r);
    return likeness == LIKENESS_CONFIRMED;
}

#define ELECTED "av1a aC1 bF1 bv1a aL1 "
#define COMMITTED ELECTED "ae1:1x be1:1x ae2:1y be2:1y ac2 "

static void a_campaign_confirms_raft(void **state)
{
    (void)state;
    assert_true(is_confirmed(ELECTED));
    assert_true(is_confirmed("aC1 bF1 aL1 ae1:1x be1:1x"));
    assert_true(is_confirmed("av1a bv1a"));
    assert_false(is_confirmed("aC1 bF1 aL1"));
    assert_true(is_confirmed("bF1 aL1 bv2b bC2 aF2 av2b"));
    assert_false(is_confirmed("bF1 aL1 bF2 aF2 bC2 bv2b av2b"));
}

static void a_continued_log_confirms_raft(void **state)
{
    (void)state;
    assert_true(is_confirmed("aL1 ae1:1x as1:1"));
    assert_false(is_confirmed("aL1 ae1:1x as2:1"));
}

static void a_bug_does_not_hide_raft(void **state)
{
    (void)state;
    assert_true(is_confirmed(ELECTED "cv1c cC1 bv1c cL1"));
    assert_true(is_confirmed("av1a aL1 bF1 bv1a ae1:1x be1:1x"));                   /* It leads too early. */
    assert_true(is_confirmed(COMMITTED "cv2c cC2 bF2 bv2c cL2 ce1:2z be1:2z cc1")); /* It lacks entries. */
    assert_true(is_confirmed(COMMITTED "bv2b bC2 cF2 cv2b bL2 ce1:1x ce2:2y cc2")); /* It stores a wrong term. */
    assert_true(is_confirmed(ELECTED "ae1:1n be1:1n ac1 cv2c cC2 bF2 bv2c cL2 ce1:2n cc1")); /* Both are no-ops. */
}

static void a_reloaded_log_is_no_takeover(void **state)
{
    (void)state;
    assert_true(is_confirmed(COMMITTED "bv2b bC2 cF2 cv2b bL2 br bF2 be1:1x be2:1y"));
}

static void paxos_is_no_raft(void **state)
{
    (void)state;
    assert_false(is_confirmed("av3a aC3 bF3 bv3a aL3 ae1:3x be1:3x"));
    assert_false(is_confirmed(COMMITTED "bv2b bC2 cF2 cv2b bL2 be2:2y"));
    assert_false(is_confirmed(COMMITTED "ce1:1x cv2c cC2 bF2 bv2c cL2 ce2:2y cc2"));
}

static void a_change_of_views_is_no_campaign(void **state)
{
    (void)state;
    assert_false(is_confirmed("aC1 bC1 aL1 aF2 bF2 bv2a bC2 aC2 aL2")); /* Zab: the leader begins the next term. */
    assert_false(is_confirmed("aC1 bC1 aL1 ae1:1x be1:1x"));
    assert_false(is_confirmed("bF1 aC1 cF1 aL1 ae1:1x be1:1x"));
    assert_false(is_confirmed(COMMITTED "cv2c cC2 bF2 bv2c cL2 ce1:1x"));
}

/* In Zab a leader is elected in the term of its predecessor. */
static void support_before_the_candidacy_is_no_campaign(void **state)
{
    (void)state;
    assert_false(is_confirmed("aF1 bF1 bv1a av1a aL1"));
    assert_false(is_confirmed("aF1 bF1 av1a bv1a aL1"));
    assert_false(is_confirmed("bF1 bv1a aF1 cF1 cv1a av1a aL1 bL1"));
    assert_true(is_confirmed("aF1 av1a bF1 bv1a aL1")); /* Its term is seen before its vote. */
}

static void a_leader_that_asks_nobody_is_no_raft(void **state)
{
    (void)state;
    assert_false(is_confirmed("aL1 bF1 ae1:1x be1:1x bL2 cF2"));
    assert_false(is_confirmed("av1a aC1 aL1 bF1 bv1a cv1c cC1 cL1"));
    assert_false(is_confirmed("av1a aL1 bv1a ae1:1x be1:1x bC1 bv2b bL2 av2b"));
}

/* ---- unity ---- */

struct outcome {
    size_t clusters, certain, possible; /* The last two count the clusters with findings. */
    enum raft_unity unity;              /* of the first cluster */
};

/* `contact` has the letters of a sender and a receiver, or is empty. */
static struct outcome outcome_of(int nodes, const char *scene, const char *contact)
{
    struct reading r = {0};
    struct raft_groups groups = {0};
    struct raft_division d = {0};
    if (*contact)
        *ARRAY_ADD(d.contacts.contact, d.contacts.count) =
            (struct raft_contact){(uint32_t)(contact[0] - 'a' + 1), (uint32_t)(contact[1] - 'a' + 1)};
    scene_read(&r, nodes, scene, &groups);
    if (raft_division_place(&d, r.bonds, r.model, &groups))
        scene_read(&r, nodes, scene, &groups);
    if (raft_division_review(&d, r.model, &groups))
        scene_read(&r, nodes, scene, &groups);
    raft_unity_set(&d, r.bonds, r.model);

    struct outcome found = {r.model->clusters, .unity = r.model->cluster[0].basis.unity};
    for (size_t i = 0; i < r.model->clusters; i++) {
        const struct raft_finding *first = raft_cluster_finding(r.model, i);
        found.certain += first && raft_finding_grade(r.model, first) != GRADE_UNFOUNDED;
        found.possible += first && raft_finding_grade(r.model, first) == GRADE_UNFOUNDED;
    }
    raft_division_fini(&d);
    raft_groups_fini(&groups);
    reading_fini(&r);
    return found;
}

static void outcome_is(struct outcome found, size_t clusters, size_t certain, size_t possible)
{
    assert_int_equal(found.clusters, clusters);
    assert_int_equal(found.certain, certain);
    assert_int_equal(found.possible, possible);
}

#define ABC "aC1 bv1a cv1a aL1 "
#define DEF "dC1 ev1d fv1d dL1 "
#define DE "dC1 ev1d dL1 "

static void votes_tell_clusters_apart(void **state)
{
    (void)state;
    outcome_is(outcome_of(6, ABC DEF, ""), 2, 0, 0);
    outcome_is(outcome_of(6, ABC DEF "ae1:1x be1:1x de1:1x ee1:1x", ""), 2, 0, 0);
    outcome_is(outcome_of(6, ABC DEF "de1:1x ee1:1y", ""), 2, 1, 0);
    assert_int_equal(outcome_of(6, ABC DEF, "").unity, UNITY_BEHAVIOUR);
}

static void entries_tell_clusters_apart(void **state)
{
    (void)state;
    outcome_is(outcome_of(6, "aL1 dL1 ae1:1x be1:1x ce1:1x de1:1y ee1:1y fe1:1y", ""), 2, 0, 0);
    outcome_is(outcome_of(6, "ae1:1x be1:1x ce1:1x de1:1y ee1:1y fe1:1y", ""), 2, 0, 0);
    outcome_is(outcome_of(6, "aL1 dL1 ae1:1x be1:1x ce1:1x de1:1x ee1:1x fe1:1x", ""), 1, 0, 1);
}

static void a_split_brain_is_one_cluster(void **state)
{
    (void)state;
    outcome_is(outcome_of(6, ABC DEF "aC2 dv2a", ""), 1, 1, 0);
    outcome_is(outcome_of(6, ABC DEF "aL2 ae1:2x ee1:2x", ""), 1, 1, 0);
    outcome_is(outcome_of(3, "aC1 bv1a aL1 cL1", ""), 1, 1, 0);
    outcome_is(outcome_of(5, ABC DE, "ce"), 1, 1, 0);
    assert_int_equal(outcome_of(5, ABC DE, "ce").unity, UNITY_MESSAGES);
}

static void parts_that_may_be_either_have_a_doubt(void **state)
{
    (void)state;
    outcome_is(outcome_of(5, ABC DE, ""), 1, 0, 1);
    outcome_is(outcome_of(6, ABC DEF, "ce"), 1, 0, 1);
}

static void a_violation_inside_a_part_is_certain(void **state)
{
    (void)state;
    outcome_is(outcome_of(5, ABC DE "ae1:1x be1:1y", ""), 2, 1, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_campaign_confirms_raft),
        cmocka_unit_test(a_continued_log_confirms_raft),
        cmocka_unit_test(a_bug_does_not_hide_raft),
        cmocka_unit_test(a_reloaded_log_is_no_takeover),
        cmocka_unit_test(paxos_is_no_raft),
        cmocka_unit_test(a_change_of_views_is_no_campaign),
        cmocka_unit_test(support_before_the_candidacy_is_no_campaign),
        cmocka_unit_test(a_leader_that_asks_nobody_is_no_raft),
        cmocka_unit_test(votes_tell_clusters_apart),
        cmocka_unit_test(entries_tell_clusters_apart),
        cmocka_unit_test(a_split_brain_is_one_cluster),
        cmocka_unit_test(parts_that_may_be_either_have_a_doubt),
        cmocka_unit_test(a_violation_inside_a_part_is_certain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
