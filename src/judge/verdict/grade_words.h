/* The words for a finding that is only possible (raft/grade.h). */
#ifndef DRD_VERDICT_GRADE_WORDS_H
#define DRD_VERDICT_GRADE_WORDS_H

#include "verdict/verdict.h"

#define GRADE_WORDS 280

/* "possible: ", or "" for a finding that was seen. */
const char *grade_prefix(enum raft_grade grade);

/* These take the doubts of a finding that was not seen. Both texts are clauses. */
const char *grade_doubt(unsigned doubts, char out[GRADE_WORDS]);                         /* "DRD inferred logs" */
const char *grade_step(const struct verdict *v, unsigned doubts, char out[GRADE_WORDS]); /* "record every node" */
/* Both, with the name of the property. */
void grade_violation_text(const struct verdict *v, const struct raft_finding *f, char *out, size_t size);

#endif
