/* The words for violations that show in the data: results of clients that contradict each other, and databases that
 * differ. */
#ifndef DRD_VERDICT_DATA_WORDS_H
#define DRD_VERDICT_DATA_WORDS_H

#include "verdict/verdict.h"

void data_headline_conflict(const struct verdict *v, const struct raft_finding *f, FILE *out);
void data_headline_databases(const struct verdict *v, const struct raft_finding *f, FILE *out);
/* The entry that should have made the differing key equal. NULL: it is not known. */
const char *data_entry_words(const struct verdict *v, char out[KEY_ENTRY_WORDS]);

/* What the node of one side of such a finding did, without its name. */
struct sentence data_side_says(const struct raft_finding *f, size_t side);

/* Adds "operations" or "key" to the JSON object of a finding, if it has them. */
void data_json(struct json_writer *j, const struct verdict *v, const struct raft_finding *f);

#endif
