/* Which lines of Go tests log, and which say why a test failed.
 *
 * t.Log() and t.Error() print alike: "    kv_test.go:26: n1 has 3 entries". The source tells them apart, and it is in
 * the recording: the go command reads every file of a package to know whether it has to be built again. Of a test
 * program that was built before, the file beside it is read when the recording ends, and the answers are stored in the
 * run. Runs that lack them read that file each time, if it has not changed since. */
#ifndef DRD_FAILURE_GO_SOURCE_H
#define DRD_FAILURE_GO_SOURCE_H

#include <stddef.h>

#include "trace/reader.h"

struct go_source;

enum go_call {
    GO_CALL_UNKNOWN, /* the source was not read, or the line calls neither, or both */
    GO_CALL_LOG,     /* t.Log(), t.Logf() */
    GO_CALL_FAIL,    /* t.Error(), t.Errorf(), t.Fatal(), t.Fatalf() */
};

struct go_source *go_source_create(void); /* NULL: out of memory */
void go_source_destroy(struct go_source *g);

/* When the recording began, in ms since 1970. A file that has changed since then is not the source of the run. */
void go_source_set_time(struct go_source *g, int64_t started);

/* The answers of go_source_call so far, as text that the caller frees. */
char *go_source_save(const struct go_source *g);
/* Takes those answers, and never reads a file of this machine afterwards. */
void go_source_load(struct go_source *g, const char *saved);

/* Every event of every process, one process after the other: end() closes the files of the last. */
void go_source_see(struct go_source *g, const struct trace_event *event);
void go_source_end(struct go_source *g);
bool go_source_is_open(const struct go_source *g); /* is there a source file whose reads matter? */

/* `file` as tests print it: "kv_test.go", or with its path. */
enum go_call go_source_call(struct go_source *g, const char *file, size_t length, unsigned line);

#endif
