/* The events that the words of a page name. Each gets a row in the diagram, however long the run is. */
#ifndef DRD_PAGE_PINS_H
#define DRD_PAGE_PINS_H

#include "history/operations.h"
#include "screen/diagnostic.h"
#include "steps/step_words.h"
#include "verdict/verdict.h"

struct why_answer;

enum pin_role {
    PIN_DETAIL, /* such as a change of a field; the rows around it may be left out */
    PIN_NAMED,
    PIN_MISSED, /* an acknowledged write that a read did not see */
    PIN_FAILURE,
    PIN_STOP,       /* of the page's replay command */
    PIN_IMPOSSIBLE, /* an operation that no order explains */
    PIN_VIOLATION,
    PIN_CAUSE,
    PIN_COMPARED, /* an entry at the index at which one of two runs diverged */
    PIN_PARTING,  /* the first step in which twins differ */
    PIN_ROLES
};

struct pin {
    enum pin_role role;
    struct step_at at;          /* Its order may be 0. The scene gives it the time of its row. */
    char name[STEP_NAME_SIZE];  /* as the page prints it */
    char *text;                 /* for a row of its own, if `drd log` has none for the event */
    const struct operation *op; /* may be NULL */
    unsigned number;            /* in the chain, or among the key events; 0: none */

    /* The scene fills these in. */
    uint64_t step; /* the order of its step; 0: none */
    bool has_several_steps;
    uint64_t serial; /* of its row; 0: none */
};

struct pins {
    const struct verdict *verdict;
    struct store *store;
    struct pin *item;
    size_t count;
};

/* Pins the chain, the failure, the key events, and what the first screen and `why` name. */
void pins_init(struct pins *all, const struct verdict *v, struct store *store, const struct diagnostic *screen,
               const struct why_answer *why);
void pins_fini(struct pins *all);
/* A result lasts until the next pin is added. NULL: the run has no such event. */
struct pin *pins_add(struct pins *all, enum pin_role role, const struct step_at *at, const char *text);
struct pin *pins_add_named(struct pins *all, enum pin_role role, const char *name, const char *text);
/* The violation that is the subject; in a test with several clusters it may not be `v`. NULL: there is none. */
const struct verdict *pins_violation(const struct verdict *v);
/* The word with which the page marks a role. It has the finding's grade. NULL: the role has no mark. */
const char *pin_tag(const struct verdict *v, enum pin_role role);
/* The page opens at the last pin with the highest role. NULL: there is none. */
const struct pin *pins_subject(const struct pins *all);

#endif
