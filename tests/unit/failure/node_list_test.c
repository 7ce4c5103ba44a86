/* Lists of what each node answered, in error messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "failure/node_list.h"

static void phrase_is(const char *message, const char *expected)
{
    char phrase[PHRASE_MAX];
    node_list_phrase(NULL, 0, message, phrase);
    assert_string_equal(phrase, expected);
}

static void the_order_of_the_nodes_does_not_count(void **state)
{
    (void)state;
    const char *expected = "no write (nN: disk full; nN: not the leader) after N";
    phrase_is("no write (n1: not the leader; n2: disk full; n3: not the leader) after 5 s", expected);
    phrase_is("no write (n1: disk full; n2: not the leader; n3: not the leader) after 7 s", expected);
    phrase_is("node 1: up (idle), node 2: down, node 3: up (idle)", "node N: down, node N: up (idle)");
}

static void the_last_of_many_nodes_counts(void **state)
{
    (void)state;
    char message[512];
    size_t used = 0;
    for (int i = 1; i < 12; i++)
        used += (size_t)snprintf(message + used, sizeof message - used, "s%d: node is not the leader; ", i);
    snprintf(message + used, sizeof message - used, "s12: disk full");
    phrase_is(message, "sN: disk full; sN: node is not the leader");
}

static void other_lists_keep_their_order(void **state)
{
    (void)state;
    phrase_is("want: up, got: down", "want: up, got: down");
    phrase_is("step: write; step: read", "step: write; step: read");
    phrase_is("key 1: stale; n2: down", "key N: stale; nN: down");
}

/* Whatever a message is made of, its phrase does not grow and loses no word. */
static void fuzz(void **state)
{
    (void)state;
    static const char *const piece[] = {"n1: ", "; ", ", ", "(", ")", "]", "a", "b", ": ", "; n2: ", ", NODE: "};
    uint32_t random = 1;
    for (int round = 0; round < 20000; round++) {
        char message[PHRASE_MAX] = "", plain[PHRASE_MAX], sorted[PHRASE_MAX];
        char *end = message;
        for (int i = 0; i < round % 20; i++) {
            random = random * 1664525u + 1013904223u;
            end = stpcpy(end, piece[(random >> 16) % (sizeof piece / sizeof *piece)]);
        }
        phrase_make(NULL, 0, message, plain, sizeof plain);
        node_list_phrase(NULL, 0, message, sorted);
        assert_true(strlen(sorted) <= strlen(plain));
        assert_int_equal(!strchr(sorted, 'a'), !strchr(plain, 'a'));
        assert_int_equal(!strchr(sorted, 'b'), !strchr(plain, 'b'));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_order_of_the_nodes_does_not_count),
        cmocka_unit_test(the_last_of_many_nodes_counts),
        cmocka_unit_test(other_lists_keep_their_order),
        cmocka_unit_test(fuzz),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
