/* Five nodes that follow one script of Raft messages, for tests/cli/raft/grades.sh: scripted_raft ID SCENE.
 *
 * n2 has an uncommitted entry, and n3 commits another entry at that index. The scene says what follows:
 *
 *   healthy    nothing
 *   vote       n4 votes for n2, although n4 has acknowledged a newer entry
 *   possible   n2 also wins, and claims to have committed that index; it never shows its entry
 *   seen       n2 also sends its entry */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FIRST_PORT 7000
#define START_MICROSECONDS 100000 /* until all nodes have bound their ports */
#define STEP_MICROSECONDS 10000

struct position {
    int index, term;
};

static int me, wire;

static struct sockaddr_in address_of(int node)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons((uint16_t)(FIRST_PORT + node)), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

/* Every node takes every step, but only the sender and the receiver act. */
static void message(int from, int to, const char *type, int term, const char *fields)
{
    char text[512];
    const struct sockaddr_in address = address_of(to);
    snprintf(text, sizeof text, "{\"type\": \"%s\", \"from\": %d, \"term\": %d, %s}", type, from, term, fields);
    if (me == from && sendto(wire, text, strlen(text), 0, (const struct sockaddr *)&address, sizeof address) < 0)
        exit(1);
    if (me == to && recv(wire, text, sizeof text, 0) < 0)
        exit(1);
    usleep(STEP_MICROSECONDS);
}

/* `voters` has a digit for each node. */
static void elect(int candidate, const char *voters, int term, struct position last)
{
    char fields[128];
    snprintf(fields, sizeof fields, "\"last_log_index\": %d, \"last_log_term\": %d", last.index, last.term);
    for (const char *voter = voters; *voter; voter++) {
        message(candidate, *voter - '0', "RequestVote", term, fields);
        message(*voter - '0', candidate, "RequestVoteReply", term, "\"vote_granted\": true");
    }
}

/* `entry` is JSON, or "" for a heartbeat. */
static void append(int leader, const char *followers, int term, struct position previous, int commit, const char *entry)
{
    char request[256], reply[64];
    snprintf(request, sizeof request,
             "\"prev_log_index\": %d, \"prev_log_term\": %d, \"leader_commit\": %d, \"entries\": [%s]", previous.index,
             previous.term, commit, entry);
    snprintf(reply, sizeof reply, "\"success\": true, \"match_index\": %d", previous.index + (*entry != '\0'));
    for (const char *follower = followers; *follower; follower++) {
        message(leader, *follower - '0', "AppendEntries", term, request);
        message(*follower - '0', leader, "AppendEntriesReply", term, reply);
    }
}

static void script_follow(const char *scene)
{
    const char *const a = "{\"term\": 1, \"command\": \"A\"}";
    const char *const b = "{\"term\": 2, \"command\": \"B\"}";
    const struct position empty = {0, 0}, at_a = {1, 1}, at_b = {1, 2};
    elect(1, "2345", 1, empty);
    append(1, "2", 1, empty, 0, a);
    append(1, "2", 1, at_a, 0, "");
    elect(3, "45", 2, empty);
    append(3, "45", 2, empty, 0, b);
    append(3, "45", 2, at_b, 1, "");
    if (!strcmp(scene, "healthy"))
        return;

    elect(2, "4", 3, at_a);
    if (!strcmp(scene, "vote"))
        return;

    elect(2, "1", 3, at_a);
    append(2, "1", 3, empty, 1, strcmp(scene, "seen") ? "" : a);
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    me = atoi(argv[1]);
    wire = socket(AF_INET, SOCK_DGRAM, 0);
    const struct sockaddr_in own = address_of(me);
    if (bind(wire, (const struct sockaddr *)&own, sizeof own))
        return 1;
    usleep(START_MICROSECONDS);
    script_follow(argv[2]);
    return 0;
}
