/* The option --states. A run that is made under it carries it, so that every command judges that run alike. */
#ifndef DRD_STORE_STATES_OPTION_H
#define DRD_STORE_STATES_OPTION_H

#include "store/store.h"

/* This process then compares the state machines of all runs that it makes or judges. */
void states_option_choose(void);
/* Whether it was chosen, or the run carries it. `s` may be NULL. */
bool states_option_is_set(struct store *s);
bool states_option_is_carried(struct store *s);
/* Stores the choice in a new run. */
bool states_option_save(struct store *s, struct drd_error *e);

#endif
