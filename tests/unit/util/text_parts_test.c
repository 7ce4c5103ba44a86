#include "util/text.h"

#include "lib/check.h"

static void parts_are_found(void **state)
{
    (void)state;
    assert_string_equal(text_after("term=3", "term="), "3");
    assert_null(text_after("term", "term="));
    assert_string_equal(text_without("vote", "term"), "vote");
    assert_string_equal(text_below("a/b", "a"), "b");
    assert_null(text_below("ab/c", "a"));
    assert_string_equal(text_next_line("a\nb"), "b");
    assert_string_equal(text_next_line("a"), "");
    assert_true(text_ends_caseless("x.XML", ".xml") && !text_ends_caseless("ml", ".xml"));
}

static void words_are_whole(void **state)
{
    (void)state;
    assert_true(text_has_word("n10 and n1.", "n1"));
    assert_false(text_has_word("n10 and _n1", "n1"));
    assert_false(text_has_word("n1", ""));
    assert_true(text_has_token("n10 and _n1", "n1") && !text_has_token("n10", "n1"));
}

static void bytes_end_with_their_length(void **state)
{
    (void)state;
    assert_true(text_bytes_are("termite", 4, "term") && !text_bytes_are("termite", 5, "term"));
    assert_true(text_bytes_start("termite", 5, "term") && !text_bytes_start("termite", 3, "term"));
    assert_true(text_bytes_end("termite", 4, "rm") && !text_bytes_end("termite", 1, "rm"));
    assert_true(text_bytes_are(NULL, 0, ""));
}

static void a_number_is_only_digits(void **state)
{
    (void)state;
    uint64_t number;
    assert_true(text_decimal("18446744073709551615", &number) && number == UINT64_MAX);
    static const char *const wrong[] = {"", "-1", "+1", " 1", "1 ", "0x1", "18446744073709551616"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(text_decimal(wrong[i], &number));
}

static void text_is_added_until_it_is_cut(void **state)
{
    (void)state;
    char text[6] = "n";
    assert_true(text_appendf(text, sizeof text, "%d, ", 12));
    assert_false(text_appendf(text, sizeof text, "x"));
    text_trim_end(text, ", ");
    assert_string_equal(text, "n12");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_are_found),
        cmocka_unit_test(words_are_whole),
        cmocka_unit_test(bytes_end_with_their_length),
        cmocka_unit_test(a_number_is_only_digits),
        cmocka_unit_test(text_is_added_until_it_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
