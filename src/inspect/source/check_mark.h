/* A message such as "got 3, want 4" does not say which check of a test failed. A mark does: it is a hash of the check's
 * source text, so it stays the same when the check moves. */
#ifndef DRD_SOURCE_CHECK_MARK_H
#define DRD_SOURCE_CHECK_MARK_H

#include "failure/failure.h"

/* The mark of a line in a file's text; 0 if the line has no code. */
uint32_t check_mark(const char *path, const char *text, unsigned line);
/* The same as earlier releases made it: some comments counted, and logs did. */
uint32_t check_mark_former(const char *text, unsigned line);

bool check_needs_mark(const struct store_process *process, size_t count, const struct failure_item *item);
bool check_needs_statement(const struct failure_item *item);
/* Sets the mark and the statement of each item that needs them. The run's stored marks come first, and a finished
 * recording gets no others. True if marks were read from this machine's files, and so should be stored. */
bool check_marks_read(struct failure *f, const struct run *run);
/* The store must not be held. It may be open for reading. */
void check_marks_store(const struct failure *f, struct store *s);

#endif
