/* The lines that nodes logged near a moment, rarest first. A line of any level counts.
 *
 * A quoted line is a possible cause at most: it is near the moment, and nothing links it to the failure. */
#ifndef DRD_LOG_RARE_LINES_H
#define DRD_LOG_RARE_LINES_H

#include "log/complaints.h"

#define RARE_FAINT 43  /* a line that each node logged once, far from the moment */
#define RARE_WORTH 50  /* from this weight on, a line is worth quoting although nobody asked for it */
#define RARE_STRONG 64 /* and from this weight on, also beside a cause that is known */

/* Times are ns, as in struct complaint_place. */
struct rare_query {
    const char *node;             /* NULL: all nodes */
    uint64_t from, until;         /* both inclusive */
    uint64_t moment;              /* nearer lines weigh more; 0: all lines of the period are equally near */
    const uint64_t *other_moment; /* the nearest moment counts */
    size_t other_moments;
    const char *about;      /* the error message of the failure: lines that share rare words with it weigh more */
    const char *containing; /* only lines with this text, in any case */
    const char *attempt;    /* only lines that report the success of the change which this message rejects */
};

struct rare_line {
    const char *node;
    struct complaint_place
        at; /* of the template's line that is nearest to the moment, or else its first in the period */
    enum problem_level level;
    uint64_t shape;      /* equal for lines of one template */
    uint64_t ending;     /* equal for templates that end with the same error */
    uint64_t count;      /* lines of this template in the run, from all nodes */
    size_t nodes, peers; /* so many nodes logged the template, of so many that run this program */
    bool is_routine;     /* a line of start-up or shutdown */
    bool is_at_edge;     /* it is in a start-up or a shutdown, even if it is unusual there */
    bool is_symptom;     /* see struct log_words */
    bool is_about;       /* it is a warning or worse, and shares a rare word with query.about */
    int weight;
    char text[COMPLAINT_TEXT]; /* without time and level; from a program, so escape it before printing */
};

/* Fills `out` with at most one line per template, by falling weight. Returns their number. `all` is
 * incidents.complaints, and may be NULL. Routine and frequent lines come last, below RARE_WORTH. */
size_t rare_lines_find(const struct complaints *all, struct rare_query query, struct rare_line *out, size_t most);

#endif
