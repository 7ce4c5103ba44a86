#include "store/states_option.h"

#define FACT "compares_states"

static bool is_chosen;

void states_option_choose(void)
{
    is_chosen = true;
}

bool states_option_is_carried(struct store *s)
{
    return store_fact(s, FACT, NULL, 0);
}

bool states_option_is_set(struct store *s)
{
    return is_chosen || (s && states_option_is_carried(s));
}

bool states_option_save(struct store *s, struct drd_error *e)
{
    return !is_chosen || store_fact_set(s, FACT, "1", e);
}
