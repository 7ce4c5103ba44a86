/* What a comparison says about the logs: where each run's committed entries differ, and where twins' logs part. */
#ifndef DRD_REPORT_DIFF_LOGS_H
#define DRD_REPORT_DIFF_LOGS_H

#include "report/comparison.h"
#include "steps/logs_table.h"

bool diverged_in_any_run(const struct comparison *c);
/* These texts are like those of comparison_words.c: to be freed, and NULL if there is nothing to say. */
char *diverged_text(const struct comparison *c);
char *logs_part_text(const struct comparison *c);
/* Draws both runs' entries at each index at which a run diverged. */
void diverged_draw(const struct comparison *c, struct logs_pen *pen);

/* Each writes one member of an open object. */
void diverged_json(const struct comparison *c, int side, struct json_writer *j);
void logs_part_json(const struct comparison *c, struct json_writer *j);

#endif
