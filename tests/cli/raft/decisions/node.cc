// One of three Raft nodes, for a simulated run. Usage: node ID STEP...
// All nodes get the same steps, and take one every 100 ms. A step is a node and a letter: the node stands for
// [e]lection, [p]roposes, [r]emoves a member, sends a [h]eartbeat, or becomes the only [i]solated node. Variables of
// the environment switch the bugs on.
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>

#ifdef INLINED
#include "store.cc"
#else
#include "store.h"
#endif

#define VOTE R"({"type":"request_vote","candidate_id":%ld,"term":%ld,"last_log_index":%ld,"last_log_term":%ld})"
#define VOTED R"({"type":"request_vote_reply","from":%ld,"term":%ld,"vote_granted":%ld})"
#define APPEND                                                                                                         \
    R"({"type":"append_entries","leader_id":%ld,"term":%ld,"prev_log_index":%ld,"prev_log_term":%ld,"leader_commit":%ld,"entries":[)"
#define ENTRY R"({"term":%ld,"command":%ld})"
#define APPENDED R"({"type":"append_entries_reply","from":%ld,"term":%ld,"success":%ld,"match_index":%ld})"

enum { FOLLOWER, CANDIDATE, LEADER };

struct Message {
    long from, term, index, log_term, commit, yes;
    Entry entry;
};

Store store;
long id;
static long isolated, match[4], next[4];
static int fd, file;
static const bool any_log = getenv("any_log"), second_vote = getenv("second_vote"), clears_vote = getenv("clears_vote");
static const bool keeps = getenv("keeps"), unchecked = getenv("unchecked"), cuts = getenv("cuts");
static const bool minority = getenv("minority"), beyond = getenv("beyond"), races = getenv("races");

static sockaddr_in address(long node)
{
    return {AF_INET, htons(7000 + node), {htonl(INADDR_LOOPBACK)}, {}};
}

template <class... Numbers> static void encode(long to, const char *format, Numbers... numbers)
{
    const long saved[] = {store.term, store.vote};
    if (pwrite(file, saved, sizeof saved, 0) < 0)
        abort();
    char text[256];
    const sockaddr_in peer = address(to);
    const int length = snprintf(text, sizeof text, format, id, store.term, static_cast<long>(numbers)...);
    if (to != id && to != isolated && id != isolated)
        sendto(fd, text, length, 0, reinterpret_cast<const sockaddr *>(&peer), sizeof peer);
}

static void *client_run(void *)
{
    if (store.role == LEADER)
        store.append({store.term, 0});
    return nullptr;
}

static void follow(const Message &m)
{
    if (m.term > store.term || clears_vote) {
        const long role = m.term > store.term ? FOLLOWER : store.role;
        store.term = std::max(m.term, store.term);
        pthread_t client;
        if (races && !pthread_create(&client, nullptr, client_run, nullptr))
            pthread_join(client, nullptr);
        store.role = role;
        store.set_vote(store.role == FOLLOWER ? 0 : id);
    }
}

static bool is_current(const Message &m)
{
    const long last_term = store.term_at(store.last());
    if (m.log_term != last_term)
        return m.log_term > last_term;
    return m.index + any_log >= store.last();
}

static void on_vote(const Message &m)
{
    follow(m);
    if (m.term == store.term && (!store.vote || second_vote) && is_current(m))
        store.set_vote(m.from);
    encode(m.from, VOTED, m.term == store.term && store.vote == m.from);
}

static void on_voted(const Message &m)
{
    follow(m);
    if (store.role != CANDIDATE || m.term != store.term || !m.yes)
        return;
    store.role = LEADER;
    std::fill_n(match, 4, 0);
    std::fill_n(next, 4, store.last() + 1);
}

static void replicate(long to)
{
    const long previous = next[to] - 1, commit = store.commit;
    if (previous < store.last())
        encode(to, APPEND ENTRY "]}", previous, store.term_at(previous), commit, store.term_at(previous + 1),
               store.log[previous].command);
    else
        encode(to, APPEND "]}", previous, store.term_at(previous), commit);
}

static void merge(const Message &m)
{
    const long index = m.index + 1;
    if (!keeps && store.term_at(index) != m.entry.term)
        store.cut(index);
    if (m.index == store.last())
        store.append(m.entry);
}

static void on_append(const Message &m)
{
    follow(m);
    if (m.term < store.term || (!unchecked && store.term_at(m.index) != m.log_term))
        return encode(m.from, APPENDED, false, 0);
    const long verified = m.index + (m.entry.term != 0);
    store.role = FOLLOWER;
    if (m.entry.term)
        merge(m);
    else if (cuts)
        store.cut(m.index + 1);
    store.raise_commit(std::min(m.commit, beyond ? store.last() : verified));
    encode(m.from, APPENDED, true, verified);
}

static void advance()
{
    long copies = 1 + minority;
    for (long peer : store.members)
        copies += match[peer] == store.last();
    if (2 * copies > static_cast<long>(store.members.size()) && store.term_at(store.last()) == store.term)
        store.raise_commit(store.last());
}

static void on_appended(const Message &m)
{
    follow(m);
    if (store.role != LEADER || m.term != store.term || (m.yes && m.index <= match[m.from]))
        return;
    match[m.from] = m.index;
    next[m.from] = m.index + 1;
    advance();
    replicate(m.from);
}

static void decode()
{
    char text[256] = "";
    Message m = {};
    if (read(fd, text, sizeof text - 1) <= 0)
        return;
    if (sscanf(text, VOTE, &m.from, &m.term, &m.index, &m.log_term) == 4)
        on_vote(m);
    else if (sscanf(text, VOTED, &m.from, &m.term, &m.yes) == 3)
        on_voted(m);
    else if (sscanf(text, APPEND ENTRY, &m.from, &m.term, &m.index, &m.log_term, &m.commit, &m.entry.term,
                    &m.entry.command) >= 5)
        on_append(m);
    else if (sscanf(text, APPENDED, &m.from, &m.term, &m.yes, &m.index) == 4)
        on_appended(m);
}

static void stand()
{
    store.term++;
    store.role = CANDIDATE;
    store.set_vote(id);
    for (long to : store.members)
        encode(to, VOTE, store.last(), store.term_at(store.last()));
}

static void propose(long command, bool removes)
{
    if (store.role != LEADER)
        return;
    store.append({store.term, command});
    if (removes)
        store.remove_member();
    advance();
    for (long to : store.members)
        replicate(to);
}

static void step_take(char letter, long number)
{
    if (letter == 'e') {
        stand();
    } else if (letter == 'h') {
        for (long to : store.members)
            encode(to, APPEND "]}", 0, 0, store.commit.load());
    } else {
        propose(number, letter == 'r');
    }
}

static void restore()
{
    long saved[2];
    if (read(file, saved, sizeof saved) != sizeof saved)
        return;
    store.term = saved[0];
    store.vote = saved[1];
    if (getenv("forgets"))
        store.vote = 0;
}

static long milliseconds()
{
    timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int argc, char **argv)
{
    id = argv[1][0] - '0';
    const sockaddr_in own = address(id);
    fd = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(fd, reinterpret_cast<const sockaddr *>(&own), sizeof own))
        return 1;
    file = open(argv[1], O_RDWR | O_CREAT | O_SYNC, 0600);
    restore();
    const long start = milliseconds();
    for (int i = 2; i <= argc; i++) {
        for (pollfd p = {fd, POLLIN, 0}; poll(&p, 1, std::max(0L, start + 100L * i - milliseconds())) > 0;)
            decode();
        if (i < argc && argv[i][1] == 'i')
            isolated = argv[i][0] - '0';
        else if (i < argc && argv[i][0] - '0' == id)
            step_take(argv[i][1], i);
    }
}
