/* Matching and clocks, on recordings that are made by hand: translation, drift, steps and look-alikes. */
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/check.h"
#include "lib/maker.h"
#include "merge/merge.h"
#include "merge/records.h"
#include "merge/traffic.h"
#include "flow/flow.h"
#include "store/hosts.h"
#include "trace/numbers.h"
#include "trace/splitmix.h"

#define MS INT64_C(1000000)
#define SECOND (1000 * MS)
#define HOSTS 3
#define MESSAGE 64

static struct world {
    char directory[64], path[HOSTS + 1][96];
    struct maker stream[HOSTS];
    int64_t offset[HOSTS], ppm[HOSTS], stamp[HOSTS];
    int64_t now;
    struct merge_result result;
    struct drd_error error;
    struct store *merged;
} w;

static int64_t local(int host)
{
    return w.now + w.offset[host] + w.now / 1000000 * w.ppm[host];
}

static int begin(void **state)
{
    (void)state;
    memset(&w, 0, sizeof w);
    strcpy(w.directory, "/tmp/drd-merge-XXXXXX");
    assert_non_null(mkdtemp(w.directory));
    for (int i = 0; i <= HOSTS; i++)
        snprintf(w.path[i], sizeof w.path[i], "%s/%d.drd", w.directory, i);

    /* The time of day is the same on all hosts. */
    for (int i = 0; i < HOSTS; i++) {
        struct buffer start = {0};
        w.stamp[i] = w.offset[i] = (5 + i * 1000) * SECOND;
        record_add_array(&start, 2);
        record_add_int(&start, TRACE_START);
        record_add_map(&start, 2);
        record_add_text(&start, "monotonic");
        record_add_int(&start, w.offset[i]);
        record_add_text(&start, "realtime");
        record_add_int(&start, 1700000000 * SECOND);
        memcpy(w.stream[i].bytes, start.data, w.stream[i].length = start.length);
        free(start.data);
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    store_close(w.merged);
    for (int i = 0; i <= HOSTS; i++)
        unlink(w.path[i]);
    return rmdir(w.directory);
}

static void stamp(int host)
{
    maker_record(&w.stream[host], "ii", (int64_t)TRACE_TIME, local(host) - w.stamp[host]);
    w.stamp[host] = local(host);
}

/* Addresses are 10.0.0.IP:PORT, written as IP * 100000 + PORT. */
static void open_end(int host, int64_t fd, int64_t role, int own, int peer)
{
    const struct sockaddr_in a = {AF_INET, htons((uint16_t)(own % 100000)), {htonl(0x0a000000 + own / 100000)}, {0}};
    const struct sockaddr_in b = {AF_INET, htons((uint16_t)(peer % 100000)), {htonl(0x0a000000 + peer / 100000)}, {0}};
    stamp(host);
    maker_record(&w.stream[host], "iiibb", (int64_t)TRACE_CONNECTION, fd, role, &a, sizeof a, &b, sizeof b);
}

/* It takes 1 ms. Host -1 is not recorded. */
static void pass(int from, int to, int64_t fd, const char *text)
{
    char data[MESSAGE] = "";
    snprintf(data, sizeof data, "%s", text);
    if (from >= 0) {
        stamp(from);
        maker_record(&w.stream[from], "iibi", (int64_t)SYS_write, fd, data, sizeof data, (int64_t)MESSAGE);
    }
    w.now += MS;
    if (to >= 0) {
        maker_record(&w.stream[to], "iiib", (int64_t)SYS_read, fd, (int64_t)MESSAGE, data, sizeof data);
        stamp(to);
    }
}

static void talk(int client, int server, int64_t fd, const char *text)
{
    pass(client, server, fd, text);
    pass(server, client, fd, text);
}

static bool merge(size_t hosts)
{
    struct merge_input input[HOSTS];
    for (size_t i = 0; i < hosts; i++) {
        char node[] = "node", exe[] = "/bin/server";
        struct store_process p = {.pid = 7, .node = node, .exe = exe, .incarnation = 1, .complete = true};
        p.start = (5 + i * 1000) * SECOND;
        maker_run(w.path[i], &p, &w.stream[i], 1);
        input[i] = (struct merge_input){w.path[i], NULL};
    }
    struct store *out = store_create(w.path[HOSTS], &w.error);
    assert_non_null(out);
    const bool ok = merge_runs(&(struct merge_options){.input = input, .inputs = hosts}, out, &w.result, &w.error);
    store_close(out);
    w.merged = store_open(w.path[HOSTS], STORE_READ, NULL);
    return ok;
}

/* What a reader of the merged run sees. */
struct reading {
    uint32_t client_of[HOSTS + 1]; /* by the process of the server */
    char dialed[HOSTS + 1][64];
    unsigned received;
};

static void on_bytes(void *context, struct flow_end *e, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    struct reading *r = context;
    const struct flow_end *other = e->connection->end[!e->side];
    (void)data;
    if (way != FLOW_RECEIVED || !other)
        return;
    assert_true(e->offset[FLOW_RECEIVED] + length <= other->offset[FLOW_SENT]);
    r->received++;
    if (e->side == FLOW_ACCEPTED) {
        r->client_of[at->process] = other->opened.process;
        flow_address_text(&e->local, r->dialed[at->process], sizeof *r->dialed);
    }
}

static struct reading read_merged(void)
{
    struct reading r = {.received = 0};
    struct flow *flow = flow_create(&(struct flow_handler){.context = &r, .bytes = on_bytes});
    struct timeline *t = timeline_open(w.merged, NULL);
    for (struct trace_event event; timeline_next(t, &event, NULL) > 0;)
        flow_event(flow, &event);
    timeline_close(t);
    flow_destroy(flow);
    return r;
}

static void a_proxy_changes_all_addresses(void **state)
{
    (void)state;
    open_end(0, 3, 0, 240000, 908000);
    open_end(1, 3, 1, 209000, 150000);
    talk(0, 1, 3, "hello");
    assert_true(merge(2));
    assert_int_equal(w.result.translated, 1);
    assert_string_equal(read_merged().dialed[2], "10.0.0.9:8000");

    const struct host *h = host_of(w.merged, 2);
    assert_int_equal(h->monotonic_offset, 1000 * SECOND);
    assert_int_equal(h->wall_offset, 0);
    assert_int_equal(h->error, MS);
}

static void equal_addresses_on_two_hosts_stay_apart(void **state)
{
    (void)state;
    open_end(0, 3, 0, 140000, 209000);
    open_end(1, 3, 1, 209000, 140000);
    talk(0, 1, 3, "to the first");
    open_end(0, 4, 0, 140000, 209000);
    open_end(2, 4, 1, 209000, 140000);
    talk(0, 2, 4, "to the second");
    assert_true(merge(3));
    const struct reading r = read_merged();
    assert_int_equal(r.client_of[2], 1);
    assert_int_equal(r.client_of[3], 1);
    assert_int_equal(r.received, 4);
}

static void a_drift_is_measured(void **state)
{
    (void)state;
    w.ppm[1] = 80;
    open_end(0, 3, 0, 140000, 209000);
    open_end(1, 3, 1, 209000, 140000);
    for (int i = 0; i < 60; i++, w.now += 60 * SECOND)
        talk(0, 1, 3, "a minute");
    assert_true(merge(2));
    assert_in_range(-host_of(w.merged, 2)->clock.drift, 79000, 81000);
    assert_int_equal(read_merged().received, 120);
}

static void messages_order_a_clock_that_stood_still(void **state)
{
    (void)state;
    open_end(0, 3, 0, 140000, 209000);
    open_end(1, 3, 1, 209000, 140000);
    for (int i = 0; i < 40; i++, w.now += 100 * MS) {
        w.now += i == 20 ? 30 * SECOND : 0;
        w.offset[1] -= i == 20 ? 30 * SECOND : 0;
        talk(0, 1, 3, "suspended");
    }
    assert_true(merge(2));
    assert_true(host_of(w.merged, 2)->error > 10 * SECOND);
    assert_int_equal(read_merged().received, 80);
}

static void alike_connections_are_told_apart_by_time_or_not_at_all(void **state)
{
    (void)state;
    open_end(0, 3, 0, 140000, 908000);
    open_end(1, 3, 1, 209000, 950000);
    talk(0, 1, 3, "unique");
    for (int fd = 4; fd < 7; fd++) {
        w.now += SECOND;
        open_end(0, fd, 0, 140000 + fd, 908000);
        open_end(1, fd, 1, 209000, 951000 + fd);
        talk(0, 1, fd, "GET /health");
    }
    for (int fd = 7; fd < 9; fd++) {
        open_end(0, fd, 0, 140000 + fd, 908000);
        open_end(1, fd, 1, 209000, 951000 + fd);
    }
    talk(0, 1, 7, "at the same time");
    talk(0, 1, 8, "at the same time");
    assert_true(merge(2));
    assert_int_equal(w.result.matched, 4);
    assert_int_equal(w.result.ambiguous, 2);
}

static void two_executions_do_not_belong_together(void **state)
{
    (void)state;
    open_end(0, 3, 0, 140000, 209000); /* a coincidence */
    open_end(1, 3, 1, 209000, 140000);
    talk(0, 1, 3, "hello");
    open_end(0, 4, 0, 140001, 209000); /* the same bytes from another port */
    open_end(1, 4, 1, 209000, 140002);
    for (int i = 0; i < 5; i++)
        talk(0, 1, 4, "deterministic");
    assert_false(merge(2));
    assert_int_equal(w.error.exit_code, DRD_EXIT_DIFFERS);
}

static void traffic_fill(struct traffic *t, const uint8_t *data, size_t length, uint64_t *seed)
{
    for (size_t at = 0, part; at < length; at += part) {
        part = 1 + splitmix_next(seed) % 700;
        part = part < length - at ? part : length - at;
        const bool is_unknown = at > TRAFFIC_HEAD && splitmix_next(seed) % 50 == 0;
        traffic_add(t, is_unknown ? NULL : data + at, part, 1);
        if (splitmix_next(seed) % 50 == 0) {
            traffic_add(t, data, 300, 1);
            traffic_take_back(t, 300);
        }
    }
    traffic_finish(t);
}

static void traffic_agrees_however_it_is_cut(void **state)
{
    static uint8_t data[20000];
    uint64_t seed = 1;
    (void)state;
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (uint8_t)splitmix_next(&seed);
    for (int i = 0; i < 300; i++) {
        struct traffic sent = {0}, received = {0};
        const size_t length = 1 + splitmix_next(&seed) % sizeof data;
        traffic_fill(&sent, data, length, &seed);
        traffic_fill(&received, data, i % 2 ? length : 1 + splitmix_next(&seed) % length, &seed);
        assert_in_range(traffic_compare(&sent, &received), 1, received.length);
        traffic_fini(&sent);
        traffic_fini(&received);
    }

    struct traffic t[2] = {{0}};
    for (int i = 0; i < 2; i++) {
        data[sizeof data - 1] ^= 1;
        traffic_add(&t[i], data, sizeof data, 1);
        traffic_finish(&t[i]);
    }
    assert_int_equal(traffic_compare(&t[0], &t[1]), TRAFFIC_DIFFERS);
    traffic_fini(&t[0]);
    traffic_fini(&t[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_proxy_changes_all_addresses, begin, end),
        cmocka_unit_test_setup_teardown(equal_addresses_on_two_hosts_stay_apart, begin, end),
        cmocka_unit_test_setup_teardown(a_drift_is_measured, begin, end),
        cmocka_unit_test_setup_teardown(messages_order_a_clock_that_stood_still, begin, end),
        cmocka_unit_test_setup_teardown(alike_connections_are_told_apart_by_time_or_not_at_all, begin, end),
        cmocka_unit_test_setup_teardown(two_executions_do_not_belong_together, begin, end),
        cmocka_unit_test(traffic_agrees_however_it_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
