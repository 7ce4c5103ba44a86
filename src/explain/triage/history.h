/* A failure's history: the commits that show it, and whether it has become more frequent. The runs are the only
 * record. They do not know the graph of commits, so commits are in the order of their first runs. */
#ifndef DRD_TRIAGE_HISTORY_H
#define DRD_TRIAGE_HISTORY_H

#include "triage/triage.h"

/* Sets `commits` of each group. */
void history_commits_find(struct triage *t);
/* Compares a group's latest runs with the rate that its line accepts, and sets `rate`. */
void history_rate_check(const struct triage *t, struct triage_group *g, const struct known_note *line);

/* These are to be freed, and "" if there is nothing to say. */
char *history_commits_text(const struct triage_group *g);    /* "first 1a2b3c4, last 9f8e7d6" */
char *history_changes_command(const struct triage_group *g); /* "drd diff COMMIT RUN" */
char *history_rate_text(const struct triage *t, const struct triage_group *g);

#endif
