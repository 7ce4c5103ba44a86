/* The user's own probe file. Runs carry its text, so that every command applies it on any machine. */
#ifndef DRD_STORE_OWN_PROBES_H
#define DRD_STORE_OWN_PROBES_H

#include "store/store.h"

#define OWN_PROBES_NAME "drd.probes"           /* in the root of a project */
#define OWN_PROBES_FACT "probe_file"           /* of a run: the text */
#define OWN_PROBES_NAME_FACT "probe_file_name" /* of a run: the name for messages */
#define OWN_PROBES_WATCHED "watched"           /* the first line of a file for --watch-state */
#define OWN_PROBES_GUESS "the guess"           /* the name of a file that `drd probe --guess` wrote */

struct own_probes {
    char name[120];
    char *text;         /* to be freed; NULL: there is no file */
    bool is_empty;      /* The project has an empty file, so it wants no guess. */
    bool is_copy;       /* The text is the run's copy of the project's file, which is missing or empty here. */
    char far_path[120]; /* "../drd.probes" if the file lies above the module's root, and not in a repository's; else ""
                         */
};

/* This process then uses the file for all runs that it makes or judges. */
bool own_probes_choose(const char *path, struct drd_error *e);
bool own_probes_is_chosen(void);
/* The run does not carry the chosen file, so what that file finds must not stay in the run. */
bool own_probes_is_trial(struct store *s);
/* False: the project has a file that cannot be read. The functions below would take that for no file. */
bool own_probes_check_project(struct drd_error *e);
/* Chooses the file that a run carries, unless one was chosen. For commands that make runs from a run. */
void own_probes_inherit(struct store *s);
void own_probes_forget(void); /* Each run then has its own file again. */

/* The chosen file; else the one that the run carries; else the project's, which is looked for in the current directory
 * and above. The project's file also replaces its own earlier text, and a guess. `s` may be NULL. */
void own_probes_find(struct store *s, struct own_probes *out);
/* Whether the text is for the hooks of --watch-state. own_probes_find leaves such a file out. */
bool own_probes_is_watched(const char *text);
/* The chosen file, else the project's, if it is for those hooks. */
void own_probes_find_watched(struct own_probes *out);
/* Stores the file of own_probes_find in a new run. */
bool own_probes_save(struct store *s, struct drd_error *e);

#endif
