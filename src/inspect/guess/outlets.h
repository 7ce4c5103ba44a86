/* The ways by which entries may leave a node, as far as types show them. Private to this folder. */
#ifndef DRD_GUESS_OUTLETS_H
#define DRD_GUESS_OUTLETS_H

#include "guess/calls.h"

#define OUTLETS_MOST 16
#define OUTLET_PARTS 4

/* Expressions, each to be freed. */
struct parts {
    char *text[OUTLET_PARTS];
    size_t count;
};

/* A channel's type or a function, whose value has a number and something like the content of an entry. */
struct outlet {
    char *place;
    char *list;  /* The parts are those of its element `e`; may be NULL. */
    char *guard; /* The hit means this outlet only if this holds; may be NULL. */
    bool is_channel;
    struct parts fields; /* of the node: those that hold such a channel, or the callee */
    struct parts numbers, contents;
    struct parts flags, blobs; /* may tell an entry from a snapshot: truth values, and lists of bytes */
};

struct outlets {
    struct outlet one[OUTLETS_MOST];
    size_t count;
};

/* NULL if the guess cannot compare the content of entries. */
struct outlets *outlets_find(const struct calls *c);
void outlets_free(struct outlets *all); /* accepts NULL */

#endif
