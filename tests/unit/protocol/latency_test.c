/* Requests, their answers and their kinds. */
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "protocol/http2.h"
#include "requests/latency.h"
#include "util/units.h"

enum { SERVER = 1, CLIENT };

struct scene {
    struct latencies all;
    struct flow_connection connection;
    struct flow_end end[2];
    uint64_t sent[2], now;
    bool has_client;
};

static void scene_init(struct scene *s, bool has_client)
{
    *s = (struct scene){.all = {.end = 100 * SECOND, .until = UINT64_MAX}, .now = SECOND, .has_client = has_client};
    s->connection.id = 1;
    for (int side = !has_client; side < 2; side++) {
        s->end[side] = (struct flow_end){
            .connection = &s->connection, .side = side, .opened.process = side == FLOW_ACCEPTED ? SERVER : CLIENT};
        latencies_see_open(&s->all, &s->end[side]);
    }
}

static void scene_close(struct scene *s)
{
    latencies_see_close(&s->all, &s->end[FLOW_ACCEPTED], &(struct flow_at){SERVER, 0, s->now, 0});
    latencies_see_free(&s->all, &s->connection);
}

/* Both ends see the bytes, the sender first. */
static void pass(struct scene *s, enum flow_side sender, const void *data, size_t length)
{
    for (int way = FLOW_SENT; way <= FLOW_RECEIVED; way++) {
        const struct flow_end *end = &s->end[way == FLOW_SENT ? sender : !sender];
        if (end->connection)
            latencies_see_content(&s->all, end, way, s->sent[sender], data, length,
                                  &(struct flow_at){end->opened.process, 0, s->now, 0});
    }
    s->sent[sender] += length;
}

static void say(struct scene *s, enum flow_side sender, const char *text, uint64_t pause)
{
    pass(s, sender, text, strlen(text));
    s->now += pause;
}

static void ask(struct scene *s, const char *request, uint64_t duration, const char *answer)
{
    say(s, FLOW_CONNECTED, request, duration);
    say(s, FLOW_ACCEPTED, answer, 0);
}

static void http_kinds(void **state)
{
    (void)state;
    for (int has_client = 0; has_client < 2; has_client++) {
        struct scene s;
        scene_init(&s, has_client);
        ask(&s, "GET /v1/kv/red HTTP/1.1\r\n\r\n", 2 * MILLISECOND, "HTTP/1.1 200 OK\r\n\r\n");
        ask(&s, "GET /v1/kv/green HTTP/1.1\r\n\r\n", 2 * MILLISECOND, "HTTP/1.1 404 Not Found\r\n\r\n");
        ask(&s, "GET /v1/kv/blue HTTP/1.1\r\n\r\n", SECOND, "HTTP/1.1 503 Unavailable\r\n\r\n");
        ask(&s, "GET /v1/kv/red?wait=5s HTTP/1.1\r\n\r\n", 5 * SECOND, "HTTP/1.1 200 OK\r\n\r\n");
        ask(&s, "POST /upload HTTP/1.1\r\n\r\n", 0, "HTTP/1.1 100 Continue\r\n\r\n");
        say(&s, FLOW_CONNECTED, "a slow", 3 * SECOND);
        ask(&s, " upload", MILLISECOND, "HTTP/1.1 200 OK\r\n\r\n");
        scene_close(&s);

        assert_int_equal(s.all.kinds, 3);
        const struct latency_kind *get = s.all.kind[0];
        assert_int_equal(get->answered, 3);
        assert_int_equal(latency_median(get), 3 * MILLISECOND);
        assert_int_equal(latency_count_above(get, SECOND / 2), 1);
        assert_string_equal(get->longest->text, "GET /v1/kv/blue");
        assert_int_equal(latency_duration(get->longest), SECOND);
        assert_true(get->longest->is_failed && get->longest->is_warm && !get->is_wait_by_name);
        assert_true(s.all.kind[1]->is_wait_by_name);
        assert_int_equal(latency_duration(s.all.kind[2]->longest), MILLISECOND);
        latencies_fini(&s.all);
    }
}

static void lines_without_answers(void **state)
{
    struct scene s;
    (void)state;
    scene_init(&s, true);
    say(&s, FLOW_CONNECTED, "PUB note 1\r\nx\r\n", 3 * SECOND);
    ask(&s, "PING\r\n", MILLISECOND, "PONG\r\n");
    say(&s, FLOW_CONNECTED, "PUB order inbox 1\r\nx\r\n", SECOND);
    say(&s, FLOW_ACCEPTED, "PING\r\n", 0);
    ask(&s, "PONG\r\n", SECOND, "MSG inbox 1 0\r\n\r\n");
    scene_close(&s);

    assert_int_equal(s.all.kinds, 2);
    assert_int_equal(latency_duration(s.all.kind[0]->longest), MILLISECOND);
    assert_int_equal(latency_duration(s.all.kind[1]->longest), 2 * SECOND);
    latencies_fini(&s.all);
}

static void binary_kinds_follow_counters(void **state)
{
    struct scene s;
    (void)state;
    scene_init(&s, false);
    for (unsigned i = 0; i < 600; i++) {
        const uint8_t request[] = {0, 0, 0, 20 + i % 2, 0, i % 2, 0, 9 + i % 2, 0, 0, i >> 8, i & 0xff};
        pass(&s, FLOW_CONNECTED, request, sizeof request);
        say(&s, FLOW_ACCEPTED, "ok", 0);
    }
    scene_close(&s);
    assert_int_equal(s.all.kinds, 2);
    assert_int_equal(s.all.kind[0]->answered, 300);
    latencies_fini(&s.all);
}

static void frame(struct scene *s, enum flow_way way, struct http2_frame f, uint64_t pause)
{
    f.method = "POST";
    latencies_see_frame(&s->all, &s->end[FLOW_ACCEPTED], way, &f, &(struct flow_at){SERVER, 0, s->now, 0});
    s->now += pause;
}

static void http2_calls_overlap(void **state)
{
    struct scene s;
    (void)state;
    scene_init(&s, false);
    frame(&s, FLOW_RECEIVED, (struct http2_frame){1, .path = "/s.S/Duplex"}, SECOND);
    frame(&s, FLOW_RECEIVED, (struct http2_frame){3, .path = "/s.S/Put", .is_last = true}, SECOND);
    frame(&s, FLOW_RECEIVED, (struct http2_frame){5, .path = "/s.S/Put", .is_last = true}, MILLISECOND);
    frame(&s, FLOW_SENT, (struct http2_frame){5, .path = ""}, SECOND - MILLISECOND);
    frame(&s, FLOW_RECEIVED, (struct http2_frame){3, .path = "", .is_reset = true}, SECOND);
    scene_close(&s);

    assert_int_equal(s.all.kinds, 1);
    const struct latency_kind *put = s.all.kind[0];
    assert_true(put->answered == 1 && put->unanswered == 1 && !put->longest->is_answered);
    assert_int_equal(latency_duration(put->longest), 2 * SECOND);
    latencies_fini(&s.all);
}

static void random_requests_stay_bounded(void **state)
{
    static const char *const parts[] = {"GET ", "POST /", "/", "?",   "&",       " HTTP/1.1",
                                        "\r\n", " ",      "{", "PUB", "\x17\x03"};
    unsigned seed = 1;
    struct scene s;
    (void)state;
    scene_init(&s, true);
    for (int round = 0; round < 5000; round++) {
        char request[1024];
        size_t length = 0;
        for (int n = 1 + rand_r(&seed) % 60; n > 0; n--) {
            const char *part = parts[(size_t)rand_r(&seed) % (sizeof parts / sizeof *parts)];
            length = (size_t)(stpcpy(request + length, part) - request);
            if (rand_r(&seed) % 2)
                request[length++] = (char)rand_r(&seed);
        }
        pass(&s, FLOW_CONNECTED, request, length);
        s.now += (uint64_t)rand_r(&seed) % 50 * MILLISECOND;
        say(&s, FLOW_ACCEPTED, "ok", 0);
        latencies_see_free(&s.all, &s.connection);
        s.sent[0] = s.sent[1] = 0;
        latencies_see_open(&s.all, &s.end[FLOW_ACCEPTED]);
    }
    scene_close(&s);
    assert_in_range(s.all.kinds, 100, 512);
    latencies_fini(&s.all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(http_kinds),
        cmocka_unit_test(lines_without_answers),
        cmocka_unit_test(binary_kinds_follow_counters),
        cmocka_unit_test(http2_calls_overlap),
        cmocka_unit_test(random_requests_stay_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
