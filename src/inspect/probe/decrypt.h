/* Decrypts the TLS connections of a run with keys from a replay. The plain text is stored, and the keys are not. */
#ifndef DRD_PROBE_DECRYPT_H
#define DRD_PROBE_DECRYPT_H

#include "probe/probe.h"

/* True: the run has PLAIN_TEXT_FACT now. False: nothing could be decrypted, for a reason that may pass, such as a
 * missing program. */
bool probe_decrypt(const struct probe_request *r, struct drd_error *e);

#endif
