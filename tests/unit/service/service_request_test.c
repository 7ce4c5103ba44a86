/* The requests of a service, and their answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "simulate/chance.h"
#include "workload/service/likeness.h"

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

static void a_value_shows_in_base64(void **unused)
{
    (void)unused;
    assert_true(answer_shows(GIVEN(200, "\"djAwMDAwMDFhYmNk\""), "v0000001abcd"));
    assert_false(answer_shows(GIVEN(200, "\"djAwMDAwMDFhYmNk\""), "v0000002abcd"));
}

static void interim_answers_are_dropped(void **unused)
{
    (void)unused;
    char text[] = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nLink: a\r\n\r\nHTTP/1.1 102 Proc";
    struct buffer bytes = {.data = (uint8_t *)text, .length = strlen(text)};
    answer_drop_interim(&bytes);
    assert_freed_equal(answer_text(bytes.data, bytes.length), "HTTP/1.1 102 Proc");
}

#define MOST 5

static const struct {
    const char *sample[MOST], *replacing, *refusal;
    const char *like[MOST], *unlike[MOST];
} services[] = {
    {.sample = {"{\"ok\":true,\"id\":\"qwhdkzpa\"}", "{\"id\":\"mxnbvcas\",\"ok\":true}",
                "{\"ok\":true,\"id\":\"poiuztre\"}"},
     .like = {"{\"id\":\"lkjhgfds\",\"ok\":true}"},
     .unlike = {"{\"ok\":false,\"id\":\"aaaabbbb\"}", "{\"ok\":true,\"id\":\"\"}", "{\"ok\":true,\"id\":\"none\"}",
                "{\"ok\":true,\"id\":\"ccccdddd\",\"error\":\"\"}", ""}},
    {.sample = {"OK id=q+Zx/wE=", "OK id=7bUUkLp=", "OK id=/aQrTTn="},
     .like = {"OK id=-Jk+9+/="},
     .unlike = {"ERR id=aBcDeFg="}},
    {.sample = {"6f1c2a9e-0b1d", "a3e97c55-77fe"},
     .like = {"0c0ffee0-1234"},
     .unlike = {"00000000-0000", "no-leader-yet"}},
    {.sample = {"code=0 index=7", "code=0 index=8 cached=yes"},
     .like = {"code=0 index=12", "cached=yes index=13 code=0"},
     .unlike = {"code=1 index=9", "code=0 index=0", "code=0 index=-1", "code=0", "code=0 index=9 cached=no"}},
    {.sample = {"created 200", "created 200", "created 200"},
     .replacing = "updated 201",
     .like = {"updated 201"},
     .unlike = {"aborted 200", "created 500"}},
    {.sample = {"stored", "relayed", "stored"}, .unlike = {"dropped"}},
    {.sample = {"ok by alpha, node1, 127.0.0.1:5000"},
     .like = {"ok by beta, node3, 127.0.0.1:5100"},
     .unlike = {"ok by nobody, node1, 127.0.0.1:5000", "ok by alpha, node0, 127.0.0.1:5000"}},
    {.sample = {"{\"code\":1,\"leader\":1}"},
     .like = {"{\"code\":1,\"leader\":3}"},
     .unlike = {"{\"code\":2,\"leader\":1}", "{\"code\":1,\"leader\":0}"}},
    {.sample = {"kv result=1"}, .refusal = "kv result=2", .unlike = {"kv result=2", "kv result=3"}},
};

static bool is_like(struct likeness *l, const char *text)
{
    likeness_learn(l, FORM_SEEN, GIVEN(200, (char *)text));
    return likeness_matches(l, GIVEN(200, (char *)text));
}

static void acknowledgements_are_told_from_refusals(void **unused)
{
    (void)unused;
    static struct likeness known[sizeof services / sizeof *services];
    for (size_t i = 0; i < sizeof services / sizeof *services; i++) {
        struct likeness *l = &known[i];
        l->nodes = 3;
        for (const char *const *name = (const char *[]){"alpha", "beta", "5000", "5100", NULL}; *name; name++)
            likeness_add_name(l, *name);
        for (size_t k = 0; k < MOST && services[i].sample[k]; k++)
            likeness_learn(l, FORM_SAMPLE, GIVEN(200, (char *)services[i].sample[k]));
        if (services[i].replacing)
            likeness_learn(l, FORM_REPLACING, GIVEN(200, (char *)services[i].replacing));
        if (services[i].refusal)
            likeness_learn(l, FORM_REFUSAL, GIVEN(200, (char *)services[i].refusal));
        for (size_t k = 0; k < MOST; k++) {
            if (services[i].like[k] && !is_like(l, services[i].like[k]))
                fail_msg("no acknowledgement: %s", services[i].like[k]);
            if (services[i].unlike[k] && is_like(l, services[i].unlike[k]))
                fail_msg("taken for an acknowledgement: %s", services[i].unlike[k]);
        }
        likeness_learn(l, FORM_SAMPLE, GIVEN(202, (char *)*services[i].sample));
        assert_false(likeness_matches(l, GIVEN(202, (char *)*services[i].sample)));
    }
}

static void an_id_does_not_come_again(void **unused)
{
    (void)unused;
    static struct likeness l;
    likeness_learn(&l, FORM_SAMPLE, GIVEN(200, "qwhdkzpa"));
    likeness_learn(&l, FORM_SAMPLE, GIVEN(200, "mxnbvcas"));
    likeness_learn(&l, FORM_SAMPLE, GIVEN(200, "poiuztre"));
    assert_true(is_like(&l, "lkjhgfds"));
    likeness_learn(&l, FORM_SEEN, GIVEN(200, "rejected"));
    assert_false(is_like(&l, "rejected"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_are_told_apart),
        cmocka_unit_test(requests_are_filled),
        cmocka_unit_test(half_an_answer_is_none),
        cmocka_unit_test(damaged_bytes_are_read),
        cmocka_unit_test(a_value_shows_in_base64),
        cmocka_unit_test(interim_answers_are_dropped),
        cmocka_unit_test(acknowledgements_are_told_from_refusals),
        cmocka_unit_test(an_id_does_not_come_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
