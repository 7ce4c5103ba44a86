#include <string.h>

#include "lib/check.h"
#include "store/fault.h"

static void a_word_is_a_fault_or_none(void **state)
{
    (void)state;
    assert_int_equal(fault_kind_of("cut", 3), FAULT_CUT);
    assert_int_equal(fault_kind_of("cut-one-way", 11), FAULT_CUT_ONE_WAY);
    assert_int_equal(fault_kind_of("cut-one-way", 3), FAULT_CUT);
    assert_int_equal(fault_kind_of("refuse", 6), FAULT_REFUSE);
    assert_int_equal(fault_kind_of("cu", 2), FAULT_KINDS);
    assert_int_equal(fault_kind_of("", 0), FAULT_KINDS);
}

/* A node refuses by itself, when it meets a cut: nobody asks for it. */
static void what_is_only_recorded_cannot_be_asked_for(void **state)
{
    struct fault f;
    struct drd_error e = {0};
    (void)state;
    assert_false(fault_read(&f, "refuse", &e));
    assert_int_equal(e.exit_code, DRD_EXIT_USAGE);
}

static void names_are_taken_one_by_one(void **state)
{
    const char *names = "n1  n2 n10";
    char name[FAULT_NAME];
    (void)state;
    assert_true(fault_has_name(names, "n1"));
    assert_true(fault_has_name(names, "n10"));
    assert_false(fault_has_name(names, "n"));
    assert_false(fault_has_name("", ""));
    assert_true(fault_next_name(&names, name, sizeof name));
    assert_string_equal(name, "n1");
    assert_true(fault_next_name(&names, name, sizeof name) && fault_next_name(&names, name, sizeof name));
    assert_string_equal(name, "n10");
    assert_false(fault_next_name(&names, name, sizeof name));
}

static void a_disk_is_data(void **state)
{
    struct fault f;
    (void)state;
    assert_true(fault_read(&f, "disk n1 slow 50", NULL));
    assert_int_equal(f.disk, FAULT_DISK_SLOW);
    assert_int_equal(f.value, 50000000);
    assert_true(fault_read(&f, "disk n1 well", NULL));
    assert_int_equal(f.disk, FAULT_DISK_WELL);
    assert_false(fault_read(&f, "disk n1 wet", NULL));
}

/* What a file or a user said stays as it was; of a fault that is drawn the words are made. */
static void words_for_files(void **state)
{
    static const char *const kept[] = {
        "cut n1",
        "cut-one-way n1 n2",
        "heal",
        "skew n1 +1.5s",
        "disk n1 slow 50",
        "disk n1 fail EIO",
        "disk n1 well",
        "lose 5%",
        "delay 50us 3ms",
        "kill n1 n2 n3",
        "damage n1 flip 7 raft.db",
        "damage n1 truncate 7 /var/lib/a-directory-with-a-long-name/member/snap/db 4096"};
    char text[FAULT_TEXT];
    struct fault f, again;
    (void)state;
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        assert_true(fault_read(&f, kept[i], NULL));
        assert_string_equal(fault_text(&f, text, sizeof text), kept[i]);
        f.how[0] = '\0'; /* made of the data, it means the same */
        assert_true(fault_read(&again, fault_text(&f, text, sizeof text), NULL));
        assert_true(again.kind == f.kind && again.disk == f.disk && again.value == f.value && again.most == f.most);
        assert_string_equal(again.names, f.names);
    }
    f = fault_of(FAULT_SKEW, "n1", NULL);
    f.value = -37000000;
    assert_string_equal(fault_text(&f, text, sizeof text), "skew n1 -37ms");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_word_is_a_fault_or_none),
        cmocka_unit_test(what_is_only_recorded_cannot_be_asked_for),
        cmocka_unit_test(names_are_taken_one_by_one),
        cmocka_unit_test(a_disk_is_data),
        cmocka_unit_test(words_for_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
