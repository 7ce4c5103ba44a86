/* From the lines of logs to entries, and from entries to their digest. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "log/compare.h"
#include "log/entry.h"
#include "log/quote.h"
#include "log/time.h"
#include "lib/check.h"
#include "log/digest.h"
#include "util/units.h"

#define NODES 3
#define MS(n) ((uint64_t)(n) * MILLISECOND)

static const char *const names[NODES] = {"n1", "n2", "n3"};
static struct complaints all;
static struct log_digest digest;
static uint64_t lines;

static void say(uint32_t node, uint64_t time, const char *text)
{
    struct log_entry entry = {0};
    char *copy = strdup(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        struct problem problem;
        problem_read(line, &problem);
        log_entry_feed(&entry, &all, line, &problem,
                       (struct log_entry_origin){.source = node, .at = {node, ++lines, time}});
    }
    log_entry_end(&entry, &all);
    free(copy);
}

static int cluster_start(void **state)
{
    (void)state;
    for (uint32_t node = 0; node < NODES; node++) {
        complaints_add_source(&all, (struct complaint_source){.number = node, .node = names[node]});
        say(node, MS(100), "[info] reading the settings");
        say(node, MS(200), "[warn] tokens are not signed");
    }
    return 0;
}

static int cluster_stop(void **state)
{
    (void)state;
    complaints_fini(&all);
    free(digest.row);
    digest.row = NULL;
    return 0;
}

static size_t find(const char *node, uint64_t from, uint64_t until)
{
    free(digest.row);
    digest = log_digest_make(&all, node, from, until);
    return digest.count;
}

static const char *ranked(size_t rank)
{
    for (size_t i = 0; i < digest.count; i++) {
        if (digest.row[i].rank == rank && digest.row[i].is_shown)
            return digest.row[i].line->raw;
    }
    return "";
}

static void an_error_in_the_second_of_the_stop_counts_if_it_came_first(void **state)
{
    (void)state;
    say(0, MS(5000), "[error] cannot write the journal");
    say(0, MS(5000), "[info] caught SIGTERM");
    say(0, MS(5000), "[error] the pool was abandoned");
    assert_int_equal(find(NULL, 0, LOG_DIGEST_END), 1);
    assert_string_equal(ranked(0), "[error] cannot write the journal");
}

static void start_up_and_shutdown_are_routine(void **state)
{
    (void)state;
    say(0, MS(5000), "[info] caught SIGTERM");
    say(0, MS(5001), "[info] flushing the tables");
    say(0, MS(5002), "[warn] a request was left");
    assert_int_equal(find(NULL, 0, LOG_DIGEST_END), 0);
    say(0, MS(5003), "[fatal] the table is gone");
    assert_int_equal(find(NULL, 0, LOG_DIGEST_END), 1);
}

static void rows_are_ranked_by_kind_and_by_nearness_to_the_onset(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 100; i++)
        say(i % NODES, MS(2000 + 1000 * i), "[info] served 7 requests");
    say(0, MS(10000), "[warn] cannot renew the lease");
    say(1, MS(59500), "[info] switched to maintenance mode");
    for (unsigned i = 0; i < 100; i++)
        say(2, MS(60000 + 1000 * i), "[warn] the ring lacks a key");
    say(0, MS(120000), "[info] rotated the audit file");
    assert_int_equal(find(NULL, 0, MS(160000)), 5);
    assert_string_equal(ranked(0), "[warn] the ring lacks a key");
    assert_string_equal(ranked(1), "[warn] cannot renew the lease");
    assert_string_equal(ranked(2), "[info] switched to maintenance mode");
    assert_string_equal(ranked(4), "");
    assert_true(digest.row[0].count == 100 && digest.row[0].nodes == NODES);
    assert_true(digest.row[3].count == 100 && digest.row[3].kind == LOG_ROW_LASTING);
}

static void a_shortened_line_keeps_the_fields_that_differ(void **state)
{
    (void)state;
    char line[400];
    char quote[100];
    const char *same = "a=1 b=2 c=3 d=4 e=5 f=6 g=7 h=8 i=9 j=10 k=11 l=12 m=13 n=14 o=15 p=16 q=17 r=18 s=19 t=20";
    for (uint32_t node = 0; node < NODES; node++) {
        snprintf(line, sizeof line, "[info] starting a server %s force=%s %s", same, node < 2 ? "no" : "yes", same);
        say(node, MS(300), line);
    }
    log_compare_quote(&all, &all.item[all.count - 1], line, quote, sizeof quote);
    assert_memory_equal(quote, "starting a server a=1", 21);
    assert_string_equal(strchr(quote, '.'), "... force=yes ...");
}

static void a_line_of_all_nodes_is_rare_after_the_start_up(void **state)
{
    (void)state;
    for (uint32_t node = 0; node < NODES; node++)
        say(node, MS(3000), "[info] dropped revisions before 6");
    assert_int_equal(find(NULL, 0, MS(3200)), 1);
    assert_int_equal(digest.row->nodes, NODES);
}

static void a_line_with_changing_names_is_not_rare(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 26; i++) {
        char line[64];
        snprintf(line, sizeof line, "[info] stored a value for key-%c", 'a' + i);
        say(0, MS(2000 + 1000 * i), line);
    }
    assert_int_equal(find(NULL, 0, LOG_DIGEST_END), 26);
    assert_string_equal(ranked(0), "");
}

static void a_period_has_only_its_own_lines(void **state)
{
    (void)state;
    say(0, MS(10000), "[info] compacted up to 10");
    say(0, MS(50000), "[info] compacted up to 20");
    say(0, MS(90000), "[info] compacted up to 30");
    assert_int_equal(find("n2", MS(49000), MS(51000)), 0);
    assert_int_equal(find("n1", MS(49000), MS(51000)), 1);
    assert_int_equal(digest.row->count, 1);
    assert_string_equal(digest.row->line->raw, "[info] compacted up to 20");
}

static void a_long_log_keeps_its_first_and_last_lines_in_bounded_memory(void **state)
{
    (void)state;
    char line[2000] = "[info] session of the user ";
    const size_t name = strlen(line);
    struct problem problem = {.is_log = true};
    memset(line + name, 'x', sizeof line - name - 1);
    say(1, MS(2000), "[error] cluster id mismatch");
    for (unsigned i = 0; i < 20000; i++) {
        snprintf(problem.message, sizeof problem.message, "session of the user %c%c%c%c", 'a' + i % 26,
                 'a' + i / 26 % 26, 'a' + i / 676 % 26, 'a' + i / 17576);
        complaints_see(&all, 0, line, &problem, (struct complaint_place){.time = MS(3000 + 1000 * i)}, false);
    }
    say(0, MS(30000000), "[info] switched to maintenance mode");
    assert_true(all.count <= 16384 && all.bytes < 17u << 20);
    assert_int_equal(find(NULL, 0, LOG_DIGEST_END), LOG_DIGEST_MOST);
    assert_int_equal(digest.count + digest.left_out, 20002);
    assert_string_equal(ranked(0), "[error] cluster id mismatch");
    assert_string_equal(ranked(1), "[info] switched to maintenance mode");
}

static void a_complaint_that_returns_begins_a_new_series(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 8; i++)
        say(0, MS(i < 4 ? 1000 + 100 * i : 20000 + 1000 * i),
            i < 4 ? "[error] no route to n2" : "[error] no route to n3");
    const struct complaint *c = &all.item[all.count - 1];
    assert_string_equal(complaint_series(c)->raw, "[error] no route to n3");
    assert_int_equal(c->series_count, 4);
    assert_true(complaint_lasts(c, MS(28000)) && !complaint_lasts(c, MS(40000)));
}

static void entries_keep_their_cause(void **state)
{
    static const char *const cases[][2] = {
        {"2026-01-02 10:00:00,123 ERROR [main] Unable to load\njava.lang.RuntimeException: at start\n\tat "
         "a.B.c(B.java:1)\n"
         "Caused by: java.io.IOException: middle\n\t... 3 more\nCaused by: java.io.EOFException",
         "Unable to load: java.lang.RuntimeException: at start: java.io.EOFException"},
        {"2026-01-02 10:00:00,123 ERROR: tick\nTraceback (most recent call last):\n  File \"a.py\", line 1\nOSError: "
         "full",
         "tick: OSError: full"},
        {"2026-01-02 10:00:00.123456+00:00 [error] <0.9.0> Server terminating:\n"
         "2026-01-02 10:00:00.123456+00:00 [error] <0.9.0>     {badmatch,enospc}",
         "Server terminating: {badmatch,enospc}"},
        {"=ERROR REPORT==== 2-Jan-2026::10:00:00.123456 ===\n** Node a@b not responding **\n** Removing it **\n",
         "** Node a@b not responding ** ** Removing it **"},
        {"2026-01-02T10:00:00.123Z [ERROR] core: join failed:\n  error=\n  | Code: 500\n  | * no quorum",
         "core: join failed: error= Code: 500 * no quorum"},
        {"{\"level\":\"warn\",\"msg\":\"apply failed\",\"index\":7,\"error\":\"auth: old\\nrevision\"}",
         "apply failed: auth: old revision index=7"},
        {"I0102 10:00:00.123456    4550 main.go:147] lease moved", "lease moved"},
        {"moving shard 7 to the archive", "moving shard 7 to the archive"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[COMPLAINT_TEXT];
        const size_t before = all.count;
        say(0, MS(5000), cases[i][0]);
        assert_int_equal(all.count, before + 1);
        log_quote(all.item[before].line->raw, text, sizeof text);
        assert_string_equal(text, cases[i][1]);
    }
}

static void a_short_quote_keeps_the_error(void **state)
{
    (void)state;
    char text[] = "raft: failed to append: peer=\"{Voter 13279662-01f8-0195-13be-7a76c39b10bf 127.0.0.1:23011}\" "
                  "backoff=10ms error=\"disk quota exceeded\"";
    log_quote_shorten(text, 64);
    assert_string_equal(text, "raft: failed to append: ... error=\"disk quota exceeded\"");
}

/* The text has no spare room, so a sanitizer sees any access beyond it. */
static void shortening_stays_in_bounds(void **state)
{
    static const char *const pieces[] = {
        " ", "x", "error=", "\xc3\xa9", "\xe2\x82\xac", "Exception", "abcdefghijklmnop"};
    unsigned seed = 1;
    (void)state;
    for (unsigned round = 0; round < 5000; round++) {
        char built[1024] = "";
        char *end = built;
        for (int n = rand_r(&seed) % 60; n > 0; n--)
            end = stpcpy(end, pieces[rand_r(&seed) % 7]);
        char *text = strdup(built);
        const size_t most = 40 + (size_t)rand_r(&seed) % 100;
        log_quote_shorten(text, most);
        assert_true(strlen(text) <= most);
        free(text);
    }
}

static void times_of_logs(void **state)
{
    static const char *const dated[] = {
        "2026-01-02T10:00:00.250Z [INFO] a",
        "[77] 2026/01/02 10:00:00.250000 [INF] a",
        "2026-01-02 10:00:00,250 INFO a",
        "88:M 02 Jan 2026 10:00:00.250 * a",
        "=INFO REPORT==== 2-Jan-2026::10:00:00.250000 ===",
        "{\"level\":\"info\",\"ts\":\"2026-01-02T10:00:00.250+0100\"}",
        "{\"level\":\"info\",\"ts\":1767348000.25}",
    };
    (void)state;
    for (size_t i = 0; i < sizeof dated / sizeof *dated; i++)
        assert_int_equal((log_time_read(dated[i]) + 1000) / MILLISECOND, UINT64_C(1767348000250));
    assert_int_equal(log_time_read("I0102 10:00:01.000000 7 a.go:1] a"),
                     log_time_read("Jan  2 10:00:00 host a") + SECOND);
    assert_int_equal(log_time_read("[main] INFO a"), 0);
}

#define IN_CLUSTER(test) cmocka_unit_test_setup_teardown(test, cluster_start, cluster_stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_CLUSTER(an_error_in_the_second_of_the_stop_counts_if_it_came_first),
        IN_CLUSTER(start_up_and_shutdown_are_routine),
        IN_CLUSTER(rows_are_ranked_by_kind_and_by_nearness_to_the_onset),
        IN_CLUSTER(a_shortened_line_keeps_the_fields_that_differ),
        IN_CLUSTER(a_line_of_all_nodes_is_rare_after_the_start_up),
        IN_CLUSTER(a_line_with_changing_names_is_not_rare),
        IN_CLUSTER(a_period_has_only_its_own_lines),
        IN_CLUSTER(a_long_log_keeps_its_first_and_last_lines_in_bounded_memory),
        IN_CLUSTER(a_complaint_that_returns_begins_a_new_series),
        IN_CLUSTER(entries_keep_their_cause),
        cmocka_unit_test(a_short_quote_keeps_the_error),
        cmocka_unit_test(shortening_stays_in_bounds),
        cmocka_unit_test(times_of_logs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
