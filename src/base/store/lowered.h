/* What the plan step `settings low` did in a run (trace/lowering.h). */
#ifndef DRD_STORE_LOWERED_H
#define DRD_STORE_LOWERED_H

#include "store/store.h"
#include "trace/lowering.h"
#include "util/json.h"

#define LOWERED_FACT "lowered" /* A run lacks it if no setting was lowered or found raised. */
#define LOWERED_TEXT 400

struct lowered {
    enum lowering_result result; /* of all these settings */
    struct lowering_setting setting[LOWERING_SETTINGS];
    size_t settings;
};

char *lowered_fact(const struct lowering *program, size_t programs); /* to be freed; NULL: there is none */
void lowered_read(struct lowered *out, struct store *s);
/* "DRD lowered A from 8192 to 4, and B from 120 s to 1 s", "DRD lowered no setting, because the program raised A to
 * 9000", or "". */
const char *lowered_text(const struct lowered *l, char out[LOWERED_TEXT]);
void lowered_json(const struct lowered *l, struct json_writer *j); /* the key "lowered", if any setting was */

#endif
