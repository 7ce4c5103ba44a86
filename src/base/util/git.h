/* Questions about a git checkout. */
#ifndef DRD_UTIL_GIT_H
#define DRD_UTIL_GIT_H

#include <stdbool.h>
#include <stddef.h>

/* The hash of HEAD in the current directory. It reads git's files and starts no program, because every run of a search
 * asks. False, and "", if there is no checkout or no commit, or if the repository stores its branches in a reftable. */
bool git_head(char *out, size_t size);

/* Runs git with these arguments, which end with NULL. Returns its output and a further '\0', to be freed; NULL if git
 * fails or is not installed. `size` may be NULL. */
char *git_output(const char *directory, const char *const *argument, size_t *size);
/* An object of this type, in the form of textfile_read; or NULL. */
char *git_object_text(const char *directory, const char *type, const char *object);
bool git_is_hash(const char *word); /* whole or abbreviated */

/* The file at `path` as that commit has it, in the form of textfile_read. NULL if git cannot tell, or if `commit` is no
 * hash: a branch may have moved. */
char *git_file_text(const char *commit, const char *path);

#define GIT_HASH_SIZE 65
/* False if the commit is no merge, or git cannot tell in the current directory. */
bool git_merge_parents(const char *commit, char first[GIT_HASH_SIZE], char second[GIT_HASH_SIZE]);

#endif
