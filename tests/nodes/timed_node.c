/* One of three nodes that only elect leaders, and print their true timeouts. No adapter can read their datagrams.
 * Each leader falls silent after a few heartbeats.
 *   timed_node STYLE ID
 *
 * poll, select   one wait until the deadline
 * timerfd        a timer of its own
 * tick           compares the clock with the deadline every 10 ms
 * capped         waits until the deadline, but for 100 ms at most
 * fixed          as poll, but the timeout does not depend on the random number
 * seeded         as poll, but the numbers come from its own generator, after one seed of 4 bytes
 * told           a leader tells its successor to start an election */
#include <arpa/inet.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/select.h>
#include <sys/timerfd.h>
#include <time.h>

enum { NODES = 3, PORT = 7100, HEARTBEAT_MS = 40, HEARTBEATS = 4, RUN_MS = 3000 };
enum type { ASK, GRANT, HEARTBEAT, TAKE_OVER };

struct message {
    int type, from, term;
};

static const char *style;
static int id, term, vote, heartbeats, peer_socket, timer;
static char role = 'F';
static long timeout_ms, deadline_us;
static int number; /* the random number behind timeout_ms */
static unsigned own_seed;

static bool has_style(const char *name)
{
    return strcmp(style, name) == 0;
}

static long now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static struct sockaddr_in address_of(int node)
{
    return (struct sockaddr_in){AF_INET, htons((uint16_t)(PORT + node)), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static void message_send(enum type type, int to)
{
    const struct message m = {type, id, term};
    const struct sockaddr_in address = address_of(to);
    sendto(peer_socket, &m, sizeof m, 0, (const struct sockaddr *)&address, sizeof address);
}

static void broadcast(enum type type)
{
    for (int to = 1; to <= NODES; to++) {
        if (to != id)
            message_send(type, to);
    }
}

static void timer_set(long ms)
{
    timeout_ms = ms;
    deadline_us = now_us() + ms * 1000;
    if (has_style("timerfd"))
        timerfd_settime(timer, 0, &(struct itimerspec){.it_value.tv_nsec = ms * 1000000}, NULL);
}

static void election_timer_restart(void)
{
    number = has_style("seeded") ? rand_r(&own_seed) : (int)random();
    timer_set(150 + (has_style("fixed") ? 30 * id : number % 150));
}

static void state_print(void)
{
    printf("DRD state id=%d term=%d vote=%d role=%c commit=0 log=\n", id, term, vote, role);
}

static void election_start(void)
{
    term++;
    vote = id;
    role = 'C';
    election_timer_restart();
    state_print();
    broadcast(ASK);
}

static void heartbeat_send(void)
{
    if (heartbeats < HEARTBEATS)
        broadcast(HEARTBEAT);
    else if (heartbeats == HEARTBEATS && has_style("told"))
        message_send(TAKE_OVER, id % NODES + 1);
    heartbeats++;
    timer_set(HEARTBEAT_MS);
}

static void message_receive(void)
{
    struct message m;
    if (recv(peer_socket, &m, sizeof m, 0) != sizeof m || m.term < term)
        return;
    if (m.term > term) {
        printf("truth n%d %d %ld %d\n", id, m.term, timeout_ms, number);
        term = m.term;
        vote = 0;
        role = 'F';
    }
    if (m.type == ASK && !vote) {
        vote = m.from;
        election_timer_restart();
        state_print();
        message_send(GRANT, m.from);
    } else if (m.type == GRANT && role == 'C') {
        role = 'L';
        heartbeats = 0;
        state_print();
        heartbeat_send();
    } else if (m.type == HEARTBEAT) {
        role = 'F';
        election_timer_restart();
        state_print();
    } else if (m.type == TAKE_OVER) {
        election_start();
    }
}

static bool message_wait(void)
{
    const long left_us = deadline_us - now_us();
    if (left_us <= 0)
        return false;
    if (has_style("select")) {
        fd_set readable;
        FD_ZERO(&readable);
        FD_SET(peer_socket, &readable);
        return select(peer_socket + 1, &readable, NULL, NULL, &(struct timeval){0, left_us}) > 0;
    }

    struct pollfd wanted[] = {{peer_socket, POLLIN, 0}, {timer, POLLIN, 0}};
    int ms = (int)((left_us + 999) / 1000);
    if (has_style("timerfd"))
        ms = -1;
    else if (has_style("tick"))
        ms = 10;
    else if (has_style("capped"))
        ms = MIN(ms, 100);
    return poll(wanted, 2, ms) > 0 && wanted[0].revents;
}

int main(int argc, char **argv)
{
    unsigned seed[4];
    if (argc != 3 || getrandom(seed, sizeof seed, 0) != sizeof seed)
        return 2;
    srandom(seed[0]);
    setlinebuf(stdout);
    style = argv[1];
    id = argv[2][0] - '0';
    if (has_style("seeded") && getrandom(&own_seed, sizeof own_seed, 0) != sizeof own_seed)
        return 2;
    timer = timerfd_create(CLOCK_MONOTONIC, 0);
    peer_socket = socket(AF_INET, SOCK_DGRAM, 0);
    const struct sockaddr_in address = address_of(id);
    if (peer_socket < 0 || bind(peer_socket, (const struct sockaddr *)&address, sizeof address) != 0)
        return 2;

    state_print();
    election_timer_restart();
    for (const long end = now_us() + RUN_MS * 1000L; now_us() < end;) {
        if (message_wait()) {
            message_receive();
        } else if (now_us() < deadline_us) {
            continue;
        } else if (role == 'L') {
            heartbeat_send();
        } else {
            printf("truth n%d %d %ld %d\n", id, term + 1, timeout_ms, number);
            election_start();
        }
    }
    return 0;
}
