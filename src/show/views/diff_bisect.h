/* The command that finds the commit between the builds of two twins. */
#ifndef DRD_VIEWS_DIFF_BISECT_H
#define DRD_VIEWS_DIFF_BISECT_H

#include "answer/run_end.h"
#include "diff/setup.h"
#include "views/run_view.h"

struct bisection {
    const char *label; /* "find the commit" */
    char *command;     /* one line, quoted for a shell; NULL: no command can tell these builds apart */
    char *note;        /* what the user must do first, in at most two rows; may be NULL */
};

struct bisection bisection_make(const struct run_view *const run[2], const struct run_end *const end[2],
                                const struct diff_setup *setup);
void bisection_fini(struct bisection *b);

#endif
