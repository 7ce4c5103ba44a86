/* The answers that a report has ready for a click on a value: the nodes' own fields, and the histories of fields. */
#ifndef DRD_PAGE_FIELDS_H
#define DRD_PAGE_FIELDS_H

#include <stdbool.h>
#include <stddef.h>

struct step_view;
struct why;
struct why_answer;

/* All zeros: nothing. */
struct page_fields {
    struct page_value *why; /* NAMED_VALUES for each row of the first answer */
    size_t subject_history; /* the history that this answer has itself, from 1; or 0 */

    char *moment;
    struct node_fields *own;
    bool is_too_long;  /* The budget did not allow reading `own`. */
    const char **path; /* The first `differing` differ between nodes, and the first `rows` are shown. */
    size_t paths, differing, rows;
    struct page_value *cell; /* by row, and then by node */

    struct page_history *history;
    size_t histories;
    bool has_met_limit; /* The budget did not allow reading some history. */
};

/* `w` has just given `answer`. `moment` names the step or event at which the page opens, or is "". Whatever cannot be
 * read is left out. */
void page_fields_read(struct page_fields *out, struct why *w, const struct why_answer *answer,
                      const struct step_view *view, const char *moment);
void page_fields_fini(struct page_fields *f);
/* Reports each change once, with words such as "changes votedFor at raft.go:144". */
void page_fields_each_change(const struct page_fields *f,
                             void (*see)(void *context, const char *step, const char *words), void *context);

#endif
