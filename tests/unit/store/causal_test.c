/* When a receive may follow in the timeline. */
#include "lib/check.h"

#include <sys/socket.h>
#include <sys/un.h>

#include "store/causal.h"
#include "store/connection.h"
#include "trace/numbers.h"

enum { CLIENT = 1, SERVER = 2, FD = 5 };

static void connection_apply(struct causal *c, uint32_t process, int role)
{
    static const struct sockaddr_un path = {.sun_family = AF_UNIX, .sun_path = "n1.sock"};
    static const sa_family_t nameless = AF_UNIX;
    struct trace_event e = {.process = process, .code = TRACE_CONNECTION, .call = -1, .complete = true, .fields = 4};
    e.field[CONNECTION_FD] = FD;
    e.field[CONNECTION_ROLE] = role;
    const bool is_client = role == CONNECTION_CONNECTED;
    e.field_bytes[is_client ? CONNECTION_PEER : CONNECTION_LOCAL] = (struct trace_bytes){(void *)&path, sizeof path};
    e.field_bytes[is_client ? CONNECTION_LOCAL : CONNECTION_PEER] =
        (struct trace_bytes){(void *)&nameless, sizeof nameless};
    causal_apply(c, &e);
}

static struct trace_event transfer(uint32_t process, int32_t call, const char *text)
{
    struct trace_event e = {.process = process, .code = call, .call = call, .complete = true, .argument = {FD}};
    e.result = (int64_t)strlen(text);
    *(call == SYS_write ? &e.input[1] : &e.output[1]) = (struct trace_bytes){(const uint8_t *)text, strlen(text)};
    return e;
}

static void a_send_that_a_kill_cut_may_have_arrived(void **state)
{
    (void)state;
    struct causal *c = causal_create();
    connection_apply(c, CLIENT, CONNECTION_CONNECTED);
    connection_apply(c, SERVER, CONNECTION_ACCEPTED);
    struct trace_event e = transfer(CLIENT, SYS_write, "vote");
    causal_apply(c, &e);
    e = transfer(SERVER, SYS_read, "vote");
    causal_apply(c, &e);

    const struct trace_event ack = transfer(SERVER, SYS_read, "ack"), more = transfer(SERVER, SYS_read, "ack, ack");
    assert_int_equal(causal_ask(c, &ack), CAUSAL_EXPECTED);

    e = transfer(CLIENT, SYS_write, "ack");
    e.complete = false;
    causal_apply(c, &e);
    causal_forget(c, CLIENT);
    assert_int_equal(causal_ask(c, &ack), CAUSAL_READY);
    assert_int_not_equal(causal_ask(c, &more), CAUSAL_READY);
    causal_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_send_that_a_kill_cut_may_have_arrived)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
