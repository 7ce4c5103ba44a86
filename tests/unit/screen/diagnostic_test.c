/* How the first screen is drawn, and what it loses when it is too full. */
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "screen/diagnostic.h"
#include "util/text.h"

static struct diagnostic d;

static void place_add(const char *file, unsigned line, const char *before, const char *code, const char *label)
{
    struct replay_frame frame = {.function = "step", .line = line};
    struct excerpt x = {.line = {{.number = line - 1}, {.number = line}}, .lines = 2};
    text_copy(file, frame.file, sizeof frame.file);
    text_copy(before, x.line[0].text, EXCERPT_TEXT);
    text_copy(code, x.line[1].text, EXCERPT_TEXT);
    x.line[1].value[x.line[1].values++] = (struct excerpt_value){.name = "term", .text = "3"};
    diagnostic_place(&d, &frame, &x, "%s", label);
}

static void assert_fits(const char *text)
{
    size_t rows = 0;
    for (const char *row = text; *row; row += strcspn(row, "\n") + 1, rows++) {
        char *copy = strndup(row, strcspn(row, "\n"));
        assert_in_range(text_columns(copy), 0, DIAGNOSTIC_COLUMNS);
        free(copy);
    }
    assert_in_range(rows, 1, DIAGNOSTIC_ROWS);
    assert_null(strchr(text, '\033'));
}

static void the_parts_have_a_fixed_order(void **state)
{
    (void)state;
    d = (struct diagnostic){
        .class = RAFT_T04, .command = {{"stop at the vote", .text = "drd replay a1"}}, .commands = 1};
    diagnostic_title(&d, CLAIM_PROVED, "n1 voted for n2");
    diagnostic_note(&d, NOTE_DETAIL, "a detail");
    diagnostic_note(&d, NOTE_EVIDENCE, "5 of 5 reruns passed");
    diagnostic_note(&d, NOTE_HARM, "TestVote failed");
    place_add("/src/vote.c", 10, "if (is_behind)", "  grant(term);", "the vote");
    place_add("vote.c", 10, "", "", "its reply");

    char *text = diagnostic_text(&d);
    assert_string_equal(text, "error[T04]: n1 voted for n2\n"
                              "    --> vote.c:10, in step\n"
                              "   9 | if (is_behind)\n"
                              "> 10 |   grant(term);   [term = 3]\n"
                              "     | ^ the vote; its reply\n"
                              "\n"
                              "TestVote failed\n"
                              "proved: 5 of 5 reruns passed\n"
                              "note: a detail\n"
                              "\n"
                              "stop at the vote:  drd replay a1\n");
    free(text);
}

static void a_long_source_line_keeps_its_end(void **state)
{
    (void)state;
    d = (struct diagnostic){.title = "a vote"};
    place_add("vote.go", 120, "last := len(log) - 1",
              "if args.LastLogTerm > rf.log[last].Term || args.LastLogTerm == rf.log[last].Term && "
              "args.LastLogIndex >= last || args.Candidate == rf.votedFor || is_the_bug {",
              "");
    char *text = diagnostic_text(&d);
    assert_fits(text);
    assert_non_null(strstr(text, "is_the_bug {"));
    assert_null(strstr(text, "..."));
    free(text);
}

static void namesake_files_are_different_places(void **state)
{
    (void)state;
    d = (struct diagnostic){0};
    place_add("/src/a/node.go", 20, "a", "b", "");
    place_add("/src/b/node.go", 20, "a", "b", "");
    assert_int_equal(d.places, 2);
    assert_non_null(diagnostic_line(&d, &(struct replay_frame){.file = "/src/a/node.go", .line = 19}));
    assert_null(diagnostic_line(&d, &(struct replay_frame){.file = "/src/c/node.go", .line = 20}));
    assert_null(diagnostic_line(&d, &(struct replay_frame){.file = "/src/a/node.go", .line = 21}));
}

/* A place of three lines, a table of two logs, and so many notes that the screen has `excess` rows too many. */
static char *crowded_screen(const char *first, const char *second, size_t excess)
{
    d = (struct diagnostic){.title = "a vote", .logs = {.first = 1, .marked = 1, .rows = 1, .columns = 2}};
    struct excerpt x = {.line = {{.number = 8}, {.number = 9}, {.number = 10, .text = "grant()"}}, .lines = 3};
    text_copy(first, x.line[0].text, EXCERPT_TEXT);
    text_copy(second, x.line[1].text, EXCERPT_TEXT);
    const struct replay_frame frame = {.file = "vote.go", .line = 10};
    diagnostic_place(&d, &frame, &x, "called by step")->only_names_callers = true;

    const size_t rows_without_notes = 10;
    for (size_t row = rows_without_notes; row < DIAGNOSTIC_ROWS + excess; row += 2)
        diagnostic_note(&d, NOTE_HARM, "harm %0*zu", row + 1 < DIAGNOSTIC_ROWS + excess ? 77 : 1, row);
    diagnostic_fit(&d);
    return diagnostic_text(&d);
}

static void the_logs_displace_callers_but_no_condition(void **state)
{
    (void)state;
    static const struct {
        const char *first, *second;
        size_t excess;
        bool logs_fit, has_callers, has_first;
    } cases[] = {
        {"last := 1", "if behind {", 0, true, true, true},   {"last := 1", "if behind {", 1, true, false, true},
        {"last := 1", "if behind {", 2, true, false, false}, {"last := 1", "if behind {", 3, false, true, true},
        {"if newer ||", "longer {", 2, false, true, true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *text = crowded_screen(cases[i].first, cases[i].second, cases[i].excess);
        assert_non_null(strstr(text, "term and command"));
        assert_int_equal(d.are_logs_extra, !cases[i].logs_fit);
        assert_int_equal(strstr(text, "called by") != NULL, cases[i].has_callers);
        assert_int_equal(strstr(text, cases[i].first) != NULL, cases[i].has_first);
        free(text);

        if (d.are_logs_extra)
            d.logs.columns = 0;
        text = diagnostic_text(&d);
        assert_fits(text);
        free(text);
    }
}

/* Words, long names, wide characters and escape sequences. */
static const char *random_text(unsigned *seed, char *out, size_t most)
{
    static const char *const pieces[] = {" ",       " ",    "vote", "a_very_long_identifier", "\xe6\x97\xa5",
                                         "\033[2J", "12 ms"};
    *out = '\0';
    for (size_t length = 1 + (size_t)rand_r(seed) % (most - 32); strlen(out) < length;)
        strncat(out, pieces[(size_t)rand_r(seed) % (sizeof pieces / sizeof *pieces)], most - strlen(out) - 1);
    return out;
}

static void any_screen_fits_and_keeps_its_first_place(void **state)
{
    (void)state;
    char text[3][DIAGNOSTIC_TEXT];
    for (unsigned round = 1; round <= 200; round++) {
        unsigned seed = round;
        d = (struct diagnostic){.command = {{"stop", .text = "drd replay a1"}, {"then", .text = "drd verify a1"}},
                                .commands = 2};
        diagnostic_title(&d, CLAIM_SEEN, "%s", random_text(&seed, text[0], DIAGNOSTIC_TEXT));
        diagnostic_note(&d, NOTE_HARM, "the harm");
        for (unsigned i = 0; i < round % 6; i++)
            place_add("a.c", 100 + 10 * i, random_text(&seed, text[0], EXCERPT_TEXT),
                      random_text(&seed, text[1], EXCERPT_TEXT), random_text(&seed, text[2], DIAGNOSTIC_TEXT));
        for (unsigned i = 0; i < round % 23; i++)
            diagnostic_note(&d, (unsigned)rand_r(&seed) % NOTE_KINDS, "%s", random_text(&seed, text[0], 200));
        diagnostic_fit(&d);

        char *screen = diagnostic_text(&d);
        assert_fits(screen);
        assert_non_null(strstr(screen, "the harm"));
        assert_non_null(strstr(screen, "drd verify a1"));
        assert_true(round % 6 == 0 || strstr(screen, "100 | "));
        free(screen);
    }
}

static void a_marked_step_outlasts_other_facts_and_source_lines(void **state)
{
    (void)state;
    d = (struct diagnostic){.facts = DIAGNOSTIC_FACTS};
    diagnostic_title(&d, CLAIM_SEEN, "n1 sent a wrong term");
    diagnostic_note(&d, NOTE_HARM, "TestSend failed: out of range");
    for (unsigned i = 1; i <= DIAGNOSTIC_PLACES; i++)
        place_add("raft.c", 10 * i, "if (is_behind)", "send(term);", "the failure");
    for (size_t i = 0; i < d.facts; i++) {
        d.fact[i] = (struct diagnostic_fact){.kind = FACT_STEP, .need = NEED_IMPORTANT, .name = "n1@7.2", .count = 3};
        memset(d.fact[i].text, '\033', DIAGNOSTIC_TEXT - 1);
    }
    d.fact->need = NEED_KEY;
    text_copy("T17", d.fact->mark, sizeof d.fact->mark);

    diagnostic_fit(&d);
    char *text = diagnostic_text(&d);
    assert_fits(text);
    assert_non_null(strstr(text, "T17\n"));
    assert_non_null(strstr(text, "raft.c:40, in step (the failure)\n"));
    assert_non_null(strstr(text, "out of range"));
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_marked_step_outlasts_other_facts_and_source_lines),
        cmocka_unit_test(the_parts_have_a_fixed_order),
        cmocka_unit_test(a_long_source_line_keeps_its_end),
        cmocka_unit_test(namesake_files_are_different_places),
        cmocka_unit_test(the_logs_displace_callers_but_no_condition),
        cmocka_unit_test(any_screen_fits_and_keeps_its_first_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
