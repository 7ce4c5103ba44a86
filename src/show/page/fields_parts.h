/* Between fields.c and its markup. The other files of the page need none of these headers. */
#ifndef DRD_PAGE_FIELDS_PARTS_H
#define DRD_PAGE_FIELDS_PARTS_H

#include "page/fields.h"
#include "views/node_fields.h"

/* A value, and the question of `drd why` about it. All zeros is the first question. */
struct page_value {
    size_t row;                /* of the first answer, from 1; or 0 */
    char step[STEP_NAME_SIZE]; /* without a row; may be "" */
    char name[WHY_TEXT];       /* may be "" */
    size_t history;            /* from 1; 0: the page lacks it */
    bool is_left_out;          /* The page was meant to have that history, and lacks it. */
};

struct page_history {
    struct why_answer answer; /* Only its history and its notes are used. */
    char end[STEP_NAME_SIZE]; /* may be "" */
};

/* html_fields.c */
struct report;
void report_value(const struct report *r, size_t run, const struct page_value *v, const char *text, FILE *out);
void report_why_omissions(const struct report *r, size_t run, FILE *out);
void report_hint(const char *text, FILE *out);

#endif
