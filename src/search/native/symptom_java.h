/* The exception with which a test on the JVM failed. Build tools cut stacks in different ways, but all keep the frames
 * of the test's class. So only those frames count. */
#ifndef DRD_NATIVE_SYMPTOM_JAVA_H
#define DRD_NATIVE_SYMPTOM_JAVA_H

#include "failure/failure.h"
#include "runner/runner.h"

struct java_failure {
    char exception[200]; /* its class; "": the text lacks it */
    bool is_assertion;
    bool lacks_message;       /* Gradle's short format has only the class and the line. */
    struct failure_item item; /* Its stack has the innermost frame of the test's class, and then the test method. */
};

/* Reads a report's text of one failure, or the output of a run. False: it has no exception of the test. */
bool java_failure_read(const struct runner_test *t, const char *output, bool is_report, struct java_failure *out);

#endif
