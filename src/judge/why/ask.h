/* Finds what a user's words name in a graph, and answers with a trail or a listing. */
#ifndef DRD_WHY_ASK_H
#define DRD_WHY_ASK_H

#include "why/why.h"

/* `name` is NULL, or one of the values that the row shows. */
bool ask_row(struct why *w, const struct why_row *row, const char *name, enum why_view view, struct why_answer *a,
             struct drd_error *e);
bool ask_step(struct why *w, const struct why_subject *subject, struct why_answer *a, struct drd_error *e);
/* The last execution of FILE:LINE gets a trail, and a field also its history. The last call of a function is listed. */
bool ask_word(struct why *w, const struct why_subject *subject, const char *word, struct why_answer *a,
              struct drd_error *e);

/* What ask_row makes of the name of a row's value. */
struct row_value {
    bool is_found;  /* The name leads to that value. */
    uint32_t field; /* the access for history_of_access; 0: DRD knows no field that holds the value */
};

/* Starts no replay. False: the graph lacks the row. */
bool ask_row_values(struct why_graph *g, const struct why_row *row, struct row_value out[NAMED_VALUES]);

/* The last operation that a question is about. */
uint32_t subject_end(struct why_graph *g, const struct why_subject *subject);

#endif
