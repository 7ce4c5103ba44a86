/* Finds names, such as keys and the ids of leases, sessions and members, in log entries.
 *
 * A fact has only a digest and the start of its entry. So the adapters show each whole entry to the names that the
 * thread watches. A set of names is a bit mask. */
#ifndef DRD_PROTOCOL_ENTRY_NAMES_H
#define DRD_PROTOCOL_ENTRY_NAMES_H

#include "protocol/protocol.h"

#define ENTRY_NAMES 64
#define ENTRY_NAME_SIZE 96
#define ENTRY_NAMES_RECENT 4096
#define ENTRY_NAMES_PROPOSALS 16

struct entry_name {
    char text[ENTRY_NAME_SIZE];
    uint64_t number; /* if it is a long decimal or hexadecimal number; else 0 */
};

/* All zeros is the empty set. */
struct entry_names {
    struct entry_name name[ENTRY_NAMES];
    size_t count;
    /* If set, it decides which of `count` bits an entry has, and `name` is not used. */
    uint64_t (*search)(const char *value, const uint8_t *content, size_t length);
    const char *value;
    struct {
        uint64_t digest, names;
    } recent[ENTRY_NAMES_RECENT];
    /* The digests of entries with a name that the message at hand proposes to a leader. The reader resets the count. */
    uint64_t proposal[ENTRY_NAMES_PROPOSALS];
    size_t proposals;
};

/* Returns the bit of the name, also if it was there. 0: the set is full, or the word is too short or too long. */
uint64_t entry_names_add(struct entry_names *all, const char *word, size_t length);
bool entry_name_is_id(const char *word, size_t length); /* a UUID or a long number */

/* Calls `each` for the words of these bytes. The member names of JSON are left out. */
typedef void (*entry_word_fn)(void *context, const char *word, size_t length);
void entry_words_each(const char *bytes, size_t length, entry_word_fn each, void *context);

/* Later walks of this thread search their entries for these names. NULL ends that. */
void entry_names_watch(struct entry_names *all);
/* Call it in the callback of the entry's fact. A mark or a probed fact has no content, so its text is searched. */
uint64_t entry_names_of(const struct entry_names *all, const struct raft_entry *entry);

/* For adapters. */
void entry_names_see(uint64_t digest, const void *content, size_t length);
void entry_names_see_proposal(char type, const void *content, size_t length);

#endif
