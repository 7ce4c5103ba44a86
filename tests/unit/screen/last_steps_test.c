/* Which steps and states the first screen shows, and when it shows none. */
#include "account/account.h"
#include "doc/draw.h"
#include "moment/last_steps.h"
#include "screen/parts.h"
#include "screen/repeats.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "lib/facts.h"
#include "screen/diagnostic.h"
#include "util/units.h"
#include "verdict/verdict.h"

static struct facts f;
static struct last_steps *steps;
static struct account account;
static char *screen;
static uint64_t now; /* ns; it is added to the time of each fact */

/* Each message that is received is the last one that was sent. */
static void tell(void *context, const struct raft_fact *fact)
{
    static uint64_t id;
    struct raft_fact copy = *fact;
    struct raft_message message;
    copy.time += now;
    if (fact->message) {
        message = *fact->message;
        message.id = fact->kind == RAFT_FACT_SENT ? ++id : id;
        copy.message = &message;
    }
    const struct raft_observer observer = last_steps_observer(context);
    raft_read_fact(f.model, &observer, 1, &copy);
}

/* s0 leads, and all nodes have one entry. */
static int setup(void **state)
{
    (void)state;
    now = 0;
    facts_init(&f, 3);
    f.tell = tell;
    f.context = steps = last_steps_create(UINT64_MAX, &(struct moment){0});
    last_steps_observer(steps).reset(steps, f.model);
    account = (struct account){.failed = true};
    facts_name(&f);
    facts_vote(&f, 1, 0, 1);
    for (unsigned to = 1; to <= 2; to++)
        facts_appended(&f, 0, to, 1, 0, 0, ENTRIES({1, "a"}), 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(screen);
    last_steps_free(steps);
    facts_fini(&f);
    return 0;
}

static void blanks_squeeze(char *text)
{
    char *to = text;
    for (const char *from = text; *from; from++) {
        if (from[0] != ' ' || from[1] != ' ')
            *to++ = *from;
    }
    *to = '\0';
}

static void draw(void)
{
    static const struct store_process process[] = {
        {.number = 1, .node = "s0"}, {.number = 2, .node = "s1"}, {.number = 3, .node = "s2"}};
    static struct diagnostic d;
    raft_model_finish(f.model);
    last_steps_finish(steps, f.model);
    const struct verdict v = {.model = f.model,
                              .process = process,
                              .processes = 3,
                              .account = &account,
                              .last_steps = steps,
                              .failed_cluster = f.model->cluster};
    memset(&d, 0, sizeof d);
    diagnostic_title(&d, CLAIM_POSSIBLE, "failed");
    static struct repeats repeats;
    const struct explanation x = {&v, &account, .repeats = memset(&repeats, 0, sizeof repeats)};
    repeats_of_messages(&repeats, &v);
    if (verdict_has_stalled(&v))
        diagnostic_add_stall(&d, &x, 0);
    else
        diagnostic_add_facts(&d, &x);

    size_t size;
    FILE *out = open_memstream(&screen, &size);
    diagnostic_print(&d, &(struct verdict_style){"", "", "", "", "", "", .width = 200}, out);
    fclose(out);
    blanks_squeeze(screen);
}

static void assert_shows(const char *text)
{
    if (!strstr(screen, text))
        fail_msg("no \"%s\" in:\n%s", text, screen);
}

static void second_entry_deliver(unsigned to)
{
    facts_sent(&f, 0, to, 1, 1, 1, ENTRIES({1, "b"}), 1);
    facts_received(&f, 0, to, 1, 1, 1, ENTRIES({1, "b"}), 1);
}

static void refusals_fold_and_outlast_heartbeats(void **state)
{
    (void)state;
    for (int i = 0; i < 2000; i++) {
        if (i < 40) {
            second_entry_deliver(2);
            facts_answer(&f, 2, 0, 1, false, 1);
        }
        facts_appended(&f, 0, 2, 1, 0, 0, HEARTBEAT, 0);
    }
    draw();
    assert_shows("s2 stayed behind at index 1. s0 is the leader, term 1, log ends at 2 (term 1)");
    assert_shows("s2 follower 1 - ~1 (term 1)");
    assert_shows("s0 leader 1 s0 2 (term 1)");
    assert_shows("s0 sent s2 AppendEntries 2 after 1 (term 1) (40 times)\n s2 refused all (hint 1)\n");
    assert_shows("s0 sent s2 empty AppendEntries after 0 (term 0) (2,000 times)\n s2 accepted all\n");
    assert_null(strstr(screen, "s1@"));
    assert_null(strstr(screen, "sent s1"));
}

static void a_request_that_is_accepted_again_and_again_is_shown(void **state)
{
    (void)state;
    facts_appended(&f, 0, 1, 1, 1, 1, ENTRIES({1, "b"}), 1);
    for (int i = 0; i < 30; i++)
        facts_appended(&f, 0, 2, 1, 1, 1, HEARTBEAT, 1);
    draw();
    assert_shows("s2 stayed behind at index 1.");
    assert_shows("s0 sent s2 empty AppendEntries after 1 (term 1) (30 times)\n s2 accepted all (ack of 1)\n");
}

static void a_message_beside_the_paper_is_counted_without_a_reply(void **state)
{
    (void)state;
    struct raft_message join = {.type = RAFT_OTHER, .name = "sync_log", .from = "s0", .to = "s2"};
    for (int i = 0; i < LAST_STEPS_CHANCES; i++)
        facts_sent(&f, 0, 2, 1, 1, 1, ENTRIES({1, "b"}), 1);
    for (int i = 0; i < 30; i++)
        facts_tell(&f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &join});
    draw();
    assert_shows("s0 sent s2 sync_log (30 times)\n");
    assert_null(strstr(screen, "(30 times)\n no reply"));
}

static void a_refusal_that_the_leader_ignores_is_shown(void **state)
{
    (void)state;
    facts_append(&f, 2, true, 1, 1, "a");
    facts_restart(&f, 2); /* with an empty disk */
    second_entry_deliver(2);
    facts_answer(&f, 2, 0, 1, false, 0);
    facts_tell(&f, 0, &(struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = 2, .time = MILLISECOND});
    draw();
    assert_shows("s0 sent s2 AppendEntries 2 after 1 (term 1)\n s2 refused it (hint 0)\n");
    assert_shows("s2 follower 1 - - - -\n");
}

static void a_silent_follower_is_shown(void **state)
{
    (void)state;
    for (int i = 0; i < LAST_STEPS_CHANCES; i++)
        facts_sent(&f, 0, 1, 1, 1, 1, ENTRIES({1, "b"}), 1);
    draw();
    assert_shows("s1 follower 1 s0 ~1 (term 1)");
    assert_shows("s0 sent s1 AppendEntries 2 after 1 (term 1) (3 times)\n no reply of s1 was seen\n");
}

static void a_repaired_follower_and_a_message_on_its_way_are_not(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        second_entry_deliver(2);
        facts_answer(&f, 2, 0, 1, false, 1);
    }
    facts_appended(&f, 0, 2, 1, 1, 1, ENTRIES({1, "b"}), 1);
    facts_sent(&f, 0, 1, 1, 1, 1, ENTRIES({1, "b"}), 1);
    draw();
    assert_null(strchr(screen, '@'));
    assert_null(strstr(screen, " sent "));
}

static void a_crash_keeps_its_message_and_sender_while_the_others_go_on(void **state)
{
    (void)state;
    second_entry_deliver(2);
    account.crash = (struct flow_at){.process = f.process[2], .time = MILLISECOND};
    for (int i = 0; i < 1000; i++)
        facts_appended(&f, 0, 1, 1, 1, 1, HEARTBEAT, 1);
    draw();
    assert_shows("sends AppendEntries 2 after 1 (term 1) to s2");
    assert_shows("gets AppendEntries 2 after 1 (term 1) from s0 <-- then the crash");
}

static void a_crash_after_the_answer_belongs_to_no_step(void **state)
{
    (void)state;
    account.crash = (struct flow_at){.process = f.process[2], .time = MILLISECOND};
    draw();
    assert_shows("s2@");
    assert_null(strstr(screen, "<--"));
}

static void neither_does_a_much_later_crash(void **state)
{
    (void)state;
    second_entry_deliver(2);
    account.crash = (struct flow_at){.process = f.process[2], .time = SECOND};
    draw();
    assert_shows("s2@");
    assert_null(strstr(screen, "<--"));
}

/* ---- random histories, whose tables and pairs are known ---- */

enum conduct { WORKS, REFUSES, IS_DEAF, IS_IGNORED, CONDUCTS };

struct follower {
    enum conduct conduct;
    unsigned last; /* of its log */
};

static void round_play(unsigned to, struct follower *follower, unsigned leaders_last)
{
    if (follower->conduct == WORKS) {
        for (; follower->last < leaders_last; follower->last++)
            facts_appended(&f, 0, to, 1, follower->last, 1, ENTRIES({1, "b"}), 0);
        facts_appended(&f, 0, to, 1, follower->last, 1, HEARTBEAT, 0);
    }
    if (follower->conduct == REFUSES || follower->conduct == IS_DEAF)
        facts_sent(&f, 0, to, 1, follower->last, 1, ENTRIES({1, "b"}), 0);
    if (follower->conduct == REFUSES) {
        facts_received(&f, 0, to, 1, follower->last, 1, ENTRIES({1, "b"}), 0);
        facts_answer(&f, to, 0, 1, false, follower->last);
    }
}

static void follower_check(unsigned node, const struct follower *follower)
{
    char text[100];
    snprintf(text, sizeof text, "\n s%u follower 1 %s ~%u (term 1) ", node, node == 1 ? "s0" : "-", follower->last);
    assert_shows(text);

    snprintf(text, sizeof text, "s%u refused", node);
    const bool refuses = strstr(screen, text);
    snprintf(text, sizeof text, "no reply of s%u was seen", node);
    const bool is_deaf = strstr(screen, text);
    snprintf(text, sizeof text, "s%u ", node);
    const char *rows = strstr(screen, "\n s0 sent ");
    const bool is_named = rows && strstr(rows, text);

    const bool expects[CONDUCTS] = {[WORKS] = !is_named,
                                    [REFUSES] = refuses && !is_deaf,
                                    [IS_DEAF] = is_deaf && !refuses,
                                    [IS_IGNORED] = is_named && strstr(rows, " s ago")};
    const bool is_right = expects[follower->conduct];
    if (!is_right)
        fail_msg("s%u has the conduct %d, but:\n%s", node, follower->conduct, screen);
}

/* Only the last phase may show on the screen. */
static void phases_check(unsigned seed)
{
    struct follower follower[] = {[1] = {.last = 1}, [2] = {.last = 1}};
    unsigned last = 1;
    for (int phases = 1 + rand_r(&seed) % 4; phases > 0; phases--) {
        follower[1].conduct = rand_r(&seed) % CONDUCTS;
        follower[2].conduct = rand_r(&seed) % CONDUCTS;
        for (int rounds = 4 + rand_r(&seed) % 20; rounds > 0; rounds--) {
            now += 300 * MILLISECOND;
            facts_append(&f, 0, true, ++last, 1, "b");
            round_play(1, &follower[1], last);
            round_play(2, &follower[2], last);
        }
    }
    draw();
    follower_check(1, &follower[1]);
    follower_check(2, &follower[2]);
}

static void only_pairs_that_are_silent_or_repeat_are_shown(void **state)
{
    const unsigned first = (unsigned)strtoul(getenv("SEED") ?: "1", NULL, 10);
    for (unsigned seed = first; seed < first + 300; seed++) {
        setup(state);
        phases_check(seed);
        teardown(state);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(refusals_fold_and_outlast_heartbeats),
        TEST(a_request_that_is_accepted_again_and_again_is_shown),
        TEST(a_message_beside_the_paper_is_counted_without_a_reply),
        TEST(a_refusal_that_the_leader_ignores_is_shown),
        TEST(a_silent_follower_is_shown),
        TEST(a_repaired_follower_and_a_message_on_its_way_are_not),
        TEST(a_crash_keeps_its_message_and_sender_while_the_others_go_on),
        TEST(a_crash_after_the_answer_belongs_to_no_step),
        TEST(neither_does_a_much_later_crash),
        cmocka_unit_test(only_pairs_that_are_silent_or_repeat_are_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
