/* The lines by which a workload reports to DRD on its standard output or error (docs/service.md):
 *
 *   DRD VERB [NAME] [KEY=VALUE]... [: TEXT]
 */
#ifndef DRD_STORE_WORKLOAD_LINE_H
#define DRD_STORE_WORKLOAD_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WORKLOAD_PREFIX "DRD "
/* Results of a service, which a search sums up. */
#define WORKLOAD_READ_BACK "read_back"
#define WORKLOAD_COMPARED "compare"
#define WORKLOAD_COMPACTION "compaction"
/* A promise of a service. `DRD broken` ends the run, so beside another broken promise it is reported as `failed`. */
#define WORKLOAD_READABLE "readable"

enum workload_verb {
    WORKLOAD_READY,     /* The set-up is complete. */
    WORKLOAD_ACTION,    /* An action begins. */
    WORKLOAD_DONE,      /* The action has succeeded. */
    WORKLOAD_FAILED,    /* The action was declined, or got no answer. */
    WORKLOAD_BROKEN,    /* A promise is broken. */
    WORKLOAD_UNCHECKED, /* The workload could not check its promises. */
    WORKLOAD_VERBS,
};

/* A part that the line lacks is "", and one that is too long is cut. */
struct workload_line {
    enum workload_verb verb;
    char name[64];    /* of the action or the promise; "" only for READY and UNCHECKED */
    char node[64];    /* node=: the target of the action, or the node that broke the promise */
    char data[128];   /* data=: bytes of a lost value, by which its copies can be found in files */
    char setting[96]; /* setting=: the server's setting that documents the loss, such as sync_interval=2m */
    bool has_age;
    uint64_t age;   /* age=: ns between the acknowledgement of the value and this line */
    uint32_t count; /* count=: for how many results the line stands; 1 without that key */
    char text[512];
};

/* `text` is one line, with or without its end. False: it is ordinary output. Unknown keys are skipped. */
bool workload_line_read(struct workload_line *line, const char *text, size_t length);
/* Whether the bytes contain the prefix and a verb, anywhere. It is fast enough for whole streams. */
bool workload_line_may_occur(const void *bytes, size_t length);

#endif
