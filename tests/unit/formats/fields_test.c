/* Go's encoder and Python wrote the samples of gob and pickle. */
#include "formats/fields.h"

#include <string.h>

#include "lib/check.h"
#include "protocol/adapter.h"

#define ADD "\202\244type\243Add\247command\241c"
#define GOB                                                                                                            \
    "1\177\003\001\001\003Put\001\377\200\000\001\004\001\003Key\001\014\000\001\004Rate\001\010"                      \
    "\000\001\001N\001\004\000\001\005Unset\001\014\000\000\000\014\377\200\001\001k\001\376\370\077\001\003\000"
#define PICKLE "\200\002}q\000\050X\002\000\000\000opq\001X\003\000\000\000putq\002X\001\000\000\000nq\003K\001u\056"
#define SHOWN(literal) shown(literal, sizeof(literal) - 1, 200)

static const char *shown(const char *bytes, size_t length, size_t size)
{
    static char text[200];
    return fields_text(bytes, length, '"', text, size) ? text : "not decoded";
}

static void each_encoding_has_fields(void **state)
{
    (void)state;
    assert_string_equal(SHOWN(ADD), "Add command=\"c\"");
    assert_string_equal(SHOWN("\223\001\243put\221\303"), "[1 \"put\" [true]]");
    assert_string_equal(SHOWN("{\"to\": {\"id\": 0.1}, \"type\": \"Get\"}\r\n"), "Get to={id=0.1}");
    assert_string_equal(SHOWN(GOB), "Put Key=\"k\" Rate=1.5 N=-2");
    assert_string_equal(SHOWN(PICKLE), "{op: put, n: 1}");
    assert_string_equal(SHOWN("\203\241f\312\077\300\0\0\241u\317\377\377\377\377\377\377\377\377\007\304\002\0\1"),
                        "f=1.5 u=\"18446744073709551615\" 7=(2 bytes)");
}

static void a_length_may_come_first(void **state)
{
    (void)state;
    assert_string_equal(SHOWN("\0\0\0\024" ADD), "Add command=\"c\"");
    assert_string_equal(SHOWN("\026\0" ADD), "Add command=\"c\"");
    assert_string_equal(SHOWN("\024" ADD "\024" ADD), "Add command=\"c\"; Add command=\"c\"");
    assert_string_equal(SHOWN("\0\0\0\025" ADD), "not decoded");
}

static void only_whole_messages_are_decoded(void **state)
{
    (void)state;
    assert_string_equal(SHOWN(ADD "\1"), "not decoded");
    assert_string_equal(SHOWN(PICKLE "."), "not decoded");
    assert_string_equal(SHOWN("{\"a\": 1} and more"), "not decoded");
    assert_string_equal(SHOWN("\223\001\002\003"), "not decoded");
    for (size_t length = 0; length < sizeof GOB - 1; length++)
        assert_string_equal(shown(GOB, length, 200), "not decoded");

    uint64_t noise[2] = {1, 2};
    for (int i = 0; i < 100000; i++) {
        noise[i % 2] = noise[!(i % 2)] * 6364136223846793005u + 1442695040888963407u;
        assert_string_equal(shown((const char *)noise, sizeof noise, 200), "not decoded");
    }
}

static void the_text_is_safe_to_print(void **state)
{
    (void)state;
    assert_string_equal(SHOWN("\202\250password\247hunter2\241a\001"), "password=(masked) a=1");
    assert_string_equal(SHOWN("\201\241v\252\303\251\033[2J\342\200\256\n"), "v=\"\303\251\\u001B[2J\\u202e\\n\"");
    assert_string_equal(shown("\201\241v\246\303\251\303\251\303\251", 10, 10), "v=\"\303\251...");
}

static void a_binary_command_has_fields(void **state)
{
    (void)state;
    struct raft_entry entry;
    entry_content(&entry, 'c', ADD, strlen(ADD));
    assert_string_equal(entry.text, "Add command='c'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_encoding_has_fields),        cmocka_unit_test(a_length_may_come_first),
        cmocka_unit_test(only_whole_messages_are_decoded), cmocka_unit_test(the_text_is_safe_to_print),
        cmocka_unit_test(a_binary_command_has_fields),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
