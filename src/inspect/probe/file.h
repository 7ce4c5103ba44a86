/* Probe files: which functions and fields of a Raft implementation show which facts. docs/probe-files.md */
#ifndef DRD_PROBE_FILE_H
#define DRD_PROBE_FILE_H

#include "probe/state_section.h"
#include "protocol/protocol.h"
#include "trace/lowering.h"
#include "values/expr.h"

/* WORD(name, least values, most values, may stand under `node`, may stand under a place) */
#define PROBE_WORDS(WORD)                                                                                              \
    WORD(id, 1, 1, true, false)                                                                                        \
    WORD(name, 1, 1, true, false)                                                                                      \
    WORD(group, 1, 1, true, false)                                                                                     \
    WORD(batches, 0, 0, true, false)                                                                                   \
    WORD(store, 1, 1, true, false)                                                                                     \
    WORD(owns, 1, 4, true, false)                                                                                      \
    WORD(lock, 1, 1, true, false)                                                                                      \
    WORD(term, 1, 1, true, false)                                                                                      \
    WORD(highest_term, 1, 1, true, false)                                                                              \
    WORD(vote, 1, 2, true, true)                                                                                       \
    WORD(grants, 3, 3, false, true)                                                                                    \
    WORD(role, 1, 1, true, false)                                                                                      \
    WORD(candidate, 1, 4, true, false)                                                                                 \
    WORD(leader, 1, 4, true, false)                                                                                    \
    WORD(learner, 1, 4, true, false)                                                                                   \
    WORD(commit, 1, 1, true, false)                                                                                    \
    WORD(snapshot, 1, 2, true, true)                                                                                   \
    WORD(members, 1, 3, true, false)                                                                                   \
    WORD(since, 0, 1, true, false)                                                                                     \
    WORD(log, 2, 2, true, false)                                                                                       \
    WORD(last, 2, 2, true, false)                                                                                      \
    WORD(entry, 2, 4, true, false)                                                                                     \
    WORD(gone, 0, 0, true, true)                                                                                       \
    WORD(stops, 0, 0, true, true)                                                                                      \
    WORD(deleted, 0, 0, false, true)                                                                                   \
    WORD(abandon, 1, 1, false, true)                                                                                   \
    WORD(born, 1, 1, false, true)                                                                                      \
    WORD(copy, 2, 2, false, true)                                                                                      \
    WORD(of, 1, 1, false, true)                                                                                        \
    WORD(with, 1, 1, false, true)                                                                                      \
    WORD(let, 1, 1, true, true)                                                                                        \
    WORD(sample, 0, 0, false, true)                                                                                    \
    WORD(cluster, 0, 0, false, true)                                                                                   \
    WORD(step, 0, 0, false, true)                                                                                      \
    WORD(append, 1, 1, false, true)                                                                                    \
    WORD(hands, 2, 4, false, true)                                                                                     \
    WORD(loads, 2, 4, false, true)                                                                                     \
    WORD(holds, 3, 3, false, true)                                                                                     \
    WORD(truncate, 1, 1, false, true)                                                                                  \
    WORD(refused, 2, 2, false, true)                                                                                   \
    WORD(lacks, 1, 1, false, true)                                                                                     \
    WORD(ends, 1, 1, false, true)                                                                                      \
    WORD(apply, 2, 2, false, true)                                                                                     \
    WORD(delivers, 1, 2, false, true)                                                                                  \
    WORD(restores, 1, 1, false, true)                                                                                  \
    WORD(restored, 1, 1, false, true)                                                                                  \
    WORD(send, 0, 0, false, true)                                                                                      \
    WORD(receive, 0, 0, false, true)                                                                                   \
    WORD(read, 1, 2, false, true)                                                                                      \
    WORD(write, 1, 2, false, true)                                                                                     \
    WORD(done, 2, 2, false, true)                                                                                      \
    WORD(decides, 0, 2, false, true)                                                                                   \
    WORD(watch, 1, 2, false, true)

#define PROBE_WORD_NAMED(name, least, most, in_node, in_place) WORD_##name,
enum probe_word { PROBE_WORDS(PROBE_WORD_NAMED) WORDS };

/* The named values of `send` and `receive`. */
enum probe_part {
    PART_PEER,
    PART_TERM,
    PART_INDEX,
    PART_LOG_TERM,
    PART_COMMIT,
    PART_SUCCESS,
    PART_ASKED,
    PART_IGNORABLE,
    PART_QUEUED,
    PART_COUNT,
    PART_ENTRIES,
    PARTS
};

struct probe_message_kind {
    const char *name;
    enum raft_type type;
    bool is_pre_vote, is_heartbeat;
};

/* A file has one of these for each name in its statements, so their addresses can be compared. */
struct probe_name {
    char *text;
    uint64_t key; /* map_text_key */
    bool is_node;
    const struct statement *definition; /* its first `let` under `node`; may be NULL */
};

struct statement {
    enum probe_word word;
    unsigned line;
    struct expr *value[PARTS];
    size_t values;
    const struct probe_name *name;            /* let */
    const struct probe_message_kind *message; /* send, receive */
    const struct probe_name *key, *element;   /* for KEY, ELEMENT in LIST; `key` may be NULL */
    struct expr *list, *condition;
    const struct statement *next_alike; /* of its block, with the same word; may be NULL */
};

struct probe_block {
    unsigned line;
    bool is_after, is_optional;
    char **form; /* alternative places */
    size_t forms;
    char *caller; /* in CALLER; may be NULL */
    struct statement *statement;
    size_t statements;
    const struct statement *first[WORDS]; /* with each word; may be NULL */
};

/* A line under `faults`. */
enum fault_word {
    FAULT_WORD_strikes,
    FAULT_WORD_runs,
    FAULT_WORD_elects,
    FAULT_WORD_leads,
    FAULT_WORD_lingers,
    FAULT_WORD_sends,
    FAULT_WORD_timeout,
    FAULT_WORDS
};
struct fault_line {
    enum fault_word word;
    char **form; /* functions */
    size_t forms;
    char *id; /* an argument and its fields; may be NULL */
};

/* A line under `lowers`. */
struct setting_line {
    char *field;                     /* an argument and its fields */
    struct lowering_setting setting; /* without its path */
};

struct probe_file {
    char *name, *text;
    uint64_t digest; /* of its text */
    bool is_guessed;
    bool is_shipped;  /* It is parsed once, and probe_file_free leaves it alone. */
    char *versions;   /* for which it was written. NULL: it is for one program, so every line must fit */
    char *note;       /* the lines for NOT SEEN; may be NULL */
    char *legend;     /* how the program's numbers differ from DRD's; may be NULL */
    unsigned dialect; /* PROBED_DIALECT_STATED and the flags of its `dialect` line; 0: it has none */
    struct state_section *state;
    size_t states;
    char **package;
    size_t packages;
    char *node_name, *node_type;                          /* Without a type, the node is a global variable. */
    struct map names;                                     /* struct probe_name by its key */
    const struct probe_name *entry_element, *entry_index; /* `e` and `i` */
    struct probe_block node;
    struct probe_block *place;
    size_t places;
    struct fault_line *fault;
    size_t faults;
    uint64_t least_timeout; /* ns */
    char *lowers;           /* the function that takes the settings; may be NULL */
    struct setting_line *setting;
    size_t settings;
    char **known_break; /* "T16 kept": the class and the shape of a rule that the library itself breaks */
    size_t known_breaks;
};

struct probe_file *probe_file_parse(const char *name, const char *text, struct drd_error *e);
void probe_file_free(struct probe_file *f); /* accepts NULL */

static inline const struct statement *block_find(const struct probe_block *b, enum probe_word word)
{
    return b->first[word];
}

/* file_names.c */
const struct probe_name *probe_name_find(const struct probe_file *f, const char *text); /* NULL: the file lacks it */
const struct probe_name *probe_name_take(struct probe_file *f, const char **text);      /* like expr_name_take */
/* After the last line: binds each name, and links the statements of each word. */
void probe_file_link(struct probe_file *f);
void probe_names_free(struct probe_file *f);

bool block_is_plain_step(const struct probe_block *b); /* It reads no memory, so the replay may skip its stop. */

bool probe_file_has(const struct probe_file *f, enum probe_word word); /* under any place */
bool probe_file_is_for_go(const struct probe_file *f);
bool probe_file_checks_messages(const struct probe_file *f);
/* No place reads the state of its nodes. Outside Go, probe/call_samples.h then does. */
bool probe_file_samples_at_calls(const struct probe_file *f);

/* shipped.c: the files that come with DRD. NULL after the last. */
struct probe_file *probe_file_shipped(size_t i);

#endif
