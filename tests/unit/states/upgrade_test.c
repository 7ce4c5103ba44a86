/* The states of two programs are compared by the names of their fields. */
#include "lib/check.h"
#include "states/compare.h"

static struct item field(const char *letter, uint64_t number)
{
    return (struct item){.label = {letter, 1, LABEL_FIELD}, .shape = ITEM_NUMBER, .number = number};
}

static void name_note(void *name, const struct mismatch *m)
{
    *(const char **)name = m->path.labels ? m->path.label->text : "all";
}

static const char *difference(uint64_t upgraded_a, bool has_two_programs)
{
    struct item old[] = {field("a", 1), field("b", 2)};
    struct item upgraded[] = {field("b", 2), field("c", 3), field("a", upgraded_a)};
    const char *name = "none";
    images_compare(&(struct image){.root = {.shape = ITEM_RECORD, .child = old, .count = 2}},
                   &(struct image){.root = {.shape = ITEM_RECORD, .child = upgraded, .count = 3}},
                   &(struct comparison){name_note, (void *)&name, .has_two_programs = has_two_programs});
    return name;
}

static void common_fields(void **state)
{
    (void)state;
    assert_string_equal(difference(1, true), "none");
    assert_string_equal(difference(7, true), "a");
    assert_string_equal(difference(1, false), "all");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(common_fields)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
