#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "protocol/adapter.h"
#include "protocol/entry_names.h"
#include "util/alloc.h"

enum { KEY = 1, LEASE = 2 };

static struct entry_names *names_create(void)
{
    struct entry_names *all = xcalloc(1, sizeof *all);
    assert_int_equal(entry_names_add(all, "service", 7), KEY);
    assert_int_equal(entry_names_add(all, "1234605616436508552", 19), LEASE);
    return all;
}

static uint64_t names_held(struct entry_names *all, const char *content, size_t length)
{
    struct raft_entry entry = {0};
    entry_names_watch(all);
    entry_content(&entry, 'c', content, length);
    entry_names_watch(NULL);
    return entry_names_of(all, &entry);
}

static void names_have_several_forms(void **state)
{
    static const struct {
        const char *bytes;
        uint64_t names;
    } cases[] = {
        {"PUT /kv/service?x", KEY},
        {"PUT /kv/services", 0},
        {"{\"key\": \"service\", \"lease\": \"1234605616436508552\"}", KEY | LEASE},
        {"{\"service\": 1}", 0},
        {"\x0a\x07serviceB", KEY},
        {"\x08\x88\xef\x99\xab\xc5\xe8\x8c\x91\x11", LEASE},
        {"\x11\x22\x33\x44\x55\x66\x77\x88", LEASE},
        {"lease 1122334455667788", LEASE},
    };
    struct entry_names *all = names_create();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(names_held(all, cases[i].bytes, strlen(cases[i].bytes)), cases[i].names);
    free(all);
}

static void whole_entries_are_searched(void **state)
{
    static const char content[] = "a command that is much longer than the text of an entry, about service";
    struct entry_names *all = names_create();
    struct raft_entry entry = {0};
    (void)state;
    entry_content(&entry, 'c', content, strlen(content));
    assert_int_equal(entry_names_of(all, &entry), 0);
    entry_names_watch(all);
    entry_content(&entry, 'c', content, strlen(content));
    entry_names_watch(NULL);
    assert_int_equal(entry_names_of(all, &entry), KEY);
    free(all);
}

static void word_add(void *all, const char *word, size_t length)
{
    assert_true(length > 0);
    entry_names_add(all, word, length);
}

static void random_bytes_are_safe(void **state)
{
    static const char alphabet[] = "\"\"\":=-ab019Q\x07\xff";
    struct entry_names *all = names_create();
    unsigned seed = 1;
    (void)state;
    for (int round = 0; round < 5000; round++) {
        const size_t length = 1 + (size_t)rand_r(&seed) % 80;
        char *bytes = xmalloc(length);
        for (size_t i = 0; i < length; i++)
            bytes[i] = alphabet[(size_t)rand_r(&seed) % sizeof alphabet];
        all->count = 2;
        entry_words_each(bytes, length, word_add, all);
        assert_int_equal(names_held(all, bytes, length) & (KEY | LEASE), 0);
        free(bytes);
    }
    free(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(names_have_several_forms),
                                       cmocka_unit_test(whole_entries_are_searched),
                                       cmocka_unit_test(random_bytes_are_safe)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
