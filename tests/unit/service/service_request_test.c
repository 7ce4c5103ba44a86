/* The requests of a service, and their answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "simulate/chance.h"
#include "workload/service/request.h"

static const struct request_words words = {"k", "v", "::1", "80", "n1"};

static const struct {
    enum request_kind request;
    enum answer_kind kind;
    const char *bytes, *text;
} answers[] = {
    {REQUEST_HTTP, ANSWER_GIVEN, "HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\nabc", "abc"},
    {REQUEST_HTTP, ANSWER_GIVEN, "HTTP/1.1 204 No Content\n\n", ""},
    {REQUEST_HTTP, ANSWER_REFUSED, "HTTP/1.1 307 Go\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n2;x\r\nb\n\r\n0\r\n",
     "ab\n"},
    {REQUEST_REDIS, ANSWER_REFUSED, "-MOVED 0 a:1\r\n", "-MOVED 0 a:1\r\n"},
    {REQUEST_REDIS, ANSWER_GIVEN, "*2\r\n$-1\r\n$2\r\n\r\n\r\n", "*2\r\n$-1\r\n$2\r\n\r\n\r\n"},
};

static void assert_freed_equal(char *text, const char *wanted)
{
    assert_string_equal(text, wanted);
    free(text);
}

static void requests_are_told_apart(void **unused)
{
    (void)unused;
    assert_int_equal(request_kind_of(" put /a VALUE"), REQUEST_HTTP);
    assert_int_equal(request_kind_of("GET http://a:1/KEY"), REQUEST_HTTP);
    assert_int_equal(request_kind_of("GET KEY"), REQUEST_REDIS);
    assert_int_equal(request_kind_of("hset a KEY VALUE"), REQUEST_REDIS);
    assert_int_equal(request_kind_of("cat /data/KEY"), REQUEST_COMMAND);
    assert_int_equal(request_kind_of("cd a && ./b"), REQUEST_COMMAND);
    assert_int_equal(request_kind_of("A=1 b"), REQUEST_COMMAND);
}

static void requests_are_filled(void **unused)
{
    (void)unused;
    assert_freed_equal(request_fill("X-API-KEY VALUES(VALUE) a_KEY%3DVALUE ${PORT} $PORT $NODE_ID NODE", &words),
                       "X-API-KEY VALUES(v) a_k%3Dv 80 80 $NODE_ID n1");
    assert_freed_equal(request_fill("NODE_ENV=test put KEY=VALUE NODE_data", &words), "NODE_ENV=test put k=v n1_data");
    assert_freed_equal(request_encode(REQUEST_REDIS, "SET  k 'a b' ", &words),
                       "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\na b\r\n");
    assert_freed_equal(request_encode(REQUEST_HTTP, "post http://a:1?k { }", &words),
                       "POST /?k HTTP/1.1\r\nHost: [::1]:80\r\nContent-Type: application/json\r\nAccept: */*\r\n"
                       "Connection: close\r\nContent-Length: 3\r\n\r\n{ }");
}

static void half_an_answer_is_none(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof answers / sizeof *answers; i++) {
        struct answer a;
        struct buffer bytes = {.data = (uint8_t *)answers[i].bytes};
        for (; answers[i].bytes[bytes.length]; bytes.length++) {
            assert_false(answer_parse(&a, answers[i].request, &bytes, false));
            assert_true(answer_parse(&a, answers[i].request, &bytes, true));
            assert_int_equal(a.kind, ANSWER_NONE);
            free(a.text);
        }
        assert_true(answer_parse(&a, answers[i].request, &bytes, false));
        assert_int_equal(a.kind, answers[i].kind);
        assert_freed_equal(a.text, answers[i].text);
    }
}

static void damaged_bytes_are_read(void **unused)
{
    (void)unused;
    static const char noise[] = "\r\n$*-9f' {";
    struct chance c = {1};
    for (size_t i = 0; i < 20000; i++) {
        const size_t row = i % (sizeof answers / sizeof *answers);
        char *text = strdup(answers[row].bytes);
        const struct buffer bytes = {.data = (uint8_t *)text, .length = strlen(text)};
        for (int k = 0; k < 3; k++)
            text[chance_below(&c, bytes.length)] = noise[chance_below(&c, sizeof noise)];
        struct answer a;
        assert_true(answer_parse(&a, answers[row].request, &bytes, true));
        free(request_encode(answers[row].request, text, &words));
        free(a.text);
        free(text);
    }
}

#define GIVEN(status, text) (&(struct answer){ANSWER_GIVEN, status, text})

static void only_varying_words_may_differ(void **unused)
{
    (void)unused;
    static struct acknowledgements known;
    acknowledgements_learn(&known, GIVEN(200, "code=0 id=ab-12 in 1.5ms"));
    acknowledgements_learn(&known, GIVEN(200, "code=0 id=3f-ff in 20ms"));
    acknowledgements_learn(&known, GIVEN(202, "queued"));
    assert_true(acknowledgements_match(&known, GIVEN(200, "code=0 id=ee-e7 in 1s")));
    assert_false(acknowledgements_match(&known, GIVEN(200, "code=1 id=ee-e7 in 1s")));
    assert_false(acknowledgements_match(&known, GIVEN(200, "code=0 id=-1 in 1s")));
    assert_false(acknowledgements_match(&known, GIVEN(200, "code=0 id=0 in 1s")));
    assert_false(acknowledgements_match(&known, GIVEN(200, "code=0")));
    assert_false(acknowledgements_match(&known, GIVEN(202, "queued")));
    assert_true(answer_shows(GIVEN(200, "\"djAwMDAwMDFhYmNk\""), "v0000001abcd"));
    assert_false(answer_shows(GIVEN(200, "\"djAwMDAwMDFhYmNk\""), "v0000002abcd"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_are_told_apart),       cmocka_unit_test(requests_are_filled),
        cmocka_unit_test(half_an_answer_is_none),        cmocka_unit_test(damaged_bytes_are_read),
        cmocka_unit_test(only_varying_words_may_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
