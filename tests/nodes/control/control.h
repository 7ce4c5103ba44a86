/* A replicated key-value service that is correct, unless its seed injects a bug. It is the control for DRD's client.
 * replica.c argues that the service is correct, and store.c that a client can see each injected bug. */
#ifndef CONTROL_H
#define CONTROL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NODES_MOST = 5, ENTRIES_MOST = 60000, BATCH_MOST = 256, WORD = 24, TEXT = 1000 };

enum freedom {
#define FREEDOM(group, name, weight) name,
#include "freedoms.def"
#undef FREEDOM
    FREEDOMS
};

struct entry {
    /* An injection starts the bug. Its key and value are those of an acknowledged write. */
    enum { DATA, INJECTION, ELECTION, LEAVE, JOIN, PROMOTION } kind;
    unsigned term;
    unsigned node, id;           /* of the member that changes */
    char key[WORD], value[WORD]; /* A read has no value. */
};

enum message_kind {
    VOTE_ASKED,
    VOTE_GIVEN,
    LOG_SENT,
    LOG_STORED,
    LOG_REFUSED,
    DISMISSAL,
    REQUEST,
    RESULT,
    MESSAGE_KINDS
};

struct message {
    enum message_kind kind;
    unsigned from, member; /* the sender's node and id */
    unsigned term, commit, round;
    unsigned count, last_term; /* of a prefix of the sender's log */
    unsigned entries;          /* that follow this prefix, and the message */
    uint64_t id;               /* of a client's request */
    struct entry entry;
};

/* ---- freedoms.c ---- */

extern unsigned self, nodes; /* Nodes begin with 1. */

void freedoms_choose(uint64_t seed);
void freedoms_print(const char *program);
bool takes(enum freedom f);
bool some_nodes_forget(void);
unsigned seeded(unsigned question, unsigned below);
unsigned client_port(unsigned node);
unsigned peer_port(unsigned node);
unsigned late_node(void);
unsigned faulty_node(void);

/* ---- main.c ---- */

void need(bool condition, const char *what);
uint64_t now(void); /* the time of day, in milliseconds */
uint64_t draw(void);
uint32_t hash(const void *bytes, size_t size);
bool is_upgraded(void);

/* ---- command.c ---- */

int command_run(const char *verb, const char *name, const char *via);

/* ---- log.c ---- */

enum { FOUNDER }; /* the id of each node's first member */
enum role { VOTER, LEARNER, REMOVED };

extern struct log {
    unsigned count, synced;
    unsigned changed; /* the count after the last election or change of members */
    const struct entry *injection;
    struct member {
        enum role role;
        unsigned id;
    } member[NODES_MOST + 1];
    struct entry entry[ENTRIES_MOST];
} raft_log;

void log_put(unsigned index, const struct entry *e); /* Drops all later entries. */
unsigned log_term(unsigned count);
unsigned member_new_id(void);
bool member_is(unsigned node, unsigned id, enum role role);
unsigned members_voting(void);

/* ---- disk.c ---- */

extern struct saved {
    unsigned id, term, vote, commit;
    unsigned format, first_segment;
    unsigned snapshot; /* its number of entries */
    bool is_ruined;
} saved;
extern unsigned restored; /* the entries that this process loaded from a snapshot */

void disk_load(void);
void disk_save_state(void);
void disk_save_log(void);

/* ---- network.c ---- */

struct connection {
    int fd; /* 0: the slot is free */
    bool is_peer;
    uint64_t active; /* when it last received bytes */
    size_t length;
    char bytes[sizeof(struct message) + BATCH_MOST * sizeof(struct entry) + 1];
    struct entry request;
    uint64_t id;          /* of the request that waits for its result, or 0 */
    bool is_acknowledged; /* The last answer acknowledged the request. */
};

void network_listen(bool is_for_peers);
int network_connect(unsigned port, int wait_ms); /* A failure shows at the first write. */
void network_stop_clients(void);
void network_send(unsigned to, const struct message *m, const struct entry *entries);
void network_serve(uint64_t until);
void connection_close(struct connection *c);
struct connection *connection_next(struct connection *after); /* NULL starts and ends the iteration. */

/* ---- replica.c ---- */

extern unsigned leader; /* 0: unknown */

void replica_start(void);
uint64_t replica_tick(void); /* Returns when it must be called again. */
void replica_receive(const struct message *m, const struct entry *entries);
void replica_submit(uint64_t id, const struct entry *e);

/* ---- store.c ---- */

extern uint64_t ready; /* the time at which DRD's set-up ends; 0: the bug never starts */

bool store_wants_bug(uint64_t requested);
bool store_accepts(const struct entry *e);
void store_apply(void);
void store_read(struct entry *read);
bool store_suffers(enum freedom bug);

/* ---- clients.c ---- */

struct requests {
    const char *put, *get;           /* for DRD */
    const char *put_scan, *get_scan; /* for sscanf */
};

const struct requests *requests_chosen(void);
void client_receive(struct connection *c, bool has_ended);
void clients_finish(const struct message *result);
void clients_expire(void);

/* ---- answers.c ---- */

void answer_interim(const struct connection *c);
void answer_result(const struct connection *c, const struct message *result);
void answer_refusal(const struct connection *c, const char *why);

#endif
