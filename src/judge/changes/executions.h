/* The first execution of each changed line in the failed test, from one replay of each process. */
#ifndef DRD_CHANGES_EXECUTIONS_H
#define DRD_CHANGES_EXECUTIONS_H

#include "changes/run_files.h"
#include "changes/span.h"

struct execution {
    const struct store_process *process; /* NULL: there was none */
    uint64_t event;                      /* the next one */
    uint64_t rank;                       /* of the previous one, as in event_order.h */
    size_t order;                        /* among those of its process */
};

struct traced_line {
    struct traced_function *function;
    unsigned line, deleted_line; /* as in struct changed_statement */
    struct execution first;
    bool has_run_here; /* in the process that is being replayed */
};

struct traced_function {
    char *name;
    const struct tracked_file *file;
};

struct executions {
    struct map functions; /* the changed functions in the programs of the failed test */
    struct map lines;
    struct map objects;     /* private */
    char *bare_object;      /* the first of the project's programs and libraries without debug information, or NULL */
    size_t unreplayed;      /* processes that may have run changed lines unseen */
    struct drd_error error; /* of the first of them */
};

void executions_find(struct executions *out, const struct run_files *files, const struct run *run,
                     const struct failed_span *span);
void executions_fini(struct executions *all);
bool execution_precedes(const struct execution *a, const struct execution *b);

#endif
