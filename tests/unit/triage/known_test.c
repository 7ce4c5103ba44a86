/* The lines of a file of known failures, and the test of an accepted rate. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/check.h"
#include "triage/known.h"
#include "triage/triage.h"
#include "util/text.h"
#include "util/textfile.h"

#define FIRST "4:aa1111-SIGSEGV"
#define SECOND "4:aa2222-SIGSEGV"

static struct known known_of(const char *text)
{
    static char path[32];
    text_copy("/tmp/known_test.XXXXXX", path, sizeof path);
    assert_int_equal(close(mkstemp(path)), 0);
    assert_true(textfile_write(path, text));

    struct known k;
    assert_true(known_read(&k, path, NULL));
    unlink(path);
    return k;
}

static void lines_are_read(void **state)
{
    static const struct {
        const char *text;
        size_t words;
        struct rate accepted;
    } cases[] = {
        {FIRST, 1, {0}},
        {FIRST "  10 of 60 runs, error rate 3/4\n", 1, {0}},
        {FIRST " replaces " SECOND "\n", 1, {0}},
        {FIRST " or so\n", 1, {0}},
        {FIRST " # rate=1/2\n", 1, {0}},
        {FIRST " or " SECOND, 2, {0}},
        {"\xef\xbb\xbf" FIRST "\tOR\t" SECOND "\tRate=10/60\r\n", 2, {60, 10}},
        {FIRST "  a title rate=0/9# accepted in May", 1, {9, 0}},
        {FIRST " rate=2.5%\n", 1, {1000, 25}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct known k = known_of(cases[i].text);
        assert_int_equal(k.words, cases[i].words);
        assert_true(known_has(&k, FIRST));
        assert_int_equal(known_has(&k, SECOND), cases[i].words == 2);
        assert_int_equal(k.line[k.words - 1].accepted.runs, cases[i].accepted.runs);
        assert_int_equal(k.line[k.words - 1].accepted.failed, cases[i].accepted.failed);
        known_fini(&k);
    }
}

static void damaged_lines_give_no_impossible_rate(void **state)
{
    static const char signs[] = " \t\n#/%.-=:019ex";
    static struct triage_result other = {.fingerprint = "4:aa3333-SIGSEGV", .symptom = "4:aa", .title = "a title"};
    unsigned seed = 1;
    const int errors = dup(STDERR_FILENO);
    (void)state;
    assert_non_null(freopen("/dev/null", "w", stderr));
    for (int round = 0; round < 2000; round++) {
        char text[] = FIRST " or " SECOND " rate=10/60 a title\n";
        for (int edits = 1 + rand_r(&seed) % 3; edits > 0; edits--)
            text[(size_t)rand_r(&seed) % strlen(text)] = signs[(size_t)rand_r(&seed) % strlen(signs)];
        text[1 + (size_t)rand_r(&seed) % (sizeof text - 1)] = round % 4 ? ' ' : '\0';
        text[sizeof text - 1] = '\0';

        struct known k = known_of(text);
        for (size_t i = 0; i < k.words; i++)
            assert_true(k.line[i].accepted.failed <= k.line[i].accepted.runs);
        assert_false(known_has(&k, other.fingerprint));
        free(known_similar(&k, &other));
        known_fini(&k);
    }
    fflush(stderr);
    dup2(errors, STDERR_FILENO);
    close(errors);
}

static void a_rate_is_exceeded_only_with_evidence(void **state)
{
    const struct known_note line = {.accepted = {60, 10}};
    (void)state;
    assert_true(known_is_exceeded(&line, (struct rate){5, 5}, 5));
    assert_true(known_is_exceeded(&line, (struct rate){1000, 500}, 100));
    assert_false(known_is_exceeded(&line, (struct rate){2, 2}, 1));
    assert_false(known_is_exceeded(&line, (struct rate){5, 5}, 100));
    assert_false(known_is_exceeded(&line, (struct rate){1000, 200}, 1));
    assert_false(known_is_exceeded(&line, (struct rate){0, 0}, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_are_read),
        cmocka_unit_test(damaged_lines_give_no_impossible_rate),
        cmocka_unit_test(a_rate_is_exceeded_only_with_evidence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
