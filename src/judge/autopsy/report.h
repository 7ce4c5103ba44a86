/* The result of an autopsy, as its run stores it: for `drd autopsy`, `drd explain`, triage and the HTML page. */
#ifndef DRD_AUTOPSY_REPORT_H
#define DRD_AUTOPSY_REPORT_H

#include "autopsy/finding.h"
#include "store/store.h"
#include "util/json.h"

/* All rows of a table. */
struct autopsy_table {
    const char *const *column;
    size_t columns, rows;
    char **cell; /* row by row; NULL: unknown */
};

struct autopsy_report {
    struct autopsy_table disks, members, findings;
    size_t problems;
    char headline[256];
    const char *kind, *text, *node; /* of the first problem; "" if there is none */
    const char *system;
};

/* What no autopsy can show. */
extern const char autopsy_limits[];

/* Returns NULL if the run is damaged. */
struct autopsy_report *autopsy_report_read(struct store *run, struct drd_error *e);
void autopsy_report_free(struct autopsy_report *r); /* accepts NULL */

/* A value of a row, by the name of its column in JSON. "" if the value is unknown. */
const char *autopsy_cell(const struct autopsy_table *t, size_t row, const char *column);
bool autopsy_is_set(const struct autopsy_table *t, size_t row, const char *column);
enum finding_kind autopsy_kind_of(const char *id); /* FINDING_KIND_COUNT: a later release has added it */
/* A cell as it is shown: the start of a UUID, and "-" for "". To be freed. */
char *autopsy_short_id(const char *text);
/* The members in the configuration of one node: "n1, n2, 7d1c at 10.0.0.3:2380". To be freed. */
char *autopsy_members(const struct autopsy_report *r, size_t disk);

/* The members "nodes", "members" and "findings" of an open object. */
void autopsy_report_json(const struct autopsy_report *r, struct json_writer *j);

#endif
