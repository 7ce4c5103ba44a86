/* A node of dqlite, and a client of such nodes, for tests that record them.
 *   dqlite_kv serve ID DIRECTORY PORT       node 1 is the first of its cluster
 *   dqlite_kv add PORTS ID PORT             makes a node a voter; PORTS: PORT,PORT,...
 *   dqlite_kv role PORTS ID ROLE            0: voter, 1: stand-by, 2: spare
 *   dqlite_kv remove|transfer PORTS ID      removes a node, or makes it the leader
 *   dqlite_kv recover ID DIRECTORY PORT     forces a stopped node to be a cluster by itself
 *   dqlite_kv put PORTS FIRST LAST          writes rows
 *   dqlite_kv count PORTS                   how many there are
 *   dqlite_kv leader PORTS                  the leader's id
 * What a client says: {u64 1}, then requests {u32 words, u8 type, 3 zeros, body}; each is answered in the same form. */
#include <arpa/inet.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <dqlite.h>

enum request { LEADER = 0, OPEN = 3, EXEC_SQL = 8, QUERY_SQL = 9, ADD = 12, ASSIGN = 13, REMOVE = 14, TRANSFER = 17 };
#define FAILURE 0   /* type of an answer */
#define PATIENCE 60 /* seconds */

static int serve(uint64_t id, const char *directory, const char *port)
{
    dqlite_node *node = NULL;
    char address[32];
    sigset_t end;
    int number;
    snprintf(address, sizeof address, "127.0.0.1:%s", port);
    sigemptyset(&end);
    sigaddset(&end, SIGTERM);
    sigprocmask(SIG_BLOCK, &end, NULL);
    mkdir(directory, 0755);
    if (dqlite_node_create(id, address, directory, &node) || dqlite_node_set_bind_address(node, address) ||
        dqlite_node_start(node)) {
        fprintf(stderr, "dqlite_kv: %s\n", node ? dqlite_node_errmsg(node) : "out of memory");
        return 1;
    }
    sigwait(&end, &number);
    dqlite_node_stop(node);
    dqlite_node_destroy(node);
    return 0;
}

static int recover(uint64_t id, const char *directory, const char *port)
{
    dqlite_node *node = NULL;
    char address[32];
    snprintf(address, sizeof address, "127.0.0.1:%s", port);
    dqlite_node_info_ext alone = {.size = sizeof alone, .id = id, .address = (uintptr_t)address};
    if (dqlite_node_create(id, address, directory, &node) || dqlite_node_recover_ext(node, &alone, 1)) {
        fprintf(stderr, "dqlite_kv: cannot recover %s\n", directory);
        return 1;
    }
    return 0;
}

struct body {
    uint64_t word[64];
    size_t words;
};

static void put_number(struct body *b, uint64_t number)
{
    b->word[b->words++] = number;
}

/* With its NUL, filled up to whole words. */
static void put_text(struct body *b, const char *text)
{
    size_t words = strlen(text) / 8 + 1;
    memset(&b->word[b->words], 0, words * 8);
    memcpy(&b->word[b->words], text, strlen(text));
    b->words += words;
}

static int dial(int port)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const struct timeval patience = {.tv_sec = 5};
    const uint64_t protocol = 1;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    if (connect(fd, (const struct sockaddr *)&to, sizeof to) == 0 &&
        write(fd, &protocol, sizeof protocol) == sizeof protocol)
        return fd;
    close(fd);
    return -1;
}

/* The answer takes the place of the request. False: there was none, or it says that something failed. */
static int ask(int fd, enum request type, struct body *b)
{
    const uint32_t head[2] = {(uint32_t)b->words, type};
    uint32_t answer[2];
    if (write(fd, head, sizeof head) != sizeof head || write(fd, b->word, b->words * 8) != (ssize_t)b->words * 8 ||
        recv(fd, answer, sizeof answer, MSG_WAITALL) != sizeof answer || answer[0] > sizeof b->word / 8)
        return 0;
    b->words = answer[0];
    return recv(fd, b->word, b->words * 8, MSG_WAITALL) == (ssize_t)b->words * 8 && (answer[1] & 255) != FAILURE;
}

/* A connection to whoever leads, and its id. -1: nobody said so. */
static int leader(const char *ports, uint64_t *id)
{
    for (const char *port = ports; port; port = strchr(port, ',') ? strchr(port, ',') + 1 : NULL) {
        struct body b = {.words = 1};
        int fd = dial(atoi(port)), found = fd >= 0 && ask(fd, LEADER, &b) && b.word[0];
        if (fd >= 0)
            close(fd);
        const char *colon = found ? strrchr((const char *)&b.word[1], ':') : NULL;
        *id = b.word[0];
        if (colon)
            return dial(atoi(colon + 1));
    }
    return -1;
}

static int sql(int fd, enum request type, const char *statement, struct body *b)
{
    *b = (struct body){.words = 0};
    put_number(b, 0); /* the database that was opened */
    put_text(b, statement);
    return ask(fd, type, b);
}

static int opened(int fd)
{
    struct body b = {.words = 0};
    put_text(&b, "kv");
    put_number(&b, 0);
    put_text(&b, "volatile");
    return ask(fd, OPEN, &b) && sql(fd, EXEC_SQL, "CREATE TABLE IF NOT EXISTS pair(k INTEGER PRIMARY KEY, v TEXT)", &b);
}

static int row(int fd, int number)
{
    char statement[128];
    struct body b;
    snprintf(statement, sizeof statement, "INSERT OR REPLACE INTO pair VALUES(%d, 'value %d')", number, number);
    return opened(fd) && sql(fd, EXEC_SQL, statement, &b);
}

static int count(int fd)
{
    struct body b;
    if (!opened(fd) || !sql(fd, QUERY_SQL, "SELECT count(*) FROM pair", &b) || b.words < 2)
        return 0;
    printf("%" PRIu64 "\n", b.word[b.words - 2]); /* behind it is the mark of the end */
    return 1;
}

/* The leader that makes a node a voter may die before it says so. Then the next one refuses: of a role that there is,
 * "not valid" means that the node has it. */
static int is_voter_already(const struct body *answer)
{
    static const char refusal[] = "server role is not valid";
    return answer->words > sizeof refusal / 8 && !memcmp(&answer->word[1], refusal, sizeof refusal);
}

static int add(int fd, uint64_t id, const char *port)
{
    char address[32];
    struct body b = {.words = 0};
    snprintf(address, sizeof address, "127.0.0.1:%s", port);
    put_number(&b, id);
    put_text(&b, address);
    ask(fd, ADD, &b); /* it may be there from the last try */
    b = (struct body){.words = 0};
    put_number(&b, id);
    put_number(&b, 0); /* a voter */
    return ask(fd, ASSIGN, &b) || is_voter_already(&b);
}

/* A request that consists of numbers. `words` ends with NULL. */
static int manage(int fd, enum request type, char **words)
{
    struct body b = {.words = 0};
    for (; *words && b.words < 2; words++)
        put_number(&b, strtoull(*words, NULL, 10));
    return ask(fd, type, &b);
}

/* One thing that is asked of the leader. */
static int once(char **word, int number)
{
    uint64_t id;
    int fd = leader(word[2], &id), done = 0;
    if (fd < 0)
        return 0;
    if (!strcmp(word[1], "put"))
        done = row(fd, number);
    else if (!strcmp(word[1], "count"))
        done = count(fd);
    else if (!strcmp(word[1], "add"))
        done = add(fd, strtoull(word[3], NULL, 10), word[4]);
    else if (!strcmp(word[1], "role"))
        done = manage(fd, ASSIGN, word + 3);
    else if (!strcmp(word[1], "remove"))
        done = manage(fd, REMOVE, word + 3);
    else if (!strcmp(word[1], "transfer"))
        done = manage(fd, TRANSFER, word + 3);
    else
        done = printf("%" PRIu64 "\n", id) > 0;
    close(fd);
    return done;
}

int main(int argc, char **argv)
{
    const struct timespec pause = {.tv_nsec = 50000000};
    signal(SIGPIPE, SIG_IGN); /* nodes die */
    if (argc == 5 && !strcmp(argv[1], "serve"))
        return serve(strtoull(argv[2], NULL, 10), argv[3], argv[4]);
    if (argc == 5 && !strcmp(argv[1], "recover"))
        return recover(strtoull(argv[2], NULL, 10), argv[3], argv[4]);
    if (argc < 3) {
        fprintf(stderr, "usage: dqlite_kv serve ID DIRECTORY PORT | add PORTS ID PORT | put PORTS FIRST LAST | count "
                        "PORTS | leader PORTS\n");
        return 2;
    }
    int puts = !strcmp(argv[1], "put") && argc == 5, last = puts ? atoi(argv[4]) : 1;
    time_t end = time(NULL) + PATIENCE;
    for (int number = puts ? atoi(argv[3]) : 1; number <= last;) {
        if (once(argv, number)) {
            number++;
        } else if (time(NULL) > end) {
            fprintf(stderr, "dqlite_kv: no leader does it\n");
            return 1;
        } else {
            nanosleep(&pause, NULL);
        }
    }
    return 0;
}
