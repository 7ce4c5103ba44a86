/* Groups, baselines and flaky tests; fingerprints that stay; and text of nodes that stays text in every format. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "cause/safety.h"
#include "doc/draw.h"
#include "doc/escape.h"
#include "fingerprint/aliases.h"
#include "lib/check.h"
#include "lib/facts.h"
#include "triage/triage.h"
#include "verdict/conclusion.h"

/* --- runs by hand --- */

#define RUNS 64

static struct triage_run *run_add(struct triage *t, enum triage_kind kind, const char *fingerprint, uint64_t events)
{
    if (!t->run)
        t->run = calloc(RUNS, sizeof *t->run);
    struct triage_run *run = &t->run[t->runs++];
    struct triage_result *r = &run->result;
    snprintf(run->path, sizeof run->path, "/somewhere/%zu.drd", t->runs);
    snprintf(run->name, sizeof run->name, "%zu.drd", t->runs);
    r->kind = kind;
    r->events = events;
    r->judged = true;
    r->red = triage_kinds[kind].failure;
    snprintf(r->fingerprint, sizeof r->fingerprint, "%s", fingerprint);
    snprintf(r->title, sizeof r->title, "title of %s", fingerprint);
    snprintf(r->started, sizeof r->started, "2026-11-23T18:00:%02zuZ", t->runs);
    snprintf(r->command, sizeof r->command, "sh test.sh");
    return run;
}

static void group(struct triage *t)
{
    triage_group_all(t);
}

static void known(struct triage *t, const char *text)
{
    struct drd_error e = {0};
    static char file[32]; /* The triage keeps the name. */
    strcpy(file, "/tmp/drd-known-XXXXXX");
    int fd = mkstemp(file);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    assert_true(triage_known(t, file, &e));
    unlink(file);
}

static char *printed(const struct triage *t, void (*print)(const struct triage *t, FILE *out), size_t *size)
{
    char *text = NULL;
    size_t length;
    FILE *out = open_memstream(&text, &length);
    print(t, out);
    fclose(out);
    if (size)
        *size = length;
    return text;
}

/* --- groups --- */

static void runs_of_one_fingerprint_are_a_group(void **state)
{
    struct triage t = {0};
    (void)state;
    run_add(&t, TRIAGE_RULE, "4:cccccc-T06", 9);
    run_add(&t, TRIAGE_VIOLATION, "4:aaaaaa-T07", 30);
    run_add(&t, TRIAGE_HEALTHY, "", 1);
    run_add(&t, TRIAGE_VIOLATION, "4:bbbbbb-T01", 5);
    run_add(&t, TRIAGE_RULE, "4:aaaaaa-T07", 2);
    run_add(&t, TRIAGE_VIOLATION, "4:aaaaaa-T07", 20);
    run_add(&t, TRIAGE_BROKEN, "", 0);
    group(&t);
    assert_int_equal(t.groups, 3);
    assert_string_equal(t.group[0].least->result.fingerprint, "4:aaaaaa-T07"); /* the largest */
    assert_int_equal(t.group[0].runs, 3);
    assert_string_equal(t.group[0].least->name, "6.drd"); /* the smallest that shows the violation */
    assert_string_equal(t.group[0].run[0]->name, "2.drd"); /* seen first */
    assert_string_equal(t.group[0].run[2]->name, "6.drd");
    assert_string_equal(t.group[1].least->result.fingerprint, "4:bbbbbb-T01");
    assert_string_equal(triage_state(&t, &t.group[2]), "rule");
    assert_int_equal(triage_new(&t), 2);
    assert_int_equal(triage_exit(&t), 1);
    assert_int_equal(t.count[TRIAGE_HEALTHY], 1);
    triage_fini(&t);
}

static void what_is_known_is_not_new(void **state)
{
    struct triage t = {0};
    (void)state;
    run_add(&t, TRIAGE_VIOLATION, "4:aaaaaa-T07", 1);
    run_add(&t, TRIAGE_CHECK, "4:bbbbbb-CHECK", 1);
    group(&t);
    known(&t, "# ticket 7\n\n  4:aaaaaa-T07  since May\r\n1:aaaaaa-T07\n4:dddddd-T01\n");
    assert_int_equal(t.other_algorithm, 1);
    assert_int_equal(triage_new(&t), 1);
    assert_string_equal(t.group[0].least->result.fingerprint, "4:bbbbbb-CHECK"); /* new before known, although less bad */
    assert_string_equal(triage_state(&t, &t.group[1]), "known");
    known(&t, "see issue 12\n- NEW    4:bbbbbb-CHECK  2 of 9 runs, as 4:cccccc-T01\n");
    assert_int_equal(triage_exit(&t), 0);
    triage_fini(&t);
}

/* A line of the algorithm before that took two failures for one: the older is the known one, and what is to stand there is told. */
static void an_old_line_covers_the_oldest_failure(void **state)
{
    static const struct verdict_style plain = {"", "", "", "", "", "", .width = 0};
    struct triage t = {0};
    char *text = NULL;
    size_t size;
    (void)state;
    snprintf(run_add(&t, TRIAGE_CHECK, "4:bbbbbb-CHECK", 9)->result.before, TRIAGE_FINGERPRINT, "3:cccccc-CHECK");
    snprintf(run_add(&t, TRIAGE_CHECK, "4:aaaaaa-CHECK", 1)->result.before, TRIAGE_FINGERPRINT, "3:cccccc-CHECK");
    snprintf(run_add(&t, TRIAGE_CHECK, "4:dddddd-CHECK", 1)->result.before, TRIAGE_FINGERPRINT, "3:dddddd-CHECK");
    group(&t);
    known(&t, "3:cccccc-CHECK  since May\n3:dddddd-CHECK\n3:eeeeee-CHECK\n");
    assert_int_equal(triage_new(&t), 1);
    assert_string_equal(t.group[0].least->result.fingerprint, "4:aaaaaa-CHECK"); /* the one that is new */
    assert_int_equal(t.lines, 2);
    assert_string_equal(t.line[0].now, "4:bbbbbb-CHECK");
    assert_int_equal(t.line[0].covered, 2);
    assert_int_equal(t.line[1].covered, 1);
    assert_int_equal(t.other_algorithm, 0);
    FILE *out = open_memstream(&text, &size);
    triage_text(&t, &plain, out);
    fclose(out);
    assert_non_null(strstr(text, "3:cccccc-CHECK  ->  4:bbbbbb-CHECK   it covered 2 failures"));
    assert_non_null(strstr(text, "new 4:aaaaaa-CHECK"));
    free(text);
    triage_fini(&t);
}

static void a_list_of_windows_is_read_if_it_is_utf8(void **state)
{
    struct triage t = {0};
    char wide[64] = "\xff\xfe";
    const char *line = "4:aaaaaa-T07\r\n";
    struct drd_error e = {0};
    char file[] = "/tmp/drd-known-XXXXXX";
    (void)state;
    run_add(&t, TRIAGE_VIOLATION, "4:aaaaaa-T07", 1);
    group(&t);
    known(&t, "\xef\xbb\xbf" "4:aaaaaa-T07\r\n");
    assert_int_equal(triage_new(&t), 0);
    t.group[0].known = false;
    for (size_t i = 0; i < strlen(line); i++)
        wide[2 + 2 * i] = line[i];
    int fd = mkstemp(file);
    assert_int_equal(write(fd, wide, 2 + 2 * strlen(line)), 2 + 2 * strlen(line));
    close(fd);
    assert_false(triage_known(&t, file, &e));
    unlink(file);
    assert_non_null(strstr(e.message, "iconv -f UTF-16 -t UTF-8 /tmp/drd-known-"));
    triage_fini(&t);
}

static void a_broken_rule_is_a_failure_if_asked_for(void **state)
{
    struct triage t = {0};
    (void)state;
    run_add(&t, TRIAGE_RULE, "4:aaaaaa-T06", 1);
    group(&t);
    assert_int_equal(triage_exit(&t), 0);
    t.strict = true;
    assert_int_equal(triage_exit(&t), 1);
    triage_fini(&t);
}

static void nothing_judged_is_no_success(void **state)
{
    struct triage t = {0};
    (void)state;
    run_add(&t, TRIAGE_BROKEN, "", 0);
    group(&t);
    assert_int_equal(triage_exit(&t), 125);
    triage_fini(&t);
    run_add(&t, TRIAGE_BROKEN, "", 0);
    run_add(&t, TRIAGE_HEALTHY, "", 0);
    group(&t);
    assert_int_equal(triage_exit(&t), 125);
    t.run[0].result.completion = COMPLETION_SKIPPED;
    assert_int_equal(triage_exit(&t), 0);
    triage_fini(&t);
}

static void flaky_is_red_and_green_of_one_commit(void **state)
{
    struct triage t = {0};
    (void)state;
    snprintf(run_add(&t, TRIAGE_VIOLATION, "4:aaaaaa-T07", 1)->result.commit, 8, "c0ffee");
    snprintf(run_add(&t, TRIAGE_HEALTHY, "", 1)->result.commit, 8, "c0ffee");
    snprintf(run_add(&t, TRIAGE_CHECK, "4:bbbbbb-CHECK", 1)->result.commit, 8, "decade");
    snprintf(run_add(&t, TRIAGE_HEALTHY, "", 1)->result.command, 8, "other"); /* another test, of no commit */
    group(&t);
    assert_true(t.group[0].flaky);
    assert_false(t.group[1].flaky);
    triage_fini(&t);
}

/* --- fingerprints --- */

static void phrase(const struct raft_model *m, const char *text, const char *expected)
{
    char out[200];
    fingerprint_before_phrase(m, text, out, sizeof out);
    assert_string_equal(out, expected);
}

static void a_phrase_is_what_does_not_belong_to_the_run(void **state)
{
    struct facts f;
    (void)state;
    facts_init(&f, 3);
    facts_vote(&f, 0, 1, 1);
    facts_vote(&f, 2, 1, 1);
    phrase(f.model, "s0 voted for s2 in term 12, in which it had voted for itself",
           "NODE voted for NODE in term N, in which it had voted for NODE");
    phrase(f.model, "s2 voted for s1 in term 7, in which it had voted for s0",
           "NODE voted for NODE in term N, in which it had voted for NODE");
    phrase(f.model, "took it 17.2 ms after 3 s.", "took it N after N.");
    phrase(f.model, "committed \"a \\\" 12\" (term 4)", "committed Q (term N)");
    phrase(f.model, "raft.c:1523: commit: Assertion `n == 17' failed.", "raft.c:N: commit: Assertion `n == N' failed.");
    phrase(f.model, "cannot open /tmp/x81/wal of 6ba7b810-9dad-11d1-80b4-00c04fd430c8", "cannot open PATH of N");
    phrase(f.model, "an open \" quote", "an open \" quote");
    phrase(NULL, "", "");
    facts_fini(&f);
}

static void is_phrase(const char *text, const char *expected)
{
    static const struct store_process process[] = {{.number = 1, .node = "alice"}, {.number = 2, .node = "n2"}};
    char out[PHRASE_MAX];
    phrase_make(process, 2, text, out, sizeof out);
    assert_string_equal(out, expected);
}

static void what_is_of_one_run_goes(void **state)
{
    (void)state;
    is_phrase("too many peers: 3", "too many peers: N");
    is_phrase("90 != 100 : lost money", "N != N : lost money");
    is_phrase("2026/12/23 13:26:20.117 panic: n2 lost index 7", "N panic: nN lost index N");
    is_phrase("Dec 23 13:26:20 kvd[4101]: alice is down", "N kvd[N]: NODE is down");
    is_phrase("it may take 3 ms, not 17.2 s", "it may take N, not N");
    is_phrase("dial tcp 127.0.0.1:7004: connection refused", "dial tcp N: connection refused");
    is_phrase("cannot open /tmp/x81/wal.log of 6ba7b810-9dad-11d1-80b4-00c04fd430c8", "cannot open PATH/wal.log of N");
    is_phrase("no space in /tmp/tmp.GRcoJdXKpA", "no space in PATH");
    is_phrase("int32 overflow", "intN overflow");
    is_phrase("pod-x7k2p died", "pod-N died");
    is_phrase("{\"level\":\"fatal\",\"key\":\"k140\",\"msg\":\"checksum of 7 is wrong\"}",
              "{\"level\":\"fatal\",\"key\":Q,\"msg\":\"checksum of N is wrong\"}");
    is_phrase("an open \" quote", "an open \" quote");
    is_phrase("", "");
    assert_true(phrase_is_common("N != N"));
    assert_true(phrase_is_common("Not equal: expected: N, actual: Q"));
    assert_false(phrase_is_common("N peers"));
    assert_true(phrase_is_timeout("context deadline exceeded"));
}

/* The same vote, twice in a term, by other nodes, in other terms, with a violation or without. */
static void vote_twice(struct verdict_fingerprint *out, unsigned voter, unsigned one, unsigned other, uint64_t term)
{
    struct facts f;
    struct verdict v;
    facts_init(&f, 3);
    facts_vote(&f, voter, one, term);
    facts_vote(&f, voter, other, term);
    verdict_init(&v, f.model, NULL, 0, "complete");
    assert_true(verdict_fingerprint(&v, out));
    verdict_record_fini(&v);
    facts_fini(&f);
}

static void nodes_and_terms_do_not_change_a_fingerprint(void **state)
{
    struct verdict_fingerprint a, b;
    (void)state;
    vote_twice(&a, 0, 1, 2, 3);
    vote_twice(&b, 2, 0, 1, 41);
    assert_string_equal(a.text, b.text);
    assert_string_equal(a.value, b.value);
    assert_string_equal(a.value + 6, "-T01");
}

/* A busy machine, or what a program does on purpose, comes first in some runs of a mistake and not in others. */
static void a_failure_is_named_by_what_is_certain(void **state)
{
    struct raft_break rules[] = {
        {.class = RAFT_T13, .spoils = RAFT_SPOILS_NOTHING, .at.order = 9},
        {.class = RAFT_T05, .spoils = RAFT_SPOILS_ACK, .at.order = 30},
        {.class = RAFT_T07, .spoils = RAFT_SPOILS_COMMIT, .at.order = 20},
        {.class = RAFT_T22, .spoils = RAFT_SPOILS_TERM, .at.order = 3, .doubts = DOUBT_TIMEOUT},
    };
    struct raft_cluster cluster = {0};
    const struct raft_model m = {.cluster = &cluster, .clusters = 1, .rule_break = rules, .breaks = 4};
    const struct raft_model busy = {.cluster = &cluster, .clusters = 1, .rule_break = rules + 3, .breaks = 1};
    (void)state;
    assert_ptr_equal(fingerprint_before_rule(&m, true), &rules[2]);
    assert_ptr_equal(fingerprint_before_rule(&m, false), &rules[0]);
    assert_null(fingerprint_before_rule(&busy, false));
}

static struct raft_break *mutable_break(struct facts *f)
{
    assert_int_equal(f->model->breaks, 1);
    return &f->model->rule_break[0];
}

/* What is told of a mistake may be told in other words: baselines written before stay good. The value is that of a baseline. */
static void words_do_not_change_a_fingerprint(void **state)
{
    struct verdict_fingerprint a, b, c;
    struct facts f;
    struct verdict v;
    (void)state;
    facts_init(&f, 3);
    facts_vote(&f, 0, 1, 3);
    facts_vote(&f, 0, 2, 3);
    verdict_init(&v, f.model, NULL, 0, "complete");
    assert_true(verdict_fingerprint(&v, &a));
    mutable_break(&f)->says = (struct sentence){0};
    sentence_say(&mutable_break(&f)->says, "what it did, said in quite another way");
    assert_true(verdict_fingerprint(&v, &b));
    mutable_break(&f)->shape = "another";
    assert_true(verdict_fingerprint(&v, &c));
    assert_string_equal(a.text, "T01; second");
    assert_string_equal(a.value, b.value);
    assert_string_not_equal(a.value, c.value);
    assert_null(strstr(a.text, raft_classes[RAFT_T01].title));
    verdict_record_fini(&v);
    facts_fini(&f);
}

static bool is_id(const char *text)
{
    return *text && strspn(text, "abcdefghijklmnopqrstuvwxyz-") == strlen(text);
}

static void properties_are_named_by_ids(void **state)
{
    struct verdict_fingerprint f;
    struct verdict v = {0};
    (void)state;
    for (size_t i = 0; i < RAFT_PROPERTY_COUNT; i++) {
        const struct raft_finding finding = {.property = (enum raft_property)i};
        char expected[80];
        v.finding = &finding;
        assert_true(is_id(raft_property_names[i].id));
        assert_true(verdict_fingerprint(&v, &f));
        snprintf(expected, sizeof expected, "%s; cause unknown; one side", raft_property_names[i].id);
        assert_string_equal(f.text, expected);
        for (size_t k = 0; k < i; k++)
            assert_string_not_equal(raft_property_names[i].id, raft_property_names[k].id);
    }
}

/* --- escaping --- */

static void escaped(void (*escape)(const char *text, FILE *out), const char *text, const char *expected)
{
    char *got = NULL;
    size_t size;
    FILE *out = open_memstream(&got, &size);
    escape(text, out);
    fclose(out);
    assert_string_equal(got, expected);
    free(got);
}

static void xml(void **state)
{
    (void)state;
    escaped(escape_xml, "a<b>&\"'c", "a&lt;b&gt;&amp;&quot;&#39;c");
    escaped(escape_xml, "]]>", "]]&gt;");
    escaped(escape_xml, "\x1b[31m\x01\x7f", "\xef\xbf\xbd[31m\xef\xbf\xbd\x7f");
    escaped(escape_xml, "\xff\xc3(\xe2\x82\xac\xef\xbf\xbe", "\xef\xbf\xbd\xef\xbf\xbd(\xe2\x82\xac\xef\xbf\xbd");
    escaped(escape_xml, "one\ntwo\tthree", "one\ntwo\tthree");
}

static void markdown(void **state)
{
    (void)state;
    escaped(escape_markdown, "| a *b* `c` <script>", "\\| a \\*b\\* \\`c\\` &lt;script&gt;");
    escaped(escape_markdown, "[x](y)\n# h", "\\[x\\]\\(y\\) &#35; h");
    escaped(escape_markdown, "@user &lt; \xff", "&#64;user &amp;lt; \xef\xbf\xbd");
    escaped(escape_code, "plain <b>", "`plain <b>`");
    escaped(escape_code, "a ``b` c", "``` a ``b` c ```");
    escaped(escape_code, "`", "`` ` ``");
    escaped(escape_code, "two\nlines", "`two lines`");
}

static void annotations(void **state)
{
    (void)state;
    escaped(escape_annotation, "100%, a: b\r\nc::error::", "100%25, a: b%0D%0Ac::error::");
    escaped(escape_property, "100%, a: b\r\n", "100%25%2C a%3A b%0D%0A");
    escaped(escape_annotation, "\x1b[2J\xff", " [2J\xef\xbf\xbd");
    escaped(escape_terminal, "a\x1b]0;x\x07" "b\xc2\x9b", "a\xef\xbf\xbd]0;x\xef\xbf\xbd" "b\xef\xbf\xbd");
}

/* --- outputs --- */

static void at_most_ten_annotations_a_line_each(void **state)
{
    struct triage t = {0};
    char fingerprint[TRIAGE_FINGERPRINT], *text;
    size_t lines = 0;
    (void)state;
    for (int i = 0; i < 13; i++) {
        snprintf(fingerprint, sizeof fingerprint, "4:%06x-T07", i);
        struct triage_result *r = &run_add(&t, TRIAGE_VIOLATION, fingerprint, 1)->result;
        snprintf(r->shown.story, sizeof r->shown.story, "said \"\n::error::no\"\r and 100%%");
        snprintf(r->title, sizeof r->title, "one, two: three\n");
    }
    group(&t);
    text = printed(&t, triage_github, NULL);
    for (char *line = strtok(text, "\n"); line; line = strtok(NULL, "\n"), lines++) {
        assert_memory_equal(line, "::error title=Raft violated%3A one%2C two%3A three%0A::said ", 60);
        assert_null(strchr(line, '\r'));
    }
    assert_int_equal(lines, 10);
    free(text);
    triage_fini(&t);
}

static void markdown_stays_under_its_limit(void **state)
{
    struct triage t = {0};
    struct triage_run *many = calloc(5000, sizeof *many);
    size_t size;
    (void)state;
    t.run = many;
    for (int i = 0; i < 5000; i++) {
        char fingerprint[TRIAGE_FINGERPRINT];
        snprintf(fingerprint, sizeof fingerprint, "4:%06x-T07", i);
        bool failed = i < 4000;
        struct triage_run *run = run_add(&t, failed ? TRIAGE_VIOLATION : TRIAGE_BROKEN, failed ? fingerprint : "", 1);
        struct triage_result *r = &run->result;
        memset(r->shown.story, '<', sizeof r->shown.story - 1); /* four bytes each */
        memset(r->note, '`', sizeof r->note - 1);
    }
    group(&t);
    char *text = printed(&t, triage_markdown, &size);
    assert_in_range(size, TRIAGE_MARKDOWN_MAX / 2, TRIAGE_MARKDOWN_MAX);
    assert_non_null(strstr(text, "## drd triage: 4000 new failures in 5000 runs"));
    assert_non_null(strstr(text, "more groups did not fit"));
    assert_null(strstr(text, "<"));
    free(text);
    triage_fini(&t);
}

static void json_tells_all(void **state)
{
    struct triage t = {0};
    json_error_t error;
    (void)state;
    snprintf(run_add(&t, TRIAGE_VIOLATION, "4:aaaaaa-T07", 7)->result.story, 40, "\xff \"quoted\"\n");
    run_add(&t, TRIAGE_HEALTHY, "", 1)->result.exit_status = -1;
    group(&t);
    char *text = printed(&t, triage_json, NULL);
    json_t *root = json_loads(text, 0, &error);
    assert_non_null(root);
    json_t *first = json_array_get(json_object_get(root, "groups"), 0);
    assert_string_equal(json_string_value(json_object_get(root, "schema")), "drd.triage/1");
    assert_int_equal(json_integer_value(json_object_get(root, "exit")), 1);
    assert_string_equal(json_string_value(json_object_get(json_object_get(first, "fingerprint"), "value")), "4:aaaaaa-T07");
    assert_int_equal(json_integer_value(json_object_get(json_object_get(first, "fingerprint"), "algorithm")), 4);
    assert_true(json_is_null(json_object_get(json_array_get(json_object_get(root, "runs"), 1), "exit_status")));
    json_decref(root);
    free(text);
    triage_fini(&t);
}

static void a_name_is_quoted_for_the_shell(void **state)
{
    struct triage_run run = {0};
    char line[2 * PATH_MAX];
    (void)state;
    snprintf(run.name, sizeof run.name, "it's a run.drd");
    snprintf(run.result.node, sizeof run.result.node, "n1");
    snprintf(run.result.event, sizeof run.result.event, "n1@17");
    triage_reproduce(&run, line, sizeof line);
    assert_string_equal(line, "drd replay 'it'\\''s a run.drd' --node n1 --until n1@17 --gdb");
    run.result.event[0] = '\0';
    snprintf(run.name, sizeof run.name, "7f3a9c1");
    triage_reproduce(&run, line, sizeof line);
    assert_string_equal(line, "drd replay 7f3a9c1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_of_one_fingerprint_are_a_group),
        cmocka_unit_test(what_is_known_is_not_new),
        cmocka_unit_test(an_old_line_covers_the_oldest_failure),
        cmocka_unit_test(a_list_of_windows_is_read_if_it_is_utf8),
        cmocka_unit_test(what_is_of_one_run_goes),
        cmocka_unit_test(a_broken_rule_is_a_failure_if_asked_for),
        cmocka_unit_test(nothing_judged_is_no_success),
        cmocka_unit_test(a_failure_is_named_by_what_is_certain),
        cmocka_unit_test(flaky_is_red_and_green_of_one_commit),
        cmocka_unit_test(a_phrase_is_what_does_not_belong_to_the_run),
        cmocka_unit_test(nodes_and_terms_do_not_change_a_fingerprint),
        cmocka_unit_test(words_do_not_change_a_fingerprint),
        cmocka_unit_test(properties_are_named_by_ids),
        cmocka_unit_test(xml),
        cmocka_unit_test(markdown),
        cmocka_unit_test(annotations),
        cmocka_unit_test(at_most_ten_annotations_a_line_each),
        cmocka_unit_test(markdown_stays_under_its_limit),
        cmocka_unit_test(json_tells_all),
        cmocka_unit_test(a_name_is_quoted_for_the_shell),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
