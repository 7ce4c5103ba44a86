/* What the failing set leaves behind. A source lists all that those tests change, most of which is harmless. A change
 * is named only if the subject passes when that one change is undone, or fails alone when it is made. */
#ifndef DRD_ORDER_STATE_H
#define DRD_ORDER_STATE_H

#include "order/inquiry.h"

struct change {
    enum order_state_kind kind;
    char *name, *before, *after; /* owned; a value is NULL if there is none */
    size_t id;                   /* for its source */
};

struct changes {
    struct change *change; /* the likeliest cause first */
    size_t count;
};

/* Runs the failing set and the subject, and undoes these changes between them. */
typedef enum answer undo_function(void *context, const struct change *undone, size_t count);

void state_find(struct inquiry *q);

struct change *changes_add(struct changes *all, enum order_state_kind kind, const char *name, const char *before,
                           const char *after);
void changes_fini(struct changes *all);
/* These two set the state of the result if they return true. */
bool state_prove_by_undoing(struct inquiry *q, const struct changes *all, undo_function *undo, void *context);
bool state_prove_by_making(struct inquiry *q, const struct change *c, const struct attempt *alone);

bool state_find_in_go(struct inquiry *q);     /* state_go.c */
bool state_find_in_python(struct inquiry *q); /* state_python.c */
bool state_find_in_files(struct inquiry *q);  /* state_files.c */

#endif
