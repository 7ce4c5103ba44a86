/* The first screen of `drd diff`: the outcomes, the logs, how the runs were made, and then the first step of twins that
 * differs, or the stories of other runs. */
#ifndef DRD_VIEWS_DIFF_SCREEN_H
#define DRD_VIEWS_DIFF_SCREEN_H

#include "report/comparison.h"
#include "views/diff_bisect.h"
#include "views/step_view.h"

#define DIFF_SCREEN_COLUMNS 80
#define DIFF_SCREEN_GAP 2 /* between two columns */

struct changed_code;

struct diff_screen {
    const struct comparison *comparison;
    const struct diff_view *view;
    struct step_view steps[2];
    bool color;
    const struct changed_code *changes; /* NULL: the runs are not a failure and a run of a commit without it */
    bool is_verbose;
};

void diff_screen_print(const struct diff_screen *s); /* and the sections after it */
void diff_screen_print_ends(const struct diff_screen *s, FILE *out);
struct bisection diff_screen_bisection(const struct diff_screen *s); /* empty unless a commit may explain the twins */

/* diff_json.c: the next value of `j`. */
void diff_screen_json(const struct diff_screen *s, struct json_writer *j);

/* ---- diff_story.c ---- */

void diff_race_print(const struct diff_screen *s, FILE *out); /* the section TIMERS, if there is a race */

/* Prints the leaders and faults of both runs side by side, in about this many rows. */
void diff_story_print(const struct diff_screen *s, size_t rows, FILE *out);

#endif
