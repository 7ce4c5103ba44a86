#include "store/watch_setting.h"

#include <stdlib.h>

#include "util/text.h"

#define FACT "watch_state"

bool watch_setting_save(struct store *s, char *const *environment, struct store *parent, struct drd_error *e)
{
    for (; *environment; environment++) {
        if (text_starts(*environment, WATCH_VARIABLE "="))
            return store_fact_set(s, FACT, *environment + strlen(WATCH_VARIABLE "="), e);
    }
    if (!parent || !watch_setting_is_carried(parent))
        return true;

    char *setting = watch_setting_load(parent);
    const bool is_saved = store_fact_set(s, FACT, setting, e);
    free(setting);
    return is_saved;
}

bool watch_setting_is_carried(struct store *s)
{
    return store_fact(s, FACT, NULL, 0);
}

char *watch_setting_load(struct store *s)
{
    return store_fact_text(s, FACT);
}

/* A merged run has the hooks' lines without the setting. DRD then trusts no more than a guess. */
bool watch_setting_is_guess(struct store *s)
{
    char *setting = watch_setting_load(s);
    const bool is_guess = !*setting || text_is(setting, WATCH_GUESS);
    free(setting);
    return is_guess;
}
