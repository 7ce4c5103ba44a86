/* The code that changed between two commits, and that ran in a failed test. These are facts, and claim no cause.
 *
 * repository.h has the changed lines, line_table.h and statements.h their addresses, span.h the part of the run that
 * counts, and executions.h the replay. */
#ifndef DRD_CHANGES_CHANGES_H
#define DRD_CHANGES_CHANGES_H

#include "changes/executions.h"
#include "store/commit.h"

struct ran_function {
    const struct traced_line *line; /* of its changed lines, the one whose first execution came last */
    char commit[GIT_HASH_SIZE];     /* of that line; "": not known, or not asked for */
};

struct path_list {
    const char **path; /* of the repository's files */
    size_t count;
};

struct changed_code {
    char commit[COMMIT_SIDES][COMMIT_SIZE];
    bool is_redacted;
    enum repository_state state; /* Nothing below is set unless it is REPOSITORY_READ. */
    struct repository repository;
    struct failed_span span;
    struct executions executions;
    struct ran_function *ran; /* the latest first */
    size_t rans;

    struct path_list edited[COMMIT_SIDES]; /* Those of the failed run are left out. */
    struct path_list untraced;             /* source files with changes that have no code in the test's programs */
    struct path_list submodules;           /* that changed; they are left out */
};

struct changes_request {
    const char *good_commit;
    struct store *good_run; /* NULL: it is not at hand */
    const struct run *run;  /* that failed; it has a commit */
    const struct conclusion *conclusion;
    size_t blamed; /* how many functions get their commits, which costs a git process each */
};

/* It uses the repository of the current directory, or else that of the run's directory. */
void changed_code_read(struct changed_code *c, const struct changes_request *request);
void changed_code_fini(struct changed_code *c); /* accepts all zeros */
bool changes_have_one_commit(const struct changed_code *c);

#endif
