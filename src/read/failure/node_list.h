/* Error messages that list what each node answered: "no write (n1: not the leader; n2: disk full; n3: not the leader)".
 * Which node has which role differs from run to run, so the order of such a list must not reach a fingerprint. */
#ifndef DRD_FAILURE_NODE_LIST_H
#define DRD_FAILURE_NODE_LIST_H

#include "failure/phrase.h"

/* As phrase_make. The items of the first list of nodes are sorted, and equal items stand once. */
void node_list_phrase(const struct store_process *process, size_t processes, const char *text, char out[PHRASE_MAX]);

#endif
