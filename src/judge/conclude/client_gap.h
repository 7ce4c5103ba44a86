/* The nodes may show nothing of their clients, although the test or DRD's own client has checked the results. */
#ifndef DRD_CONCLUDE_CLIENT_GAP_H
#define DRD_CONCLUDE_CLIENT_GAP_H

#include "verdict/conclusion.h"

/* Leaves in the verdict's gap about clients only what nobody has checked. */
void client_gap_correct(struct conclusion *c, struct store *s);

#endif
