/* Whether a failure shows a bug in the product by itself, whatever delay led to it. The product is the project's code
 * without its tests, and the dependencies that it calls. In doubt there is no defect. */
#ifndef DRD_CONCLUDE_DEFECT_H
#define DRD_CONCLUDE_DEFECT_H

#include <stdbool.h>

enum defect {
    DEFECT_NONE,
    DEFECT_CRASH,          /* a panic, a fatal signal, an abort or a sanitizer's report in the product */
    DEFECT_DATA_RACE,      /* at least one access is in the product */
    DEFECT_HANG,           /* a deadlock in the product, or a call of the product that never returns to the test */
    DEFECT_TEST_DATA_RACE, /* both accesses are in the tests */
};

struct defect_found {
    enum defect kind;
    char place[300];         /* "store.go:12", the line to look at; may be "" */
    bool has_product_failed; /* It crashed or broke a rule of Raft, even if the test may have misused it. */
    bool is_lost_wakeup; /* The test waits for good, and nothing waits for a file, the network or another process. */
};

/* Reads the run at `path`. It may replay the run, so no tracer may be open. A damaged run has no defect. */
void defect_read(struct defect_found *out, const char *path);

/* The same for a conclusion that was read FOR_STACKS or FOR_ANSWER. */
struct conclusion;
struct run;
void defect_classify(struct defect_found *out, const struct conclusion *c, const struct run *run);

#endif
