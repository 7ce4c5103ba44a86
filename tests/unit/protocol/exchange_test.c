#include "requests/exchange.h"

#include <stdio.h>
#include <string.h>

#include "lib/check.h"

#define TEXT 256

static void exchange_print(void *text, const struct exchange *x)
{
    const size_t used = strlen(text);
    snprintf((char *)text + used, TEXT - used, "%c(%s|%s)", "cs"[x->side],
             x->request.length ? (char *)x->request.data : "", x->answer.length ? (char *)x->answer.data : "");
}

/* An event is 'c' for the client or 's' for the server, '>' if it sends or '<' if it receives, and the bytes. Returns
 * the exchanges before the client's event number `until`; 0: all. */
static const char *exchanges_of(uint64_t until, const char *const *event)
{
    static char text[TEXT];
    struct exchange_listener listener = {
        .see = exchange_print, .context = text, .until = {.process = until ? 'c' : 0, .sequence = until}};
    struct exchanges all = {.listener = &listener};
    struct flow_end end[2];
    struct flow_connection connection = {.id = 1, .end = {&end[0], &end[1]}};
    *text = '\0';
    for (enum flow_side side = FLOW_CONNECTED; side <= FLOW_ACCEPTED; side++) {
        end[side] = (struct flow_end){.connection = &connection, .side = side, .opened.process = side ? 's' : 'c'};
        exchanges_see_open(&all, &end[side]);
    }
    for (uint64_t i = 0; event[i]; i++) {
        struct flow_end *own = &end[*event[i] == 's'];
        const enum flow_way way = event[i][1] == '>' ? FLOW_SENT : FLOW_RECEIVED;
        const struct flow_at at = {.process = own->opened.process, .sequence = i};
        exchanges_see_event(&all, &at);
        exchanges_see_bytes(&all, own, way, (const uint8_t *)event[i] + 2, strlen(event[i] + 2), &at);
        own->offset[way] += strlen(event[i] + 2);
    }
    exchanges_see_free(&all, &connection);
    assert_int_equal(all.talks.count, 0);
    exchanges_fini(&all);
    return text;
}

#define EXCHANGES(until, ...) exchanges_of(until, (const char *const[]){__VA_ARGS__, NULL})

static void each_end_has_its_own_view(void **state)
{
    (void)state;
    assert_string_equal(EXCHANGES(0, "c>get", "c> a", "s<get a", "s>1", "s>2", "c<12", "c>get b"),
                        "c(get a|12)c(get b|)s(get a|12)");
    assert_string_equal(EXCHANGES(3, "c>get", "s<get", "s>1", "c<1", "c>put"), "c(get|)s(get|1)");
}

static void a_greeting_is_no_answer(void **state)
{
    (void)state;
    assert_string_equal(EXCHANGES(0, "c>get", "s>hello", "c<hello"), "c(get|)s(|hello)");
    assert_string_equal(EXCHANGES(0, "c>get", "s>hello", "s<get", "s>1", "c<hello1"), "s(|hello)c(get|1)s(get|1)");
}

static void http_has_its_own_turns(void **state)
{
    (void)state;
    assert_string_equal(EXCHANGES(0, "s<PUT /a ", "s>HTTP/1.1 100 Continue", "s<blue", "s>HTTP/1.1 204"),
                        "s(PUT /a blue|HTTP/1.1 204)");
    assert_string_equal(EXCHANGES(0, "s<PUT /a", "s<PUT /b"), "s(PUT /a|)s(PUT /b|)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_end_has_its_own_view),
        cmocka_unit_test(a_greeting_is_no_answer),
        cmocka_unit_test(http_has_its_own_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
