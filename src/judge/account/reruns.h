/* Which result of a diagnosis is the cause of the failure. */
#ifndef DRD_ACCOUNT_RERUNS_H
#define DRD_ACCOUNT_RERUNS_H

#include "account/account.h"
#include "account/diagnosis.h"
#include "hang/hang.h"

enum reruns_cause {
    RERUNS_NONE,
    RERUNS_INPUT,
    RERUNS_STALE,
    RERUNS_EARLY,
    RERUNS_WAIT,
    RERUNS_TIMER,
    RERUNS_ORDER,
    RERUNS_PAUSE
};

/* The account must have a diagnosis. */
enum reruns_cause reruns_cause(const struct account *a);

bool reruns_prove_pause(const struct diagnosis *d);
bool reruns_prove_wait(const struct diagnosis *d);
bool reruns_prove_timer(const struct diagnosis *d);
bool reruns_show_order(const struct diagnosis *d);
/* The test went on waiting for a result after another task's proved pause, as it does after a lost wake-up. */
bool reruns_show_vain_wait(const struct account *a);
struct hang_waiter reruns_paused_waiter(const struct account *a); /* the paused task at the failure, if DRD looked */

#endif
