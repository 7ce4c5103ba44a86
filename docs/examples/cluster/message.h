/* The messages of the cluster. Each is a MessagePack map with the fields that its type needs. */
#pragma once

#include "raft.h"

#include <msgpack.h>

enum message_type { REQUEST_VOTE, REQUEST_VOTE_REPLY, APPEND_ENTRIES, APPEND_ENTRIES_REPLY, ADD, ADD_REPLY };

struct message {
    enum message_type type;
    int from, term;                    /* all messages between nodes */
    int last_log_index, last_log_term; /* REQUEST_VOTE */
    int prev_log_index, prev_log_term; /* APPEND_ENTRIES */
    int leader_commit;                 /* APPEND_ENTRIES */
    bool success;                      /* replies between nodes */
    int match_index;                   /* APPEND_ENTRIES_REPLY */
    char command[MAX_COMMAND];         /* ADD */
    struct entry entries[MAX_LOG];     /* APPEND_ENTRIES; in ADD_REPLY, the committed log */
    int entry_count;
};

void message_pack(msgpack_sbuffer *bytes, const struct message *m); /* The caller destroys `bytes`. */
bool message_unpack(const msgpack_object *map, struct message *m);

/* storage.c writes the same kind of map. A missing key reads as 0, or as no entries. */
void pack_int(msgpack_packer *out, const char *key, int value);
void pack_entries(msgpack_packer *out, const struct entry *entries, int count);
int unpack_int(const msgpack_object *map, const char *key);
int unpack_entries(const msgpack_object *map, struct entry *entries);
