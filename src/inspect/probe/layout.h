/* The fields of a struct that may hold the state of a Raft node, and what their names suggest. */
#ifndef DRD_PROBE_LAYOUT_H
#define DRD_PROBE_LAYOUT_H

#include <regex.h>

#include "values/expr.h"

#define LAYOUT_NODE "n" /* the variable with which all paths begin */
#define LAYOUT_PATH 160
#define LAYOUT_NAME 64
#define LAYOUT_FIELDS 128
#define LAYOUT_INDEXES 3

enum meaning {
    MEANS_TERM,
    MEANS_VOTE,
    MEANS_VOTE_TERM,
    MEANS_COMMIT,
    MEANS_ID,
    MEANS_GROUP,
    MEANS_ROLE,
    MEANS_STOPPED,
    MEANS_RUNNING,
    MEANS_BASE, /* counts the entries that a snapshot has replaced */
    MEANS_BASE_TERM,
    MEANS_LAST, /* the index of the last entry */
    MEANS_LAST_TERM,
    MEANS_LOCK,
    MEANS_LOG,
    MEANS_LOG_MAP,
    MEANS_STORAGE,
    MEANINGS
};

enum field_kind {
    FIELD_NUMBER,
    FIELD_BOOL,
    FIELD_TEXT,
    FIELD_OPTIONAL, /* a pointer to a number or text, or Rust's Option */
    FIELD_RECORD,   /* a small struct or array, such as a UUID */
    FIELD_LOCK,
    FIELD_ENTRIES,   /* a list of structs that have a term */
    FIELD_ENTRY_MAP, /* a map from numbers to such structs */
    FIELD_OBJECT,    /* a pointer to a struct */
};

struct layout_field {
    char path[LAYOUT_PATH];
    struct type *type;
    struct type *entry; /* of FIELD_ENTRIES and FIELD_ENTRY_MAP */
    enum field_kind kind;
    bool is_indirect; /* It is a pointer, or its path has one. */
    bool is_remote;   /* The path has an interface, or a pointer whose name does not suggest a part of the node. */
    unsigned cost[MEANINGS]; /* 0: the name does not suggest it. Otherwise less is better. */
};

struct layout {
    struct type *type;
    struct layout_field field[LAYOUT_FIELDS];
    size_t fields;
    bool has_channel;
    bool has_only_tail; /* The log is the entries that are not stored yet, and the base is the index of the first. */
    char own_term[LAYOUT_NAME]; /* `term` of the names */
    bool is_unnamed;            /* Too few names suggest a node. It has a term, and a list of entries with that term. */
    const char *entry_term, *entry_content;               /* fields of an entry of the log; may be NULL */
    const char *entry_index[LAYOUT_INDEXES];              /* those that may hold its index; the unused ones are NULL */
    char entry_path[LAYOUT_INDEXES + 2][2 * LAYOUT_NAME]; /* These names point here. */
};

/* The compiled patterns. */
struct layout_names {
    regex_t usual[MEANINGS], rare[MEANINGS], inner, foreign, outside;
    struct map known; /* what each name has matched */

    /* A replay will show which fields can be read, so the layout may have remote ones. */
    bool reaches_far;
    struct type **held; /* the structs that a Go interface may hold; borrowed */
    size_t helds;
    struct map holders; /* by interface */
    const char *term; /* the name of a number that the struct and the elements of one of its lists have; may be NULL */
};
void layout_names_init(struct layout_names *names);
void layout_names_fini(struct layout_names *names);

bool layout_name_is_usual(struct layout_names *names, const char *name, enum meaning m);
bool layout_name_suggests(struct layout_names *names, const char *name, enum meaning m);

enum entry_meaning { ENTRY_OTHER, ENTRY_TERM, ENTRY_INDEX, ENTRY_COMMAND };
enum entry_meaning layout_entry_meaning(const char *name); /* of a member of an entry */

/* Messages and errors of all kinds implement it, so it says nothing about a node. */
bool layout_interface_is_general(const struct type *interface);
/* Such a name for `term`; NULL if there is none. */
const char *layout_shared_name(struct type *t);
/* Whether the struct's name or fields show that it is a message or a report. */
bool layout_is_message(const struct layout *l);
/* Returns how much the struct looks like a Raft node; 0: not at all. */
unsigned layout_read(struct layout *l, struct layout_names *names, struct type *t);
/* The same again, after fields were removed or their costs have changed. */
unsigned layout_settle(struct layout *l);
/* The best field for a meaning, or the next best after `previous`. NULL if there is none. */
const struct layout_field *layout_next(const struct layout *l, enum meaning m, const struct layout_field *previous);
const struct layout_field *layout_find(const struct layout *l, enum meaning m);

#endif
