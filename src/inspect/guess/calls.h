/* What the files that read the functions of a guessed node share. Private to this folder. */
#ifndef DRD_GUESS_CALLS_H
#define DRD_GUESS_CALLS_H

#include "guess/draft.h"
#include "guess/signature.h"

struct calls {
    struct guess *guess;
    struct program *program;
    struct type *node;
    bool (*is_id)(struct type *t);
    FILE *node_lines, *places;
    const char *ends; /* the node's list of connections, with an element for each id; NULL if there is none */
};

/* Begins the place after a call. The state comes before the messages that it leads to. */
void calls_return_write(const struct calls *c, const char *place);
bool calls_have_place(const struct calls *c, const char *place);

/* members.c: the lines `members`. */
void members_write(const struct calls *c);

/* steps.c: a method that takes all kinds of message. Returns false if the node has none. */
bool steps_write(const struct calls *c);

/* messages.c: the handlers of requests, and the calls that send them. */
void messages_write(struct calls *c);

#endif
