/* For which kind of processor the recorded programs were built. */
#ifndef DRD_STORE_MACHINE_H
#define DRD_STORE_MACHINE_H

#include "store/store.h"

/* Can they run on this machine? Where nothing says that they cannot, they can. */
bool machine_runs(struct store *s, struct drd_error *e);

#endif
