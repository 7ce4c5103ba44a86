/* A run that is made with --watch-state carries the option's setting (trace/watch.h). */
#ifndef DRD_STORE_WATCH_SETTING_H
#define DRD_STORE_WATCH_SETTING_H

#include "store/store.h"
#include "trace/watch.h"

/* Stores the setting that the programs of a new run get. `parent` is the run that it resumes or repeats, or NULL. */
bool watch_setting_save(struct store *s, char *const *environment, struct store *parent, struct drd_error *e);
bool watch_setting_is_carried(struct store *s);
char *watch_setting_load(struct store *s); /* "" if the run is not watched; to be freed */
bool watch_setting_is_guess(struct store *s);

#endif
