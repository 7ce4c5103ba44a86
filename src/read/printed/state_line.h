/* The syntax of a line in which a node prints its state (docs/own-raft.md):
 *
 *     DRD state id=2 term=3 vote=1 role=follower commit=2 log=1:a 2:b */
#ifndef DRD_PRINTED_STATE_LINE_H
#define DRD_PRINTED_STATE_LINE_H

#include <jansson.h>

#include "protocol/protocol.h"
#include "util/buffer.h"
#include "util/state_marker.h"

#define STATE_PROBLEM_SIZE 160

enum state_key {
    STATE_ID,
    STATE_TERM,
    STATE_VOTE,
    STATE_ROLE,
    STATE_COMMIT,
    STATE_FIRST,
    STATE_SNAPSHOT,
    STATE_MEMBERS,
    STATE_LOG,
    STATE_KEYS
};

extern const char *const state_keys[STATE_KEYS];

/* A write that a hook has reported. */
struct state_place {
    uint64_t sequence; /* the event of the hook's line */
    const char *stack; /* NULL: the hook did not see the write */
};

struct state_entry {
    uint64_t term;
    size_t offset, length; /* of its text in state_line.texts */
};

/* Words after the log that are no entries. state_tails.h decides whether a logger added them. */
struct state_tail {
    bool is_present;
    bool is_apart;                    /* The log is empty or ends with a quote, so the tail is no part of a command. */
    bool has_key;                     /* It begins with KEY=. */
    uint64_t name;                    /* a key of its first word, without the value */
    char problem[STATE_PROBLEM_SIZE]; /* of the line, if no logger added the tail */
};

/* Indexes are as the program counts them, and may be -1. All zeros is ready for the first line. */
struct state_line {
    bool is_named[STATE_KEYS], has[STATE_KEYS]; /* "commit=None" names its key, and has no value. */
    char id[RAFT_NODE_NAME];
    char vote[RAFT_NODE_NAME]; /* Only the ids of the whole run show whether "0" or "None" is a node. */
    int role;                  /* as in raft_fact */
    uint64_t term, snapshot_term;
    int64_t commit, first, snapshot;
    char (*member)[RAFT_NODE_NAME];
    size_t members;
    struct state_entry *entry;
    size_t entries;
    struct buffer texts;
    uint64_t digest;    /* of the state, whatever the logger and the syntax */
    bool ends_with_log; /* It has KEY=VALUE pairs, and the last key is `log`. */
    bool ends_bare;     /* Its last entry has no quotes and no tail, so a logger may have extended the text. */
    bool has_affix;     /* It is refused, because other characters than an entry follow "log=" at once. */
    struct state_tail tail;
    char problem[STATE_PROBLEM_SIZE]; /* "": there is none */
    char *stack;                      /* the key `at`, or NULL */

    /* A line from a hook has the latest write of each field. The pointers are borrowed. */
    bool is_watched;
    bool is_first;       /* of its object. A node that restarts inside its process gets a new object. */
    bool is_late;        /* The process may have sent something between a change of the log and this line. */
    bool lacks_commands; /* The texts of its entries say nothing. */
    struct state_place place[STATE_KEYS];
    struct state_place cut;                /* the latest write that shortened the log, since the previous line */
    const struct state_place *entry_place; /* may be NULL */
};

/* Returns the marker in a line of output, or NULL if the line is about something else. */
const char *state_line_find(const char *text, size_t length);
/* Reads a line that has the marker, without its newline. Returns false if none of the line can be used. A line with an
 * unknown key or role is used without that, and has a problem too. The caller must decide about a tail. */
bool state_line_read(struct state_line *line, const char *text, size_t length);
/* The same for the object of a JSON line, which stays unchanged. */
bool state_line_read_object(struct state_line *line, const json_t *object);
/* Whether the next line of the output goes on with the line that was just read, because a logger has wrapped that. */
bool state_line_is_wrapped(const struct state_line *line, const char *next, size_t length);
void state_line_fini(struct state_line *line);

/* ---- state_json.c ---- */

/* Reads the object at the start of a text that need not end with a NUL. NULL: it is invalid. */
json_t *state_json_load(const char *text, size_t length);
/* The same, and sets the line's problem. */
json_t *state_json_read(struct state_line *line, const char *text);
/* Writes the object as KEY=VALUE pairs, so that both forms have one reader. It sets the line's stack and problem, and
 * takes the object's entries apart. */
bool state_json_flatten(struct state_line *line, json_t *object, struct buffer *pairs);

#endif
