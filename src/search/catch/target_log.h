/* The report of a service is a server's log. Its symptom is the failing line, which a run matches by printing it. */
#ifndef DRD_CATCH_TARGET_LOG_H
#define DRD_CATCH_TARGET_LOG_H

#include "native/symptom.h"

/* The file may be a whole log, or only that line. */
bool target_log_read(const char *path, struct symptom *out, struct drd_error *e);
/* The line counts if its node crashed, if it still repeats at the end, or if a promise is broken. */
enum symptom_match target_log_match(const struct symptom *reported, const char *run, bool has_broken_promise);

#endif
