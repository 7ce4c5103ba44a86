/* What the parts of the hashicorp/raft adapter share: hashicorp.c, the connections; hashicorp_entry.c, entries and
 * configurations; hashicorp_files.c and bolt.h, the stores. Sources: commands.go, net_transport.go, log.go,
 * configuration.go of hashicorp/raft 1.1 to 1.7. */
#ifndef DRD_PROTOCOL_ADAPTERS_HASHICORP_H
#define DRD_PROTOCOL_ADAPTERS_HASHICORP_H

#include <jansson.h>

#include "protocol/adapter.h"
#include "protocol/http2.h"
#include "util/map.h"
#include "util/mp.h"

/* --- hashicorp_names.c --- */

/* The first five maps give the name of a server. */
struct hashicorp_names {
    const struct host_table *hosts;
    struct map addresses, servers, seats, directories, requests;
    struct map processes;
    uint64_t clock; /* orders what processes do */
    struct hashicorp_spelling *spelling;
    size_t spellings;
};

struct hashicorp_server {
    uint64_t id; /* digest */
    char address[RAFT_NODE_NAME];
    char name[RAFT_NODE_NAME]; /* its id, until hashicorp_configuration names it for a recording */
    bool votes;
};
#define HASHICORP_SERVERS_MAX 4096

/* The text for RAFT_FACT_CONFIGURATION, malloc'ed; NULL without servers. Reorders the servers. */
char *hashicorp_configuration(struct walk *w, struct hashicorp_server *servers, size_t count);
/* A message gives this address and id (0: none) for its sender, or a connection leads to the address. Returns false if
 * the address belongs to no known server, while some member has not been heard yet. */
bool hashicorp_address_match(struct walk *w, const char *address, uint64_t id, bool is_announced);
/* A fact names the server at this address. */
void hashicorp_address_used(struct walk *w, const char *address);
/* The server `name` has answered at this address. */
void hashicorp_address_answers(struct walk *w, const char *address, const char *name);
/* Replaces an address by the name of its server. */
void hashicorp_name(struct walk *w, char address[RAFT_NODE_NAME]);
/* The process has its store in this directory. `resumes`: it found a term there. */
void hashicorp_directory_used(struct walk *w, uint32_t process, uint64_t directory, bool resumes);
/* Only the first call for a process has an effect. */
void hashicorp_own_address(struct walk *w, uint32_t process, const char *address);
/* Replaces an address that this process uses as its own. A process with one data directory has only one name. */
void hashicorp_name_of(struct walk *w, uint32_t process, char address[RAFT_NODE_NAME], bool is_announced);
/* The process received a RequestVote from the server `name`, which gave this address. */
void hashicorp_vote_asked(struct walk *w, uint32_t process, uint64_t term, const char *address, const char *name);
/* Replaces the address in a vote that the process wrote (`is_new`) or read. */
void hashicorp_vote_name(struct walk *w, uint32_t process, uint64_t term, bool is_new, char address[RAFT_NODE_NAME]);
void hashicorp_names_fini(struct hashicorp_names *names);

/* --- hashicorp_spelling.c --- */

enum { HASHICORP_CONFIGURED = 1, HASHICORP_ANNOUNCED = 2 }; /* where a server was named */

void hashicorp_spelling_add(struct hashicorp_names *names, const char *name, uint64_t id, unsigned source);
/* The name under which `source` knows the server with this address and id (0: unknown). NULL: it is not certain. */
const char *hashicorp_spelling_find(const struct hashicorp_names *names, const char *address, uint64_t id,
                                    unsigned source);
bool hashicorp_is_spelled(const struct hashicorp_names *names, const char *name); /* It was added. */
bool hashicorp_has_unheard_member(const struct hashicorp_names *names);
bool hashicorp_is_local(const char *address); /* a loopback or wildcard address */
bool hashicorp_is_loopback(const char *address);

/* --- entries --- */

enum hashicorp_entry {
    HASHICORP_COMMAND,
    HASHICORP_NOOP,
    HASHICORP_ADD_PEER,
    HASHICORP_REMOVE_PEER,
    HASHICORP_BARRIER,
    HASHICORP_CONFIGURATION,
    HASHICORP_ENTRIES
};

/* What one file of a data directory says about later ones. */
struct hashicorp_stored {
    json_t *snapshot; /* meta.json */
    uint64_t snapshot_directory;
    json_t *segments; /* raft-wal's list */
};

struct hashicorp {
    struct hashicorp_stored stored;
    struct map stores;    /* of the log and the vote, by path */
    struct map snapshots; /* process to the index of its latest snapshot, as a pointer */
    struct map loaded;    /* the same of those that it found at start */
    struct map unsure;    /* process to the store whose latest vote is not told yet */
    struct map logs;      /* process to the first index in its raft-boltdb */
    struct map segments;  /* directory of raft-wal to the last index in it */
    struct hashicorp_names names;
};

/* An entry from what it is made of. entry->members is the caller's to free. */
void hashicorp_entry(struct walk *w, struct raft_entry *entry, uint64_t type, const uint8_t *data, size_t length,
                     const uint8_t *extensions, size_t extensions_length);
/* An entry as it is on the wire and in raft-boltdb. False: it is none. */
bool hashicorp_entry_read(struct walk *w, struct raft_entry *entry, const msgpack_object *map);
/* A Configuration, {Servers: [{Address, ID, Suffrage}]}, in the form of RAFT_FACT_CONFIGURATION; the addresses are told
 * to the walk. malloc'ed; NULL: it is none. */
char *hashicorp_members(struct walk *w, const uint8_t *data, size_t length);

/* --- messages, from msgpack or protocol buffers --- */

enum hashicorp_request {
    HASHICORP_APPEND_ENTRIES,
    HASHICORP_REQUEST_VOTE,
    HASHICORP_INSTALL_SNAPSHOT,
    HASHICORP_TIMEOUT_NOW,
    HASHICORP_REQUEST_PRE_VOTE,
    HASHICORP_REQUESTS
};
struct hashicorp_unanswered; /* requests that wait for their answers, which come in their order; free() lets it go */

/* What all requests have in common, once their fields are in `m`; and all answers, with `success` in it and as `match`
 * the follower's last index. `type` counts where the request was not seen. `id` is the digest of the sender's id; 0:
 * none. */
void hashicorp_request(struct walk *w, struct way *way, const struct flow_at *at, struct hashicorp_unanswered **memory,
                       enum hashicorp_request type, uint64_t id, struct raft_message *m);
/* Call it before the process's message is reported. Adds what the process's files say at that moment. */
void hashicorp_sends(struct hashicorp *state, struct walk *w, const struct flow_at *at, struct raft_message *m);
void hashicorp_answer(struct walk *w, struct way *way, const struct flow_at *at, struct hashicorp_unanswered *memory,
                      enum hashicorp_request type, uint64_t id, struct raft_message *m);

/* hashicorp_grpc.c */
bool hashicorp_call(void *state, struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes,
                    size_t length, const struct flow_at *at, char name[32]);

/* --- hashicorp_files.c --- */
bool hashicorp_file_mine(const struct flow_write *content);
void *hashicorp_file_create(void *state, const char *path);
void hashicorp_file_destroy(void *file);
void hashicorp_file_write(void *state, struct walk *w, void *file, const struct flow_write *write);
void hashicorp_file_read(void *state, struct walk *w, void *file, const struct flow_write *content);
void hashicorp_renamed(void *state, struct walk *w, const char *from, const char *to, const struct flow_at *at);

/* `meta` is a snapshot's meta.json. */
void hashicorp_snapshot_found(struct hashicorp *s, struct walk *w, const json_t *meta, bool read, uint32_t process);

/* For hashicorp_stored.c. */
struct stored_file;
void hashicorp_store_stored_read(void *state, struct walk *w, struct stored_file *file);
void hashicorp_vault_stored_read(void *state, struct walk *w, struct stored_file *file);
void hashicorp_segment_stored_read(void *state, struct walk *w, struct stored_file *file);

uint64_t hashicorp_directory(const char *path); /* key of where the file is */
/* Maps of indexes; 0: none. */
uint64_t hashicorp_index(const struct map *m, uint64_t key);
void hashicorp_index_put(struct map *m, uint64_t key, uint64_t index);
/* The file at hand shows the entry, and the configuration that it is. */
void hashicorp_entry_told(struct walk *w, const struct raft_entry *entry);

/* --- hashicorp_store.c --- */
struct hashicorp_store;
bool hashicorp_store_mine(const struct flow_write *content);
struct hashicorp_store *hashicorp_store_open(struct hashicorp *state, const char *path); /* NULL: too many */
/* The process sends what only follows a vote in `term`: that is on its disk, whether the file shows a change or not. */
void hashicorp_vote_settle(struct hashicorp *state, struct walk *w, const struct flow_at *at, uint64_t term);
/* raft-wal's list of segments in the open store whose path has this key; NULL: it is not known. */
const json_t *hashicorp_store_segments(const struct hashicorp *state, uint64_t path);
void hashicorp_store_close(struct hashicorp *state, struct hashicorp_store *s);
void hashicorp_store_write(struct hashicorp *state, struct walk *w, struct hashicorp_store *s,
                           const struct flow_write *write);
void hashicorp_store_read(struct hashicorp *state, struct walk *w, struct hashicorp_store *s,
                          const struct flow_write *content);

/* --- hashicorp_vault.c --- */
struct hashicorp_vault;
bool hashicorp_vault_path(const char *path);
bool hashicorp_vault_mine(const struct flow_write *content);
struct hashicorp_vault *hashicorp_vault_open(void);
void hashicorp_vault_close(struct hashicorp_vault *v);
void hashicorp_vault_write(struct hashicorp *state, struct walk *w, struct hashicorp_vault *v,
                           const struct flow_write *write);
void hashicorp_vault_read(struct hashicorp *state, struct walk *w, struct hashicorp_vault *v,
                          const struct flow_write *content);

/* --- hashicorp_wal.c --- */
struct hashicorp_segment; /* free() lets it go */
bool hashicorp_segment_path(const char *path);
bool hashicorp_segment_mine(const struct flow_write *content);
struct hashicorp_segment *hashicorp_segment_open(const char *path);
void hashicorp_segment_write(struct hashicorp *state, struct walk *w, struct hashicorp_segment *s,
                             const struct flow_write *write);
void hashicorp_segment_read(struct hashicorp *state, struct walk *w, struct hashicorp_segment *s,
                            const struct flow_write *content);

#endif
