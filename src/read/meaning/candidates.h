/* The fields that may hold the state of a Raft node. A language's code lists them, with the costs of their names. */
#ifndef DRD_MEANING_CANDIDATES_H
#define DRD_MEANING_CANDIDATES_H

#include "meaning/names.h"

#define LAYOUT_PATH 160
#define LAYOUT_FIELDS 128
#define LAYOUT_INDEXES 3
#define MISSING INT64_MIN /* the value of a nil pointer, an empty string, or an element of an empty log */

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
    FIELD_IDS,       /* a collection of nodes */
};

struct layout_field {
    char path[LAYOUT_PATH];
    struct type *type;  /* NULL if a hook has read the field */
    struct type *entry; /* of FIELD_ENTRIES and FIELD_ENTRY_MAP */
    enum field_kind kind;
    bool is_signed_vote; /* by its name and type. Any negative value then means no vote. */
    bool is_indirect;    /* It is a pointer, or its path has one. */
    bool is_remote;      /* The path has an interface, or a pointer whose name does not suggest a part of the node. */
    bool has_role_names; /* Its language names the roles, as an enum does. */
    int64_t leader, candidate; /* the values with these names; the second may be MISSING */
    unsigned cost[MEANINGS];   /* 0: the name does not suggest it. Otherwise less is better. */
};

struct layout {
    struct type *type;
    struct layout_field field[LAYOUT_FIELDS];
    size_t fields;
    bool has_channel;
    bool has_only_tail; /* The log is the entries that are not stored yet, and the base is the index of the first. */
    char own_term[SIMPLE_NAME]; /* `term` of the names */
    bool is_unnamed;            /* Too few names suggest a node. It has a term, and a list of entries with that term. */
    const char *entry_term, *entry_content;               /* fields of an entry of the log; may be NULL */
    const char *entry_index[LAYOUT_INDEXES];              /* those that may hold its index; the unused ones are NULL */
    char entry_path[LAYOUT_INDEXES + 2][2 * SIMPLE_NAME]; /* These names point here. */
};

/* The best field for a meaning, or the next best after `previous`. NULL if there is none. */
const struct layout_field *layout_next(const struct layout *l, enum meaning m, const struct layout_field *previous);
const struct layout_field *layout_find(const struct layout *l, enum meaning m);

#endif
