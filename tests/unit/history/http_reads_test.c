#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "history/http_reads.h"

struct call {
    const char *request, *body;
    unsigned status;
    const char *answer;
    uint64_t duration; /* Each call begins 10 after the one before. */
};

static bool has_stale_read(const struct call *x, struct stale_read *out)
{
    struct http_history *h = http_history_create(UINT64_MAX);
    char request[400], answer[400];
    for (uint64_t i = 0; x[i].request; i++) {
        snprintf(request, sizeof request, "%s HTTP/1.1\r\nHost: a\r\n\r\n%s", x[i].request, x[i].body);
        snprintf(answer, sizeof answer, "HTTP/1.1 %u OK\r\n\r\n%s", x[i].status, x[i].answer);
        http_history_add(h, &(struct exchange){.asked.time = 10 * i,
                                               .answered = {.sequence = i, .time = 10 * i + x[i].duration},
                                               .request = {(uint8_t *)request, strlen(request), 0},
                                               .answer = {(uint8_t *)answer, strlen(answer), 0}});
    }
    const bool is_found = http_history_check(h, out);
    http_history_destroy(h);
    return is_found;
}

#define STALE(...) has_stale_read((const struct call[]){__VA_ARGS__, {0}}, &found)
#define PUT(value) {"PUT /kv/color", value, 204, "", 1}
#define GET(value) {"GET /kv/color", "", 200, value, 1}

static void older_answers_are_found(void **state)
{
    struct stale_read found;
    (void)state;
    assert_true(STALE(PUT("red"), PUT("blue"), GET("red")));
    assert_string_equal(found.missed_write.value, "blue");
    assert_int_equal(found.read.answered.sequence, 2);

    assert_true(STALE(PUT("red"), {"GET /kv/color", "", 404, "not found", 1}));
    assert_true(STALE(PUT("red"), PUT("blue"), GET("[{\"Key\":\"color\",\"Value\":\"cmVk\"}]")));
    assert_true(STALE({"POST /key", "{\"a\":\"1\"}", 200, "", 1}, {"POST /key", "{\"a\":\"2\"}", 200, "", 1},
                      {"GET /key/a", "", 200, "{\"a\":\"1\"}", 1}));
    assert_true(STALE({"GET /set?key=a&value=x", "", 200, "ok", 1}, {"GET /set?key=a&value=y", "", 200, "ok", 1},
                      {"GET /get?key=a", "", 200, "x", 1}));
}

static void legal_answers_are_not(void **state)
{
    struct stale_read found;
    (void)state;
    assert_false(STALE(PUT("red"), PUT("blue"), GET("blue")));
    assert_false(STALE(PUT("red"), PUT("blue"), PUT("red"), GET("red")));
    assert_false(STALE(PUT("red"), {"PUT /kv/color", "blue", 204, "", 15}, GET("red")));
    assert_false(STALE(PUT("red"), {"PUT /kv/color", "blue", 503, "", 1}, GET("red")));
    assert_false(STALE(PUT("red"), {"PUT /kv/shape", "blue", 204, "", 1}, GET("red")));
    assert_false(STALE(PUT("red"), PUT("blue"), {"GET /kv/color?stale", "", 200, "red", 1}));
    assert_false(STALE(PUT("red"), PUT("blue"), GET("red"), GET("blue")));
    assert_false(STALE(PUT("red"), {"DELETE /kv/color", "", 204, "", 1}, {"GET /kv/color", "", 404, "", 1}));
    assert_true(STALE({"POST /raft", "n2 n3", 204, "", 1}, {"GET /raft/stream/n2", "", 200, "", 1}));
    assert_false(STALE({"POST /raft", "\b\2 n2 n3", 204, "", 1}, {"GET /raft/stream/n2", "", 200, "", 1}));
    assert_false(
        STALE({"PUT /kv/color", "red", 200, "true", 1}, {"PUT /kv/color", "blue", 200, "false", 1}, GET("red")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(older_answers_are_found),
                                       cmocka_unit_test(legal_answers_are_not)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
