#include <string.h>

#include "lib/check.h"
#include "util/sentence.h"

static void words_are_made_of_parts(void **state)
{
    struct sentence s = {0};
    (void)state;
    sentence_say(&s, "{}, leader of term {}, has state {} after {}", say_subject("s0"), say_term(18), say_digest(255),
                 say_index(7));
    assert_string_equal(said(&s), "s0, leader of term 18, has state 00000000000000ff after 7");
    assert_int_equal(s.part[0].kind, SENTENCE_SUBJECT);
    assert_int_equal(s.part[2].kind, SENTENCE_TERM);
    assert_int_equal(s.part[2].number, 18);
}

static void nothing_is_said_at_first(void **state)
{
    struct sentence s = {0};
    char text[8] = "before";
    (void)state;
    assert_true(sentence_is_empty(&s));
    assert_string_equal(sentence_text(&s, text, sizeof text), "");
    sentence_say(&s, "{}", say_node(""));
    assert_true(sentence_is_empty(&s));
}

/* A name is a part of its own: neither "s1" in "s12", nor the event "s1@4", nor a key that is called so. */
static void a_node_is_named_by_its_part(void **state)
{
    struct sentence s = {0};
    (void)state;
    sentence_say(&s, "{} reads {} at {}, as s3 does", say_node("s12"), say_text("s2"), say_event("s1@4"));
    assert_true(sentence_names(&s, "s12"));
    assert_false(sentence_names(&s, "s1"));
    assert_false(sentence_names(&s, "s2"));
    assert_false(sentence_names(&s, "s3"));
}

static void the_subject_can_be_left_out(void **state)
{
    struct sentence s = {0}, other = {0};
    char text[80];
    (void)state;
    sentence_say(&s, "{}, leader of term {}, committed", say_subject("s0"), say_term(2));
    assert_string_equal(sentence_predicate(&s, "s0", text, sizeof text), "s0, leader of term 2, committed");
    s = (struct sentence){0};
    sentence_say(&s, "{} committed", say_subject("s0"));
    assert_string_equal(sentence_predicate(&s, "s0", text, sizeof text), "committed");
    assert_string_equal(sentence_predicate(&s, "s1", text, sizeof text), "s0 committed");
    sentence_say(&other, "{} and {} differ", say_node("s0"), say_node("s1"));
    assert_string_equal(sentence_predicate(&other, "s0", text, sizeof text), "s0 and s1 differ");
}

static void sentences_are_joined_by_part(void **state)
{
    struct sentence voters = {0}, s = {0}, copy;
    (void)state;
    sentence_say(&voters, ", elected by {} and {}", say_node("s1"), say_node("s2"));
    sentence_say(&s, "leads term {}{}", say_term(3), say_sentence(&voters));
    memset(&voters, 0xff, sizeof voters);
    copy = s;
    sentence_say(&copy, "; it has {} entries", say_number(1));
    assert_string_equal(said(&copy), "leads term 3, elected by s1 and s2; it has 1 entries");
    assert_true(sentence_names(&copy, "s2"));
}

/* What does not fit is left out, and nothing is written behind the buffers. */
static void too_much_is_cut(void **state)
{
    struct sentence s = {0};
    char name[200], text[20];
    (void)state;
    memset(name, 'n', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    for (int i = 0; i < 100; i++)
        sentence_say(&s, "{} in {}; ", say_node(name), say_term(1));
    assert_int_equal(s.parts, SENTENCE_PARTS);
    assert_int_equal(s.used, SENTENCE_NAMES);
    assert_string_equal(sentence_text(&s, text, sizeof text), "nnnnnnnnnnnnnnnnnnn");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_are_made_of_parts),      cmocka_unit_test(nothing_is_said_at_first),
        cmocka_unit_test(a_node_is_named_by_its_part),  cmocka_unit_test(the_subject_can_be_left_out),
        cmocka_unit_test(sentences_are_joined_by_part), cmocka_unit_test(too_much_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
