/* The commit of a run. No other file decides that.
 *
 * It is HEAD of the git checkout in which the run was made, or else the commit that the CI system named. A job may
 * check out another commit than its variable names. The recorder notes the commit as a fact. A run of an earlier
 * release has only the CI system's variable, in its command's environment. */
#ifndef DRD_STORE_COMMIT_H
#define DRD_STORE_COMMIT_H

#include "store/store.h"

#define COMMIT_SIZE 96
#define COMMIT_FACT "commit"                 /* "": the run has none, whatever its environment says */
#define COMMIT_HEAD_FACT "commit_head"       /* "yes": see commit_is_head */
#define COMMIT_PARENTS_FACT "commit_parents" /* "BASE MERGED": see commit_parents */

/* False, and "", if the run has none. The text is safe in a terminal and as a word of a command: it has only letters,
 * digits and "._/-", and is no option. */
bool commit_of_run(struct store *s, char out[COMMIT_SIZE]);
/* The run was not made in CI. Its commit was HEAD of a checkout, which may have had uncommitted changes. */
bool commit_is_head(struct store *s);
/* A CI system tests a pull request in a merge commit that no clone has. Its parents let the user make it again. False
 * if the run's commit is not known to be a merge. The texts are as safe as the commit's. */
bool commit_parents(struct store *s, char base[COMMIT_SIZE], char merged[COMMIT_SIZE]);
/* Seven digits of a hash, or the whole of another name. Returns `out`, which may be `commit`. */
const char *commit_short(const char *commit, char out[COMMIT_SIZE]);

/* Whether a program or library may be the project's. The system's and DRD's are the same at every commit. */
bool commit_may_build(const char *path);

/* ---- making a run ---- */

/* For a run that begins in the current directory. `parent` is NULL, or the run that it is made from. If that has
 * another commit, the run has none until commit_settle. */
bool commit_note(struct store *s, struct store *parent, struct drd_error *e);

/* For a run that is kept. This starts git, which would slow down the runs of a search. */
void commit_parents_note(struct store *s);

enum commit_files {
    COMMIT_FILES_PRESENT,  /* The run saw the files of this machine. */
    COMMIT_FILES_REPLACED, /* It saw some from elsewhere in their place. */
    COMMIT_FILES_RESUMED,  /* It resumed the processes of its parent. */
};
/* For a finished run that was made from the run file `parent`: its programs decide whose commit it has. If
 * they are the parent's and come from there, it also gets the digests of the parent's source. */
bool commit_settle(struct store *s, const char *parent, enum commit_files files, struct drd_error *e);

/* For a run that is rebuilt from parts, and lacks the environment of `from`. */
bool commit_copy(struct store *from, struct store *to, struct drd_error *e);

#endif
