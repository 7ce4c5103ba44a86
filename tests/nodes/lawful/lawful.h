/* A correct Raft that takes the freedoms of freedoms.def, as its seed decides. DRD must never warn about it.
 * It has the messages and files of raftkv. It scrambles them if DRD is to see only marks. */
#ifndef LAWFUL_H
#define LAWFUL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/param.h>

#include "drd/drd.h"
#include "wire.h"

enum freedom {
#define FREEDOM(name) name,
#include "freedoms.def"
#undef FREEDOM
    FREEDOMS
};

enum { SERVERS = 5, LOG_MOST = 2048, BATCH_MOST = 8, CONTENT = 192, MESSAGE_MOST = 2048 };
enum { GROUPS = 2, SECOND_GROUP = 0x8000 /* a flag of messages */ };
enum { MOVED = 2, REPLACED = 3 }; /* the ids of these servers */
enum { HEARTBEAT_MS = 60, ELECTION_MS = 200, LEASE_MS = 150 };
enum transport { TCP, UDP, UNIX, PIPES, MEMORY, TRANSPORTS };
enum { ASK_READ_INDEX = WIRE_TIMEOUT_NOW + 1, TELL_READ_INDEX }; /* raftkv lacks these messages */

#define BIT(id) (1u << (id))
#define EACH_SERVER(id) for (unsigned id = 1; id <= SERVERS; id++)

extern struct setup {
    uint64_t seed;
    enum transport transport;
    uint64_t end; /* ms */
    bool shows_marks, shows_messages, shows_files;
} setup;

struct entry {
    uint64_t term;
    uint32_t type;
    char text[CONTENT];
};

struct members {
    uint64_t index;
    unsigned voters, outgoing, learners; /* sets of BIT(id); `outgoing` is empty unless the configuration is joint */
};

/* The state machine is one register whose value only grows, so the value is also the state's digest. */
struct snapshot {
    struct file_snapshot head;
    char members[CONTENT];
};

struct message {
    struct wire_header head;
    union {
        struct wire_request_vote request;
        struct wire_vote_reply vote;
        struct wire_append_entries append;
        struct wire_append_reply appended;
        struct wire_install_snapshot install;
        struct wire_snapshot_reply installed;
        struct {
            uint64_t request, index;
        } read;
        char bytes[MESSAGE_MOST];
    };
};

/* A client's operation, which is answered when `index` is applied. */
struct operation {
    uint64_t request;     /* 0: none */
    uint64_t index, term; /* `term` is that of its entry, if it has one */
    uint64_t round;       /* A majority must first answer this round; 0: it need not. */
    unsigned server;      /* that the client asked */
    bool is_read;
};
enum { OPERATIONS = 8 };

struct server {
    unsigned id, group;
    bool is_emptied;
    uint64_t term, vote, vote_sequence;
    struct entry log[LOG_MOST];
    uint64_t base, last, stored; /* log[base] has only its term */
    struct snapshot snapshot;
    int directory, vote_file, log_file;

    int role;
    unsigned leader, votes;
    bool is_polling; /* for pre-votes */
    uint64_t commit, applied, value;
    uint64_t deadline, heard, next_tick, led_since; /* ms */
    uint64_t readded; /* when this leader added REPLACED again; older replies are from its former self */
    uint64_t next[SERVERS + 1], match[SERVERS + 1];
    uint64_t answered[SERVERS + 1]; /* A round is the time at which the leader sent the request. */
    struct operation operation[OPERATIONS];
    size_t operations;
};

/* main.c */
void need(bool condition, const char *what);
uint64_t now(void);
unsigned seeded(uint64_t number, unsigned below); /* the same in all processes */
unsigned draw(unsigned below);
bool allows(enum freedom f);
bool takes(enum freedom f, unsigned percent); /* The caller must then do it. */
void mark(const struct server *s, int kind, uint64_t a, uint64_t b, uint64_t c, const char *text);
void scramble(void *bytes, size_t length, bool is_shown);

/* transport.c */
void transport_prepare(void); /* before the servers start */
void transport_open(unsigned id);
unsigned transport_port(unsigned id);
void transport_send(unsigned to, const struct message *m);
void transport_poll(int ms, void (*deliver)(unsigned to, const struct message *m));

/* storage.c. Everything is on stable storage when a function returns. */
void storage_load(struct server *s);
void storage_order_emptying(const struct server *leader); /* REPLACED then starts without files. */
bool storage_is_emptied(const struct server *leader);
void storage_close(struct server *s);
void store_vote(struct server *s);
void store_entries(struct server *s);
void store_truncation(struct server *s, uint64_t last);
void store_snapshot(struct server *s);
void store_compaction(struct server *s);
void store_commit(struct server *s);

/* members.c */
struct members members_at(const struct server *s, uint64_t index);
void members_write(struct members m, char out[CONTENT]);
void members_mark(const struct server *s, uint64_t index);
bool is_majority(const struct server *s, unsigned servers);
unsigned servers_with(const uint64_t values[SERVERS + 1], uint64_t least);
void members_tick(struct server *s);

/* election.c */
void server_start(struct server *s, unsigned id, unsigned group);
void server_send(const struct server *s, unsigned to, int type, struct message *m, size_t body);
void server_follow(struct server *s, unsigned leader);
void server_receive(struct server *s, const struct message *m);
void server_tick(struct server *s);

/* replication.c */
void entries_mark(const struct server *s, uint64_t first);
void snapshot_adopt(struct server *s);
void leader_append(struct server *s, uint32_t type, const char *text);
void leader_broadcast(struct server *s);
void leader_commit(struct server *s);
void replication_receive(struct server *s, const struct message *m);
void state_advance(struct server *s);

/* clients.c */
void clients_tick(struct server *s);
void clients_receive(struct server *s, const struct message *m);
void clients_answer(struct server *s);

#endif
