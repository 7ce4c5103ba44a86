/* A run from a CI job names the job's folder, and the user has a checkout somewhere else. This finds the folder here
 * that stands for the job's, and moves paths there. */
#ifndef DRD_VERIFY_RELOCATION_H
#define DRD_VERIFY_RELOCATION_H

#include "explore/shrink.h"
#include "runner/words.h"

struct relocation {
    char from[PATH_MAX]; /* the top of the project in the run; "": the project has not moved */
    char to[PATH_MAX];
};

/* The top of the git repository around a directory. Without one, it returns false and the directory itself. */
bool checkout_top_find(const char *directory, char top[PATH_MAX]);

void relocation_find(struct relocation *r, const struct shrink_origin *o);

/* Moves each path in a word or a variable. The result is to be freed. */
char *relocation_text(const struct relocation *r, const char *text);
void relocation_directory(const struct relocation *r, char directory[PATH_MAX]);
/* A program that the run found through a PATH entry in its project gets its whole path. */
void relocation_command(const struct relocation *r, const char *run, char **command);

/* Makes the old folder a symbolic link to the new one, for the paths in a run's environment, programs and files.
 * Nothing may be written to the overlay afterwards, since the link leads to the user's files. */
void relocation_link(const struct relocation *r, const char *overlay);

/* Adds the run's variables that the user's environment lacks, as NAME=value. A test may need them to start, or to fail.
 */
void relocation_variables(const struct relocation *r, const char *run, struct words *out);

#endif
