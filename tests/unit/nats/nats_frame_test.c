/* The reader of NATS's client protocol */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "util/alloc.h"
#include "workload/nats/wire.h"

static const char *const samples[] = {
    "MSG log.a 7 $JS.ACK.LOG.work.2.31.40.1700000000.5 6\r\nab\r\ncd\r\n",
    "HMSG _INBOX.1.2 1 31 32\r\nNATS/1.0\r\nNats-Sequence: 12\r\n\r\nv\r\n",
    "HMSG _INBOX.1.3 1  32 32\r\nNATS/1.0 408 Request Timeout\r\n\r\n\r\n",
    "PING\r\n",
    "-ERR 'Authorization Violation'\r\n",
    "INFO {\"ldm\":true}\r\n",
};
#define SAMPLES (sizeof samples / sizeof *samples)

static struct nats_frame whole(const char *text)
{
    struct nats_frame f;
    assert_int_equal(nats_frame_read(&f, text, strlen(text)), strlen(text));
    return f;
}

static void frames_are_read(void **state)
{
    (void)state;
    struct nats_frame f = whole(samples[0]);
    assert_int_equal(f.verb, NATS_MESSAGE);
    assert_string_equal(f.subject, "log.a");
    assert_int_equal(f.subscription, 7);
    assert_int_equal(f.size, 6);
    assert_memory_equal(f.payload, "ab\r\ncd", 6);

    f = whole(samples[1]);
    assert_string_equal(f.reply, "");
    assert_int_equal(f.status, 0);
    assert_int_equal(nats_frame_number(&f, "Nats-Sequence"), 12);
    assert_int_equal(nats_frame_number(&f, "Sequence"), 0);
    assert_int_equal(f.size, 1);

    assert_int_equal(whole(samples[2]).status, 408);
    assert_int_equal(whole(samples[3]).verb, NATS_PING);
    assert_int_equal(whole(samples[4]).verb, NATS_ERROR);
    assert_int_equal(whole(samples[5]).verb, NATS_OTHER);
}

static void a_part_is_incomplete(void **state)
{
    (void)state;
    struct nats_frame f;
    for (size_t i = 0; i < SAMPLES; i++)
        for (size_t size = 0; size < strlen(samples[i]); size++)
            assert_int_equal(nats_frame_read(&f, samples[i], size), 0);
}

static void malformed_frames_are_rejected(void **state)
{
    (void)state;
    static const char *const bad[] = {"MSG a 1\r\n",        "MSG a 1 -1\r\n",    "MSG a 1 2\r\nabc\r\n",
                                      "HMSG a 1 9 3\r\n",   "MSG a 1 b c 0\r\n", "MSG a 1 99999999999999999999\r\n",
                                      "HTTP/1.1 400 No\r\n"};
    struct nats_frame f;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(nats_frame_read(&f, bad[i], strlen(bad[i])), -1);
}

static void both_forms_of_deliveries_are_read(void **state)
{
    (void)state;
    static const char *const reply[] = {"$JS.ACK.LOG.work.2.31.40.1700000000.5",
                                        "$JS.ACK._.hash.LOG.work.2.31.40.1700000000.5"};
    struct nats_delivery d;
    for (size_t i = 0; i < 2; i++) {
        assert_true(nats_delivery_read(&d, reply[i]));
        assert_int_equal(d.count, 2);
        assert_int_equal(d.sequence, 31);
    }
    assert_false(nats_delivery_read(&d, ""));
    assert_false(nats_delivery_read(&d, "$JS.ACK.LOG.work.2.31"));
}

static void a_frame_stays_inside_damaged_input(void **state)
{
    (void)state;
    struct chance c;
    chance_init(&c, 1, 0);
    for (int round = 0; round < 20000; round++) {
        const char *sample = samples[chance_below(&c, SAMPLES)];
        const size_t size = strlen(sample) - chance_below(&c, 2);
        char *data = xmemdup(sample, size);
        for (uint64_t changes = 1 + chance_below(&c, 3); changes; changes--)
            data[chance_below(&c, size)] = "019 .\r\nH"[chance_below(&c, 9)];
        struct nats_frame f;
        const long length = nats_frame_read(&f, data, size);
        assert_true(length <= (long)size);
        if (length > 0 && f.verb == NATS_MESSAGE) {
            assert_true(f.headers > data && f.payload + f.size < data + length);
            nats_frame_number(&f, "Nats-Sequence");
            nats_delivery_read(&(struct nats_delivery){0}, f.reply);
        }
        free(data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames_are_read),
        cmocka_unit_test(a_part_is_incomplete),
        cmocka_unit_test(malformed_frames_are_rejected),
        cmocka_unit_test(both_forms_of_deliveries_are_read),
        cmocka_unit_test(a_frame_stays_inside_damaged_input),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
