/* Finds the source of a recorded Go test, and asks go_role.h about the lines that it printed.
 *
 * The source is on this machine if it has not changed since the run began. It may also be in the recording, because the
 * go command reads every file of a package. The run stores the answers, so every machine finds the same failure. */
#ifndef DRD_FAILURE_GO_SOURCE_H
#define DRD_FAILURE_GO_SOURCE_H

#include "failure/go_choice.h"
#include "trace/reader.h"

struct go_source;
struct store;

/* With a NULL `run`, files count as they are. */
struct go_source *go_source_create(struct store *run);
void go_source_destroy(struct go_source *g);

/* The answers so far, as text that the caller frees. */
char *go_source_save(const struct go_source *g);
/* Takes those answers, and never reads a file afterwards. */
void go_source_load(struct go_source *g, const char *saved);

/* Every event of every process, one process after the other: end() closes the files of the last. */
void go_source_see(struct go_source *g, const struct trace_event *event);
void go_source_end(struct go_source *g);
bool go_source_is_open(const struct go_source *g); /* is there a source file whose reads matter? */

enum go_role go_source_role(struct go_source *g, const struct go_line *l);
/* What earlier releases made of that line, after go_source_role. It serves only to find their fingerprints. */
enum go_role go_source_former_role(const struct go_source *g, const struct go_line *l);

#endif
