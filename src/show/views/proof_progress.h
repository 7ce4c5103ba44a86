/* Shows on stderr how far `drd explain --prove` is: one line that updates on a terminal, otherwise a line now and then.
 */
#ifndef DRD_VIEWS_PROOF_PROGRESS_H
#define DRD_VIEWS_PROOF_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "prove/prove.h"

struct proof_progress {
    FILE *out;
    bool is_terminal;
    uint64_t began, shown; /* ns; shown is 0 before the first line */
};

void proof_progress_init(struct proof_progress *p, FILE *out, bool is_terminal, uint64_t now);
void proof_progress_show(struct proof_progress *p, const struct prove_status *status, uint64_t now);
void proof_progress_fini(struct proof_progress *p); /* clears the line on a terminal */

#endif
