/* Where probes read each fact: the visit of an instruction, and the bytes of each field. */
#ifndef DRD_PROBE_ORIGINS_H
#define DRD_PROBE_ORIGINS_H

#include "probe/probe.h"

#define ORIGIN_IN_MEMORY UINT32_MAX
#define ORIGIN_WORD 8
#define ORIGIN_ENTRY_BYTES 1024 /* of one hit; a batch of 64 entries has 256 */
#define ORIGINS_SPAN 40000      /* events: the widest graph of `drd why`, and the questions that follow from it */

struct action;
struct nodes;
struct reader;

enum anchor_field {
    /* of the node */
    ANCHOR_TERM, /* or of its message */
    ANCHOR_VOTE,
    ANCHOR_ROLE,
    ANCHOR_COMMIT, /* or of its message */
    ANCHOR_APPLIED,
    ANCHOR_SNAPSHOT,
    ANCHOR_LOG,
    ANCHOR_MEMBERS,
    /* of a message */
    ANCHOR_TYPE,
    ANCHOR_PEER,
    ANCHOR_INDEX,
    ANCHOR_LOG_TERM,
    ANCHOR_SUCCESS,
    /* of an entry */
    ANCHOR_ENTRY_TERM,
    ANCHOR_DATA,
    ANCHOR_POINTER, /* to the data */
    ANCHOR_FIELDS
};

/* One byte of a field. A field of several words has several. */
struct origin_byte {
    enum anchor_field field;
    uint32_t reg; /* as DWARF numbers it, or ORIGIN_IN_MEMORY */
    uint64_t address;
    uint64_t entry; /* the index of the entry that has the field; else 0 */
    uint64_t size;  /* Not 0: this is a word that the probe read, of up to ORIGIN_WORD bytes (why/state_words.h). */
};

struct origin {
    enum raft_fact_kind kind;
    enum raft_type type;
    uint64_t value[ANCHOR_FIELDS];
    uint64_t field_address[ANCHOR_LOG + 1]; /* in the node; 0: not known */

    uint64_t key, self; /* origin_key, and a hash of the node's id */
    uint64_t event;     /* as the fact has it */
    struct tracer_visit visit;
    struct relative_visit since_call; /* while the visit has no number */
    uint64_t node_address, node_size;
    uint64_t node_type;       /* Go's descriptor, or else the offset in DWARF */
    uint64_t life;            /* identifies one incarnation of the node in its process */
    bool is_entry, is_return; /* of a function */
    bool is_sampled;          /* The node may have made the change long before the visit. */
    bool is_lasting;          /* It is of a lasting kind, or the first with this address of its node. */
    size_t first_byte, bytes;
    size_t first_word, words; /* of all fields of a node in C or C++; they are among the bytes too */
};

struct origins {
    struct origin *item;
    struct origin_byte *byte;
    size_t count, bytes;

    /* only during the replay */
    struct origins_wanted {
        uint64_t from, until; /* events */
        uint64_t last_events; /* Not 0: `from` is this far from the end of each process. */
    } wanted;
    struct origin_byte entry_byte[ORIGIN_ENTRY_BYTES]; /* of the entries that this hit has read */
    size_t entry_bytes;
    struct reader *noting; /* reads the words of fields; may be NULL */
};

/* The origins between two events, and the lasting ones before. If the run does not keep them yet, this replays with its
 * probe file, or else a shipped one. Finds nothing if no file fits. */
void origins_read(struct origins *out, const struct probe_request *r, uint32_t process, uint64_t from, uint64_t until);
/* Stores what a replay with `last_events` has found. Call this after the facts of `n` were stored. */
void origins_keep(const struct nodes *n);
void origins_fini(struct origins *o);

/* For the statements of a probe file, also in the resident engine. */
void origins_entry_add(struct origins *o, struct action *a, const struct raft_entry *e);
void origins_fact_add(struct origins *out, struct action *a, const struct raft_fact *fact);
/* After the replay: drops the origins of dropped facts, and makes each `life` the address of its struct life. */
void origins_prune(const struct nodes *n);

/* The field that a fact of this kind changes; ANCHOR_FIELDS if there is none. */
enum anchor_field origin_field(enum raft_fact_kind kind);
/* These rare facts are also read before `from`, for the addresses of a quiet node and of its fields. */
bool origin_is_lasting(enum raft_fact_kind kind);
const char *origin_peer(const struct raft_fact *f);
/* Fills in the values of the fact's fields. Returns a key that is equal for equal facts, whoever read them. */
uint64_t origin_key(const struct raft_fact *f, uint64_t value[ANCHOR_FIELDS]);

#endif
