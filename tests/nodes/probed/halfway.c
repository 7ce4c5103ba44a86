/* One of three Raft nodes, which can pause between any two writes to its state.
 *
 *     halfway ID COMMITS [WORD...]
 *
 *     logs       prints a line in each pause
 *     threads    sleeps in each pause with its lock, while other threads wait and send
 *     unstable   A leader falls silent after a few entries, so that another node replaces them.
 *     json       sends messages that DRD can read
 *     stray      the bug: followers change the command of the last entry
 *
 * The leader proposes one command at a time. A node exits a moment after it has committed COMMITS entries. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#define NODES 3
#define TICK_MS 20
#define ELECTION_MS 150
#define UNSTABLE_ENTRIES 3

enum role { FOLLOWER, CANDIDATE, LEADER };
enum kind { VOTE, VOTED, APPEND, APPENDED };

struct entry {
    long term, command;
};

struct message {
    long kind, from, term, index, log_term, commit, success;
    struct entry entry; /* term 0: none */
};

struct node {
    long id, current_term, voted_for, commit_index;
    enum role role;
    struct entry *log;
    long count, room;
    long next_index[NODES + 1];
};

static struct node node;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool logs, has_threads, is_unstable, is_json, has_bug;
static long wanted, deadline, proposed, finished_at;
static int network, disk;

static long now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static void halfway(void)
{
    if (logs)
        fprintf(stderr, "node %ld is changing\n", node.id);
    if (has_threads)
        usleep(700);
}

/* ---- messages ---- */

static struct sockaddr_in address_of(long id)
{
    return (struct sockaddr_in){AF_INET, htons(7000 + id), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

#define HEAD(type) "{\"type\":\"" type "\",\"from\":%ld,\"term\":%ld,"
#define APPEND_HEAD HEAD("append_entries") "\"prev_log_index\":%ld,\"prev_log_term\":%ld,\"leader_commit\":%ld,"
#define HEARTBEAT APPEND_HEAD "\"entries\":[]}"

static const char *const formats[] = {
    [VOTE] = HEAD("request_vote") "\"last_log_index\":%ld,\"last_log_term\":%ld}",
    [VOTED] = HEAD("request_vote_reply") "\"vote_granted\":%ld}",
    [APPEND] = APPEND_HEAD "\"entries\":[{\"term\":%ld,\"command\":%ld}]}",
    [APPENDED] = HEAD("append_entries_reply") "\"success\":%ld,\"match_index\":%ld}",
};

static bool is_reply(long kind)
{
    return kind == VOTED || kind == APPENDED;
}

static int encode(const struct message *m, char *text)
{
    if (!is_json) {
        memcpy(text, m, sizeof *m);
        return sizeof *m;
    }
    const char *format = m->kind == APPEND && !m->entry.term ? HEARTBEAT : formats[m->kind];
    if (is_reply(m->kind))
        return sprintf(text, format, m->from, m->term, m->success, m->index);
    return sprintf(text, format, m->from, m->term, m->index, m->log_term, m->commit, m->entry.term, m->entry.command);
}

static int fields_scan(const char *text, struct message *m)
{
    if (is_reply(m->kind))
        return sscanf(text, formats[m->kind], &m->from, &m->term, &m->success, &m->index);
    return sscanf(text, formats[m->kind], &m->from, &m->term, &m->index, &m->log_term, &m->commit, &m->entry.term,
                  &m->entry.command);
}

static struct message decode(const char *text)
{
    struct message m = {0};
    if (!is_json)
        memcpy(&m, text, sizeof m);
    while (is_json && !fields_scan(text, &m) && m.kind < APPENDED)
        m.kind++;
    return m;
}

static void transmit(long to, struct message m)
{
    const struct sockaddr_in address = address_of(to);
    char text[256];
    m.from = node.id;
    m.term = node.current_term;
    if (to != node.id)
        sendto(network, text, encode(&m, text), 0, (const struct sockaddr *)&address, sizeof address);
}

/* ---- Raft. Each change takes the order that looks worst halfway. ---- */

static long term_at(long index)
{
    return index ? node.log[index - 1].term : 0;
}

static void timer_reset(void)
{
    deadline = now_ms() + ELECTION_MS + random() % ELECTION_MS;
}

static void log_put(long index, struct entry e)
{
    if (index > node.room) {
        struct entry *old = node.log;
        node.log = NULL;
        halfway();
        node.room = 2 * index;
        node.log = realloc(old, node.room * sizeof e);
        memset(node.log + node.count, 1, (node.room - node.count) * sizeof e);
    }
    node.count = index;
    halfway();
    node.log[index - 1].term = e.term;
    halfway();
    node.log[index - 1].command = has_bug && node.role != LEADER && index == wanted ? 0 : e.command;
    if (pwrite(disk, &e, sizeof e, index % 256 * sizeof e) < 0 || fdatasync(disk))
        abort();
}

static void replicate(long to)
{
    const long previous = node.next_index[to] - 1;
    struct message m = {APPEND, .index = previous, term_at(previous), node.commit_index};
    if (previous < node.count)
        m.entry = node.log[node.next_index[to]++ - 1];
    if (!is_unstable || proposed < UNSTABLE_ENTRIES)
        transmit(to, m);
}

static void propose(void)
{
    if (node.commit_index < wanted)
        log_put(node.count + 1, (struct entry){node.current_term, 100 * node.id + ++proposed});
    for (long to = 1; to <= NODES; to++)
        replicate(to);
}

static void stand(void)
{
    node.voted_for = node.id;
    halfway();
    node.role = CANDIDATE;
    halfway();
    node.current_term++;
    timer_reset();
    for (long to = 1; to <= NODES; to++)
        transmit(to, (struct message){VOTE, .index = node.count, term_at(node.count)});
}

static void on_vote(const struct message *m)
{
    const long last_term = term_at(node.count);
    const bool is_current = m->log_term > last_term || (m->log_term == last_term && m->index >= node.count);
    const bool grants = is_current && !node.voted_for;
    if (grants) {
        node.voted_for = m->from;
        timer_reset();
    }
    transmit(m->from, (struct message){VOTED, .success = grants});
}

static void on_voted(const struct message *m)
{
    if (node.role != CANDIDATE || !m->success)
        return;
    node.role = LEADER;
    proposed = 0;
    for (long id = 1; id <= NODES; id++)
        node.next_index[id] = node.count + 1;
    propose();
}

static void on_append(const struct message *m)
{
    const bool matches = m->index <= node.count && term_at(m->index) == m->log_term;
    const long end = m->index + (matches && m->entry.term);
    node.role = FOLLOWER;
    timer_reset();
    if (matches && MIN(m->commit, end) > node.commit_index) {
        node.commit_index = MIN(m->commit, end);
        halfway();
    }
    if (end > m->index && (end > node.count || term_at(end) != m->entry.term))
        log_put(end, m->entry);
    transmit(m->from, (struct message){APPENDED, .index = end, .success = matches});
}

static void on_appended(const struct message *m)
{
    if (node.role != LEADER)
        return;
    if (!m->success) {
        node.next_index[m->from] = m->index;
    } else if (m->index > node.commit_index && term_at(m->index) == node.current_term) {
        node.commit_index = m->index;
        propose();
    }
    if (node.next_index[m->from] <= node.count)
        replicate(m->from);
}

static void on_message(const struct message *m)
{
    static void (*const handlers[])(const struct message *) = {on_vote, on_voted, on_append, on_appended};
    if (m->term > node.current_term) {
        node.current_term = m->term;
        halfway();
        node.voted_for = 0;
        halfway();
        node.role = FOLLOWER;
        timer_reset();
    }
    if (m->term == node.current_term)
        handlers[m->kind](m);
}

/* ---- the process ---- */

static void tick(void)
{
    pthread_mutex_lock(&lock);
    for (long to = 1; node.role == LEADER && to <= NODES; to++)
        replicate(to);
    if (node.role != LEADER && now_ms() > deadline)
        stand();
    if (!finished_at && node.commit_index >= wanted)
        finished_at = now_ms();
    if (finished_at && now_ms() > finished_at + (is_unstable ? 6 : 1) * ELECTION_MS)
        exit(0);
    pthread_mutex_unlock(&lock);
}

static void *ticker(void *unused)
{
    while (!usleep(1000 * TICK_MS))
        tick();
    return unused;
}

/* It does not take the lock, so its calls come in the middle of other threads' changes. */
static void *bystander(void *unused)
{
    const struct sockaddr_in nobody = address_of(0);
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    while (!finished_at) {
        poll(NULL, 0, 2);
        sendto(fd, "alive", 5, 0, (const struct sockaddr *)&nobody, sizeof nobody);
    }
    return unused;
}

void serve(void *handle)
{
    const struct sockaddr_in address = address_of(((struct node *)handle)->id);
    pthread_t thread;
    network = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(network, (const struct sockaddr *)&address, sizeof address))
        abort();
    timer_reset();
    if (has_threads) {
        pthread_create(&thread, NULL, ticker, NULL);
        pthread_create(&thread, NULL, bystander, NULL);
    }
    for (long ticked = 0;;) {
        char text[256] = "";
        if (poll(&(struct pollfd){network, .events = POLLIN}, 1, TICK_MS) > 0 && recv(network, text, 255, 0) > 0) {
            const struct message m = decode(text);
            pthread_mutex_lock(&lock);
            on_message(&m);
            pthread_mutex_unlock(&lock);
        }
        if (!has_threads && now_ms() >= ticked + TICK_MS) {
            ticked = now_ms();
            tick();
        }
    }
}

int main(int argc, char **argv)
{
    for (int i = 3; i < argc; i++) {
        logs |= !strcmp(argv[i], "logs");
        has_threads |= !strcmp(argv[i], "threads");
        is_unstable |= !strcmp(argv[i], "unstable");
        is_json |= !strcmp(argv[i], "json");
        has_bug |= !strcmp(argv[i], "stray");
    }
    halfway();
    node.id = atol(argv[1]);
    wanted = atol(argv[2]);
    disk = open(argv[1], O_WRONLY | O_CREAT, 0600);
    unsigned seed;
    srandom(getentropy(&seed, sizeof seed) ? node.id : seed);
    serve(&node);
}
