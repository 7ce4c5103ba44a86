/* Finds names, such as the values that a client wrote, in log entries.
 *
 * A fact has only a digest and the start of its entry. So the adapters show each whole entry to the names that the
 * thread watches. A set of names is a bit mask. */
#ifndef DRD_PROTOCOL_ENTRY_NAMES_H
#define DRD_PROTOCOL_ENTRY_NAMES_H

#include "protocol/protocol.h"

#define ENTRY_NAMES 64
#define ENTRY_NAMES_RECENT 4096

struct entry_names {
    size_t count;
    /* It decides which of `count` bits an entry has. */
    uint64_t (*search)(const char *value, const uint8_t *content, size_t length);
    const char *value;
    struct {
        uint64_t digest, names;
    } recent[ENTRY_NAMES_RECENT];
};

/* Calls `each` for the words of these bytes. The member names of JSON are left out. */
typedef void (*entry_word_fn)(void *context, const char *word, size_t length);
void entry_words_each(const char *bytes, size_t length, entry_word_fn each, void *context);

/* Later walks of this thread search their entries for these names. NULL ends that. */
void entry_names_watch(struct entry_names *all);
/* Call it in the callback of the entry's fact. A mark or a probed fact has no content, so its text is searched. */
uint64_t entry_names_of(const struct entry_names *all, const struct raft_entry *entry);

/* For adapters. */
void entry_names_see(uint64_t digest, const void *content, size_t length);

#endif
