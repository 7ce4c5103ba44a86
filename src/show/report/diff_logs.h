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

/* An entry of that table. */
struct diverged_entry {
    int side;
    const struct raft_variant *variant;
    struct step_at step; /* in which a node first held it */
    char step_name[STEP_NAME_SIZE];
};

/* Gives `see` the entries of the first table whose steps are known: A's and then B's, each in their order. */
void diverged_each(const struct comparison *c, void (*see)(void *context, const struct diverged_entry *e),
                   void *context);

/* Each writes one member of an open object. */
void diverged_json(const struct comparison *c, int side, struct json_writer *j);
void logs_part_json(const struct comparison *c, struct json_writer *j);

#endif
