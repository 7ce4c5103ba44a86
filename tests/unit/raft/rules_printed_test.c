/* The rules for state lines that omit the members, or a candidate's own vote. Each story is a series of lines. */
#include <stdlib.h>

#include "cause/cause.h"
#include "lib/breaks.h"
#include "printed/state.h"
#include "printed/state_node.h"
#include "sources/facts.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/text.h"

#define NODES 6
#define LINES(...) ((const char *const[]){__VA_ARGS__, NULL})
#define FIRST_LINE(ids) (ids " term=0 vote=null role=F commit=0 log=")

struct story {
    struct facts facts;
    struct state_survey survey;
    struct state_nodes nodes;
    unsigned node; /* whose facts are decoded */
};

/* A text begins with the ids of the nodes that print it, one digit each. */
static void text_print(struct story *s, const char *text)
{
    const char *state = strchr(text, ' ');
    for (const char *id = text; id < state; id++) {
        struct state_line line = {0};
        const struct flow_at at = {.process = (uint32_t)(*id - '0')};
        char *whole = xasprintf(STATE_MARKER " id=%c%s", *id, state);
        assert_true(state_line_read(&line, whole, strlen(whole)));
        if (s->nodes.survey) {
            state_survey_renumber(&s->survey, &line);
            state_nodes_see(&s->nodes, &at, &line);
        } else {
            state_survey_see(&s->survey, at.process, &line);
        }
        state_line_fini(&line);
        free(whole);
    }
}

static void fact_tell(void *story, const struct raft_fact *decoded)
{
    struct story *s = story;
    struct raft_fact fact = *decoded;
    fact.is_sampled = true;
    facts_tell(&s->facts, s->node, &fact);
}

static void story_tell(struct story *s, const char *const *text)
{
    for (size_t i = 0; text[i]; i++)
        text_print(s, text[i]);
    s->nodes.survey = &s->survey;
    for (size_t i = 0; text[i]; i++)
        text_print(s, text[i]);
    for (const struct derived_record *r = s->nodes.record; r < s->nodes.record + s->nodes.records; r++) {
        s->node = r->process;
        assert_true(!r->length || facts_decode(r->data, r->length, *FACTS_VERSION - '0', fact_tell, s));
    }
    state_nodes_fini(&s->nodes);
    state_survey_fini(&s->survey);
}

/* `wanted` has the class and the node of each reported break. */
static void story_breaks(bool do_all_print, const char *const *text, const char *wanted)
{
    struct story s = {.nodes.do_all_print = do_all_print};
    facts_init(&s.facts, NODES);
    story_tell(&s, text);
    struct raft_model *m = s.facts.model;
    raft_model_finish(m);
    cause_drop_harmless(m);

    char found[TEXT_MAX] = "";
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        const size_t used = strlen(found);
        const int added = snprintf(found + used, sizeof found - used, "%s%s@%s", used ? " " : "",
                                   raft_classes[b->class].id, m->node[b->at.node].id);
        assert_in_range(added, 1, sizeof found - used - 1);
        assert_true(b->doubts);
    }
    assert_string_equal(found, wanted);
    facts_fini(&s.facts);
}

static void breaks(const char *const *text, const char *wanted)
{
    story_breaks(true, text, wanted);
}

/* ---- a candidate's own vote ---- */

#define AHEAD_OF_3 FIRST_LINE("123"), "1 term=1 role=C", "2 term=1 vote=1", "1 role=L", "12 log=1:a 1:b"

static void votes_for_a_shorter_log(void **state)
{
    (void)state;
    breaks(LINES(AHEAD_OF_3, "3 term=1 log=1:a", "3 term=2 role=C", "2 term=2 vote=3"), "T04@2");
    breaks(LINES(AHEAD_OF_3, "3 term=1 log=1:a", "3 term=2 role=C", "3 term=3", "2 term=3 vote=3"), "T04@2");
    breaks(LINES(AHEAD_OF_3, "3 term=1 log=1:a 1:b", "3 term=2 role=C", "2 term=2 vote=3"), "");
    /* It catches up after a pre-vote that failed. */
    breaks(LINES(AHEAD_OF_3, "3 term=1 log=1:a", "3 role=PreCandidate", "3 role=F log=1:a 1:b", "3 term=2 role=C",
                 "2 term=2 vote=3"),
           "");
}

static void votes_for_a_rival(void **state)
{
    (void)state;
    breaks(LINES(FIRST_LINE("123"), "12 term=1 role=C", "1 vote=2", "3 term=1 vote=1", "21 role=L"), "T01@1");
    breaks(LINES(FIRST_LINE("123"), "12 term=1 role=C", "3 term=1 vote=1", "1 role=L", "1 vote=2", "2 role=L"),
           "T01@1");
    /* It prints the higher term before it steps down. */
    breaks(LINES(FIRST_LINE("123"), "12 term=1 role=C", "2 term=2", "1 term=2 role=C", "1 role=F vote=2", "2 role=L"),
           "");
}

/* ---- commits without members ---- */

#define FIVE_ELECT_1 FIRST_LINE("12345"), "1 term=1 vote=1 role=C", "2345 term=1 vote=1", "1 role=L"

static void commits_on_a_minority(void **state)
{
    (void)state;
    breaks(LINES(FIVE_ELECT_1, "12 log=1:a", "1 commit=1", "345 log="), "T09@1");
    breaks(LINES(FIVE_ELECT_1, "12345 log=1:a", "1 commit=1", "12 log=1:a 1:b", "1 commit=2", "345 log=1:a"), "T09@1");
    breaks(LINES(FIVE_ELECT_1, "12 log=1:a", "1 commit=1", "345 term=2 vote=null role=C"), "T09@1");
    breaks(LINES(FIVE_ELECT_1, "123 log=1:a", "1 commit=1", "45 log="), "");
}

static void commits_that_may_have_a_majority(void **state)
{
    (void)state;
    story_breaks(false, LINES(FIVE_ELECT_1, "12 log=1:a", "1 commit=1", "345 log="), "");
    /* Node 3 prints after its reply, or is killed before that. */
    breaks(LINES(FIVE_ELECT_1, "12 log=1:a", "1 commit=1", "45 log=", "3 log=1:a"), "");
    breaks(LINES(FIVE_ELECT_1, "12 log=1:a", "1 commit=1", "45 log="), "");
    /* Nodes 4 and 5 are learners, or have not joined yet. */
    breaks(LINES(FIRST_LINE("12345"), "1 term=1 vote=1 role=C", "23 term=1 vote=1", "1 role=L", "45 term=1",
                 "12 log=1:a", "1 commit=1", "345 log="),
           "");
    breaks(LINES(FIVE_ELECT_1, "45 role=learner", "12 log=1:a", "1 commit=1", "345 log="), "");
    /* They were removed in an earlier term. */
    breaks(LINES(FIVE_ELECT_1, "12345 log=1:a", "2 term=2 vote=2 role=C", "13 term=2 vote=2 role=F", "2 role=L",
                 "21 log=1:a 2:b", "2 commit=2", "345 log=1:a"),
           "");
}

/* ---- elections without members ---- */

#define STALE_VOTE FIRST_LINE("123"), "1 term=1 vote=1 role=C", "1 term=2", "2 term=1 vote=1", "1 role=L"

static void leads_without_votes(void **state)
{
    (void)state;
    breaks(LINES(STALE_VOTE, "2 term=1", "2 term=2 vote=1"), "T02@1");
    breaks(LINES(STALE_VOTE, "2 term=2 vote=null"), "T02@1");
    breaks(LINES("123 members=1,2,3", STALE_VOTE, "23 commit=0 log=", "2 term=1", "3 term=0", "23 term=2 vote=1"),
           "T02@1");
}

static void elections_that_may_have_a_majority(void **state)
{
    (void)state;
    story_breaks(false, LINES(STALE_VOTE, "2 term=1", "2 term=2 vote=1"), "");
    breaks(LINES(STALE_VOTE, "2 term=2 vote=1"), "");                                   /* It prints late. */
    breaks(LINES(STALE_VOTE, "2 term=1", "3 term=2 vote=1", "2 term=2 vote=null"), ""); /* Node 3 does. */
    /* The first node is a cluster by itself, and the others set their vote to the leader that they hear. */
    breaks(LINES(FIRST_LINE("123"), "1 term=1 vote=1 role=L", "23 term=0", "23 term=1 vote=1"), "");
    /* Nodes 3 to 5 were removed, and campaign. */
    breaks(LINES(FIVE_ELECT_1, "3 term=2 vote=3 role=C", "2 term=2 vote=2 role=C", "1 term=2 vote=2 role=F", "2 role=L",
                 "45 term=1"),
           "");
    breaks(LINES("123 term=0 role=F", "12 term=1 role=C", "1 role=L", "23 term=1 role=F"),
           ""); /* No vote is printed. */
}

/* ---- requests that no rule checks ---- */

/* Node 2 has two entries and votes for node 3, which has one. Returns the class of the break. */
static enum raft_class class_with_request(const char *protocol, uint64_t last, uint64_t last_term)
{
    struct facts f;
    facts_init(&f, 4);
    for (unsigned node = 2; node <= 3; node++) {
        struct raft_fact first = {RAFT_FACT_NODE, .protocol = protocol, .peer = {(char)('0' + node)}};
        first.index = PROBED_DIALECT_STATED | 1u << PROBED_FLAG_unchecked_messages;
        facts_tell(&f, node, &first);
        for (uint64_t index = 1; index <= 4 - node; index++) {
            const struct raft_entry entry = {index, 1, .digest = index};
            facts_tell(&f, node, &(struct raft_fact){RAFT_FACT_APPEND, .protocol = protocol, .entry = entry});
        }
    }
    struct raft_message request = facts_message(RAFT_REQUEST_VOTE, 3, 2, 3);
    request.prev_index = last;
    request.prev_term = last_term;
    facts_tell(&f, 3, &(struct raft_fact){RAFT_FACT_VOTE, .protocol = protocol, .term = 3, .peer = "3"});
    facts_tell(&f, 2, &(struct raft_fact){RAFT_FACT_RECEIVED, .protocol = protocol, .message = &request});
    facts_tell(&f, 2, &(struct raft_fact){RAFT_FACT_VOTE, .protocol = protocol, .term = 3, .peer = "3"});
    assert_int_equal(f.model->breaks, 1);
    const enum raft_class class = f.model->rule_break[0].class;
    facts_fini(&f);
    return class;
}

static void requests_with_other_indexes(void **state)
{
    (void)state;
    assert_int_equal(class_with_request(STATE_PROTOCOL, 2, 1), RAFT_T04);
    assert_int_equal(class_with_request(STATE_PROTOCOL, 1, 2), RAFT_T03);
    assert_int_equal(class_with_request(PROBED_PROTOCOL, 2, 1), RAFT_T03);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(votes_for_a_shorter_log),     cmocka_unit_test(votes_for_a_rival),
        cmocka_unit_test(commits_on_a_minority),       cmocka_unit_test(commits_that_may_have_a_majority),
        cmocka_unit_test(leads_without_votes),         cmocka_unit_test(elections_that_may_have_a_majority),
        cmocka_unit_test(requests_with_other_indexes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
